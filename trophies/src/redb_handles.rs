//! What a program over redb needs for two processes: handles of a real file, with its locks.

use redb::{BackendError, StorageBackend, backends::FileBackend};
use std::{io, ops::Bound};

/// A handle of the file. The function runs before each sync, and can let it fail.
#[derive(Debug)]
pub struct Handle(pub FileBackend, pub fn() -> io::Result<()>);

type At = Bound<u64>;

impl StorageBackend for Handle {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write(offset, data)
    }
    fn sync_data(&self) -> io::Result<()> {
        self.1().and_then(|()| self.0.sync_data())
    }
    fn close(&self) -> io::Result<()> {
        self.0.close()
    }
    fn try_lock_range(&self, start: At, end: At) -> Result<bool, BackendError> {
        self.0.try_lock_range(start, end)
    }
    fn try_lock_shared_range(&self, start: At, end: At) -> Result<bool, BackendError> {
        self.0.try_lock_shared_range(start, end)
    }
    fn lock_range(&self, start: At, end: At) -> Result<(), BackendError> {
        self.0.lock_range(start, end)
    }
    fn lock_shared_range(&self, start: At, end: At) -> Result<(), BackendError> {
        self.0.lock_shared_range(start, end)
    }
    fn unlock_range(&self, start: At, end: At) -> Result<(), BackendError> {
        self.0.unlock_range(start, end)
    }
    fn query_lock_range(&self, start: At, end: At) -> Result<bool, BackendError> {
        self.0.query_lock_range(start, end)
    }
}
