//! The directories of failures: equal for any number of workers, whole, and in agreement with their reports.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Finds several failures, some of which share a fingerprint.
const SEVERAL: &str =
    "fuzz two-phase-commit --set bug=stale-vote-counted --seed 3 --steps 60k --stop-after 0";

/// All files below `failures/`, without the times in `failure.json`.
fn files(run: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for failure in fs::read_dir(run.join("failures")).unwrap() {
        for file in fs::read_dir(failure.unwrap().path()).unwrap() {
            let path = file.unwrap().path();
            let text = fs::read_to_string(&path).unwrap();
            let lines: Vec<&str> = text.lines().filter(|line| !line.contains("seconds_found\":")).collect();
            files.insert(path.strip_prefix(run).unwrap().display().to_string(), lines.join("\n"));
        }
    }
    files
}

/// Checks that the files of a failure tell of one schedule.
fn assert_agree(folder: &Folder, schedule: &str) -> Value {
    let beside = |name| fs::read_to_string(folder.path().join(schedule).with_file_name(name)).unwrap();
    let record: Value = serde_json::from_str(&beside("failure.json")).unwrap();
    let replayed = json(&folder.run(&format!("replay {schedule} --json")));
    assert_eq!(replayed["verdict"], "fail", "{replayed}");
    assert_eq!(replayed["explanation"], record["explanation"], "{schedule}");
    let steps = beside("trace.jsonl").lines().filter(|line| line.contains("\"recovery\":false")).count();
    assert_eq!(record["steps_minimized"], steps - 1, "{schedule}");
    record
}

#[test]
fn equal_seeds_and_budgets_give_equal_files_for_any_number_of_workers() {
    for (number, line) in [SEVERAL, &SEVERAL.replace("--stop-after 0", "")].into_iter().enumerate() {
        let [alone, crowd] = [0, 4].map(|workers| {
            let folder = Folder::new(&format!("equal-{number}-{workers}"));
            assert_eq!(folder.run(&format!("{line} --workers {workers} --out r")).status.code(), Some(1));
            files(&folder.path().join("r"))
        });
        assert!(alone.keys().eq(crowd.keys()), "{:?}\n{:?}", alone.keys(), crowd.keys());
        for (name, text) in &alone {
            assert!(*text == crowd[name], "{name} differs");
            let page = Path::new(name).with_file_name("failure.html");
            assert!(alone.contains_key(page.to_str().unwrap()), "{name} is in a half-empty directory");
        }
    }
}

#[test]
fn each_printed_command_replays_its_own_failure() {
    let folder = Folder::new("printed");
    let out = text(&folder.run(&format!("{SEVERAL} --workers 2")).stdout);
    let run = out.lines().find_map(|line| line.strip_prefix("run ")).unwrap().trim();
    let names = out.lines().filter_map(|line| line.strip_prefix("failure    ")?.split(' ').next());
    let paths: BTreeSet<String> =
        names.map(|name| format!("{run}/failures/{name}/minimized.schedule")).collect();
    let commands = out.lines().filter_map(|line| line.strip_prefix("replay     misrule "));
    let file = |command| json(&folder.run(&format!("{command} --json")))["file"].as_str().unwrap().to_owned();
    assert_eq!(commands.map(file).collect::<BTreeSet<_>>(), paths, "{out}");
    let records: Vec<Value> = paths.iter().map(|path| assert_agree(&folder, path)).collect();
    let distinct =
        |key: &str| records.iter().map(|record| record[key].to_string()).collect::<BTreeSet<_>>().len();
    assert!(distinct("fingerprint") < records.len(), "no failures share a fingerprint: {out}");
    assert_eq!(distinct("seconds_found"), records.len());
}

#[test]
fn minimizing_a_failure_in_place_rewrites_its_report() {
    let folder = Folder::new("in-place");
    let found =
        json(&folder.run("fuzz canary-fails --seed 1 --no-minimize --strategy random --out r --json"));
    let path = found["failures"][0]["path"].as_str().unwrap();
    let before = assert_agree(&folder, path);
    assert_eq!(folder.run(&format!("minimize {path}")).status.code(), Some(0));
    let after = assert_agree(&folder, path);
    assert!(after["steps_minimized"].as_u64() < before["steps_minimized"].as_u64(), "{after}");
    for key in ["count", "execution_found", "seconds_found", "steps_execution", "path"] {
        assert_eq!(after[key], before[key], "{key}");
    }
}

#[test]
fn a_resumed_campaign_keeps_its_failures_whatever_its_budget() {
    let folder = Folder::new("smaller-budget");
    let found = json(&folder.run("fuzz canary-fails --seed 1 --workers 1 --out r --json"));
    // Without its cache, the campaign starts again and ends before the failure.
    fs::remove_dir_all(folder.path().join("r/state")).unwrap();
    let resumed = json(&folder.run("fuzz --resume r --steps 1 --steps-max 1 --json"));
    assert_eq!(
        (&resumed["verdict"], &resumed["failures"]),
        (&"fail".into(), &found["failures"]),
        "{resumed}"
    );
    assert_eq!(json(&folder.run("status r --json"))["failures"][0]["property"], "count-bounded");
}
