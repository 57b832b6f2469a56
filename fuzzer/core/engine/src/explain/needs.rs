//! What a failure needs: the faults of its schedule, and the links that must reorder messages. If the
//! schedule is minimal, the failure needs every one of its faults.

use crate::execution::Execution;
use crate::replay::Replay;
use crate::watch::{FULL, watches};
use crate::{examination_of, tactics_of};
use misrule_history::sort::sort_by_number;
use misrule_world::{Choice, ChoiceKind, LinkOrder, MessageId, NodeId, Numbering, Role, Run, Watch, bits};
use std::collections::{BTreeMap, BTreeSet};

type Link = (NodeId, NodeId);

/// The functions of more failpoints than this are not named. A schedule has dozens until it is minimized.
const FUNCTIONS_MAX: usize = 3;

/// The faults, the nodes that a recovery leaves out, and the links out of order that the failure needs, a
/// phrase each.
pub(super) fn needs(run: &mut dyn Run, seed: u64, replay: &Replay) -> Vec<String> {
    let numbering = run.vocabulary().numbering;
    let own_link_pauses = examination_of(run).own_link_pauses;
    let mut places: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    let failpoints = replay.choices.iter().filter_map(Choice::failpoint).count();
    let with_endings = replay.choices.iter().flat_map(|choice| [Some(*choice), choice.ending()]).flatten();
    for choice in with_endings.filter(|choice| choice.role() == Role::Fault) {
        let (phrase, place) = match choice {
            Choice::Clog { from, to } if from == to && own_link_pauses => ("a pause", numbering.name(to)),
            _ if let Some(kind) = choice.server_fault() => {
                let named = choice.failpoint().filter(|_| failpoints <= FUNCTIONS_MAX);
                let function = named.map_or_default(|it| format!(" in {}", it.name()));
                (kind.phrase(), numbering.name(choice.about().0) + &function)
            }
            _ => (phrase(choice.kind()), place(choice, numbering)),
        };
        places.entry(phrase).or_default().insert(place);
    }
    let enabled = run.enabled();
    let hidden =
        replay.choices.iter().filter_map(|choice| tactics_of(enabled).hidden_fault(*choice, enabled));
    for (phrase, node) in hidden {
        places.entry(phrase).or_default().insert(numbering.name(node));
    }
    for choice in &replay.choices {
        let Choice::Draw { node, name, .. } = *choice else { continue };
        if enabled.preempting_draw() == Some(name) {
            places.entry("a preemption").or_default().insert(numbering.name(node));
        } else if enabled.hosts().owners_of(name).is_some() {
            let fault =
                format!("{} at {}", run.vocabulary().draws[usize::from(name)].name, numbering.name(node));
            places.entry("a fault of a host").or_default().insert(fault);
        }
    }
    if let Some(Choice::Recover { core }) = replay.choices.last() {
        for node in bits(run.enabled().all_nodes() & u64::from(!*core)) {
            places.entry("a node that stays away").or_default().insert(numbering.name(node));
        }
    }
    // Reordering is not a choice of its own, so only an in-order replay can show that the failure needs it.
    if run.enabled().contract.order == LinkOrder::Reorder {
        let mut links: Vec<Link> = replay.choices.iter().filter_map(Choice::message).map(link).collect();
        sort_by_number(&mut links, |(from, to)| u64::from(*from) << 8 | u64::from(*to));
        links.dedup();
        let watch = reproducing_watch(run, seed, replay);
        links.retain(|link| !fails_in_order(run, seed, watch, replay, *link));
        if !links.is_empty() {
            let arrows = links.into_iter().map(|link| arrow(link, numbering)).collect();
            places.insert("a link that reorders", arrows);
        }
    }
    let describe = |(phrase, places): (&str, BTreeSet<String>)| {
        format!("{phrase} ({})", places.into_iter().collect::<Vec<_>>().join(", "))
    };
    places.into_iter().map(describe).collect()
}

/// The watch with the most checkers that still reproduces the failure. One checker may hide another, so it
/// need not be [`FULL`].
fn reproducing_watch(run: &mut dyn Run, seed: u64, replay: &Replay) -> Watch {
    let mut watches = watches(run).iter().rev().copied();
    let shows = |watch: &Watch| {
        Execution::of(run, seed, *watch, &replay.choices).fingerprint() == replay.fingerprint()
    };
    watches.find(shows).unwrap_or(FULL)
}

/// Whether the same property fails if the link `of` keeps order: before each message that the schedule takes
/// from it, all older ones are delivered.
fn fails_in_order(run: &mut dyn Run, seed: u64, watch: Watch, replay: &Replay, of: Link) -> bool {
    let sent = |step: usize| replay.trace.steps.get(step).map_or(&[][..], |step| &step.sent).iter().copied();
    let mut waiting: Vec<MessageId> = sent(0).filter(|id| link(*id) == of).collect();
    let mut choices = Vec::with_capacity(replay.choices.len());
    let mut is_same = true;
    for (at, choice) in replay.choices.iter().enumerate() {
        match choice.message().filter(|id| link(*id) == of) {
            Some(id) if matches!(choice, Choice::Deliver(_) | Choice::Drop(_)) => {
                // A message that is missing here was delivered earlier, to make way for a newer one.
                if let Some(place) = waiting.iter().position(|waits| *waits == id) {
                    choices.extend(waiting.drain(..place).map(Choice::Deliver));
                    waiting.remove(0);
                    choices.push(*choice);
                    is_same &= place == 0;
                }
            }
            _ => choices.push(*choice),
        }
        waiting.extend(sent(at + 1).filter(|id| link(*id) == of));
    }
    // The link was in order all along.
    if is_same {
        return true;
    }
    let execution = Execution::of(run, seed, watch, &choices);
    // An execution that was cut short does not prove that reordering is needed.
    if execution.ended_early {
        return true;
    }
    // Extra deliveries may change the details, so fingerprints would be too strict.
    let property = |violation: &misrule_world::Violation| violation.property.clone();
    execution.violation.as_ref().map(property) == replay.violation.as_ref().map(property)
}

fn phrase(kind: ChoiceKind) -> &'static str {
    match kind {
        ChoiceKind::Drop => "a lost message",
        ChoiceKind::Duplicate => "a duplicated message",
        ChoiceKind::Crash => "a crash",
        ChoiceKind::Cut => "a link that is cut",
        ChoiceKind::Clog => "a link that stands still",
        ChoiceKind::Disk => "a disk operation that goes wrong",
        ChoiceKind::Jump => "a clock that jumps",
        kind => kind.word(),
    }
}

fn place(choice: Choice, numbering: Numbering) -> String {
    match (choice.message(), choice.about()) {
        (Some(id), _) => arrow(link(id), numbering),
        (None, link) if matches!(choice, Choice::Cut { .. } | Choice::Clog { .. }) => arrow(link, numbering),
        (None, (node, _)) => numbering.name(node),
    }
}

fn link(id: MessageId) -> Link {
    (id.from, id.to)
}

fn arrow((from, to): Link, numbering: Numbering) -> String {
    format!("{}->{}", numbering.name(from), numbering.name(to))
}
