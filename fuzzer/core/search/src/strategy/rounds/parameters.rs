//! The parameters that an execution of `rounds` draws, and their ranges.

use misrule_world::Rng;

/// A probability, in 64ths.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Chance(pub(super) u32);

impl Chance {
    pub(super) const WHOLE: u32 = 64;

    pub(super) fn hits(self, rng: &mut Rng) -> bool {
        self.0 > 0 && rng.chance(self.0, Self::WHOLE)
    }
}

/// The parameters of one execution. No fixed value suits all bugs, so each execution draws its own.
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
}

/// The weight of a message against a local step, when a round picks what to deliver.
pub(super) const MESSAGE_WEIGHT: u32 = 6;

impl Parameters {
    /// A value that is listed twice is drawn twice as often.
    pub(super) fn draw(has_clock: bool, rng: &mut Rng) -> Self {
        let rounds = match rng.below(32) {
            0 => 250,
            1..=6 => 100,
            7..=21 => 40,
            _ => 16,
        };
        Self {
            rounds: rounds / 2 + rng.below(rounds),
            same_actor: Chance(one_of([0, 0, 16, 40], rng)),
            // With a clock, timers fire in order: a partition must last many rounds before anything times
            // out.
            same_links: Chance(if has_clock { one_of([24, 56, 60, 62], rng) } else { one_of([0, 24], rng) }),
            partition: Chance(one_of([0, 16, 40, 40, 40, 60, 60, 60], rng)),
            majority: Chance(one_of([0, 56, 64, 64], rng)),
            hold: Chance(one_of([0, 32, 64, 64], rng)),
            settle: Chance(one_of([16, 40, 60, 60, 60], rng)),
            requests: one_of([2, 4, 8, 8, 16, 16], rng),
            retry: Chance(one_of([0, 8, 8, 32], rng)),
            give_up: Chance(one_of([2, 8, 8, 24, 24, 48], rng)),
            more_requests: Chance(one_of([0, 0, 0, 24, 24, 48], rng)),
            crash: Chance(one_of([0, 4, 12, 12, 32, 32], rng)),
            crash_last: Chance(one_of([0, 16, 56], rng)),
            outage: Chance(seldom(32, rng)),
            reboot: Chance(seldom(2, rng)),
            interrupt: Chance(one_of([0, 2, 8, 32], rng)),
            disturb: Chance(one_of([0, 1, 5], rng)),
            stray_timer: Chance(one_of([0, 0, 0, 1, 1, 6], rng)),
            delay: Chance(one_of([0, 0, 4, 10], rng)),
            deliver_late: Chance(one_of([2, 12, 12], rng)),
            slow_node: Chance(seldom(48, rng)),
            local_weight: one_of([1, 24, 24, 1_000], rng),
        }
    }

    /// For a story. Nothing happens that it does not ask for: the links stay, and so do late messages.
    pub(super) fn quiet(rng: &mut Rng) -> Self {
        Self {
            same_links: Chance(Chance::WHOLE),
            settle: Chance(Chance::WHOLE),
            requests: one_of([0, 0, 1, 3], rng),
            local_weight: 24,
            ..Self::default()
        }
    }

    /// The same, but no fault is drawn, all links open, and each exchange is delivered whole.
    pub(super) fn without_faults(self) -> Self {
        let Self { same_actor, requests, retry, give_up, more_requests, local_weight, .. } = self;
        Self {
            same_actor,
            requests,
            retry,
            give_up,
            more_requests,
            local_weight,
            settle: Chance(Chance::WHOLE),
            deliver_late: Chance(Chance::WHOLE),
            ..Self::default()
        }
    }
}

/// The value in one execution of eight, else 0: for faults that few bugs need, and that slow down the search
/// for the others.
fn seldom(value: u32, rng: &mut Rng) -> u32 {
    one_of([0, 0, 0, 0, 0, 0, 0, value], rng)
}

pub(super) fn one_of<T: Copy, const N: usize>(values: [T; N], rng: &mut Rng) -> T {
    values[rng.below(N as u32) as usize]
}
