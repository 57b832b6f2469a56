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
        if self.shared.iter().any(|shared| rest.starts_with(shared)) {
            return Shown::Whole;
        }
        // At the top, names with a dot hold configuration, which may look like code.
        let may_be_code = rest.as_os_str().as_bytes().first().is_some_and(|first| *first != b'.');
        let above = || path.ancestors().take_while(|it| *it != self.place);
        let is_software = |it: &Path| MARKS_OF_SOFTWARE.iter().any(|name| it.join(name).exists());
        if path == self.place
            || self.shared.iter().any(|shared| shared.starts_with(rest))
            || may_be_code && !above().any(is_private) && (above().any(is_software) || holds_code(path))
        {
            Shown::Part
        } else {
            Shown::Nothing
        }
    }
}

/// Whether it is like `.env` or `.git`, and not like `.venv` or `node_modules/.pnpm`.
fn is_private(path: &Path) -> bool {
    let is_dotted = path.file_name().is_some_and(|name| name.as_bytes().starts_with(b"."));
    let is_of_package = || path.iter().any(|name| name == "node_modules");
    is_dotted && (path.ends_with(".git") || !is_of_package() && !holds_code(path))
}
