//! The rules that turn a round of the liveness phase into a verdict.
//!
//! [`judge`] sees nothing but its arguments. The caller gathers the facts, and carries out the verdict.

#[cfg(test)]
mod tests;

use crate::doubt::Doubt;
use std::time::Duration;

/// Nodes get this many times `patience` to serve.
pub(crate) const OUTAGE_PATIENCE: u32 = 5;
/// A replica that may only lag gets this many times `patience`, which is a quarter of an hour by default.
/// Some servers shun a peer for ten minutes after an error.
const LAG_PATIENCE: u32 = 45;
/// That wait ends early after this many system calls, or about ten CPU seconds.
const LAG_WORK_MAX: u64 = 200_000;

/// What a round has shown.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Round {
    /// A node serves, but lacks acknowledged data.
    Lacks(Lag),
    EnoughServe,
    /// Some nodes serve, but too few.
    TooFewServe,
    NoneServes,
    /// Enough nodes have served, and this round has asked them to write.
    Writes,
    /// Data seemed lost, and this round has written and read to [test the pointer](Verdict::TestPointer).
    TestsPointer,
}

/// How a node has lacked data.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lag {
    pub(crate) source: Source,
    /// The time and the cluster's system calls since a node first lacked any.
    pub(crate) waited: Duration,
    pub(crate) work: u64,
    /// For how long the node has got none of the data.
    pub(crate) unchanged: Duration,
}

/// Where missing data could still come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// Another node had all data at its last read, so this one may only lag until some timeout of its own.
    Known,
    /// A node does not answer, and may have it.
    Possible,
    None,
}

/// What else a verdict depends on.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Facts {
    pub(crate) patience: Duration,
    /// Whether no wait lasts longer than that, as for a candidate of the minimizer.
    pub(crate) is_hurried: bool,
    /// The time since the first round with the same purpose.
    pub(crate) passed: Duration,
    /// For how long too few nodes have served.
    pub(crate) outage: Duration,

    /// Whether some node's disk has failed, or may hold wrong data.
    pub(crate) has_bad_disk: bool,
    /// Whether an operator that is not `harmless` has run.
    pub(crate) has_been_operated: bool,
    /// Whether a server has exited as `may-exit` allows.
    pub(crate) has_had_allowed_exit: bool,

    /// Whether all nodes take part in the phase, and whether clients ask all of them.
    pub(crate) is_whole: bool,
    pub(crate) asks_all: bool,
    /// Whether enough nodes served in step 0.
    pub(crate) served_at_start: bool,
    /// Whether a node has lacked data in this phase.
    pub(crate) has_lacked: bool,

    /// Whether the workload has an operation that writes.
    pub(crate) can_write: bool,
    /// Whether a write has succeeded in this phase, and whether any has in the execution.
    pub(crate) has_written: bool,
    pub(crate) has_ever_written: bool,
    /// Whether reads take their value from a part of the reply in which they have never found one.
    pub(crate) is_pointer_unproven: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// Another round follows.
    Again,
    /// Another round follows, after at least this long.
    AgainAfter(Duration),
    /// Rounds of writes follow.
    Write,
    /// Data seems lost. A new write and more reads tell whether the server or the read's `value` is wrong.
    TestPointer,
    Pass,
    /// `recovers-after-heal` fails.
    Stall,
    /// `writes-survive` fails.
    Loss,
    /// The read's `value` finds nothing even after a write, which is an error of that setting.
    WrongPointer,
    Inconclusive(Doubt),
}

pub(crate) fn judge(round: Round, facts: &Facts) -> Verdict {
    debug_assert!(facts.is_whole || !facts.asks_all, "clients ask only nodes that take part");
    debug_assert!(facts.has_ever_written || !facts.has_written, "the phase is a part of the execution");
    match round {
        Round::Lacks(lag) => with_lack(lag, facts),
        // The only node that takes writes may be outside the phase.
        Round::EnoughServe if facts.has_written || !facts.is_whole || !facts.can_write => Verdict::Pass,
        Round::EnoughServe => Verdict::Write,
        Round::TooFewServe => with_too_few(facts),
        Round::NoneServes => once(facts.outage, facts.outage_max(), with_none(facts)),
        Round::Writes => after_writes(facts),
        Round::TestsPointer if !facts.is_pointer_unproven => Verdict::Loss,
        Round::TestsPointer if facts.has_written => once(facts.passed, facts.patience, Verdict::WrongPointer),
        Round::TestsPointer => once(facts.passed, facts.patience, Verdict::Inconclusive(Doubt::NoValue)),
    }
}

impl Facts {
    fn outage_max(&self) -> Duration {
        if self.is_hurried { self.patience } else { OUTAGE_PATIENCE * self.patience }
    }

    /// Whether a node may be out of service on purpose.
    fn may_have_withdrawn_node(&self) -> bool {
        self.has_been_operated || self.has_had_allowed_exit
    }
}

/// The verdict, once the time has reached its limit.
fn once(time: Duration, limit: Duration, verdict: Verdict) -> Verdict {
    if time >= limit { verdict } else { Verdict::Again }
}

/// Nothing excuses a node that serves without some data. It can only get more time.
fn with_lack(lag: Lag, facts: &Facts) -> Verdict {
    let limit = match lag.source {
        Source::None => Duration::ZERO,
        Source::Known if lag.work <= LAG_WORK_MAX && !facts.is_hurried => LAG_PATIENCE * facts.patience,
        Source::Known | Source::Possible => facts.outage_max(),
    };
    let left = limit.saturating_sub(lag.waited);
    if !left.is_zero() {
        // Reads cost more than idle time, so they get rarer.
        Verdict::AgainAfter(left.min(lag.waited.saturating_sub(facts.patience) / 4))
    } else if lag.unchanged.is_zero() {
        // A node that still gets data has not shown that it has lost any.
        once(facts.passed, facts.outage_max(), Verdict::Inconclusive(Doubt::CatchesUp))
    } else if facts.is_pointer_unproven {
        once(lag.unchanged, facts.patience, Verdict::TestPointer)
    } else {
        once(lag.unchanged, facts.patience, Verdict::Loss)
    }
}

fn with_too_few(facts: &Facts) -> Verdict {
    let doubt = if facts.may_have_withdrawn_node() {
        Doubt::Operated
    } else if facts.has_bad_disk || !facts.is_whole {
        Doubt::TooFewExcused
    } else if facts.served_at_start {
        return once(facts.outage, facts.outage_max(), Verdict::Stall);
    } else {
        // It may be normal that only a leader serves.
        Doubt::TooFew
    };
    once(facts.outage, facts.patience, Verdict::Inconclusive(doubt))
}

fn with_none(facts: &Facts) -> Verdict {
    // An operator may take all nodes out of service, but an allowed exit concerns only its own node.
    let may_be_meant = facts.has_been_operated || facts.has_had_allowed_exit && !facts.asks_all;
    // A server may refuse to serve from a disk that has failed.
    if facts.has_lacked || facts.has_bad_disk {
        Verdict::Inconclusive(Doubt::NoneServes)
    } else if may_be_meant {
        Verdict::Inconclusive(Doubt::Operated)
    } else {
        Verdict::Stall
    }
}

fn after_writes(facts: &Facts) -> Verdict {
    let doubt = if facts.has_written {
        return Verdict::Pass;
    } else if !facts.has_ever_written {
        // The request may be wrong.
        Doubt::NoWrite
    } else if facts.may_have_withdrawn_node() {
        Doubt::Operated
    } else if facts.has_bad_disk {
        Doubt::NoWrite
    } else {
        return once(facts.passed, facts.outage_max(), Verdict::Stall);
    };
    once(facts.passed, facts.patience, Verdict::Inconclusive(doubt))
}
