//! Campaigns on the project that docs/tutorials/published-crate.md makes.

#[path = "../../src/main.rs"]
#[expect(dead_code, reason = "the program's `main`")]
mod program;

use program::raftbare_log;

#[ignore = "slow"]
#[test]
fn a_known_failure_does_not_end_the_search() {
    let result = misrule::Campaign::new(raftbare_log()).seed(3).steps(60_000).minimize(false).run();
    let found: Vec<_> = result.failures().iter().map(|failure| (&*failure.property, failure.known)).collect();
    assert_eq!(found, [("leader-has-committed", true)], "{result}");
    assert!(result.steps() >= 60_000, "{result}");
}

/// A heartbeat of raftbare is an append without entries, so its kind does not tell it.
#[test]
fn the_lens_of_waiting_messages_sees_a_branch_as_its_replay() {
    let directory = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("raftbare-waiting");
    _ = std::fs::remove_dir_all(&directory);
    let fuzz = "fuzz --strategy frontier --lens waiting@impl --seed 1 --steps 6000 --workers 0 --stop-after \
        0 --no-minimize --no-explain --snapshots compare --out";
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_raftbare-log"));
    let output = command.args(fuzz.split(' ')).arg(&directory).output().unwrap();
    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(said.contains("branches began from one") && !said.contains("snapshots are off"), "{said}");
}
