//! openraft 0.9.25: a leader stops for good when a follower stands for election while the leader waits for
//! its disk.

use misrule_trophies::{entries, node};
use openraft::Vote;
use openraft::raft::AppendEntriesResponse::{HigherVote, Success};
use openraft_memstore::{BlockOperation, MemStore};
use std::{collections::BTreeSet, error::Error, process::ExitCode, sync::Arc, time::Duration};

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let store = Arc::new(MemStore::new());
    let (leader, mut sent) = node(1, &store).await?;
    leader.initialize(BTreeSet::from([1, 2, 3])).await?;
    let lost = entries(&mut sent[2]).await;
    entries(&mut sent[3]).await.answer(Success);
    leader.wait(None).applied_index(Some(1), "node 3 has answered").await?;

    // Node 1 makes a snapshot and purges its log. That takes its disk 10 ms.
    store.set_blocking(BlockOperation::PurgeLog, Duration::from_millis(10));
    leader.trigger().snapshot().await?;
    tokio::time::sleep(Duration::from_millis(1)).await;

    // Meanwhile a request to node 2 fails, and node 2 answers the next one with a vote for itself.
    drop(lost);
    sent[2].recv().await.ok_or("node 1 runs")?.answer(HigherVote(Vote::new(2, 2)));
    let wait = leader.wait(Some(Duration::from_secs(1)));
    let stopped = wait.metrics(|metrics| metrics.running_state.is_err(), "node 1 stops").await;
    match &stopped {
        Ok(metrics) => println!("Bug: node 1 has stopped: {:?}", metrics.running_state),
        Err(_) => println!("No bug: node 1 runs."),
    }
    Ok(if stopped.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
