//! The embedded database redb as a target: one node, one file on the simulated disk, driven through the
//! public interface as a user would.
//!
//! A client keeps at most one write transaction open and does one operation of it a request, over three
//! tables whose values take from a few bytes to more than a page. It commits with both durability levels, in
//! one phase, in two, and with quick-repair; makes, restores and drops ephemeral and persistent savepoints;
//! reads in transactions that stay open; compacts, checks the integrity, closes and opens again.
//!
//! The first start creates the file, and no crash falls into that, unless the setting `create` leaves it to
//! the first request. Then `opens-after-crash` fails, up to release 5.0.1: a process that ends after redb has
//! set the length of the new file, and before its header is there, leaves a file that redb refuses as one
//! that is not a database. No commit is lost, and redb does not promise to initialize a file that is not
//! empty; but its user has to see that it may be removed (`recreate`), or has to create it under another name
//! and rename it.
//!
//! Where the setting `peer` shares the file, `kill` ends one writer in the middle of a call. With
//! `rare-calls`, a transaction may end in a panic, and a request for a lock or for the file's length may
//! fail. The error of such a call is no failure, and its commit may be there or not.
//!
//! # What must hold
//!
//! - `acknowledged-commits-survive`: after a start the tables and persistent savepoints are those of a
//!   commit, not older than the last one acknowledged as durable, and not younger than the last one begun.
//! - `transactions-are-atomic`: they are not a mixture of commits.
//! - `opens-after-crash`, `opens-after-close`: the database opens.
//! - `integrity-check-passes`: `check_integrity` returns `Ok(true)`. It may repair what a killed writer
//!   or a panic has left.
//! - `reads-see-one-commit`: a read transaction sees what was committed when it began, a restored savepoint
//!   is what was saved.
//! - `requests-succeed`: no other error, and no panic (the world's checker). redb refuses exactly the
//!   savepoints that a restored older one made invalid, and a multimap holds what was put into it.
//! - `io-error-stops-writes`: after an I/O error, no write transaction begins until the database is opened
//!   again.
//! - `locks-keep-others-out`: with the setting `peer`, a second process opens the file only as the first one
//!   allows.
//! - `header-is-locked`: with `peer`, a process writes the header only under its lock.
//! - `commits-show-once-synced`: with `peer`, the header shows a commit to readers after its sync, and by the
//!   end of the call.
//! - `locks-are-released`: with `peer`, a process without transactions or savepoints pins none for the
//!   others.
//! - `closed-file-is-left-alone`: with `peer`, redb makes no call on a backend that it has closed.
//! - `close-keeps-commits`: a close without trouble keeps the last commit, also one with `Durability::None`.
//! - `close-needs-no-repair`: after a close without trouble, the next open repairs nothing. With
//!   `peer=refused`, a process that only reads can open the file in between.
//! - `open-file-is-marked`: opening a database writes the mark that asks for a recovery at the next start,
//!   and so does each durable commit.
//! - `magic-comes-last`: a new file is synced before it is marked as a database.
//! - `two-phases-sync-twice`: a commit in two phases syncs twice.
//!
//! Commits with `Durability::None` may be lost, the last ones first; a later durable commit makes them
//! durable. What a client has seen after a start stays, whatever happens.
//!
//! Errors that are no failure: compaction and integrity
//! checks while savepoints or read transactions live, a lower durability for a transaction that touched
//! persistent savepoints. Where the contract lets the disk report an error, every error that follows is legal
//! until the database was opened again, and the commit that met it may be there or not; a disk that returns
//! wrong bytes is outside what redb claims to survive.
//!
//! # Contract
//!
//! redb claims that it needs atomic bytes, durable syncs and powersafe overwrite, nothing more. The default
//! is `posix-min,block=64`: blocks small enough to tear a commit slot (128 bytes) and the header (320 bytes),
//! which is what the claim allows. `block=1` is the whole claim, and slow; `block=512` is what disks with
//! sectors do. A torn header can bring back a commit that was rolled back (`trophies/README.md`),
//! which `transactions-are-atomic` reports. The name of the file is synced by the client, as redb leaves that
//! to its user.
//!
//! Left out: several threads, calls of two processes that overlap, and calls while a panic unwinds.
//!
//! # Known bugs
//!
//! `--contract fsyncgate`, `create=on` and `rare-calls=all` each expose one, and so does `rare-calls=on` with
//! `peer=writer` and `multimap=on`. The packages in `history/` build the target with other releases. 4.1.0
//! and 4.2.0 need `check=off`, because their integrity check fails after ordinary steps.
//!
//! ```
//! use misrule_world::{Choice, Keep, NO_CLIENT, Report, Watch};
//!
//! let target = misrule_redb::redb();
//! let setup = target.setup(&[], "", &[]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch::default(), &mut report);
//! let request =
//!     |operation, argument| Choice::Request { node: 0, operation, client: NO_CLIENT, argument };
//! // A value is inserted and committed, and the node loses power.
//! run.step(request(0, 1), &mut report);
//! run.step(request(3, 0), &mut report);
//! run.step(Choice::Crash { node: 0, keep: Keep::NONE }, &mut report);
//! run.step(Choice::Restart { node: 0 }, &mut report);
//! assert!(report.violation.is_none());
//! ```

#![cfg_attr(feature = "until-4-2", allow(dead_code, reason = "older releases have fewer settings"))]

mod backend;
mod checker;
mod client;
mod contents;
mod index;
mod ledger;
#[cfg(not(feature = "until-4-2"))]
mod locks;
mod operations;
mod options;
#[cfg(not(feature = "until-4-2"))]
mod processes;
mod system;
mod tables;
mod view;

pub use checker::RedbChecker;
pub use client::Node;
pub use contents::{Contents, KEYS, SAVED, State, TABLES};
pub use system::Redb;
pub use view::{Answer, View};

use misrule_world::{Control, Setting, Target, target};

misrule_goals::goals_for!("redb");

/// Longest execution: a step takes some 50 microseconds.
const STEPS_MAX: u32 = 1_000;

/// The values of the setting `peer`. Old releases ask a backend for no locks.
const PEERS: &[&str] =
    if cfg!(feature = "until-4-2") { &["none"] } else { &["none", "refused", "reader", "writer"] };

/// The values of `rare-calls`.
const RARE: &[&str] = if cfg!(feature = "until-4-2") { &["off"] } else { &["off", "on", "all"] };

const PROPERTIES: &[(&str, &str)] = &[
    ("acknowledged-commits-survive", "A durable commit is there after every crash."),
    ("close-keeps-commits", "A database that was closed opens with its last commit."),
    ("close-needs-no-repair", "A database that was closed opens without a repair."),
    ("closed-file-is-left-alone", "A process makes no call on a file that it has closed."),
    ("commits-show-once-synced", "Other processes see a commit once it is synced, and no sooner."),
    ("header-is-locked", "A process that shares the file writes the header only under its lock."),
    ("integrity-check-passes", "The database's own check finds nothing to repair."),
    ("io-error-stops-writes", "After an I/O error, the database takes no writes until it is opened again."),
    ("locks-are-released", "A process without transactions keeps no other from reusing pages."),
    ("locks-keep-others-out", "A second process cannot open the file unless the first one shares it."),
    ("magic-comes-last", "A new file is synced before it is marked as a database."),
    ("open-file-is-marked", "Each open and durable commit writes the mark that asks for a recovery."),
    ("opens-after-close", "A database that was closed can be opened again."),
    ("opens-after-crash", "The database can be opened after every crash."),
    ("reads-see-one-commit", "A read transaction sees the state of one commit."),
    ("requests-succeed", "An operation fails only where the disk does."),
    ("transactions-are-atomic", "After a crash the database is in a state that some commit has left."),
    ("two-phases-sync-twice", "A commit in two phases syncs twice."),
];

/// The target `redb`.
pub fn redb() -> Target {
    target("redb", |setup| Ok((Redb::new(setup), RedbChecker::new(setup)?)))
        .version("4.6.0")
        .costly_steps()
        .description("redb: embedded database with transactions, savepoints and repair, on one file")
        .setting(Setting::integer("cache", 0, 65_536, 64, "KiB that redb caches; a tenth of it for writes"))
        .setting(Setting::switch("savepoints", true, "whether clients use savepoints"))
        .setting(Setting::switch("check", true, "whether clients ask for integrity checks"))
        .setting(Setting::switch("compact", true, "whether clients ask for compaction"))
        .setting(Setting::switch(
            "create",
            false,
            "whether the first request creates the file, in reach of crashes",
        ))
        .setting(Setting::switch(
            "recreate",
            false,
            "with create: whether a start empties a file whose creation was interrupted",
        ))
        .setting(Setting::switch("multimap", false, "whether a multimap table repeats the other tables"))
        .setting(Setting::switch("rename", false, "whether clients rename tables"))
        .setting(Setting::words("peer", PEERS.to_vec(), "none", "what a second process may do with the file"))
        .setting(Setting::words(
            "rare-calls",
            RARE.to_vec(),
            "off",
            "whether clients also ask for statistics, panic, meet errors of len and of locks, and fill a \
             large table (with cache=1024 or more); `all` also hits two known bugs",
        ))
        .contract("fifo,posix-min,block=64")
        .survives("cache", &["0", "1024"])
        .survives("savepoints", &["off"])
        .survives("check", &["off"])
        .survives("compact", &["off"])
        .survives("create", &["on"])
        .survives("recreate", &["on"])
        .survives("multimap", &["on"])
        .survives("rename", &["on"])
        .survives("peer", &PEERS[1..])
        .survives("rare-calls", &RARE[1..])
        .survives_contracts(&[
            "posix-min,block=512",
            "fsync-keeps,block=64",
            "media=write-error+no-space+read-error",
            "fsyncgate,block=64",
        ])
        .steps_max(STEPS_MAX)
        .properties(PROPERTIES)
        .lenses(&checker::LENSES)
        .controls(&[Control::Disk])
}
