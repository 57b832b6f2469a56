//! redb 4.6.0: after a failed sync, redb acknowledges a commit, and a power failure leaves a file that does
//! not open.
use redb::{Builder, Database, Error, StorageBackend, TableDefinition, backends::InMemoryBackend};
use std::{io, mem::take, process::ExitCode, sync::Mutex};

/// A file on Linux. If a sync fails, the kernel forgets what was to be written, but reads still return it.
#[derive(Debug, Default)]
struct File {
    cache: InMemoryBackend,
    disk: InMemoryBackend,
    unsynced: Mutex<Vec<(u64, Vec<u8>)>>,
    next_sync_fails: Mutex<bool>,
}

impl StorageBackend for &'static File {
    fn len(&self) -> io::Result<u64> {
        self.cache.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.cache.read(offset, out)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.cache.set_len(len).and_then(|()| self.disk.set_len(len))
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.unsynced.lock().expect("no panic").push((offset, data.to_vec()));
        self.cache.write(offset, data)
    }
    fn sync_data(&self) -> io::Result<()> {
        let unsynced = take(&mut *self.unsynced.lock().expect("no panic"));
        if take(&mut *self.next_sync_fails.lock().expect("no panic")) {
            return Err(io::Error::other("the disk reports an error"));
        }
        unsynced.iter().try_for_each(|(offset, data)| self.disk.write(*offset, data))
    }
}

fn create(database: &Database, table: &str) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    transaction.open_table(TableDefinition::<u32, u32>::new(table))?.insert(1, 1)?;
    Ok(transaction.commit()?)
}

fn main() -> Result<ExitCode, Error> {
    let file: &'static File = Box::leak(Box::default());
    let database = Builder::new().create_with_backend(file)?;
    create(&database, "first")?;
    *file.next_sync_fails.lock().expect("no panic") = true;
    println!("second table: {:?}", create(&database, "second"));
    drop(database);
    let database = Builder::new().create_with_backend(file)?; // As redb asks for after an error.
    println!("third table: {:?}", create(&database, "third"));
    let mut bytes = vec![0; file.disk.len()? as usize]; // The power fails. Only the disk is left.
    file.disk.read(0, &mut bytes)?;
    let left = InMemoryBackend::new();
    left.set_len(bytes.len() as u64).and_then(|()| left.write(0, &bytes))?;
    let opened = Builder::new().create_with_backend(left).map(drop);
    println!("{}: {opened:?}", if opened.is_err() { "Bug: all data is lost" } else { "No bug" });
    Ok(if opened.is_err() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
