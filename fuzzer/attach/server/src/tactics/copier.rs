//! The snapshots of servers, as the search and the minimizer see them.

use misrule_engine::Copier;
use misrule_world::{Cluster, Run, Snapshot};

/// Copying this many bytes takes about half as long as a server takes from one system call to the next.
const BYTES_PER_CALL: u64 = 16 << 10;
/// Even the smallest copy costs about as much as this many calls.
const CALLS_MIN: u64 = 500;
/// One seed in this many has slow links.
const SLOW_ONE_IN: u64 = 3;

pub(super) struct ServerCopier;

impl Copier for ServerCopier {
    fn copy(&self, run: &dyn Run) -> Result<Option<(Snapshot, u64)>, String> {
        let Some(servers) = run.inspector() else { return Ok(None) };
        let snapshot = run.save();
        let bytes = servers.last_snapshot()?;
        Ok(snapshot.map(|snapshot| (snapshot, bytes)))
    }

    fn is_worth(&self, bytes: u64, work: u64) -> bool {
        work >= CALLS_MIN + bytes / BYTES_PER_CALL
    }

    fn seed_period(&self) -> u64 {
        SLOW_ONE_IN
    }

    fn is_seed_for(&self, seed: u64, position: u64) -> bool {
        Cluster::has_slow_links(seed) == (position % SLOW_ONE_IN == 2)
            && Cluster::has_two_processors(seed) == (position % 2 == 1)
    }
}

#[cfg(test)]
mod tests {
    use super::{Cluster, Copier, ServerCopier};

    #[test]
    fn each_period_has_seeds_with_and_without_slow_links_and_two_processors() {
        for first in 0..12 {
            let seed_for =
                |position| (0..1_000).find(|seed| ServerCopier.is_seed_for(*seed, position)).unwrap();
            let seeds: Vec<u64> = (first..first + ServerCopier.seed_period()).map(seed_for).collect();
            for has in [Cluster::has_slow_links, Cluster::has_two_processors] {
                assert!(seeds.iter().any(|seed| has(*seed)) && !seeds.iter().all(|seed| has(*seed)));
            }
        }
    }
}
