//! The version, commit and origin of this build.

#[cfg(test)]
mod detect;
#[cfg(test)]
mod tests;

use misrule_search::LIBAFL_VERSION;
use misrule_world::text::FORMAT;
use std::path::Path;
use std::sync::{LazyLock, OnceLock};

/// Where cargo took the sources of misrule from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// Packages, as a registry serves them.
    Package,
    /// A git repository at this URL, without user name and password; `None` if cargo kept no record of it.
    Git(Option<&'static str>),
    /// A clone in this directory.
    Clone(&'static Path),
    /// None of these, such as a vendored copy of a git dependency.
    Unknown,
}

/// Where cargo took the sources of this program from.
pub fn origin() -> Origin {
    let place = env!("MISRULE_PLACE");
    match env!("MISRULE_ORIGIN") {
        "package" => Origin::Package,
        "git" => Origin::Git(Some(place).filter(|url| !url.is_empty())),
        "clone" => Origin::Clone(Path::new(place)),
        _ => Origin::Unknown,
    }
}

/// The commit of a clone, which only the final binary knows.
static STAMPED: OnceLock<&'static str> = OnceLock::new();

/// Names the commit of the clone that this binary was built from, with `-dirty` if it had changes. Call it
/// first in `main`.
pub fn stamp(commit: &'static str) {
    let _ = STAMPED.set(commit);
}

fn stamped() -> &'static str {
    STAMPED.get().copied().unwrap_or(env!("MISRULE_COMMIT"))
}

/// The full hash of the commit that was built, if it is known.
pub fn revision() -> Option<&'static str> {
    stamped().split('-').next().filter(|digits| !digits.is_empty())
}

/// The commit that was built: `1a2b3c4d5e6f`, `1a2b3c4d5e6f-dirty` or `unknown`.
pub fn commit() -> String {
    let Some(digits) = revision() else { return "unknown".to_owned() };
    format!("{digits:.12}{}", &stamped()[digits.len()..])
}

/// Version of this crate and commit: `0.1.0 (1a2b3c4d5e6f)`.
pub fn version() -> String {
    format!("{} ({})", env!("CARGO_PKG_VERSION"), commit())
}

/// What `--version` prints after the name.
pub static LONG: LazyLock<String> = LazyLock::new(|| {
    format!(
        "{} ({}, libafl {LIBAFL_VERSION}, schedule format {})",
        env!("CARGO_PKG_VERSION"),
        commit(),
        FORMAT
    )
});
