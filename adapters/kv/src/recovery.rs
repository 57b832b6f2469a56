//! Crash recovery: reads snapshot and log, removes incomplete writes, and finishes an interrupted compaction.
//! The recovery may itself crash at any operation, and run again.

use crate::bugs::Bug;
use crate::disk::{Options, StoreError, read_all};
use crate::entry::Promise;
use crate::log::{Base, Log};
use crate::machine::Machine;
use crate::scan::{Scan, scan};
use crate::snapshot::{self, SNAPSHOT, UNFINISHED};
use crate::wal::{Wal, segment_name, segment_of};
use misrule_goals::sometimes;
use misrule_world::{DiskError, DiskFile, DiskHandle};

/// The state that a recovery has read. All of it is durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// The state machine, as the snapshot has it.
    pub machine: Machine,
    /// The log after the snapshot.
    pub log: Log,
    /// The node's term and vote.
    pub promise: Promise,
    /// Whether a segment that begins at the snapshot is still to be written.
    pub(crate) is_unfinished: bool,
    /// For a bug: whether a leader's snapshot replaces the old log.
    pub(crate) is_replaced: bool,
}

/// Reads the disk. At the end there is one segment, whole, and nothing half written.
pub(crate) fn open(
    disk: DiskHandle,
    buffer: &mut Vec<u8>,
    options: &Options,
) -> Result<(Wal, Recovered), StoreError> {
    let (segments, has_unfinished) = list(disk)?;
    sometimes!("compaction-interrupted", has_unfinished || segments.len() > 1);
    let machine = snapshot::read(disk, buffer, options)?;
    let mut found = None;
    let mut stale = Vec::new();
    for segment in segments.iter().rev() {
        // A segment with a complete first record makes all older segments obsolete.
        let read = if found.is_none() { read(disk, *segment, buffer, options)? } else { None };
        match read {
            Some(read) => found = Some((*segment, read)),
            None => stale.push(*segment),
        }
    }
    if found.is_none() && (machine.at.index > 0 || segments.iter().any(|segment| *segment > 1)) {
        return Err(StoreError::Contradiction("there is no log"));
    }
    // The bug assumes that a second segment means a finished rename, and then discards the temporary file.
    let promotes = options.bug == Bug::PromotedSnapshotUnsynced && has_unfinished && segments.len() == 1;
    let promoted = if promotes { snapshot::read_unfinished(disk, buffer, options)? } else { None };
    if has_unfinished && promoted.is_none() {
        disk.remove(UNFINISHED)?;
    }
    for segment in stale {
        disk.remove(&segment_name(segment))?;
    }
    let Some((segment, (file, scan))) = found else {
        let nothing = (Base::default(), Promise::default(), [].as_slice());
        let wal = Wal::create(disk, 1, nothing, buffer, options)?;
        options.sync_directory(disk)?;
        let (log, promise) = (Log::default(), Promise::default());
        return Ok((wal, Recovered { machine, log, promise, is_unfinished: false, is_replaced: false }));
    };
    let is_strict = options.bug == Bug::TornOlderSegmentRefused;
    if is_strict && segments.last() != Some(&segment) && file.len()? > scan.end as u64 {
        return Err(StoreError::Contradiction("an older log file is torn"));
    }
    let will_roll = is_strict && scan.log.base().index < machine.at.index;
    let syncs_first = options.bug == Bug::CutNotSynced;
    if syncs_first {
        sync(file, options)?;
    }
    if file.len()? > scan.end as u64 && !will_roll {
        file.set_len(scan.end as u64)?;
    }
    // If only the process died, and not the machine, the data that was read may not be durable yet.
    let wal = Wal::recovered(file, segment, scan.end as u64, scan.next);
    if !syncs_first {
        sync(file, options)?;
    }
    options.sync_directory(disk)?;
    if promoted.is_some() {
        disk.rename(UNFINISHED, SNAPSHOT)?;
    }
    let recovered = join(&promoted.unwrap_or(machine), scan, options)?;
    Ok((wal, recovered))
}

fn sync(file: DiskFile, options: &Options) -> Result<(), DiskError> {
    let result = file.sync_data();
    if options.bug == Bug::SyncErrorIgnored { Ok(()) } else { result }
}

/// The segments, oldest first, and whether there is a snapshot that was not finished.
fn list(disk: DiskHandle) -> Result<(Vec<u32>, bool), DiskError> {
    let (mut segments, mut has_unfinished) = (Vec::new(), false);
    disk.list(|name| {
        segments.extend(segment_of(name));
        has_unfinished |= name == UNFINISHED;
    })?;
    Ok((segments, has_unfinished))
}

fn read(
    disk: DiskHandle,
    segment: u32,
    buffer: &mut Vec<u8>,
    options: &Options,
) -> Result<Option<(DiskFile, Scan)>, StoreError> {
    let file = disk.open(&segment_name(segment))?;
    read_all(file, buffer)?;
    Ok(scan(buffer, segment, options)?.map(|scan| (file, scan)))
}

/// Joins snapshot and log. The snapshot may be ahead of the log's base, after a crash before the next segment
/// was written. The base must not be ahead of the snapshot.
fn join(machine: &Machine, scan: Scan, options: &Options) -> Result<Recovered, StoreError> {
    let (base, mut log) = (scan.log.base(), scan.log);
    if base.index > machine.at.index {
        return Err(StoreError::Contradiction("the log begins behind the snapshot"));
    }
    let is_replaced = log.term(machine.at.index) != Some(machine.at.term);
    let mut is_unfinished = base.index < machine.at.index;
    sometimes!("compaction-interrupted", is_unfinished);
    if is_unfinished {
        let known = log.term(machine.at.index);
        is_unfinished = known.is_none() || options.bug != Bug::RecoveryGoesByLastIndex;
        let keeps = known.is_some() && options.bug == Bug::CutEntriesComeBack;
        log.rebase_where(known == Some(machine.at.term) || keeps, machine.at);
        if options.bug == Bug::ReplaySkipsTruncation
            && known == Some(machine.at.term)
            && log.entries().is_empty()
        {
            for entry in scan.truncated {
                log.push(entry);
            }
        }
    } else if base != machine.at {
        return Err(StoreError::Contradiction("the log begins at another entry than the snapshot ends with"));
    }
    Ok(Recovered { machine: *machine, log, promise: scan.promise, is_unfinished, is_replaced })
}
