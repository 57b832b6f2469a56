//! Storage contracts: the guarantees of a disk, as independent fields, and their named presets.
//!
//! Crashes follow Pillai et al., "All File Systems Are Not Created Equal" (2014). Failed syncs follow Rebello
//! et al., "Can Applications Recover from fsync Failures?" (2020). Powersafe overwrite is from `SQLite`'s
//! documentation.

use crate::schedule::choice::outcome::DiskOutcome;
use std::fmt;

/// The guarantees of a disk. A preset fills in all fields, and further words change single ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StorageContract {
    /// The preset that the fields started from, for the text form.
    pub preset: DiskPreset,
    /// Whether completed operations are durable.
    pub completion: Completion,
    /// Whether unsynced operations may survive a crash.
    pub survive: Survive,
    /// Which earlier operations must survive if a later one does.
    pub order: WriteOrder,
    /// How a single write may survive in part.
    pub tear: Tear,
    /// When a name survives.
    pub names: Namespace,
    /// Whether a sync may fail, and what then happens to the unsynced data.
    pub sync_fail: SyncFail,
    /// Whether a sync may report success and do nothing.
    pub lies: bool,
    /// Faults of single operations.
    pub media: Media,
}

/// Whether completed operations are durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Completion {
    /// An operation is durable when it returns.
    Sync,
    /// An operation stays in a cache until it is synced.
    Async,
}

/// Whether unsynced operations may survive a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survive {
    /// A crash loses all unsynced operations.
    None,
    /// A crash keeps a subset of them, which the schedule picks.
    Subset,
}

/// Which earlier operations must survive if a later one does. Synced operations always survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteOrder {
    /// All earlier ones.
    Total,
    /// The earlier ones on the same file; names count as one file.
    PerFile,
    /// None. Only a sync orders operations.
    EpochAny,
}

/// How a single write may survive in part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tear {
    /// Size of a block in bytes, at least 1: the unit that survives or not.
    pub unit: u32,
    /// Where blocks begin.
    pub grid: Grid,
    /// Which blocks of a write may survive.
    pub mode: TearMode,
    /// Whether a torn write may corrupt bytes outside the write.
    pub collateral: Collateral,
}

/// Where blocks begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Grid {
    /// At multiples of the size in the file.
    Absolute,
    /// At the start of each write.
    Write,
}

/// Which blocks of a write may survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TearMode {
    /// A write survives whole or not at all.
    Never,
    /// A prefix of the blocks survives.
    Prefix,
    /// Any subset of the blocks survives.
    AnySubset,
    /// Any subset survives, and a lost block may hold garbage.
    AnySubsetGarbage,
}

/// Whether a torn write may corrupt bytes outside the write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Collateral {
    /// Bytes outside the write never change ("powersafe overwrite").
    None,
    /// The whole block may hold garbage.
    WholeUnit,
}

/// When the creation, renaming or removal of a file becomes durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Namespace {
    /// Once the file it names was synced with its metadata, or the directory was.
    WithFile,
    /// Once the directory was synced.
    DirSync,
    /// Once anything was synced with its metadata; names survive in order.
    Journalled,
}

/// Whether a sync may fail, and what then happens to the unsynced data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncFail {
    /// Syncs do not fail.
    Never,
    /// The data stays dirty, so a later sync can write it.
    KeepsDirty,
    /// The data is marked clean. Later syncs succeed without writing it, and a crash loses it.
    DropsDirty,
}

/// Faults of single operations that the contract allows, and how many of them in one execution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Media {
    outcomes: u16,
    /// The most media faults in one execution, on all nodes together.
    pub budget: u8,
}

impl Media {
    /// Whether the contract allows this media fault.
    pub fn has(self, outcome: DiskOutcome) -> bool {
        self.outcomes & (1 << outcome as u16) != 0
    }

    /// The outcomes, in the order of [`DiskOutcome::ALL`].
    pub fn outcomes(self) -> impl Iterator<Item = DiskOutcome> {
        DiskOutcome::ALL.into_iter().map(|(outcome, _)| outcome).filter(move |outcome| self.has(*outcome))
    }
}

/// Storage contracts that have a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskPreset {
    /// Every completed operation survives.
    Immediate,
    /// Only synced operations survive.
    ExplicitSync,
    /// Synced operations survive, plus a prefix of the others.
    Ordered,
    /// Like `Ordered`, and the first blocks of the operation after that prefix survive too.
    TornPrefix,
    /// Synced operations survive, plus any subset of whole writes.
    ReorderWrites,
    /// Synced operations survive, plus any subset of blocks. A name is durable only once its directory is
    /// synced.
    PosixMin,
    /// Like `PosixMin`, and a block that was being written may hold garbage, bytes outside the write
    /// included.
    NoPowersafeOverwrite,
    /// Like `PosixMin`, and a sync may fail. The data stays dirty, so a retry writes it.
    FsyncKeeps,
    /// Like `PosixMin`, and a sync may fail and drop the unwritten data. A retry then reports success.
    Fsyncgate,
    /// Like `PosixMin`, and a sync may return before anything is durable.
    LyingDisk,
}

/// The size of a sector in bytes: `block=sector`, and the default.
pub const SECTOR: u32 = 512;
/// The size of a page in bytes: `block=page`.
pub const PAGE: u32 = 4096;
/// The largest block, in bytes.
pub(crate) const BLOCK_MAX: u32 = 65_536;
/// The default budget of a contract that has media faults.
const BUDGET: u8 = 4;

impl DiskPreset {
    /// All presets with their words.
    pub const ALL: [(Self, &'static str); 10] = [
        (Self::Immediate, "immediate"),
        (Self::ExplicitSync, "explicit-sync"),
        (Self::Ordered, "ordered"),
        (Self::TornPrefix, "torn-prefix"),
        (Self::ReorderWrites, "reorder-writes"),
        (Self::PosixMin, "posix-min"),
        (Self::NoPowersafeOverwrite, "no-powersafe-overwrite"),
        (Self::FsyncKeeps, "fsync-keeps"),
        (Self::Fsyncgate, "fsyncgate"),
        (Self::LyingDisk, "lying-disk"),
    ];

    /// The preset's word.
    pub fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// What the preset promises, in one line.
    pub fn about(self) -> &'static str {
        match self {
            Self::Immediate => "a crash keeps every completed disk operation",
            Self::ExplicitSync => "a crash keeps exactly what was synced",
            Self::Ordered => "a crash keeps what was synced and the first N writes after it",
            Self::TornPrefix => "as ordered, and the first blocks of the next write",
            Self::ReorderWrites => "a crash keeps what was synced and any of the writes after it",
            Self::PosixMin => "a crash keeps what was synced and any blocks of the writes after it",
            Self::NoPowersafeOverwrite => "as posix-min; blocks that were being written may hold garbage",
            Self::FsyncKeeps => "as posix-min; a sync may fail, and a later one writes the data",
            Self::Fsyncgate => {
                "as posix-min; a sync may fail, and later ones succeed without writing the data"
            }
            Self::LyingDisk => "as posix-min; a sync may report success and write nothing",
        }
    }

    /// The preset's fields.
    pub fn fields(self) -> StorageContract {
        let tear =
            Tear { unit: SECTOR, grid: Grid::Absolute, mode: TearMode::Never, collateral: Collateral::None };
        let strict = StorageContract {
            preset: self,
            completion: Completion::Async,
            survive: Survive::None,
            order: WriteOrder::Total,
            tear,
            names: Namespace::DirSync,
            sync_fail: SyncFail::Never,
            lies: false,
            media: Media::default(),
        };
        let ordered = StorageContract { survive: Survive::Subset, ..strict };
        let reorder = StorageContract { order: WriteOrder::EpochAny, ..ordered };
        let posix = StorageContract { tear: Tear { mode: TearMode::AnySubset, ..tear }, ..reorder };
        match self {
            Self::Immediate => StorageContract { completion: Completion::Sync, ..strict },
            Self::ExplicitSync => strict,
            Self::Ordered => ordered,
            Self::TornPrefix => StorageContract {
                tear: Tear { grid: Grid::Write, mode: TearMode::Prefix, ..tear },
                ..ordered
            },
            Self::ReorderWrites => reorder,
            Self::PosixMin => posix,
            Self::NoPowersafeOverwrite => {
                let mode = TearMode::AnySubsetGarbage;
                StorageContract { tear: Tear { mode, collateral: Collateral::WholeUnit, ..tear }, ..posix }
            }
            Self::FsyncKeeps => StorageContract { sync_fail: SyncFail::KeepsDirty, ..posix },
            Self::Fsyncgate => StorageContract { sync_fail: SyncFail::DropsDirty, ..posix },
            Self::LyingDisk => StorageContract { lies: true, ..posix },
        }
    }
}

/// Words of a field with what they stand for.
type Words<T> = &'static [(&'static str, T)];

const COMPLETION: Words<Completion> = &[("sync", Completion::Sync), ("async", Completion::Async)];
const SURVIVE: Words<Survive> = &[("none", Survive::None), ("subset", Survive::Subset)];
const ORDER: Words<WriteOrder> =
    &[("total", WriteOrder::Total), ("per-file", WriteOrder::PerFile), ("any", WriteOrder::EpochAny)];
const GRID: Words<Grid> = &[("absolute", Grid::Absolute), ("write", Grid::Write)];
const TEAR: Words<TearMode> = &[
    ("never", TearMode::Never),
    ("prefix", TearMode::Prefix),
    ("any", TearMode::AnySubset),
    ("garbage", TearMode::AnySubsetGarbage),
];
const COLLATERAL: Words<Collateral> = &[("none", Collateral::None), ("block", Collateral::WholeUnit)];
const NAMES: Words<Namespace> = &[
    ("with-file", Namespace::WithFile),
    ("dir-sync", Namespace::DirSync),
    ("journalled", Namespace::Journalled),
];
const SYNC_FAIL: Words<SyncFail> =
    &[("never", SyncFail::Never), ("keeps", SyncFail::KeepsDirty), ("drops", SyncFail::DropsDirty)];
const LIES: Words<bool> = &[("no", false), ("yes", true)];

fn named<T: Copy>(words: Words<T>, word: &str) -> Option<T> {
    words.iter().find(|(known, _)| *known == word).map(|(_, value)| *value)
}

fn word<T: PartialEq>(words: Words<T>, value: &T) -> &'static str {
    words.iter().find(|(_, known)| known == value).map_or("", |(word, _)| word)
}

/// The words of storage contracts, each with what it means.
pub(crate) const WORDS: [(&str, &str); 12] = [
    ("block=BYTES", "size of the blocks that survive a crash or not: `sector`, `page` or 1 to 65536"),
    ("completion=sync|async", "whether completed operations are durable at once, or after a sync"),
    ("survive=none|subset", "whether a crash may keep some of what was not synced"),
    ("write-order=total|per-file|any", "which earlier writes survive where a later one does"),
    ("tear=never|prefix|any|garbage", "which blocks of a write may survive a crash"),
    ("grid=absolute|write", "where blocks begin: at multiples of their size, or where the write does"),
    ("collateral=none|block", "whether a torn write may spoil the rest of its block"),
    ("names=with-file|dir-sync|journalled", "which sync makes a created, renamed or removed name durable"),
    ("sync-fail=never|keeps|drops", "whether a sync may fail, and whether a later one writes the data"),
    ("lies=no|yes", "whether a sync may report success and write nothing"),
    ("media=none|OUTCOME+OUTCOME", "how reads and writes may fail, such as `no-space+read-corrupt`"),
    ("media-budget=1..255", "at most N such failures in an execution"),
];

impl StorageContract {
    /// Applies one word. `None` if it is not about the disk.
    pub(crate) fn put(&mut self, part: &str) -> Option<()> {
        if let Some((preset, _)) = DiskPreset::ALL.iter().find(|(_, known)| *known == part) {
            *self = preset.fields();
            return Some(());
        }
        let (field, value) = part.split_once('=')?;
        match field {
            "completion" => self.completion = named(COMPLETION, value)?,
            "survive" => self.survive = named(SURVIVE, value)?,
            "write-order" => self.order = named(ORDER, value)?,
            "block" => self.tear.unit = block(value)?,
            "grid" => self.tear.grid = named(GRID, value)?,
            "tear" => self.tear.mode = named(TEAR, value)?,
            "collateral" => self.tear.collateral = named(COLLATERAL, value)?,
            "names" => self.names = named(NAMES, value)?,
            "sync-fail" => self.sync_fail = named(SYNC_FAIL, value)?,
            "lies" => self.lies = named(LIES, value)?,
            "media" => self.media = media(value, self.media)?,
            "media-budget" => {
                self.media.budget = value.parse().ok().filter(|budget| *budget > 0)?;
            }
            _ => return None,
        }
        Some(())
    }

    /// Why the fields contradict each other, if they do.
    pub(crate) fn contradiction(&self) -> Option<&'static str> {
        let tears = self.tear.mode != TearMode::Never;
        if self.completion == Completion::Sync {
            if self.survive == Survive::Subset || tears {
                return Some("completed operations are durable, so a crash has nothing to lose or to tear");
            }
            if self.sync_fail != SyncFail::Never || self.lies {
                return Some("completed operations are durable, so a sync has nothing to do and cannot fail");
            }
        } else if self.survive == Survive::None && tears {
            return Some("nothing survives that was not synced, so no part of a write does");
        }
        if self.tear.collateral == Collateral::WholeUnit && self.tear.mode != TearMode::AnySubsetGarbage {
            return Some("collateral=block needs tear=garbage: without garbage nothing is spoilt");
        }
        if self.media.budget > 0 && self.media.outcomes == 0 {
            return Some("media-budget counts media faults, and there are none");
        }
        None
    }

    /// Whether the contract allows the outcome.
    pub fn allows(&self, outcome: DiskOutcome) -> bool {
        match outcome {
            DiskOutcome::SyncFails => self.sync_fail != SyncFail::Never,
            DiskOutcome::SyncLies => self.lies,
            other => self.media.has(other),
        }
    }
}

fn block(value: &str) -> Option<u32> {
    match value {
        "sector" => Some(SECTOR),
        "page" => Some(PAGE),
        _ => value.parse().ok().filter(|unit| (1..=BLOCK_MAX).contains(unit)),
    }
}

fn media(value: &str, Media { budget, .. }: Media) -> Option<Media> {
    let mut outcomes = 0;
    if value != "none" {
        for part in value.split('+') {
            let outcome = DiskOutcome::named(part).filter(|outcome| outcome.is_media())?;
            outcomes |= 1 << outcome as u16;
        }
    }
    let budget = if outcomes == 0 {
        0
    } else if budget == 0 {
        BUDGET
    } else {
        budget
    };
    Some(Media { outcomes, budget })
}

impl fmt::Display for StorageContract {
    /// The preset, then the words of fields that differ from it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.preset.word())?;
        let base = self.preset.fields();
        let mut put = |field: &str, same: bool, word: &str| {
            if same { Ok(()) } else { write!(f, ",{field}={word}") }
        };
        put("completion", self.completion == base.completion, word(COMPLETION, &self.completion))?;
        put("survive", self.survive == base.survive, word(SURVIVE, &self.survive))?;
        put("write-order", self.order == base.order, word(ORDER, &self.order))?;
        put("block", self.tear.unit == base.tear.unit, &self.tear.unit.to_string())?;
        put("grid", self.tear.grid == base.tear.grid, word(GRID, &self.tear.grid))?;
        put("tear", self.tear.mode == base.tear.mode, word(TEAR, &self.tear.mode))?;
        let collateral = word(COLLATERAL, &self.tear.collateral);
        put("collateral", self.tear.collateral == base.tear.collateral, collateral)?;
        put("names", self.names == base.names, word(NAMES, &self.names))?;
        put("sync-fail", self.sync_fail == base.sync_fail, word(SYNC_FAIL, &self.sync_fail))?;
        put("lies", self.lies == base.lies, word(LIES, &self.lies))?;
        let words: Vec<&str> = self.media.outcomes().map(DiskOutcome::word).collect();
        put("media", words.is_empty(), &words.join("+"))?;
        let usual = words.is_empty() || self.media.budget == BUDGET;
        put("media-budget", usual, &self.media.budget.to_string())
    }
}
