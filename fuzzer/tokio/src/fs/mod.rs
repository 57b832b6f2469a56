//! A part of tokio's `fs`, on the simulated kernel of a node. On Linux with glibc, tokio's own and `std::fs`
//! work there too.
//!
//! Written data can be read at once, and survives a crash once it is synced. A sync takes a step of its own,
//! so a node may crash, or do other things, while it waits.

mod file;

use crate::running;
pub use file::{File, OpenOptions};
use misrule_abi::Status;
use misrule_kernel::files::{Place, is_directory};
use misrule_kernel::{Errno, State};
use std::collections::VecDeque;
use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

fn place(path: &Path) -> Place<'_> {
    Place { at: None, path: path.as_os_str().as_bytes() }
}

/// Makes a call. The schedule may let other tasks run first, as they do while tokio's blocking pool works.
async fn call<R>(act: impl FnOnce(&mut State) -> Result<R, Errno>) -> io::Result<R> {
    if running::kernel(|state| state.disorder.below(2) == 1) == Some(true) {
        tokio::task::yield_now().await;
    }
    running::call(act)
}

/// The metadata of a file or directory.
#[derive(Clone, Copy, Debug)]
pub struct Metadata(Status);

impl Metadata {
    /// The file's size in bytes.
    #[expect(clippy::len_without_is_empty, reason = "as in the standard library")]
    pub fn len(&self) -> u64 {
        self.0.len
    }

    /// Whether it is a directory.
    pub fn is_dir(&self) -> bool {
        is_directory(self.0)
    }

    /// Whether it is a file.
    pub fn is_file(&self) -> bool {
        !self.is_dir()
    }
}

/// Returns the metadata of a file or directory.
///
/// # Errors
/// The path does not exist.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    let path = path.as_ref();
    call(|state| state.status(place(path))).await.map(Metadata)
}

/// Whether there is a file or directory of that name.
///
/// # Errors
/// The disk fails.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        other => other.map(|_| true),
    }
}

/// Reads a whole file.
///
/// # Errors
/// The path does not exist, or the disk fails.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path).await?.read_to_end(&mut bytes).await?;
    Ok(bytes)
}

/// Reads a whole file of text.
///
/// # Errors
/// The path does not exist, the file is not UTF-8, or the disk fails.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Writes a whole file; nothing is synced.
///
/// # Errors
/// The disk fails.
pub async fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    let mut file = File::create(path).await?;
    file.write_all(bytes.as_ref()).await?;
    file.flush().await
}

/// Gives a file or directory another name.
///
/// # Errors
/// The path does not exist, or the disk fails.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let from = from.as_ref();
    let to = to.as_ref();
    call(|state| state.rename(place(from), place(to), true)).await
}

/// Removes a file.
///
/// # Errors
/// The path does not exist, or the disk fails.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    call(|state| state.remove_file(place(path))).await
}

/// Makes a directory, and those above it. Each survives a crash once its parent was synced.
///
/// # Errors
/// A file is in the way, or the disk fails.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let all: Vec<_> =
        path.as_ref().ancestors().filter(|path| !path.as_os_str().is_empty()).map(place).collect();
    call(|state| {
        all.iter().rev().try_for_each(|place| match state.make_directory(*place) {
            Err(_) if state.status(*place).is_ok_and(is_directory) => Ok(()),
            made => made,
        })
    })
    .await
}

/// The files and directories in a directory, in order.
///
/// # Errors
/// There is no such directory.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let path = path.as_ref();
    let directory = File::open(path).await?;
    let entries = running::call(|state| state.list(directory.id))?;
    Ok(ReadDir(entries.iter().map(|(name, _)| DirEntry(path.join(OsStr::from_bytes(name)))).collect()))
}

/// The remaining entries of a directory.
#[derive(Debug)]
pub struct ReadDir(VecDeque<DirEntry>);

impl ReadDir {
    /// The next file or directory.
    ///
    /// # Errors
    /// None.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop_front())
    }
}

/// A file or directory in a directory.
#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    /// Its path.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// Its name.
    pub fn file_name(&self) -> std::ffi::OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }
}
