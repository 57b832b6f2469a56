//! What is known after some of a campaign's tasks.

use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::coverage::{Sample, keys, sample};
use crate::seeds::{Find, Point};
use crate::summary::Summary;
use crate::task::{Found, TaskResult};
use misrule_engine::Fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The results of the first tasks of a campaign, put together in their order.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Fold {
    pub(crate) summary: Summary,
    pub(crate) archive: Archive,
    /// Failing executions that are worth a look, in the order in which they were found.
    pub(crate) found: Vec<Found>,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// Failures that count for the end of the campaign.
    pub(crate) counted: usize,
    /// The execution that met the last new cell.
    pub(crate) last_new: u64,
}

impl Fold {
    pub(crate) fn new(lenses: usize) -> Self {
        Self { archive: Archive::new(lenses), ..Self::default() }
    }

    /// Adds the result of the next task. Returns those of its finds that are new to the campaign too.
    pub(crate) fn add(
        &mut self,
        result: &TaskResult,
        campaign: &Campaign<'_>,
        elapsed: Duration,
    ) -> Vec<Find> {
        let is_new = |point: Point| self.archive.has_room_for(point.into());
        let new = result.finds.iter().filter(|find| find.points.iter().any(|(_, point)| is_new(*point)));
        let mut finds: Vec<Find> = new.cloned().collect();
        finds.retain_mut(|find| find.retain(is_new));
        let (executions, steps) = (self.summary.executions, self.summary.steps);
        self.summary.add(&result.summary);
        if self.archive.learn(&result.learned) > 0 {
            self.last_new = executions + result.last_new;
        }
        for (fingerprint, count) in &result.seen {
            *self.seen.entry(*fingerprint).or_default() += count;
        }
        for found in &result.found {
            let looks = self.found.iter().filter(|known| known.fingerprint == found.fingerprint).count();
            // Several tasks may have met it first. It is worth as many looks as if one had.
            if looks as u32 > self.seen[&found.fingerprint].ilog2() {
                continue;
            }
            self.counted += usize::from(looks == 0 && campaign.ends_with(found));
            let (execution, steps) = (executions + found.execution, steps + found.steps);
            self.found.push(Found { execution, steps, ..found.clone() });
        }
        self.sample(elapsed, false);
        finds
    }

    fn sample(&mut self, elapsed: Duration, last: bool) {
        let Summary { executions, steps, ref mut samples, .. } = self.summary;
        let cells = self.archive.facets().collect();
        sample(samples, Sample { executions, steps, elapsed, cells }, last);
    }

    /// Whether the campaign has done what it was asked for.
    pub(crate) fn is_over(&self, campaign: &Campaign<'_>) -> bool {
        let options = campaign.options;
        let reached = |limit: Option<u64>, value| limit.is_some_and(|limit| value >= limit);
        self.summary.exhausted
            || (options.stop_at_goal && self.summary.witness.is_some())
            || reached(options.stop_after_executions, self.summary.executions)
            || reached(options.stop_after_steps, self.summary.steps)
            || (options.stop_after_failures > 0 && self.counted >= options.stop_after_failures)
    }

    /// The counts, with what can be told of the archive.
    pub(crate) fn summary(mut self, elapsed: Duration) -> Summary {
        self.sample(elapsed, true);
        let (mut summary, archive) = (self.summary, &self.archive);
        summary.cells = (0..archive.lenses()).map(|lens| archive.count(lens)).collect();
        summary.keys_beyond = archive.beyond().to_vec();
        summary.keys = keys(archive);
        summary.executions_entering = archive.runs();
        summary.kept = archive.kept().count();
        summary.digest(archive.digest());
        summary
    }
}
