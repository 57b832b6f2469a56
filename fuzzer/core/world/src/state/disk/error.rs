//! The errors that a target gets from its disk.

use std::io;

/// Why a disk operation was not done. Except for [`DiskError::Short`] the disk is as it was.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    /// The disk was used outside a call from the world. The text names the thread, which may be one
    /// that the target started itself.
    #[error("disk used outside a step, on thread `{0}`: threads of the target are not controlled")]
    OutsideStep(String),
    /// The node has passed its crash point, so nothing that it does has an effect.
    #[error("the node has crashed")]
    Crashed,
    /// There is no file of that name, or the file is gone: removed, or from before the node's last start.
    #[error("no such file")]
    NotFound,
    /// There is a file of that name already.
    #[error("the file exists already")]
    Exists,
    /// A name that no file can have: empty, `.` or `..`, with `/`, or with white space or control characters.
    #[error("not a file name: `{0}`")]
    BadName(String),
    /// There is no space on the disk.
    #[error("no space left on the disk")]
    NoSpace,
    /// Only the first bytes were written.
    #[error("only {done} bytes were written")]
    Short {
        /// The number of bytes that were written.
        done: usize,
    },
    /// The disk failed.
    #[error("input or output error")]
    Other,
}

impl DiskError {
    /// The error kind that the standard library would report.
    pub fn kind(&self) -> io::ErrorKind {
        match self {
            Self::NotFound => io::ErrorKind::NotFound,
            Self::Exists => io::ErrorKind::AlreadyExists,
            Self::BadName(_) => io::ErrorKind::InvalidInput,
            Self::NoSpace => io::ErrorKind::StorageFull,
            Self::Short { .. } => io::ErrorKind::WriteZero,
            Self::OutsideStep(_) | Self::Crashed | Self::Other => io::ErrorKind::Other,
        }
    }
}

impl From<DiskError> for io::Error {
    fn from(error: DiskError) -> Self {
        Self::new(error.kind(), error)
    }
}
