//! Gives the servers' own timers their turn before the liveness phase blames them for missing data or
//! progress.
//!
//! First some minutes pass as usual, in which most leases expire. But a job queue may hand a task to another
//! worker only after an hour. Simulating that hour would cost minutes, so all clocks then skip ahead, as if
//! the whole cluster were suspended. No role has agreed to that fault. So a skip can clear the servers, but
//! nothing that goes wrong after one is blamed on them.
//!
//! The skips come in [stages](Stage), each longer than the last and followed by a check. Data may expire in a
//! long skip, so one that is too long would hide what a shorter one brings.
//!
//! [`Overtime`] sees nothing but its arguments. The caller gathers the facts, and carries out each step and
//! the verdict.

#[cfg(test)]
mod tests;

use crate::doubt::Doubt;
use crate::execution::Execution;
use crate::half_open;
use misrule_world::Direction;
use std::collections::VecDeque;
use std::time::Duration;

/// This long passes before the first skip, unless that takes more system calls than these. A skip could end
/// the lease of a job that has just begun again, and so lose what was only late.
const BEFORE_SKIPS: (Duration, u64) = (Duration::from_mins(3), 40_000);
/// The first skips double, from 2 to 2,048 seconds, so that a short timer expires before a long one.
const DOUBLINGS: u32 = 11;
/// Skips of a minute follow. A periodic task fires once in each, and may look for expired work only at every
/// tenth turn.
const TURNS: usize = 12;
/// Further doublings, to 36 hours in all. A program need not set a timer for a time that it has stored, such
/// as the end of a lock. Job queues keep their locks for up to a day.
const LONG_DOUBLINGS: u32 = 5;
/// A nearer timer gets no skip of its own. It is mostly periodic, and has had its turns.
const LONG_TIMER: Duration = Duration::from_hours(1);
/// No long skips follow if the short ones have taken more system calls than these. Such a cluster makes up
/// for each tick that it has missed, and would need minutes of CPU time.
const SKIPS_WORK_MAX: u64 = 200_000;

/// How far the skips have come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    #[default]
    Unskipped,
    /// They add up to 80 minutes.
    Minutes,
    /// One has reached the keepalives of half-open connections.
    Keepalives,
    /// They pass the times that programs may have stored.
    Hours,
    /// One has reached the last timer that a program has set.
    LastTimer,
}

/// The times until the cluster's own timers expire.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timers {
    /// Until keepalives have reset the half-open connections.
    pub(crate) keepalives: Option<Duration>,
    /// Until the last of the servers' [long timers](LONG_TIMER).
    pub(crate) last: Option<Duration>,
}

impl Timers {
    pub(crate) fn of(execution: &Execution) -> Self {
        let set = execution.records.iter().filter_map(|record| record.last_due);
        let last = set.map(|due| due.saturating_sub(execution.now)).filter(|it| *it >= LONG_TIMER).max();
        Self { keepalives: half_open::until_keepalives(execution), last }
    }
}

/// What the servers owe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Missing {
    Data,
    /// A `pending` property of replicas. It gets no skips, which could make the data in which they differ
    /// expire, or make one of them copy its peer anew.
    Agreement,
    Progress,
}

/// Where the execution stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts {
    pub(crate) now: Duration,
    /// How many system calls the cluster has made.
    pub(crate) work: u64,
    pub(crate) patience: Duration,
}

/// How time passes next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Ten seconds pass as usual.
    BeforeSkips,
    /// All clocks skip this far ahead.
    Skip(Duration),
    /// Three seconds pass as usual.
    AfterSkips,
}

/// What becomes of the verdict that was put off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Conclusion {
    Upheld(Direction),
    Pass,
    Inconclusive(Doubt),
}

/// The run of the user's checks that comes just before the first skip.
#[derive(Default, PartialEq, Eq)]
enum Interim {
    #[default]
    Due,
    Running,
    Failed,
}

#[derive(Default)]
pub(crate) struct Overtime {
    /// The verdict that waits for the end of the overtime.
    suspended: Option<(Missing, Direction)>,
    /// Whether what was missing has come.
    is_settled: bool,
    /// The time and the cluster's system calls when it began.
    begun: Option<(Duration, u64)>,
    interim: Interim,
    stage: Stage,
    /// The skips that this stage has yet to make.
    left: VecDeque<Duration>,
    /// After the last skip, time passes as usual until then.
    ends: Option<Duration>,
}

/// The skip that has doubled this often.
fn doubled(times: u32) -> Duration {
    Duration::from_secs(2 << times)
}

fn with_turns(skips: impl IntoIterator<Item = Duration>) -> VecDeque<Duration> {
    skips.into_iter().chain([Duration::from_mins(1); TURNS]).collect()
}

impl Overtime {
    pub(crate) fn has_begun(&self) -> bool {
        self.suspended.is_some()
    }

    /// Whether the short skips have left the verdict standing, and long ones have followed.
    pub(crate) fn has_skipped_hours(&self) -> bool {
        self.stage >= Stage::Hours
    }

    pub(crate) fn settle(&mut self) {
        self.is_settled = self.has_begun();
    }

    /// Puts a verdict off. A later loss replaces an earlier one, since it names the data that is still
    /// missing, unless that may have expired.
    pub(crate) fn suspend(&mut self, missing: Missing, verdict: Direction) {
        if self.interim == Interim::Running {
            self.interim = Interim::Failed;
        }
        match (self.suspended.as_ref().map(|(earlier, _)| *earlier), missing) {
            _ if self.is_settled => {}
            (Some(_), Missing::Progress) => {}
            // The nodes serve again, and a skip may have made their data expire.
            (Some(Missing::Progress), _) => self.is_settled = true,
            _ if self.has_skipped_hours() => {}
            _ => self.suspended = Some((missing, verdict)),
        }
    }

    fn is_before_skips(&mut self, facts: Facts) -> bool {
        let (time, work) = *self.begun.get_or_insert((facts.now, facts.work));
        facts.now < time + BEFORE_SKIPS.0 && facts.work < work + BEFORE_SKIPS.1
    }

    /// Like [`next`](Self::next), for checks that are too costly to run after each step. `None` also once
    /// before the first skip, and before each later stage.
    pub(crate) fn next_between_checks(&mut self, facts: Facts) -> Option<Step> {
        if self.has_begun()
            && self.stage == Stage::Unskipped
            && self.interim != Interim::Failed
            && !self.is_before_skips(facts)
        {
            self.interim = Interim::Running;
            return None;
        }
        self.next_of_stage(facts)
    }

    /// The step after a check that has failed, or `None` once the overtime is over. `timers` is `None` if the
    /// servers may not wait for hours.
    pub(crate) fn next(&mut self, facts: Facts, timers: Option<Timers>) -> Option<Step> {
        self.next_of_stage(facts).or_else(|| {
            (self.stage, self.left) = self.later_stage(facts, timers?)?;
            self.ends = None;
            self.next_of_stage(facts)
        })
    }

    fn next_of_stage(&mut self, facts: Facts) -> Option<Step> {
        if self.is_settled || !self.has_begun() {
            return None;
        }
        if self.is_before_skips(facts) {
            return Some(Step::BeforeSkips);
        }
        if matches!(self.suspended, Some((Missing::Agreement, _))) {
            return None;
        }
        if self.stage == Stage::Unskipped {
            self.stage = Stage::Minutes;
            self.left = with_turns((0..DOUBLINGS).map(doubled));
        }
        if let Some(skip) = self.left.pop_front() {
            return Some(Step::Skip(skip));
        }
        (facts.now < *self.ends.get_or_insert(facts.now + facts.patience)).then_some(Step::AfterSkips)
    }

    /// The stage after one that has ended, and its skips.
    fn later_stage(&self, facts: Facts, timers: Timers) -> Option<(Stage, VecDeque<Duration>)> {
        let is_cheap = facts.work < self.begun?.1 + BEFORE_SKIPS.1 + SKIPS_WORK_MAX;
        match self.stage {
            _ if self.is_settled => None,
            Stage::Minutes if let Some(skip) = timers.keepalives => Some((Stage::Keepalives, [skip].into())),
            Stage::Minutes | Stage::Keepalives if is_cheap => {
                Some((Stage::Hours, with_turns((DOUBLINGS..DOUBLINGS + LONG_DOUBLINGS).map(doubled))))
            }
            Stage::Hours => Some((Stage::LastTimer, with_turns([timers.last?]))),
            _ => None,
        }
    }

    /// Judges a phase that ends now, with the execution's first `doubt`. `None` if no verdict was put off.
    pub(crate) fn conclude(&self, has_progressed: bool, doubt: Option<Doubt>) -> Option<Conclusion> {
        let (missing, suspended) = self.suspended.as_ref()?;
        // After a day, sessions and certificates may have expired.
        let may_have_come =
            matches!(doubt, Some(Doubt::CatchesUp | Doubt::FinalRequests)) && !self.has_skipped_hours();
        let late = if self.stage == Stage::Keepalives { Doubt::HalfOpen } else { Doubt::Late };
        Some(match missing {
            Missing::Data if has_progressed && self.stage != Stage::Keepalives => Conclusion::Pass,
            Missing::Agreement if has_progressed => Conclusion::Inconclusive(Doubt::AgreesLate),
            _ if has_progressed || self.is_settled || may_have_come => Conclusion::Inconclusive(late),
            _ => Conclusion::Upheld(suspended.clone()),
        })
    }
}
