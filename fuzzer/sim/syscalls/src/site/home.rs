//! Decides what a node sees of the real home directory: code, and the paths that are shared with it.

use crate::host_tmp::holds_code;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// A directory with one of these is a checkout or an installation, whose code needs the files around it.
const MARKS_OF_SOFTWARE: [&str; 4] = [".git", "bin", "package.json", "pyproject.toml"];

/// How much of a real path shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    Whole,
    /// The path itself, and perhaps some of what is below it.
    Part,
    Nothing,
}

#[derive(Clone)]
pub(super) struct Home {
    pub(super) place: PathBuf,
    /// Paths from `place`.
    pub(super) shared: Vec<PathBuf>,
}

impl Home {
    pub(super) fn shown(&self, path: &Path) -> Shown {
        let Ok(rest) = path.strip_prefix(&self.place) else { return Shown::Whole };
        // Names with a dot hold configuration, which may look like code.
        let may_be_code = rest.as_os_str().as_bytes().first().is_some_and(|first| *first != b'.');
        let is_software = |it: &Path| MARKS_OF_SOFTWARE.iter().any(|name| it.join(name).exists());
        if self.shared.iter().any(|shared| rest.starts_with(shared))
            || may_be_code && path.ancestors().take_while(|it| *it != self.place).any(is_software)
        {
            Shown::Whole
        } else if path == self.place
            || self.shared.iter().any(|shared| shared.starts_with(rest))
            || may_be_code && holds_code(path)
        {
            Shown::Part
        } else {
            Shown::Nothing
        }
    }
}
