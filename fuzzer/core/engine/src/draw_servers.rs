//! Draws the faults of servers.

use misrule_world::{Choice, Enabled, FaultWeights, InjectedFault, NodeId, Rng, ServerFault};

/// Stalls in milliseconds, from one that no timeout notices to one that loses an election.
const STALLS: [u32; 4] = [30, 500, 1_500, 4_000];

/// The fault with a random value, if it can happen at the node now.
pub fn draw_server_fault(
    kind: ServerFault,
    node: NodeId,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Option<Choice> {
    let value = match kind {
        ServerFault::Stall => STALLS[rng.below(STALLS.len() as u32) as usize],
        ServerFault::ClockJump => {
            let seconds = 1 + rng.below(enabled.clock_jump_max());
            if rng.chance(1, 2) { seconds } else { seconds.wrapping_neg() }
        }
        _ => rng.below(kind.value_max() + 1),
    };
    enabled.refusal_of(InjectedFault { kind, node, value }).is_none().then(|| kind.at(node, value))
}

/// A fault by the weights, or the end of a pause. For strategies that plan no episodes.
pub(crate) fn any(weights: &FaultWeights, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    if let Some(node) = rng.bit_of(enabled.paused()).filter(|_| rng.chance(1, 2)) {
        return Some(ServerFault::Resume.at(node, 0));
    }
    let drawn = rng.below(ServerFault::faults().map(|kind| weights.of_server_fault(kind)).sum());
    let mut sum = 0;
    let kind = ServerFault::faults().find(|kind| {
        sum += weights.of_server_fault(*kind);
        drawn < sum
    })?;
    draw_server_fault(kind, rng.bit_of(enabled.up)?, enabled, rng)
}
