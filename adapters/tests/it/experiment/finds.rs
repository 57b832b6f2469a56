//! Which failures count as the bug.

#[cfg(unix)]
use super::stand_in;
use super::{TINY, lines, write};
use crate::common::Folder;
use serde_json::Value;

#[test]
fn other_failures_are_not_the_bug() {
    let folder = Folder::new("others");
    let text = TINY.replace("count-bounded", "panic").replace("budget = \"20s\"", "executions = 40");
    let second = "\n[[bug]]\ntarget = \"two-phase-commit\"\nset = { bug = \"commit-on-first-yes\" }\n\
        tier = \"seconds\"\n";
    write(&folder, "tiny.toml", &text.replace(second, ""));
    folder.expect("experiment tiny.toml --out r", 0);
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.len(), 6);
    for row in rows {
        assert!(row["end"] == "censored" && row["executions"] == 40 && row["others"] == 1, "{row}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_failure_with_another_message_starts_the_campaign_again() {
    // The first two attempts of a campaign meet another bug.
    let script = r#"echo >>../attempts
        [ $(($(wc -l <../attempts) % 3)) = 0 ] && message='a\nlost write' || message='a stale read'
        printf '{"executions": 5, "steps": 50, "cpu_seconds": 2, "failures": [{"message": "%s",
            "execution_found": 4, "steps_found": 40, "cpu_seconds_found": 1}]}' "$message"; exit 1"#;
    let folder = Folder::new("message");
    stand_in(&folder, "other", script);
    let run = |budget: &str| {
        let plan = format!(
            "question = '?'\nseed = 1\ncampaigns = 2\ncpu-budget = '{budget}'\n[[arm]]\nstrategy = 'random'\n\
             [[bug]]\ntarget = 'canary-passes'\nprogram = 'other'\nmessage = '^a.lost'"
        );
        write(&folder, "plan.toml", &plan);
        folder.expect(&format!("experiment plan.toml --out {budget} --workers 1"), 0);
        lines(&folder, &format!("{budget}/results.jsonl")).remove(0)
    };
    let cost =
        |row: &Value| ["seconds", "executions", "steps", "others"].map(|field| row[field].as_f64().unwrap());
    let found = run("9s");
    assert_eq!((&found["end"], cost(&found)), (&"found".into(), [5.0, 14.0, 140.0, 2.0]), "{found}");
    assert!(found["command"].as_str().unwrap().ends_with(&format!("--seed {} --time 5000ms", found["seed"])));
    let missed = run("3s");
    assert_eq!((&missed["end"], cost(&missed)), (&"censored".into(), [3.0, 10.0, 100.0, 2.0]), "{missed}");
    assert_ne!(found["seed"], missed["seed"]);
}

#[test]
fn only_a_failure_with_the_message_is_a_find() {
    let folder = Folder::new("messages");
    let plan = "question = '?'\nseed = 1\ncampaigns = 2\nexecutions = 6\narm = [{ strategy = 'random' }]\n\
        bug = [{ name = 'found', target = 'canary-fails', message = 'counts \\d+' },\n\
        { name = 'censored', target = 'canary-fails', message = 'loses' }]";
    write(&folder, "plan.toml", plan);
    folder.expect("experiment plan.toml --out r", 0);
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.len(), 4);
    assert!(rows.iter().all(|row| row["end"] == row["bug"]), "{rows:?}");
}
