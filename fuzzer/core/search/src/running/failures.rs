//! Counts the failures of a task, and picks those that are worth minimizing.

use super::TaskRunner;
use crate::campaign::CampaignError;
use crate::found::Found;
use crate::outline::Outline;
use crate::summary::Summary;
use misrule_engine::bugs::{Faults, needed_faults, weakenings};
use misrule_engine::{Fingerprint, tactics_of};
use misrule_world::{Choice, Violation};

impl TaskRunner<'_> {
    /// Records the failure of the last execution.
    pub(super) fn record_failure(&mut self, is_solution: bool) -> Result<(), CampaignError> {
        let observed = self.fuzz.observed();
        let violation = observed.execution.violation.as_ref().expect("the execution has failed");
        let fingerprint = Fingerprint::of(violation);
        let is_new = self.fuzz.seen(fingerprint) == 1;
        let is_solution = is_solution && (is_new || !self.fuzz.only_counts_repeats());
        let solution = is_solution.then(|| (violation.clone(), observed.choices()));
        let capture = || observed.capture.clone().or_else(|| observed.trace.capture(self.fuzz.run()));
        let captured = is_new.then(capture).flatten();
        self.count(fingerprint);
        let sampled =
            solution.map(|(violation, choices)| Found { captured, ..self.last_as_found(violation, choices) });
        let picked = sampled.or_else(|| self.first_without_need());
        let found = if self.campaign.target.capabilities().replays_exactly {
            picked.or_else(|| self.outlier())
        } else {
            self.with_needs(picked, is_new)?
        };
        if let Some(found) = found {
            self.add_found(found, is_new);
        }
        Ok(())
    }

    /// Tests which faults the last execution needs. Returns it if it is `picked` already, or if no earlier
    /// one needs the same.
    fn with_needs(&mut self, picked: Option<Found>, is_new: bool) -> Result<Option<Found>, CampaignError> {
        let observed = self.fuzz.observed();
        let violation = observed.execution.violation.as_ref().expect("the execution has failed");
        let fingerprint = Fingerprint::of(violation);
        let may_end = |it: &Found| (is_new || it.lacks_need) && !self.campaign.continues_after(it);
        if !self.campaign.tells_bugs_apart()
            || picked.as_ref().is_some_and(may_end)
            || !self.outlines.has_room(fingerprint, self.fuzz.seen(fingerprint))
        {
            return Ok(picked);
        }
        let unpicked =
            || Found { is_sampled: false, ..self.last_as_found(violation.clone(), observed.choices()) };
        let found = picked.unwrap_or_else(unpicked);
        let needs = self.test_needs(&found)?;
        let is_unlike = needs.as_ref().is_some_and(|it| self.outlines.add_needs(fingerprint, it));
        Ok((found.is_sampled || is_unlike).then_some(Found { needs, ..found }))
    }

    /// `None` if the failure does not show again, or if the time runs out first.
    fn test_needs(&mut self, found: &Found) -> Result<Option<Faults>, CampaignError> {
        let tactics = tactics_of(self.fuzz.run().enabled());
        let names = self.fuzz.run().vocabulary().clone();
        let Self { fuzz, observer, outlines, .. } = self;
        let earlier = outlines.needs(found.fingerprint);
        let mut error = None;
        let mut fails = |choices: &[Choice], may_hurry| {
            let tried =
                (error.is_none() && !observer.has_cut()).then(|| fuzz.fails_too(choices, may_hurry))?;
            tried.map_err(|it| error = Some(it)).ok()?
        };
        let needs = needed_faults(tactics, &names, &found.choices, earlier, &mut |it| fails(it, true));
        // All later executions with these needs will count as repeats of this one.
        let is_sure =
            found.captured.is_some() || earlier.contains(&needs) || fails(&found.choices, false).is_some();
        error.map_or(Ok((is_sure && !observer.has_cut()).then_some(needs)), Err)
    }

    pub(super) fn count(&mut self, fingerprint: Fingerprint) {
        self.result.summary.digest(fingerprint.0);
        *self.result.seen.entry(fingerprint).or_default() += 1;
    }

    /// Whether the task has a failure that may end the campaign, unless an open bug excuses it. That is
    /// tested between tasks, and one task may outlast the time of a campaign, as in a debug build.
    pub(super) fn awaits_excuse(&self) -> bool {
        let is_slow = self.campaign.target.capabilities().is_slow;
        let is_urgent = |found: &Found| is_slow && found.lacks_need || self.fuzz.seen(found.fingerprint) == 1;
        self.campaign.has_excuses()
            && (is_slow || !self.campaign.has_limit())
            && self.result.found.iter().any(|found| is_urgent(found) && self.campaign.waits_for(found))
    }

    /// Adds a failure that may be worth minimizing to the result, and tells the observer.
    pub(super) fn add_found(&mut self, found: Found, is_new: bool) {
        self.observer.failed(&found);
        self.counted += usize::from(is_new && self.campaign.ends_with(&found));
        self.result.found.push(found);
    }

    /// The last execution, if it is this task's first with its fingerprint that lacks a need of the open
    /// bugs.
    fn first_without_need(&self) -> Option<Found> {
        let observed = self.fuzz.observed();
        let violation = observed.execution.violation.as_ref()?;
        self.campaign.options.bugs.iter().find(|bug| bug.covering(violation).next().is_some())?;
        let fingerprint = Fingerprint::of(violation);
        if self.result.found.iter().any(|found| found.lacks_need && found.fingerprint == fingerprint) {
            return None;
        }
        let found =
            Some(self.last_as_found(violation.clone(), observed.choices())).filter(|it| it.lacks_need)?;
        let captured = observed.capture.clone().or_else(|| observed.trace.capture(self.fuzz.run()));
        Some(Found { captured, ..found })
    }

    /// Whether open bugs name the property that the last execution has broken, and it lacks a need of each or
    /// has a fault under its `unless`.
    fn lacks_need(&self, violation: &Violation, choices: &[Choice]) -> bool {
        let mut rules = self.campaign.options.bugs.iter().flat_map(|bug| bug.covering(violation)).peekable();
        let setup = rules.peek().and_then(|_| self.campaign.setup_of(self.fuzz.observed().combination).ok());
        let Some(setup) = setup else { return false };
        let run = self.fuzz.run();
        let weaker: Vec<Vec<Choice>> = weakenings(tactics_of(run.enabled()), choices).collect();
        !rules.any(|rule| {
            let has_needs = |it: &[Choice]| rule.is_in(self.campaign.target, &setup, run.vocabulary(), it);
            (has_needs(choices) || weaker.iter().any(|it| has_needs(it)))
                && !rule.has_further_fault(run.vocabulary(), choices)
        })
    }

    /// Notes the outline of the last execution, and returns the execution if it fails unlike earlier ones.
    fn outlier(&mut self) -> Option<Found> {
        let observed = self.fuzz.observed();
        let violation = observed.execution.violation.as_ref().filter(|_| self.campaign.tells_bugs_apart())?;
        let fingerprint = Fingerprint::of(violation);
        if !self.outlines.has_room(fingerprint, self.fuzz.seen(fingerprint)) {
            return None;
        }
        let choices = observed.choices();
        let outline = Outline::of(&choices);
        let is_new = self.outlines.add(fingerprint, &outline);
        is_new.then(|| self.last_as_found(violation.clone(), choices).into_outlier(outline))
    }

    pub(super) fn last_as_found(&self, violation: Violation, choices: Vec<Choice>) -> Found {
        let Summary { executions, steps, .. } = self.result.summary;
        // An entry of the regression corpus counts no execution.
        let seed = (self.progress.executions > 0).then(|| self.fuzz.observed().draws);
        let combination = self.fuzz.observed().combination;
        let lacks_need = self.lacks_need(&violation, &choices);
        Found { seed, combination, lacks_need, ..Found::new(violation, choices, executions, steps) }
    }
}
