//! Renumbers the nodes of a schedule.

use super::item::Item;
use misrule_history::sort::sort_by_number;
use misrule_world::{Argument, Choice, Core, Enabled, NodeId, bits};

/// For each node its new number; none if its choices are dropped.
pub(super) type Numbers = [Option<NodeId>];

/// Keeps the `count` nodes that run most often, in their order.
pub(super) fn busiest(items: &[Item], nodes: NodeId, count: NodeId) -> Vec<Option<NodeId>> {
    let calls = |node: NodeId| items.iter().filter(|item| item.choice.caller() == Some(node)).count();
    let mut kept: Vec<NodeId> = (0..nodes).collect();
    // The sort is stable, so a tie goes to the lower number.
    sort_by_number(&mut kept, |node| (items.len() - calls(*node)) as u64);
    kept.truncate(count.into());
    sort_by_number(&mut kept, |node| u64::from(*node));
    (0..nodes).map(|node| kept.binary_search(&node).ok().map(|at| at as NodeId)).collect()
}

/// The item with its nodes renumbered; `None` if it names a dropped node. `enabled` belongs to the world with
/// the old numbers.
pub(super) fn renumbered(item: &Item, numbers: &Numbers, enabled: &Enabled) -> Option<Item> {
    let cause = item.cause.and_then(|choice| renumber(choice, numbers, enabled));
    Some(Item { choice: renumber(item.choice, numbers, enabled)?, cause, ..*item })
}

fn renumber(mut choice: Choice, numbers: &Numbers, enabled: &Enabled) -> Option<Choice> {
    let number = |node: NodeId| *numbers.get(usize::from(node))?;
    for node in choice.nodes_mut() {
        *node = number(*node)?;
    }
    match &mut choice {
        Choice::Request { operation, argument, .. } => {
            // A number below the count of nodes is probably a node, as in a change of members.
            let (_, kind) = enabled.operations.get(usize::from(*operation))?;
            if [Argument::Peer, Argument::Below(enabled.nodes.into())].contains(kind) {
                *argument = number(*argument as NodeId)?.into();
            } else if let Some(shape) = kind.shape() {
                *argument = shape.renumber(*argument, numbers)?;
            }
        }
        Choice::Recover { core } => {
            let members = bits(Core(*core).members(enabled.nodes)).filter_map(number);
            *core = members.fold(0_u64, |core, node| core | 1 << node) as u32;
        }
        _ => {}
    }
    Some(choice)
}
