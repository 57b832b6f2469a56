//! The setting `tokio-rules`: every schedule states it, and one that does not is from before it.

use super::Sandbox;
use crate::Campaign;
use crate::toy::toy;
use misrule_world::{Setting, TOKIO_RULES, Target};

fn ruled() -> Target {
    toy().setting(Setting::integer(TOKIO_RULES, 1, 2, 2, "the rules"))
}

/// The rules that a schedule states.
fn stated(text: &str) -> Vec<&str> {
    text.lines().filter_map(|line| line.strip_prefix("set tokio-rules=")).collect()
}

#[test]
fn new_schedules_state_the_default_and_old_ones_keep_the_first_rules() {
    let sandbox = Sandbox::new();
    let run = |line: &str| sandbox.run_with(&[ruled()], line);
    let old = sandbox.read(&sandbox.found());
    let new = run("fuzz toy --seed 2 --out new --json").json()["failures"][0]["path"].clone();
    let new = new.as_str().unwrap();
    for file in [new, &new.replace("minimized", "found")] {
        assert_eq!(stated(&sandbox.read(file)), ["2"]);
    }
    let spelled = old.replace("\ncontract", "\nset Tokio\u{2011}Rules=2\ncontract");
    for (name, text, rules) in
        [("old", &old, "1"), ("new", &sandbox.read(new), "2"), ("spelled", &spelled, "2")]
    {
        sandbox.write(&format!("{name}.schedule"), text);
        assert_eq!(run(&format!("replay {name}.schedule")).last("verdict"), "fail");
        assert_eq!(run(&format!("minimize {name}.schedule")).code, 0);
        assert_eq!(run(&format!("keep {name}.schedule --name {name}")).code, 0);
        for file in [format!("{name}.minimized.schedule"), format!("corpus/toy/{name}.schedule")] {
            assert_eq!(stated(&sandbox.read(&file)), [rules], "{file}");
        }
    }
    sandbox.write("corpus/toy/old.schedule", &old);
    assert_eq!(run("regress").code, 0);
    assert_eq!(run("fuzz toy --seed 2 --executions 50 --json").json()["failures"][0]["known"], true);

    sandbox.write("first.schedule", &old.replace("misrule schedule 2", "misrule schedule 1"));
    sandbox.write("fixed.schedule", &old.replace("\ncontract", "\nset safe=on\ncontract"));
    for (line, file) in [("migrate", "first.schedule"), ("regress --update", "fixed.schedule")] {
        assert_eq!(run(&format!("{line} {file}")).code, 0);
        assert_eq!(stated(&sandbox.read(file)), ["1"], "{line}");
    }
}

#[test]
fn a_test_replays_its_saved_schedules_under_any_rules() {
    let sandbox = Sandbox::new();
    let old = sandbox.read(&sandbox.found());
    for text in [old.clone(), old.replace("\ncontract", "\nset tokio-rules=1\ncontract")] {
        sandbox.write("saved/toy/old.schedule", &text);
        let result = Campaign::new(ruled()).regressions(sandbox.0.join("saved")).executions(1).run();
        assert_eq!((result.executions(), result.failures().len()), (0, 1));
    }
}

#[test]
fn a_former_default_excuses_only_files_that_do_not_state_it() {
    let sandbox = Sandbox::new();
    let old = sandbox.read(&sandbox.found());
    let target = || toy().setting(Setting::switch("new", true, "")).formerly("new", "off");
    for (text, executions) in [(old.clone(), 0), (old.replace("\ncontract", "\nset new=off\ncontract"), 1)] {
        sandbox.write("saved/toy/old.schedule", &text);
        let result = Campaign::new(target()).regressions(sandbox.0.join("saved")).executions(1).run();
        assert_eq!(result.executions(), executions);
    }
}

#[test]
fn a_repaired_file_still_implies_a_former_default() {
    let sandbox = Sandbox::new();
    let old = sandbox.read(&sandbox.found());
    let stale: String = old
        .lines()
        .map(|line| if line.starts_with("trace ") { "trace 0000000000000000" } else { line })
        .flat_map(|line| [line, "\n"])
        .collect();
    let target = || toy().setting(Setting::switch("new", true, "")).formerly("new", "off");
    sandbox.write("saved/toy/old.schedule", &stale);
    sandbox.run_with(&[target()], "regress --repair --update saved/toy/old.schedule");
    assert_ne!(sandbox.read("saved/toy/old.schedule"), stale);
    let result = Campaign::new(target()).regressions(sandbox.0.join("saved")).executions(1).run();
    assert_eq!((result.executions(), result.failures().len()), (0, 1));
}

#[test]
fn a_migrated_file_still_implies_a_former_default() {
    let sandbox = Sandbox::new();
    let old = sandbox.read(&sandbox.found()).replace("misrule schedule 2", "misrule schedule 1");
    let target = || toy().setting(Setting::switch("new", true, "")).formerly("new", "off");
    sandbox.write("saved/toy/old.schedule", &old);
    sandbox.run_with(&[target()], "migrate saved/toy/old.schedule");
    assert_ne!(sandbox.read("saved/toy/old.schedule"), old);
    let result = Campaign::new(target()).regressions(sandbox.0.join("saved")).executions(1).run();
    assert_eq!((result.executions(), result.failures().len()), (0, 1));
}

#[test]
fn a_schedule_that_was_written_by_hand_is_told_of_the_rules() {
    let sandbox = Sandbox::new();
    let recorded = sandbox.read(&sandbox.found());
    let by_hand: String = recorded.split_inclusive('\n').filter(|line| !line.starts_with("trace")).collect();
    let stated = by_hand.replace("\ncontract", "\nset tokio-rules=2\ncontract");
    for (text, warns) in [(recorded, false), (by_hand, true), (stated, false)] {
        sandbox.write("a.schedule", &text);
        let ran = sandbox.run_with(&[ruled()], "replay a.schedule");
        assert_eq!(ran.err.contains("write `set tokio-rules=2`"), warns, "{ran:?}");
    }
}
