//! Draws the faults of servers.

use misrule_world::failpoint::{Failpoint, FunctionId, Then};
use misrule_world::{Choice, Enabled, FaultWeights, NodeId, Rng, ServerFault};

/// Stalls in milliseconds, from one that no timeout notices to one that loses an election.
const STALLS: [i32; 4] = [30, 500, 1_500, 4_000];

/// The calls that a failpoint waits for. Each is half as likely as the one before it.
const CALLS: [u8; 10] = [1, 2, 3, 4, 5, 6, 8, 16, 32, 64];

/// The fault with a random value, if it can happen at the node now.
pub(super) fn draw_server_fault(
    kind: ServerFault,
    node: NodeId,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Option<Choice> {
    let value = match kind {
        ServerFault::Failpoint => {
            let function = enabled.functions().filter(|_| enabled.is_up(node))?.draw(node, rng)?;
            return draw_failpoint(function, node, enabled, rng);
        }
        ServerFault::Stall => STALLS[rng.below(STALLS.len() as u32) as usize],
        ServerFault::ClockJump => {
            let seconds = 1 + rng.below(enabled.clock_jump_max()).cast_signed();
            if rng.chance(1, 2) { seconds } else { -seconds }
        }
        _ => rng.below(kind.value_max() + 1).cast_signed(),
    };
    kind.at(node, value).filter(|fault| enabled.refusal_of(*fault).is_none())
}

/// A random failpoint at this function, if one can be set now.
pub(super) fn draw_failpoint(
    function: FunctionId,
    node: NodeId,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Option<Choice> {
    /// The contract may exclude most kinds.
    const TRIES: u32 = 8;
    /// A hold alone costs no restart.
    const ENDS: [Then; 4] = [Then::Continue, Then::Continue, Then::Kill, Then::Crash];
    (0..TRIES).find_map(|_| {
        // Half of the failpoints take the next call, since many functions run only once.
        let call = CALLS[(rng.next().trailing_zeros() as usize).min(CALLS.len() - 1)];
        let then = ENDS[rng.below(ENDS.len() as u32) as usize];
        let mut draw_hold = || Failpoint::HOLDS[rng.below(Failpoint::HOLDS.len() as u32) as usize];
        // A restart is costly, and after a short hold it tests little more than a crash point does.
        let hold = if then == Then::Continue { draw_hold() } else { draw_hold().max(draw_hold()) };
        Some(Failpoint { function, call, hold, then }.at(node)).filter(|it| enabled.refusal_of(*it).is_none())
    })
}

/// The faults that [`any`] draws. The tail of a schedule is drawn from them, so a new one changes what
/// each tail does.
const IN_TAILS: [ServerFault; 9] = {
    use ServerFault::{ClockJump, Damage, Disorder, Failpoint, Kill, Pause, Stall, Stop, Wipe};
    [Pause, Stall, Disorder, Kill, Stop, ClockJump, Wipe, Damage, Failpoint]
};

/// A fault by the weights, or the end of a pause. For strategies that plan no episodes.
pub(super) fn any(weights: &FaultWeights, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    if let Some(node) = rng.bit_of(enabled.paused()).filter(|_| rng.chance(1, 2)) {
        return Some(Choice::Resume { node });
    }
    let drawn = rng.below(IN_TAILS.into_iter().map(|kind| weights.of_server_fault(kind)).sum());
    let mut sum = 0;
    let kind = IN_TAILS.into_iter().find(|kind| {
        sum += weights.of_server_fault(*kind);
        drawn < sum
    })?;
    draw_server_fault(kind, rng.bit_of(enabled.up)?, enabled, rng)
        .filter(|choice| weights.draws_choice(*choice))
}
