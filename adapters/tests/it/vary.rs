//! Settings as fuzz input, where processes and files matter.

use crate::common::{Folder, Server, entries, failure_path, text};
use serde_json::json;
use std::fs;

const FUZZ: &str = "fuzz two-phase-commit --vary all,contract=default/fifo --strategy frontier \
    --steps-max 200 --seed 1 --json";

#[test]
#[ignore = "slow"]
fn workers_and_resuming_change_nothing() {
    let folder = Folder::new("vary-workers");
    let alone = folder.json(&format!("{FUZZ} --shards 2 --steps 60000 --workers 0"));
    assert!(alone["varied"]["pairs"].as_u64() > Some(24), "{alone}");
    assert_eq!(alone["varied"]["pairs_all"], 32);
    folder.run(&format!("{FUZZ} --shards 2 --steps 20000 --workers 2 --out run"));
    let resumed = folder.json("fuzz --resume run --vary all,contract=default/fifo --steps 60000 --json");
    assert_eq!((&resumed["corpus_digest"], &resumed["varied"]), (&alone["corpus_digest"], &alone["varied"]));
}

#[test]
fn the_flags_that_began_a_campaign_resume_it() {
    let folder = Folder::new("vary-resume");
    let flags = "--set nodes=3 --vary all --vary contract=fifo/tcp --seed 1 --workers 1 --json";
    let first = folder.json(&format!("fuzz kv {flags} --executions 1 --out run"));
    assert!(first["contract"].as_str().unwrap().starts_with("fifo,"), "{first}");
    let resumed = folder.json(&format!("fuzz {flags} --executions 2 --resume run"));
    assert_eq!(resumed["contract"], first["contract"], "{resumed}");
}

#[test]
fn a_report_names_each_unusual_setting_of_its_schedule() {
    let folder = Folder::new("vary-shrunk");
    let fuzz = "fuzz kv --set bug=ack-before-sync --vary all --seed 1 --workers 0 --out run";
    let told = text(&folder.run(fuzz).stdout);
    let schedule = folder.read(entries(folder.at("run/failures"))[0].join("minimized.schedule"));
    let stated = schedule.lines().filter_map(|line| line.strip_prefix("set "));
    let shrunk: Vec<&str> = stated.filter(|set| set.ends_with(|last: char| last.is_ascii_digit())).collect();
    assert!(shrunk.len() > 1 && shrunk.iter().all(|set| told.contains(&format!("{set} (was"))), "{told}");
}

#[test]
fn a_failure_that_is_minimized_later_keeps_what_it_drew() {
    let folder = Folder::new("vary-minimized");
    let fuzz = "fuzz two-phase-commit --vary bug=none/commit-on-first-yes --seed 1 --workers 0 --no-minimize";
    let told = folder.json(&format!("{fuzz} --json"));
    let path = failure_path(&told);
    let page = folder.at(path).with_file_name("failure.html");
    let before = fs::read_to_string(&page).unwrap();
    folder.expect(&format!("minimize {path}"), 0);
    let after = fs::read_to_string(&page).unwrap();
    assert_ne!(after, before);
    assert!(after.contains("drew bug=commit-on-first-yes"), "{after}");
}

#[test]
#[ignore = "needs redis-server"]
fn a_pulled_failure_has_its_settings() {
    let folder = Folder::new("vary-redis");
    let server = Server::start(&folder);
    let url = server.url("varied");
    let fuzz = "fuzz two-phase-commit --vary bug=none/commit-on-first-yes --seed 1 --workers 1";
    folder.expect(&format!("{fuzz} --join {url}"), 1);
    let pulled = folder.json(&format!("pull {url} --json"));
    assert_eq!(pulled["failures"][0]["settings_needed"], json!(["bug=commit-on-first-yes"]), "{pulled}");
}

#[test]
fn a_corpus_keeps_the_settings_of_each_file() {
    let folder = Folder::new("vary-corpus");
    let first = folder.json(&format!("{FUZZ} --steps 4000 --workers 0 --corpus seeds"));
    let minimized = folder.json("corpus minimize seeds --workers 0 --json");
    assert!(
        minimized["after"]["schedules"].as_u64() < minimized["before"]["schedules"].as_u64(),
        "{minimized}"
    );
    let coverage = folder.json("corpus coverage seeds --workers 0 --json");
    assert!(coverage["groups"].as_array().unwrap().len() == 1 && coverage["lost"] == 0, "{coverage}");
    let cells = first["cells"].as_object().unwrap().values().map(|count| count.as_u64().unwrap());
    assert_eq!(coverage["points"], cells.sum::<u64>());
    let second = folder.json(&format!("{FUZZ} --steps 100 --workers 0 --corpus seeds"));
    assert_eq!(second["corpus"]["replayed"], minimized["after"]["schedules"]);
    assert_eq!(second["corpus"]["repaired"], 0);
}

#[test]
#[ignore = "slow"]
fn both_schedules_of_a_failure_replay_with_their_own_settings() {
    let folder = Folder::new("vary-failure");
    let fuzz = "fuzz two-phase-commit --set bug=duplicate-vote-counts-twice \
        --vary all,contract=fifo/reorder+dup --json";
    for flags in ["--seed 1", "--seed 2", "--seed 3 --no-explain"] {
        let told = folder.json(&format!("{fuzz} {flags} --workers 0"));
        let failure = &told["failures"][0];
        let path = failure["path"].as_str().unwrap();
        let is_explained = !flags.contains("--no-explain");
        assert_eq!(failure["settings_needed"].is_array(), is_explained, "{failure}");
        assert_eq!(folder.at(path).with_file_name("failure.html").exists(), is_explained);
        for file in [path.to_owned(), path.replace("minimized", "found")] {
            let replay = folder.json(&format!("replay {file} --json"));
            assert_eq!(replay["fingerprint"], failure["fingerprint"], "{}", folder.read(&file));
        }
    }
}

#[test]
fn bad_lists_are_refused() {
    let folder = Folder::new("vary-errors");
    let many: Vec<String> = (1..=17).map(|number| number.to_string()).collect();
    for (flags, why) in [
        ("kv --vary nodez", "did you mean `nodes`"),
        ("kv --vary nodes=3/9", "does not take `9`"),
        ("kv --vary nodes=", "does not take ``"),
        ("kv --vary nodes=3/4,nodes=2/3", "given twice"),
        ("kv --vary nodes --set nodes=5", "no values to draw"),
        ("kv --vary contract=fifo/fofo", "unknown contract word"),
        ("kv --vary all --strategy exhaustive", "same settings"),
        ("kv --set nodes=5 --vary nodes=3/2", "--set gives"),
        ("broadcast --vary node=a/b", "cannot vary"),
        (&format!("kv --vary clients={}", many.join("/")), "more than 16"),
    ] {
        folder.expect_err(&format!("fuzz {flags} --steps 1"), 64, why);
    }
}

#[test]
fn what_is_given_stays_and_a_value_that_never_ran_is_named() {
    let folder = Folder::new("vary-fixed");
    let said =
        text(&folder.run("fuzz kv --vary all --set nodes=3 --contract fifo --steps 1 --workers 0").stdout);
    let line = said.lines().find(|line| line.starts_with("vary ")).unwrap();
    assert!(!line.contains("nodes") && !line.contains("tcp") && line.contains("fsyncgate"), "{line}");
    for (flags, warning) in [
        ("raft --vary nodes=3/4", "no execution ran with nodes=4 (setting `nodes`: raft runs with"),
        ("small-raft --vary membership --liveness always", "no liveness phase ran with membership=on"),
        ("canary-passes --vary all", "nothing varied"),
    ] {
        let output = folder.run(&format!("fuzz {flags} --seed 1 --steps 2000 --steps-max 100 --workers 0"));
        assert!(text(&output.stderr).contains(warning), "{output:?}");
    }
}

#[test]
fn a_schedule_that_names_no_model_keeps_its_verdict() {
    let folder = Folder::new("vary-former");
    for (target, bug, stated) in
        [("kv", "stale-read", "set model=on\n"), ("small-raft", "vote-ignores-log", "set model=judge\n")]
    {
        let fuzz = format!(
            "fuzz {target} --set bug={bug} --seed 1 --liveness never --workers 0 --no-explain --json"
        );
        let told = folder.json(&fuzz);
        let path = failure_path(&told);
        assert_eq!(folder.json(&format!("replay {path} --json"))["verdict"], "fail");
        folder.write("old.schedule", folder.read(path).replace(stated, ""));
        let replay = folder.json("replay old.schedule --json");
        assert!(replay["steps"].is_u64() && replay["fingerprint"].is_null(), "{replay}");
    }
}

#[test]
fn an_execution_that_kills_its_worker_keeps_its_settings() {
    let folder = Folder::new("vary-abort");
    let told = folder.json("fuzz canary-passes --vary misbehaves=no/aborts --seed 1 --workers 1 --json");
    assert_eq!(told["failures"][0]["property"], "process-survives", "{told}");
    assert!(folder.read(failure_path(&told)).contains("set misbehaves=aborts"));
}

#[test]
#[ignore = "slow"]
fn a_setting_that_only_turns_the_model_off_is_not_needed() {
    let folder = Folder::new("vary-class");
    let fuzz = "fuzz raft --set pre-vote=on --set priorities=on --vary group-commit=on/off --until no-panic \
        --workers 0";
    let mut has_drawn = false;
    for seed in 1..=4 {
        let told = folder.json(&format!("{fuzz} --seed {seed} --json"));
        has_drawn |= told["failures"][0]["settings_drawn"] == json!(["group-commit=off"]);
        assert_eq!(told["failures"][0]["settings_needed"], json!([]), "{told}");
    }
    assert!(has_drawn);
}
