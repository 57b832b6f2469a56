//! canopydb 0.2.5: a checkpoint cuts the zeros off its old log file, and does not sync that. If a power
//! failure undoes the cut, recovery stops at the zeros, and ignores the synced commits in the next file.
//!
//! The program copies the files of the open database, and gives the old log the bytes that it last synced.

use canopydb::{Database, Error};
use std::fs;
use std::process::{Command, ExitCode};

fn commit(db: &Database, key: &[u8]) -> Result<(), Error> {
    let transaction = db.begin_write()?;
    transaction.get_or_create_tree(b"items")?.insert(key, b"value")?;
    transaction.commit_with(true).map(drop)
}

fn main() -> Result<ExitCode, Error> {
    let scratch = std::env::temp_dir().join(format!("canopydb-log-{}", std::process::id()));
    let (live, crashed) = (scratch.join("live"), scratch.join("crashed"));
    fs::create_dir_all(&live)?;
    let db = Database::new(&live)?;
    commit(&db, b"first")?;
    let synced = fs::read(live.join("WAL-0000000000"))?;
    db.checkpoint()?;
    commit(&db, b"second")?;
    assert!(Command::new("cp").arg("-r").args([&live, &crashed]).status()?.success());
    drop(db);
    fs::write(crashed.join("WAL-0000000000"), synced)?;
    let db = Database::new(&crashed)?;
    let is_there =
        db.begin_read()?.get_tree(b"items")?.expect("a checkpoint has it").get(b"second")?.is_some();
    drop(db);
    fs::remove_dir_all(&scratch)?;
    println!("{}", if is_there { "No bug: the commit is there." } else { "Bug: the synced commit is lost." });
    Ok(u8::from(is_there).into())
}
