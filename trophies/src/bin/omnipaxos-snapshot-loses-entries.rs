//! omnipaxos 0.2.4 loses decided entries when a server catches up through a delta snapshot.

use misrule_trophies::omnipaxos_servers::{Add, settle, start};
use omnipaxos::util::LogEntry;
use std::process::ExitCode;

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
