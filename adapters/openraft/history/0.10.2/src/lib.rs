//! openraft 0.10 as a target. It shares the disk, the state machine, the clients and the checks with the
//! adapter of 0.9.
//!
//! Each node has one timer, a tick of its clock, which fires all of the library's timers that are due. With
//! `flush=late` a local step syncs the disk, and with `work=slow` one ends a read of the log or a call of the
//! state machine.
//!
//! # What is left out
//!
//! No model follows it. There are no lease reads, since clocks run independently, and no reads at followers.
//! Some timer always runs, so only a recovery shows tasks that wait for each other. Of a membership with more
//! than two sets of voters, the checks know the first and the last.

#[path = "../../../src/bugs.rs"]
mod bugs;
#[path = "../../../src/command.rs"]
mod command;
#[expect(dead_code, reason = "only the model of 0.9 reads the journal")]
#[path = "../../../src/image.rs"]
mod image;
#[path = "../../../src/machine.rs"]
mod machine;
#[path = "../../../src/members.rs"]
mod members;
mod message;
#[path = "../../../src/moment.rs"]
mod moment;
mod network;
mod node;
#[path = "../../../src/numbers.rs"]
mod numbers;
#[path = "../../../src/registers.rs"]
mod registers;
#[path = "../../../src/replica.rs"]
mod replica;
#[expect(dead_code, reason = "only the model of 0.9 reads the members of a request")]
#[path = "../../../src/request.rs"]
mod request;
#[path = "../../../src/rpc.rs"]
mod rpc;
mod runtime;
mod storage;
#[expect(dead_code, reason = "0.10 orders purges itself")]
#[path = "../../../src/store.rs"]
mod store;
mod system;
mod types;
#[expect(dead_code, reason = "only the model of 0.9 asks what a node has heard, and whether it has halted")]
#[path = "../../../src/view.rs"]
mod view;
mod watch;
#[path = "../../../src/workload.rs"]
mod workload;

use misrule_checks::{Replication, replicated};
use misrule_history::specifications::{Cell, Named};
use misrule_world::histories::Linearizable;
use misrule_world::{Control, NodeId, Recovery, Setting, Target};
use replica::Invariants;
use system::Openraft;

/// Rounds between two ticks in a recovery: a request is answered by then, with a flush and slow work on its
/// way.
const TICK_ROUNDS: u32 = 6;

/// How many of the first bugs in `bugs::BUGS` this release has. The others are planted in files that it does
/// not share.
const SHARED_BUGS: usize = 6;

/// The target `openraft`.
pub fn openraft() -> Target {
    let target = replicated("openraft", |setup| {
        let system = Openraft::new(setup)?;
        let settings = &setup.settings;
        let mut policy = Recovery::of_majority(settings.integer("nodes") as NodeId);
        policy.timers = vec![TICK_ROUNDS];
        policy.rounds_max *= 2;
        // Any node may be the last voter.
        if workload::changes(settings) {
            policy.may_stay_down = 0;
        }
        let clients = Linearizable::new(&system.vocabulary, Cell::key_value());
        let checker =
            Replication::new(setup)?.with(Invariants::new(settings)).hears(clients).recovers(policy);
        Ok((system, checker))
    })
    .description("openraft 0.10: Raft as tasks, on an executor whose order is chosen")
    .bugs(&bugs::BUGS.map(|(_, name, sentence)| (name, sentence))[..SHARED_BUGS])
    .specification(Named::KeyValue)
    .properties(&[replica::CONTRACT_OF_STORAGE, replica::NODE_RUNS])
    .contract("reorder+loss+dup,explicit-sync")
    .controls(&[Control::Draws]);
    let mut target = settings().into_iter().fold(target, Target::setting);
    for (name, values) in SURVIVED {
        target = target.survives(name, values);
    }
    target.survives_contracts(&["fifo"]).survives_contracts(&["ordered"])
}

const SURVIVED: [(&str, &[&str]); 17] = [
    ("nodes", &["4", "5"]),
    ("keys", &["1"]),
    ("learners", &["1"]),
    ("membership", &["single", "joint"]),
    ("snapshots", &["off"]),
    ("transfer", &["off"]),
    ("flush", &["late"]),
    ("work", &["slow"]),
    ("tasks", &["fifo"]),
    ("pipeline", &["on"]),
    ("pre-vote", &["on"]),
    ("relaxed-reads", &["on"]),
    ("leader-restore", &["off"]),
    ("early-broadcast", &["on"]),
    ("quorum-probe", &["on"]),
    ("small-channels", &["on"]),
    ("save-committed", &["off"]),
];

fn settings() -> Vec<Setting> {
    let mut settings = workload::settings();
    settings.extend([
        Setting::integer("nodes", 3, 7, 3, "voters in the cluster"),
        store::flush(),
        Setting::words(
            "work",
            vec!["fast", "slow"],
            "fast",
            "when reads of the log and calls of the state machine end: at once, or in a local step",
        ),
        Setting::words(
            "tasks",
            vec!["any", "fifo"],
            "any",
            "order of a node's tasks: drawn, or as they are woken",
        ),
        Setting::switch("pipeline", false, "whether a leader sends appends before earlier ones are answered"),
        Setting::switch("pre-vote", false, "`enable_pre_vote`"),
        Setting::switch("relaxed-reads", false, "`enable_relaxed_read`"),
        Setting::switch("leader-restore", true, "`enable_leader_restore`"),
        Setting::switch("early-broadcast", false, "`broadcast_submitted_on_append`"),
        Setting::switch("quorum-probe", false, "`quorum_loss_probe_interval`, at its lowest value"),
        Setting::switch("small-channels", false, "whether the library's channels hold one item each"),
        Setting::switch("save-committed", true, "whether the log keeps the commit index"),
    ]);
    settings
}
