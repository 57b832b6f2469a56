//! Campaigns that overrun, die or are interrupted.

#[cfg(unix)]
use super::stand_in;
use super::{TINY, lines, write};
use crate::common::{Folder, signal, text};
use rustix::process::Signal;
use serde_json::Value;
use std::process::Stdio;

#[cfg(target_os = "linux")]
#[test]
fn a_campaign_is_short_of_cpu_time_only_if_it_ends_by_itself() {
    let folder = Folder::new("short");
    let summary = r#"summary='{"executions": 1, "cpu_seconds": 0.04}'"#;
    let spin = r#"trap 'echo "$summary"; exit 130' INT TERM; mkdir run; while :; do :; done"#;
    stand_in(&folder, "spins", &format!("{summary}; {spin}"));
    stand_in(&folder, "ends", &format!("{summary}; echo \"$summary\""));
    let arm = |name| format!("[[arm]]\nname = \"{name}\"\nguidance = \"random\"\nprogram = \"{name}\"\n");
    let plan = "question = \"?\"\nseed = 1\ncampaigns = 2\ncpu-budget = \"200ms\"\n[[bug]]\n\
        target = \"canary-passes\"";
    write(&folder, "cpu.toml", &format!("{plan}\n{}{}", arm("spins"), arm("ends")));
    folder.expect("experiment cpu.toml --out r --workers 1", 2);
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.len(), 4);
    for row in rows {
        assert_eq!(row["end"], if row["arm"] == "spins" { "censored" } else { "lost" }, "{row}");
    }
}

/// Runs two campaigns of a stand-in, none of which may be lost, and returns the first row.
#[cfg(target_os = "linux")]
fn row_of(folder: &Folder, script: &str) -> Value {
    stand_in(folder, "other", script);
    let plan = "question = '?'\nseed = 1\ncampaigns = 2\ncpu-budget = '50ms'\n[[arm]]\nguidance = 'random'\n\
        [[bug]]\ntarget = 'canary-passes'\nprogram = 'other'\nenv = { STEPS = 7, WORDS = 'a b' }";
    write(folder, "cpu.toml", plan);
    folder.expect("experiment cpu.toml --out r --workers 1", 0);
    lines(folder, "r/results.jsonl").remove(0)
}

#[cfg(target_os = "linux")]
#[test]
fn a_campaign_that_overruns_is_a_miss_that_cost_its_budget() {
    let no_summary =
        r#"trap 'exit 130' TERM; mkdir run; echo '{"steps": 9}' >run/status.json; while :; do :; done"#;
    let late_find =
        r#"echo '{"executions": 1, "steps": 9, "cpu_seconds": 2, "failures": [{"cpu_seconds_found": 1}]}'"#;
    for script in [no_summary, late_find] {
        let folder = Folder::new("overrun");
        let row = row_of(&folder, script);
        assert_eq!((&row["end"], &row["overran"]), (&"censored".into(), &true.into()), "{row}");
        assert_eq!((&row["seconds"], &row["steps"]), (&0.05.into(), &9.into()), "{row}");
        assert_eq!(folder.json("report r --json")["cells"][0]["overran"], 2);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_find_counts_though_its_replay_outlasts_the_budget() {
    // Fields 14 and 15 are its CPU time, in ticks of 10 ms.
    let script = r#"mkdir -p run/failures/0000-stall-01234567
        until read -r stat </proc/$$/stat; set -- $stat; [ $((${14} + ${15})) -ge 15 ]; do :; done
        echo '{"executions": 1, "failures": [{"cpu_seconds_found": 0.01}]}'"#;
    assert_eq!(row_of(&Folder::new("replay"), script)["end"], "found");
}

#[cfg(target_os = "linux")]
#[test]
fn an_inconclusive_campaign_is_a_miss() {
    let row = row_of(&Folder::new("inconclusive"), r#"echo '{"executions": 1, "cpu_seconds": 1}'; exit 2"#);
    assert_eq!((&row["end"], &row["overran"]), (&"censored".into(), &false.into()), "{row}");
}

#[cfg(target_os = "linux")]
#[test]
fn another_program_gets_the_environment_and_explains_nothing() {
    let row = row_of(&Folder::new("env"), r#"echo '{"executions": 1, "cpu_seconds": 1, "steps": '$STEPS'}'"#);
    assert_eq!(row["steps"], 7);
    let command = row["command"].as_str().unwrap();
    assert!(command.starts_with("STEPS=7 WORDS='a b' other fuzz "), "{command}");
    assert!(command.contains(" --no-explain "), "{command}");
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn a_campaign_that_dies_is_lost() {
    let folder = Folder::new("lost");
    stand_in(&folder, "dies", "echo 'out of memory' >&2; kill -9 $$");
    write(&folder, "tiny.toml", &TINY.replace("tier = ", "program = \"dies\"\ntier = "));
    let output = folder.run("experiment tiny.toml --out r");
    let out = text(&output.stdout);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(out.contains("found=6 censored=0 lost=6"), "{out}");
    let rows = lines(&folder, "r/results.jsonl");
    let lost: Vec<&Value> = rows.iter().filter(|row| row["end"] == "lost").collect();
    assert_eq!(lost.len(), 6);
    for row in lost {
        let reason = row["reason"].as_str().unwrap();
        assert!(reason.contains("signal: 9") && reason.contains("out of memory"), "{reason}");
    }
}

#[cfg(unix)]
#[test]
fn an_interrupt_leaves_what_is_there() {
    let folder = Folder::new("stop");
    // The second target has no bug now.
    let plan = TINY.replace("set = { bug = \"commit-on-first-yes\" }\n", "");
    write(&folder, "tiny.toml", &plan.replace("20s", "60s"));
    let mut child = folder.spawn("experiment tiny.toml --out r", Stdio::piped(), Stdio::null());
    // The first target's rows come within milliseconds.
    while !std::fs::read_to_string(folder.at("r/results.jsonl")).is_ok_and(|text| text.contains('\n')) {
        assert!(child.try_wait().unwrap().is_none(), "it ended without a row");
        std::thread::yield_now();
    }
    signal(&child, Signal::INT);
    let output = child.wait_with_output().unwrap();
    let out = text(&output.stdout);
    assert_eq!(output.status.code(), Some(130), "{out}");
    assert!(out.contains("interrupted; resume with\n  misrule experiment tiny.toml --out r\n"), "{out}");
    assert!(lines(&folder, "r/results.jsonl").iter().all(|row| row["end"] == "found"));
}

#[test]
#[ignore = "slow"]
fn a_budget_of_cpu_time_ends_a_campaign() {
    let folder = Folder::new("cpu-budget");
    let bugs =
        "[[bug]]\ntarget = \"canary-passes\"\n[[bug]]\ntarget = \"canary-fails\"\ncpu-budget = \"20s\"";
    let plan = format!(
        "question = \"?\"\nseed = 1\ncampaigns = 2\ncpu-budget = \"500ms\"\n{bugs}\n[[arm]]\n\
         guidance = \"random\"\n"
    );
    write(&folder, "cpu.toml", &plan);
    folder.expect("experiment cpu.toml --out r --workers 1", 0);
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!((rows[0]["end"].as_str(), rows[0]["seconds"].as_f64()), (Some("censored"), Some(0.5)));
    assert_eq!((rows[1]["end"].as_str(), &rows[1]["seconds"]), (Some("found"), &rows[1]["cpu_seconds"]));
}
