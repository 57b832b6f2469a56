//! Each thing has one name in the output, and stored files may have the names of earlier releases.

use super::Sandbox;
use crate::toy::toy;
use misrule_search::{SIGNALS, StrategyEntry};
use misrule_world::{Capabilities, Setting};
use serde_json::json;

const FLAGS: &str = "--strategy rounds --liveness never";

#[test]
fn a_stored_campaign_may_have_old_keys_and_a_command_line_may_not() {
    let sandbox = Sandbox::new();
    sandbox.write("misrule.toml", "[old]\ntarget = 'toy'\nguidance = 'rounds'\nRecovery = 'never'\n");
    sandbox.write("run/campaign.toml", &sandbox.read("misrule.toml"));
    for campaign in ["old", "--resume run"] {
        let config = sandbox.run(&format!("fuzz {campaign} --print-config --json")).json();
        assert_eq!([&config["strategy"]["value"], &config["liveness"]["value"]], ["rounds", "never"]);
    }
    let summary = sandbox.run("fuzz old --seed 1 --executions 1 --json").json();
    assert_eq!([&summary["guidance"], &summary["recovery"]["when"]], ["rounds", "never"]);
    assert_eq!(sandbox.run("fuzz toy --guidance rounds").code, 64);

    sandbox.write("misrule.toml", "[both]\nstrategy = 'random'\nguidance = 'rounds'\n");
    let ran = sandbox.run("fuzz both");
    assert!(ran.code == 65 && ran.err.contains("misrule.toml:3:1: unknown key `guidance`"), "{ran:?}");
}

#[test]
fn a_stored_campaign_may_have_old_settings_unless_the_target_uses_their_names() {
    let sandbox = Sandbox::new();
    let with = |name| {
        let mut target =
            toy().with_capabilities(Capabilities { has_machine: true, ..Capabilities::IN_PROCESS });
        target.settings.push(Setting { name, ..target.settings[0].clone() });
        target
    };
    for (own, set, expected) in [
        ("clients", "{ rules = 5, safe = 'on' }", json!(["safe=on"])),
        ("clients", "['tokio-rules=4', 'sessions=2']", json!(["clients=2"])),
        ("clients", "'rules=3'", json!([])),
        ("rules", "['rules=3']", json!(["rules=3"])),
        ("sessions", "['sessions=2']", json!(["sessions=2"])),
    ] {
        sandbox.write("misrule.toml", &format!("[old]\ncontract = 'fifo,clock=drift-10'\nset = {set}\n"));
        let config = sandbox.run_with(&[with(own)], "fuzz old --print-config --json").json();
        assert_eq!(config["set"]["value"], expected, "{set}");
        assert_eq!(config["contract"]["value"], "fifo,clock=within-10%");
    }
}

#[test]
fn the_output_has_only_the_present_names() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run(&format!("fuzz toy {FLAGS} --seed 1 --executions 1 --out run"));
    let config = sandbox.run(&format!("fuzz toy {FLAGS} --print-config"));
    for text in [ran.out, config.out] {
        assert!(text.contains("\nstrategy ") && text.contains("\nliveness "), "{text}");
        assert!(!text.contains("guidance") && !text.contains("recovery"), "{text}");
    }
}

#[test]
fn list_leaves_out_what_exists_for_experiments() {
    let sandbox = Sandbox::new();
    let list = sandbox.run("list").out;
    let all = StrategyEntry::all().map(|strategy| strategy.name).chain(SIGNALS.map(|(name, _)| name));
    let (shown, hidden): (Vec<_>, Vec<_>) = all.partition(|name| list.contains(&format!("\n  {name} ")));
    assert_eq!(
        shown,
        ["mixed", "frontier", "rounds", "random", "pct", "exhaustive", "shape", "edges", "goals"]
    );

    let json = sandbox.run("list --json").out;
    for name in hidden {
        assert!(json.contains(&format!("\"{name}\"")), "{name}");
    }
}

#[test]
fn a_misspelled_strategy_for_experiments_gets_a_hint() {
    let ran = Sandbox::new().run("fuzz toy --strategy frontier-without-tunin");
    assert!(ran.code == 64 && ran.err.contains("did you mean `frontier-without-tuning`?"), "{ran:?}");
}

#[test]
fn output_for_people_has_one_label_for_a_failure_and_spells_options_as_they_are_typed() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run("fuzz toy --seed 1 --out run").out;
    assert!(ran.contains("\nsteps-max ") && ran.contains("\nstop-after "), "{ran}");
    let failure = sandbox.run("fuzz toy --seed 1 --json").json()["failures"][0]["path"].take();
    for command in ["replay", "replay --full", "show", "export --as text"] {
        let shown = sandbox.run(&format!("{command} {}", failure.as_str().unwrap())).out;
        assert!(
            shown.contains("FAILED  count-bounded") && !shown.contains("violation  "),
            "{command}: {shown}"
        );
    }
    assert!(sandbox.run("--help").out.contains(" 2  inconclusive: "));
}

#[test]
fn list_explains_lenses_and_leaves_out_the_faults_of_servers() {
    let list = Sandbox::new().run("list toy").out;
    let lens = list.lines().find(|line| line.starts_with("  shape")).unwrap();
    assert!(lens.contains("the kinds of a step"), "{list}");
    assert!(list.contains("no-crash") && !list.contains("no-pause") && !list.contains("wipe="), "{list}");
}

#[test]
fn show_has_the_words_of_a_report_and_in_full_the_lines_of_the_schedule() {
    let sandbox = Sandbox::new();
    let path = sandbox.found();
    for (command, has_words) in [("replay", true), ("show", true), ("show --full", false)] {
        let out = sandbox.run(&format!("{command} {path}")).out;
        assert_eq!([" gets ", " deliver "].map(|it| out.contains(it)), [has_words, !has_words], "{out}");
    }
}
