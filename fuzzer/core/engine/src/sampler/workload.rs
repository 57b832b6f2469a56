//! Draws the requests of clients and operators.

use super::Tuning;
use crate::draw::clients::draw_argument;
use misrule_world::{Argument, Choice, Enabled, Keyed, KeyedValues, NodeId, Rng};

/// A request to the node. `factor` scales the weight of each operation. The result is `None` if no operation
/// has any weight, or if the drawn one needs a client and all clients wait.
pub fn request(node: NodeId, factor: impl Fn(u8) -> u32, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let weights =
        || (0..=u8::MAX).zip(&enabled.operations).map(|(at, (weight, _))| u32::from(*weight) * factor(at));
    let drawn = rng.below(weights().sum());
    let mut sum = 0;
    let operation = weights().position(|weight| {
        sum += weight;
        drawn < sum
    })?;
    let argument = draw_argument(enabled.operations[operation].1, node, enabled, rng);
    let operation = operation as u8;
    let client = enabled.asks(operation, |free| rng.below(free))?;
    Some(Choice::Request { node, operation, argument, client })
}

/// A request by the weights of a tuning, or by the target's own if the tuning leaves out every operation.
pub fn tuned_request(node: NodeId, tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let has_any = offered(enabled).any(|operation| tuning.factor(operation) > 0);
    request(node, |operation| if has_any { tuning.factor(operation) } else { 1 }, enabled, rng)
}

/// The operations that the target has turned on.
pub fn offered(enabled: &Enabled) -> impl Iterator<Item = u8> {
    (0..=u8::MAX).zip(&enabled.operations).filter(|(_, (weight, _))| *weight > 0).map(|(at, _)| at)
}

/// Whether the operation takes a key and no value. A delete looks the same.
pub fn is_read(operation: u8, enabled: &Enabled) -> bool {
    matches!(enabled.operations[usize::from(operation)].1, Argument::Keyed { values: KeyedValues::None, .. })
}

/// A read of the key that was written last, if the workload has reads and a client is free.
pub(super) fn read_of_last_write(
    node: NodeId,
    tuning: &Tuning,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Option<Choice> {
    let mut read = request(
        node,
        |operation| u32::from(is_read(operation, enabled)) * tuning.factor(operation),
        enabled,
        rng,
    )?;
    if let Choice::Request { operation, argument, .. } = &mut read
        && let (_, Argument::Keyed { keys, .. }) = enabled.operations[usize::from(*operation)]
    {
        // Fresh values only grow, so the key with the largest value was written last.
        let key = (0..keys).max_by_key(|key| enabled.recent[usize::from(*key)])?;
        *argument = Keyed { key, from: 0, value: 0 }.argument();
    }
    Some(read)
}
