//! What clients and operators ask for.

use crate::registers;
use misrule_world::{Argument, DrawName, KeyedValues, NodeId, Operation, Setting, Settings, Vocabulary};

/// The operations of clients, as bits; the others are those of operators.
const OF_CLIENTS: u64 = 0b111;

/// The draw that picks which of several tasks or timeouts comes first.
pub(crate) const PICK: u8 = 0;
/// The bound of [`PICK`]. It is divisible by each number up to 10, so that such picks are uniform.
const PICK_BELOW: u32 = 2_520;
/// The draw that seeds a node's random numbers.
pub(crate) const SEED: u8 = 1;

/// The settings that shape the workload.
pub(crate) fn settings() -> Vec<Setting> {
    vec![
        Setting::integer("keys", 1, registers::KEYS_MAX as u64, 3, "how many keys"),
        Setting::integer("clients", 1, registers::CLIENTS_MAX as u64, 3, "clients that ask at the same time"),
        Setting::switch("snapshots", true, "whether nodes are asked for snapshots"),
        Setting::switch("transfer", true, "whether operators ask nodes to stand for election"),
        Setting::integer("learners", 0, 2, 0, "further nodes, which operators may add as learners"),
        Setting::words(
            "membership",
            vec!["off", "single", "joint"],
            "off",
            "whether operators change the voters: one node at a time, or also to any set of them",
        ),
    ]
}

/// The nodes, clients and draws that go with these operations.
pub(crate) fn vocabulary(settings: &Settings, operations: Vec<Operation>) -> Vocabulary {
    Vocabulary {
        nodes: (settings.integer("nodes") + settings.integer("learners")) as NodeId,
        operators: ((1 << operations.len()) - 1) & !OF_CLIENTS,
        operations,
        draws: vec![DrawName { name: "pick", below: PICK_BELOW }, DrawName { name: "seed", below: u32::MAX }],
        clients: settings.integer("clients") as u8,
        ..Vocabulary::default()
    }
}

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
