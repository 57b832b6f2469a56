//! A TLA+ specification through campaigns and commands. The one here only counts crashes, so it is cheap to
//! follow.

use crate::common::{Folder, Server, entries, failure_path, json, text};
use misrule_two_phase_commit::two_phase_commit;
use serde_json::Value;
use std::fs;
use std::process::Output;

const CRASHES: &str = r#"---- MODULE Crashes ----
EXTENDS Naturals
CONSTANT Limit
VARIABLES crashes, tag
Init == crashes = 0 /\ tag = "</pre><img>"
Crash == /\ crashes < Limit \/ tag = "spare"
         /\ crashes' = crashes + 1 /\ UNCHANGED tag
Repair == crashes > 0 /\ crashes' = 0 /\ UNCHANGED tag
Next == Crash \/ Repair
Live == []<>(crashes = 0)
Once == [][crashes' < 2]_crashes
====
"#;

const MAP: &str = r#"---- MODULE Map ----
EXTENDS Crashes, Misrule
Step(s) == CASE s.kind \in {"crash", "died"} -> Crash
             [] s.kind = "restart" -> Deviation("restart", crashes' = crashes)
             [] OTHER -> Skip
Parity == crashes % 2
Few == IF crashes < 3 THEN crashes ELSE 3
====
"#;

const FUZZ: &str = "fuzz two-phase-commit --seed 1 --steps-max 200 --executions 40 --quiet";

/// A project with the specification in `tla/`, which allows this many crashes.
fn project(name: &str, limit: u32) -> Folder {
    let folder = Folder::new(&format!("spec-{name}"));
    folder.write("tla/Crashes.tla", CRASHES);
    folder.write("tla/Map.tla", MAP);
    allow(&folder, limit);
    folder
}

fn allow(folder: &Folder, limit: u32) {
    folder.write("tla/Map.cfg", format!("INIT Init\nNEXT Next\nCONSTANT Limit = {limit}\nVIEW Few\n"));
}

/// Checks the exit code, and that the output has each of `parts`. Returns the output.
#[track_caller]
fn says(output: &Output, code: i32, parts: &[&str]) -> String {
    let all = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{all}");
    for part in parts {
        assert!(all.contains(part), "no `{part}` in:\n{all}");
    }
    all
}

#[test]
#[ignore = "slow"]
fn no_way_to_check_nothing_passes_with_a_specification() {
    let folder = Folder::new("spec-idle");
    let fuzz = |definitions: &str, config: &str, flags: &str| {
        let module = "---- MODULE Map ----\nEXTENDS Naturals, Misrule\nVARIABLE n\nNext == n' = n + 1";
        folder.write("Map.tla", format!("{module}\nInit == n = 0\n{definitions}\n====\n"));
        folder.write(
            "Map.cfg",
            format!("NEXT Next\n{}\n", if config.is_empty() { "INIT Init" } else { config }),
        );
        folder
            .run(&format!("fuzz two-phase-commit --spec Map.tla --seed 1 --steps 500 --steps-max 50 {flags}"))
    };
    says(&fuzz("Step(s) == Next", "", ""), 0, &[]);
    for (definitions, config, flags, code, words) in [
        ("", "", "", 2, "took no action"),
        ("Step(s) == Skip", "", "", 2, "took no action"),
        ("Step(s) == UNCHANGED n", "", "", 2, "took no action"),
        ("Step(s) == IF s.kind = \"krash\" THEN Next ELSE Skip", "", "", 2, "took no action"),
        ("Step(s) == Deviation(\"all\", n' = n)", "", "", 2, "took no action"),
        ("Step(s) == n' \\in 0..(100 * (n + 1))", "", "", 2, "--waive spec)"),
        ("Step(s) == Next\nLive == []<>(n = 0)", "INIT Init\nPROPERTY Live", "", 2, "spec-liveness"),
        ("Step(s) == Next\nNone == FALSE", "INIT None", "", 65, "no state satisfies"),
        ("Step(s) == TRUE", "", "", 65, "no value"),
        ("Step(s) == Next", "", "--conformance off", 64, "would follow no execution"),
    ] {
        says(&fuzz(definitions, config, flags), code, &[words]);
    }
}

/// Finds the second crash, and returns the path of its schedule.
fn refusal(folder: &Folder, more: &str) -> String {
    let said = folder.json(&format!("{FUZZ} --spec ./tla/Map.tla --conformance always --json {more}"));
    assert_eq!(said["failures"][0]["property"], "specification", "{said}");
    failure_path(&said).to_owned()
}

#[test]
fn a_refusal_is_explained_in_the_terminal_and_on_its_page() {
    let folder = project("explained", 1);
    let output = folder.run(&format!("{FUZZ} --spec tla/Map.tla --spec-only --conformance always --out run"));
    let explanation = ["Crash", "Crashes.tla:6:", "crashes < Limit"];
    assert!(!says(&output, 1, &explanation).contains("\\n"), "lines stay lines");
    let failure = entries(folder.at("run/failures")).remove(0);
    let page = fs::read_to_string(failure.join("failure.html")).unwrap();
    assert!(page.contains("crashes &lt; Limit") && !page.contains("<img>"));
    assert!(!folder.read("run/report.html").contains("<img>"));
    let schedule = fs::read_to_string(failure.join("minimized.schedule")).unwrap();
    assert!(schedule.starts_with("misrule schedule 7\n"), "{schedule}");
    assert!(schedule.contains(" tla/Map.tla\ncheckers off\n"), "{schedule}");
    assert_eq!(schedule.lines().filter(|line| line.starts_with("crash")).count(), 2, "{schedule}");
    for (command, code) in [("replay", 1), ("show", 0)] {
        says(&folder.run(&format!("{command} {}", failure.display())), code, &explanation);
    }
    let minimize = format!("minimize {} --out small.schedule", failure.join("found.schedule").display());
    says(&folder.run(&minimize), 0, &["steps_minimized=2"]);
    says(&folder.run("replay small.schedule"), 1, &["verdict=fail"]);
}

#[test]
fn a_schedule_finds_its_specification_again() {
    let folder = project("found", 1);
    let path = refusal(&folder, "");
    fs::create_dir(folder.at("elsewhere")).unwrap();
    let replay = || {
        let mut command = folder.command(&format!("replay ../{path}"));
        command.current_dir(folder.at("elsewhere")).output().unwrap()
    };
    assert!(!says(&replay(), 1, &["verdict=fail"]).contains("warning"));
    allow(&folder, 2);
    says(&replay(), 0, &["the specification has changed", "verdict=pass"]);
    says(&folder.run(&format!("keep {path}")), 65, &["it passes with this specification"]);
    fs::remove_dir_all(folder.at("tla")).unwrap();
    says(&replay(), 1, &["tla/Map.tla is missing", "spec-copy/Map.tla", "verdict=fail"]);
    says(&folder.run(&format!("keep {path}")), 65, &["The corpus cannot depend on a run"]);
    folder.write("alone.schedule", folder.read(&path));
    let missing = "alone.schedule:3:1: the specification tla/Map.tla is missing";
    folder.expect_err("replay alone.schedule", 65, missing);
}

#[test]
#[ignore = "slow"]
fn a_kept_refusal_is_a_regression_test_in_a_moved_checkout() {
    let first = project("kept", 1);
    says(&first.run(&format!("keep {} --name second-crash", refusal(&first, ""))), 0, &[]);
    let folder = Folder::new("spec-moved");
    for directory in ["corpus", "tla"] {
        fs::rename(first.at(directory), folder.at(directory)).unwrap();
    }
    says(&folder.run("regress"), 0, &["fails_as_recorded=1"]);
    // The entry replays under its own specification, whatever the campaign has.
    says(&folder.run(FUZZ), 0, &["corpus      1 schedule\n"]);
    let known = folder.json(&format!("{FUZZ} --spec tla/Map.tla --conformance always --json"));
    assert_eq!(known["failures"][0]["known"], true, "{known}");
    folder.write("tla/Map.tla", MAP.replace("Parity", "Odd"));
    says(&folder.run("regress"), 0, &["the specification has changed", "fails_as_recorded=1"]);
    says(&folder.run("regress --update"), 0, &["the header has the new hash"]);
    assert!(!says(&folder.run("regress"), 0, &[]).contains("changed"));
    allow(&folder, 2);
    says(&folder.run("regress"), 3, &["passes now", "the specification has changed"]);
    says(&folder.run("regress --update"), 0, &["updated=1"]);
    allow(&folder, 1);
    says(&folder.run("regress"), 1, &["fails otherwise: specification"]);
}

#[test]
fn any_schedule_replays_against_a_specification() {
    let folder = project("any", 1);
    let path = refusal(&folder, "");
    let is_plain = |line: &&str| !["spec", "expect", "trace"].iter().any(|word| line.starts_with(word));
    let plain = folder.read(path).lines().filter(is_plain).collect::<Vec<_>>().join("\n") + "\n";
    let file = "corpus/two-phase-commit/plain.schedule";
    folder.write(file, plain.replace("schedule 3", "schedule 2").replace("\n\n", "\nexpect pass\n\n"));
    says(&folder.run(&format!("replay {file}")), 0, &["verdict=pass"]);
    says(&folder.run(&format!("replay {file} --spec tla/Map.tla")), 1, &["crashes < Limit"]);
    says(&folder.run("regress --spec tla/Map.tla"), 1, &["fails otherwise"]);
    folder.write("Two.cfg", folder.read("tla/Map.cfg").replace("= 1", "= 2"));
    let line = format!("replay {file} --spec tla/Map.tla --spec-config Two.cfg");
    says(&folder.run(&line), 0, &["verdict=pass"]);
    // The campaign's specification does not turn the entry into a regression.
    let said = folder.json(&format!("{FUZZ} --spec tla/Map.tla --conformance always --json"));
    assert_eq!(said["failures"][0]["checker"], "spec", "{said}");
    says(&folder.run(&format!("keep {file} --spec tla/Map.tla")), 0, &["property=specification"]);
    says(&folder.run("regress"), 0, &["fails_as_recorded=1", "passes_as_recorded=1"]);
}

#[test]
fn the_summary_says_what_was_followed_and_workers_agree() {
    let folder = project("summary", 1000);
    let campaign = "[guided]\ntarget = \"two-phase-commit\"\nspec = \"tla/Map.tla\"\n\
        strategy = \"frontier\"\n\
                    seed = 1\nfaults = \"crash=2000\"\nsteps-max = 60\nexecutions = 80\n\
        view = [\"Parity\", \"view\", \"action\"]\n";
    folder.write("misrule.toml", campaign);
    let [one, two] = [0, 2].map(|workers| folder.json(&format!("fuzz guided --json --workers {workers}")));
    assert_eq!((&one["corpus_digest"], &one["spec"]), (&two["corpus_digest"], &two["spec"]));
    assert_eq!((&one["cells"]["Parity@spec"], &one["cells"]["view@spec"]), (&2.into(), &4.into()));
    assert!(one["cells"]["action@spec"].as_u64() > Some(1), "{one}");
    let (spec, count) = (&one["spec"], |value: &Value| value.as_u64().unwrap());
    assert_eq!(spec["never_taken"], serde_json::json!(["Repair"]), "{spec}");
    assert!(count(&spec["actions"]["Crash"]) > 0 && count(&spec["deviations"]["restart"]) > 0, "{spec}");
    assert!(count(&spec["executions"]) > 0, "{spec}");
    assert!(one["events"]["deviations"].get("restart").is_none(), "those are the Rust model's");
    says(&folder.run("fuzz guided --out run"), 0, &["spec       followed", "never took Repair", "restart"]);
    let page = folder.read("run/report.html");
    assert!(
        page.contains("<td>Repair</td><td colspan=\"2\"><b>never</b>") && page.contains("<td>restart</td>")
    );
}

#[test]
#[ignore = "slow"]
fn a_campaign_checks_safety_and_does_not_pass_over_liveness() {
    let folder = project("properties", 1000);
    let config = folder.read("tla/Map.cfg");
    let fuzz = format!("{FUZZ} --spec tla/Map.tla --conformance always");
    folder.write("tla/Map.cfg", format!("{config}PROPERTY Live"));
    says(&folder.run(&fuzz), 2, &["cannot check all of Live; --skip-liveness"]);
    says(&folder.run(&format!("{fuzz} --skip-liveness --out run")), 0, &["Live is not checked whole"]);
    says(&folder.run("fuzz --resume run --executions 50"), 0, &["executions=50"]);
    folder.write("tla/Map.cfg", format!("{config}PROPERTY Live Once"));
    says(&folder.run(&format!("{fuzz} --until Once")), 1, &["the property Once is false", "crashes' is 2"]);
}

#[test]
fn too_many_candidates_are_inconclusive() {
    let folder = project("candidates", 1);
    let path = refusal(&folder, "");
    let wide = "Step(s) == Deviation(\"any\", crashes' \\in 1..400)\nFew == 0";
    folder.write("tla/Wide.tla", format!("---- MODULE Wide ----\nEXTENDS Crashes, Misrule\n{wide}\n====\n"));
    folder.write("tla/Wide.cfg", folder.read("tla/Map.cfg"));
    let fuzz = format!("{FUZZ} --spec tla/Wide.tla --conformance always");
    // No step was followed, so the campaign does not pass, even without --strict.
    says(&folder.run(&fuzz), 2, &["the specification was inconclusive in"]);
    let said = json(&folder.expect(&format!("{fuzz} --strict --json"), 2));
    assert_eq!(said["spec"]["inconclusive"].as_object().unwrap().len(), 1);
    says(&folder.run(&format!("replay {path} --spec tla/Wide.tla")), 2, &["verdict=unknown", "inconclusive"]);
}

#[test]
#[ignore = "slow"]
fn a_slow_specification_is_no_hang_of_the_target() {
    let folder = project("slow", 1000);
    let slow = "OTHER -> Skip /\\ \\A n \\in 1..1000 : n + crashes > 0";
    folder.write("tla/Map.tla", MAP.replace("OTHER -> Skip", slow));
    // Longer executions, until one lasts longer than a worker may be silent.
    let outlasts = |steps: u32| {
        let header = "misrule schedule 2\ntarget two-phase-commit 0.1.0\ncontract reorder\nseed 0";
        folder.write("long.schedule", format!("{header}\ntail seed=1 steps={steps} faults=none\n"));
        let said = folder.json("regress long.schedule --spec tla/Map.tla --hang-after 500ms --json");
        let result = &said["results"][0];
        // On a fast machine, the execution that lasts long enough is beyond the specification's limit of
        // work.
        let is_beyond = result["outcome"] == "unknown" && said.to_string().contains("takes too much work");
        assert!(result["outcome"] == "passes-as-recorded" || is_beyond, "{said}");
        result["seconds"].as_f64().unwrap() > 0.6
    };
    assert!((0..12).map(|doublings| 200 << doublings).any(outlasts));
}

#[test]
fn resume_notices_a_changed_specification() {
    let folder = project("resume", 1000);
    says(&folder.run(&format!("{FUZZ} --spec tla/Map.tla --view Parity --out run")), 0, &[]);
    assert_eq!(folder.read("run/spec-copy/Crashes.tla"), CRASHES);
    allow(&folder, 999);
    says(&folder.run("fuzz --resume run --executions 50"), 64, &["the specification has changed"]);
    assert!(folder.read("run/spec-copy/Map.cfg").contains("1000"), "the copy is what to restore");
    allow(&folder, 1000);
    let mut inside = folder.command("fuzz --resume . --executions 50");
    says(&inside.current_dir(folder.at("run")).output().unwrap(), 0, &["executions=50"]);
    fs::remove_dir_all(folder.at("tla")).unwrap();
    says(&folder.run("fuzz --resume run --executions 60"), 0, &["executions=60", "Parity@spec"]);
}

#[test]
fn an_evaluation_error_is_one_message_and_no_failure() {
    let folder = project("error", 1);
    let path = refusal(&folder, "");
    folder.write("tla/Map.tla", MAP.replace("-> Crash\n", "-> Crash /\\ s.views[99] = 0\n"));
    let fuzz = format!("{FUZZ} --spec tla/Map.tla --conformance always");
    for line in [
        format!("{fuzz} --workers 0"),
        format!("{fuzz} --workers 2 --out run"),
        format!("replay {path}"),
        format!("show {path}"),
        format!("minimize {path}"),
        format!("explore {path}"),
        "check two-phase-commit --spec tla/Map.tla --executions 20 --steps 200".to_owned(),
    ] {
        let all = says(&folder.run(&line), 65, &["error: tla/Map.tla:3:", "kind |-> \""]);
        assert!(all.matches("Map.tla:3:").count() == 1 && !all.contains("verdict="), "{line}: {all}");
    }
    assert_eq!(fs::read_dir(folder.at("run/failures")).unwrap().count(), 0);
    says(&folder.run(&format!("regress {path}")), 65, &["tla/Map.tla:3:", "unreadable=1"]);
}

#[test]
fn bad_input_is_refused_before_a_run_begins() {
    let folder = project("bad", 1);
    folder.write("Bad.cfg", "INIT Init\nNEXT Nxt\nCONSTANT Limit = 1\n");
    folder.write("tla/Broken.tla", "---- MODULE Broken ----\nA == (1\n====\n");
    folder.write("tla/Uses.tla", "---- MODULE Uses ----\nEXTENDS Broken\n====\n");
    for (flags, code, part) in [
        ("--spec tla/Gone.tla", 65, "error: tla/Gone.tla: No such file"),
        ("--spec tla", 65, "error: tla: "),
        ("--spec tla/Uses.tla", 65, "error: tla/Broken.tla:"),
        ("--spec tla/Map.tla --spec-config Bad.cfg", 65, "error: Bad.cfg:2:6: "),
        ("--spec tla/Map.tla --spec-config Gone.cfg", 65, "error: Gone.cfg: No such file"),
        ("--spec tla/Map.tla --view Parrity", 65, "Parrity"),
        ("--spec tla/Map.tla --conformance off", 64, "would follow no execution"),
        ("--view Parity", 64, "needs --spec"),
        ("--spec-only", 64, "needs --spec"),
    ] {
        says(&folder.run(&format!("{FUZZ} {flags}")), code, &[part]);
    }
    assert!(!folder.at("runs").exists());
    let check = "check two-phase-commit --spec tla/Map.tla --executions 3 --steps 100";
    says(&folder.run(check), 0, &["processes=2"]);
}

#[test]
fn a_campaign_in_a_test_saves_a_refusal_and_replays_it_first() {
    let folder = project("library", 1);
    let plain = misrule::Campaign::new(two_phase_commit()).seed(1).steps_max(200).executions(40);
    let plain = plain.regressions(folder.at("saved"));
    let campaign = plain.clone().spec(folder.at("tla/Map.tla")).view("Parity");
    let found = campaign.clone().run();
    assert!(found.failures()[0].report.contains("crashes < Limit"), "{found}");
    assert!(std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| found.assert_ok())).is_err());
    let again = campaign.clone().run();
    assert_eq!((again.executions(), again.failures().len()), (0, 1));
    assert!(plain.run().is_ok(), "a campaign without the specification leaves that schedule alone");
    allow(&folder, 1000);
    misrule::assert_passes(two_phase_commit(), &found.failures()[0].schedule);
    assert_eq!(campaign.run().actions_never_taken(), ["Repair"]);
}

#[test]
fn an_experiment_has_views_as_arms_and_registers_the_specification() {
    let folder = project("experiment", 0);
    let experiment = "question = \"q\"\nseed = 1\ncampaigns = 2\nexecutions = 40\n\
        [[bug]]\ntarget = \"two-phase-commit\"\nspec = \"Map.tla\"\nfaults = \"crash=5000\"\n\
        [[arm]]\nguidance = \"frontier\"\nview = [\"Parity\", \"Few\"]\n";
    folder.write("tla/views.toml", experiment);
    says(&folder.run("experiment tla/views.toml --out out --quiet"), 0, &["frontier Parity", "frontier Few"]);
    let rows = folder.read("out/results.jsonl");
    let rows: Vec<Value> = rows.lines().map(|row| serde_json::from_str(row).unwrap()).collect();
    assert_eq!(rows.iter().filter(|row| row["lens"][0] == "Few@spec").count(), 2);
    for row in &rows {
        assert_eq!(row["property"], "specification", "{row}");
        assert!(row["command"].as_str().unwrap().ends_with("--spec=tla/Map.tla"), "{row}");
    }
    allow(&folder, 2);
    says(&folder.run("experiment tla/views.toml --out out"), 65, &["`spec` was", "name another directory"]);
}

#[test]
#[ignore = "needs redis-server"]
fn machines_without_the_files_get_them_from_the_server() {
    let (first, second) = (project("server", 1), Folder::new("spec-joins"));
    let server = Server::start(&first);
    let fuzz = format!("{FUZZ} --spec tla/Map.tla --conformance always --join {}", server.url("spec"));
    says(&first.run(&fuzz), 1, &["crashes < Limit"]);
    says(&second.run(&fuzz), 1, &["crashes < Limit"]);
    let pulled = second.json(&format!("pull {} --json", server.url("spec")));
    let replay = format!("replay {}", failure_path(&pulled));
    says(&second.run(&replay), 1, &["spec-copy/Map.tla", "verdict=fail"]);
    allow(&first, 2);
    says(&first.run(&fuzz), 64, &["the specification has changed"]);
}
