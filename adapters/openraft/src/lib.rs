//! The crate openraft as a target: nodes of tokio tasks, each on an [executor](misrule_executor) of its own,
//! over a simulated disk, driven through the public interface as a user would.
//!
//! A request between nodes is a message, and so is its answer; a message that is lost lets the request run
//! into its timeout, which is a timer. The order in which a node's tasks run is a draw (`tasks=any`), or each
//! poll is a local step (`tasks=step`). Writes of log and vote are synced at once, or wait for a local step
//! that syncs the disk (`flush=late`): the library answers nobody meanwhile. A crash drops everything that a
//! node has; it starts again from its disk.
//!
//! Elections begin by openraft's own clock (`elections=ticks`), or when the operator asks for one
//! (`elections=trigger`). Clients put, get, and compare and set values of keys; what they see is checked.
//!
//! The cluster starts with its membership in each log, as `Raft::initialize` writes it on every node.
//! Operators may add and remove learners and voters, ask for snapshots, after which logs are purged, and for
//! elections.
//!
//! # What is left out
//!
//! `tasks=step`, `stale-appends=sent` and more than 7 nodes with the learners are not followed by the model.
//! There is no transfer of leadership in this release: an operator asks the node that is to lead to stand for
//! election.
//!
//! Liveness is checked only with `elections=ticks` and without `tasks=step`. Campaigns barely exercise
//! membership changes on five nodes with late flushes.
//!
//! # Known problems
//!
//! The default settings avoid them. With `membership=single` the cluster can be left without a leader,
//! `stale-appends=sent` breaks logs, and `flush=late` shuts a leader down. With `purges=at-once` a crash
//! destroys a node, and `reads=at-once` gives stale reads.
//!
//! The packages in `history/` build the target with other releases. The one for 0.10.2 has no model, and has
//! settings of its own.
//!
//! ```
//! use misrule_world::{Choice, Report, Watch};
//!
//! let target = misrule_openraft::openraft();
//! let setup = target.setup(&[("elections", "trigger"), ("flush", "late")], "", &["pairs@impl"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
//! // Somebody asks node 1 to stand for election: its vote goes to the disk first.
//! run.step(Choice::Timer { node: 0, timer: 2 }, &mut report);
//! assert_eq!(run.enabled().locals[0], 1);
//! run.step(Choice::Local { node: 0, step: 0 }, &mut report);
//! assert!(report.violation.is_none());
//! assert_eq!(run.enabled().waiting, 2, "two requests for votes are on their way");
//! ```

mod bugs;
mod command;
mod image;
mod machine;
mod mapping;
mod members;
mod message;
mod moment;
mod network;
mod node;
mod numbers;
mod registers;
mod replica;
mod request;
mod rpc;
mod storage;
mod store;
mod system;
#[cfg(test)]
mod tests;
mod types;
mod view;
mod workload;

use mapping::Steps;
use misrule_checks::{LENSES_AT_MODEL, Replication, replicated};
use misrule_history::specifications::{Cell, Named};
use misrule_world::histories::Linearizable;
use misrule_world::{Control, NodeId, Recovery, Setting, Target};
use replica::Invariants;
use system::Openraft;
use workload::changes;

/// The periods of the timers `tick` and `timeout` in the liveness phase, in rounds. A heartbeat's round trip
/// fits between two ticks, and a request's timeout also leaves time for a flush.
const TIMER_ROUNDS: [u32; 2] = [3, 5];

/// The longest that a voter waits: a lease, an election timeout, and two more if it has seen a longer log.
/// That is five ticks, and the first tick may come at once.
const SILENT_TICKS: u32 = 6;

/// The target `openraft`.
pub fn openraft() -> Target {
    let target = replicated("openraft", |setup| {
        let system = Openraft::new(setup)?;
        let settings = &setup.settings;
        let mut checker = Replication::new(setup)?.with(Invariants::new(settings));
        if settings.is_on("history") {
            let clients = Linearizable::new(&system.vocabulary, Cell::key_value());
            checker = checker.hears(clients);
        }
        // Liveness is not checked if elections depend on an operator's timing, or if each poll is a choice,
        // because rounds then do not measure time.
        if settings.word("elections") == "ticks" && settings.word("tasks") != "step" {
            let mut policy = Recovery::of_majority(settings.integer("nodes") as NodeId);
            policy.timers = TIMER_ROUNDS.to_vec();
            // Any node may be the last voter.
            if changes(settings) {
                policy.may_stay_down = 0;
            }
            checker = checker.recovers(policy);
            // A node that waits for its disk ignores ticks, and a sole voter does not repeat its election.
            if settings.word("flush") == "now" && !changes(settings) {
                checker = checker.campaigns_within(SILENT_TICKS, system::TICK);
            }
        }
        if let Some(model) = mapping::model(setup) {
            checker = checker.follows(setup, model, Steps::new(setup))?;
        }
        Ok((system, checker))
    })
    .version("0.9.25")
    .costly_steps()
    .description("openraft: Raft as tokio tasks, on an executor whose order is chosen")
    .setting(Setting::integer("nodes", 3, 7, 3, "voters in the cluster"))
    .bugs(&bugs::BUGS.map(|(_, name, sentence)| (name, sentence)))
    .specification(Named::KeyValue)
    .properties(&[
        replica::CONTRACT_OF_STORAGE,
        ("no-deadlock", "A task of openraft does not wait for what nobody will do."),
        replica::NODE_RUNS,
    ])
    .contract("reorder+loss+dup,explicit-sync")
    .lenses(&LENSES_AT_MODEL)
    .modelled(mapping::is_modeled)
    .controls(&[Control::Draws]);
    settings()
        .into_iter()
        .fold(target, Target::setting)
        .formerly("read-index", "off")
        .survives("nodes", &["4", "5", "7"])
        .survives("elections", &["trigger"])
        .survives("flush", &["late"])
        .survives("tasks", &["fifo", "step"])
        .survives("keys", &["1"])
        .survives("snapshots", &["off"])
        .survives("transfer", &["off"])
        .survives("learners", &["1"])
        .survives("membership", &["single", "joint"])
        .survives("stale-appends", &["sent"])
        .survives("purges", &["at-once"])
        .survives_contracts(&["fifo"])
        .survives_contracts(&["ordered"])
}

/// The settings other than `nodes` and `bug`.
fn settings() -> Vec<Setting> {
    let mut settings = vec![
        Setting::words(
            "elections",
            vec!["ticks", "trigger"],
            "ticks",
            "who asks for elections: openraft's clock, or the operator",
        ),
        store::flush(),
        Setting::words(
            "tasks",
            vec!["any", "fifo", "step"],
            "any",
            "order of a node's tasks: drawn, as they are woken, or a local step for each poll",
        ),
    ];
    settings.extend(workload::settings());
    settings.extend([
        Setting::words(
            "reads",
            vec!["careful", "at-once"],
            "careful",
            "when a leader that has started again answers reads: with all that it had applied, or as soon \
             as the library lets it",
        ),
        Setting::words(
            "stale-appends",
            vec!["dropped", "sent"],
            "dropped",
            "what becomes of entries that a former leader sends and never had so: of a later leader, or \
             with a hole before them",
        ),
        Setting::words(
            "purges",
            vec!["careful", "at-once"],
            "careful",
            "when the log goes that a leader's snapshot replaces: with its installation, or before it, when \
             the library asks",
        ),
        Setting::switch(
            "read-index",
            true,
            "whether the model checks the index that a client is answered from",
        ),
        Setting::switch("history", true, "check what clients saw"),
    ]);
    settings
}
