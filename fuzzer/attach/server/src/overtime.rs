//! Gives the servers' own timers their turn before the liveness phase blames them for missing data or
//! progress.
//!
//! First some minutes pass as usual, in which most leases expire. But a job queue may hand a task to another
//! worker only after an hour. Simulating that hour would cost minutes, so all clocks then skip ahead, as if
//! the whole cluster were suspended. No role has agreed to that fault. So a skip can clear the servers, but
//! nothing that goes wrong after one is blamed on them.

use crate::config::Config;
use crate::doubt::Doubt;
use crate::execution::Execution;
use crate::half_open;
use crate::waits::{TEN_SECONDS, THREE_SECONDS};
use misrule_engine::haste;
use misrule_world::{Cluster, Direction, cancel};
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

    fn is_before_skips(&mut self, execution: &Execution) -> bool {
        let (time, work) = *self.begun.get_or_insert((execution.now, execution.work));
        execution.now < time + BEFORE_SKIPS.0 && execution.work < work + BEFORE_SKIPS.1
    }

    /// Like [`next`](Self::next), for checks that are too costly to run after each step. `None` also once
    /// before the first skip, and before the skip to keepalives.
    pub(crate) fn next_between_checks(
        &mut self,
        patience: Duration,
        execution: &mut Execution,
    ) -> Option<u8> {
        if self.has_begun()
            && self.skips == 0
            && self.interim != Interim::Failed
            && !self.is_before_skips(execution)
        {
            self.interim = Interim::Running;
            return None;
        }
        self.next_for_timers(patience, execution)
    }

    /// The timer of the step after a check that has failed. This arranges its skip. `None` once the overtime
    /// is over.
    pub(crate) fn next(&mut self, config: &Config, execution: &mut Execution) -> Option<u8> {
        self.next_for_timers(config.patience, execution)
            .or_else(|| self.next_for_keepalives(config, execution))
    }

    fn next_for_timers(&mut self, patience: Duration, execution: &mut Execution) -> Option<u8> {
        if self.is_settled || !self.has_begun() {
            return None;
        }
        if self.is_before_skips(execution) {
            return Some(TEN_SECONDS);
        }
        if matches!(self.suspended, Some((Missing::Agreement, _))) {
            return None;
        }
        if let Some(skip) = skip_number(self.skips) {
            self.skips += 1;
            execution.skip = Some(skip);
            return Some(Cluster::SECOND);
        }
        (execution.now < *self.ends.get_or_insert(execution.now + patience)).then_some(THREE_SECONDS)
    }

    /// A keepalive is one of the program's own timers, but by default it fires later than all other skips.
    /// Replicas exist to outlast the power loss of a peer, so two hours without service are their failure.
    fn next_for_keepalives(&mut self, config: &Config, execution: &mut Execution) -> Option<u8> {
        if config.has_only_replicas() || self.is_settled || self.has_reached_keepalives {
            return None;
        }
        execution.skip = Some(half_open::until_keepalives(execution)?);
        self.has_reached_keepalives = true;
        self.ends = None;
        Some(Cluster::SECOND)
    }

    /// Call it once when the phase has its verdict.
    pub(crate) fn end(&self, execution: &mut Execution) {
        execution.server_counts.overtimes_ended += u64::from(self.has_begun() && !cancel::requested());
    }

    /// The verdict of a phase that would end like this.
    pub(crate) fn conclude(&self, end: Direction, execution: &mut Execution) -> Direction {
        let Some((missing, suspended)) = &self.suspended else { return end };
        let may_have_come = matches!(execution.excuses.doubt, Some(Doubt::CatchesUp | Doubt::FinalRequests));
        if matches!(end, Direction::Step(_) | Direction::Request { .. }) {
            return end;
        }
        self.end(execution);
        let late = if self.has_reached_keepalives { Doubt::HalfOpen } else { Doubt::Late };
        let cleared = match end {
            _ if let Some(doubt) = execution.excuses.unwatched => execution.give_up(doubt),
            Direction::Progressed => match missing {
                Missing::Data if !self.has_reached_keepalives => end,
                Missing::Agreement => execution.give_up(Doubt::AgreesLate),
                Missing::Data | Missing::Progress => execution.give_up(late),
            },
            _ if self.is_settled || may_have_come => execution.give_up(late),
            _ => return suspended.clone(),
        };
        haste::note_withdrawn();
        cleared
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, skip_number};

    #[test]
    fn the_skips_pass_an_hour_and_end_before_the_keepalives_of_tcp() {
        let all: Duration = (0..).map_while(skip_number).sum();
        assert_eq!(all.as_secs() / 60, 80);
    }
}
