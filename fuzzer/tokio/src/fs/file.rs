//! Open files.

use super::{Metadata, call, place};
use crate::running;
use misrule_kernel::Errno;
use misrule_kernel::files::{FileId, Mode};
use std::future::poll_fn;
use std::io::{self, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// How to open a file.
#[derive(Clone, Copy, Debug, Default)]
pub struct OpenOptions(Mode);

impl OpenOptions {
    /// Options with everything off. Enable reading or writing before you open a file.
    pub fn new() -> Self {
        Self::default()
    }

    /// Whether the file can be read.
    pub fn read(&mut self, read: bool) -> &mut Self {
        self.0.reads = read;
        self
    }

    /// Whether the file can be written.
    pub fn write(&mut self, write: bool) -> &mut Self {
        self.0.writes = write;
        self
    }

    /// Whether writes go to the end.
    pub fn append(&mut self, append: bool) -> &mut Self {
        self.0.appends = append;
        self
    }

    /// Whether the file is emptied.
    pub fn truncate(&mut self, truncate: bool) -> &mut Self {
        self.0.truncates = truncate;
        self
    }

    /// Whether a file that does not exist is created.
    pub fn create(&mut self, create: bool) -> &mut Self {
        self.0.creates = create;
        self
    }

    /// Whether the file must not exist.
    pub fn create_new(&mut self, create_new: bool) -> &mut Self {
        self.0.is_exclusive = create_new;
        self
    }

    /// Opens a file.
    ///
    /// # Errors
    /// The path does not exist, the options contradict each other, or the disk fails.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let given = self.0;
        let path = path.as_ref();
        let mode = Mode {
            writes: given.writes || given.appends,
            creates: given.creates || given.is_exclusive,
            ..given
        };
        let id = call(|state| {
            // The standard library refuses these combinations.
            let is_invalid = !mode.writes && (!mode.reads || mode.creates || mode.truncates)
                || mode.appends && mode.truncates && !mode.is_exclusive;
            if is_invalid {
                return Err(Errno(libc::EINVAL));
            }
            state.open(place(path), mode)
        });
        Ok(File { id: id.await?, failed_write: None })
    }
}

/// An open file, or a directory to be synced.
///
/// As in tokio, a write returns before it is done. The next write or flush reports its error; a sync does
/// not.
#[derive(Debug)]
pub struct File {
    pub(super) id: FileId,
    failed_write: Option<io::Error>,
}

impl Drop for File {
    fn drop(&mut self) {
        running::kernel(|state| state.close_file(self.id));
    }
}

impl File {
    /// Opens a file to read.
    ///
    /// # Errors
    /// The path does not exist, or the disk fails.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Creates a file, or empties the one that exists.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// How to open a file.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    async fn sync(&self, with_metadata: bool) -> io::Result<()> {
        let ticket = running::call(|state| state.ask_for_sync(self.id, with_metadata))?;
        poll_fn(|cx| running::call(|state| Ok(state.poll_sync(ticket, cx.waker())))?.map_err(io::Error::from))
            .await
    }

    /// Makes a file's content durable, or a directory's entries.
    ///
    /// # Errors
    /// The disk fails; the unsynced data may then be lost.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.sync(true).await
    }

    /// Makes the content durable.
    ///
    /// # Errors
    /// The disk fails; the unsynced data may then be lost.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync(false).await
    }

    /// Cuts the file, or extends it with zeros.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn set_len(&self, len: u64) -> io::Result<()> {
        call(|state| state.set_len(self.id, len)).await
    }

    /// The file's metadata.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        call(|state| state.file_status(self.id)).await.map(Metadata)
    }
}

impl AsyncRead for File {
    fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = running::call(|state| state.read(self.id, out.initialize_unfilled(), None));
        Poll::Ready(read.map(|count| out.advance(count)))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.failed_write.take().map_or(Ok(()), Err)?;
        let mut rest = bytes;
        while !rest.is_empty() {
            match running::call(|state| state.write(self.id, rest, None)) {
                Ok(count) => rest = &rest[count..],
                // As in tokio, the next call reports the error.
                Err(error) => (self.failed_write, rest) = (Some(error), &[]),
            }
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.failed_write.take().map_or(Ok(()), Err))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        running::call(|state| state.seek(self.id, to)).map(drop)
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(running::call(|state| state.seek(self.id, SeekFrom::Current(0))))
    }
}
