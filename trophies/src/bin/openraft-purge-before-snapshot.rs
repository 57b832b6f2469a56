//! openraft 0.9.25: a node that crashes while it installs a snapshot has neither the snapshot nor the log.

use misrule_trophies::node;
use openraft::{LogId, RaftSnapshotBuilder, RaftStorage, ServerState, Vote, raft::AppendEntriesRequest};
use openraft_memstore::{BlockOperation, MemStore};
use std::{collections::BTreeSet, error::Error, process::ExitCode, sync::Arc, time::Duration};
use tokio::{runtime::Builder, time::sleep};

/// Everything until node 2 crashes. Returns the last entry in the leader's snapshot.
async fn before_the_crash(mut store: Arc<MemStore>) -> Result<Option<LogId<u64>>, Box<dyn Error>> {
    // Node 1 leads alone, and makes a snapshot for node 2, which is new.
    let (leader, _sent) = node(1, &Arc::new(MemStore::new())).await?;
    leader.initialize(BTreeSet::from([1])).await?;
    leader.wait(None).state(ServerState::Leader, "it is alone").await?;
    leader.add_learner(2, (), false).await?;
    leader.trigger().snapshot().await?;
    leader.wait(None).metrics(|metrics| metrics.snapshot.is_some(), "there is a snapshot").await?;
    let snapshot = leader.get_snapshot().await?.ok_or("there is a snapshot")?;
    let last = snapshot.meta.last_log_id;

    // The state machine of node 2 is locked, so the snapshot has to wait. The log is purged meanwhile.
    store.set_blocking(BlockOperation::BuildSnapshot, Duration::MAX);
    let mut locked = Arc::clone(&store);
    tokio::spawn(async move { locked.build_snapshot().await });
    let (new, _) = node(2, &store).await?;
    tokio::spawn(async move { new.install_full_snapshot(Vote::new_committed(1, 1), snapshot).await });
    while store.get_log_state().await?.last_purged_log_id.is_none() {
        sleep(Duration::from_millis(1)).await;
    }
    Ok(last)
}

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let store = Arc::new(MemStore::new());
    let process = Builder::new_current_thread().enable_time().build()?;
    let last = process.block_on(before_the_crash(Arc::clone(&store)))?;
    drop(process); // All tasks are gone. Only the store is left.
    store.set_blocking(BlockOperation::BuildSnapshot, Duration::ZERO);

    let stopped = Builder::new_current_thread().enable_time().build()?.block_on(async {
        let (restarted, _) = node(2, &store).await?;
        let vote = Vote::new_committed(1, 1);
        let heartbeat =
            AppendEntriesRequest { vote, prev_log_id: last, entries: vec![], leader_commit: last };
        let answer = restarted.append_entries(heartbeat).await;
        println!("node 2 starts again, and answers a heartbeat: {answer:?}");
        let wait = restarted.wait(Some(Duration::from_secs(1)));
        Ok::<_, Box<dyn Error>>(wait.metrics(|metrics| metrics.running_state.is_err(), "it stops").await)
    })?;
    match &stopped {
        Ok(metrics) => println!("Bug: node 2 has stopped: {:?}", metrics.running_state),
        Err(_) => println!("No bug: node 2 runs."),
    }
    Ok(if stopped.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
