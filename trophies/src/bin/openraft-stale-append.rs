//! openraft 0.9.25: a former leader sends a later leader's entries, and a follower has a log that no leader
//! ever had.

use misrule_trophies::{entries, node, write};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse::Success};
use openraft::{CommittedLeaderId, Entry, EntryPayload, LogId, RaftLogReader, Vote};
use openraft_memstore::MemStore;
use std::{collections::BTreeSet, error::Error, process::ExitCode, sync::Arc};

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let (former, mut sent) = node(1, &Arc::new(MemStore::new())).await?;
    let mut store = Arc::new(MemStore::new());
    let (follower, _) = node(3, &store).await?;

    // Node 1 leads. Only node 3 gets its entries 0 to 2.
    former.initialize(BTreeSet::from([1, 2, 3, 4, 5])).await?;
    let first = entries(&mut sent[3]).await;
    follower.append_entries(first.request.clone()).await?;
    former.client_write_ff(write("of node 1")).await?;
    first.answer(Success);
    let second = entries(&mut sent[3]).await;
    follower.append_entries(second.request.clone()).await?;
    second.answer(Success);

    // A heartbeat is on its way to node 3, and entry 3 waits behind it.
    former.trigger().heartbeat().await?;
    let heartbeat = sent[3].recv().await.ok_or("node 1 runs")?;
    former.client_write_ff(write("of node 1")).await?;

    // Node 2 leads now. Its entries 2 and 3 take the place of those of node 1.
    let of_node_2 = |index| Entry {
        log_id: LogId::new(CommittedLeaderId::new(2, 2), index),
        payload: EntryPayload::Normal(write("of node 2")),
    };
    former
        .append_entries(AppendEntriesRequest {
            vote: Vote::new_committed(2, 2),
            prev_log_id: Some(LogId::new(CommittedLeaderId::new(1, 1), 1)),
            entries: vec![of_node_2(2), of_node_2(3)],
            leader_commit: None,
        })
        .await?;

    // The heartbeat is answered. What node 1 sends next is entry 3 of node 2, behind its own entry 2.
    heartbeat.answer(Success);
    follower.append_entries(entries(&mut sent[3]).await.request).await?;
    let leaders: Vec<_> =
        store.try_get_log_entries(2..4).await?.iter().map(|entry| entry.log_id.leader_id.node_id).collect();
    println!("entries 2 and 3 of node 3 are of the leaders {leaders:?}");
    let mixed = leaders == [1, 2];
    println!("{}", if mixed { "Bug: no leader ever had this log." } else { "No bug: node 2 has this log." });
    Ok(if mixed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
