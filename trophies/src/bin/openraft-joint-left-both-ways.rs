//! openraft 0.9.25: two leaders leave a joint configuration in opposite directions, and both acknowledge
//! writes.

use misrule_trophies::{Append, node, write};
use openraft::{Raft, RaftLogReader, RaftStorage, raft::VoteRequest};
use openraft_memstore::{MemStore, TypeConfig};
use std::{collections::BTreeSet, error::Error, process::ExitCode, sync::Arc, time::Duration};
use tokio::{sync::mpsc::UnboundedReceiver, time::timeout};

type Node = Raft<TypeConfig>;
const A_WHILE: Duration = Duration::from_secs(1);

async fn deliver(sent: &mut UnboundedReceiver<Append>, to: &Node) {
    while let Ok(Some(append)) = timeout(A_WHILE, sent.recv()).await {
        let answer = to.append_entries(append.request.clone()).await;
        append.answer(answer.expect("the node runs"));
    }
}

/// The network grants every vote, so we check that a real voter agrees.
async fn elect(node: &Node, store: &mut Arc<MemStore>, voter: &Node) -> Result<(), Box<dyn Error>> {
    let last = store.get_log_state().await?.last_log_id;
    let status = node.metrics().borrow().clone();
    let vote = openraft::Vote::new(status.current_term + 1, status.id);
    assert!(voter.vote(VoteRequest::new(vote, last)).await?.vote_granted);
    node.trigger().elect().await?;
    node.wait(Some(A_WHILE)).current_leader(status.id, "it is elected").await?;
    Ok(())
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let [store1, mut store2, mut store3] = [(); 3].map(|()| Arc::new(MemStore::new()));
    let (n1, _) = node(1, &store1).await?;
    let (n2, _cut_off) = node(2, &store2).await?;
    let (n3, mut sent) = node(3, &store3).await?;
    n3.initialize(BTreeSet::from([1, 2, 3])).await?;
    deliver(&mut sent[2], &n2).await;

    // The caller gives up, so only the joint configuration of {1, 2, 3} and {2} is committed.
    let _ = timeout(A_WHILE, n3.change_membership([2], true)).await;
    deliver(&mut sent[2], &n2).await;

    // Node 2 is elected, and finishes the change before anybody else has an entry of its term.
    elect(&n2, &mut store2, &n1).await?;
    timeout(A_WHILE, n2.change_membership([2], true)).await??;
    let first = n2.client_write(write("first")).await?.log_id;

    // Node 3 takes the change back. Node 1 deposes it, and then elects it again.
    let _ = timeout(A_WHILE, n3.change_membership([1, 2, 3], true)).await;
    deliver(&mut sent[1], &n1).await;
    elect(&n3, &mut store3, &n1).await?;
    tokio::spawn(async move { deliver(&mut sent[1], &n1).await });
    let second = timeout(A_WHILE, n3.client_write(write("second"))).await??.log_id;
    let is_lost = store3.try_get_log_entries(..).await?.iter().all(|entry| entry.log_id != first);
    println!("node 2 has acknowledged {first}, and then node 3 {second}");
    println!("{}", if is_lost { "Bug: node 3 lacks the first write." } else { "No bug: node 3 has both." });
    Ok(if is_lost { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
