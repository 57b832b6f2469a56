//! The tables of the workload, read and written through redb.

use crate::contents::{Contents, SAVED, TABLES, decode, encode};
use redb::{
    Error, ReadTransaction, ReadableTable, StorageError, TableDefinition, TableError, WriteTransaction,
};

type Definition = TableDefinition<'static, u32, &'static [u8]>;

const DEFINITIONS: [Definition; TABLES] = [Definition::new("a"), Definition::new("b"), Definition::new("c")];
/// A table that nobody reads.
const BALLAST: Definition = Definition::new("ballast");

/// Writes a number. `bytes` is a scratch buffer.
pub(crate) fn insert(
    txn: &WriteTransaction,
    (table, key): (usize, usize),
    number: u32,
    bytes: &mut Vec<u8>,
) -> Result<(), Error> {
    encode(number, bytes);
    txn.open_table(DEFINITIONS[table])?.insert(key as u32, bytes.as_slice())?;
    Ok(())
}

/// Removes an entry, and returns the number that stood there, 0 if none. With `measures`, it also asks for
/// statistics while the table is open.
pub(crate) fn remove(
    txn: &WriteTransaction,
    (table, key): (usize, usize),
    measures: bool,
    bytes: &mut Vec<u8>,
) -> Result<u32, Error> {
    let mut table = txn.open_table(DEFINITIONS[table])?;
    let removed = table.remove(key as u32)?.map_or(0, |value| decode(value.value(), bytes));
    if measures {
        txn.stats()?;
    }
    Ok(removed)
}

/// Deletes a whole table.
pub(crate) fn delete(txn: &WriteTransaction, table: usize) -> Result<(), Error> {
    txn.delete_table(DEFINITIONS[table])?;
    Ok(())
}

/// Takes more than the 400 pages that redb lists in one entry of its own tables.
pub(crate) fn fill_ballast(txn: &WriteTransaction) -> Result<(), Error> {
    let mut table = txn.open_table(BALLAST)?;
    for key in 0..410 {
        table.insert(key, &[0; 3000][..])?;
    }
    Ok(())
}

pub(crate) fn delete_ballast(txn: &WriteTransaction) -> Result<(), Error> {
    txn.delete_table(BALLAST)?;
    Ok(())
}

/// Renames a table, if it is there, and gives it its name back.
pub(crate) fn rename_and_back(txn: &WriteTransaction, table: usize) -> Result<(), Error> {
    let other = Definition::new("renamed");
    match txn.rename_table(DEFINITIONS[table], other) {
        Err(TableError::TableDoesNotExist(_)) => Ok(()),
        renamed => Ok(renamed.and_then(|()| txn.rename_table(other, DEFINITIONS[table]))?),
    }
}

/// What a read transaction sees.
pub(crate) fn read(txn: &ReadTransaction, bytes: &mut Vec<u8>) -> Result<Contents, Error> {
    let mut contents = Contents::default();
    for (definition, row) in DEFINITIONS.into_iter().zip(&mut contents) {
        match txn.open_table(definition) {
            Ok(table) => collect(&table, row, bytes)?,
            Err(TableError::TableDoesNotExist(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(contents)
}

/// What a write transaction sees. It makes tables that are not there, without entries.
pub(crate) fn read_writing(txn: &WriteTransaction, bytes: &mut Vec<u8>) -> Result<Contents, Error> {
    let mut contents = Contents::default();
    for (definition, row) in DEFINITIONS.into_iter().zip(&mut contents) {
        collect(&txn.open_table(definition)?, row, bytes)?;
    }
    Ok(contents)
}

/// The persistent savepoints that a write transaction sees, as a state has them.
pub(crate) fn saved(txn: &WriteTransaction) -> Result<[u64; SAVED], Error> {
    let mut saved = [0; SAVED];
    for (at, id) in txn.list_persistent_savepoints()?.enumerate() {
        *saved.get_mut(at).ok_or_else(|| corrupted("more savepoints than were made"))? = id + 1;
    }
    Ok(saved)
}

fn collect(
    table: &impl ReadableTable<u32, &'static [u8]>,
    row: &mut [u32],
    bytes: &mut Vec<u8>,
) -> Result<(), Error> {
    for (count, entry) in table.iter()?.enumerate() {
        let (key, value) = entry?;
        // Iterating over a tree with a cycle would never end.
        if count >= row.len() {
            return Err(corrupted("more entries than keys"));
        }
        let place = row.get_mut(key.value() as usize).ok_or_else(|| corrupted("a key that nobody wrote"))?;
        *place = decode(value.value(), bytes);
    }
    Ok(())
}

/// An error for a wrong result that redb returned as a success.
pub(crate) fn corrupted(text: &str) -> Error {
    StorageError::Corrupted(text.to_owned()).into()
}
