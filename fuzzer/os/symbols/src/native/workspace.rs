//! Which crates of a Rust program are its own.
//!
//! Panics and log lines name their source files. Cargo keeps a crate of a registry in a directory with its
//! version, so a directory that has just a crate's name belongs to the program's workspace.

use std::collections::BTreeSet;

const SOURCES: &[u8] = b"/src/";
/// Parts of the paths of other people's crates. The standard library includes some by a relative path.
const FOREIGN: [&str; 4] = ["vendor/", "/checkouts/", "/registry/", "/../"];
/// The most bytes of a path before [`SOURCES`].
const PATH_MAX: usize = 200;

#[derive(Default)]
pub(super) struct Workspace<'a> {
    /// The first word of the main crate's name. `None` unless `main` is in Rust.
    pub(super) project: Option<&'a str>,
    members: BTreeSet<&'a str>,
}

/// The crates of a workspace tend to share their first word, as `store` and `store_wal` do.
fn project(path: &str) -> Option<&str> {
    path.split(['_', ':']).next()
}

fn project_of_main(name: &str) -> Option<&str> {
    project(name.strip_suffix("::main").filter(|module| !module.contains(':'))?)
}

/// The crate that a path such as `store::wal` begins with.
pub(super) fn crate_of(path: &str) -> &str {
    path.split(':').next().unwrap_or_default()
}

/// The text before each `/src/`, with `_` for `-`. Strings have no separator, so it may begin with the end of
/// another string.
fn directories(data: &[u8]) -> impl Iterator<Item = String> {
    let ends = data.windows(SOURCES.len()).enumerate().filter(|(_, text)| *text == SOURCES);
    ends.map(|(end, _)| {
        let before = &data[end.saturating_sub(PATH_MAX)..end];
        let text = before.rsplit(|byte| !byte.is_ascii_graphic()).next().unwrap_or_default();
        String::from_utf8_lossy(text).rsplit(".rs").next().unwrap_or_default().replace('-', "_")
    })
}

impl<'a> Workspace<'a> {
    /// `names` are those of the functions in Rust, and `data` has the program's constants.
    pub(super) fn of(names: impl Iterator<Item = &'a str> + Clone, data: &[u8]) -> Self {
        let Some(project) = names.clone().find_map(project_of_main) else { return Self::default() };
        let crates: BTreeSet<&str> = names.map(crate_of).collect();
        let mut members = BTreeSet::new();
        let mut foreign = BTreeSet::new();
        for directory in directories(data) {
            let last = directory.rsplit('/').next().unwrap_or_default();
            let unversioned = last.rsplit_once('_').filter(|(_, version)| version.contains('.'));
            if unversioned.is_some() || FOREIGN.iter().any(|it| directory.contains(it)) {
                foreign.extend(crates.get(unversioned.map_or(last, |(name, _)| name)).copied());
            } else {
                // A name without a slash before it may follow another string. The longest crate then wins, so
                // that `runtime` is not taken for `time`.
                let mut starts = 0..if directory.contains('/') { 1 } else { last.len() };
                members.extend(starts.find_map(|start| crates.get(&last[start..]).copied()));
            }
        }
        // The directory of an adapter may have the name of the library that it wraps.
        Self { project: Some(project), members: &members - &foreign }
    }

    pub(super) fn has(&self, path: &str) -> bool {
        project(path) == self.project || self.members.contains(crate_of(path))
    }
}

#[cfg(test)]
mod tests {
    use super::Workspace;

    #[test]
    fn a_crate_is_a_member_if_a_directory_of_the_program_has_its_name() {
        let own = ["store::main", "store_wal::sync", "file_store::put", "runtime::run", "milli::index"];
        let others =
            ["time::now", "serde::parse", "heed::open", "raft::step", "log::line", "backtrace::print"];
        let data = "crates/file-store/src/lib.rs\0cannot startruntime/src/lib.rs\
            /cache/.cargo/registry/src/index-1/serde-1.0.2/src/de.rs\
            /cache/.cargo/git/checkouts/heed-3f/9c/heed/src/env.rsmilli/src/index.rs\
            vendor/raft/src/raft.rs/build/vendor/log/src/lib.rs\
            crates/uptime/src/lib.rscrates/raft/src/lib.rs\
            adapters/serde/src/lib.rslibrary/std/src/../../backtrace/src/print.rs";
        let workspace = Workspace::of(own.into_iter().chain(others), data.as_bytes());
        assert_eq!(own.map(|name| workspace.has(name)), [true; 5]);
        assert_eq!(others.map(|name| workspace.has(name)), [false; 6]);
    }
}
