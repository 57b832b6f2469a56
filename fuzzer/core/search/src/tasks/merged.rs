//! Merges the results of tasks.

use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::coverage::{Point, Sample, keys, sample};
use crate::found::Found;
use crate::outline::Outlines;
use crate::seeds::Find;
use crate::summary::Summary;
use crate::task::TaskResult;
use misrule_engine::Fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The results of the first tasks of a campaign, merged in task order.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Merged {
    pub(super) summary: Summary,
    pub(super) archive: Archive,
    /// Failing executions that may be worth minimizing, in the order in which they were found.
    pub(super) found: Vec<Found>,
    /// How often each failure was seen.
    pub(super) seen: BTreeMap<Fingerprint, u64>,
    /// The outlines and the needs of those in `found`.
    pub(super) outlines: Outlines,
    /// Failures that count for the end of the campaign.
    pub(super) counted: usize,
    /// How many of `found` have been compared with the regression corpus and with earlier ones.
    pub(super) compared: usize,
    /// The execution that reached the last new cell.
    pub(super) last_new: u64,
}

impl Merged {
    pub(super) fn new(campaign: &Campaign<'_>) -> Self {
        Self { archive: Archive::new(campaign.setup.lenses.len()), ..Self::default() }
    }

    /// Adds the result of the next task. Returns those of its finds that the campaign needs too.
    pub(super) fn add(
        &mut self,
        result: &TaskResult,
        campaign: &Campaign<'_>,
        elapsed: Duration,
    ) -> Vec<Find> {
        let finds = self.still_rare(&result.finds, campaign);
        // The task counted its executions and steps from zero.
        let executions_before = self.summary.executions;
        let steps_before = self.summary.steps;
        self.summary.add(&result.summary);
        if self.archive.merge(&result.delta) > 0 {
            self.last_new = executions_before + result.last_new;
        }
        for (fingerprint, count) in &result.seen {
            *self.seen.entry(*fingerprint).or_default() += count;
        }
        for found in &result.found {
            if !self.admits(found) {
                continue;
            }
            let is_first = self.found.iter().all(|known| known.fingerprint != found.fingerprint);
            self.counted += usize::from(is_first && campaign.ends_with(found));
            let execution = executions_before + found.execution;
            let steps = steps_before + found.steps;
            self.found.push(Found { execution, steps, ..found.clone() });
        }
        self.sample(elapsed, false);
        finds
    }

    /// The finds of a task, with only the points that earlier tasks have not reached often enough either.
    fn still_rare(&self, finds: &[Find], campaign: &Campaign<'_>) -> Vec<Find> {
        let mut taken: BTreeMap<Point, u64> = BTreeMap::new();
        let mut takes = |point: Point| {
            let Some(runs) = self.archive.runs_of(point.into()) else { return false };
            let taken = taken.entry(point).or_default();
            *taken += 1;
            runs + *taken <= campaign.finds_per_point()
        };
        let mut finds = finds.to_vec();
        finds.retain_mut(|find| find.retain(&mut takes));
        finds
    }

    /// Whether to keep a failing execution. Several tasks may each have reported a similar one, so this keeps
    /// only as many as a single task would.
    fn admits(&mut self, found: &Found) -> bool {
        let fingerprint = found.fingerprint;
        let seen = self.seen[&fingerprint];
        if let Some(outline) = &found.outlier {
            return self.outlines.has_room(fingerprint, seen) && self.outlines.add(fingerprint, outline);
        }
        let needs = found.needs.as_ref().filter(|_| self.outlines.has_room(fingerprint, seen));
        let has_new_needs = needs.is_some_and(|it| self.outlines.add_needs(fingerprint, it));
        // A task does not test the needs of a new failure that may end the campaign. Only tasks that began
        // before any such failure was merged take it for new, so there are few of these.
        let is_untested_first = found.needs.is_none() && found.captured.is_some() && !found.lacks_need;
        if has_new_needs || is_untested_first {
            return true;
        }
        // The sample has one execution for each doubling of the count, and as many that lack a need.
        let kind = |it: &Found| (it.fingerprint, it.lacks_need);
        let sample = self.found.iter().filter(|it| kind(it) == kind(found) && it.is_sampled);
        found.is_sampled && sample.count() as u32 <= seen.ilog2()
    }

    fn sample(&mut self, elapsed: Duration, last: bool) {
        let Summary { executions, steps, ref mut samples, .. } = self.summary;
        let cells = self.archive.facets().collect();
        sample(samples, Sample { executions, steps, elapsed, cells }, last);
    }

    /// Whether one of the campaign's stop conditions holds.
    pub(super) fn is_over(&self, campaign: &Campaign<'_>) -> bool {
        let options = campaign.options;
        let reached = |limit: Option<u64>, value| limit.is_some_and(|limit| value >= limit);
        self.summary.exhausted
            || (options.stop_at_goal && self.summary.witness.is_some())
            || reached(options.stop_after_executions, self.summary.executions)
            || reached(options.stop_after_steps, self.summary.steps)
            || (options.stop_after_failures > 0 && self.counted >= options.stop_after_failures)
    }

    /// The counts, with the figures of the archive filled in.
    pub(super) fn summary(mut self, campaign: &Campaign<'_>, elapsed: Duration) -> Summary {
        self.sample(elapsed, true);
        let mut summary = self.summary;
        let archive = &self.archive;
        summary.lenses.clone_from(&campaign.setup.lenses);
        summary.cells = (0..summary.lenses.len()).map(|lens| archive.count(lens)).collect();
        summary.keys_beyond = archive.beyond().to_vec();
        summary.keys = keys(archive);
        summary.executions_entering = archive.runs();
        summary.kept = archive.kept().count();
        summary.digest(archive.digest());
        summary
    }
}
