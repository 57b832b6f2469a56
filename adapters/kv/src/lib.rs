//! A replicated key-value service as a target: a sample of our own, written well, with its own storage engine
//! and planted bugs.
//!
//! Some nodes keep one log (Raft, small) and apply it to some keys: `put`, `get`, `cas`. Reads go through the
//! log too. A call that a client makes again takes effect once. Each node keeps its log in a write-ahead log
//! with checksums, syncs it in a local step that may cover several entries (group commit), and now and then
//! writes a snapshot under another name, syncs it, renames it into place, syncs the directory, and begins a
//! new log file behind it.
//!
//! With `workload=cycle` and at least 4 `keys`, the keys form a ring that clients rearrange. `rotate` is an
//! optimistic transaction: the leader reads some keys from its state machine, and proposes an entry with this
//! read set. Applying the entry validates the read set, and fails if another transaction came first. `ring`
//! reads all keys, and a checker requires them to form one cycle.
//!
//! `entry`, `log`, `machine` and `message` have the data types, and `node`, `elect`, `replicate` and `client`
//! the protocol. [`Store`] is the storage engine, with `disk`, `wal`, `scan`, `snapshot` and `recovery`.
//! `view` shows a node to checkers, and `invariants` and `ring` check properties beyond those of all
//! replicated logs. [`BUGS`] lists the planted bugs.
//!
//! # What disks it survives
//!
//! The engine survives every disk contract except `lying-disk`, with any block size, which it takes from the
//! contract. It survives the media faults that the disk reports: errors, no space, short writes and short
//! reads. The node then refuses everything until it restarts. It does not survive silent corruption, because
//! a corrupt record at the end of the log looks like an unfinished one. A node whose disk contradicts its
//! synced writes refuses to go on. That is a failure, unless the contract has media faults or a lying disk. A
//! simulated node cannot end its own process, so it stays up and does nothing.
//!
//! # Which disk exposes which bug
//!
//! A test checks this against every crash state of two short workloads, with 64-byte blocks.
//!
//! | bug | `immediate` | `explicit-sync` | `ordered` | `torn-prefix` | `reorder-writes` | `posix-min` | `no-powersafe-overwrite` | `fsync-keeps` | `fsyncgate` | `lying-disk` |
//! | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
//! | none | - | - | - | - | - | - | - | - | - | lost |
//! | ack-before-sync | - | lost | lost | lost | lost | lost | lost | lost | lost | lost |
//! | no-dir-sync | - | lost | lost | lost | lost | lost | lost | lost | lost | lost |
//! | rename-before-data | - | lost | lost | lost | lost | lost | lost | lost | lost | lost |
//! | vote-not-durable | - | lost | lost | lost | lost | lost | lost | lost | lost | lost |
//! | torn-tail | - | - | - | lost | - | lost | lost | lost | lost | lost |
//! | prefix-order | - | - | - | - | lost | lost | lost | lost | lost | lost |
//! | atomic-multi-block | - | - | - | - | - | lost | lost | lost | lost | lost |
//! | sync-error-ignored | - | - | - | - | - | - | - | lost | lost | lost |
//!
//! # What is left out
//!
//! The protocol leaves out changes of membership, leases,
//! leadership transfer, a pre-vote, and flow control: a leader sends three entries at a time and sends them
//! again with each heartbeat until they are answered.
//!
//! ```
//! use misrule_world::{Choice, Report, Watch};
//!
//! let target = misrule_kv::kv();
//! let setup = target.setup(&[("nodes", "1")], "", &["durable@impl"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
//! // A node that hears of no leader for long enough leads, here without asking anybody.
//! while run.enabled().timers[0] == 1 {
//!     run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
//! }
//! // Its first entry is written, and waits for a sync.
//! assert_eq!(run.enabled().locals[0], 1);
//! assert!(report.violation.is_none());
//! ```

mod bugs;
mod bytes;
mod client;
mod disk;
mod elect;
mod entry;
mod invariants;
mod log;
mod machine;
mod mapping;
mod message;
mod node;
mod packed;
mod recovery;
mod replicate;
mod ring;
mod scan;
mod snapshot;
mod store;
mod system;
mod view;
mod wal;

pub use bugs::{BUGS, Bug};
pub use disk::{Options, StoreError};
pub use entry::{CLIENTS_MAX, Entry, KEYS_MAX, Op, Promise, Value};
pub use log::{Base, Log};
pub use machine::{Client, Machine, Outcome};
pub use message::{BATCH_MAX, Batch, Message};
pub use node::{NODES_MAX, Node, Role};
pub use recovery::Recovered;
pub use store::Store;
pub use system::{Kv, Server};
pub use view::View;

use misrule_checks::{LENSES_AT_MODEL, Replication, replicated};
use misrule_history::specifications::{Cell, Named};
use misrule_world::histories::Linearizable;
use misrule_world::{Control, NodeId, Recovery, Setting, Setup, SetupError, System, Target};

/// The periods of the election and heartbeat timers in the liveness phase, in rounds. A node campaigns after
/// two to five election timers, so an election has at least ten rounds, and needs two.
const TIMER_ROUNDS: [u32; 2] = [5, 3];

/// The service that the setup describes, and its checker.
///
/// # Errors
/// A lens that does not exist, or a ring that is too small.
pub fn open(setup: &Setup) -> Result<(Kv, Replication<Kv>), SetupError> {
    let (kv, settings, disk) = (Kv::new(setup)?, &setup.settings, setup.contract.disk);
    let policy = Recovery::of_majority(settings.integer("nodes") as NodeId);
    // Entries that are still on their way reach the disks after clients have stopped. Each fills at least one
    // block.
    let entry_bytes = settings.integer("value").max(disk.tear.unit.into());
    let disk_bytes_max = policy.disk_bytes_max.max(100 * entry_bytes);
    let policy = Recovery { timers: TIMER_ROUNDS.to_vec(), disk_bytes_max, ..policy };
    let mut checker = Replication::new(setup)?.recovers(policy);
    if !disk.lies && disk.media.outcomes().next().is_none() {
        checker = checker.with(invariants::DiskReadable);
    }
    checker = match settings.is_on("history") {
        true if kv.is_ring => checker.with(ring::RingIntact { elements: settings.integer("keys") as u8 }),
        true => checker.hears(Linearizable::new(kv.vocabulary(), Cell::key_value())),
        false => checker,
    };
    if settings.is_on("model") {
        checker = checker.follows_raft(setup, &kv)?;
    }
    Ok((kv, checker))
}

/// The target `kv`.
pub fn kv() -> Target {
    let bugs = BUGS.map(|(_, name, sentence)| (name, sentence));
    replicated("kv", open)
        .version(env!("CARGO_PKG_VERSION"))
        .description("a replicated key-value service with a write-ahead log, snapshots, and a leader")
        .setting(Setting::integer("nodes", 1, NODES_MAX as u64, 3, "nodes in the cluster"))
        .setting(Setting::integer("keys", 1, KEYS_MAX as u64, 3, "how many keys"))
        .setting(Setting::integer("clients", 1, CLIENTS_MAX as u64, 4, "clients that ask at the same time"))
        .setting(Setting::integer(
            "snapshot-every",
            1,
            1_000,
            6,
            "applied entries that are due for a snapshot",
        ))
        // Larger than a block, so that a single record may be torn.
        .setting(Setting::integer("value", 4, 8_192, 600, "bytes of a value"))
        .setting(Setting::words(
            "workload",
            vec!["keys", "cycle"],
            "keys",
            "what clients do: single keys, or transactions on a ring of keys",
        ))
        .setting(Setting::switch("history", true, "check what clients saw"))
        .setting(Setting::switch("model", true, "check each step against the Raft model"))
        .formerly("model", "off")
        .setting(Setting::switch("indexes", true, "whether the model checks match and commit indexes"))
        .formerly("indexes", "off")
        .survives("nodes", &["1", "2", "5"])
        .survives("keys", &["1", "4"])
        .survives("clients", &["1", "8"])
        .survives("snapshot-every", &["1", "2", "3", "6", "20"])
        .survives("value", &["4", "1500"])
        .survives("workload", &["cycle"])
        .bugs(&bugs)
        .specification(Named::KeyValue)
        .properties(&[
            ("disk-readable", "A node can read its own disk after every crash."),
            ("ring-intact", "The elements that clients are told form one ring."),
        ])
        .contract("reorder+loss+dup,posix-min")
        .survives_contracts(&["fifo", "tcp"])
        .survives_contracts(&["torn-prefix", "no-powersafe-overwrite", "fsyncgate"])
        .lenses(&LENSES_AT_MODEL)
        .modelled(|settings| settings.is_on("model"))
        .controls(&[Control::Draws])
}
