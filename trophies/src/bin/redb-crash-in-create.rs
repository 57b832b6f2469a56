//! redb 4.6.0: a process that dies while it creates a database leaves a file that redb refuses for good.

use redb::{Builder, StorageBackend, backends::InMemoryBackend};
use std::{io, process::ExitCode, sync::Arc};

/// A file, and whether the process dies before it writes to it.
#[derive(Debug)]
struct Disk {
    file: Arc<InMemoryBackend>,
    dies: bool,
}

impl StorageBackend for Disk {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read(offset, out)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        if self.dies { Err(io::Error::other("the process is dead")) } else { self.file.write(offset, data) }
    }
}

fn main() -> ExitCode {
    let file = Arc::new(InMemoryBackend::new());
    for dies in [true, false] {
        let created = Builder::new().create_with_backend(Disk { file: Arc::clone(&file), dies });
        println!("create: {:?}", created.as_ref().map(|_| "a database"));
        if created.is_ok() {
            println!("No bug: the second process has created the database.");
            return ExitCode::FAILURE;
        }
    }
    println!("Bug: the second process cannot create the database either.");
    ExitCode::SUCCESS
}
