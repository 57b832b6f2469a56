//! The real files that nodes may read.

use std::ffi::OsStr;
use std::path::{Component, Path, PathBuf};

/// Certificates, time zones and the like.
const SYSTEM: [&str; 2] = ["/etc", "/usr"];

/// Real files and directories. A node reads one where its own disk has nothing at that path.
#[derive(Debug)]
pub struct Shared {
    /// Pairs of a path in a node, where the working directory is the root, and the real path. The longest
    /// come first.
    paths: Vec<(PathBuf, PathBuf)>,
}

impl Shared {
    /// Shares these paths, and the system's `/etc` and `/usr`.
    pub fn new(paths: impl IntoIterator<Item = PathBuf>) -> Self {
        let all = paths.into_iter().chain(SYSTEM.map(PathBuf::from));
        let mut paths: Vec<_> = all.map(|real| (from_root(&real), real)).collect();
        paths.sort_by_key(|(path, _)| std::cmp::Reverse(path.components().count()));
        Self { paths }
    }

    /// No files at all.
    pub fn none() -> Self {
        Self { paths: Vec::new() }
    }

    /// The real path that a node's path stands for.
    pub fn real(&self, path: &Path) -> Option<PathBuf> {
        let path = from_root(path);
        let (rest, real) =
            self.paths.iter().find_map(|(start, real)| Some((path.strip_prefix(start).ok()?, real)))?;
        Some(real.iter().chain(rest).collect())
    }
}

fn from_root(path: &Path) -> PathBuf {
    let mut parts: Vec<&OsStr> = Vec::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => parts.push(name),
            Component::ParentDir => _ = parts.pop(),
            _ => {}
        }
    }
    parts.into_iter().collect()
}
