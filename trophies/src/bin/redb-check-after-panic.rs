//! redb 4.6.0: `check_integrity` frees the pages of a transaction that a panic has dropped, but keeps them
//! cached.

use redb::{Builder, TableDefinition, backends::InMemoryBackend};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{error::Error, process::ExitCode};

const TABLE: TableDefinition<u32, &[u8]> = TableDefinition::new("table");

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let mut database = Builder::new().create_with_backend(InMemoryBackend::new())?;
    // The second commit frees a page, which redb records in a commit of its own that is not durable.
    for key in 0..2 {
        let txn = database.begin_write()?;
        txn.open_table(TABLE)?.insert(key, &[0][..])?;
        txn.commit()?;
    }

    let txn = database.begin_write()?;
    // The value takes two pages.
    txn.open_table(TABLE)?.insert(2, &[1; 5000][..])?;
    let caught = catch_unwind(AssertUnwindSafe(move || {
        let _txn = txn;
        panic!("the user's code fails");
    }));
    assert!(caught.is_err());
    println!("check_integrity: {:?}", database.check_integrity());

    let written = catch_unwind(AssertUnwindSafe(|| -> Result<(), redb::Error> {
        for key in 0..10 {
            let txn = database.begin_write()?;
            txn.open_table(TABLE)?.insert(key, &[2; 3000][..])?;
            txn.commit()?;
        }
        Ok(())
    }));
    // Its destructor would panic too.
    std::mem::forget(database);
    if let Ok(written) = written {
        println!("No bug: the next commits end in {written:?}.");
        return Ok(ExitCode::FAILURE);
    }
    println!("Bug: redb panics in an ordinary commit after its own repair.");
    Ok(ExitCode::SUCCESS)
}
