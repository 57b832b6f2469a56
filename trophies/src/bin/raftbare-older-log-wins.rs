//! raftbare 0.2.2: a node votes for a candidate whose log is older than its own, and a committed command is
//! lost.

use misrule_trophies::raftbare_nodes::{start, talk};
use raftbare::{Action, Node};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [mut one, mut two, mut three] = start();

    // Node 1 leads term 1, and then takes two commands that reach nobody.
    talk(&mut one, &mut three);
    one.propose_command();
    one.propose_command();
    one.actions_mut().for_each(drop::<Action>);

    // Node 3 leads term 2, and commits a command: node 2 has it too.
    three.handle_election_timeout();
    talk(&mut three, &mut two);
    let command = three.propose_command();
    talk(&mut three, &mut two);
    let committed = three.get_commit_status(command).is_committed();

    // Node 2 asks for votes in vain. Node 1 hears of its term, and asks for votes itself: node 2 must refuse,
    // but compares only the lengths of the logs.
    two.handle_election_timeout();
    two.actions_mut().for_each(drop::<Action>);
    one.heartbeat();
    talk(&mut one, &mut two);
    one.handle_election_timeout();
    talk(&mut one, &mut two);

    let lost = one.role().is_leader() && one.get_commit_status(command).is_rejected();
    println!("committed by node 3: {committed}; overwritten by node 1, which leads: {lost}");
    if committed && lost { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
