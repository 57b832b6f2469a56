//! The snapshot file: one record, as in the write-ahead log, that holds the state machine.
//!
//! It is written under another name, synced, renamed into place, and the directory synced: before that last
//! sync a crash leaves the old snapshot or the new one, each whole.

use crate::bugs::Bug;
use crate::bytes::Reader;
use crate::disk::{Options, StoreError, read_all};
use crate::machine::Machine;
use crate::wal::{HEAD, Head, begin, seal};
use misrule_world::{DiskError, DiskHandle};

/// The name of the snapshot.
pub(crate) const SNAPSHOT: &str = "snapshot";
/// Its name while it is written.
pub(crate) const UNFINISHED: &str = "snapshot.tmp";

/// The segment and record number that seed a snapshot's checksums.
const SEED: (u32, u64) = (u32::MAX, 1);

/// Writes a snapshot and makes its content durable. The caller syncs the directory.
pub(crate) fn write(
    disk: DiskHandle,
    machine: &Machine,
    buffer: &mut Vec<u8>,
    options: &Options,
) -> Result<(), DiskError> {
    machine.write(&mut begin(buffer), options.value);
    seal(buffer, SEED.0, SEED.1, 0);
    let file = disk.create(UNFINISHED)?;
    file.write_at(0, buffer)?;
    if options.bug != Bug::RenameBeforeData {
        let result = file.sync_all();
        if options.bug != Bug::SyncErrorIgnored {
            result?;
        }
    }
    disk.rename(UNFINISHED, SNAPSHOT)
}

/// Reads the snapshot, or returns the initial state if there is none.
pub(crate) fn read(disk: DiskHandle, buffer: &mut Vec<u8>, options: &Options) -> Result<Machine, StoreError> {
    let file = match disk.open(SNAPSHOT) {
        Err(DiskError::NotFound) => return Ok(Machine::default()),
        other => other?,
    };
    read_all(file, buffer)?;
    decode(buffer, options).ok_or(StoreError::Contradiction("the snapshot is not whole"))
}

/// For a bug: reads the snapshot that was not renamed into place, if it is whole.
pub(crate) fn read_unfinished(
    disk: DiskHandle,
    buffer: &mut Vec<u8>,
    options: &Options,
) -> Result<Option<Machine>, DiskError> {
    read_all(disk.open(UNFINISHED)?, buffer)?;
    Ok(decode(buffer, options))
}

fn decode(bytes: &[u8], options: &Options) -> Option<Machine> {
    let head = Head::read(bytes, SEED.0)?;
    let body = bytes.get(HEAD..HEAD + head.body)?;
    if head.number != SEED.1 || !head.fits(body, SEED.0) {
        return None;
    }
    Machine::read(&mut Reader(body), options.value)
}
