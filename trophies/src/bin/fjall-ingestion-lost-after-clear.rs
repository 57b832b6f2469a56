//! fjall 3.1.13: an ingestion after `clear` is gone once the database is closed and opened again.

use fjall::{Database, KeyspaceCreateOptions, PersistMode};
use std::process::ExitCode;

fn main() -> fjall::Result<ExitCode> {
    let path = std::env::temp_dir().join(format!("fjall-ingestion-{}", std::process::id()));
    let open = || {
        let db = Database::builder(&path).open()?;
        fjall::Result::Ok((db.keyspace("items", KeyspaceCreateOptions::default)?, db))
    };
    let (items, db) = open()?;
    items.clear()?;
    let mut ingestion = items.start_ingestion()?;
    ingestion.write("key", "value")?;
    ingestion.finish()?;
    db.persist(PersistMode::SyncAll)?;
    assert!(items.contains_key("key")?);
    drop((items, db));
    let has_key = open()?.0.contains_key("key")?;
    std::fs::remove_dir_all(&path)?;
    println!(
        "{}",
        if has_key { "No bug: the key is still there." } else { "Bug: the ingested key is gone." }
    );
    Ok(u8::from(has_key).into())
}
