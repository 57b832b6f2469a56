//! Run directories: every file is written under a temporary name and renamed, so that a run that is killed at
//! any moment leaves whole files.

mod layout;
mod name;

pub use layout::{AS_FOUND, FAILURES, INCONCLUSIVE, MINIMIZED};
pub use name::{Name, SAFE_MAX, failure_id, id, safe};

use misrule_host::clock;
use misrule_host::exit::Error;
pub use misrule_host::files::{check_new, read, write, write_new};
use misrule_host::files::{part, rename_new};
use misrule_host::session::Session;
use misrule_models::stable_hash;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

/// The file that marks a run directory as created on this machine, and not copied.
pub(crate) const ORIGIN: &str = ".origin";

/// The directory of one run.
#[derive(Clone, Debug)]
pub struct Folder {
    /// The path for messages. It is relative if the user gave a relative path.
    pub shown: PathBuf,
    /// The path for file operations.
    pub path: PathBuf,
    /// Whether the user named it.
    given: bool,
}

impl Folder {
    /// Makes `given`, or `runs/<target>/<utc>-<id>`. The directory must be new.
    pub fn create(session: &Session<'_>, target: &str, given: Option<&Path>) -> Result<Self, Error> {
        if let Some(shown) = given {
            return Self::make(session, shown, true);
        }
        let parent = Path::new("runs").join(target);
        let now = clock::since_1970();
        let base = misrule_world::mix(u64::from(now.subsec_nanos()) << 32 | u64::from(std::process::id()));
        let mut last = None;
        // Another run may take the same name in the same second.
        for attempt in 0..16 {
            let id = misrule_world::mix(base.wrapping_add(attempt)) >> 48;
            let name = format!("{}-{id:04x}", clock::utc(now));
            match Self::make(session, &parent.join(&name), false) {
                Ok(folder) => return Ok(folder),
                Err(error) => last = Some(error),
            }
        }
        Err(last.unwrap_or_else(|| Error::Internal("no name for the run's folder".to_owned())))
    }

    /// The directory of a run that began before.
    pub fn existing(session: &Session<'_>, shown: &Path) -> Self {
        Self { shown: shown.to_owned(), path: session.at(shown), given: true }
    }

    /// Removes a directory that this run has made and did not use.
    pub fn discard(&self) {
        let _ = fs::remove_dir_all(&self.path);
    }

    fn make(session: &Session<'_>, shown: &Path, given: bool) -> Result<Self, Error> {
        let path = session.at(shown);
        let problem = |error: io::Error| unusable(shown, &error.to_string()).caused_by(&error);
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent).map_err(problem)?;
        }
        fs::create_dir(&path).map_err(|error| match error.kind() {
            ErrorKind::AlreadyExists => exists(shown),
            _ => problem(error),
        })?;
        fs::create_dir(path.join(FAILURES)).map_err(problem)?;
        // An error is harmless: without the marker, the user only needs `--trust` more often.
        let _ = origin(&path).and_then(|origin| fs::write(path.join(ORIGIN), origin));
        Ok(Self { shown: shown.to_owned(), path, given })
    }

    /// Points the link `latest` at this directory, unless the user named the directory, or has put something
    /// else in place of the link. Errors are ignored, because nothing depends on the link.
    pub fn set_latest(&self) {
        if let (false, Some(parent), Some(name)) = (self.given, self.path.parent(), self.path.file_name()) {
            let latest = parent.join("latest");
            let is_ours = latest.read_link().is_ok_and(|run| run.to_str().is_some_and(is_run_name));
            let link = part(&latest);
            let rename = |()| if is_ours { fs::rename(&link, &latest) } else { rename_new(&link, &latest) };
            let _ = std::os::unix::fs::symlink(name, &link).and_then(rename);
            let _ = fs::remove_file(link);
        }
    }

    /// Whether misrule made this run directory on this machine.
    pub(crate) fn is_made_here(path: &Path) -> bool {
        let file = path.join(ORIGIN);
        origin(path).is_ok_and(|origin| {
            let has_its_size = file.metadata().is_ok_and(|found| found.len() == origin.len() as u64);
            has_its_size && fs::read(&file).is_ok_and(|found| found == origin.as_bytes())
        })
    }

    /// Where the directory of a failure is.
    pub fn failure(&self, name: &str) -> PathBuf {
        self.path.join(FAILURES).join(name)
    }

    /// The names of the failures' directories, sorted.
    pub fn failures(&self) -> Vec<String> {
        directories(&self.path.join(FAILURES))
    }

    /// Keeps the directory if it was `used`. Otherwise removes it, provided that it is empty.
    pub fn kept_if(self, used: bool) -> Option<Self> {
        if used {
            self.set_latest();
            return Some(self);
        }
        if fs::remove_dir(self.path.join(FAILURES)).is_ok() {
            let _ = fs::remove_file(self.path.join(ORIGIN));
            let _ = fs::remove_dir(&self.path);
        }
        None
    }
}

/// Whether a name has the form that [`Folder::create`] gives a run: `20261201T053411Z-09af`.
pub(crate) fn is_run_name(name: &str) -> bool {
    const FORM: &[u8] = b"ddddddddTddddddZ-xxxx";
    let fits = |(byte, form): (u8, &u8)| match form {
        b'd' => byte.is_ascii_digit(),
        b'x' => byte.is_ascii_hexdigit(),
        _ => byte == *form,
    };
    name.len() == FORM.len() && name.bytes().zip(FORM).all(fits)
}

/// A token that differs between a directory and its copy, and that the author of an archive cannot predict.
fn origin(path: &Path) -> io::Result<String> {
    let metadata = fs::metadata(path)?;
    let born = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    Ok(format!("{:016x}\n", stable_hash(&(metadata.dev(), metadata.ino(), born))))
}

/// The sorted names of the subdirectories, without links such as `latest`.
pub(crate) fn directories(path: &Path) -> Vec<String> {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let entries = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort();
    names
}

/// The error for an output folder that is there already.
pub fn exists(shown: &Path) -> Error {
    unusable(shown, "it exists; name one that does not")
}

fn unusable(shown: &Path, why: &str) -> Error {
    Error::Usage(format!("output folder {}: {why}", shown.display()))
}
