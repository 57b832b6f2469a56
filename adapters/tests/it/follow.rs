//! `fuzz --follow` with TLA+, on the counterexamples in `benches/counterexamples`.

use crate::common::{Folder, Server, json, text};
use serde_json::{Value, json};
use std::fs;

const STALE_VOTE: &str = "fuzz small-raft --spec Flawed.tla --spec-config stale-vote.cfg --spec-only \
    --seed 1 --no-explain --json";

/// A folder with the files of one target's counterexamples.
fn of_target(target: &str, test: &str) -> Folder {
    let folder = Folder::new(&format!("follow-{test}"));
    folder.copy_from(&format!("benches/counterexamples/{target}"));
    folder
}

fn has_matched_all(told: &Value) -> bool {
    told["scenario"]["matched"].as_u64() > Some(0) && told["scenario"]["missing"].is_null()
}

#[test]
#[ignore = "slow"]
fn figure_8_becomes_a_schedule_only_on_code_with_its_bug() {
    let folder = of_target("small-raft", "figure-8");
    let check = folder.run("model check Logs.tla --config vote-by-length.check.cfg --workers 1");
    assert_eq!(text(&check.stdout), folder.read("vote-by-length.txt"));
    let line = "fuzz small-raft --spec Flawed.tla --spec-config figure-8.cfg --spec-only \
        --follow figure-8.txt --view role,term,log,commit --seed 1 --workers 0 --steps 5000 \
        --until counterexample --no-explain --json";
    let told = folder.json(&format!("{line} --set bug=commit-old-term"));
    assert!(has_matched_all(&told), "{told:#}");
    assert_eq!(told["failures"][0]["property"], "LeaderHasCommitted");
    assert_eq!(told["follow"]["renamed"], json!({ "Nil": "0", "s1": "1", "s2": "2", "s3": "3" }));
    let replayed = folder.run(&format!("replay {}", told["scenario"]["path"].as_str().unwrap()));
    assert!(text(&replayed.stdout).contains("LeaderHasCommitted"), "{replayed:?}");

    let sound = folder.expect(line, 2);
    assert_eq!(json(&sound)["scenario"]["missing"], "Commit(s1) (step 13)");
}

#[test]
#[ignore = "slow"]
fn workers_and_resuming_need_no_file_and_change_no_result() {
    let folder = of_target("small-raft", "resume");
    let line = format!("{STALE_VOTE} --follow stale-vote.txt --view role --view term --stop-after 0");
    let whole = folder.json(&format!("{line} --workers 0 --executions 600"));
    let first = folder.json(&format!("{line} --workers 2 --executions 600 --out first"));
    assert_eq!(first["corpus_digest"], whole["corpus_digest"]);
    fs::remove_file(folder.at("stale-vote.txt")).unwrap();
    let resumed = folder.json("fuzz --resume first --executions 900 --json");
    assert!(resumed["executions"].as_u64() > first["executions"].as_u64(), "{resumed:#}");
    assert_eq!(resumed["follow"], first["follow"]);
    let manifest = folder.read("first/manifest.json");
    assert_eq!(serde_json::from_str::<Value>(&manifest).unwrap()["follow"], first["follow"]);
}

#[test]
#[ignore = "needs redis-server"]
fn nightly_a_machine_that_joins_gets_the_counterexample_from_the_server() {
    let folder = of_target("small-raft", "join");
    let server = Server::start(&folder);
    let line = format!("{STALE_VOTE} --follow stale-vote.txt --workers 1 --join {}", server.url("votes"));
    let first = folder.json(&format!("{line} --executions 50"));
    let path = folder.at("stale-vote.txt");
    folder.write("stale-vote.txt", fs::read_to_string(&path).unwrap() + "\n");
    let changed = folder.run(&format!("{line} --executions 100"));
    assert!(text(&changed.stderr).contains("the counterexample has changed"), "{changed:?}");
    fs::remove_file(path).unwrap();
    assert_eq!(folder.json(&format!("{line} --executions 100"))["follow"], first["follow"]);
}

/// One manager prepares, in each format but misrule's own.
const PREPARES: [&str; 3] = [
    "State 1: <Initial predicate>\n/\\ outcome = \"Open\"\n\
     /\\ phase = (a :> \"Idle\" @@ b :> \"Idle\" @@ c :> \"Idle\")\n\n\
     State 2: <Vote(b,TRUE) line 1, col 1 to line 2, col 1 of module M>\n\
     /\\ phase = (a :> \"Idle\" @@ b :> \"Prepared\" @@ c :> \"Idle\")\n\n2 states generated\n",
    r#"[{"outcome": "Open", "phase": {"a": "Idle", "b": "Idle", "c": "Idle"}},
        {"outcome": "Open", "phase": {"a": "Idle", "b": "Prepared", "c": "Idle"}}]"#,
    r##"{"states": [{"outcome": "Open", "phase": {"#map": [[2, "Idle"], [3, "Idle"], [4, "Idle"]]}},
        {"outcome": "Open", "phase": {"#map": [[2, "Idle"], [3, "Prepared"], [4, "Idle"]]}}]}"##,
];

#[test]
#[ignore = "slow"]
fn each_format_steers_to_the_same_node_from_misrule_toml() {
    let folder = of_target("two-phase-commit", "formats");
    fs::create_dir(folder.at("below")).unwrap();
    let campaign = "[prepares]\ntarget = 'two-phase-commit'\nfollow = 'found'\nspec = 'Flawed.tla'\n\
        spec-config = 'abort-in-doubt.cfg'\nuntil = ['counterexample']\n";
    folder.write("misrule.toml", campaign);
    for format in PREPARES {
        folder.write("found", format);
        let mut command = folder.command("fuzz prepares --seed 1 --workers 0 --executions 2000 --json");
        let output = command.current_dir(folder.at("below")).output().unwrap();
        let told = json(&output);
        assert!(has_matched_all(&told), "{told:#}");
        assert_eq!(output.status.code(), Some(2), "the file names no property, and nothing has failed");
        let path = folder.at("below").join(told["scenario"]["path"].as_str().unwrap());
        let schedule = fs::read_to_string(path).unwrap();
        assert!(schedule.contains("local 3 flush # stage 1"), "{schedule}");
    }
}

/// A crash in the middle of a step leaves open whether the manager has aborted.
#[test]
#[ignore = "slow"]
fn what_a_dead_node_might_have_done_matches_nothing() {
    let folder = of_target("two-phase-commit", "died");
    let line = "fuzz two-phase-commit --spec Flawed.tla --spec-config abort-in-doubt.cfg --spec-only \
        --follow abort-in-doubt.json --seed 1 --workers 0 --executions 1000 --no-explain --json";
    assert!(!has_matched_all(&folder.json(line)));
}

#[test]
fn a_file_that_does_not_fit_is_refused_with_its_position() {
    let folder = of_target("two-phase-commit", "errors");
    for (old, new, flags, message) in [
        (
            "outcome",
            "result",
            "",
            "found:1:1: this state lacks the variable `outcome`; --view can pick among phase",
        ),
        (
            " @@ c :> \"Idle\"",
            "",
            "",
            "found:3:12: `phase` has 2 keys here, but {2, 3, 4} in the configuration",
        ),
        ("\"Prepared\"", "\"Prepared\" 3", "", "found:6:44: expected `)`, not '3'"),
        ("", "", "--view outcome", "found:1:1: no step changes outcome"),
        ("Vote", "Veto", "--view action", "found:5:1: "),
        ("", "", "--view Nothing", "Flawed.tla:1:"),
    ] {
        folder.write("found", PREPARES[0].replace(old, new));
        let line = "fuzz two-phase-commit --spec Flawed.tla --spec-config abort-in-doubt.cfg --follow found";
        folder.expect_err(&format!("{line} {flags}"), 65, message);
    }
}

#[test]
fn quint_s_names_fit_a_compiled_and_a_written_specification() {
    let folder = Folder::new("follow-quint");
    folder.write("Map.cfg", "INIT Init NEXT Next");
    let trace = r#"{"states": [{"a::count": 0}, {"mbt::actionTaken": "a::grow", "a::count": 1}]}"#;
    let line = "fuzz two-phase-commit --spec Map.tla --spec-only --follow found --seed 1 --workers 0 \
        --executions 2 --steps-max 8";
    for (count, grow) in [("a_count", "a_grow"), ("count", "grow")] {
        let module = format!(
            "---- MODULE Map ----\nEXTENDS Naturals, Misrule\nVARIABLE {count}\nInit == {count} = 0\n\
             {grow} == {count}' = {count} + 1\nNext == {grow}\nStep(s) == Next\n===="
        );
        folder.write("Map.tla", module);
        folder.write("found", trace);
        for view in [count, "action"] {
            let told = json(&folder.expect(&format!("{line} --view {view} --json"), 2));
            assert!(has_matched_all(&told), "{told:#}");
        }
    }
    folder.write("found", trace.replace("0}", "0, \"b::count\": 0}"));
    folder.expect_err(line, 65, "found:1:13: the variable `count` may be `a::count` or `b::count`");
    folder.write("found", trace.replace("1}", "null}"));
    folder.expect_err(line, 65, "found:1:74: ITF has no `null`");
}
