//! What an experiment plans and what it refuses, also for the files of this repository.

#[cfg(unix)]
use super::stand_in;
use super::{TINY, lines, write};
use crate::common::{Folder, ROOT, json, text};
use serde_json::Value;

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
        folder.expect_err("experiment tiny.toml --dry-run", 65, expected);
    }
    folder.expect("experiment nowhere.toml", 65);
    write(&folder, "tiny.toml", TINY);
    folder.expect("experiment tiny.toml --workers 0", 64);
    folder.expect("experiment tiny.toml --tier beyond", 64);
}

#[test]
fn a_bug_whose_program_is_not_built_is_left_out() {
    let folder = Folder::new("absent");
    write(&folder, "tiny.toml", &TINY.replace("tier = ", "program = \"nowhere\"\ntier = "));
    let warning = "there is no program nowhere: the campaigns that need it are left out";
    let output = folder.expect_err("experiment tiny.toml --out r --json", 0, warning);
    assert_eq!(json(&output)["cells"].as_array().unwrap().len(), 2);
    folder.expect("experiment tiny.toml --out r --tier seconds", 64);
}

/// What a dry run of a file of this repository says.
fn dry_run(file: &str) -> Value {
    json(&Folder::new("registered").expect(&format!("experiment {ROOT}/{file} --dry-run --json"), 0))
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
fn nightly_the_comparison_of_strategies_can_run() {
    let planned = dry_run("benches/experiments/strategies.toml");
    assert_eq!(planned["cells"].as_array().unwrap().len(), 12 * 3);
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
        folder.expect_err("experiment plan.toml --out r", code, said);
        std::fs::create_dir(folder.at(missing)).unwrap();
        write(&folder, "there/misrule.toml", "[mine]\ntarget = 'canary-passes'");
    }
    stand_in(&folder, "old/release", "echo 7");
    folder.expect("experiment plan.toml --out r", 0);
    let row = lines(&folder, "r/results.jsonl").remove(0);
    assert_eq!((&row["target"], &row["steps"]), (&"canary-passes".into(), &7.into()), "{row}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_plan_is_named_after_its_campaign() {
    let folder = Folder::new("named");
    write(&folder, "misrule.toml", "['my/commit']\ntarget = 'two-phase-commit'");
    let planned = folder.json("experiment my/commit --lens predicates --dry-run --json");
    assert!(planned["out"].as_str().unwrap().starts_with("runs/experiment/my-commit-"), "{planned}");
}
