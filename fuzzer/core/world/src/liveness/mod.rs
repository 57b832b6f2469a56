//! Recovery, which the manual calls the liveness phase: the progress that a target must make once faults
//! stop.
//!
//! A schedule may end in [`Choice::Recover`]. A set of nodes, the *core*, then restarts and reconnects. All
//! other nodes are frozen, and no more faults happen. The engine steps the core fairly until it has made
//! progress. This follows the liveness mode of `TigerBeetle`'s simulator (`src/vopr.zig`).

pub(crate) mod eventually;

use crate::adapter::system::System;
use crate::report::Violation;
use crate::schedule::choice::Choice;
use crate::schedule::choice::core::Core;
use crate::state::enabled::Enabled;
use crate::state::links::Messages;
use crate::support::bit_set::bits;
use misrule_models::NodeId;

/// Rounds from setting a timer to firing it, unless a policy says otherwise.
const TIMER_ROUNDS: u32 = 8;

/// A recovery policy: the progress that a target promises once faults have stopped, and its limits.
///
/// A recovery counts time in rounds. A round delivers every message that waits at its start, so it is the
/// longest delay of a message. Timers count rounds too: if a timeout fired as often as a heartbeat, no node
/// could stay leader.
///
/// Above [`SMALL_CLUSTER`](Self::SMALL_CLUSTER) nodes, `steps_max` and the share of recoveries grow with the
/// cluster. So do `rounds_max`, `waiting_max` and `disk_bytes_max`, if they have their defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// How many nodes may stay down forever while the others still have to make progress.
    pub may_stay_down: u8,
    /// Bit set of the nodes that every core must include, such as the single coordinator of a protocol.
    pub needed: u32,
    /// The operation that clients keep asking for, as an index into the vocabulary's operations.
    pub operation: Option<u8>,
    /// For each timer of the vocabulary, the fewest rounds from setting it to firing it. It may take up to
    /// twice as long, so that nodes do not tie forever, and grows by this value with every 16 firings. 0 or a
    /// missing entry means 8. A timeout must be longer than what it waits for, and a round trip takes two
    /// rounds.
    pub timers: Vec<u32>,
    /// Bit set of the timers that start over when a node sets them again, such as an election timeout that
    /// each heartbeat puts off. Setting another timer again has no effect.
    pub restarting: u32,
    /// The core must make progress within this many rounds. After more than 100 requests, each further one
    /// adds four rounds for catching up.
    pub rounds_max: u32,
    /// The step limit of the check; it grows in proportion to the rounds. Reaching it is a stall only if the
    /// core is not [advancing](Recovers::remaining) and makes no progress in eight times as many steps
    /// either.
    pub steps_max: u32,
    /// Once the backlog is delivered, at most this many messages may wait at the end of a round.
    pub waiting_max: u32,
    /// The number of rounds without requests that follow the progress.
    pub quiet_rounds: u32,
    /// In the quiet rounds all disks of the core together may grow by at most this many bytes.
    pub disk_bytes_max: u64,
    /// Ordinary steps per recovery step, in a campaign that samples recoveries. With 0, each execution ends
    /// in one. That suits systems that promise nothing but progress.
    pub sampled: u32,
}

impl Default for Recovery {
    /// Every node must come back; progress within 400 rounds and 40,000 steps; at most 1,000 messages wait;
    /// 16 quiet rounds with 64 KiB; 16 ordinary steps per recovery step.
    fn default() -> Self {
        Self {
            may_stay_down: 0,
            needed: 0,
            operation: None,
            timers: Vec::new(),
            restarting: 0,
            rounds_max: 400,
            steps_max: 40_000,
            waiting_max: 1_000,
            quiet_rounds: 16,
            disk_bytes_max: 1 << 16,
            sampled: 16,
        }
    }
}

impl Recovery {
    /// A timer's timeout grows by its base value each time it has fired this often. Partially synchronous
    /// protocols need timeouts that outgrow every delay (Dwork, Lynch and Stockmeyer 1988, section 4).
    pub const FIRED_TO_GROW: u32 = 16;

    /// The default limits suit clusters of up to this many nodes.
    pub const SMALL_CLUSTER: NodeId = 7;

    /// A policy in which any majority of `nodes` must make progress, while clients ask for the first
    /// operation of the vocabulary.
    ///
    /// It allows 2,000 rounds. With some nodes down, only one node may be able to win an election, and it
    /// loses whenever another node times out first.
    pub fn of_majority(nodes: NodeId) -> Self {
        let may_stay_down = nodes.saturating_sub(1) / 2;
        Self { may_stay_down, operation: Some(0), rounds_max: 2_000, ..Self::default() }
    }

    /// The fewest rounds from setting a timer to firing it.
    pub fn timer_rounds(&self, timer: u8) -> u32 {
        self.timers.get(usize::from(timer)).copied().filter(|rounds| *rounds > 0).unwrap_or(TIMER_ROUNDS)
    }

    /// Why this core need not make progress in a world of `nodes` nodes. `None` if it must.
    pub fn refusal(&self, core: u32, nodes: NodeId) -> Option<String> {
        let missing = self.needed & !core;
        let away = u32::from(nodes).saturating_sub(Core(core).members(nodes).count_ones());
        if missing != 0 {
            return Some(format!("the core {} lacks n{}", Core(core), Core(missing)));
        }
        if core == 0 || away > u32::from(self.may_stay_down) {
            let may = self.may_stay_down;
            let core = Core(core);
            return Some(format!("the core {core} leaves out {away} nodes, and at most {may} may stay away"));
        }
        None
    }
}

/// A recovery as a checker sees it between two rounds.
pub struct Recovering<'a, S: System> {
    /// The system.
    pub system: &'a S,
    /// Bit set of the nodes that must make progress, among the first 32. [`members`](Self::members) has all.
    pub core: u32,
    /// The first fresh argument of the recovery. Requests with this one or a higher one were made after it
    /// began.
    pub fresh: u32,
    /// The views of all nodes.
    pub views: &'a [S::View],
    /// All waiting messages.
    pub links: Messages<'a, S::Message>,
    pub(crate) enabled: &'a Enabled,
}

impl<'a, S: System> Recovering<'a, S> {
    /// Bit set of the nodes that must make progress, in a cluster of any size.
    pub fn members(&self) -> u64 {
        Core(self.core).members(self.views.len() as NodeId)
    }

    /// The views of the core.
    pub fn core_views(&self) -> impl Iterator<Item = &'a S::View> {
        bits(self.members()).filter_map(|node| self.views.get(usize::from(node)))
    }
}

/// The progress that a protocol promises once faults stop. [`Checker::after`](crate::Checker::after) sees the
/// step with [`Choice::Recover`] like any other, so a checker can note the state at that point.
pub trait Recovers<S: System> {
    /// Which cores must make progress, and within which limits.
    fn policy(&self) -> Recovery;

    /// Whether the core has made progress since the recovery began.
    fn progressed(&self, now: &Recovering<'_, S>) -> bool;

    /// What `node` waits for, in a few words, for the report of a stall.
    fn waits_for(&self, now: &Recovering<'_, S>, node: NodeId) -> String;

    /// How much work is left until [`progressed`](Self::progressed), such as the entries that nodes have yet
    /// to commit. A check that reaches a limit while this number still falls is inconclusive. Count down to a
    /// fixed goal, so that a livelock cannot lower it forever.
    ///
    /// With `None`, misrule tells a slow core from a stalled one by running it longer, and by whether the
    /// text of [`waits_for`](Self::waits_for) still changes.
    fn remaining(&self, _now: &Recovering<'_, S>) -> Option<u64> {
        None
    }

    /// Whether the nodes compensate for [growing timeouts](Recovery::timers) by letting more time pass each
    /// time that a timer fires. If not, misrule retries with timeouts that do not grow before it reports a
    /// stall.
    fn keeps_pace(&self) -> bool {
        false
    }

    /// An operation with [keys](crate::Argument::Keyed) that changes nothing. Once the core has made
    /// progress, clients send it for each key, before a write can hide that the key was lost.
    fn final_read(&self) -> Option<u8> {
        None
    }

    /// Whether `node` has given up by itself, as after a disk fault, and wants to be started again.
    /// The recovery does that, as an operator would.
    fn stopped(&self, _now: &Recovering<'_, S>, _node: NodeId) -> bool {
        false
    }

    /// Whether `node` must answer this operation. Once the core has made progress, clients send each
    /// operation to each of its nodes.
    fn duty(&self, _now: &Recovering<'_, S>, _operation: u8, _node: NodeId) -> Duty {
        Duty::Usual
    }

    /// Whether the system must carry out this operator request now, and has not done so yet. Such requests,
    /// like a leader transfer, get no answer. After the clients' requests, misrule picks an argument for
    /// which this is true for each operation, and sends the request to the nodes in turn until it is false.
    fn owes(&self, _now: &Recovering<'_, S>, _operation: u8, _argument: u32) -> bool {
        false
    }

    /// Chooses the next step of the recovery. Override it for a system that keeps its own time, such as a
    /// process, because rounds mean nothing to nodes that count seconds. misrule calls it after each step,
    /// until it ends the recovery. With `None`, misrule runs rounds.
    fn direct(&self, _now: &Recovering<'_, S>, _enabled: &Enabled) -> Option<Direction> {
        None
    }
}

/// Whether a node must answer a client's request after faults have stopped. A refusal counts as an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Duty {
    /// The node need not answer. The operation may block forever, like taking a lock that is held.
    None,
    /// Some node must answer a client that tries them all. This node must answer if it carries out the
    /// [policy's operation](Recovery::operation). So a follower may ignore all clients, but it may not serve
    /// writes and ignore reads.
    Usual,
    /// This node must answer.
    Answer,
    /// Like [`Usual`](Self::Usual), but the node has ended its latest call with an error that leaves the
    /// outcome unknown. The call is still open, and counts as refused.
    Erred,
}

/// What comes next in a recovery that a checker [directs](Recovers::direct).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Direction {
    /// This choice, which must be enabled.
    Step(Choice),
    /// A request of a client that is free. misrule draws the argument.
    Request {
        /// The node to ask.
        node: NodeId,
        /// An index into the vocabulary's operations.
        operation: u8,
        /// The client.
        client: u8,
    },
    /// The end: the core has made progress.
    Progressed,
    /// The end: the core has stalled. The text says for how long, as in `12 s`.
    Stalled(String),
    /// Like [`Stalled`](Self::Stalled), where the nodes have left evidence.
    #[doc(hidden)]
    StalledBy {
        /// For how long.
        time: String,
        /// The detail of the violation.
        detail: String,
        /// The end of its message.
        remark: String,
    },
    /// The end: another property is broken.
    Failed(Violation),
    /// The end: neither a pass nor a failure.
    Inconclusive,
}

/// The state of a recovery after a round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Standing {
    /// Whether the core has made progress.
    pub progressed: bool,
    /// Bit set of the core's nodes that have given up by themselves, among the first 32.
    pub stopped: u32,
    /// Messages lost because a link was full, since the recovery began.
    pub overflow: u64,
    /// Bytes on the disks of the core.
    pub disk_bytes: u64,
}

#[cfg(test)]
mod tests {
    use super::{Core, Recovery};
    use crate::whole_core;

    #[test]
    fn a_policy_refuses_cores_to_which_nothing_is_promised() {
        let policy = Recovery { may_stay_down: 1, needed: 0b001, ..Recovery::default() };
        for (core, nodes, refusal) in [
            (0b111, 3, None),
            (0b011, 3, None),
            (0b110, 3, Some("the core 2,3 lacks n1")),
            (0b001, 3, Some("the core 1 leaves out 2 nodes, and at most 1 may stay away")),
            (0b11, 4, Some("the core 1,2 leaves out 2 nodes, and at most 1 may stay away")),
        ] {
            assert_eq!(policy.refusal(core, nodes).as_deref(), refusal, "{core:b} of {nodes}");
        }
        assert!(Recovery::default().refusal(0, 0).is_some(), "an empty core promises nothing");
    }

    #[test]
    fn cores_are_written_as_people_count() {
        assert_eq!(Core(0b1011).to_string(), "1,2,4");
        assert_eq!(Core(1 << 31).to_string(), "32");
        assert_eq!((whole_core(3), whole_core(32), whole_core(64)), (0b111, u32::MAX, u32::MAX));
    }

    #[test]
    fn timers_have_rounds_where_the_policy_says_none() {
        let policy = Recovery { timers: vec![3, 0], ..Recovery::default() };
        assert_eq!([0, 1, 2].map(|timer| policy.timer_rounds(timer)), [3, 8, 8]);
    }
}
