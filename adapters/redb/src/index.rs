//! A multimap table that repeats the values of each other table. redb frees and repairs its pages with other
//! code.

use crate::contents::{Contents, KEYS, decode, encode};
use crate::tables::corrupted;
use redb::{
    Error, MultimapTableDefinition, ReadTransaction, ReadableMultimapTable, TableError, WriteTransaction,
};

const INDEX: MultimapTableDefinition<'static, u32, &[u8]> = MultimapTableDefinition::new("index");

/// Mirrors a change of the tables. `bytes` is a scratch buffer.
pub(crate) fn update(
    txn: &WriteTransaction,
    before: &Contents,
    after: &Contents,
    bytes: &mut Vec<u8>,
) -> Result<(), Error> {
    let mut index = txn.open_multimap_table(INDEX)?;
    for (table, (before, after)) in (0..).zip(before.iter().zip(after)) {
        if *after == [0; KEYS] {
            index.remove_all(table)?;
            continue;
        }
        for (old, new) in before.iter().zip(after).filter(|(old, new)| old != new) {
            encode(*old, bytes);
            index.remove(table, bytes.as_slice())?;
            if *new != 0 {
                encode(*new, bytes);
                index.insert(table, bytes.as_slice())?;
            }
        }
    }
    Ok(())
}

/// Compares the multimap with the `contents` that the same transaction sees in the tables.
pub(crate) fn check(txn: &ReadTransaction, contents: &Contents, bytes: &mut Vec<u8>) -> Result<(), Error> {
    let index = match txn.open_multimap_table(INDEX) {
        Err(TableError::TableDoesNotExist(_)) if *contents == Contents::default() => return Ok(()),
        other => other?,
    };
    for (table, row) in (0..).zip(contents) {
        let mut missing: Vec<u32> = row.iter().copied().filter(|number| *number != 0).collect();
        for value in ReadableMultimapTable::get(&index, table)? {
            let number = decode(value?.value(), bytes);
            let at = missing.iter().position(|wanted| *wanted == number);
            missing.swap_remove(at.ok_or_else(|| corrupted("the multimap has a value too many"))?);
        }
        if !missing.is_empty() {
            return Err(corrupted("the multimap lacks a value"));
        }
    }
    Ok(())
}
