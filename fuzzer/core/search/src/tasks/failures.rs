//! Which failing executions are minimized, and which are reported as failures.
//!
//! Two bugs may fail with one fingerprint. So a sample of its executions and its outliers are minimized too,
//! and each counts as another failure if its minimal schedule needs other kinds of steps. This also applies
//! to fingerprints that the regression corpus records.
//!
//! While open bugs or the base build excuse the executions of a fingerprint, further ones are examined within
//! a share of the campaign's steps. One that lacks a need of those bugs always is.

use super::Tasks;
use super::merged::Merged;
use crate::found::Found;
use crate::job::Work;
use crate::outline::Outline;
use misrule_engine::bugs::{Faults, OnBase};
use misrule_engine::{Failure, Fingerprint};
use std::collections::{BTreeMap, BTreeSet};

/// For one fingerprint, at most this many outliers are minimized, and this many sets of needs are told apart.
const OUTLIERS_MAX: usize = 16;

/// Excusing the executions of one fingerprint may take one in this many of the campaign's steps.
const EXCUSING_ONE_IN: u64 = 8;

/// What the earlier executions with one fingerprint have shown.
#[derive(Default)]
struct Earlier {
    /// The outlines of their minimal schedules.
    outlines: Vec<Outline>,
    outliers: usize,
    /// Where nodes are processes: the faults that each of them needs, unless it is excused.
    needs: Vec<Faults>,
    /// Whether one of them has no minimal schedule to compare with, or none yet.
    is_incomparable: bool,
    /// The steps that it took to excuse some of them.
    steps_excusing: u64,
}

impl Earlier {
    fn is_worth_minimizing(&self, found: &Found) -> bool {
        let is_unexplained = |outlier| !self.outlines.iter().any(|outline| outline.explains(outlier));
        let is_affordable = found.lacks_need || self.steps_excusing <= found.steps / EXCUSING_ONE_IN;
        !self.is_incomparable
            && is_affordable
            && found.outlier.as_ref().is_none_or(|it| self.outliers < OUTLIERS_MAX && is_unexplained(it))
            && found
                .needs
                .as_ref()
                .is_none_or(|it| self.needs.len() < OUTLIERS_MAX && !self.needs.contains(it))
    }

    fn add(&mut self, found: &Found, minimized: Option<&Failure>) {
        self.outliers += usize::from(found.outlier.is_some());
        match minimized {
            // It has not shown again, and must not stand for a later one that does.
            Some(failure) if found.needs.is_some() && failure.capture().is_none() => {}
            Some(failure) if found.needs.is_some() && !failure.is_excused() => {
                // A failpoint, for example, may prove unnecessary only in the minimal schedule.
                let of_minimal = failure.profile.as_ref().map(|it| it.faults().clone());
                self.needs.extend(of_minimal.filter(|it| found.needs.as_ref() != Some(it)));
                self.needs.extend(found.needs.clone());
            }
            Some(failure) if failure.minimal || failure.is_excused() => {
                self.steps_excusing += failure.steps_excusing;
                let outline = Outline::of(&failure.minimized);
                // Otherwise outliers that all minimize to one schedule could use up the limit.
                self.outlines.extend(found.outlier.is_some().then(|| outline.ending_like(&found.choices)));
                self.outlines.push(outline);
                self.outlines.extend(found.outlier.clone().filter(|_| failure.is_excused()));
            }
            // It may have used up its whole budget, and so might the next outlier.
            Some(_) if found.outlier.is_some() => self.outliers = OUTLIERS_MAX,
            _ => self.is_incomparable = true,
        }
    }
}

impl Tasks<'_> {
    /// How often a failure was seen.
    pub fn seen(&self, fingerprint: Fingerprint) -> u64 {
        self.merged.seen.get(&fingerprint).copied().unwrap_or(0)
    }

    /// All failing executions that may be worth minimizing, in order.
    pub fn found(&self) -> impl Iterator<Item = &Found> + Clone {
        let merged = self.merged.found.iter();
        let early = self.early.iter();
        if self.campaign.counts_on_arrival() { early.chain(merged) } else { merged.chain(early) }
    }

    /// Lets a failure be minimized before its task merges, if it is the first with its fingerprint. On a
    /// slow target, the first that lacks a need of the open bugs does not wait either.
    pub fn add_early_failure(&mut self, found: Found) {
        let is_urgent = found.lacks_need && self.campaign.counts_on_arrival();
        let is_alike =
            |known: &Found| known.fingerprint == found.fingerprint && (known.lacks_need || !is_urgent);
        if self.found().any(is_alike) {
            return;
        }
        let (executions_before, steps_before, _) = self.progress();
        let execution = executions_before + found.execution;
        let steps = steps_before + found.steps;
        self.early.push(Found { execution, steps, ..found });
    }

    /// Whether enough failures have arrived to end a campaign that counts them on arrival.
    pub fn has_enough(&self) -> bool {
        let wanted = self.campaign.options.stop_after_failures;
        if !self.campaign.counts_on_arrival() || wanted == 0 {
            return false;
        }
        let is_new = |found: &Found| self.minimized.get(&found.key).is_some_and(|failure| !failure.known);
        let ends = |it: &&Found| self.campaign.ends_with(it) || (is_new(it) && self.campaign.waits_for(it));
        let ending = self.found().filter(ends);
        let fingerprints: BTreeSet<_> = ending.map(|found| found.fingerprint).collect();
        fingerprints.len() >= wanted
    }

    /// Those of the failing executions that are worth minimizing. The first with a fingerprint always is.
    fn worth_minimizing<'f>(&self, all: impl IntoIterator<Item = &'f Found>) -> Vec<&'f Found> {
        let mut by_fingerprint: BTreeMap<Fingerprint, Earlier> = BTreeMap::new();
        let mut worth = Vec::new();
        for found in all {
            let earlier = by_fingerprint.entry(found.fingerprint).or_default();
            if earlier.is_worth_minimizing(found) {
                let is_comparable = |it: &&Failure| self.campaign.tells_bugs_apart() || it.is_excused();
                earlier.add(found, self.minimized.get(&found.key).filter(is_comparable));
                worth.push(found);
            }
        }
        worth
    }

    fn needs_minimizing(&self, found: &Found) -> bool {
        found.can_be_minimized() && !self.minimized.contains_key(&found.key)
    }

    /// Counts the merged failures that are new although the regression corpus or an earlier failure has their
    /// fingerprint. Returns false while one of them still has to be minimized. No result may merge until
    /// then, or the campaign's end would depend on the speed of minimizing.
    pub(super) fn count_new_with_old_fingerprint(&mut self) -> bool {
        while let Some(found) = self.merged.found.get(self.merged.compared) {
            let so_far = self.merged.found[..=self.merged.compared].iter();
            let alike: Vec<&Found> = so_far.filter(|it| it.fingerprint == found.fingerprint).collect();
            let may_count = self.campaign.may_know(found)
                || (alike.len() > 1 && self.campaign.options.stop_after_failures > 1);
            if may_count && (self.campaign.tells_bugs_apart() || self.campaign.has_excuses()) {
                if self.worth_minimizing(alike.iter().copied()).iter().any(|it| self.needs_minimizing(it)) {
                    return false;
                }
                let before = self.failures_of(&self.merged, &alike[..alike.len() - 1]).len();
                let is_new = self.failures_of(&self.merged, &alike).get(before).is_some_and(|own| !own.known);
                self.merged.counted += usize::from(is_new && self.campaign.waits_for(found));
            }
            self.merged.compared += 1;
        }
        true
    }

    pub(super) fn next_to_minimize(&self) -> Option<u64> {
        let unsettled =
            self.worth_minimizing(self.found()).into_iter().filter(|it| self.needs_minimizing(it));
        unsettled.map(|found| found.key).find(|key| !self.running.contains(&Work::Minimize(*key)))
    }

    /// The failures up to the first that still has to be minimized. Later calls only add to this list, so it
    /// is the same for any number of workers.
    pub fn failures(&self) -> Vec<Failure> {
        let all = self.worth_minimizing(self.counted(&self.merged));
        let settled: Vec<&Found> =
            all.into_iter().take_while(|found| !self.needs_minimizing(found)).collect();
        self.failures_of(&self.merged, &settled)
    }

    /// The failing executions that count, maybe before their task has merged.
    pub(super) fn counted<'f>(&'f self, merged: &'f Merged) -> Vec<&'f Found> {
        let early = if self.campaign.counts_on_arrival() { &self.early[..] } else { &[] };
        early.iter().chain(&merged.found).collect()
    }

    /// The distinct failures among these failing executions.
    pub(super) fn failures_of(&self, merged: &Merged, all: &[&Found]) -> Vec<Failure> {
        let mut failures: Vec<Failure> = Vec::new();
        for found in self.worth_minimizing(all.iter().copied()) {
            let minimized = self.minimized.get(&found.key).cloned();
            let failure = minimized.unwrap_or_else(|| self.campaign.unexamined(found));
            let mut alike = failures.iter().filter(|known| known.fingerprint == found.fingerprint);
            if !alike.all(|known| is_another_bug(&failure, known)) {
                continue;
            }
            failures.push(Failure { execution_found: found.execution, steps_found: found.steps, ..failure });
        }
        // Executions that were not minimized cannot be told apart, so they count for the first failure with
        // their fingerprint.
        for (fingerprint, count) in &merged.seen {
            let mut alike = failures.iter_mut().filter(|failure| failure.fingerprint == *fingerprint);
            if let Some(first) = alike.next() {
                first.count = count - alike.count() as u64;
            }
        }
        failures
    }
}

/// Whether a failure has another excuse than an `earlier` one with its fingerprint, or needs other kinds of
/// steps.
fn is_another_bug(failure: &Failure, earlier: &Failure) -> bool {
    let differs_on_base = match failure.base {
        // It came too late for a job.
        None => false,
        // A long schedule that has drifted may run into any old bug before it reaches its own.
        Some(OnBase::FailsOtherwise) if !failure.minimal => false,
        Some(_) => failure.is_on_base() != earlier.is_on_base(),
    };
    if failure.excuse.bug() != earlier.excuse.bug() || differs_on_base {
        return true;
    }
    failure.profile.as_ref().zip(earlier.profile.as_ref()).is_some_and(|(own, earlier)| !own.is_like(earlier))
}
