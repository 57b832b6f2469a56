//! Infers from the files around this crate where cargo got its sources. This is part of the build script, and
//! needs no `git` program.

use std::fs::read_to_string;
use std::path::Path;

/// The values that the build script passes to [`super::origin`]. Unknown values are empty.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Found {
    /// `package`, `git` or `clone`.
    pub(crate) origin: &'static str,
    /// The URL of the repository, or the path of the clone.
    pub(crate) place: String,
    /// The full commit hash, with `-dirty` for a package made with uncommitted changes.
    pub(crate) commit: String,
}

/// Looks at the directory of this crate and at the root of its workspace.
pub(crate) fn detect(package: &Path) -> Found {
    if package.join("Cargo.toml.orig").exists() {
        return Found {
            origin: "package",
            commit: packaged(package).unwrap_or_default(),
            ..Found::default()
        };
    }
    match package.ancestors().nth(3) {
        Some(root) if root.join(".cargo-ok").exists() => Found {
            origin: "git",
            place: fetched_from(root).unwrap_or_default(),
            commit: head(&root.join(".git")).unwrap_or_default(),
        },
        Some(root) if root.join("fuzzer/cli/Cargo.toml").exists() => {
            Found { origin: "clone", place: root.display().to_string(), ..Found::default() }
        }
        _ => Found::default(),
    }
}

/// The commit that `cargo package` has recorded.
fn packaged(package: &Path) -> Option<String> {
    let info: String =
        read_to_string(package.join(".cargo_vcs_info.json")).ok()?.split_whitespace().collect();
    let commit = info.split_once("\"sha1\":\"")?.1.split('"').next()?;
    Some(if info.contains("\"dirty\":true") { format!("{commit}-dirty") } else { commit.to_owned() })
}

/// Cargo fetches into `git/db/NAME` and checks out into `git/checkouts/NAME/COMMIT`. Only `FETCH_HEAD` has
/// the URL, as the last word of each line.
fn fetched_from(checkout: &Path) -> Option<String> {
    let name = checkout.parent()?.file_name()?;
    let fetched =
        read_to_string(checkout.ancestors().nth(3)?.join("db").join(name).join("FETCH_HEAD")).ok()?;
    let url = fetched.lines().next()?.split_whitespace().last()?;
    url.contains("://").then(|| url.to_owned())
}

/// The commit of a fresh checkout, whose branch is not packed.
fn head(git: &Path) -> Option<String> {
    let head = read_to_string(git.join("HEAD")).ok()?;
    let commit = match head.strip_prefix("ref: ") {
        Some(branch) => read_to_string(git.join(branch.trim())).ok()?,
        None => head,
    };
    Some(commit.trim().to_owned())
}
