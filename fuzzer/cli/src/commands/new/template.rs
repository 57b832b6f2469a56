//! The projects in Rust. Each is a package in `adapters/examples/` that the tests build and run; `templates/`
//! links to its files, so that they are part of this crate's package.

use super::source::Source;
use super::write;
use crate::exit::Error;
use serde_json::json;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

const WORKSPACE: &str = include_str!("../../../templates/workspace.toml");

/// The end of a project's manifest.
const PROFILE: &str = r#"
# The profile counts only at the root of a workspace.
[workspace]

[profile.release]
# `check` names the lines that read the time or random numbers.
debug = "line-tables-only"
# An overflow is a failure.
overflow-checks = true
"#;

/// The configuration of Cargo for a project with threads. Unlike `local.toml`, it belongs in version control.
const PREEMPTING_CONFIG: &str = r#"include = [{ path = "local.toml", optional = true }]

[build]
# Lets misrule preempt the threads of this project's code, which makes its locks a little slower.
# Build for production without it: RUSTC_WORKSPACE_WRAPPER= cargo build --release
rustc-workspace-wrapper = ".cargo/preempting-rustc"
"#;

/// A package to start from.
pub(super) struct Template {
    /// The name of the package and of its target.
    pub(super) name: &'static str,
    manifest: &'static str,
    /// Paths and texts.
    files: &'static [(&'static str, &'static str)],
    /// Whether its code may start threads.
    has_threads: bool,
}

macro_rules! template {
    ($name:literal: $($path:literal),+) => {
        Template {
            name: $name,
            manifest: include_str!(concat!("../../../templates/", $name, "/manifest.toml")),
            files: &[$(($path, include_str!(concat!("../../../templates/", $name, "/", $path)))),+],
            has_threads: false,
        }
    };
}

pub(super) const LIBRARY: Template =
    template!("ping-pong": "src/main.rs", "tests/corpus.rs", "corpus/ping-pong/lost-ping.schedule");
pub(super) const REPLICATED_LOG: Template = template!(
    "raft-register":
    "src/main.rs",
    "tests/corpus.rs",
    "corpus/raft-register/write-is-answered.schedule"
);
pub(super) const MODEL: Template =
    template!("token-lock": "src/main.rs", "tests/corpus.rs", "corpus/token-lock/one-round.schedule");
pub(super) const TOKIO: Template = Template {
    has_threads: true,
    ..template!(
        "tokio-register":
        "src/main.rs",
        "src/service.rs",
        "tests/corpus.rs",
        "corpus/tokio-register/write-is-read.schedule"
    )
};
pub(super) const TONIC: Template = Template {
    has_threads: true,
    ..template!(
        "tonic-register":
        "build.rs",
        "proto/register.proto",
        "src/lib.rs",
        "src/store.rs",
        "src/bin/tonic-register-server.rs",
        "src/main.rs",
        "tests/corpus.rs",
        "tests/it/main.rs",
        "corpus/tonic-register/read-after-restart.schedule"
    )
};

impl Template {
    /// Writes the project `name` into an empty directory.
    pub(super) fn project(&self, name: &str, source: &Source, folder: &Path) -> Result<(), Error> {
        let old = self.name.replace('-', "_");
        let new = name.replace('-', "_");
        let renamed = |text: &str| text.replace(&old, &new).replace(self.name, name);
        for (path, text) in self.files {
            write(&folder.join(renamed(path)), &renamed(text))?;
        }
        let workflow = include_str!("misrule.yml").replace("@name@", name);
        let mut ignored = "/coverage-corpus\n/runs\n/target\n".to_owned();
        if self.has_threads {
            write(&folder.join(".cargo/config.toml"), PREEMPTING_CONFIG)?;
            let wrapper = folder.join(".cargo/preempting-rustc");
            write(&wrapper, include_str!("../../../templates/preempting-rustc"))?;
            fs::set_permissions(&wrapper, Permissions::from_mode(0o755)).map_err(|error| {
                Error::Write(format!("cannot make {} executable: {error}", wrapper.display()))
            })?;
        }
        if let Source::Clone(clone) = source {
            let path = if self.has_threads { ".cargo/local.toml" } else { ".cargo/config.toml" };
            let config = format!(
                "# For this machine only. Projects of one clone share what they compile.\n[build]\n\
                 build-dir = {}\n",
                json!(clone.join("target").to_string_lossy())
            );
            write(&folder.join(path), &config)?;
            ignored.insert_str(0, &format!("/{path}\n"));
        }
        let files = [
            ("Cargo.toml", &*self.manifest(name, source, folder)?),
            // The first build drops the entries that the project does not need.
            ("Cargo.lock", include_str!("../../../templates/workspace.lock")),
            ("rust-toolchain.toml", include_str!("../../../templates/toolchain.toml")),
            (".gitignore", &ignored),
            (
                ".github/workflows/misrule.yml",
                &workflow.replace("      # @fetch@\n", &source.fetch_steps(folder)),
            ),
            ("README.md", &include_str!("README.md").replace("@name@", name)),
        ];
        files.iter().try_for_each(|(path, text)| write(&folder.join(path), text))
    }

    /// The project's manifest: the dependencies of the example in the versions of misrule's workspace, and a
    /// release profile.
    fn manifest(&self, name: &str, source: &Source, folder: &Path) -> Result<String, Error> {
        let mut lines = vec![format!(
            "[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = {}",
            in_workspace("edition")
        )];
        if self.manifest.contains("\ndefault-run = ") {
            lines.push(format!("default-run = \"{name}\""));
        }
        lines.push(format!("\n[[test]]\n{}", section(self.manifest, "[test]")));
        for header in ["dependencies", "build-dependencies"] {
            if self.manifest.contains(&format!("\n[{header}]\n")) {
                lines.push(format!("\n[{header}]"));
                for line in section(self.manifest, header).lines() {
                    lines.push(dependency(line, name, source, folder)?);
                }
            }
        }
        lines.push(PROFILE.to_owned());
        lines.push(format!("[profile.release.package]\n{}\n", section(WORKSPACE, "profile.release.package")));
        Ok(lines.join("\n"))
    }
}

/// A line of an example's dependencies, with what it inherits from the workspace written out.
fn dependency(line: &str, project: &str, source: &Source, folder: &Path) -> Result<String, Error> {
    let plain = line.strip_suffix(".workspace = true").map(|key| (key, None));
    let extended = line.split_once(" = { workspace = true, features = [");
    let Some((key, features)) = plain.or(extended.map(|(key, rest)| (key, rest.strip_suffix("] }")))) else {
        return Ok(line.to_owned());
    };
    if key.replace('-', "_") == project.replace('-', "_") {
        let text = format!("`{project}` is a crate that the project depends on; choose another name");
        return Err(Error::Usage(text));
    }
    let value = in_workspace(key);
    let path = value.split_once("path = \"").and_then(|(_, rest)| rest.split('"').next());
    let mut value = path.map_or_else(|| value.to_owned(), |path| source.dependency(folder, path));
    if let Some(features) = features {
        let (start, rest) = value.split_once(" features = [").expect("tests make a project of each kind");
        value = format!("{start} features = [{features}, {rest}");
    }
    if key == "misrule" {
        let comment = "# The feature \"redis\" adds `fuzz --join`, and \"lab\" adds experiments.";
        return Ok(format!("{comment}\n{key} = {}", without_default_features(&value)));
    }
    Ok(format!("{key} = {value}"))
}

/// A dependency without its default features.
fn without_default_features(table: &str) -> String {
    format!("{}, default-features = false }}", table.trim_end_matches([' ', '}']))
}

/// The value of a key in the manifest of misrule's workspace.
fn in_workspace(key: &str) -> &'static str {
    let value = WORKSPACE.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "));
    value.expect("tests make a project of each kind")
}

/// The lines below a header of a manifest, up to the next blank one.
fn section<'a>(manifest: &'a str, header: &str) -> &'a str {
    let (_, rest) =
        manifest.split_once(&format!("\n[{header}]\n")).expect("tests make a project of each kind");
    rest.split("\n\n").next().unwrap_or(rest).trim_end()
}
