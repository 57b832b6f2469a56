//! All states that a crash may leave, for exhaustive runs over storage.

use super::Disk;
use super::units::{Losses, Unit, survivors};
use crate::schedule::choice::keep::Keep;
use std::collections::BTreeSet;
use xxhash_rust::xxh3::Xxh3;

/// The states that a crash of one node may leave.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CrashStates {
    /// The number of units that are not durable.
    pub units: usize,
    /// The number of permitted sets of units that were tried.
    pub sets: usize,
    /// The distinct states. Sets that leave the same files and records count as one.
    pub states: Vec<CrashState>,
    /// Whether every permitted set was tried. False if there are more sets than the limit, or more units than
    /// [`Keep::BITS`]. In the second case, only the common shapes are tried.
    pub complete: bool,
}

/// A state that a crash may leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CrashState {
    /// The argument of a crash that leaves this state.
    pub keep: Keep,
    /// Hash of names, contents and records.
    pub image: u64,
}

/// A search through the permitted sets of units.
struct Search<'a> {
    disk: &'a Disk,
    units: &'a [Unit],
    limit: usize,
    found: CrashStates,
    kept: Vec<bool>,
    images: BTreeSet<u64>,
}

impl Disk {
    /// The states that a crash may leave now, or, on a crashed disk, could have left. Tries at most `limit`
    /// sets of units.
    pub(crate) fn crash_states(&self, limit: usize) -> CrashStates {
        let units = self.units();
        let found = CrashStates { units: units.len(), complete: true, ..CrashStates::default() };
        let mut search =
            Search { disk: self, units: &units, limit, found, kept: Vec::new(), images: BTreeSet::new() };
        if units.len() <= usize::from(Keep::BITS) {
            search.descend(&Losses::default());
        } else {
            search.shapes();
        }
        search.found
    }
}

impl Search<'_> {
    /// Tries keeping the next unit and then losing it, as far as the contract permits each.
    fn descend(&mut self, lost: &Losses) {
        if self.found.sets >= self.limit {
            self.found.complete = false;
            return;
        }
        let at = self.kept.len();
        let Some(unit) = self.units.get(at) else { return self.note(Keep::ALL) };
        let mut lost = lost.clone();
        let is_garbage = unit.is_garbage();
        let may_survive = is_garbage || lost.permits(unit, &self.disk.contract);
        // Garbage behind a block that survives is invisible, so only one of the two cases is tried.
        let must_survive = if is_garbage { self.kept[at - 1] } else { may_survive && self.disk.keeps_all() };
        if may_survive {
            self.kept.push(true);
            self.descend(&lost);
            self.kept.pop();
        }
        if !must_survive {
            if !is_garbage {
                lost.lose(unit);
            }
            self.kept.push(false);
            self.descend(&lost);
            self.kept.pop();
        }
    }

    /// Tries the shapes of [`Keep`], for more units than a bit set can name.
    fn shapes(&mut self) {
        self.found.complete = false;
        let count = self.units.len().min(usize::from(u16::MAX)) as u16;
        let numbers = 0..count;
        let shapes = [Keep::ALL, Keep::TORN_LAST]
            .into_iter()
            .chain((1..64).map(Keep::all_but_last))
            .chain((0..=count).map(Keep::prefix))
            .chain(numbers.clone().map(Keep::all_but))
            .chain(numbers.map(Keep::only));
        for keep in shapes {
            if self.found.sets >= self.limit {
                return;
            }
            let mut kept = std::mem::take(&mut self.kept);
            survivors(self.units, keep, &self.disk.contract, &mut kept);
            self.kept = kept;
            self.note(keep);
        }
    }

    /// Records the current set. `given` names it if it has no canonical form.
    fn note(&mut self, given: Keep) {
        self.found.sets += 1;
        let image = self.disk.image(self.units, &self.kept);
        if self.images.insert(image) {
            let keep = Keep::canonical(&self.kept, given);
            self.found.states.push(CrashState { keep, image });
        }
    }
}

impl Disk {
    /// A hash of the disk after a crash. `kept` says for each unit whether it survives.
    fn image(&self, units: &[Unit], kept: &[bool]) -> u64 {
        let mut files = self.files.clone();
        files.recover(units, kept, &self.contract);
        let records = units.iter().zip(kept).filter(|(unit, kept)| unit.index.is_none() && **kept).count();
        let mut hash = Xxh3::default();
        for (name, content) in files.durable_files() {
            hash.update(name.as_bytes());
            hash.update(&[0]);
            content.hash(|bytes| hash.update(bytes));
        }
        let (bytes, ends) = self.log.image(records);
        hash.update(&[1]);
        for end in ends {
            hash.update(&(end as u64).to_le_bytes());
        }
        hash.update(bytes);
        hash.digest()
    }
}
