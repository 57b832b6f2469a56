//! What a path outside the node's own files can be. `synthetic.rs` decides, and the calls on paths and
//! descriptors act on that.

use std::path::PathBuf;

/// Why a program looks at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// `open`, also to list a directory.
    Open,
    /// Any other call, such as `stat`, `access`, `readlink` or `chdir`.
    Inspect,
}

/// What is at such a path.
pub(crate) enum Entry {
    /// The real machine's file at the same path.
    Real,
    /// The real machine's file at another path.
    RealAt(PathBuf),
    /// A regular file with this content.
    File(Vec<u8>),
    /// A directory, without `.` and `..`.
    Directory(Vec<Child>),
    /// A symbolic link with this target.
    Link(PathBuf),
    /// A pseudoterminal.
    Terminal,
}

impl Entry {
    /// The type of a synthetic file.
    pub(crate) fn file_type(&self) -> libc::mode_t {
        match self {
            Self::Directory(_) => libc::S_IFDIR,
            Self::Link(_) => libc::S_IFLNK,
            Self::Terminal => libc::S_IFCHR,
            Self::File(_) | Self::Real | Self::RealAt(_) => libc::S_IFREG,
        }
    }
}

/// A name in a synthetic directory.
pub(crate) struct Child {
    pub(crate) name: String,
    /// `S_IFREG`, `S_IFDIR` or `S_IFLNK`.
    pub(crate) file_type: libc::mode_t,
}
