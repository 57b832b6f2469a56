//! What the settings of a cluster add to a node: host names, mounts, and a file for assertions.

mod home;
pub(crate) mod overlays;

use crate::entry::{Child, Entry};
use crate::host_tmp::TEMPORARY;
use overlays::Overlays;
use std::path::{Path, PathBuf};

/// The directory of a node's own files, in which its programs start.
pub const DATA: &str = "/node";
/// The directory of [`OUTBOX`].
pub const OUTBOX_DIRECTORY: &str = "/run/antithesis";
/// What a program writes to this file goes to misrule, past the node's disk and its faults.
pub const OUTBOX: &str = "/run/antithesis/sdk.jsonl";

/// The parts of a program's machine that settings decide.
#[derive(Clone, Default)]
pub struct Site {
    /// The node's host name, in place of one such as `n1`.
    pub host: Option<String>,
    /// The host name of each node.
    pub hosts: Vec<String>,
    /// Paths, in their order, each with the real file or directory that shows there.
    pub mounts: Vec<(PathBuf, PathBuf)>,
    /// Whether programs can write to [`OUTBOX`].
    pub has_outbox: bool,
    /// The real directories in which programs can make files.
    pub overlays: Overlays,
}

impl Site {
    /// Whether a mount at this path would show. The node's own directories hide it.
    pub fn can_mount_at(place: &Path) -> bool {
        place.is_absolute() && !place.starts_with(DATA) && !TEMPORARY.iter().any(|own| place.starts_with(own))
    }

    /// Whether a mount shows this real file.
    pub(crate) fn is_mounted(&self, file: &Path) -> bool {
        self.mounts.iter().any(|(_, real)| file.starts_with(real)) && file.exists()
    }

    /// What the settings put at a path, if anything.
    pub(crate) fn entry_at(&self, path: &Path) -> Option<Entry> {
        if self.has_outbox && path == OUTBOX {
            return Some(Entry::File(Vec::new()));
        }
        if self.has_outbox && path == OUTBOX_DIRECTORY {
            let name = OUTBOX.rsplit('/').next()?.to_owned();
            return Some(Entry::Directory(vec![Child { name, file_type: libc::S_IFREG }]));
        }
        // A mount inside another one comes after it.
        self.mounts.iter().rev().find_map(|(place, real)| {
            Some(Entry::RealAt(real.iter().chain(path.strip_prefix(place).ok()?).collect()))
        })
    }
}
