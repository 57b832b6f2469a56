//! Finds the missing steps that would enable a choice of a changed schedule.

use super::item::Item;
use crate::fit::deliverable;
use misrule_world::{Choice, Enabled, MessageId, NO_CLIENT, NodeId, bits};

/// How far a repair goes for one choice. Less can be better: the added steps are wasted if the failure does
/// not need the choice any more.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effort {
    None,
    /// Repeat the cause.
    Repeat,
    /// Repeat the cause. If that is not possible, let sender and receiver exchange messages.
    Exchange,
}

impl Effort {
    pub(super) const ALWAYS_REPEAT: u64 = u64::MAX;
    pub(super) const NEVER: u64 = 0;

    /// Takes the next two bits.
    pub(super) fn next(efforts: &mut u64) -> Self {
        *efforts = efforts.rotate_right(2);
        [Self::None, Self::Exchange, Self::Repeat, Self::Repeat][(*efforts & 3) as usize]
    }
}

/// Whether a choice, or a similar one, needs no inserted steps.
pub(super) fn is_ready(enabled: &Enabled, choice: Choice) -> bool {
    let can_run = |node| enabled.is_up(node) || choice == Choice::Restart { node };
    if !choice.caller().is_none_or(can_run) {
        return false;
    }
    match choice {
        Choice::Deliver(id) => enabled.links.waiting(id.from, id.to).any(|(found, _)| found.kind == id.kind),
        Choice::Local { node, step } => has_local(enabled, node, step),
        Choice::Request { client, .. } => client == NO_CLIENT || enabled.clients_free() != 0,
        _ => true,
    }
}

/// The next step that may make an item ready; none if it is ready, or nothing helps.
pub(super) fn missing_step(enabled: &Enabled, item: &Item, effort: Effort) -> Option<Choice> {
    let node = item.choice.caller().filter(|node| *node < enabled.nodes)?;
    if effort == Effort::None || is_ready(enabled, item.choice) {
        return None;
    }
    let repeated = || repeat_step(enabled, item.cause?);
    match item.choice {
        _ if !enabled.is_up(node) => Some(Choice::Restart { node }),
        // All clients wait, so this one must give up its call first.
        Choice::Request { client, .. } => Some(Choice::Abandon { client }),
        Choice::Deliver(MessageId { from, to, .. }) if from < enabled.nodes => {
            // A cut link would lose the message as soon as it is sent.
            if enabled.links.get(from, to).cut.on {
                return Some(Choice::Heal { from, to });
            }
            match repeated() {
                None if effort == Effort::Exchange => exchange_step(enabled, from, to),
                step => step,
            }
        }
        _ => repeated(),
    }
}

fn has_local(enabled: &Enabled, node: NodeId, step: u8) -> bool {
    enabled.is_up(node)
        && enabled.locals[usize::from(node)].checked_shr(step.into()).is_some_and(|set| set & 1 != 0)
}

/// One more step like this one: the same timer or local step, or a message of the same kind from any node.
fn repeat_step(enabled: &Enabled, choice: Choice) -> Option<Choice> {
    match choice {
        Choice::Timer { node, .. } if enabled.is_up(node) => Some(choice),
        Choice::Local { node, step } if has_local(enabled, node, step) => Some(choice),
        Choice::Deliver(id) if enabled.is_up(id.to) => {
            let waiting = (0..enabled.nodes).flat_map(|from| deliverable(enabled, from, id.to));
            waiting.filter(|found| found.kind == id.kind).last().map(Choice::Deliver)
        }
        _ => None,
    }
}

/// A local step of the sender, or else the newest message between the two.
fn exchange_step(enabled: &Enabled, sender: NodeId, receiver: NodeId) -> Option<Choice> {
    let local = bits(enabled.locals[usize::from(sender)]).next().filter(|_| enabled.is_up(sender));
    let newest = |from, to| deliverable(enabled, from, to).last().map(Choice::Deliver);
    let local = local.map(|step| Choice::Local { node: sender, step });
    local.or_else(|| newest(receiver, sender)).or_else(|| newest(sender, receiver))
}
