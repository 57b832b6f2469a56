//! What clients and operators ask for.

use crate::extras;
use misrule_world::{Argument, KeyedValues, Operation, Settings};

/// The number of client operations. They come first, and the operators' operations follow.
pub(crate) const OPERATIONS: u8 = 3;

/// The operations that the settings ask for.
pub(crate) fn workload(settings: &Settings) -> Vec<Operation> {
    let nodes = settings.integer("nodes") as u32;
    let keyed = |values| Argument::Keyed { keys: settings.integer("keys") as u8, values };
    let node = Argument::Below(nodes);
    let membership = settings.word("membership");
    let changes = membership != "off";
    let joint = membership == "joint";
    let hints = extras::is_on(settings, "hints");
    [
        (true, "put", keyed(KeyedValues::Fresh), 6),
        (true, "get", keyed(KeyedValues::None), 4),
        (true, "cas", keyed(KeyedValues::FromTo), 2),
        (settings.is_on("transfer"), "transfer", node, 1),
        (settings.is_on("snapshots"), "compact", Argument::None, 1),
        (changes, "add-voter", node, 2),
        (changes, "add-learner", node, 1),
        (changes, "remove", node, 1),
        // The argument encodes the new voter, the new learner, and whether leaving takes an explicit request.
        (joint, "joint", Argument::Below(nodes * nodes * 2), 2),
        (joint, "leave-joint", Argument::None, 1),
        (hints, "campaign", Argument::None, 1),
        (hints, "ping", Argument::None, 1),
        (hints, "unreachable", Argument::Peer, 1),
        (hints, "snapshot-lost", Argument::Peer, 1),
        (hints, "resize", Argument::Below(6), 1),
        (extras::is_on(settings, "ask-snapshots"), "ask-snapshot", Argument::None, 1),
        (extras::is_on(settings, "group-commit"), "group", Argument::None, 2),
        (hints, "empty-read", Argument::None, 1),
    ]
    .into_iter()
    .filter_map(|(is_on, name, argument, weight)| is_on.then_some(Operation { name, argument, weight }))
    .collect()
}
