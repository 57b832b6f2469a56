//! redb's storage on a file of the world's disk.
//!
//! redb's "assumptions about underlying media" (its `docs/design.md`): single bytes are written wholly or not
//! at all, what `fsync` covered is durable, bytes outside a write never change. It assumes nothing of the
//! order of writes between two syncs, nor of sectors.

use misrule_goals::always;
use misrule_world::{DiskError, DiskFile};
use redb::StorageBackend;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

/// The first bytes of a database, which redb writes last (its `docs/design.md`).
pub(crate) const MAGIC: &[u8] = b"redb\x1a\n\xa9\r\n";

/// The bit of the next byte that makes a start recover the file.
const RECOVERY_REQUIRED: u8 = 2;

/// The storage's status, which the client shares with the backend that redb owns. It uses atomics only
/// because redb requires `Send + Sync`.
#[derive(Debug, Default)]
pub(crate) struct Health {
    failed: AtomicBool,
    repaired: AtomicBool,
    /// Whether redb found the file empty.
    is_new: AtomicBool,
    /// Whether the last header that redb wrote asks for a recovery.
    is_marked: AtomicBool,
    /// Whether the next call of `len` fails. The world's disk has no such fault.
    fails_len: AtomicBool,
    length: AtomicU64,
    writes: AtomicU32,
    syncs: AtomicU32,
}

impl Health {
    /// Whether the disk has reported an error to redb since the node started.
    pub(crate) fn has_failed(&self) -> bool {
        self.failed.load(Ordering::Relaxed)
    }

    /// A fresh status for the next open. It inherits only a fault that is still armed.
    pub(crate) fn renewed(&self) -> Self {
        Self { fails_len: self.fails_len.swap(false, Ordering::Relaxed).into(), ..Self::default() }
    }

    pub(crate) fn fail_len(&self) {
        self.fails_len.store(true, Ordering::Relaxed);
    }

    /// redb said that it repairs the file.
    pub(crate) fn note_repair(&self) {
        self.repaired.store(true, Ordering::Relaxed);
    }

    /// Whether redb has repaired the file since the last call of this.
    pub(crate) fn take_repaired(&self) -> bool {
        self.repaired.swap(false, Ordering::Relaxed)
    }

    /// Whether the header that was written last asks for a recovery.
    pub(crate) fn is_marked(&self) -> bool {
        self.is_marked.load(Ordering::Relaxed)
    }

    /// Writes and changes of length since the last sync.
    pub(crate) fn writes(&self) -> u32 {
        self.writes.load(Ordering::Relaxed)
    }

    /// The length of the file, as redb last read or set it.
    pub(crate) fn length(&self) -> u64 {
        self.length.load(Ordering::Relaxed)
    }

    pub(crate) fn syncs(&self) -> u32 {
        self.syncs.load(Ordering::Relaxed)
    }

    /// Passes a result on, and remembers an error.
    pub(crate) fn checked<T>(&self, result: Result<T, DiskError>) -> Result<T, DiskError> {
        result.inspect_err(|_| self.failed.store(true, Ordering::Relaxed))
    }

    fn wrote(&self) {
        self.writes.fetch_add(1, Ordering::Relaxed);
    }
}

/// A file of the world's disk as redb's storage.
#[derive(Debug)]
pub(crate) struct Backend {
    pub(crate) file: DiskFile,
    pub(crate) health: Arc<Health>,
}

#[cfg(not(feature = "since-5"))]
pub(crate) type Failure = io::Error;
#[cfg(feature = "since-5")]
pub(crate) type Failure = redb::BackendError;

fn failure<F: From<io::Error>>(error: impl Into<io::Error>) -> F {
    F::from(error.into())
}

impl Backend {
    /// Records a disk error, and converts it to redb's type.
    fn convert<T>(&self, result: Result<T, DiskError>) -> Result<T, Failure> {
        self.health.checked(result).map_err(failure)
    }
}

impl StorageBackend for Backend {
    fn len(&self) -> Result<u64, Failure> {
        if self.health.fails_len.swap(false, Ordering::Relaxed) {
            return self.convert(Err(DiskError::Other));
        }
        let len = self.convert(self.file.len())?;
        self.health.is_new.fetch_or(len == 0, Ordering::Relaxed);
        self.health.length.store(len, Ordering::Relaxed);
        Ok(len)
    }

    /// As `read_exact_at`: a short read is continued, the end of the file is an error.
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), Failure> {
        let mut done = 0;
        while done < out.len() {
            let read = self.convert(self.file.read_at(offset + done as u64, &mut out[done..]))?;
            if read == 0 {
                return Err(failure(io::ErrorKind::UnexpectedEof));
            }
            done += read;
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), Failure> {
        self.health.wrote();
        self.health.length.store(len, Ordering::Relaxed);
        self.convert(self.file.set_len(len))
    }

    fn sync_data(&self) -> Result<(), Failure> {
        self.convert(self.file.sync_data())?;
        self.health.syncs.fetch_add(1, Ordering::Relaxed);
        self.health.writes.store(0, Ordering::Relaxed);
        Ok(())
    }

    /// As `write_all_at`: a short write is continued.
    fn write(&self, offset: u64, data: &[u8]) -> Result<(), Failure> {
        // A file is created once in an execution, so few crashes would show this.
        if offset == 0 && data.starts_with(MAGIC) && self.health.is_new.load(Ordering::Relaxed) {
            always!("magic-comes-last", self.health.syncs() > 0);
        }
        if let Some(flags) = data.get(MAGIC.len()).filter(|_| offset == 0) {
            self.health.is_marked.store(flags & RECOVERY_REQUIRED != 0, Ordering::Relaxed);
        }
        self.health.wrote();
        let mut done = 0;
        loop {
            match self.file.write_at(offset + done as u64, &data[done..]) {
                Err(DiskError::Short { done: more }) if more > 0 => done += more,
                other => return self.convert(other),
            }
        }
    }
}
