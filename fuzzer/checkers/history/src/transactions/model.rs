//! Consistency models, by Elle's names, and what each forbids.

use super::flaw::Flaw;
use std::fmt;

/// Which cycles are forbidden. Each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    /// G0: of write dependencies.
    Writes,
    /// G1c: of write and read dependencies.
    Flow,
    /// G-single: with one anti-dependency.
    Single,
    /// G-nonadjacent: with no two anti-dependencies in a row.
    Nonadjacent,
    /// G2-item: all.
    All,
}

/// Which transactions must keep their order, whatever they read and write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    None,
    /// Those of one process.
    Process,
    /// Any two of which one ends before the other begins.
    RealTime,
}

/// A consistency model. It forbids the anomalies that Elle finds for it; for `monotonic-view`,
/// `monotonic-atomic-view` and `monotonic-snapshot-read` those are the anomalies of `read-committed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Model {
    name: &'static str,
    pub(super) level: Level,
    pub(super) precedence: Precedence,
    /// A transaction's reads of a key agree with its own reads and writes, and it sees all writes of another
    /// or none.
    is_internal: bool,
    keeps_updates: bool,
}

const fn model(name: &'static str, level: Level) -> Model {
    let keeps_updates = !matches!(level, Level::Writes | Level::Flow);
    Model { name, level, precedence: Precedence::None, is_internal: false, keeps_updates }
}

impl Model {
    /// No cycle of writes.
    pub const READ_UNCOMMITTED: Self = model("read-uncommitted", Level::Writes);
    /// No cycle of writes and reads, and no read of an aborted or intermediate value.
    pub const READ_COMMITTED: Self = model("read-committed", Level::Flow);
    /// Each transaction reads one snapshot, and no two that overlap write the same key.
    pub const SNAPSHOT_ISOLATION: Self = model("snapshot-isolation", Level::Nonadjacent).internal();
    /// Transactions take effect one after another.
    pub const SERIALIZABLE: Self = model("serializable", Level::All).internal();
    /// Transactions take effect one after another, each between its beginning and its end.
    pub const STRICT_SERIALIZABLE: Self = Self::SERIALIZABLE.strong("strict-serializable");

    /// All models.
    pub const ALL: &'static [Self] = &[
        Self::READ_UNCOMMITTED,
        Self::READ_COMMITTED,
        Self::SNAPSHOT_ISOLATION,
        Self::SERIALIZABLE,
        Self::STRICT_SERIALIZABLE,
        Self::READ_UNCOMMITTED.session("strong-session-read-uncommitted"),
        Self::READ_COMMITTED.session("strong-session-read-committed"),
        Self::SNAPSHOT_ISOLATION.session("strong-session-snapshot-isolation"),
        Self::SERIALIZABLE.session("strong-session-serializable"),
        Self::READ_UNCOMMITTED.strong("strong-read-uncommitted"),
        Self::READ_COMMITTED.strong("strong-read-committed"),
        Self::SNAPSHOT_ISOLATION.strong("strong-snapshot-isolation"),
        Self::SERIALIZABLE.strong("strong-serializable"),
        model("conflict-serializable", Level::All).internal(),
        model("repeatable-read", Level::All),
        model("update-serializable", Level::Single),
        model("forward-consistent-view", Level::Single),
        model("consistent-view", Level::Single),
        model("cursor-stability", Level::Flow).keeping_updates(),
        model("monotonic-view", Level::Flow),
        model("monotonic-atomic-view", Level::Flow),
        model("monotonic-snapshot-read", Level::Flow),
        model("read-atomic", Level::Flow).internal(),
        model("causal-cerone", Level::Flow).internal(),
        model("prefix", Level::Flow).internal(),
        model("update-atomic", Level::Flow).internal().keeping_updates(),
        model("parallel-snapshot-isolation", Level::Flow).internal().keeping_updates(),
    ];

    /// The model of this name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|model| model.name == name)
    }

    /// Its name: `read-committed`.
    pub fn name(self) -> &'static str {
        self.name
    }

    const fn internal(self) -> Self {
        Self { is_internal: true, ..self }
    }

    const fn keeping_updates(self) -> Self {
        Self { keeps_updates: true, ..self }
    }

    const fn session(self, name: &'static str) -> Self {
        Self { name, precedence: Precedence::Process, ..self }
    }

    const fn strong(self, name: &'static str) -> Self {
        Self { name, precedence: Precedence::RealTime, ..self }
    }

    pub(super) fn forbids(self, flaw: Flaw) -> bool {
        match flaw {
            Flaw::Garbage | Flaw::Duplicate => true,
            Flaw::Aborted | Flaw::Intermediate | Flaw::Future | Flaw::Incompatible => {
                self.level >= Level::Flow
            }
            Flaw::Internal | Flaw::Fractured => self.is_internal,
            Flaw::LostUpdate => self.keeps_updates,
        }
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
