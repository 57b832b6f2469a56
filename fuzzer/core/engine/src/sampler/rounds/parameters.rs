//! The parameters that an execution of `rounds` draws, and their ranges.
//!
//! No fixed rates suit all bugs, so each parameter has a list of usual values and one of extreme ones. Most
//! lists have a 0, which turns the event off for the whole execution.

use crate::sampler::tuning::{Chance, Tuning};

/// The parameters of one execution. The comment on a [`Chance`] names the event that has this probability.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Parameters {
    /// How many rounds.
    pub(super) rounds: u32,
    /// A round has the same actor as the last one.
    pub(super) same_actor: Chance,
    /// A round leaves the links as they are.
    pub(super) same_links: Chance,
    /// A round that sets the links breaks some.
    pub(super) partition: Chance,
    /// A partition gives the actor a bare majority. The others are arbitrary.
    pub(super) majority: Chance,
    /// A partition holds messages back instead of losing them.
    pub(super) hold: Chance,
    /// A round delivers the whole exchange that the actor's timer started, not just its beginning.
    pub(super) settle: Chance,
    /// Clients make at most this many requests in a row.
    pub(super) requests: u32,
    /// A request is the retry of a waiting client.
    pub(super) retry: Chance,
    /// When all clients wait, one gives up instead of retrying. History checkers never see the answer to an
    /// abandoned call.
    pub(super) give_up: Chance,
    /// Requests and their deliveries are followed by more of them in the same round.
    pub(super) more_requests: Chance,
    /// A round ends with a crash.
    pub(super) crash: Chance,
    /// That crash hits the node that ran last.
    pub(super) crash_last: Chance,
    /// That crash hits every node, as far as the contract allows.
    pub(super) outage: Chance,
    /// The node that ran last crashes and restarts between two deliveries, so it gets the replies to what it
    /// sent before.
    pub(super) reboot: Chance,
    /// A call with many disk operations gets a crash point or a disk fault.
    pub(super) interrupt: Chance,
    /// A lost or duplicated message, a disk fault or a clock jump comes before a delivery or request.
    pub(super) disturb: Chance,
    /// Any timer fires between two deliveries.
    pub(super) stray_timer: Chance,
    /// A message becomes late instead of being delivered.
    pub(super) delay: Chance,
    /// A delivery takes a late message.
    pub(super) deliver_late: Chance,
    /// One node is slow for a round or more: its local steps, such as syncs, wait while it handles messages.
    pub(super) slow_node: Chance,
    /// The weight of a local step, where a message has [`MESSAGE_WEIGHT`].
    pub(super) local_weight: u32,
    /// A request goes to any node. Followers may serve reads, and some systems have no leader.
    pub(super) ask_anywhere: Chance,
    /// A request that no node acts on ends the requests of its stage.
    pub(super) stop_asking: Chance,
    /// After a timer without an effect, another timer fires. Without this, a round fires only one kind.
    pub(super) other_timer: Chance,
    /// An [arbitrary](crate::sampler::arbitrary()) choice comes before the next one of the round.
    pub(super) arbitrary: Chance,
    /// A round begins a [stable](super::Stable) period, in which the actor's side of a partition gets far
    /// ahead.
    pub(super) stable: Chance,
    /// A waiting client neither retries nor gives up for many rounds, so its call outlasts elections and
    /// restarts.
    pub(super) slow_client: Chance,
    /// A request uses the first key, so that reads meet recent writes.
    pub(super) hot_key: Chance,
    /// An answer is followed at once by a read at any node, before that node can catch up.
    pub(super) read_back: Chance,
    /// A partition that gives the actor a majority begins a [failover](super::stable).
    pub(super) failover: Chance,
}

/// The weight of a message against a local step, when a round picks what to deliver. It only sets the
/// scale of [`Parameters::local_weight`].
pub(super) const MESSAGE_WEIGHT: u32 = 6;

impl Parameters {
    pub(super) fn of(tuning: &Tuning, has_clock: bool) -> Self {
        let mut read = tuning.reader();
        // For faults that few bugs need, and that slow down the search for the others.
        let seldom = |value| [0, 0, 0, 0, 0, 0, 0, value];
        Self {
            rounds: read(&[16, 16, 16, 40, 40, 40, 40, 100], &[250]),
            same_actor: Chance(read(&[0, 0, 16, 40], &[58])),
            // With a clock, timers fire in order: a partition must last many rounds before anything times
            // out.
            same_links: Chance(if has_clock {
                read(&[24, 56, 60, 62], &[63])
            } else {
                read(&[0, 24], &[56])
            }),
            partition: Chance(read(&[0, 16, 40, 40, 40, 60, 60, 60], &[])),
            majority: Chance(read(&[0, 56, 64, 64], &[])),
            hold: Chance(read(&[0, 32, 64, 64], &[])),
            settle: Chance(read(&[16, 40, 60, 60, 60], &[0])),
            requests: read(&[2, 4, 8, 8, 16, 16], &[1]),
            retry: Chance(read(&[0, 8, 8, 32], &[])),
            give_up: Chance(read(&[2, 8, 8, 24, 24, 48], &[64])),
            more_requests: Chance(read(&[0, 0, 0, 24, 24, 48], &[58])),
            crash: Chance(read(&[0, 4, 12, 12, 32, 32], &[60])),
            crash_last: Chance(read(&[0, 16, 56], &[])),
            outage: Chance(read(&seldom(32), &[])),
            reboot: Chance(read(&seldom(2), &[6])),
            interrupt: Chance(read(&[0, 2, 8, 32], &[64])),
            disturb: Chance(read(&[0, 1, 5], &[20])),
            stray_timer: Chance(read(&[0, 0, 0, 1, 1, 6], &[16])),
            delay: Chance(read(&[0, 0, 4, 10], &[24])),
            deliver_late: Chance(read(&[2, 12, 12], &[0, 48])),
            slow_node: Chance(read(&seldom(48), &[64])),
            local_weight: read(&[1, 24, 24, 1_000], &[]),
            ask_anywhere: Chance(read(&[4], &[24, 64])),
            stop_asking: Chance(read(&[0, 48, 48], &[])),
            arbitrary: Chance(read(&seldom(2), &[16])),
            stable: Chance(read(&seldom(24), &[64])),
            slow_client: Chance(read(&[0, 0, 48], &[])),
            hot_key: Chance(read(&[0, 60], &[])),
            read_back: Chance(read(&[0, 0, 40], &[])),
            other_timer: Chance(read(&[0, 20], &[])),
            failover: Chance(read(&[0, 0, 0, 48], &[])),
        }
    }

    /// These parameters without faults: all links are open, and each exchange is delivered in full.
    pub(super) fn without_faults(self) -> Self {
        let Self {
            same_actor,
            requests,
            retry,
            give_up,
            more_requests,
            local_weight,
            ask_anywhere,
            hot_key,
            ..
        } = self;
        Self {
            same_actor,
            requests,
            retry,
            give_up,
            more_requests,
            local_weight,
            ask_anywhere,
            hot_key,
            settle: Chance(Chance::WHOLE),
            deliver_late: Chance(Chance::WHOLE),
            ..Self::default()
        }
    }
}
