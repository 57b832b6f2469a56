//! fjall 3.1.13: recovery ignores an error while it replays `clear`. The database opens, and has the keys
//! that a synced `clear` has removed.
//!
//! A child opens it with a limit of zero on the size of files, so that its writes fail as on a full disk.

use fjall::{Database, KeyspaceCreateOptions, PersistMode};
use std::process::{Command, ExitCode};

fn main() -> fjall::Result<ExitCode> {
    if let Some(path) = std::env::args().nth(1) {
        let db = Database::builder(path).open()?;
        println!("{}", db.keyspace("items", KeyspaceCreateOptions::default)?.len()?);
        std::process::exit(0);
    }
    let path = std::env::temp_dir().join(format!("fjall-clear-{}", std::process::id()));
    let db = Database::builder(&path).open()?;
    let items = db.keyspace("items", KeyspaceCreateOptions::default)?;
    items.insert("key", "value")?;
    items.clear()?;
    db.persist(PersistMode::SyncAll)?;
    drop((items, db));
    let mut child = Command::new("sh");
    child.args(["-c", "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$1\""]);
    let is_back = child.args([&std::env::current_exe()?, &path]).output()?.stdout == b"1\n";
    std::fs::remove_dir_all(&path)?;
    println!("{}", if is_back { "Bug: the cleared key is back." } else { "No bug: no key is back." });
    Ok(u8::from(!is_back).into())
}
