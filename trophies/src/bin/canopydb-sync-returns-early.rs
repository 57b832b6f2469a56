//! canopydb 0.2.5: `Database::sync` returns at once while another thread, such as that of a checkpoint, is
//! still syncing the log. A power failure then loses commits that the caller takes for durable.
//!
//! The program replaces the system's syncs with slow ones, and counts those that have finished.

use canopydb::{Database, Error};
use std::process::ExitCode;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;
use std::{fs, thread};

static BEGUN: AtomicU32 = AtomicU32::new(0);
static FINISHED: AtomicU32 = AtomicU32::new(0);

#[unsafe(no_mangle)]
extern "C" fn fsync(_: i32) -> i32 {
    BEGUN.fetch_add(1, SeqCst);
    thread::sleep(Duration::from_millis(500));
    FINISHED.fetch_add(1, SeqCst);
    0
}

#[unsafe(no_mangle)]
extern "C" fn fdatasync(file: i32) -> i32 {
    fsync(file)
}

fn main() -> Result<ExitCode, Error> {
    let scratch = std::env::temp_dir().join(format!("canopydb-sync-{}", std::process::id()));
    fs::create_dir_all(&scratch)?;
    let db = Database::new(&scratch)?;
    let before = FINISHED.load(SeqCst);
    let transaction = db.begin_write()?;
    transaction.get_or_create_tree(b"items")?.insert(b"key", b"value")?;
    transaction.commit_with(false)?;
    let is_synced = thread::scope(|scope| {
        scope.spawn(|| db.sync());
        while BEGUN.load(SeqCst) == before {
            thread::yield_now();
        }
        db.sync().map(|()| FINISHED.load(SeqCst) > before)
    })?;
    drop(db);
    fs::remove_dir_all(&scratch)?;
    println!("{}", if is_synced { "No bug: it waits." } else { "Bug: `sync` returns before any sync ends." });
    Ok(u8::from(is_synced).into())
}
