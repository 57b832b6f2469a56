//! redb 4.6.0: with two writers, a read sees a multimap value of a transaction that a panic has dropped.

use redb::{Builder, ConcurrencyMode, Database, Error, MultimapTableDefinition, WriteTransaction};
use redb::{ReadableDatabase, ReadableMultimapTable};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

const TABLE: MultimapTableDefinition<u32, &[u8]> = MultimapTableDefinition::new("table");

/// Values of this size do not fit beside their key, and get a tree of their own.
fn insert(database: &Database, letter: u8) -> Result<WriteTransaction, Error> {
    let txn = database.begin_write()?;
    txn.open_multimap_table(TABLE)?.insert(1, &[letter; 1300][..])?;
    Ok(txn)
}

fn letters(database: &Database) -> Result<String, Error> {
    let table = database.begin_read()?.open_multimap_table(TABLE)?;
    let values = ReadableMultimapTable::get(&table, 1)?;
    values.map(|value| Ok(char::from(value?.value()[0]))).collect()
}

fn main() -> Result<ExitCode, Error> {
    let path = std::env::temp_dir().join(format!("read-after-panic-{}.redb", std::process::id()));
    let open = || Builder::new().set_concurrency_mode(ConcurrencyMode::MultiWriter).create(&path);
    let [first, second] = [open()?, open()?];
    insert(&first, b'a')?.commit()?;
    insert(&first, b'b')?.commit()?;

    let txn = insert(&first, b'x')?;
    let caught = catch_unwind(AssertUnwindSafe(move || {
        let _txn = txn;
        panic!("the user's code fails");
    }));
    assert!(caught.is_err());
    insert(&second, b'c')?.commit()?;

    let [seen, committed] = [letters(&first)?, letters(&second)?];
    std::fs::remove_file(&path)?;
    println!("the first handle reads {seen}, the second {committed}");
    let is_dirty = seen.contains('x');
    println!("{}", if is_dirty { "Bug: `x` was never committed." } else { "No bug: nobody reads `x`." });
    Ok(if is_dirty { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
