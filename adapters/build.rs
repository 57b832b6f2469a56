//! Stamps the commit of a clone into the binary. Only this package is compiled again after a commit.
//!
//! Packages and cargo's own checkouts are stamped by `misrule-host`.

use std::path::Path;
use std::process::Command;

/// What the binary is built from, as paths for git.
const SOURCES: [&str; 6] =
    ["Cargo.lock", "Cargo.toml", "adapters", "fuzzer", "models", ":(exclude,glob)**/tests/**"];

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // Inside another project's repository, the commit is not ours.
    if !Path::new("../.git").exists() || Path::new("../.cargo-ok").exists() {
        return;
    }
    // The log of HEAD grows with each commit and checkout. Without that log, any reference may be the one
    // that moved.
    let logged = git(&["rev-parse", "--git-path", "logs/HEAD"]).is_some_and(|log| watch(&log));
    for name in if logged { &["HEAD"][..] } else { &["HEAD", "refs", "reftable"] } {
        git(&["rev-parse", "--git-path", name]).inspect(|path| _ = watch(path));
    }
    let tracked = git(&[&["ls-files", "-z", "--"][..], &SOURCES].concat()).unwrap_or_default();
    for path in tracked.split_terminator('\0') {
        watch(path);
    }
    let Some(commit) = git(&["rev-parse", "HEAD"]) else { return };
    let changes = git(&[&["status", "--porcelain", "--untracked-files=no", "--"][..], &SOURCES].concat());
    println!("cargo:rustc-env=MISRULE_CLONE_COMMIT={commit}{}", changes.map_or("", |_| "-dirty"));
}

/// Runs this script again when a file changes. Returns whether it exists: cargo takes a missing file for a
/// changed one.
fn watch(path: &str) -> bool {
    let path = Path::new("..").join(path);
    let exists = path.exists();
    if exists {
        println!("cargo:rerun-if-changed={}", path.display());
    }
    exists
}

/// What git prints at the root of the clone, unless that is nothing.
fn git(arguments: &[&str]) -> Option<String> {
    let output =
        Command::new("git").args(["--no-optional-locks", "-C", ".."]).args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?.trim().to_owned();
    (output.status.success() && !text.is_empty()).then_some(text)
}
