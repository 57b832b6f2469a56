//! The directories of failures: equal for any number of workers, whole, and in agreement with their reports.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, entries, failure_path, text};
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
    for failure in entries(run.join("failures")) {
        for path in entries(failure) {
            let text = fs::read_to_string(&path).unwrap();
            let lines: Vec<&str> = text.lines().filter(|line| !line.contains("seconds_found\":")).collect();
            files.insert(path.strip_prefix(run).unwrap().display().to_string(), lines.join("\n"));
        }
    }
    files
}

/// Checks that the files of a failure tell of one schedule.
fn assert_agree(folder: &Folder, schedule: &str) -> Value {
    let beside = |name| fs::read_to_string(folder.at(schedule).with_file_name(name)).unwrap();
    let record: Value = serde_json::from_str(&beside("failure.json")).unwrap();
    let replayed = folder.json(&format!("replay {schedule} --json"));
    assert_eq!(replayed["verdict"], "fail", "{replayed}");
    assert_eq!(replayed["explanation"], record["explanation"], "{schedule}");
    let steps = beside("trace.jsonl").lines().filter(|line| line.contains("\"recovery\":false")).count();
    assert_eq!(record["steps_minimized"], steps - 1, "{schedule}");
    record
}

#[test]
#[ignore = "slow"]
fn nightly_equal_seeds_and_budgets_give_equal_files_for_any_number_of_workers() {
    for (number, line) in [SEVERAL, &SEVERAL.replace("--stop-after 0", "")].into_iter().enumerate() {
        let [alone, crowd] = [0, 4].map(|workers| {
            let folder = Folder::new(&format!("equal-{number}-{workers}"));
            folder.expect(&format!("{line} --workers {workers} --out r"), 1);
            files(&folder.at("r"))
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
#[ignore = "slow"]
fn each_printed_command_replays_its_own_failure() {
    let folder = Folder::new("printed");
    let out = text(&folder.run(&format!("{SEVERAL} --workers 2")).stdout);
    let run = out.lines().find_map(|line| line.strip_prefix("run ")).unwrap().trim();
    let names = out.lines().filter_map(|line| line.strip_prefix("failure    ")?.split(' ').next());
    let paths: BTreeSet<String> =
        names.map(|name| format!("{run}/failures/{name}/minimized.schedule")).collect();
    let commands = out.lines().filter_map(|line| line.strip_prefix("replay     misrule "));
    let file = |command| folder.json(&format!("{command} --json"))["file"].as_str().unwrap().to_owned();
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
    let found = folder.json("fuzz canary-fails --seed 1 --no-minimize --strategy random --out r --json");
    let path = failure_path(&found);
    let before = assert_agree(&folder, path);
    folder.expect(&format!("minimize {path}"), 0);
    let after = assert_agree(&folder, path);
    assert!(after["steps_minimized"].as_u64() < before["steps_minimized"].as_u64(), "{after}");
    for key in ["count", "execution_found", "seconds_found", "steps_execution", "path"] {
        assert_eq!(after[key], before[key], "{key}");
    }
}

#[test]
fn a_resumed_campaign_keeps_its_failures_whatever_its_budget() {
    let folder = Folder::new("smaller-budget");
    let found = folder.json("fuzz canary-fails --seed 1 --workers 1 --out r --json");
    // Without its cache, the campaign starts again and ends before the failure.
    fs::remove_dir_all(folder.at("r/state")).unwrap();
    let resumed = folder.json("fuzz --resume r --steps 1 --steps-max 1 --json");
    assert!(resumed["verdict"] == "fail" && resumed["failures"] == found["failures"], "{resumed}");
    assert_eq!(folder.json("status r --json")["failures"][0]["property"], "count-bounded");
}

/// Finds a failure that two of its five nodes show.
const FIVE: &str = "fuzz small-raft --set bug=vote-twice-after-term-bump --set nodes=5 --seed 1 --workers 0";

#[test]
fn all_files_of_a_failure_agree_on_the_settings_that_shrank() {
    for (name, flag) in [("shrunk", ""), ("shrunk-later", " --no-minimize")] {
        let folder = Folder::new(name);
        let found = folder.json(&format!("{FIVE} --json{flag}"));
        let schedule = failure_path(&found);
        let beside = |name| fs::read_to_string(folder.at(schedule).with_file_name(name)).unwrap();
        let as_found = beside("found.schedule");
        assert_eq!(found["failures"][0]["shrunk"].as_array().unwrap().is_empty(), !flag.is_empty());
        // Minimizing again starts from the smaller settings, and still names the campaign's.
        for _ in 0..2 {
            let report = text(&folder.run(&format!("minimize {schedule}")).stdout);
            assert!(report.contains("\nshrunk     clients=1 (was 3), nodes=3 (was 5)"), "{report}");
            let record = assert_agree(&folder, schedule);
            assert_eq!(record["shrunk"][1], serde_json::json!({ "name": "nodes", "from": "5", "to": "3" }));
            assert!(beside("failure.html").contains(r#"["nodes","3"]"#));
            assert!(!beside("minimized.schedule").contains("set nodes="));
            assert!(as_found.contains("set nodes=5\n") && as_found == beside("found.schedule"));
        }
        folder.expect(&format!("keep {schedule}"), 0);
        folder.expect("regress", 0);
    }
}

#[test]
fn a_test_replays_what_it_saved_with_smaller_settings() {
    let folder = Folder::new("shrunk-test");
    let campaign = |nodes: u8| {
        let campaign = misrule::Campaign::new(misrule_small_raft::small_raft()).regressions(folder.path());
        campaign.set("bug", "vote-twice-after-term-bump").set("nodes", nodes).seed(1).run()
    };
    let schedule = campaign(5).failures()[0].schedule.clone();
    assert!(!schedule.contains("set nodes="), "{schedule}");
    folder.write("small-raft/saved.schedule", schedule);
    assert!(campaign(5).failures()[0].file.is_some());
    assert!(campaign(4).failures()[0].file.is_none(), "it belongs to another test");
}

#[test]
fn the_report_of_a_panic_names_its_requests() {
    let folder = Folder::new("panic-request");
    folder.write("p.schedule", include_str!("../checkers/panic/fails.schedule"));
    let report = text(&folder.run("replay p.schedule").stdout);
    let requests = "\nrequest    n3 gets the request `append 0` in step 11\n           n3 gets the request \
        `trim` in step 27\n";
    assert!(report.contains(requests), "{report}");
}
