//! openraft 0.10.2: two leaders commit different entries. A voter empties its log for a snapshot, crashes
//! before that is installed, and then elects a node of the configuration before.

use misrule_trophies::openraft_10::{Cluster, Raft};
use std::{collections::BTreeSet, error::Error, process::ExitCode, time::Duration};
use tokio::time::{sleep, timeout};

const A_WHILE: Duration = Duration::from_secs(5);

async fn elect(node: &Raft) -> Result<(), Box<dyn Error>> {
    for _ in 0..5 {
        sleep(A_WHILE).await;
        if !node.is_leader() {
            node.trigger().elect(false).await?;
        }
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let cluster = Cluster::default();
    let (n1, n2, n3) = (cluster.start(1).await?, cluster.start(2).await?, cluster.start(3).await?);
    cluster.start(4).await?;
    cluster.split(&[&[1, 2, 3, 4]]);
    n2.initialize(BTreeSet::from([1, 2, 3])).await?;
    sleep(A_WHILE).await;

    // Node 4 replaces node 1, which does not hear of it. Node 2 is cut off with one more entry, and restarts.
    cluster.split(&[&[2, 3, 4]]);
    n2.add_learner(4, (), true).await?;
    n2.change_membership(BTreeSet::from([2, 3, 4]), false).await?;
    sleep(A_WHILE).await;
    cluster.split(&[&[3, 4]]);
    n2.client_write_ff("never committed".to_owned(), None).await?;
    sleep(A_WHILE).await;
    cluster.start(2).await?;

    // Node 3 leads, and sends its snapshot to node 2, which crashes while it installs that.
    elect(&n3).await?;
    n3.trigger().snapshot().await?;
    sleep(A_WHILE).await;
    let before = cluster.entries(2);
    cluster.split(&[&[2, 3, 4]]);
    sleep(A_WHILE).await;
    cluster.split(&[&[1, 2], &[3, 4]]);
    cluster.start(2).await?;
    println!("node 2 had {before} entries, and starts with {}", cluster.entries(2));

    elect(&n1).await?;
    let old = timeout(A_WHILE, n1.client_write("old".to_owned())).await;
    let new = n3.client_write("new".to_owned()).await?;
    let Ok(Ok(old)) = old else {
        println!("No bug: node 1 commits nothing.");
        return Ok(ExitCode::FAILURE);
    };
    println!("Bug: node 1 has committed {}, and then node 3 {}.", old.log_id, new.log_id);
    Ok(ExitCode::SUCCESS)
}
