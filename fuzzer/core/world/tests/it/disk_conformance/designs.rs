//! Small storage designs, right and wrong ones, as systems of one node: each stores the values it is asked to
//! and acknowledges them.

use crate::toy::{Toy, names};
use misrule_world::{Context, DiskError, DiskFile, DiskHandle, Input};

/// Bytes of a value as it is stored: it spans blocks of 64 bytes and ends in the middle of one.
const RECORD: usize = 150;
/// The same, filled up to whole blocks.
const PADDED: usize = 192;

/// How values are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Design {
    /// A log that is never synced.
    NoSync,
    /// A log that trusts every record of full length.
    LogPlain,
    /// A log whose records carry a checksum and have blocks of their own.
    LogChecked,
    /// The same, where records share blocks.
    LogShared,
    /// Values in one file, their places in another, both synced only at the end.
    DataIndex,
    /// A new file for each value, synced and renamed over the old one.
    Rename,
    /// The same, and the directory is synced.
    RenameDirSync,
    /// The checked log; a sync that fails is tried again.
    RetrySync,
    /// The checked log; a sync that fails stops the node. So it does in all designs but the last.
    StopSync,
}

impl Design {
    pub(crate) const ALL: [(Self, &str); 9] = [
        (Self::NoSync, "no sync"),
        (Self::LogPlain, "log, no checksum"),
        (Self::LogChecked, "log + checksum"),
        (Self::LogShared, "..., shared blocks"),
        (Self::DataIndex, "data + index"),
        (Self::Rename, "rename"),
        (Self::RenameDirSync, "rename + dir sync"),
        (Self::RetrySync, "retry failed sync"),
        (Self::StopSync, "stop at failed sync"),
    ];

    fn is_snapshot(self) -> bool {
        matches!(self, Self::Rename | Self::RenameDirSync)
    }

    fn slot(self) -> usize {
        if self == Self::LogShared { RECORD } else { PADDED }
    }
}

/// A value in bytes: checksum, value, and a body that follows from the value.
fn encode(value: u32, bytes: &mut [u8; RECORD]) {
    bytes[4..8].copy_from_slice(&value.to_le_bytes());
    for (at, byte) in bytes[8..].iter_mut().enumerate() {
        *byte = (value as usize * 31 + at) as u8 | 1;
    }
    let sum = checksum(&bytes[4..]);
    bytes[..4].copy_from_slice(&sum.to_le_bytes());
}

fn checksum(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
}

/// The value in bytes, or nothing where they are not what some value was stored as.
fn decode(bytes: &[u8; RECORD]) -> Option<u32> {
    let value = u32::from_le_bytes(bytes[4..8].try_into().ok()?);
    let mut right = [0; RECORD];
    encode(value, &mut right);
    (*bytes == right).then_some(value)
}

/// A running node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    /// What its start recovered; `None` in the place of a damaged value.
    pub(crate) recovered: Vec<Option<u32>>,
    /// Where the next record of a log goes, or how many entries the index has.
    end: u64,
    files: Vec<DiskFile>,
    stopped: bool,
}

pub(crate) type Store = Toy<Node, u32>;

impl Design {
    /// The design as a system. Its message acknowledges a value.
    pub(crate) fn store(self) -> Store {
        let handle = move |node: &mut Node, input, cx: &mut Context<u32>| {
            let (false, Input::Request { argument, .. }) = (node.stopped, input) else { return };
            match self.put(node, argument, cx.disk()) {
                Ok(()) => cx.send(0, argument),
                Err(_) => node.stopped = true,
            }
        };
        Toy::new(names(1, &["Ack"], &[], &["put"]), handle).booting(move |cx| {
            let mut node = Node::default();
            node.stopped = self.recover(&mut node, cx.disk()).is_err();
            Ok(node)
        })
    }

    fn recover(self, node: &mut Node, disk: DiskHandle) -> Result<(), DiskError> {
        let mut record = [0; RECORD];
        match self {
            Design::Rename | Design::RenameDirSync => {
                if let Ok(file) = disk.open("state") {
                    let whole = file.read_at(0, &mut record)? == RECORD;
                    node.recovered.push(if whole { decode(&record) } else { None });
                }
                return Ok(());
            }
            Design::DataIndex => {
                let data = disk.open_or_create("data")?;
                let index = disk.open_or_create("index")?;
                node.files.extend([data, index]);
                node.end = index.len()? / 8;
                for at in 0..node.end {
                    let mut place = [0; 8];
                    index.read_at(8 * at, &mut place)?;
                    let whole = data.read_at(u64::from_le_bytes(place), &mut record)? == RECORD;
                    node.recovered.push(if whole { decode(&record) } else { None });
                }
            }
            design => {
                let log = disk.open_or_create("log")?;
                node.files.push(log);
                while log.read_at(node.end, &mut record)? == RECORD {
                    let value = decode(&record);
                    if value.is_none() && design != Design::LogPlain {
                        break;
                    }
                    node.recovered.push(value);
                    node.end += design.slot() as u64;
                }
                if log.len()? > node.end {
                    log.set_len(node.end)?;
                }
                if design == Design::NoSync {
                    return Ok(());
                }
                self.sync(log)?;
            }
        }
        disk.sync_dir()
    }

    fn put(self, node: &mut Node, value: u32, disk: DiskHandle) -> Result<(), DiskError> {
        let mut record = [0; RECORD];
        encode(value, &mut record);
        match self {
            Design::Rename | Design::RenameDirSync => {
                let file = disk.open_or_create("new")?;
                file.set_len(0)?;
                file.write_at(0, &record)?;
                file.sync_all()?;
                disk.rename("new", "state")?;
                if self == Design::RenameDirSync {
                    disk.sync_dir()?;
                }
            }
            Design::DataIndex => {
                let [data, index] = node.files[..] else { return Err(DiskError::NotFound) };
                let place = data.append(&record)?;
                index.write_at(8 * node.end, &place.to_le_bytes())?;
                node.end += 1;
                data.sync_all()?;
                index.sync_all()?;
            }
            design => {
                let log = node.files[0];
                let mut slot = [0; PADDED];
                slot[..RECORD].copy_from_slice(&record);
                log.write_at(node.end, &slot[..design.slot()])?;
                node.end += design.slot() as u64;
                if design != Design::NoSync {
                    self.sync(log)?;
                }
            }
        }
        Ok(())
    }

    fn sync(self, file: DiskFile) -> Result<(), DiskError> {
        match file.sync_data() {
            Err(DiskError::Other) if self == Design::RetrySync => self.sync(file),
            other => other,
        }
    }

    /// What is wrong with what a start recovered, given what was asked for and what was acknowledged.
    pub(crate) fn wrong(
        self,
        recovered: &[Option<u32>],
        asked: u32,
        acknowledged: &[u32],
    ) -> Option<&'static str> {
        let values: Option<Vec<u32>> = recovered.iter().copied().collect();
        let Some(values) = values else { return Some("a value is no value") };
        if values.iter().any(|value| *value == 0 || *value > asked) {
            return Some("a value was never asked for");
        }
        let there = if self.is_snapshot() {
            acknowledged.last() <= values.last()
        } else {
            acknowledged.iter().all(|value| values.contains(value))
        };
        if there { None } else { Some("an acknowledged value is lost") }
    }
}
