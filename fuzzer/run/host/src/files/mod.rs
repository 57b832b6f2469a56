//! Reads input files, and writes output files atomically.

mod output;

pub use output::Report;

use crate::exit::Error;
use crate::session::Session;
use crate::text::decode;
pub use crate::text::place;
use misrule_world::text::TEXT_BYTES_MAX;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use rustix::io::Errno;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// The bytes of [`read_text`].
///
/// # Errors
/// The file cannot be read, is too large, or is not text.
pub fn read(session: &Session<'_>, shown: &Path) -> Result<Vec<u8>, Error> {
    read_text(session, shown).map(String::into_bytes)
}

/// The text of an input file (see [`decode`]).
///
/// # Errors
/// The file cannot be read, is too large, or is not text.
pub fn read_text(session: &Session<'_>, shown: &Path) -> Result<String, Error> {
    read_text_up_to(session, shown, TEXT_BYTES_MAX)
}

/// Like [`read_text`], with another limit than the usual one.
///
/// # Errors
/// The file cannot be read, is too large, or is not text.
pub fn read_text_up_to(session: &Session<'_>, shown: &Path, bytes_max: usize) -> Result<String, Error> {
    let problem = |text: String| Error::Input(format!("{}: {text}", shown.display()));
    let too_large = || problem(format!("larger than {} MiB", bytes_max >> 20));
    let file = File::open(session.at(shown)).map_err(|error| Error::unreadable(shown, &error))?;
    // A pipe has no length, so the limit also applies while reading.
    let length = file.metadata().map_or(0, |metadata| metadata.len());
    if length > bytes_max as u64 {
        return Err(too_large());
    }
    let mut bytes = Vec::with_capacity(length as usize);
    let read = file.take(bytes_max as u64 + 1).read_to_end(&mut bytes);
    read.map_err(|error| Error::unreadable(shown, &error))?;
    if bytes.len() > bytes_max {
        return Err(too_large());
    }
    decode(&bytes).map_err(|error| Error::Input(format!("{}:{error}", shown.display())))
}

/// Replaces `path` with `text`, atomically and durably: after a power failure the file has the old text or
/// the new one.
///
/// # Errors
/// Writing failed. The file is never left half written.
pub fn write(path: &Path, text: &str) -> Result<(), Error> {
    replace(path, text, &mut File::sync_all).map_err(|error| unwritten(path, &error))
}

/// Like [`write()`], but it replaces nothing, even a file that another process has only just made.
///
/// # Errors
/// The path exists, or writing failed.
pub fn write_new(path: &Path, text: &str) -> Result<(), Error> {
    put(path, text, &mut File::sync_all, &|part| rename_new(part, path))
        .map_err(|error| unwritten(path, &error))
}

/// Renames a file or a directory, unless `to` exists.
///
/// # Errors
/// It exists, or renaming failed.
pub fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    match renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        // Some file systems, such as NFS, lack the flag.
        Err(Errno::INVAL | Errno::NOSYS | Errno::NOTSUP) => match to.symlink_metadata() {
            Ok(_) => Err(Errno::EXIST.into()),
            Err(_) => fs::rename(from, to),
        },
        result => Ok(result?),
    }
}

/// Waits until no other process has locked the directory, and locks it until the result is dropped. `None` if
/// it cannot be opened, or its file system has no locks.
pub fn lock(directory: &Path) -> Option<File> {
    File::open(Path::new(".").join(directory)).ok().filter(|file| file.lock().is_ok())
}

/// Like [`write()`], for a file that the user has already: a link stays a link, and the file keeps its
/// permissions.
///
/// # Errors
/// The file is gone, or writing failed.
pub fn rewrite(path: &Path, text: &str) -> Result<(), Error> {
    let problem = |error| unwritten(path, &error);
    let real = fs::canonicalize(path).map_err(problem)?;
    let permissions = fs::metadata(&real).map_err(problem)?.permissions();
    let rename = |part: &Path| {
        fs::set_permissions(part, permissions.clone())?;
        fs::rename(part, &real)
    };
    put(&real, text, &mut File::sync_all, &rename).map_err(problem)
}

/// Like [`write()`] without the syncs, for files that are rewritten every second. A power failure may leave
/// the file empty.
///
/// # Errors
/// Writing failed; the old text stays.
pub fn write_unsynced(path: &Path, text: &str) -> Result<(), Error> {
    replace(path, text, &mut |_| Ok(())).map_err(|error| unwritten(path, &error))
}

fn unwritten(path: &Path, error: &io::Error) -> Error {
    Error::Write(format!("cannot write {}: {error}", path.display()))
}

fn replace(path: &Path, text: &str, sync: &mut dyn FnMut(&File) -> io::Result<()>) -> io::Result<()> {
    put(path, text, sync, &|part| fs::rename(part, path))
}

/// Writes a temporary file, syncs it, lets `rename` move it to `path`, and syncs the directory.
fn put(
    path: &Path,
    text: &str,
    sync: &mut dyn FnMut(&File) -> io::Result<()>,
    rename: &dyn Fn(&Path) -> io::Result<()>,
) -> io::Result<()> {
    // Some network and FUSE file systems cannot sync.
    let mut sync = |file: &File| match sync(file) {
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
        result => result,
    };
    let (part, mut file) = create_part(path)?;
    let written = file.write_all(text.as_bytes()).and_then(|()| sync(&file));
    drop(file);
    written.and_then(|()| rename(&part)).inspect_err(|_| {
        // On a full disk, the next file may need the space.
        let _ = fs::remove_file(&part);
    })?;
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    match File::open(directory.unwrap_or(Path::new("."))) {
        // A write-only directory cannot be opened. On Windows, none can.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Ok(()),
        opened => sync(&opened?),
    }
}

/// Creates a temporary file beside `path`. Processes in two containers may have the same id, so the name may
/// be taken.
fn create_part(path: &Path) -> io::Result<(PathBuf, File)> {
    loop {
        let part = part(path);
        match File::create_new(&part) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => return Ok((part, created?)),
        }
    }
}

/// Fails unless a file can be created beside `path`.
fn check_directory_of(path: &Path) -> io::Result<()> {
    create_part(path).and_then(|(part, _)| fs::remove_file(part))
}

/// A temporary name beside `path`: `NAME.PID-N.part`. Each call returns a new one.
pub fn part(path: &Path) -> PathBuf {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".{}-{}.part", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed)));
    path.with_file_name(name)
}

/// Checks that a result can be written to a file that does not exist yet. Commands call this before they
/// work, so that no work is lost, and [`write_new`] afterward.
///
/// # Errors
/// It exists, or its directory is missing or not writable.
pub fn check_new(session: &Session<'_>, shown: &Path) -> Result<(), Error> {
    let path = session.at(shown);
    let problem = |text: String| Error::Usage(format!("output file {}: {text}", shown.display()));
    if fs::symlink_metadata(&path).is_ok() {
        return Err(problem("it exists; name another file with --out".to_owned()));
    }
    check_directory_of(&path).map_err(|error| problem(error.to_string()).caused_by(&error))
}

/// An argument of a command, quoted for a shell.
pub fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+=:@".contains(c);
    let is_plain = !word.is_empty() && word.chars().all(plain);
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', "'\\''")) }
}

#[cfg(test)]
mod tests;
