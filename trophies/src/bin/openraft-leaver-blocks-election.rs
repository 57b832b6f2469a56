//! openraft 0.9.25: a leader that is deposed while it removes itself leaves a healthy cluster without a
//! leader for good.

use misrule_trophies::openraft_pair::Pair;
use std::{collections::BTreeSet, error::Error, process::ExitCode, time::Duration};

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let pair = Pair::start().await?;
    let [one, two] = pair.nodes();
    one.initialize(BTreeSet::from([1, 2])).await?;
    two.wait(None).applied_index(Some(1), "node 1 leads").await?;

    // Entry 2 is the joint configuration. Once that is committed, the link fails for a few seconds.
    pair.cut_from_entry(Some(3));
    let _ = tokio::time::timeout(Duration::from_secs(3), one.change_membership([2], false)).await;
    pair.cut_from_entry(None);

    // Node 1 has entry 3, in which it is no voter. Node 2 lacks it, and needs the vote of node 1.
    tokio::time::sleep(Duration::from_secs(600)).await;
    let states = [one, two].map(|node| node.metrics().borrow().state);
    let is_stuck = states.iter().all(|state| !state.is_leader());
    println!("{}: {states:?}", if is_stuck { "Bug: no leader in ten minutes" } else { "No bug" });
    Ok(if is_stuck { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
