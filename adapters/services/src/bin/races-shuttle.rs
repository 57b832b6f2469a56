//! One race of `examples.rs` under Shuttle's random scheduler: `races-shuttle NAME SEED`. It panics if
//! Shuttle finds the race.

#[path = "../races/examples.rs"]
mod examples;

use shuttle::scheduler::RandomScheduler;
use shuttle::{Config, FailurePersistence, Runner, sync, thread};

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let (_, race) = examples::ALL.into_iter().find(|(name, _)| *name == arguments[1]).expect("a known race");
    let mut config = Config::new();
    config.failure_persistence = FailurePersistence::None;
    Runner::new(RandomScheduler::new_from_seed(arguments[2].parse().expect("a seed"), 1_000_000), config)
        .run(race);
}
