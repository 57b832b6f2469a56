//! The seeds with which processes boot. A seed may pick the first leader and the latency of links, so a
//! campaign needs several. But only executions with the same seed can share a copy.

use crate::observed::Observed;
use misrule_engine::Copier;
use misrule_world::mix;

/// A task moves on to the next seed once its roots have done this many times the work of a boot. So boots
/// take about a seventh of the work of roots.
const WORK_PER_BOOT: u64 = 6;

/// One sequence serves all tasks of a campaign. Each generation begins one seed later, and its shards begin
/// at neighboring seeds.
pub(super) struct BootSeeds {
    copier: &'static dyn Copier,
    campaign: u64,
    position: u64,
    work: u64,
    /// How many seeds the roots take in turns. Several cost more boots, above all if their snapshots do not
    /// fit into memory together.
    turns: u64,
    roots: u64,
}

impl BootSeeds {
    pub(super) fn new(copier: &'static dyn Copier, campaign: u64, generation: u32, shard: u32) -> Self {
        let position = u64::from(generation) + u64::from(shard) % copier.seed_period();
        // A short campaign ends in its first task, and must still see each kind of seed.
        let turns = if (generation, shard) == (1, 0) { copier.seed_period() } else { 1 };
        Self { copier, campaign, position, work: 0, turns, roots: 0 }
    }

    /// The kinds of seeds come in turns and not by chance, so that a short campaign has each.
    pub(super) fn current(&self) -> u64 {
        let position = self.position + self.roots % self.turns;
        let mut seed = mix(self.campaign ^ mix(position));
        while !self.copier.is_seed_for(seed, position) {
            seed = mix(seed.wrapping_add(1));
        }
        seed
    }

    pub(super) fn count_root(&mut self, root: &Observed) {
        self.roots += 1;
        self.work += root.execution.work.unwrap_or(0);
        if self.work >= WORK_PER_BOOT * root.work_before * self.turns {
            self.position += 1;
            self.work = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::BootSeeds;
    use crate::observed::Observed;
    use misrule_engine::Copier;
    use misrule_world::{Run, Snapshot};

    struct ThreeKinds;

    impl Copier for ThreeKinds {
        fn copy(&self, _: &dyn Run) -> Result<Option<(Snapshot, u64)>, String> {
            Ok(None)
        }

        fn is_worth(&self, _: u64, _: u64) -> bool {
            false
        }

        fn seed_period(&self) -> u64 {
            3
        }

        fn is_seed_for(&self, seed: u64, position: u64) -> bool {
            seed % 3 == position % 3
        }
    }

    #[track_caller]
    fn assert_each_kind(seeds: [u64; 3]) {
        let mut kinds = seeds.map(|seed| seed % 3);
        kinds.sort_unstable();
        assert_eq!(kinds, [0, 1, 2]);
    }

    #[test]
    fn the_first_three_roots_have_each_kind_of_seed_however_long_a_boot_takes() {
        let root = Observed { work_before: 1 << 30, ..Observed::default() };
        for campaign in 0..20 {
            let mut seeds = BootSeeds::new(&ThreeKinds, campaign, 1, 0);
            assert_each_kind([(); 3].map(|()| {
                let seed = seeds.current();
                seeds.count_root(&root);
                seed
            }));
        }
    }

    #[test]
    fn the_first_three_tasks_of_a_generation_have_each_kind_of_seed() {
        for (campaign, generation) in (0..20).zip((2..8).cycle()) {
            assert_each_kind(
                [0, 1, 2].map(|shard| BootSeeds::new(&ThreeKinds, campaign, generation, shard).current()),
            );
        }
    }
}
