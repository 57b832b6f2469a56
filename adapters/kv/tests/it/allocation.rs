//! In the steady state steps allocate nothing but what the disk does for names, and starts for what they
//! read.

use misrule_kv::kv;
use misrule_testing::{Drive, Driver, open};
use misrule_world::{FaultProfile, Watch};

#[test]
#[ignore = "slow"]
fn steps_allocate_little() {
    let count = |snapshot_every: &str| {
        let lenses = ["pairs@impl", "waiting@impl", "durable@impl", "predicates@impl"];
        let mut run = open(&kv(), &[("snapshot-every", snapshot_every)], "", &lenses);
        let mut driver = Driver::new(FaultProfile::None);
        let watch = Watch { keys: true, ..Watch::default() };
        let drive = Drive { steps: 20_000, watch, ..Drive::default() };
        // The same executions twice: the first time grows what the second one needs.
        assert_eq!(driver.drive(&mut *run, drive).violation, None);
        allocation_counter::measure(|| drop(driver.drive(&mut *run, drive))).count_total
    };
    // Starts, and the logs of nodes that grow from nothing in each execution: some dozens an execution.
    let without = count("1000");
    assert!(without < 20 * 100, "{without} allocations in 20 executions");
    // A snapshot names files.
    let with = count("6");
    assert!(with < 20 * 1_000, "{with} allocations in 20,000 steps");
}
