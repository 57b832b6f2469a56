//! The small Raft of this repository under Stateright, Shuttle and turmoil, beside misrule.
//! README.md has the method.
//!
//! ```sh
//! cargo run --release > results.csv                     # each tool on each bug, with each seed
//! cargo run --release -- table results.csv              # the medians of those rows
//! cargo run --release -- --quick                        # an easy bug once with each tool
//! cargo run --release -- stateright vote-ignores-log 1  # one run: tool, bug, seed
//! ```

// The sources of small-raft, unmodified; `host` stands in for the crates that they use.
extern crate self as misrule_models;
extern crate self as misrule_world;
#[path = "../../../adapters/small-raft/src/bugs.rs"]
#[allow(dead_code, reason = "the adapter needs more of it")]
mod bugs;
#[path = "../../../adapters/small-raft/src/client.rs"]
#[allow(dead_code, reason = "the adapter needs more of it")]
mod client;
#[path = "../../../adapters/small-raft/src/election.rs"]
mod election;
#[path = "../../../adapters/small-raft/src/log.rs"]
#[allow(dead_code, reason = "the adapter needs more of it")]
mod log;
#[path = "../../../adapters/small-raft/src/message.rs"]
#[allow(dead_code, reason = "the adapter needs more of it")]
mod message;
#[path = "../../../fuzzer/core/world/src/target/planted_bugs.rs"]
mod planted_bugs;
#[path = "../../../adapters/small-raft/src/record.rs"]
mod record;
#[path = "../../../adapters/small-raft/src/replication.rs"]
mod replication;
#[path = "../../../adapters/small-raft/src/server.rs"]
#[allow(dead_code, reason = "the adapter needs more of it")]
mod server;

mod host;
mod keys;
mod measure;
mod meter;
mod node;
mod shuttle;
mod stateright;
mod table;
mod tools;
mod turmoil;

use bugs::Bug;
use host::{Answer, Call, Context, DiskError, Input, NodeId, bits, mix};
use std::process::ExitCode;

/// Two easy bugs, two middling and two hard ones, chosen before the first measurement.
const BUGS: [&str; 6] = [
    "vote-not-durable",
    "vote-ignores-log",
    "no-truncation",
    "vote-by-length",
    "commit-old-term",
    "acknowledges-own-length",
];

/// Runs of each tool on each bug. The number is odd, so that the median is one of them.
const SEEDS: u64 = 11;

/// Selects the correct code where a command wants a bug.
const NO_BUG: &str = "none";

/// A tool other than misrule: its name, and how it looks for a bug. It ends the process.
const PEERS: [(&str, fn(Bug, u64)); 4] = [
    ("stateright", stateright::run),
    ("shuttle-random", shuttle::random),
    ("shuttle-pct", shuttle::pct),
    ("turmoil", turmoil::run),
];

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        [] => measure::all(),
        ["table", path] => table::print(&std::fs::read_to_string(path).expect("the rows can be read")),
        ["--quick"] => return measure::quick(),
        [tool, name, seed] => {
            let peer = PEERS.iter().find(|(peer, _)| *peer == tool);
            let (Some((_, run)), Ok(seed)) = (peer, seed.parse()) else { return usage() };
            let bug = Bug::named(name);
            if bug == Bug::None && name != NO_BUG {
                return usage();
            }
            run(bug, seed);
        }
        _ => return usage(),
    }
    ExitCode::SUCCESS
}

fn usage() -> ExitCode {
    let tools = PEERS.map(|(name, _)| name).join("|");
    eprintln!("usage: misrule-peers [table ROWS | --quick | {tools} BUG SEED]");
    ExitCode::from(64)
}
