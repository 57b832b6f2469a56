//! Mapping, model, comparison and the lenses at the model allocate next to nothing once buffers have grown.

use misrule_raft::raft;
use misrule_testing::{Drive, Driver, FOLLOWED, open};
use misrule_world::Watch;

const STEPS: u64 = 100_000;

#[test]
#[ignore = "slow"]
fn following_allocates_next_to_nothing() {
    let count = |watch: Watch| {
        let mut run = open(&raft(), &[], "", &misrule_checks::LENSES_AT_MODEL);
        let mut driver = Driver::default();
        let drive = Drive { seed: 3, steps: STEPS, watch, ..Drive::default() };
        // The same executions twice: the first time grows what the second one needs.
        assert_eq!(driver.drive(&mut *run, drive).violation, None);
        allocation_counter::measure(|| drop(driver.drive(&mut *run, drive))).count_total
    };
    let plain = count(Watch::default());
    let watched = count(Watch { keys: true, conformance: false, ..FOLLOWED });
    let followed = count(Watch { keys: true, ..FOLLOWED });
    assert!(followed - watched < STEPS / 1_000, "comparing allocates: {watched} and {followed}");
    // The crate allocates. What is added is a copy of each delivered message, since the world keeps the input
    // for the model while the crate consumes it; `models/tests/it/raft_allocation.rs` has the model alone.
    assert!(watched - plain < STEPS / 5, "{plain} and {watched}");
}
