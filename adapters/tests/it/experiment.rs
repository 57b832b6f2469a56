//! Experiments through the binary: rows, resuming, refusals, campaigns that die.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::{Command, Stdio};

const TINY: &str = "question = \"Which is sooner?\"\nseed = 7\ncampaigns = 3\nbudget = \"20s\"\n\n\
    [[bug]]\ntarget = \"canary-fails\"\nuntil = \"count-bounded\"\n\n\
    [[bug]]\ntarget = \"two-phase-commit\"\nset = { bug = \"commit-on-first-yes\" }\ntier = \"seconds\"\n\n\
    [[arm]]\nguidance = \"random\"\n\n[[arm]]\nguidance = \"frontier\"\n";

fn write(folder: &Folder, name: &str, text: &str) {
    std::fs::write(folder.path().join(name), text).unwrap();
}

fn lines(folder: &Folder, name: &str) -> Vec<Value> {
    let text = std::fs::read_to_string(folder.path().join(name)).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Names of the cell and number of a campaign.
fn key(row: &Value) -> (String, String, u64) {
    let text = |field: &str| row[field].as_str().unwrap().to_owned();
    (text("bug"), text("arm"), row["campaign"].as_u64().unwrap())
}

#[test]
#[ignore = "slow"]
fn every_campaign_leaves_a_row() {
    let folder = Folder::new("experiment");
    write(&folder, "tiny.toml", TINY);
    let output = folder.run("experiment tiny.toml --json --workers 1");
    let told = json(&output);
    assert_eq!((output.status.code(), told["verdict"].as_str()), (Some(0), Some("complete")), "{output:?}");
    let rows = lines(&folder, "runs/experiment/tiny/results.jsonl");
    assert_eq!(rows.iter().map(key).collect::<BTreeSet<_>>().len(), 12);
    // One worker: the order is the plan's, the first campaign of each cell first.
    assert_eq!(rows[..4].iter().map(|row| row["campaign"].as_u64().unwrap()).collect::<Vec<_>>(), [1; 4]);
    for row in &rows {
        assert_eq!((&row["end"], &row["registration"]), (&"found".into(), &told["registration"]), "{row}");
        assert!(row["seconds"].as_f64().unwrap() < 20.0 && row["steps"].as_u64().unwrap() > 0, "{row}");
        assert!(row["cpu_seconds"].as_f64().is_some_and(|seconds| seconds > 0.0), "{row}");
    }
    // A row's command shows what the row has.
    let row = &rows[3];
    let command = row["command"].as_str().unwrap().strip_prefix("misrule ").unwrap();
    let again = json(&folder.run(&format!("{command} --json --out again")));
    assert_eq!(again["failures"][0]["steps_found"], row["steps"], "{row}");
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn nightly_a_target_needs_no_file_and_its_plan_resumes() {
    let folder = Folder::new("granularities");
    let told = json(&folder.run("experiment two-phase-commit --lens predicates --time 3s --json"));
    let rows = lines(&folder, &format!("{}/results.jsonl", told["out"].as_str().unwrap()));
    assert_eq!(rows.len(), 20);
    for row in rows.iter().filter(|row| row["executions"] != 0) {
        let states = &row["reach"]["states"];
        assert!(states["pairs@model"].as_object().is_some_and(|it| !it.is_empty()), "{}", row["reason"]);
        assert_eq!(states["predicates@model"].is_object(), row["arm"] == "unguided");
    }
    assert!(told["granularity"]["next"].is_string() && told["granularity"]["recommended"].is_null());
    let again = json(&folder.run(&format!("experiment {} --json", told["file"].as_str().unwrap())));
    assert_eq!(again["granularity"], told["granularity"]);
}

#[test]
#[ignore = "slow"]
fn until_may_name_a_checker() {
    let folder = Folder::new("until");
    write(&folder, "tiny.toml", &TINY.replace("tier = ", "until = \"model\"\ntier = "));
    folder.run("experiment tiny.toml --out r --tier seconds");
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.iter().map(|row| &row["end"]).collect::<Vec<_>>(), ["found"; 6], "{rows:?}");
}

#[test]
#[ignore = "slow"]
fn what_has_a_row_is_not_run_again() {
    let folder = Folder::new("resume");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --json";
    assert_eq!(json(&folder.run(&format!("{line} --tier seconds")))["cells"].as_array().unwrap().len(), 2);
    let first = lines(&folder, "r/results.jsonl");
    assert_eq!(first.len(), 6);
    // As if it had been killed while it wrote.
    let path = folder.path().join("r/results.jsonl");
    let mut torn = std::fs::read_to_string(&path).unwrap();
    torn.truncate(torn.len() - 5);
    std::fs::write(&path, torn).unwrap();
    assert_eq!(json(&folder.run(line))["campaigns_left"], 0);
    let all = lines(&folder, "r/results.jsonl");
    assert_eq!((all.len(), &all[..5]), (12, &first[..5]), "rows stay as they are");
    assert_eq!(all.iter().map(key).collect::<BTreeSet<_>>().len(), 12);
    // More campaigns, one more arm: only what is new runs, under a registration of its own.
    let more = TINY.replace("campaigns = 3", "campaigns = 4")
        + "\n[[arm]]\nname = \"again\"\nguidance = \"random\"\n";
    write(&folder, "tiny.toml", &more);
    let told = json(&folder.run(line));
    let extended = lines(&folder, "r/results.jsonl");
    assert_eq!((extended.len(), &extended[..12]), (24, &all[..]));
    assert_ne!(told["registration"], all[0]["registration"]);
    assert!(extended[12..].iter().all(|row| row["registration"] == told["registration"]));
    assert_eq!(lines(&folder, "r/environment.jsonl").len(), 3);
}

#[test]
#[ignore = "slow"]
fn a_file_that_is_no_extension_is_refused() {
    let folder = Folder::new("refusal");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --tier seconds";
    assert_eq!(folder.run(line).status.code(), Some(0));
    for (from, to, expected) in [
        ("campaigns = 3", "campaigns = 2", "`campaigns` was 3 and is 2"),
        ("seed = 7", "seed = 8", "`seed` has changed"),
        ("Which", "Who", "`question` has changed"),
        (
            "20s",
            "21s",
            "bug `canary-fails`: `budget` was {\"milliseconds\":20000} and is {\"milliseconds\":21000}",
        ),
        ("\n[[arm]]\nguidance = \"frontier\"\n", "", "arm `frontier` is gone"),
        ("\"frontier\"", "\"frontier\"\nprogram = \"other\"", "`program` was null and is \"other\""),
    ] {
        write(&folder, "tiny.toml", &TINY.replace(from, to));
        let output = folder.run(line);
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(65), "{error}");
        assert!(error.contains(expected) && error.contains("name another directory with --out"), "{error}");
    }
    assert_eq!(lines(&folder, "r/results.jsonl").len(), 6);
}

#[test]
fn a_dry_run_writes_nothing() {
    let folder = Folder::new("dry-run");
    write(&folder, "tiny.toml", TINY);
    let output = folder.run("experiment tiny.toml --dry-run --workers 1");
    let out = text(&output.stdout);
    // 12 campaigns of 20 seconds.
    assert!(out.contains("12 campaigns to go: at most 0.07 CPU hours, 0.07 hours on this machine"), "{out}");
    assert!(out.contains("verdict=planned cells=4 campaigns=0 left=12"), "{out}");
    assert!(text(&output.stderr).contains("is not preregistered"), "{output:?}");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1, "only the file itself");
}

#[test]
fn what_no_program_understands_is_refused_with_its_place() {
    let folder = Folder::new("places");
    for (from, to, expected) in [
        (
            "two-phase-commit",
            "two-phase-comit",
            "tiny.toml:10:1: bug `commit-on-first-yes`, arm `random`: unknown target `two-phase-comit` (did \
             you mean `two-phase-commit`?)",
        ),
        (
            "\"frontier\"",
            "\"fronteir\"",
            "tiny.toml:18:1: bug `canary-fails`, arm `fronteir`: unknown strategy `fronteir`",
        ),
        ("commit-on-first-yes", "no-such", "tiny.toml:10:1: bug `no-such`, arm `random`: "),
        (
            "tier = ",
            "version = \"9.9.9\"\ntier = ",
            "tiny.toml:10:1: bug `commit-on-first-yes`: `version` is 9.9.9, and two-phase-commit is 0.1.0",
        ),
        ("seed = 7", "sed = 7", "tiny.toml:2:1: unknown key `sed` (did you mean `seed`?)"),
    ] {
        write(&folder, "tiny.toml", &TINY.replace(from, to));
        let output = folder.run("experiment tiny.toml --dry-run");
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(65), "{error}");
        assert!(error.contains(expected), "{error}");
    }
    let nowhere = folder.run("experiment nowhere.toml");
    assert_eq!(nowhere.status.code(), Some(65));
    write(&folder, "tiny.toml", TINY);
    assert_eq!(folder.run("experiment tiny.toml --workers 0").status.code(), Some(64));
    assert_eq!(folder.run("experiment tiny.toml --tier beyond").status.code(), Some(64));
}

#[test]
fn a_bug_whose_program_is_not_built_is_left_out() {
    let folder = Folder::new("absent");
    write(&folder, "tiny.toml", &TINY.replace("tier = ", "program = \"nowhere\"\ntier = "));
    let output = folder.run("experiment tiny.toml --out r --json");
    assert_eq!((output.status.code(), json(&output)["cells"].as_array().unwrap().len()), (Some(0), 2));
    let warned = text(&output.stderr);
    assert!(
        warned.contains("there is no program nowhere: the campaigns that need it are left out"),
        "{warned}"
    );
    assert_eq!(folder.run("experiment tiny.toml --out r --tier seconds").status.code(), Some(64));
}

#[test]
#[ignore = "slow"]
fn a_report_says_what_was_found_out_and_what_is_missing() {
    let folder = Folder::new("report");
    write(&folder, "tiny.toml", TINY);
    assert_eq!(folder.run("experiment tiny.toml --out r --tier seconds").status.code(), Some(0));
    let output = folder.run("report r");
    let out = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    for expected in [
        "missing             canary-fails: `frontier` against `random`: 0 and 0 of 3 campaigns have a \
         result; 0 were lost.",
        "not enough to tell  commit-on-first-yes: `frontier` against `random`: 3 and 3 campaigns are too \
         few for a test (",
        "comparisons=2 sooner=0 later=0 unknown=1 missing=1 campaigns=6 page=r/report.html",
    ] {
        assert!(out.contains(expected), "{expected}\n{out}");
    }
    let read = |name: &str| std::fs::read_to_string(folder.path().join("r").join(name)).unwrap();
    let page = read("report.html");
    for expected in [
        "Which is sooner?",
        "class=\"curve c1 d1\"",
        "class=\"missing\"",
        "misrule experiment tiny.toml --out r",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
    assert!(!page.contains("http:") && !page.contains("https:") && !page.contains("<script"), "no network");
    let (cells, comparisons) = (read("cells.csv"), read("comparisons.csv"));
    assert_eq!((cells.lines().count(), comparisons.lines().count()), (5, 3));
    // The same rows make the same page, and JSON has the figures of the CSV files.
    let told = json(&folder.run("report r --json"));
    assert_eq!((read("report.html"), read("cells.csv")), (page, cells));
    assert_eq!(
        (&told["cells"][2]["found"], &told["cells"][0]["campaigns_run"]),
        (&3.into(), &0.into()),
        "{told}"
    );
    let median = told["cells"][2]["median"].to_string();
    assert!(read("cells.csv").contains(&median) && median != "null", "{median}");
    assert_eq!(json(&folder.run("report r --against frontier --json"))["comparisons"][1]["arm"], "random");
    assert!(read("report.html").contains("chosen afterwards"));
    assert_eq!(folder.run("report r --against pct").status.code(), Some(64));
    let empty = folder.run("report nowhere");
    assert_eq!(empty.status.code(), Some(65), "{empty:?}");
}

#[test]
fn saved_rows_give_the_figures_of_their_directory() {
    let folder = Folder::new("saved-rows");
    write(&folder, "tiny.toml", &TINY.replace("campaigns = 3", "campaigns = 2"));
    folder.run("experiment tiny.toml --out r");
    let expected = json(&folder.run("report r --json"));
    assert!(expected["rates"][1]["rate_low"].is_number(), "{expected}");
    std::fs::copy(folder.path().join("r/rows.csv"), folder.path().join("r/tiny.csv")).unwrap();
    for line in ["report r/tiny.csv --json", "report r/rows.csv --experiment tiny.toml --out page --json"] {
        let told = json(&folder.run(line));
        for field in ["registration", "rates", "bugs", "comparisons"] {
            assert_eq!(told[field], expected[field], "{field}");
        }
        let page = std::fs::read_to_string(folder.path().join(told["page"].as_str().unwrap())).unwrap();
        assert!(page.contains("<h2>Rates</h2>") && !page.contains("may have changed"), "{page}");
    }
    write(&folder, "tiny.toml", &TINY.replace("20s", "30s"));
    assert!(text(&folder.run("report r/tiny.csv").stdout).contains("may have changed since they ran"));
    assert_eq!(folder.run("report r/rows.csv").status.code(), Some(65));
}

#[test]
#[ignore = "slow"]
fn no_campaign_is_counted_twice() {
    let folder = Folder::new("twice");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --tier seconds";
    std::fs::create_dir(folder.path().join("r")).unwrap();
    // Another experiment is running.
    let other = std::fs::File::create(folder.path().join("r/environment.jsonl")).unwrap();
    other.lock().unwrap();
    let output = folder.run(line);
    assert_eq!(output.status.code(), Some(64), "{output:?}");
    assert!(text(&output.stderr).contains("r: another experiment is writing to it"), "{output:?}");
    drop(other);
    assert_eq!(folder.run(line).status.code(), Some(0));

    let rows = std::fs::read_to_string(folder.path().join("r/results.jsonl")).unwrap();
    write(&folder, "r/results.jsonl", &(rows.clone() + rows.lines().next().unwrap() + "\n"));
    for line in [line, "report r"] {
        let output = folder.run(line);
        assert_eq!(output.status.code(), Some(65), "{output:?}");
        assert!(text(&output.stderr).contains("r/results.jsonl: line 7: campaign 1 of bug"), "{output:?}");
    }
    // Rows of nobody knows what.
    write(&folder, "r/results.jsonl", &rows);
    std::fs::remove_file(folder.path().join("r/environment.jsonl")).unwrap();
    assert_eq!(folder.run(line).status.code(), Some(65));
}

#[test]
fn names_may_be_long() {
    let folder = Folder::new("long");
    let name = "x".repeat(70_000);
    write(&folder, "tiny.toml", &TINY.replace("tier = ", &format!("name = \"{name}\"\ntier = ")));
    let output = folder.run("experiment tiny.toml --dry-run");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains(&name));
}

/// What a dry run of a file of this repository says.
fn dry_run(file: &str) -> Value {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let folder = Folder::new("registered");
    let output = folder.run(&format!("experiment {} --dry-run --json", root.join(file).display()));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    json(&output)
}

#[test]
#[ignore = "slow"]
fn the_ladder_has_every_planted_bug() {
    let ladder = dry_run("benches/ladder.toml");
    let cells = ladder["cells"].as_array().unwrap();
    // Two targets may have a bug of the same name.
    let has = |target: &str, bug: &str| {
        let names = [bug.to_owned(), format!("{target} {bug}")];
        cells.iter().any(|cell| cell["target"] == target && names.iter().any(|name| cell["bug"] == **name))
    };
    let listed = json(&Folder::new("ladder").run("list --json"));
    let mut planted = 0;
    for target in listed["targets"].as_array().unwrap() {
        let name = target["target"].as_str().unwrap();
        if name == "openraft" {
            continue; // The usual build does not have it.
        }
        for bug in target["bugs"].as_array().unwrap() {
            let bug = bug["name"].as_str().unwrap();
            assert!(has(name, bug), "{name}: {bug} is not in benches/ladder.toml");
            planted += 1;
        }
    }
    assert!(planted >= 23 && has("omnipaxos", "reordered-accept-sync"), "{planted}");
}

#[test]
#[ignore = "slow"]
fn comparisons_are_as_they_were_registered() {
    let planned = dry_run("adapters/tests/registered.toml");
    // Results of another one could not be compared with these.
    assert_eq!(planned["registration"], "ccbe89778def88cb");
}

#[test]
#[ignore = "slow"]
fn the_comparison_of_strategies_can_run() {
    let planned = dry_run("benches/experiments/strategies.toml");
    assert_eq!(planned["cells"].as_array().unwrap().len(), 12 * 3);
}

#[test]
fn other_failures_are_not_the_bug() {
    let folder = Folder::new("others");
    let text = TINY.replace("count-bounded", "panic").replace("budget = \"20s\"", "executions = 40");
    write(
        &folder,
        "tiny.toml",
        &text.replace(
            "\n[[bug]]\ntarget = \"two-phase-commit\"\n\
        set = { bug = \"commit-on-first-yes\" }\ntier = \"seconds\"\n",
            "",
        ),
    );
    assert_eq!(folder.run("experiment tiny.toml --out r").status.code(), Some(0));
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.len(), 6);
    for row in rows {
        assert_eq!(
            (&row["end"], &row["executions"], &row["others"]),
            (&"censored".into(), &40.into(), &1.into()),
            "{row}"
        );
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
        let output = folder.run(&format!("experiment plan.toml --out {budget} --workers 1"));
        assert_eq!(output.status.code(), Some(0), "{output:?}");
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
    assert_eq!(folder.run("experiment plan.toml --out r").status.code(), Some(0));
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.len(), 4);
    assert!(rows.iter().all(|row| row["end"] == row["bug"]), "{rows:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_bug_may_have_its_own_project_and_programs() {
    let folder = Folder::new("project");
    let plan = "question = '?'\nseed = 1\ncampaigns = 2\nexecutions = 3\narm = [{ strategy = 'random' }]\n\
        [[bug]]\ntarget = 'mine'\nproject = 'there'\npath = ['old']\nprogram = 'other'";
    write(&folder, "plan.toml", plan);
    stand_in(&folder, "other", r#"echo '{"executions": 3, "steps": '$(release)'}'"#);
    for (missing, code, said) in [("there", 65, "there has no misrule.toml"), ("old", 64, "no directory old")]
    {
        let refused = folder.run("experiment plan.toml --out r");
        assert!(refused.status.code() == Some(code) && text(&refused.stderr).contains(said), "{refused:?}");
        std::fs::create_dir(folder.path().join(missing)).unwrap();
        write(&folder, "there/misrule.toml", "[mine]\ntarget = 'canary-passes'");
    }
    stand_in(&folder, "old/release", "echo 7");
    assert_eq!(folder.run("experiment plan.toml --out r").status.code(), Some(0));
    let row = lines(&folder, "r/results.jsonl").remove(0);
    assert_eq!((&row["target"], &row["steps"]), (&"canary-passes".into(), &7.into()), "{row}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_plan_is_named_after_its_campaign() {
    let folder = Folder::new("named");
    write(&folder, "misrule.toml", "['my/commit']\ntarget = 'two-phase-commit'");
    let planned = json(&folder.run("experiment my/commit --lens predicates --dry-run --json"));
    assert!(planned["out"].as_str().unwrap().starts_with("runs/experiment/my-commit-"), "{planned}");
}

/// Writes a program that understands everything, and runs `script` as soon as it has work to do.
#[cfg(unix)]
fn stand_in(folder: &Folder, name: &str, script: &str) {
    use std::os::unix::fs::PermissionsExt;
    let real = env!("CARGO_BIN_EXE_misrule");
    let text =
        format!("#!/bin/sh\ncase \"$*\" in *\"--executions 1 \"*) exec {real} \"$@\";; esac\n{script}\n");
    write(folder, name, &text);
    std::fs::set_permissions(folder.path().join(name), std::fs::Permissions::from_mode(0o755)).unwrap();
}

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
    let output = folder.run("experiment cpu.toml --out r --workers 1");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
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
    let output = folder.run("experiment cpu.toml --out r --workers 1");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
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
        assert_eq!(json(&folder.run("report r --json"))["cells"][0]["overran"], 2);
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
    let text = TINY.replace("set = { bug = \"commit-on-first-yes\" }\n", "");
    write(&folder, "tiny.toml", &text.replace("20s", "60s"));
    let mut child = folder
        .command("experiment tiny.toml --out r")
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    // The first target's rows come within milliseconds.
    while !std::fs::read_to_string(folder.path().join("r/results.jsonl"))
        .is_ok_and(|text| text.contains('\n'))
    {
        assert!(child.try_wait().unwrap().is_none(), "it ended without a row");
        std::thread::yield_now();
    }
    assert!(Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap().success());
    let code = child.wait().unwrap().code();
    let mut out = String::new();
    std::io::Read::read_to_string(&mut child.stdout.take().unwrap(), &mut out).unwrap();
    assert_eq!(code, Some(130), "{out}");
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
    let output = folder.run("experiment cpu.toml --out r --workers 1");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!((rows[0]["end"].as_str(), rows[0]["seconds"].as_f64()), (Some("censored"), Some(0.5)));
    assert_eq!((rows[1]["end"].as_str(), &rows[1]["seconds"]), (Some("found"), &rows[1]["cpu_seconds"]));
}
