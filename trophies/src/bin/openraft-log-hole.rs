//! openraft 0.9.25: a former leader leaves out an entry, and the follower that gets the next one stops for
//! good.

use misrule_trophies::{entries, node, write};
use openraft::raft::AppendEntriesResponse::{HigherVote, Success};
use openraft::{ServerState, Vote};
use openraft_memstore::MemStore;
use std::{collections::BTreeSet, error::Error, process::ExitCode, sync::Arc};

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let (leader, mut sent) = node(1, &Arc::new(MemStore::new())).await?;
    let (follower, _) = node(3, &Arc::new(MemStore::new())).await?;
    leader.initialize(BTreeSet::from([1, 2, 3])).await?;

    // Nodes 2 and 3 get entries 0 and 1. The answer of node 3 takes long.
    let first = entries(&mut sent[3]).await;
    follower.append_entries(first.request.clone()).await?;
    entries(&mut sent[2]).await.answer(Success);

    // With node 2, entry 2 is committed. Then node 2 stands for election, and refuses entry 3.
    leader.client_write_ff(write("entry 2")).await?;
    let second = entries(&mut sent[2]).await;
    leader.client_write_ff(write("entry 3")).await?;
    second.answer(Success);
    let third = entries(&mut sent[2]).await;
    first.answer(Success);
    let heartbeat = sent[3].recv().await.ok_or("node 1 runs")?;
    third.answer(HigherVote(Vote::new(2, 2)));
    leader.wait(None).state(ServerState::Follower, "it has heard of node 2").await?;

    // Node 1 leads no more. It makes a snapshot, and purges its log up to entry 2.
    leader.trigger().snapshot().await?;
    leader.wait(None).metrics(|metrics| metrics.purged.is_some(), "the log is purged").await?;

    // Node 3 answers the heartbeat. Node 1 wants to send entries 2 and 3, and finds one of them.
    heartbeat.answer(Success);
    let hole = entries(&mut sent[3]).await.request;
    println!("node 1 sends {:?} behind {:?}", hole.entries[0].log_id, hole.prev_log_id);
    let _ = follower.append_entries(hole).await;
    let stopped = follower.wait(None).metrics(|metrics| metrics.running_state.is_err(), "node 3 stops").await;
    match &stopped {
        Ok(metrics) => println!("Bug: node 3 has stopped: {:?}", metrics.running_state),
        Err(_) => println!("No bug: node 3 runs."),
    }
    Ok(if stopped.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
