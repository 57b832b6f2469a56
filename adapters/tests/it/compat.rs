//! The schedules of earlier releases keep their verdicts. `tests/compat/` has their files.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, ROOT, json, program_of, text};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

/// Unpacks a bundle of `tests/compat/` into a folder, and returns the text of each file by its path.
pub(crate) fn unpack(bundle: &str, folder: &Folder) -> BTreeMap<String, String> {
    let all = fs::read_to_string(format!("{ROOT}/adapters/tests/compat/{bundle}")).unwrap();
    let mut files: Vec<(String, String)> = Vec::new();
    for line in all.split_inclusive('\n').skip(1) {
        match line.strip_prefix("==> ") {
            Some(name) => files.push((name.trim_end().to_owned(), String::new())),
            None => files.last_mut().unwrap().1.push_str(line),
        }
    }
    for (name, content) in &files {
        folder.write(name, content);
    }
    files.into_iter().collect()
}

fn header<'a>(schedule: &'a str, key: &str) -> Option<&'a str> {
    schedule.lines().find_map(|line| line.strip_prefix(key)?.split_whitespace().next())
}

/// Runs a command on a schedule, in the program that has its target.
fn on(folder: &Folder, command: &str, name: &str, schedule: &str) -> Value {
    let mut program = Command::new(program_of(schedule));
    json(&program.args([command, "--json", name]).current_dir(folder.path()).output().unwrap())
}

/// Replays every schedule of a release. Returns the files and their replays.
fn replay_all(release: &str, folder: &Folder) -> (BTreeMap<String, String>, BTreeMap<String, Value>) {
    let mut files = unpack(&format!("{release}/schedules.txt"), folder);
    // `examples.txt` has the first kind again, and the second starts a node program.
    files.retain(|name, schedule| {
        let is_elsewhere = name.starts_with("adapters/examples/") || header(schedule, "set node=").is_some();
        name.ends_with(".schedule") && !is_elsewhere
    });
    let replays =
        files.iter().map(|(name, schedule)| (name.clone(), on(folder, "replay", name, schedule))).collect();
    (files, replays)
}

/// The schedules whose verdict is not the one in their header, each with its verdict.
fn surprises(files: &BTreeMap<String, String>, replays: &BTreeMap<String, Value>) -> Vec<String> {
    let surprise = |(name, schedule): (&String, &String)| {
        let verdict = replays[name]["verdict"].as_str().unwrap_or("unreadable");
        let short = name.splitn(4, '/').last().unwrap().trim_end_matches(".schedule");
        (verdict != header(schedule, "expect ").unwrap_or("pass")).then(|| format!("{short}: {verdict}"))
    };
    files.iter().filter_map(surprise).collect()
}

#[test]
#[ignore = "slow"]
fn schedules_of_fe8df99_keep_their_verdicts() {
    let (files, replays) = replay_all("fe8df99", &Folder::new("fe8df99"));
    assert_eq!(files.len(), 124);
    let expected = [
        // It fails on omnipaxos 0.2.3 only.
        "invariant-decided-index-monotone/fails: pass",
        // It stops short of the old property. A stricter one sees the same bug earlier.
        "invariant-decided-logs-agree/passes: fail",
        // This test target renamed one of its operations.
        "judge/fails: unreadable",
        // They fail on openraft 0.9.24, raft 0.3.0 and redb 4.1.0 only.
        "openraft-commit-of-a-minority/fails: pass",
        "raft-pre-vote-quorum/fails: pass",
        "redb-commits-rolled-back-by-repair/fails: pass",
        // Its header is wrong on purpose.
        "regression/fails: pass",
        // They plant a bug, and a stricter property sees it earlier.
        "small-raft-election-safety/passes: fail",
        "small-raft-term-monotone/passes: fail",
    ];
    assert_eq!(surprises(&files, &replays), expected);
}

#[test]
#[ignore = "slow"]
fn schedules_of_0101add_keep_their_verdicts_and_trace_hashes() {
    // As at 0101add: one header is wrong on purpose, and the others need an older release of their crate.
    let expected = [
        "omnipaxos-decided-index-lowered/fails: pass",
        "openraft-commit-of-a-minority/fails: pass",
        "raft-pre-vote-quorum/fails: pass",
        "redb-commits-rolled-back-by-repair/fails: pass",
        "regression/fails: pass",
    ];
    keeps_verdicts_and_trace_hashes("0101add", 149, &expected);
}

fn keeps_verdicts_and_trace_hashes(release: &str, schedules: usize, known_surprises: &[&str]) {
    let (files, replays) = replay_all(release, &Folder::new(release));
    assert_eq!(files.len(), schedules);
    assert_eq!(surprises(&files, &replays), known_surprises);
    for (name, schedule) in &files {
        let replay = &replays[name];
        // A trace hash holds only for the release of the target that recorded it.
        let is_same_target = replay["version"] == replay["version_recorded"];
        if let Some(hash) =
            header(schedule, "trace ").filter(|_| is_same_target || known_surprises.is_empty())
        {
            assert_eq!(replay["trace_hash"], hash, "{name}");
        }
    }
}

#[test]
fn schedules_of_b62cabf_keep_their_verdicts_and_trace_hashes() {
    keeps_verdicts_and_trace_hashes("b62cabf", 12, &[]);
}

#[test]
#[ignore = "slow"]
fn nightly_schedules_of_aff9d82_keep_their_verdicts_and_trace_hashes() {
    keeps_verdicts_and_trace_hashes("aff9d82", 43, &[]);
}

#[test]
#[ignore = "slow"]
fn schedules_of_7a93cb2_keep_their_verdicts_and_trace_hashes() {
    keeps_verdicts_and_trace_hashes("7a93cb2", 36, &[]);
}

#[test]
#[ignore = "slow"]
fn nightly_migrating_changes_no_replay_and_loses_no_comment() {
    for release in ["fe8df99", "0101add"] {
        let folder = Folder::new(&format!("migrate-{release}"));
        let (files, replays) = replay_all(release, &folder);
        let mut migrated = 0;
        for (name, old) in &files {
            let outcome = on(&folder, "migrate", name, old)["results"][0]["outcome"].clone();
            let new = folder.read(name);
            if outcome != "migrated" {
                assert_eq!(new, *old, "{name} is {outcome}");
                continue;
            }
            migrated += 1;
            let replay = on(&folder, "replay", name, old);
            for field in ["verdict", "fingerprint", "trace_hash", "steps"] {
                assert_eq!(replay[field], replays[name][field], "{name}: {field}");
            }
            let is_kept =
                |line: &&str| ["#", "expect ", "trace "].iter().any(|start| line.starts_with(start));
            for line in old.lines().filter(is_kept) {
                assert!(new.contains(line), "{name} lost `{line}`");
            }
            assert_eq!(on(&folder, "migrate", name, old)["results"][0]["outcome"], "current", "{name}");
            assert_eq!(folder.read(name), new, "{name}");
        }
        assert!(migrated + 10 > files.len(), "{release}: {migrated} of {}", files.len());
    }
}

#[test]
#[ignore = "slow"]
fn a_corpus_of_fe8df99_serves_regress_and_fuzz_before_and_after_migrate() {
    let folder = Folder::new("old-corpus");
    let files = unpack("fe8df99/schedules.txt", &folder);
    let changed = || files.iter().filter(|(name, old)| folder.read(name) != **old).count();
    assert_eq!(folder.json("migrate corpus --dry-run --json")["outcomes"]["migrated"], 7);
    for _ in 0..2 {
        folder.expect("regress", 0);
        let fuzz = folder.json("fuzz two-phase-commit --seed 1 --executions 1 --json");
        assert!(fuzz["verdict"] == "pass" && fuzz["failures"] == Value::from([""; 0]), "{fuzz}");
        assert!(matches!(changed(), 0 | 7));
        folder.expect("migrate corpus", 0);
        assert_eq!(changed(), 7);
    }
}

#[test]
fn a_position_without_its_message_is_drift_and_is_not_migrated() {
    let folder = Folder::new("old-drift");
    let name = "corpus/omnipaxos/leader-changes-before-decide.schedule";
    let edited = unpack("fe8df99/schedules.txt", &folder)[name].replacen("#1 Prepare", "#1 Promise", 1);
    folder.write(name, &edited);
    let replay = folder.json(&format!("replay {name} --json"));
    assert_eq!((&replay["verdict"], &replay["drift"][0]["line"]), (&"drift".into(), &11.into()), "{replay}");
    let migrate = folder.expect(&format!("migrate {name}"), 3);
    assert!(text(&migrate.stdout).contains("line 11 cannot be converted"), "{migrate:?}");
    assert_eq!(folder.read(name), edited);
    folder.expect("migrate corpus no-such-directory", 65);
}

#[test]
fn crash_states_says_what_a_disk_preset_resets() {
    let folder = Folder::new("preset");
    unpack("0101add/schedules.txt", &folder);
    let line = "crash-states kv --schedule adapters/kv/workloads/append.schedule --json --contract posix-min";
    assert!(text(&folder.run(line).stderr).contains("resets the schedule's block=64"));
    let kept = folder.run(&format!("{line},block=64"));
    assert_eq!((&json(&kept)["states"], text(&kept.stderr).contains("resets")), (&63.into(), false));
}

#[test]
fn neither_another_spelling_nor_migrate_runs_the_command_of_a_schedule() {
    let folder = Folder::new("spelled-command");
    let schedule = "misrule schedule 1\ntarget echo 0.1.0\nset NODE=touch ran\ncontract reorder\nseed 1\n";
    folder.write("pasted.schedule", schedule);
    let show = folder.run("show pasted.schedule");
    assert!(text(&show.stderr).contains("did you mean `node`?"), "{show:?}");
    folder.write("pasted.schedule", schedule.replace("NODE", "node"));
    folder.expect("migrate pasted.schedule", 0);
    assert!(!folder.at("ran").exists());
}
