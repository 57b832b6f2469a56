//! The causal past of a failing step, also called its cone. Steps outside it can probably be deleted.

use super::item::Item;
use misrule_world::{Choice, Core, NO_CLIENT, NodeId, On, bits};
use std::collections::BTreeSet;

/// The positions of the items in the causal past of the last item, and of the last item at the node `also`.
pub(super) fn cone(items: &[Item], also: Option<NodeId>) -> BTreeSet<usize> {
    // For each item, the one before it at its node; and for each node, its last item.
    let mut before = vec![None; items.len()];
    let mut last = [None; 256];
    for (at, item) in items.iter().enumerate() {
        if let Some(node) = item.choice.node() {
            before[at] = last[usize::from(node)].replace(at);
        }
    }

    let mut open: Vec<usize> = items.len().checked_sub(1).into_iter().collect();
    open.extend(also.and_then(|node| last[usize::from(node)]));
    // A recovery depends on the state of every node in its core.
    if let Some(Choice::Recover { core }) = items.last().map(|item| item.choice) {
        open.extend(bits(Core(core).members(NodeId::MAX)).filter_map(|node| last[usize::from(node)]));
    }

    let mut kept: BTreeSet<usize> = (0..items.len()).filter(|at| always_stays(&items[*at])).collect();
    while let Some(at) = open.pop() {
        let is_new = kept.insert(at);
        // An item that always stays was kept from the start, without a visit to its past.
        if !is_new && !always_stays(&items[at]) {
            continue;
        }
        open.extend(before[at]);
        let sender = items[at].sent_at.and_then(|step| step.checked_sub(1)).map(|at| at as usize);
        open.extend(sender.filter(|sender| !kept.contains(sender)));
    }
    debug_assert!(kept.last().copied() == items.len().checked_sub(1), "the failing step stays");
    kept
}

/// Link faults are always kept, because they have no place in the causal order. So are the choices of
/// clients: one client's answer may be wrong only in light of another client's.
fn always_stays(item: &Item) -> bool {
    match (item.choice, item.choice.kind().row().on) {
        (Choice::Request { client, .. }, _) => client != NO_CLIENT,
        (Choice::Retry { .. }, _) | (_, On::Link | On::Client) => true,
        (choice, On::Message) => choice.kind().is_fault(),
        _ => false,
    }
}
