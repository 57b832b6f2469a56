//! fjall 3.1.13: a power failure loses one page of a batch that was never synced, and the database no longer
//! opens. The program zeroes that page, as a disk that reorders writes may leave it.

use fjall::{Database, KeyspaceCreateOptions, PersistMode};
use std::os::unix::fs::FileExt;
use std::process::ExitCode;

const PAGE: usize = 4_096;

fn main() -> fjall::Result<ExitCode> {
    let path = std::env::temp_dir().join(format!("fjall-torn-{}", std::process::id()));
    let db = Database::builder(&path).open()?;
    let items = db.keyspace("items", KeyspaceCreateOptions::default)?;
    items.insert("synced", "value")?;
    db.persist(PersistMode::SyncAll)?;
    // The journal would compress a value that repeats itself.
    let noise = (0..PAGE as u32).flat_map(|at| at.wrapping_mul(0x9E37_79B1).to_le_bytes());
    items.insert("unsynced", noise.collect::<Vec<u8>>())?;
    drop((items, db));
    std::fs::File::options().write(true).open(path.join("0.jnl"))?.write_all_at(&[0; PAGE], PAGE as u64)?;
    let opened = Database::builder(&path).open().map(drop);
    std::fs::remove_dir_all(&path)?;
    match &opened {
        Ok(()) => println!("No bug: the database opens."),
        Err(error) => println!("Bug: the synced key is out of reach: {error:?}"),
    }
    Ok(u8::from(opened.is_ok()).into())
}
