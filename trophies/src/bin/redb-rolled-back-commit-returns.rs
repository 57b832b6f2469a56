//! redb 4.6.0: a commit that one power failure has rolled back returns after a second one.

use misrule_trophies::redb_handles::Handle;
use redb::{Builder, Database, Error, ReadableDatabase, TableDefinition, backends::FileBackend};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::{fs, io, path::PathBuf, process::ExitCode};

const TABLE: TableDefinition<u32, ()> = TableDefinition::new("table");
static GOOD_SYNCS: AtomicU32 = AtomicU32::new(u32::MAX);

fn path(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("{name}-{}.redb", std::process::id()))
}

/// The file `disk` has what was synced.
fn sync() -> io::Result<()> {
    let good = GOOD_SYNCS.fetch_update(Relaxed, Relaxed, |left| left.checked_sub(1));
    good.map_err(|_| io::Error::other("the power fails here"))?;
    fs::copy(path("cache"), path("disk")).map(drop)
}

fn open() -> Result<Database, Error> {
    GOOD_SYNCS.store(u32::MAX, Relaxed);
    let file = fs::File::options().read(true).write(true).create(true).truncate(false).open(path("cache"))?;
    Ok(Builder::new().create_with_backend(Handle(FileBackend::new(file)?, sync))?)
}

fn insert(database: &Database, key: u32, quick_repair: bool) -> Result<(), Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_quick_repair(quick_repair);
    transaction.open_table(TABLE)?.insert(key, ())?;
    Ok(transaction.commit()?)
}

fn main() -> Result<ExitCode, Error> {
    let mut database = open()?;
    insert(&database, 1, true)?;
    let mut seen = Vec::new();
    // The power fails between the two phases of a commit. Then it fails in a plain one, and tears the header.
    for (key, quick_repair, good_syncs, bytes_kept) in [(2, true, 1, 0), (3, false, 0, 64)] {
        GOOD_SYNCS.store(good_syncs, Relaxed);
        println!("commit of key {key}: {:?}", insert(&database, key, quick_repair));
        drop(database);
        let mut left = fs::read(path("disk"))?;
        left[..bytes_kept].copy_from_slice(&fs::read(path("cache"))?[..bytes_kept]);
        fs::write(path("cache"), left)?;
        database = open()?;
        seen.push(database.begin_read()?.open_table(TABLE)?.get(2)?.is_some());
    }
    drop(database);
    ["cache", "disk"].map(path).iter().try_for_each(fs::remove_file)?;
    let returns = seen == [false, true];
    println!("{}: key 2 is there after each start: {seen:?}", if returns { "Bug" } else { "No bug" });
    Ok(if returns { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
