//! Whether a campaign uses snapshots, and the statistics on them.

use serde::{Deserialize, Serialize};

/// Whether guided search returns to a state by a snapshot. This changes a campaign's speed, but not its
/// results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SnapshotUse {
    /// Snapshots are used wherever they work. A sample of the branches is compared with replays.
    #[default]
    On,
    /// Each branch is replayed from the start.
    Off,
    /// Each branch runs both from a snapshot and from the start, and the results are compared.
    Compared,
}

impl SnapshotUse {
    /// All values with their words.
    pub const ALL: [(Self, &'static str); 3] =
        [(Self::On, "on"), (Self::Off, "off"), (Self::Compared, "compare")];

    /// Its name on the command line.
    pub fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }
}

/// A campaign's snapshot statistics. Unlike its other counts, these depend on the workers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SnapshotCounts {
    /// Branches that began from a snapshot. With copies of processes, roots do too.
    pub branches: u64,
    /// How many of those branches were also replayed from the start.
    pub compared: u64,
    /// New failures that do not count, because the campaign ended during their replay.
    pub unconfirmed: u64,
    /// Steps that were replayed to make a snapshot, to verify one, or because none was available. No budget
    /// counts them.
    pub steps_replayed: u64,
    /// The peak size of one worker's images or copies of processes, in bytes.
    /// 0 if the target copies its own state.
    pub bytes_max: u64,
    /// Why a worker has stopped taking snapshots.
    pub off: Option<String>,
    /// Whether a branch has differed from its replay. Then all workers stop using snapshots.
    pub has_differed: bool,
}

impl SnapshotCounts {
    pub(crate) fn add(&mut self, other: &Self) {
        self.branches += other.branches;
        self.compared += other.compared;
        self.unconfirmed += other.unconfirmed;
        self.steps_replayed += other.steps_replayed;
        self.bytes_max = self.bytes_max.max(other.bytes_max);
        self.off = self.off.take().or_else(|| other.off.clone());
        self.has_differed |= other.has_differed;
    }

    /// Records that a branch differed from its replay. `cause` is what may be wrong with the snapshot.
    pub(crate) fn note_difference(&mut self, cause: &str) {
        self.has_differed = true;
        self.off =
            Some(format!("a branch differed from its replay, so the target is not deterministic or {cause}"));
    }
}
