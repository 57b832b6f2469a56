//! Steps allocate nothing once buffers have grown: system, checker, mapping, model and every lens.

use misrule_testing::{Drive, Driver, FOLLOWED, open};
use misrule_two_phase_commit::two_phase_commit;
use misrule_world::Watch;

#[test]
#[ignore = "slow"]
fn nightly_steady_state_allocates_nothing() {
    let target = two_phase_commit();
    let mut run = open(&target, &[], "", &target.lenses);
    let drive = Drive { seed: 3, watch: Watch { keys: true, ..FOLLOWED }, ..Drive::default() };
    let mut driver = Driver::default();
    // The same executions again: the first times grow what they need, and two buffers may change places.
    for _ in 0..3 {
        assert_eq!(driver.drive(&mut *run, drive).violation, None);
    }
    let found = allocation_counter::measure(|| drop(driver.drive(&mut *run, drive)));
    assert_eq!(found.count_total, 0);
}
