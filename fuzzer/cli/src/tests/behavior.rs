//! The diff of behavior between the build that wrote a coverage corpus and the one that replays it.

use super::{Ran, Sandbox};
use crate::toy_builds::{Build, FIRST, lock};
use serde_json::{Value, json};

const SOUND: Build = Build { is_wrong: false, ..FIRST };

fn night(sandbox: &Sandbox, build: Build, flags: &str) -> Ran {
    sandbox.run_with(&[lock(build)], &format!("fuzz --strategy frontier --corpus seeds {flags}"))
}

fn grown() -> Sandbox {
    let sandbox = Sandbox::new();
    assert_eq!(night(&sandbox, SOUND, "--seed 1 --executions 100").code, 0);
    sandbox
}

/// The kinds of steps that differ, each with how it does.
fn changes(sandbox: &Sandbox, build: Build) -> Value {
    let diff = &night(sandbox, build, "--seed 2 --executions 1 --json").json()["corpus"]["diff"];
    assert!(diff["compared"].as_u64() > Some(0), "{diff}");
    diff["changes"].as_array().unwrap().iter().map(|it| json!([it["step"], it["what"]])).collect()
}

#[test]
fn the_diff_names_the_first_step_that_a_change_affects() {
    for (build, wanted) in [
        (SOUND, json!([])),
        (Build { ticks: 3, ..SOUND }, json!([["timer tick", "messages"]])),
        (Build { names: ("Query", "tick"), ..SOUND }, json!([["timer tick", "messages"]])),
        (Build { names: ("Ask", "clock"), ..SOUND }, json!([["start", "timers"]])),
    ] {
        assert_eq!(changes(&grown(), build), wanted, "{build:?}");
    }
}

#[test]
fn minimizing_records_the_new_behavior() {
    let sandbox = grown();
    let slower = Build { ticks: 3, ..SOUND };
    let said = night(&sandbox, slower, "--seed 2 --executions 1").out;
    assert!(said.contains("`timer tick` sends other messages: ") && said.contains(" of seeds/"), "{said}");
    assert_eq!(sandbox.run_with(&[lock(slower)], "corpus minimize seeds").code, 0);
    assert_eq!(changes(&sandbox, slower), json!([]));
}

#[test]
fn damaged_digests_and_edited_steps_are_not_compared() {
    let edits: [fn(&str) -> String; 4] = [
        |text| text.replace("# digests/1 ", "# digests/1 é"),
        |text| text.replace("# digests/1 ", "# digests/1 zzzzzz"),
        |text| text.replace("# digests/1 ", "# digests/2 "),
        |text| format!("{text}timer 1 tick\n"),
    ];
    for edit in edits {
        let sandbox = grown();
        for (name, text) in sandbox.files("seeds") {
            sandbox.write(&format!("seeds/{name}"), &edit(&text));
        }
        let corpus = &night(&sandbox, SOUND, "--seed 2 --executions 1 --json").json()["corpus"];
        assert_eq!((&corpus["diff"]["compared"], &corpus["unused"]), (&json!(0), &json!([])), "{corpus}");
    }
}

#[test]
fn a_changed_setting_is_compared_until_the_corpus_has_schedules_with_it() {
    let sandbox = grown();
    let slower = Build { ticks: 3, ..SOUND };
    let diff = || {
        night(&sandbox, slower, "--seed 2 --executions 1 --set old=on --json").json()["corpus"]["diff"].take()
    };
    assert_eq!(diff()["changes"][0]["step"], "timer tick");
    let later = diff();
    assert!(later["compared"].as_u64() > Some(0) && later["changes"] == json!([]), "{later}");
}

#[test]
fn a_schedule_that_loses_its_drawn_settings_is_not_compared() {
    let sandbox = Sandbox::new();
    night(&sandbox, SOUND, "--seed 1 --executions 100 --vary old=on/off");
    let corpus = &night(&sandbox, SOUND, "--seed 2 --executions 1 --json").json()["corpus"];
    let [compared, replayed] = [&corpus["diff"]["compared"], &corpus["replayed"]].map(Value::as_u64);
    assert!(Some(0) < compared && compared < replayed, "{corpus}");
}

#[test]
fn a_corpus_has_several_schedules_for_a_point_unless_one_is_asked_for() {
    let sandbox = grown();
    let minimized = |flags: &str| {
        let told = sandbox.run_with(&[lock(SOUND)], &format!("corpus minimize seeds {flags}"));
        ["schedules", "points"].map(|key| told.last(key).parse::<u32>().unwrap())
    };
    let [several, points] = minimized("");
    assert_eq!(minimized(""), [several, points]);
    let [single, same_points] = minimized("--per-point 1");
    assert!(several >= 2 * single && points == same_points, "{several} {single}");
}
