//! What clients and operators ask for.

use misrule_world::{Argument, KeyedValues, Operation, Settings};

/// The operations of clients, as bits; the others are those of operators.
pub(crate) const OF_CLIENTS: u64 = 0b111;

/// Whether operators change the membership.
pub(crate) fn changes(settings: &Settings) -> bool {
    settings.word("membership") != "off" || settings.integer("learners") > 0
}

/// The operations that the settings ask for.
pub(crate) fn workload(settings: &Settings) -> Vec<Operation> {
    let keyed = |values| Argument::Keyed { keys: settings.integer("keys") as u8, values };
    let nodes = settings.integer("nodes") + settings.integer("learners");
    let node = Argument::Below(nodes as u32);
    let membership = settings.word("membership");
    let has_changes = changes(settings);
    let has_voters = membership != "off";
    let operations = [
        (true, "put", keyed(KeyedValues::Fresh), 6),
        (true, "get", keyed(KeyedValues::None), 4),
        (true, "cas", keyed(KeyedValues::FromTo), 2),
        (settings.is_on("snapshots"), "snapshot", Argument::None, 1),
        (settings.is_on("transfer"), "elect", Argument::None, 1),
        (has_changes, "add-learner", node, 2),
        (has_changes, "remove-learner", node, 1),
        (has_voters, "add-voter", node, 2),
        (has_voters, "demote", node, 1),
        (has_voters, "remove", node, 1),
        (membership == "joint", "joint", Argument::Below(1 << nodes), 2),
    ];
    let wanted = operations.into_iter().filter(|(is_wanted, ..)| *is_wanted);
    wanted.map(|(_, name, argument, weight)| Operation { name, argument, weight }).collect()
}
