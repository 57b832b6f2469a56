//! The crate `raft` of tikv as a target: nodes over a simulated disk, driven through the public interface as
//! a user would, in the order that the crate's documentation prescribes.
//!
//! A node's disk has a log of records. The node writes entries and then the hard state, each as one record,
//! and syncs them before it sends anything that depends on them. A commit index that a leader learns after
//! the sync is synced with the next write, since the crate asks for no more.
//!
//! The crate draws election timeouts at random. Here they are draws of the schedule.
//!
//! `system` sets up the cluster, and `node` drives the crate. `workload`, `node::client` and `machine` are
//! the service on the log; `image` and `store` are the storage. `view` and `replica` show a node to checkers
//! and lenses, and `invariants` and `node::audit` check this target's own properties. `mapping` translates
//! steps into the model's actions, with the details that `steps` records. `compat` hides the differences
//! between releases, `extras` has the crate's optional features, and `bugs` the planted bugs.
//!
//! The default settings avoid the crate's known bugs. `membership=single` with `leaver-steps-down=off`
//! exposes a panic, and so does `flush=always-later`. `reads=lease` with `check-quorum=on` gives a stale
//! read, even under `fifo,clock=within-0%`.
//!
//! The model does not support `group-commit`, and supports `batches` only with `flush=at-once`. Liveness is
//! not checked with `ask-snapshots`. With membership changes, it needs `pre-vote` or `check-quorum`, and also
//! `fresh-snapshots=on` or `snapshots=off`.
//!
//! ```
//! use misrule_world::{Choice, Report, Watch};
//!
//! let target = misrule_raft::raft();
//! let setup = target.setup(&[], "", &["pairs@impl"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
//! // A node that hears of no leader for long enough asks for votes.
//! while run.enabled().waiting == 0 {
//!     run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
//! }
//! assert!(report.violation.is_none());
//! ```

#![cfg_attr(not(feature = "since-0-6"), allow(dead_code, reason = "older releases have fewer settings"))]

mod bugs;
mod compat;
mod datum;
mod extras;
mod image;
mod invariants;
#[cfg(feature = "since-0-6")]
mod logger;
mod machine;
#[cfg(feature = "since-0-6")]
mod mapping;
mod message;
mod node;
mod replica;
mod steps;
mod store;
mod system;
#[cfg(all(test, feature = "since-0-6"))]
mod tests;
mod view;
mod workload;

use misrule_checks::{LENSES_AT_MODEL, Replication, replicated};
use misrule_history::specifications::{Cell, Named};
use misrule_world::histories::Linearizable;
use misrule_world::{Batches, Control, NodeId, Recovery, Setting, Settings, System, Target};

/// Rounds between two ticks in the liveness phase. A heartbeat's round trip takes at most two.
const TICK_ROUNDS: u32 = 3;

/// The progress that the cluster promises with these settings.
fn recovery(settings: &Settings) -> Option<Recovery> {
    // A follower may wait for a snapshot of entries that cannot be committed without it.
    if extras::is_on(settings, "ask-snapshots") {
        return None;
    }
    let mut policy = Recovery::of_majority(settings.integer("nodes") as NodeId);
    policy.timers = vec![TICK_ROUNDS];
    // Ticks slow down during a recovery, so twice as many take four times as many rounds.
    policy.rounds_max *= (settings.integer("election-ticks") as u32).div_ceil(3).pow(2);
    // Followers that catch up may each have a full window of appends, or of their answers.
    policy.waiting_max += ((settings.integer("nodes") - 1) * settings.integer("in-flight")) as u32;
    if extras::is_on(settings, "group-commit") {
        policy.may_stay_down = 0;
    }
    if settings.word("membership") == "off" {
        return Some(policy);
    }
    // Any node may be the last voter.
    policy.may_stay_down = 0;
    // A new member refuses a snapshot from before it joined.
    let catches_up = !settings.is_on("snapshots") || extras::is_on(settings, "fresh-snapshots");
    // A node that returns with a higher term reports that term to the leader only with one of these options.
    let is_heard = settings.is_on("pre-vote") || settings.is_on("check-quorum");
    (catches_up && is_heard).then_some(policy)
}

fn is_modeled(settings: &Settings) -> bool {
    let shows_writes = !Batches::are_on(settings) || settings.word("flush") == "at-once";
    cfg!(feature = "since-0-6") && shows_writes && !extras::is_on(settings, "group-commit")
}

/// The target `raft`.
pub fn raft() -> Target {
    let target = replicated("raft", |setup| {
        let system = system::Raft::new(setup)?;
        let settings = &setup.settings;
        let mut checker = Replication::new(setup)?.with(invariants::Invariants::new(settings));
        if settings.is_on("history") {
            let clients = Linearizable::new(system.vocabulary(), Cell::key_value());
            checker = checker.hears(clients);
        }
        if let Some(policy) = recovery(settings) {
            checker = checker.recovers(policy);
        }
        #[cfg(feature = "since-0-6")]
        if is_modeled(settings) {
            checker = checker.follows(setup, mapping::model(setup)?, mapping::Steps::new(setup))?;
        }
        Ok((system, checker))
    })
    .version("0.7.0")
    .description(
        "raft of tikv: a replicated key-value service on its log, with snapshots and changes of membership",
    )
    .setting(Setting::integer("nodes", 3, 7, 3, "nodes in the cluster: 3, 5 or 7"))
    .bugs(&bugs::BUGS.map(|(_, name, sentence)| (name, sentence)))
    .specification(Named::KeyValue)
    .properties(&node::PROPERTIES)
    .properties(&[("reads-never-stale", "A read sees every write that was acknowledged before it began.")])
    .contract("reorder,explicit-sync")
    .lenses(&LENSES_AT_MODEL)
    .modelled(is_modeled)
    .controls(&[Control::Draws]);
    extras::declare(settings().into_iter().fold(target, Target::setting))
        .batches()
        .formerly("read-index", "off")
        .formerly("unique-reads", "off")
        .survives("nodes", &["5", "7"])
        .survives("in-flight", &["1", "256"])
        .survives("keys", &["1"])
        .survives("pre-vote", &["on"])
        .survives("check-quorum", &["on"])
        .survives("transfer", &["off"])
        .survives("snapshots", &["off"])
        .survives("membership", compat::MEMBERSHIPS)
        .survives("leaver-steps-down", &["off"])
        .survives("apply", compat::APPLIES)
        .survives("flush", compat::FLUSHES)
        .survives("sync", &["must-sync"])
        .survives_contracts(&["reorder+loss", "reorder+loss+dup", "fifo+loss"])
        .survives_contracts(&["ordered"])
}

/// The settings other than `nodes` and `bug`.
fn settings() -> Vec<Setting> {
    vec![
        // The crate's default is 20; a small number lets short schedules reach an election.
        Setting::integer("election-ticks", 2, 20, 3, "ticks of the shortest election timeout"),
        Setting::integer("in-flight", 1, 256, 4, "messages with entries that may be on their way to a node"),
        Setting::integer("keys", 1, machine::KEYS_MAX as u64, 3, "how many keys"),
        Setting::integer("clients", 1, machine::CLIENTS_MAX as u64, 3, "clients that ask at the same time"),
        Setting::words(
            "reads",
            vec!["safe", "lease"],
            "safe",
            "how reads are confirmed; lease needs check-quorum",
        ),
        Setting::switch("pre-vote", false, "whether nodes ask first whether they would be elected"),
        Setting::switch("check-quorum", false, "whether a leader that hears of no quorum steps down"),
        Setting::switch("transfer", true, "whether clients ask for other leaders"),
        Setting::switch("snapshots", true, "whether clients ask for snapshots in place of entries"),
        Setting::words(
            "membership",
            compat::MEMBERSHIPS.to_vec(),
            "off",
            "whether clients change the configuration: one node at a time, or also through joint ones",
        ),
        Setting::switch(
            "leaver-steps-down",
            true,
            "whether a leader that votes no more steps down; the crate lets it go on, panics, and reads \
             what is stale",
        ),
        Setting::words(
            "apply",
            compat::APPLIES.to_vec(),
            "at-once",
            "whether entries are applied by a step of their own",
        ),
        Setting::words(
            "flush",
            compat::FLUSHES.to_vec(),
            "at-once",
            "whether the disk is synced by a step of its own; always-later in cases too in which the crate \
             panics",
        ),
        Setting::words(
            "sync",
            vec!["always", "must-sync"],
            "always",
            "whether the disk is synced after every write, or only where the crate says that it must be",
        ),
        Setting::switch(
            "read-index",
            true,
            "whether the model checks the index that a client is answered from",
        ),
        Setting::switch("unique-reads", true, "whether a read's context differs from those before a restart"),
        Setting::switch("history", true, "check what clients saw"),
    ]
}
