//! Gives the servers' own timers their turn before the liveness phase blames them for missing data or
//! progress.
//!
//! First some minutes pass as usual, in which most leases expire. But a job queue may hand a task to another
//! worker only after an hour. Simulating that hour would cost minutes, so all clocks then skip ahead, as if
//! the whole cluster were suspended. No role has agreed to that fault. So a skip can clear the servers, but
//! nothing that goes wrong after one is blamed on them.
//!
//! [`Overtime`] sees nothing but its arguments. The caller gathers the facts, and carries out each step and
//! the verdict.

#[cfg(test)]
mod tests;

use crate::doubt::Doubt;
use misrule_world::Direction;
use std::time::Duration;

/// This long passes before the first skip, unless that takes more system calls than these. A skip could end
/// the lease of a job that has just begun again, and so lose what was only late.
const BEFORE_SKIPS: (Duration, u64) = (Duration::from_mins(3), 40_000);
/// The first skips double, from 2 to 2,048 seconds, so that a short timer expires before a long one.
const DOUBLINGS: u32 = 11;
/// Skips of a minute follow. A periodic task fires once in each, and may look for expired work only at every
/// tenth turn.
const TURNS: u32 = 12;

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
    skips: u32,
    /// After the last skip, time passes as usual until then.
    ends: Option<Duration>,
    /// Whether one more skip has followed that time, up to the keepalives of half-open connections.
    has_reached_keepalives: bool,
}

fn skip_number(number: u32) -> Option<Duration> {
    let seconds = if number < DOUBLINGS { 2 << number } else { 60 };
    (number < DOUBLINGS + TURNS).then_some(Duration::from_secs(seconds))
}

impl Overtime {
    pub(crate) fn has_begun(&self) -> bool {
        self.suspended.is_some()
    }

    pub(crate) fn settle(&mut self) {
        self.is_settled = self.has_begun();
    }

    /// Puts a verdict off. A later loss replaces an earlier one, since it names the data that is still
    /// missing.
    pub(crate) fn suspend(&mut self, missing: Missing, verdict: Direction) {
        if self.interim == Interim::Running {
            self.interim = Interim::Failed;
        }
        match (self.suspended.as_ref().map(|(earlier, _)| *earlier), missing) {
            _ if self.is_settled => {}
            (Some(_), Missing::Progress) => {}
            // The nodes serve again, and a skip may have made their data expire.
            (Some(Missing::Progress), _) => self.is_settled = true,
            _ => self.suspended = Some((missing, verdict)),
        }
    }

    fn is_before_skips(&mut self, facts: Facts) -> bool {
        let (time, work) = *self.begun.get_or_insert((facts.now, facts.work));
        facts.now < time + BEFORE_SKIPS.0 && facts.work < work + BEFORE_SKIPS.1
    }

    /// Like [`next`](Self::next), for checks that are too costly to run after each step. `None` also once
    /// before the first skip, and before the skip to keepalives.
    pub(crate) fn next_between_checks(&mut self, facts: Facts) -> Option<Step> {
        if self.has_begun()
            && self.skips == 0
            && self.interim != Interim::Failed
            && !self.is_before_skips(facts)
        {
            self.interim = Interim::Running;
            return None;
        }
        self.next_for_timers(facts)
    }

    /// The step after a check that has failed, or `None` once the overtime is over. `keepalives` is the time
    /// until keepalives have reset the half-open connections, if the servers may wait for that.
    pub(crate) fn next(&mut self, facts: Facts, keepalives: Option<Duration>) -> Option<Step> {
        self.next_for_timers(facts).or_else(|| self.skip_to_keepalives(keepalives?))
    }

    fn next_for_timers(&mut self, facts: Facts) -> Option<Step> {
        if self.is_settled || !self.has_begun() {
            return None;
        }
        if self.is_before_skips(facts) {
            return Some(Step::BeforeSkips);
        }
        if matches!(self.suspended, Some((Missing::Agreement, _))) {
            return None;
        }
        if let Some(skip) = skip_number(self.skips) {
            self.skips += 1;
            return Some(Step::Skip(skip));
        }
        (facts.now < *self.ends.get_or_insert(facts.now + facts.patience)).then_some(Step::AfterSkips)
    }

    /// A keepalive is one of the program's own timers, but by default it fires later than all other skips.
    fn skip_to_keepalives(&mut self, skip: Duration) -> Option<Step> {
        if self.is_settled || self.has_reached_keepalives {
            return None;
        }
        self.has_reached_keepalives = true;
        self.ends = None;
        Some(Step::Skip(skip))
    }

    /// Judges a phase that ends now, with the execution's first `doubt`. `None` if no verdict was put off.
    pub(crate) fn conclude(&self, has_progressed: bool, doubt: Option<Doubt>) -> Option<Conclusion> {
        let (missing, suspended) = self.suspended.as_ref()?;
        let may_have_come = matches!(doubt, Some(Doubt::CatchesUp | Doubt::FinalRequests));
        let late = if self.has_reached_keepalives { Doubt::HalfOpen } else { Doubt::Late };
        Some(match missing {
            Missing::Data if has_progressed && !self.has_reached_keepalives => Conclusion::Pass,
            Missing::Agreement if has_progressed => Conclusion::Inconclusive(Doubt::AgreesLate),
            _ if has_progressed || self.is_settled || may_have_come => Conclusion::Inconclusive(late),
            _ => Conclusion::Upheld(suspended.clone()),
        })
    }
}
