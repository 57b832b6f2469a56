//! Reorders steps that do not depend on each other, so that each exchange of messages stands in one block.

use super::item::Item;
use misrule_world::{ChoiceKind, Enabled, On, Rng};

/// The items, each as late as the steps that depend on it allow. A step depends on the one before it at its node, and on the
/// one that sent its message. Faults of links stay between the steps of their ends; clients keep their order, and so do
/// timers if there is a clock. `rng` decides which dependency comes first.
pub(super) fn regrouped(items: &[Item], enabled: &Enabled, rng: &mut Rng) -> Vec<Item> {
    const CLIENTS: usize = 256;
    const CLOCK: usize = 257;
    let mut last = [None; CLOCK + 1];
    let mut needs: Vec<Vec<usize>> = Vec::with_capacity(items.len());
    for (at, item) in items.iter().enumerate() {
        let (kind, (from, to)) = (item.choice.kind(), item.choice.about());
        let ends = matches!(kind.row().on, On::Link) || kind.row().on == On::Message && kind.is_fault();
        let is_client = matches!(kind, ChoiceKind::Request | ChoiceKind::Retry | ChoiceKind::Abandon);
        let is_timed = kind == ChoiceKind::Timer && enabled.contract.clock.within.is_some();
        let nodes =
            [item.choice.node(), ends.then_some(from), ends.then_some(to)].map(|it| it.map(usize::from));
        let lanes =
            nodes.into_iter().chain([is_client.then_some(CLIENTS), is_timed.then_some(CLOCK)]).flatten();
        let mut before: Vec<usize> = lanes.filter_map(|lane| last[lane].replace(at)).collect();
        before.extend(item.sent_at.and_then(|step| step.checked_sub(1)).map(|sender| sender as usize));
        before.retain(|before| *before < at);
        if rng.chance(1, 2) {
            before.reverse();
        }
        needs.push(before);
    }
    // The failing step stays last, whatever it depends on.
    let mut open: Vec<usize> = last.into_iter().flatten().chain(items.len().checked_sub(1)).collect();
    open.sort_unstable_by(|one, other| other.cmp(one));
    let (mut is_placed, mut placed) = (vec![false; items.len()], Vec::with_capacity(items.len()));
    while let Some(&at) = open.last() {
        if let Some(before) = needs[at].pop() {
            open.push(before);
            continue;
        }
        open.pop();
        if !std::mem::replace(&mut is_placed[at], true) {
            placed.push(items[at]);
        }
    }
    placed
}
