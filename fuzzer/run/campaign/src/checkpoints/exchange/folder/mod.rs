//! The run folder as an exchange: a folder for each group, and in it a file for each value.
//!
//! A file begins with `misrule1`, the length of the value, and its xxh3 checksum, as little-endian numbers of
//! 8 bytes.

use super::{Exchange, ExchangeError, Put, check_names, only_names};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

/// The magic bytes of a file, which end in the format's number.
const MAGIC: [u8; 8] = *b"misrule1";
const HEADER_BYTES: u64 = 24;
/// The lock file. It contains the ID of the process that uses the folder.
const LOCK: &str = ".lock";
/// The subfolder for files that are being written or removed. A killed process leaves it behind.
const UNFINISHED: &str = ".unfinished";

/// A folder that only one supervisor uses at a time.
pub(crate) struct Folder {
    path: PathBuf,
    /// Locked until it is closed.
    _lock: File,
}

impl Folder {
    /// Opens a folder for this process alone, and makes it if it does not exist.
    ///
    /// # Errors
    /// Another process uses it, or it cannot be written to.
    pub(crate) fn open(path: &Path) -> Result<Self, ExchangeError> {
        fs::create_dir_all(path).map_err(|error| cannot("create", path, &error))?;
        let lock = lock(path)?;
        let unfinished = path.join(UNFINISHED);
        match fs::remove_dir_all(&unfinished) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(cannot("remove", &unfinished, &error)),
            _ => Ok(Self { path: path.to_owned(), _lock: lock }),
        }
    }

    /// Where a group or a value is.
    fn at(&self, names: &[&str]) -> Result<PathBuf, ExchangeError> {
        check_names(names)?;
        Ok(self.path.join(names.iter().collect::<PathBuf>()))
    }

    /// Creates the subfolder [`UNFINISHED`], and returns its path.
    fn unfinished(&self) -> io::Result<PathBuf> {
        let path = self.path.join(UNFINISHED);
        fs::create_dir_all(&path)?;
        Ok(path)
    }

    /// Writes a value that survives a loss of power: older groups may be removed because of it.
    fn write(&self, group: &Path, name: &str, value: &[u8]) -> io::Result<()> {
        if !group.is_dir() {
            fs::create_dir_all(group)?;
            File::open(&self.path)?.sync_all()?;
        }
        let part = self.unfinished()?.join("value");
        let written = write_new(&part, value).and_then(|()| fs::hard_link(&part, group.join(name)));
        // Free the space even after an error, so that the next value may fit on a full disk.
        let _ = fs::remove_file(&part);
        written?;
        File::open(group)?.sync_all()
    }
}

impl Exchange for Folder {
    fn put(&mut self, group: &str, name: &str, value: &[u8]) -> Result<Put, ExchangeError> {
        let path = self.at(&[group, name])?;
        // If the file is damaged, this moves it away, and nothing is lost.
        if let Ok(Some(first)) = self.get(group, name) {
            return Ok(Put::after(&first, value));
        }
        self.write(&self.at(&[group])?, name, value).map_err(|error| cannot("write", &path, &error))?;
        Ok(Put::First)
    }

    fn names(&mut self, group: &str) -> Result<BTreeSet<String>, ExchangeError> {
        let path = self.at(&[group])?;
        let names = fs::read_dir(&path)
            .and_then(|entries| entries.map(|entry| Ok(entry?.file_name().into_encoded_bytes())).collect());
        match names {
            Ok(names) => Ok(only_names(names)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
            Err(error) if error.kind() == ErrorKind::NotADirectory => Err(quarantine(&path, &error)),
            Err(error) => Err(cannot("read", &path, &error)),
        }
    }

    fn get(&mut self, group: &str, name: &str) -> Result<Option<Vec<u8>>, ExchangeError> {
        let path = self.at(&[group, name])?;
        match read(&path) {
            Ok(value) => Ok(Some(value)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) if error.kind() == ErrorKind::NotADirectory => {
                Err(quarantine(&self.at(&[group])?, &error))
            }
            // The process is out of descriptors or memory. The file is not damaged.
            Err(error)
                if matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE | libc::ENOMEM)) =>
            {
                Err(cannot("read", &path, &error))
            }
            Err(error) => Err(quarantine(&path, &error)),
        }
    }

    fn remove(&mut self, group: &str) -> Result<(), ExchangeError> {
        let path = self.at(&[group])?;
        // A killed process must not leave half a group.
        let removed = self.unfinished().map(|folder| folder.join(group)).and_then(|part| {
            fs::rename(&path, &part)?;
            fs::remove_dir_all(&part)
        });
        match removed {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(cannot("remove", &path, &error)),
            _ => Ok(()),
        }
    }

    /// Always grants: nobody else uses the folder.
    fn claim(&mut self, _: &str, _: &str) -> Result<bool, ExchangeError> {
        Ok(true)
    }

    /// Always empty: no other supervisor uses the folder.
    fn claims(&mut self) -> Result<BTreeMap<String, String>, ExchangeError> {
        Ok(BTreeMap::new())
    }
}

fn cannot(what: &str, path: &Path, error: &io::Error) -> ExchangeError {
    ExchangeError {
        text: format!("cannot {what} {}: {error}", path.display()),
        is_shortage: misrule_host::exit::is_shortage(error),
    }
}

fn lock(folder: &Path) -> Result<File, ExchangeError> {
    let path = folder.join(LOCK);
    let file = File::options().read(true).write(true).create(true).truncate(false).open(&path);
    let mut file = file.map_err(|error| cannot("open", &path, &error))?;
    match file.try_lock() {
        Ok(()) => {
            // The ID serves only the error message below, so a full disk does not matter.
            let _ = file.set_len(0).and_then(|()| write!(file, "{}", std::process::id()));
            Ok(file)
        }
        Err(TryLockError::WouldBlock) => {
            let mut text = String::new();
            let _ = file.take(20).read_to_string(&mut text);
            let process = text.parse::<u32>().map_or(String::new(), |number| format!(" (process {number})"));
            let folder = folder.display();
            Err(ExchangeError::new(format!(
                "{folder} is in use by another misrule{process}; stop it or name another folder"
            )))
        }
        Err(TryLockError::Error(error)) => Err(cannot("lock", &path, &error)),
    }
}

fn write_new(path: &Path, value: &[u8]) -> io::Result<()> {
    let mut file = File::create_new(path)?;
    file.write_all(&MAGIC)?;
    file.write_all(&(value.len() as u64).to_le_bytes())?;
    file.write_all(&xxh3_64(value).to_le_bytes())?;
    file.write_all(value)?;
    file.sync_all()
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let damaged = |what: &str| Err(io::Error::new(ErrorKind::InvalidData, what));
    // Opening a pipe would wait for somebody to write to it.
    if !fs::symlink_metadata(path)?.is_file() {
        return damaged("not a regular file");
    }
    let mut file = File::open(path)?;
    let Some(length) = file.metadata()?.len().checked_sub(HEADER_BYTES) else {
        return damaged("too short");
    };
    let mut word = || {
        let mut bytes = [0; 8];
        file.read_exact(&mut bytes).map(|()| bytes)
    };
    let magic = word()?;
    let wanted = u64::from_le_bytes(word()?);
    let checksum = u64::from_le_bytes(word()?);
    if magic != MAGIC {
        return damaged("not written by this version of misrule");
    }
    if length != wanted {
        return damaged("its length is wrong");
    }
    let mut value = Vec::new();
    file.read_to_end(&mut value)?;
    if xxh3_64(&value) == checksum { Ok(value) } else { damaged("its checksum is wrong") }
}

/// Renames a damaged file, so that its name can be used again.
fn quarantine(path: &Path, problem: &io::Error) -> ExchangeError {
    let mut places = (1..).map(|number: u32| path.with_extension(format!("damaged-{number}")));
    let place = places.find(|place| fs::symlink_metadata(place).is_err()).unwrap_or_default();
    let moved = fs::rename(path, &place);
    let path = path.display();
    let place = place.display();
    ExchangeError::new(match moved {
        Ok(()) => format!("{path} is damaged ({problem}): it is computed again; the old file is now {place}"),
        Err(error) => format!("{path} is damaged ({problem}) and cannot be renamed ({error}): remove it"),
    })
}

#[cfg(test)]
mod tests;
