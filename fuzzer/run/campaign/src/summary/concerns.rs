//! Everything that a campaign has to say at its end, as one list. The verdict follows from the severities.

use crate::goals::{self, Unreached};
use crate::options::Purpose;
use crate::plan::Plan;
use crate::steady::SteadyExecution;
use crate::summary::followed::Followed;
use crate::summary::problems;
use crate::summary::server_problems;
use crate::summary::until;
use crate::verdict::{Verdict, new_failures};
use misrule_engine::bugs::{Excuse, OnBase};
use misrule_engine::{Failure, Source};
use misrule_files::failures::Saved;
use misrule_search::Outcome;
use misrule_world::{ServerCounts, Traffic};

const UNPREEMPTED: &str = "the service starts threads, but their code is not instrumented for \
    preemption, so races between locks or atomic operations were not tested; see docs/guides/services.md in \
    misrule's manual";

/// How a concern affects the verdict. The worst one decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Severity {
    /// It never changes the verdict.
    Advice,
    /// The campaign missed something. With `--strict`, it cannot pass.
    Gap,
    /// The campaign has checked too little to pass.
    Inconclusive,
    /// The target has failed.
    Failure,
    /// A signal ended the campaign.
    Interrupted,
}

/// One reason for a warning or a verdict.
#[derive(Debug)]
pub(crate) struct Concern {
    pub(crate) severity: Severity,
    /// `None` if another part of the output says it.
    pub(crate) warning: Option<String>,
}

impl Severity {
    /// A concern of this severity for each warning.
    fn of(self, warnings: impl IntoIterator<Item = String>) -> impl Iterator<Item = Concern> {
        warnings.into_iter().map(move |warning| Concern { severity: self, warning: Some(warning) })
    }

    /// A concern without a warning, if the condition holds.
    fn when(self, condition: bool) -> Option<Concern> {
        condition.then_some(Concern { severity: self, warning: None })
    }
}

/// The verdict of a campaign with these concerns.
pub(crate) fn verdict(concerns: &[Concern], is_strict: bool) -> Verdict {
    match concerns.iter().map(|concern| concern.severity).max() {
        Some(Severity::Interrupted) => Verdict::Interrupted,
        Some(Severity::Failure) => Verdict::Fail,
        Some(Severity::Inconclusive) => Verdict::Unknown,
        Some(Severity::Gap) if is_strict => Verdict::Unknown,
        Some(Severity::Gap | Severity::Advice) | None => Verdict::Pass,
    }
}

/// The results of a campaign that its concerns follow from.
pub(crate) struct Evidence<'a> {
    pub(crate) plan: &'a Plan<'a>,
    pub(crate) purpose: Purpose,
    pub(crate) outcome: &'a Outcome,
    pub(crate) saved: &'a [Saved],
    pub(crate) steady: Option<&'a SteadyExecution>,
    pub(crate) unreached: &'a Unreached,
    pub(crate) followed: Option<&'a Followed>,
    pub(crate) traffic: &'a Traffic,
    pub(crate) servers: Option<&'a ServerCounts>,
    pub(crate) writes_files: bool,
    pub(crate) shares_programs_with_base: bool,
    /// The warning about liveness phases without a verdict.
    pub(crate) inconclusive_phases: Option<String>,
    /// The supervisor's reasons why the campaign cannot pass.
    pub(crate) inconclusive_reasons: Vec<String>,
    /// Why the Redis server may lack results.
    pub(crate) missing: Option<String>,
}

impl Evidence<'_> {
    /// All concerns, in the order in which their warnings are printed.
    pub(crate) fn concerns(&self) -> Vec<Concern> {
        let mut all = self.results();
        all.extend(Severity::Gap.of(self.gaps()));
        all.extend(Severity::Advice.of(self.advice()));
        if self.may_pass() {
            all.extend(self.reasons_against_pass());
        }
        all.extend(Severity::Inconclusive.of(self.uncompared()));
        all.extend(Severity::Inconclusive.of(self.unreproduced()));
        all.extend(Severity::Inconclusive.of(self.inconclusive_reasons.clone()));
        // A machine that searches has results of its own. `pull` has only those of the server.
        let of_missing = match self.purpose {
            Purpose::Search => Severity::Advice,
            Purpose::Pull => Severity::Inconclusive,
        };
        all.extend(of_missing.of(self.missing.clone()));
        all
    }

    /// The concerns that need no warning, because the reports and the summary show them.
    fn results(&self) -> Vec<Concern> {
        let steady = self.steady.map(SteadyExecution::verdict);
        let has_missed_goal =
            matches!(goals::wanted(&self.plan.attached, &self.plan.options, self.outcome), Some((_, 0)));
        let all = [
            Severity::Interrupted.when(self.outcome.interrupted),
            Severity::Failure.when(self.has_failed() && self.uncompared().is_none()),
            Severity::Failure.when(steady == Some(Verdict::Fail)),
            Severity::Inconclusive.when(steady == Some(Verdict::Unknown)),
            Severity::Inconclusive.when(has_missed_goal),
            Severity::Inconclusive.when(self.followed.is_some_and(Followed::was_idle)),
        ];
        all.into_iter().flatten().collect()
    }

    /// A long schedule drifts easily, and may run into an old bug on the base before it reaches its own.
    fn uncompared(&self) -> Option<String> {
        let is_unsure = |it: &&Failure| !it.known && !it.minimal && it.base == Some(OnBase::FailsOtherwise);
        let unsure = self.outcome.failures.iter().filter(is_unsure).count();
        let text = "inconclusive: no new failure is minimal, and the base fails in another way on each, so \
            they may be old; give the campaign more time to minimize them";
        (unsure > 0 && unsure == new_failures(self.outcome, self.saved)).then(|| text.to_owned())
    }

    fn unreproduced(&self) -> Option<String> {
        let (_, reading) = self.plan.counterexample().filter(|_| self.may_pass())?;
        goals::following::unreproduced(reading, self.plan.attached.watched()?, &self.outcome.summary.staged)
    }

    fn gaps(&self) -> Vec<String> {
        let summary = &self.outcome.summary;
        let mut gaps = problems::missed(summary, self.plan.search.faults, self.unreached);
        gaps.extend(self.inconclusive_phases.clone());
        gaps.extend(self.followed.into_iter().flat_map(Followed::problems));
        gaps.extend(until::warnings(self.plan, self.saved));
        gaps.extend(problems::never_succeeded(self.all_traffic().into_iter()));
        gaps.extend(self.steady.into_iter().flat_map(SteadyExecution::problems));
        if self.may_pass() {
            gaps.extend(self.outcome.failures.iter().filter_map(untested_excuse));
            gaps.extend(blocked_by_known(self.outcome));
            gaps.extend(self.excused_by_itself());
            gaps.extend(problems::never_drawn(summary, self.plan));
            gaps.extend(problems::never_deferred(summary, self.plan));
            gaps.extend(server_problems::impossible_faults(self.plan));
            gaps.extend(self.servers.into_iter().flat_map(|it| server_problems::unexercised(it, summary)));
        }
        gaps
    }

    fn advice(&self) -> Vec<String> {
        let summary = &self.outcome.summary;
        let mut advice = problems::full_lenses(&self.plan.setup.lenses, summary);
        advice.extend(problems::lost_snapshots(summary));
        if self.may_pass() {
            advice.extend(self.skipped_seeds());
            advice.extend(problems::unchecked(&self.plan.attached));
            advice.extend(problems::lenient_disk(self.plan).filter(|_| self.writes_files));
            let lacks_preemption = summary.tally.service.has_threads && !summary.tally.service.has_preemption;
            advice.extend(lacks_preemption.then(|| UNPREEMPTED.to_owned()));
        }
        advice
    }

    /// A base that starts the programs under test has all their failures.
    fn excused_by_itself(&self) -> Option<String> {
        let text = "the commands of the nodes name no file of the project, so the base has started the \
            same programs, and only a change of misrule.toml was compared; start your own build by a \
            relative path";
        let has_excused = self.outcome.failures.iter().any(Failure::is_on_base);
        (self.shares_programs_with_base && has_excused).then(|| text.to_owned())
    }

    fn skipped_seeds(&self) -> Option<String> {
        let all = self.plan.search.seeds.len() as u64;
        let replayed = self.outcome.summary.seeds.replayed;
        (replayed < all && self.purpose == Purpose::Search).then(|| {
            format!(
                "there was time to replay only {replayed} of the {all} schedules of the coverage corpus; \
                 give the campaign more, or shrink the corpus with `corpus minimize --per-point 1`"
            )
        })
    }

    /// Why the absence of a failure may mean little.
    fn reasons_against_pass(&self) -> Vec<Concern> {
        let summary = &self.outcome.summary;
        let must_talk = problems::is_silence_inconclusive(summary, self.plan.target);
        let of_silence = if must_talk { Severity::Inconclusive } else { Severity::Gap };
        let mut reasons: Vec<Concern> = Severity::Inconclusive.of(self.why_idle()).collect();
        reasons.extend(of_silence.of(problems::silence(summary, self.plan)));
        reasons.extend(Severity::Inconclusive.of(self.followed.and_then(Followed::unchecked)));
        reasons
    }

    /// Why the checkers had too little to check.
    fn why_idle(&self) -> Option<String> {
        let summary = &self.outcome.summary;
        self.servers
            .and_then(|counts| server_problems::stayed_out(counts, summary))
            .or_else(|| problems::decided_nothing(summary, self.plan, &self.all_traffic()))
            .or_else(|| server_problems::unchecked(self.servers?, self.plan))
    }

    fn has_failed(&self) -> bool {
        if self.plan.options.allows_known() {
            new_failures(self.outcome, self.saved) > 0
        } else {
            !self.outcome.failures.is_empty() || !self.saved.is_empty()
        }
    }

    /// A failure or a signal ends a campaign early, and then its gaps say little.
    fn may_pass(&self) -> bool {
        !self.outcome.interrupted && !self.has_failed()
    }

    fn all_traffic(&self) -> Vec<&Traffic> {
        [self.traffic].into_iter().chain(self.steady.map(|steady| &steady.traffic)).collect()
    }
}

/// A failure that ends its process can never be tested, so a warning about it would not help.
fn untested_excuse(failure: &Failure) -> Option<String> {
    let Excuse::Untested(bug) = &failure.excuse else { return None };
    let property = &failure.violation.property;
    (Source::of(&failure.violation) != Some(Source::Process))
        .then(|| format!("the bug {bug} excuses a failure of {property}, but there was no time to test that"))
}

/// An execution ends at its first violation, so a bug that nearly all of them meet hides what comes later.
fn blocked_by_known(outcome: &Outcome) -> Option<String> {
    /// With fewer executions, the share says little.
    const EXECUTIONS_MIN: u64 = 100;
    let all = outcome.summary.executions + outcome.summary.seeds.replayed;
    let failed: u64 = outcome.failures.iter().map(|failure| failure.count).sum();
    (all >= EXECUTIONS_MIN && failed * 100 >= all * 95).then(|| {
        let share = (failed * 100 / all).min(100);
        format!("{share} % of the executions ended in a known failure, so little was tested beyond it")
    })
}

#[cfg(test)]
mod tests {
    use super::Severity::{Advice, Failure, Gap, Inconclusive, Interrupted};
    use super::{Severity, Verdict, verdict};

    #[test]
    fn the_worst_concern_decides_and_strict_changes_only_gaps() {
        let table: [(&[Severity], Verdict, Verdict); 6] = [
            (&[], Verdict::Pass, Verdict::Pass),
            (&[Advice], Verdict::Pass, Verdict::Pass),
            (&[Gap, Advice], Verdict::Pass, Verdict::Unknown),
            (&[Gap, Inconclusive], Verdict::Unknown, Verdict::Unknown),
            (&[Failure, Inconclusive], Verdict::Fail, Verdict::Fail),
            (&[Failure, Interrupted], Verdict::Interrupted, Verdict::Interrupted),
        ];
        for (severities, usual, strict) in table {
            let concerns: Vec<_> = severities.iter().filter_map(|severity| severity.when(true)).collect();
            assert_eq!(verdict(&concerns, false), usual, "{severities:?}");
            assert_eq!(verdict(&concerns, true), strict, "{severities:?}");
        }
    }
}
