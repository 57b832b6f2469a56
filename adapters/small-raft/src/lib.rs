//! A small Raft as a target: a sample implementation of our own, plainly written from the paper, with planted
//! bugs.
//!
//! Sources: Ongaro, Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 2; Ongaro,
//! "Consensus: Bridging Theory and Practice", 2014, chapter 4 for changes of one server at a time (with the
//! correction that he published in 2015) and section 6.4 for reads that are confirmed by a round of
//! heartbeats.
//!
//! A server writes term, vote and log as records to the simulated disk. The local step `sync` makes them
//! durable, and messages that depend on them wait until then.
//!
//! `message` and `log` have the data types, `server` a server's state and storage, and `election`,
//! `replication` and `client` the protocol. `view` shows a server to checkers and lenses, and `datum` to a
//! TLA+ specification. `reads` checks the clients' reads, `mapping` translates steps into actions of the Raft
//! model, and [`BUGS`] lists the planted bugs.
//!
//! What this implementation leaves out: snapshots (the log is never cut), a state machine (a read returns how
//! much is committed), pre-votes, leader transfer, the catching up of new servers before they are added.
//!
//! ```
//! use misrule_world::{Choice, Report, Watch};
//!
//! let target = misrule_small_raft::small_raft();
//! let setup = target.setup(&[], "", &["pairs@impl"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
//! // After four timers without a leader, a server campaigns. It asks for votes once its own is synced.
//! for _ in 0..4 {
//!     run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
//! }
//! assert_eq!(run.enabled().waiting, 0);
//! run.step(Choice::Local { node: 0, step: 0 }, &mut report);
//! assert_eq!(run.enabled().waiting, 2);
//! ```

mod bugs;
mod client;
mod datum;
mod election;
mod log;
mod mapping;
mod message;
mod reads;
mod record;
mod replication;
mod server;
mod system;
mod view;

pub use bugs::{BUGS, Bug};
pub use log::{Log, Slot};
pub use message::{BATCH, Entry, Message, Payload};
pub use server::{NODES_MAX, Role, Server};
pub use system::{Node, SmallRaft};
pub use view::{Seen, View};

use misrule_checks::{LENSES_AT_MODEL, Replication, replicated};
use misrule_world::{NodeId, Recovery, Setting, Settings, Target};
use reads::Reads;

/// The periods of the election and heartbeat timers in the liveness phase, in rounds.
const TIMER_ROUNDS: [u32; 2] = [5, 3];

fn is_modeled(settings: &Settings) -> bool {
    settings.word("model") != "off"
}

/// The target `small-raft`.
pub fn small_raft() -> Target {
    let bugs = BUGS.map(|(_, name, sentence)| (name, sentence));
    replicated("small-raft", |setup| {
        let mut checker = Replication::new(setup)?.with(Reads::default());
        if is_modeled(&setup.settings) {
            checker = checker.follows(setup, mapping::model(setup)?, mapping::Steps::new(setup))?;
        }
        // A server that has removed itself never campaigns, though it may be the only one that could win
        // (Ongaro's thesis, section 4.2.2). So changes of members come with no promise of progress.
        let is_fixed = !setup.settings.is_on("membership");
        let nodes = setup.settings.integer("nodes") as NodeId;
        let policy = Recovery { timers: TIMER_ROUNDS.to_vec(), ..Recovery::of_majority(nodes) };
        Ok((SmallRaft::new(setup), if is_fixed { checker.recovers(policy) } else { checker }))
    })
    .version(env!("CARGO_PKG_VERSION"))
    .description("a small Raft of our own: a replicated log with reads and changes of one member at a time")
    .setting(Setting::integer("nodes", 3, NODES_MAX as u64, 3, "servers in the cluster"))
    .setting(Setting::switch("membership", false, "whether clients add and remove servers"))
    .setting(Setting::switch("reads", true, "whether clients read"))
    .setting(Setting::integer("clients", 1, 8, 3, "clients that ask at the same time"))
    .setting(Setting::words(
        "model",
        vec!["guide", "judge", "off"],
        "judge",
        "whether the model only guides the search, or also fails on a step that it refuses",
    ))
    .formerly("model", "guide")
    .setting(Setting::switch("restored-vote", true, "whether the model checks the vote after a restart"))
    .formerly("restored-vote", "off")
    .survives("nodes", &["4", "5", "7"])
    .survives("membership", &["on"])
    .survives("reads", &["off"])
    .bugs(&bugs)
    .properties(&[(
        "reads-see-what-was-acknowledged",
        "A read sees every write that was acknowledged before it began.",
    )])
    .contract("reorder,explicit-sync")
    .survives_contracts(&["reorder+loss+dup", "fifo,clock=within-10%"])
    .survives_contracts(&["ordered"])
    .lenses(&LENSES_AT_MODEL)
    .modelled(is_modeled)
}
