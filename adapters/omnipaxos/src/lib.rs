//! The crate omnipaxos as a target: servers over a simulated disk, driven through the public interface as a
//! user would.
//!
//! Left out: custom priorities, and the configuration that follows a stop sign.
//! The crate's documentation does not say whether links keep the order of messages, so the default
//! contract lets them reorder; the protocol's paper assumes that they do not: run with `fifo` for that.
//!
//! The model [`sequence_paxos`](misrule_models::sequence_paxos) follows every step, with no deviation, under
//! every contract, unless batches or one of the optional features are on.
//! Over links that lose order its properties break at the step where a checker
//! fails: the protocol does not survive such links.
//!
//! If the liveness phase leaves some servers down, it expects progress of a majority, not of each running
//! server. A server that has promised the ballot of an absent server answers `NotAccepted` to every leader
//! with a lower ballot. The leader then ignores it (0.2.4, `handle_notaccepted`), and the server does not
//! take over either, since it hears from a working leader. It catches up at the next election. This breaks no
//! promise of the crate, but the log has one copy fewer meanwhile. A liveness test of the engine shows it in
//! three steps.
//!
//! The default `trim=on` exposes a known bug, a panic that happens even with `--contract tcp`. The settings
//! `batches`, `snapshots` and `reconfigure` each expose another. The crate panics at a storage error, which
//! counts as a crash of the node. The repository's regression corpus leaves out the README's bug, so that a
//! campaign reports it as new.
//!
//! ```
//! use misrule_world::{Choice, Report, Watch};
//!
//! let target = misrule_omnipaxos::omnipaxos();
//! let setup = target.setup(&[], "", &["pairs@impl"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
//! run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
//! assert!(report.violation.is_none());
//! assert!(run.enabled().waiting > 0, "heartbeats are on their way");
//! ```

mod bugs;
mod convert;
mod election;
mod image;
mod logger;
mod mapping;
mod message;
mod reads;
mod record;
mod replica;
mod store;
mod system;
mod value;

pub use image::{Image, SharedImage};
pub use message::{Kind, Wire};
pub use system::{Node, Omnipaxos, Role, View};
pub use value::{Value, Values};

use misrule_checks::{LENSES_AT_MODEL, Replication, replicated};
use misrule_world::{Batches, Recovery, Setting, Settings, Target};

misrule_goals::goals_for!("omnipaxos");

/// Rounds between two ticks in the liveness phase. An election takes one tick, and a heartbeat's round trip
/// up to two rounds. With faster ticks, no server would hear from another in time.
const TICK_ROUNDS: u32 = 3;

const PROPERTIES: [(&str, &str); 6] = [
    ("reads-match-storage", "A server tells its user what it has stored."),
    ("snapshot-is-whole", "A snapshot holds each compacted entry once."),
    ("takeover-has-reason", "A server takes over only if it hears a quorum, of which nobody has a leader."),
    ("working-leader-stays", "A server whose leader has a quorum asks for no other."),
    ("lost-leader-is-noticed", "A server whose leader is silent or has no quorum asks for another."),
    ("takeover-begins", "A server that is told to take over promises itself a ballot."),
];

/// Features that only some users of the crate need, and that the model lacks.
const OPTIONAL: [(&str, &str); 4] = [
    ("snapshots", "whether clients ask for snapshots, in place of trimming"),
    ("reconfigure", "whether clients ask to end the log with a stop sign; no progress is checked then"),
    ("takeovers", "whether clients ask servers to become the leader"),
    ("flexible-quorums", "whether two servers decide an entry, and all but one elect a leader"),
];

/// The model compares the messages of each step. In a batch the crate hides them, and merges some.
fn is_modeled(settings: &Settings) -> bool {
    !Batches::are_on(settings) && !OPTIONAL.iter().any(|(name, _)| settings.is_on(name))
}

/// The target `omnipaxos`.
pub fn omnipaxos() -> Target {
    let target = replicated("omnipaxos", |setup| {
        let is_flexible = setup.settings.is_on("flexible-quorums");
        let may_stay_down = if is_flexible { 1 } else { (setup.settings.integer("nodes") as u8 - 1) / 2 };
        let policy = Recovery {
            may_stay_down,
            operation: Some(system::APPEND),
            timers: vec![TICK_ROUNDS],
            ..Recovery::default()
        };
        let mut checker = Replication::new(setup)?;
        if is_flexible {
            checker = checker.commit_quorum(system::WRITE_QUORUM);
        }
        checker = if setup.settings.is_on("reconfigure") {
            checker
        } else if setup.settings.word("progress") == "all" {
            checker.recovers(policy)
        } else {
            checker.majority_recovers(policy)
        };
        if is_modeled(&setup.settings) {
            checker = checker.follows(setup, mapping::model(setup), mapping::Steps::new(setup))?;
        }
        Ok((Omnipaxos::new(setup), checker))
    })
    .version("0.2.4")
    .description("omnipaxos: replicated log with leader election, Sequence Paxos, and trimming")
    .setting(Setting::integer("nodes", 3, 7, 3, "servers in the cluster"))
    .setting(Setting::switch("trim", true, "whether clients ask to trim the log"))
    .setting(Setting::integer("batch", 1, 16, 1, "entries that a server collects before it stores them"))
    // The crate's default is 100. A small number lets short schedules reach a resend.
    .setting(Setting::integer("resend", 1, 200, 5, "ticks after which unanswered messages are sent again"))
    // A restarted server with a higher ballot stays out until the next election, and the crate allows that.
    .setting(Setting::words(
        "progress",
        vec!["majority", "all"],
        "majority",
        "who must decide new entries once faults stop",
    ))
    .formerly("progress", "all")
    .contract("reorder,explicit-sync")
    .setting(Setting::switch(
        "reads",
        false,
        "whether each step reads the log, and compares it with the storage",
    ))
    .survives("reads", &["on"])
    .batches()
    .survives("nodes", &["4", "5"])
    .survives("trim", &["off"])
    .survives("batch", &["2", "4"])
    .survives("resend", &["2", "20"])
    .survives_contracts(&["fifo", "fifo+loss", "tcp"])
    .bugs(&bugs::BUGS.map(|(_, name, sentence)| (name, sentence)))
    .properties(&PROPERTIES)
    .lenses(&LENSES_AT_MODEL)
    .modelled(is_modeled);
    OPTIONAL.into_iter().fold(target, |target, (name, help)| {
        target.setting(Setting::switch(name, false, help)).survives(name, &["on"])
    })
}
