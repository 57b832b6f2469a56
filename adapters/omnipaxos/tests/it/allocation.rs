//! Mapping, model, comparison and the lenses at the model allocate nothing once buffers have grown.

use misrule_omnipaxos::omnipaxos;
use misrule_testing::{Drive, Driver, FOLLOWED, open};
use misrule_world::Watch;

#[test]
fn following_allocates_nothing() {
    let steps = 200_000;
    let count = |watch: Watch| {
        let given = [("trim", "off"), ("batch", "2")];
        let mut run = open(&omnipaxos(), &given, "fifo", &misrule_checks::LENSES_AT_MODEL);
        let mut driver = Driver::default();
        let drive = Drive { seed: 3, steps, watch, ..Drive::default() };
        // The same executions twice: the first time grows what the second one needs.
        assert_eq!(driver.drive(&mut *run, drive).violation, None);
        allocation_counter::measure(|| drop(driver.drive(&mut *run, drive))).count_total
    };
    let plain = count(Watch::default());
    let followed = count(Watch { keys: true, ..FOLLOWED });
    // The crate allocates. What is added is one copy of each delivered list of entries, since the world keeps
    // the input for the model while the crate consumes it.
    let added = followed - plain;
    assert!(added < steps / 10, "{added} allocations in {steps} steps, {plain} without a model");
}
