//! raftbare 0.2.2: two healthy nodes of three never elect a leader, if one has voted before it knows the
//! cluster.

use misrule_trophies::raftbare_nodes::{deliver, start, talk};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [mut one, mut two, mut three] = start();
    talk(&mut one, &mut two);

    // Node 3 hears nothing but a vote request of node 2, which then fails.
    two.handle_election_timeout();
    deliver(&mut two, &mut three);

    let term = three.current_term();
    let is_stuck = (0..10_000).all(|_| {
        one.handle_election_timeout();
        three.handle_election_timeout();
        talk(&mut one, &mut three);
        [&one, &three].iter().all(|node| !node.role().is_leader() || node.current_term() < term)
    });
    println!("no leader in 10,000 timeouts: {is_stuck}");
    if is_stuck { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
