//! Where a new project gets misrule from: the place that this program was installed from, pinned.

use crate::exit::Error;
use crate::session::Session;
use misrule_host::build::{self, Origin};
use misrule_host::files::quoted;
use serde_json::json;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The package that has the binary `misrule`.
const BINARY: &str = "misrule-adapters";

/// In a CI file: the URL that the user has to set, where this program knows none.
const URL_VARIABLE: &str = "${{ vars.MISRULE_URL }}";

/// A fixed version of misrule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// The packages of this version.
    Package,
    /// A commit of a repository.
    Git { url: String, commit: String },
    /// A directory.
    Clone(PathBuf),
}

impl Source {
    /// The clone or URL that is `given`, or else where this program came from.
    pub(super) fn find(session: &Session<'_>, given: Option<&Path>) -> Result<Self, Error> {
        let found = match (given, build::origin()) {
            (Some(given), _) => match given.to_str().filter(|text| text.contains("://")) {
                Some(url) => Self::git(url),
                None => Self::clone_at(&session.at(given), given),
            },
            (None, Origin::Package) => Ok(Self::Package),
            (None, Origin::Git(fetched)) => match installed_from(session).as_deref().or(fetched) {
                Some(url) => Self::git(url),
                None => Err("cargo has no record of the URL that this program came from".to_owned()),
            },
            (None, Origin::Clone(path)) => Self::clone_at(path, path)
                .map_err(|_| format!("this program was built from {}, which is gone", path.display())),
            (None, Origin::Unknown) => Err("this program does not know where it came from".to_owned()),
        };
        found.map_err(|problem| {
            Error::Usage(format!("{problem}; name a clone of misrule or its git URL with --misrule PATH|URL"))
        })
    }

    fn git(url: &str) -> Result<Self, String> {
        if url.contains(|c: char| c.is_whitespace() || c.is_control()) {
            return Err("a URL cannot contain spaces".to_owned());
        }
        let commit =
            build::revision().ok_or("this program does not know its commit, so it cannot pin one")?;
        Ok(Self::Git { url: without_password(url), commit: commit.to_owned() })
    }

    fn clone_at(path: &Path, shown: &Path) -> Result<Self, String> {
        match fs::canonicalize(path) {
            Ok(path) if path.join(".cargo-ok").exists() => {
                Err(format!("{} is in cargo's cache, which cargo may clean", shown.display()))
            }
            Ok(path) if path.join("fuzzer/cli/Cargo.toml").is_file() => Ok(Self::Clone(path)),
            _ => Err(format!("{} is not a clone of misrule", shown.display())),
        }
    }

    /// For the manifest of the project in `folder`: a dependency on the crate at `path` in misrule's
    /// repository.
    pub(super) fn dependency(&self, folder: &Path, path: &str) -> String {
        match self {
            Self::Package => format!("{{ version = \"={VERSION}\" }}"),
            Self::Git { url, commit } => format!("{{ git = {}, rev = \"{commit}\" }}", json!(url)),
            Self::Clone(clone) => {
                let path = relative(folder, clone).join(path);
                format!("{{ path = {}, version = \"{VERSION}\" }}", json!(path.to_string_lossy()))
            }
        }
    }

    /// For the CI file of a project in Rust: the steps that fetch what cargo does not.
    pub(super) fn fetch_steps(&self, folder: &Path) -> String {
        let Self::Clone(clone) = self else { return String::new() };
        let path = quoted(&relative(folder, clone).to_string_lossy());
        let (url, commit) = remote(Some(clone));
        let script = format!(
            "git clone --no-checkout {URL_IN_SHELL} {path} && git -C {path} checkout --detach {commit}"
        );
        step("Fetch the clone that Cargo.toml names", "", Some(&url), &script)
    }
}

/// In a script of a CI file: the URL, or an error that says what is missing.
const URL_IN_SHELL: &str = "\"${MISRULE_URL:?set this repository variable to the git URL of misrule}\"";

/// For the CI file of a project without Rust: the key of the cached binary, and the step that installs it.
pub(super) fn install_step(source: Option<&Source>) -> (String, String) {
    let name = "Install misrule";
    let when = "        if: steps.installed.outputs.cache-hit != 'true'\n";
    let (url, commit) = match source {
        Some(Source::Package) => {
            // A package does not carry the profile of its workspace.
            let checks = "--config profile.release.overflow-checks=true";
            let script = format!("cargo install --locked {checks} {BINARY} --version ={VERSION}");
            return (VERSION.to_owned(), step(name, when, None, &script));
        }
        Some(Source::Git { url, commit }) => (json!(url).to_string(), commit.clone()),
        Some(Source::Clone(clone)) => remote(Some(clone)),
        None => remote(None),
    };
    let script = format!("cargo install --locked --git {URL_IN_SHELL} --rev {commit} {BINARY}");
    (commit, step(name, when, Some(&url), &script))
}

fn step(name: &str, when: &str, url: Option<&str>, script: &str) -> String {
    let env = url.map_or_default(|url| format!("        env:\n          MISRULE_URL: {url}\n"));
    let script = script.replace('\n', "\n          ");
    format!("      - name: {name}\n{when}{env}        run: |\n          {script}\n")
}

/// The URL from which CI fetches a clone, as a YAML value, and the clone's commit. An unknown value becomes a
/// repository variable that the user sets.
fn remote(clone: Option<&PathBuf>) -> (String, String) {
    let git = |arguments: &[&str]| {
        let clone = clone.filter(|clone| clone.join(".git").exists())?;
        let output = Command::new("git").arg("-C").arg(clone).args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    let url = git(&["remote", "get-url", "origin"]).filter(|url| url.starts_with("https://"));
    let commit = git(&["rev-parse", "HEAD"]).or_else(|| build::revision().map(str::to_owned));
    (
        url.map_or_else(|| URL_VARIABLE.to_owned(), |url| json!(without_password(&url)).to_string()),
        commit.unwrap_or_else(|| "${{ vars.MISRULE_COMMIT || 'set-MISRULE_COMMIT' }}".to_owned()),
    )
}

/// The URL that `cargo install` has recorded beside this program. Unlike the one from the build, it has the
/// user name of `ssh://`.
fn installed_from(session: &Session<'_>) -> Option<String> {
    let installed =
        fs::read_to_string(session.program.as_ref()?.ancestors().nth(2)?.join(".crates.toml")).ok()?;
    let ending = format!("#{})", build::revision()?);
    let (_, source) = installed.lines().find_map(|line| line.split_once(&ending)?.0.split_once(" (git+"))?;
    source.split('?').next().map(str::to_owned)
}

/// The URL without credentials, since projects get committed. SSH needs its user name.
fn without_password(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let authority = rest.split('/').next().unwrap_or(rest);
    let Some(at) = authority.rfind('@') else { return url.to_owned() };
    match rest[..at].split(':').next().filter(|_| scheme == "ssh") {
        Some(user) => format!("{scheme}://{user}{}", &rest[at..]),
        None => format!("{scheme}://{}", &rest[at + 1..]),
    }
}

/// The path from one directory to another; both are absolute.
fn relative(from: &Path, to: &Path) -> PathBuf {
    let shared = from.components().zip(to.components()).take_while(|(a, b)| a == b).count();
    let up = from.components().skip(shared).map(|_| Component::ParentDir);
    up.chain(to.components().skip(shared)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_source_is_pinned() {
        let git = Source::Git { url: "https://example.com/m".into(), commit: "abc".into() };
        let folder = Path::new("/a/project");
        let dependency = |source: &Source| source.dependency(folder, "fuzzer/cli");
        assert_eq!(dependency(&Source::Package), format!("{{ version = \"={VERSION}\" }}"));
        assert_eq!(dependency(&git), "{ git = \"https://example.com/m\", rev = \"abc\" }");
        assert!(
            dependency(&Source::Clone("/a/\"m\"".into())).starts_with(r#"{ path = "../\"m\"/fuzzer/cli","#)
        );
        assert_eq!(git.fetch_steps(folder) + &Source::Package.fetch_steps(folder), "");

        let (key, step) = install_step(Some(&git));
        assert!(key == "abc" && step.contains("--rev abc ") && step.contains("example.com/m"), "{step}");
        let (key, step) = install_step(Some(&Source::Package));
        assert!(key == VERSION && step.contains(&format!("--version ={VERSION}")), "{step}");
        assert!(install_step(None).1.contains(URL_VARIABLE));
    }

    #[test]
    fn credentials_stay_out_of_projects() {
        for (url, kept) in [
            ("https://token@example.com/a@b", "https://example.com/a@b"),
            ("https://user:p@ss@example.com/m", "https://example.com/m"),
            ("ssh://git:secret@example.com/m", "ssh://git@example.com/m"),
            ("ssh://git@example.com/m", "ssh://git@example.com/m"),
            ("file:///a@b/m", "file:///a@b/m"),
        ] {
            assert_eq!(without_password(url), kept);
        }
    }
}
