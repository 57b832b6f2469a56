//! The target `kv` through the program: crash states that were counted by hand, and the histories of
//! failures.

use crate::common::{Folder, json};
use serde_json::Value;

/// The exit code and the JSON of a command.
fn run(folder: &Folder, line: &str) -> (Option<i32>, Value) {
    let output = folder.run(&format!("{line} --json"));
    (output.status.code(), json(&output))
}

fn crash_states(folder: &Folder, workload: &str, contract: &str, bug: &str) -> (Option<i32>, Value) {
    folder.copy_from("adapters/kv/workloads");
    let line = format!("crash-states kv --schedule {workload}.schedule --contract {contract},block=64");
    // This property fails without a crash where entries count as stored too early.
    run(folder, &format!("{line} --set bug={bug} --set without=commit-has-quorum"))
}

/// States behind each disk operation of a call, and once more behind the call.
fn points(after_operations: &[u64]) -> Vec<u64> {
    let last = after_operations.last().copied().unwrap_or(1);
    after_operations.iter().copied().chain([last]).collect()
}

/// Below a durable name n blocks that wait for a sync leave 2^n states. In blocks of 64 bytes, as
/// `adapters/kv/tests/it/storage.rs` adds up the bytes: a promise and an entry without a value take 1, a put
/// takes 2, a snapshot of two keys and the first record of a log that has one put take 3.
#[test]
#[ignore = "slow"]
fn crash_states_are_as_counted_by_hand() {
    let waiting = |blocks: u32| 1_u64 << blocks;
    let (promise, noop, put, snapshot, opening) = (1, 1, 2, 3, 3);
    let lead = [
        points(&[]),
        points(&[]),
        // A promise is written and synced, and the first entry written; a flush.
        points(&[waiting(promise), 1, waiting(noop)]),
        points(&[1]),
        // Two puts, and a flush.
        points(&[waiting(put)]),
        points(&[waiting(2 * put)]),
        points(&[1]),
        points(&[waiting(put)]),
    ];
    let append = lead.iter().cloned().chain([points(&[1])]).collect::<Vec<_>>();
    // While the snapshot is made a put waits, in the old log file.
    let old = waiting(put);
    let snapshot = points(&[
        // Created: not there, or empty. Written: not there, or any set of blocks. Synced: not there, or
        // whole.
        old * 2,
        old * (1 + waiting(snapshot)),
        old * 2,
        // Renamed: not there, below the first name, or below the second. The directory is synced.
        old * 3,
        old,
        // The next log file, the same way, without a rename.
        old * 2,
        old * (1 + waiting(opening)),
        old * 2,
        old,
        // The old one is removed: gone, or there with what it had. Then it is gone.
        1 + old,
        1,
    ]);
    let snapshot: Vec<_> =
        lead.into_iter().chain([snapshot, points(&[waiting(put)]), points(&[1])]).collect();
    let folder = Folder::new("kv-states");
    for (workload, calls, sum) in [("append", append, 63), ("snapshot", snapshot, 202)] {
        let (code, told) = crash_states(&folder, workload, "posix-min", "none");
        assert_eq!((code, &told["complete"], &told["failing"]), (Some(0), &true.into(), &0.into()));
        let states: u64 = calls.iter().flatten().sum();
        let points: usize = calls.iter().map(Vec::len).sum();
        assert_eq!((states, &told["states"]), (sum, &states.into()), "{workload}: {told:#}");
        assert_eq!(told["points"], points, "{workload}: {told:#}");
    }
}

/// Of the bugs that one crash of one node shows. The whole matrix is in `adapters/kv/tests/it/matrix.rs`.
#[test]
#[ignore = "slow"]
fn crash_states_have_a_bugs_state_where_the_contract_permits_it() {
    let folder = Folder::new("kv-bugs");
    for (bug, permitted) in [
        ("none", [false; 4]),
        ("ack-before-sync", [false, true, true, true]),
        ("no-dir-sync", [false, true, true, true]),
        ("rename-before-data", [false, true, true, true]),
        ("torn-tail", [false, false, false, true]),
        ("prefix-order", [false, false, true, true]),
        ("atomic-multi-block", [false, false, false, true]),
    ] {
        for (disk, wanted) in
            ["immediate", "explicit-sync", "reorder-writes", "posix-min"].iter().zip(permitted)
        {
            let fails = ["append", "snapshot"].map(|workload| {
                let (code, told) = crash_states(&folder, workload, disk, bug);
                assert_eq!(code == Some(1), told["failing"].as_u64().unwrap() > 0, "{told:#}");
                code == Some(1)
            });
            assert_eq!(fails.contains(&true), wanted, "{bug} under {disk}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_history_of_a_failure_is_checked_alone() {
    let folder = Folder::new("kv-history");
    let fuzz = "fuzz kv --set bug=stale-read --set model=off --contract explicit-sync --seed 1 --steps 1e6";
    let (code, told) = run(&folder, fuzz);
    let failure = &told["failures"][0];
    assert_eq!((code, failure["property"].as_str()), (Some(1), Some("linearizable")), "{told:#}");
    let specification = failure["specification"].as_str().unwrap();
    let path = failure["path"].as_str().unwrap().replace("minimized.schedule", "history.jsonl");
    let (code, told) = run(&folder, &format!("history {path} --spec {specification}"));
    assert_eq!((code, told["verdict"].as_str()), (Some(1), Some("fail")), "{told:#}");
    // The checker and the checker of files name the same operation.
    let misplaced = told["explanation"]["misplaced"]["operation"].as_str().unwrap();
    let message = failure["message"].as_str().unwrap();
    let question = misplaced.split([':', '>']).nth(1).unwrap().trim_matches([' ', '-']);
    // A history has bare keys, and a report writes them as schedules do.
    let question = question.replacen(' ', " k", 1);
    assert!(message.contains(&format!("`{question}` returned")), "{misplaced}: {message}");

    // What clients do to a ring no specification describes.
    let fuzz =
        "fuzz kv --set bug=validated-before-commit --set workload=cycle --set keys=5 --seed 1 --steps 1e6";
    let (code, told) = run(&folder, fuzz);
    let failure = &told["failures"][0];
    assert_eq!((code, failure["property"].as_str()), (Some(1), Some("ring-intact")), "{told:#}");
    assert!(failure["specification"].is_null(), "{failure:#}");
}

/// Each record fills a block, so with large blocks a few late entries grow the disks by much.
#[test]
#[ignore = "slow"]
fn nightly_large_blocks_do_not_count_as_unbounded_growth() {
    let line =
        "fuzz kv --contract block=65536 --liveness always --steps 30000 --seed 1 --workers 0 --no-minimize";
    Folder::new("kv-blocks").expect(line, 0);
}
