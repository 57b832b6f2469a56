//! The numbers that are the same in all executions. Each comment says what the number trades off. The values
//! are judgments, so measure a change on Maelstrom programs with known bugs.

use misrule_world::Rng;

/// A probability, as a numerator and a denominator.
#[derive(Clone, Copy)]
pub(super) struct Probability(u32, u32);

impl Probability {
    pub(super) fn hits(self, rng: &mut Rng) -> bool {
        rng.chance(self.0, self.1)
    }
}

/// Picks between two choices of which neither is more promising.
pub(super) const EITHER: Probability = Probability(1, 2);

// The length of executions and phases.

/// How many phases follow the first. Short executions are cheap, and some bugs need many changes of leader.
pub(super) const PHASES: [u32; 4] = [4, 8, 16, 32];
/// So many phases outlast any step limit.
pub(super) const PROLONGED_PHASES: u32 = 1_000;
/// The step limit of a phase. Some protocols never stop sending.
pub(super) const PHASE_STEPS: u32 = 400;
/// The least length of a phase, in quarters of the longest timeout. Waiting costs steps, so most phases end
/// before one timeout, and only a few outlast many.
pub(super) const QUARTERS_OF_TIMEOUT: [u64; 10] = [0, 0, 0, 0, 2, 2, 6, 6, 12, 48];
/// A phase lasts until a request succeeds, so that its fault has an effect on the data.
pub(super) const AWAITS_SUCCESS: Probability = Probability(3, 4);
/// It still does so after an arbitrary partition, in which possibly no node can serve.
pub(super) const AWAITS_SUCCESS_IN_ANY_PARTITION: Probability = Probability(1, 4);
/// A phase ends in the middle of an exchange, so that the next fault meets a write that is half replicated.
pub(super) const CUT_SHORT: Probability = Probability(1, 3);
/// Such a phase has time for a request and one message after its last burst begins.
pub(super) const LAST_STEPS_MIN: u32 = 2;
/// It gets a further number of steps with at most this many bits, which is enough for a few round trips.
pub(super) const LAST_STEPS_BITS: u32 = 6;

// Faults.

/// A phase begins with a restart if a node is down. Otherwise the node misses another phase.
pub(super) const RESTARTS: Probability = Probability(3, 4);
/// A crash aims at the likely leader, whose loss starts an election.
pub(super) const CRASHES_LEADER: Probability = Probability(1, 2);
/// A partition cuts only the link from the leader to one node. The leader keeps its majority, which a rival
/// can reach too.
pub(super) const SEVERS_ONE_LINK: Probability = Probability(1, 5);
/// Any other partition takes the majority from the leader, which an arbitrary one often fails to do.
pub(super) const ISOLATES_LEADER: Probability = Probability(5, 8);
/// If links hold messages back, that leader is paused instead. It then wakes without knowing its successor.
pub(super) const PAUSES_LEADER: Probability = Probability(2, 3);

// Requests.

/// The first burst comes before the nodes have noticed the fault, and not after the phase's least length.
pub(super) const ASKS_AT_ONCE: Probability = Probability(1, 2);
/// In a failover, the old leader gets the first burst, which it cannot replicate.
pub(super) const ASKS_OLD_LEADER: Probability = Probability(1, 2);
/// A request aims at the likely leader, since other nodes may refuse it. Most go to any node, to find stale
/// reads.
pub(super) const ASKS_LEADER: Probability = Probability(1, 4);
/// Clients only read in a phase, since a write would hide a wrong state.
pub(super) const ONLY_READS: Probability = Probability(1, 3);
/// The same in a failover, where a new leader is the likeliest to have such a state.
pub(super) const ONLY_READS_IN_FAILOVER: Probability = Probability(1, 2);
/// A phase ends with up to this many bursts, so that later requests can observe earlier ones.
pub(super) const FINAL_BURSTS_MAX: u32 = 3;
/// Time passes before such a burst. Nodes that have shown no timeout may still have timers.
pub(super) const WAITS_BEFORE_FINAL_BURST: Probability = Probability(1, 3);
/// The longest burst while requests fail. More would only cost steps.
pub(super) const FAILING_BURST_MAX: u32 = 2;
/// The pause between bursts is a multiple of this part of the longest timeout, and shorter than that timeout.
pub(super) const PAUSE_PARTS: u32 = 8;
/// At each step, a request goes ahead of waiting messages, since some protocols are never quiet.
pub(super) const ASKS_IN_TRAFFIC: Probability = Probability(1, 64);
/// At each such step the burst grows by a request, because a new burst begins only when all is quiet.
pub(super) const ADDS_REQUEST_IN_TRAFFIC: Probability = Probability(1, 128);

// Messages and threads.

/// How often a delivery is drawn before the phase ends. A message on a slow link is often passed over.
pub(super) const DELIVERY_TRIES: usize = 1_000;
/// A message of a service overtakes up to this many others. Their queues are seldom longer.
pub(super) const OVERTAKEN_MAX: u32 = 3;
/// A timer is a candidate for a race. Most timers do nothing.
pub(super) const TIMER_MAY_RACE: Probability = Probability(1, 2);
/// A hold comes with a random order of threads. Which calls a thread makes may depend on what others have
/// done before it.
pub(super) const REORDERS_BEFORE_HOLD: Probability = Probability(1, 2);
/// While a thread is held, the others run in a random order, so that one of them can get ahead of it.
pub(super) const REORDERS_DURING_HOLD: Probability = Probability(2, 3);
/// The call at which a thread is held is drawn from one of this many ranges, each half as long as the one
/// before. Most handlers make few calls.
pub(super) const HOLD_SCALES: u32 = 4;
