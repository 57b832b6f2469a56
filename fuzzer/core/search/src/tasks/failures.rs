//! Which failing executions are minimized, and which are reported as failures.
//!
//! Two bugs may fail with one fingerprint. So a fingerprint is minimized again now and then, and counts as
//! another failure if its minimal schedule needs other faults. This also applies to fingerprints that the
//! regression corpus records.

use super::Tasks;
use super::merged::Merged;
use crate::found::Found;
use crate::job::Work;
use misrule_engine::{Failure, Fingerprint};
use std::collections::BTreeSet;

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

    /// Lets a failure be minimized before its task merges, if it is the first with its fingerprint.
    pub fn add_early_failure(&mut self, found: Found) {
        if self.found().any(|known| known.fingerprint == found.fingerprint) {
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
        let ending = self.found().filter(|found| self.campaign.ends_with(found));
        let fingerprints: BTreeSet<_> = ending.map(|found| found.fingerprint).collect();
        fingerprints.len() >= wanted
    }

    /// Whether a failing execution is worth minimizing, after the ones `before` it. The first with a
    /// fingerprint always is.
    fn is_worth_minimizing<'f>(&self, found: &Found, before: impl Iterator<Item = &'f Found>) -> bool {
        let mut alike = before.filter(|known| known.fingerprint == found.fingerprint);
        // A repeat is worth minimizing only if the target replays exactly, and the earlier ones have minimal
        // schedules to compare with.
        alike.all(|known| {
            let is_minimal = self.minimized.get(&known.key).is_some_and(|failure| failure.minimal);
            self.campaign.target.capabilities().replays_exactly && is_minimal
        })
    }

    /// Whether `found`, at this position of [`found`](Self::found), still has to be minimized.
    fn needs_minimizing(&self, at: usize, found: &Found) -> bool {
        found.can_be_minimized()
            && !self.minimized.contains_key(&found.key)
            && self.is_worth_minimizing(found, self.found().take(at))
    }

    /// Counts the merged failures that are new although the regression corpus has their fingerprint. Returns
    /// false while one of them still has to be minimized. No result may merge until then, or the campaign's
    /// end would depend on the speed of minimizing.
    pub(super) fn count_new_with_known_fingerprint(&mut self) -> bool {
        while let Some(found) = self.merged.found.get(self.merged.compared) {
            let at = self.merged.compared;
            if self.campaign.knows(found.fingerprint) && self.campaign.target.capabilities().replays_exactly {
                if self.needs_minimizing(at, found) {
                    return false;
                }
                let so_far: Vec<&Found> = self.merged.found[..=at].iter().collect();
                let is_its_own = |failure: &Failure| failure.execution_found == found.execution;
                let failure = self.failures_of(&self.merged, &so_far).pop().filter(is_its_own);
                let ends = failure.is_some_and(|failure| !failure.known) && self.campaign.waits_for(found);
                self.merged.counted += usize::from(ends);
            }
            self.merged.compared += 1;
        }
        true
    }

    pub(super) fn next_to_minimize(&self) -> Option<u64> {
        let unsettled = self.found().enumerate().filter(|(at, found)| self.needs_minimizing(*at, found));
        let mut keys = unsettled.map(|(_, found)| found.key);
        keys.find(|key| !self.running.contains(&Work::Minimize(*key)))
    }

    /// The failures up to the first that still has to be minimized. Later calls only add to this list, so it
    /// is the same for any number of workers.
    pub fn failures(&self) -> Vec<Failure> {
        let all = self.counted(&self.merged);
        let unsettled = all.iter().enumerate().position(|(at, found)| self.needs_minimizing(at, found));
        let settled = &all[..unsettled.unwrap_or(all.len())];
        self.failures_of(&self.merged, settled)
    }

    /// The failing executions that count, maybe before their task has merged.
    pub(super) fn counted<'f>(&'f self, merged: &'f Merged) -> Vec<&'f Found> {
        let early = if self.campaign.counts_on_arrival() { &self.early[..] } else { &[] };
        early.iter().chain(&merged.found).collect()
    }

    /// The distinct failures among these failing executions.
    pub(super) fn failures_of(&self, merged: &Merged, all: &[&Found]) -> Vec<Failure> {
        let mut failures: Vec<Failure> = Vec::new();
        for (at, found) in all.iter().enumerate() {
            if !self.is_worth_minimizing(found, all[..at].iter().copied()) {
                continue;
            }
            let minimized = self.minimized.get(&found.key).cloned();
            let failure = minimized.unwrap_or_else(|| found.as_found());
            let mut alike = failures.iter().filter(|known| known.fingerprint == found.fingerprint);
            if !alike.all(|known| is_another_bug(&failure, known)) {
                continue;
            }
            failures.push(Failure {
                execution_found: found.execution,
                steps_found: found.steps,
                known: self.campaign.has_kept(&failure),
                ..failure
            });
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

/// Whether a failure needs other faults than an `earlier` one with its fingerprint. Only minimal schedules
/// show what they need.
fn is_another_bug(failure: &Failure, earlier: &Failure) -> bool {
    failure.minimal && earlier.minimal && earlier.needs() != failure.needs()
}
