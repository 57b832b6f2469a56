//! redb 4.6.0: a writer builds on a file length that another one has not synced, and a power failure ruins
//! the file.

use misrule_trophies::redb_handles::Handle;
use redb::{Builder, ConcurrencyMode, Database, Error, TableDefinition, backends::FileBackend};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::{fs, io, path::PathBuf, process::ExitCode};

const VALUE: u8 = 7;
static SYNC_FAILS: AtomicBool = AtomicBool::new(false);

fn path(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("{name}-{}.redb", std::process::id()))
}

/// The file `disk` has what was synced.
fn sync() -> io::Result<()> {
    if SYNC_FAILS.load(Relaxed) {
        return Err(io::Error::other("the process dies here"));
    }
    fs::copy(path("cache"), path("disk")).map(drop)
}

fn open() -> Result<Database, Error> {
    let file = fs::File::options().read(true).write(true).create(true).truncate(false).open(path("cache"))?;
    let handle = Handle(FileBackend::new(file)?, sync);
    Ok(Builder::new().set_concurrency_mode(ConcurrencyMode::MultiWriter).create_with_backend(handle)?)
}

fn put(database: &Database, bytes: usize) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    transaction.open_table(TableDefinition::<u32, &[u8]>::new("table"))?.insert(1, &*vec![VALUE; bytes])?;
    Ok(transaction.commit()?)
}

fn main() -> Result<ExitCode, Error> {
    let [first, second] = [open()?, open()?];
    put(&first, 1)?;
    // The first writer grows the file, and ends before it syncs the new length.
    SYNC_FAILS.store(true, Relaxed);
    println!("first writer: {:?}", put(&first, 10_000_000));
    drop(first);
    // The power fails in the second one's first sync. Of all that was not synced, one sector reaches the
    // disk.
    println!("second writer: {:?}", put(&second, 3_000_000));
    let mut left = fs::read(path("disk"))?;
    let cache = fs::read(path("cache"))?;
    if let Some(at) = (left.len()..cache.len()).find(|at| cache[*at] == VALUE) {
        left.extend(&cache[left.len()..at / 512 * 512 + 512]);
    }
    fs::write(path("disk"), left)?;
    let opened = Database::open(path("disk")).map(drop);
    ["cache", "disk"].map(path).iter().try_for_each(fs::remove_file)?;
    println!("{}: {opened:?}", if opened.is_err() { "Bug: the file does not open" } else { "No bug" });
    Ok(if opened.is_err() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
