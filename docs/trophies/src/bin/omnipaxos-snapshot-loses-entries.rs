//! omnipaxos 0.2.4 loses decided entries when a server catches up through a delta snapshot.

use misrule_trophies::omnipaxos_servers::{settle, start};
use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::util::LogEntry;
use std::collections::BTreeSet;
use std::process::ExitCode;

#[derive(Clone, Debug)]
struct Add(char);

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
struct Set(BTreeSet<char>);

impl Entry for Add {
    type Snapshot = Set;
}

impl Snapshot<Add> for Set {
    fn create(entries: &[Add]) -> Self {
        Self(entries.iter().map(|add| add.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

fn main() -> ExitCode {
    let mut servers = start();
    servers[0].append(Add('a')).expect("n1 leads");
    settle(&mut servers);
    servers[0].append(Add('b')).expect("n1 leads");
    settle(&mut servers[..2]); // n3 is cut off.
    servers[2].reconnected(1);
    settle(&mut servers);

    let log = servers[2].read_decided_suffix(0).unwrap_or_default();
    println!("n1 has decided {:?}", servers[0].read_decided_suffix(0).unwrap_or_default());
    println!("n3 has decided {log:?}");
    let is_lost = matches!(&log[..], [LogEntry::Snapshotted(all)] if !all.snapshot.0.contains(&'a'));
    println!("{}", if is_lost { "Bug: n3 has lost `a`." } else { "No bug." });
    if is_lost { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
