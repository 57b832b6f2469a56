//! Lists what can happen next, for people: each message, timer and fault, and requests with the arguments
//! that make sense.

use misrule_world::{
    Argument, Choice, ChoiceKind, DiskOutcome, Enabled, Keep, Keyed, KeyedValues, MessageId, NodeId,
    ServerFault, bits,
};

/// At most this many values are offered for a bounded argument.
const VALUES_MAX: u32 = 8;

/// The enabled choices: the protocol's steps first, then clients, then faults. Crashes inside a call and
/// faults with a value, such as clock jumps, are left out, since they have too many variants. Users can write
/// them into the saved schedule.
pub(super) fn offered(enabled: &Enabled) -> Vec<Choice> {
    let messages = messages(enabled);
    let mut all: Vec<Choice> = messages.iter().copied().map(Choice::Deliver).collect();
    for node in 0..enabled.nodes {
        let at = usize::from(node);
        all.extend(bits(enabled.timers[at]).map(|timer| Choice::Timer { node, timer }));
        all.extend(bits(enabled.locals[at]).map(|step| Choice::Local { node, step }));
    }
    all.extend(bits(enabled.up).flat_map(|node| requests(node, enabled)));
    all.extend(bits(enabled.clients_waiting).map(|client| Choice::Abandon { client }));
    let allowed = |kind| move |_: &MessageId| enabled.contract.allows(kind);
    all.extend(messages.iter().copied().filter(allowed(ChoiceKind::Drop)).map(Choice::Drop));
    all.extend(messages.iter().copied().filter(allowed(ChoiceKind::Duplicate)).map(Choice::Duplicate));
    all.extend((0..enabled.nodes).flat_map(|node| faults(node, enabled)));
    all
}

fn messages(enabled: &Enabled) -> Vec<MessageId> {
    let links = (0..enabled.deliverable.len()).map(|link| enabled.ends(link));
    let next = |(from, to)| {
        enabled.links.waiting(from, to).take(enabled.reach(from, to).into()).map(|(message, _)| message)
    };
    links.flat_map(next).collect()
}

/// The requests and retries that clients may send to a running node.
fn requests(node: NodeId, enabled: &Enabled) -> Vec<Choice> {
    let mut all: Vec<Choice> =
        bits(enabled.clients_waiting).map(|client| Choice::Retry { node, client }).collect();
    for (operation, (_, argument)) in (0..).zip(&enabled.operations) {
        if let Some(client) = enabled.asks(operation, |_| 0) {
            let request = |argument| Choice::Request { node, operation, argument, client };
            all.extend(arguments(*argument, node, enabled).into_iter().map(request));
        }
    }
    all
}

fn arguments(argument: Argument, node: NodeId, enabled: &Enabled) -> Vec<u32> {
    match argument {
        Argument::Fields(shape) => {
            let mut rng = misrule_world::Rng::new(0);
            let drawn = (0..VALUES_MAX).map(|_| shape.draw(node, enabled.nodes, &mut rng));
            drawn.collect::<std::collections::BTreeSet<_>>().into_iter().collect()
        }
        Argument::None => vec![0],
        Argument::Fresh => vec![enabled.fresh],
        Argument::Below(bound) => (0..bound.min(VALUES_MAX)).collect(),
        Argument::Peer => (0..enabled.nodes).filter(|peer| *peer != node).map(u32::from).collect(),
        Argument::Keyed { keys, values } => {
            let fresh = enabled.fresh.min(u32::from(Keyed::VALUE_MAX)) as u16;
            let one = |key: u8| {
                let recent = enabled.recent.get(usize::from(key)).copied().unwrap_or(0);
                let (from, value) = match values {
                    KeyedValues::None => (0, 0),
                    KeyedValues::Fresh => (0, fresh),
                    KeyedValues::FromTo => (recent, fresh),
                };
                Keyed { key, from, value }.argument()
            };
            (0..keys).map(one).collect()
        }
    }
}

/// Faults at a node and on its outgoing links, and the choices that end them.
fn faults(node: NodeId, enabled: &Enabled) -> Vec<Choice> {
    let mut all = Vec::new();
    if enabled.may_crash(node) {
        all.push(Choice::Crash { node, keep: Keep::NONE });
        if enabled.unsynced[usize::from(node)] > 0 {
            all.push(Choice::Crash { node, keep: Keep::ALL });
        }
    }
    let plain = ServerFault::ALL.into_iter().filter(|kind| kind.value_max() == 0);
    all.extend(
        plain.filter_map(|kind| kind.at(node, 0)).filter(|fault| enabled.refusal_of(*fault).is_none()),
    );
    if !enabled.is_up(node) {
        all.push(Choice::Restart { node });
    }
    if bits(enabled.files).any(|file| file == node) {
        let outcomes = DiskOutcome::ALL.iter().map(|(outcome, _)| *outcome);
        let outcomes = outcomes.filter(|outcome| enabled.may_strike(*outcome));
        all.extend(outcomes.map(|outcome| Choice::Disk { node, outcome, at: 1 }));
    }
    for to in (0..enabled.nodes).filter(|to| *to != node) {
        let from = node;
        let link = enabled.links.get(node, to);
        all.push(if link.cut.on { Choice::Heal { from, to } } else { Choice::Cut { from, to } });
        all.push(if link.clog.on { Choice::Unclog { from, to } } else { Choice::Clog { from, to } });
    }
    all
}
