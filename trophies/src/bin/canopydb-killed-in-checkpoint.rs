//! canopydb 0.2.5: a checkpoint makes a new size of the data file durable in its free list, and grows the
//! file only afterwards. If the process dies in between, the database no longer opens.
//!
//! A child exits at the log record that announces that growth. No file is changed by hand.

use canopydb::{Database, Error};
use std::process::{Command, ExitCode};

struct Killer;

impl log::Log for Killer {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        if record.args().to_string().starts_with("Growing data file") {
            std::process::exit(9);
        }
    }

    fn flush(&self) {}
}

fn main() -> Result<ExitCode, Error> {
    if let Some(path) = std::env::args().nth(1) {
        let db = Database::new(path)?;
        let transaction = db.begin_write()?;
        transaction.get_or_create_tree(b"items")?.insert(b"key", b"value")?;
        transaction.commit_with(true)?;
        db.checkpoint()?;
        log::set_logger(&Killer).expect("it is the first logger");
        log::set_max_level(log::LevelFilter::Info);
        return db.compact().map(|()| ExitCode::SUCCESS);
    }
    let path = std::env::temp_dir().join(format!("canopydb-killed-{}", std::process::id()));
    std::fs::create_dir_all(&path)?;
    Command::new(std::env::current_exe()?).arg(&path).status()?;
    let opened = Database::new(&path).map(drop);
    std::fs::remove_dir_all(&path)?;
    match &opened {
        Ok(()) => println!("No bug: the database opens."),
        Err(error) => println!("Bug: the database does not open: {error}"),
    }
    Ok(u8::from(opened.is_ok()).into())
}
