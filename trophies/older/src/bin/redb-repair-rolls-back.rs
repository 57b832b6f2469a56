//! redb 4.1.0: two power failures roll back a commit that was acknowledged before the first one.

use redb::{Builder, Database, Error, ReadableDatabase, StorageBackend, TableDefinition as Table};
use std::{io, mem::take, process::ExitCode, sync::Mutex};

/// A file, and what is on the disk. If the power fails in a sync, only the header is, and not all of it.
#[derive(Debug, Default)]
struct File {
    bytes: redb::backends::InMemoryBackend,
    on_disk: Mutex<Vec<u8>>,
    power_fails: Mutex<bool>,
}

impl StorageBackend for &'static File {
    fn len(&self) -> io::Result<u64> {
        self.bytes.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.bytes.read(offset, out)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.bytes.set_len(len)
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.bytes.write(offset, data)
    }
    fn sync_data(&self) -> io::Result<()> {
        let mut bytes = vec![0; self.len()? as usize];
        self.read(0, &mut bytes)?;
        let mut on_disk = self.on_disk.lock().expect("no panic");
        if take(&mut *self.power_fails.lock().expect("no panic")) {
            on_disk[..64].copy_from_slice(&bytes[..64]);
            on_disk[128..320].copy_from_slice(&bytes[128..320]);
            return self.write(0, &on_disk).and(Err(io::Error::other("the power fails")));
        }
        *on_disk = bytes;
        Ok(())
    }
}

fn insert(database: &Database, key: u32) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    transaction.open_table(Table::<u32, ()>::new("t"))?.insert(key, ())?;
    Ok(transaction.commit()?)
}

fn main() -> Result<ExitCode, Error> {
    let file: &'static File = Box::leak(Box::default());
    let database = Builder::new().create_with_backend(file)?;
    (1..=2).try_for_each(|key| insert(&database, key))?;
    *file.power_fails.lock().expect("no panic") = true;
    println!("commit of key 3: {:?}", insert(&database, 3));
    drop(database);
    *file.power_fails.lock().expect("no panic") = true;
    println!("repair: {:?}", Builder::new().create_with_backend(file).map(drop));
    let database = Builder::new().create_with_backend(file)?;
    let lost = database.begin_read()?.open_table(Table::<u32, ()>::new("t"))?.get(2)?.is_none();
    println!("{}", if lost { "Bug: the committed key 2 is lost." } else { "No bug: key 2 is there." });
    Ok(if lost { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
