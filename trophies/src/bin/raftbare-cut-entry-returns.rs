//! raftbare 0.2.2: an entry that a follower has cut returns after a crash, and is committed in place of a
//! command.

use misrule_trophies::raftbare_nodes::{deliver, start, talk};
use raftbare::{Action, Node};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [mut one, mut two, mut three] = start();
    talk(&mut one, &mut three);
    one.heartbeat();
    talk(&mut one, &mut two);

    // Node 1 takes a command, and node 3 wins a later term. Their entries 3 reach nobody.
    let command = one.propose_command();
    one.actions_mut().for_each(drop::<Action>);
    elect(&mut three, &mut two);
    three.actions_mut().for_each(drop::<Action>);
    let saved = three.log().clone();

    // Node 1 hears of that term, and wins the next. Node 3 cuts its entry, and is not asked to save that.
    one.heartbeat();
    talk(&mut one, &mut two);
    elect(&mut one, &mut two);
    deliver(&mut one, &mut three);
    assert!(three.actions().append_log_entries.is_none());
    deliver(&mut three, &mut one);

    // It crashes before the leader's entries come.
    three = Node::restart(three.id(), three.current_term(), three.voted_for(), saved);
    talk(&mut one, &mut three);
    one.heartbeat();
    talk(&mut one, &mut three);

    let entries = [&one, &three].map(|node| node.log().entries().get_entry(command.index));
    let is_committed = [&one, &three].iter().all(|node| node.commit_index() >= command.index);
    println!("entry 3 of nodes 1 and 3: {entries:?}; committed by both: {is_committed}");
    if is_committed && entries[0] != entries[1] { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The voter's own timeout comes first, since it ignores candidates until then.
fn elect(candidate: &mut Node, voter: &mut Node) {
    voter.handle_election_timeout();
    voter.actions_mut().for_each(drop::<Action>);
    while candidate.current_term() <= voter.current_term() {
        candidate.handle_election_timeout();
    }
    deliver(candidate, voter);
    deliver(voter, candidate);
    assert!(candidate.role().is_leader());
}
