//! Reorders steps that do not depend on each other, so that each exchange of messages stands in one block.

use super::item::Item;
use misrule_history::sort::sort_by_number;
use misrule_world::{ChoiceKind, Enabled, On, Rng};

/// Steps that share a *lane* keep their order. Each node has a lane, all clients share this one, and all
/// timers share [`CLOCK`] if there is a clock.
const CLIENTS: usize = 256;
const CLOCK: usize = 257;

/// The items, each as late as the steps that depend on it allow. A step depends on the one before it in each
/// of its lanes, and on the one that sent its message. `rng` decides which dependency comes first.
pub(super) fn regrouped(items: &[Item], enabled: &Enabled, rng: &mut Rng) -> Vec<Item> {
    let mut last = [None; CLOCK + 1];
    let mut needs: Vec<Vec<usize>> = Vec::with_capacity(items.len());
    for (at, item) in items.iter().enumerate() {
        let mut before: Vec<usize> = lanes(item, enabled).filter_map(|lane| last[lane].replace(at)).collect();
        before.extend(item.sent_at.and_then(|step| step.checked_sub(1)).map(|sender| sender as usize));
        // A step must not depend on itself, as a fault of a link from a node to itself would.
        before.retain(|before| *before < at);
        if rng.chance(1, 2) {
            before.reverse();
        }
        needs.push(before);
    }
    // The failing step stays last, whatever it depends on.
    let mut open: Vec<usize> = last.into_iter().flatten().chain(items.len().checked_sub(1)).collect();
    sort_by_number(&mut open, |at| *at as u64);
    open.reverse();
    let mut is_placed = vec![false; items.len()];
    let mut placed = Vec::with_capacity(items.len());
    // A depth-first search places each step right after the steps that it needs.
    while let Some(&at) = open.last() {
        if let Some(before) = needs[at].pop() {
            open.push(before);
            continue;
        }
        open.pop();
        if !is_placed[at] {
            is_placed[at] = true;
            placed.push(items[at]);
        }
    }
    placed
}

fn lanes(item: &Item, enabled: &Enabled) -> impl Iterator<Item = usize> {
    let kind = item.choice.kind();
    let on = kind.row().on;
    // A fault of a link stays between the steps of both its ends.
    let has_ends = on == On::Link || (on == On::Message && kind.is_fault());
    let (from, to) = item.choice.about();
    let nodes = [item.choice.node(), has_ends.then_some(from), has_ends.then_some(to)];
    let is_client = matches!(kind, ChoiceKind::Request | ChoiceKind::Retry | ChoiceKind::Abandon);
    let is_timed = kind == ChoiceKind::Timer && enabled.contract.clock.within.is_some();
    let shared = [is_client.then_some(CLIENTS), is_timed.then_some(CLOCK)];
    nodes.into_iter().flatten().map(usize::from).chain(shared.into_iter().flatten())
}
