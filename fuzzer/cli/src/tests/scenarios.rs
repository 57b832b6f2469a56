//! Scenarios, from `misrule.toml` to the regression corpus.

use super::Sandbox;
use crate::{Actor, Campaign, Context, Target, cluster, goals_for, names, sometimes};
use serde_json::json;

goals_for!("relay");

names! { enum Message { Token, Receipt } enum Timer { Pass, Idle } }

/// The versions of the code under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Code {
    Sound,
    /// A node that has got three receipts breaks at its next token.
    Buggy,
    /// A node must idle before it passes a token.
    Refactored,
    /// Nobody sends a receipt.
    Silent,
}

#[derive(Clone, Debug)]
struct Node<const CODE: u8> {
    receipts: u32,
    has_idled: bool,
    is_broken: bool,
}

impl<const CODE: u8> Actor for Node<CODE> {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Pass);
        cx.set(Timer::Idle);
        Self { receipts: 0, has_idled: false, is_broken: false }
    }

    fn timeout(&mut self, timer: Timer, cx: &mut Context<Message>) {
        match timer {
            Timer::Idle => self.has_idled = true,
            Timer::Pass if self.has_idled || CODE != Code::Refactored as u8 => cx.broadcast(Message::Token),
            Timer::Pass => {}
        }
        cx.set(timer);
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        match message {
            Message::Token if CODE == Code::Silent as u8 => {}
            Message::Token => {
                self.is_broken |= CODE == Code::Buggy as u8 && self.receipts == 3;
                cx.send(from, Message::Receipt);
            }
            Message::Receipt => {
                self.receipts += 1;
                sometimes!("acknowledged");
            }
        }
    }
}

fn relay_of<const CODE: u8>() -> Target {
    cluster::<Node<CODE>>("relay", 3)
        .invariant("whole", |nodes| nodes.iter().all(|node| !node.is_broken))
        .scenario("declared", &["acknowledged at a", "crash at a"])
        .target()
        .steps_max(40)
}

fn relay(code: Code) -> [Target; 1] {
    [match code {
        Code::Sound => relay_of::<{ Code::Sound as u8 }>(),
        Code::Buggy => relay_of::<{ Code::Buggy as u8 }>(),
        Code::Refactored => relay_of::<{ Code::Refactored as u8 }>(),
        Code::Silent => relay_of::<{ Code::Silent as u8 }>(),
    }]
}

const THRICE: &str = "[[scenario]]\nname = \"thrice\"\nstages = [\n  \"timer Pass at a\",\n  \
                      \"acknowledged at a 3 times without crash at a\",\n]\n";
const FUZZ: &str = "fuzz relay --goal thrice --seed 1 --steps 5000 --workers 0 --out run";

fn project(file: &str) -> Sandbox {
    Sandbox::with("misrule.toml", file)
}

#[test]
fn a_scenario_becomes_a_minimized_schedule_with_a_comment_at_each_stage() {
    let sandbox = project(THRICE);
    let ran = sandbox.run_with(&relay(Code::Sound), &format!("{FUZZ} --json"));
    let scenario = &ran.json()["scenario"];
    assert!(ran.code == 0 && scenario["matched"] == 4 && scenario["missing"].is_null(), "{ran:?}");
    let schedule = sandbox.read("run/goal.schedule");
    assert_eq!(schedule.matches("# stage ").count(), 4, "{schedule}");
    let timers = schedule.lines().filter(|line| line.starts_with("timer "));
    assert_eq!(timers.count(), 2, "each broadcast brings two receipts: {schedule}");
    assert_eq!(sandbox.run_with(&relay(Code::Sound), "replay run/goal.schedule").code, 0);
}

#[test]
fn a_kept_schedule_that_matches_a_scenario_counts() {
    let sandbox = project(THRICE);
    sandbox.run_with(&relay(Code::Sound), FUZZ).expect(0);
    sandbox.write("corpus/relay/thrice.schedule", &sandbox.read("run/goal.schedule"));
    let line = "fuzz relay --goal thrice --seed 1 --executions 1 --steps-max 8 --workers 0 --json";
    let ran = sandbox.run_with(&relay(Code::Sound), line);
    assert_eq!(ran.json()["scenario"]["matched"], 4, "{ran:?}");
}

#[test]
fn no_try_of_a_climb_draws_a_fault_that_the_profile_or_the_contract_lacks() {
    let sandbox = project("[[scenario]]\nname = \"thrice\"\nstages = [\"acknowledged at a 9 times\"]\n");
    for (flags, may_crash) in [("", true), ("--faults none", false), ("--contract fifo,no-crash", false)] {
        let line = format!("fuzz relay --goal thrice --seed 1 --steps 5000 --workers 0 --json {flags}");
        let told = sandbox.run_with(&relay(Code::Sound), &line).json();
        let has = |list: &str, key: &str, name: &str, count: &str| {
            told[list].as_array().unwrap().iter().any(|row| row[key] == name && row[count] != 0)
        };
        assert!(has("mutators", "name", "climb", "executions"), "{told}");
        assert_eq!(has("faults", "kind", "crash", "drawn"), may_crash, "`{flags}`: {told}");
    }
}

#[test]
fn the_search_goes_on_after_the_last_stage() {
    let ran = project(THRICE).run_with(&relay(Code::Buggy), &format!("{FUZZ} --json"));
    assert_eq!((ran.code, &ran.json()["failures"][0]["property"]), (1, &json!("whole")), "{ran:?}");
}

#[test]
fn a_stage_that_never_matches_is_inconclusive_and_the_report_says_what_happened() {
    let sandbox = project(THRICE);
    let ran = sandbox.run_with(&relay(Code::Silent), FUZZ);
    ran.expect(2);
    for line in
        ["furthest   stage 1: timer Pass at a", "never seen stage 2: acknowledged", "\ninstead ", "no proof"]
    {
        assert!(ran.out.contains(line), "{line}: {ran:?}");
    }
    assert!(sandbox.read("run/furthest.schedule").contains("# stage 1"));
}

#[test]
fn a_mistake_has_its_line_and_column_however_the_file_was_saved() {
    let cases = [
        ("acknowledged at", "acknowleged at", "misrule.toml:5:4: `acknowleged` is no goal"),
        ("timer Pass", "timer Pas", "misrule.toml:4:10: unknown timer `Pas`"),
        ("timer Pass at a", "restart at a without crash", "misrule.toml:4:4: it is not down by then"),
        ("timer Pass", "log 'é'", "misrule.toml:4:4: `log` cannot happen"),
        ("stages", "steps", "misrule.toml:3:1: unknown key `steps`"),
    ];
    for (old, new, error) in cases {
        let file = THRICE.replace(old, new);
        for file in [format!("\u{feff}{}", file.replace('\n', "\r\n")), file] {
            project(&file).run_with(&relay(Code::Sound), FUZZ).expect_err(65, error);
        }
    }
}

#[test]
fn a_fault_that_the_campaign_lacks_is_refused() {
    for flag in ["--contract no-crash", "--faults none"] {
        let ran = Sandbox::new().run_with(&relay(Code::Sound), &format!("fuzz relay --goal declared {flag}"));
        ran.expect_err(64, "stage 2, column 1: `crash` cannot happen");
    }
}

#[test]
fn a_kept_scenario_is_tested_in_each_version_of_the_code() {
    let sandbox = project(THRICE);
    assert_eq!(sandbox.run_with(&relay(Code::Sound), FUZZ).code, 0);
    assert_eq!(sandbox.run_with(&relay(Code::Sound), "keep run/goal.schedule").code, 0);
    let regress = |code, flag: &str| sandbox.run_with(&relay(code), &format!("regress {flag}"));
    let ran = regress(Code::Sound, "");
    assert!(ran.code == 0 && !ran.out.contains("no longer fits"), "{ran:?}");
    let ran = regress(Code::Buggy, "");
    assert_eq!((ran.code, ran.last("fails_otherwise")), (1, "1"), "the schedule alone passes: {ran:?}");
    let (_, command) = ran.out.split_once("leads there: misrule ").unwrap();
    let command = command.lines().next().unwrap().replace('\'', "") + " --workers 0 --out bug";
    assert_eq!(sandbox.run_with(&relay(Code::Buggy), &command).code, 1, "{command}");
    regress(Code::Refactored, "").expect_out(0, "no longer fits");
    assert!(regress(Code::Refactored, "--update").out.contains("the file has the new schedule"));
    let ran = regress(Code::Refactored, "");
    assert!(ran.code == 0 && !ran.out.contains("no longer fits"), "{ran:?}");
    sandbox.write("misrule.toml", "");
    let ran = regress(Code::Refactored, "");
    assert!(ran.code != 0 && (ran.out.clone() + &ran.err).contains("the scenario `thrice`"), "{ran:?}");
}

#[test]
fn a_kept_scenario_gets_past_an_open_bug() {
    let sandbox = project(THRICE);
    let run = |line: &str| sandbox.run_with(&relay(Code::Buggy), line);
    let found = run(&format!("{FUZZ} --stop-after 0 --json")).json();
    for path in [&found["scenario"]["path"], &found["failures"][0]["path"]] {
        assert_eq!(run(&format!("keep {}", path.as_str().unwrap())).code, 0);
    }
    let ran = run("regress");
    assert_eq!((ran.code, ran.last("passes_as_recorded"), ran.last("fails_as_recorded")), (0, "1", "1"));
}

#[test]
fn an_event_that_never_happens_is_named_even_if_it_is_only_forbidden() {
    let stages = "stages = ['has_idled != ture', 'acknowledged without receipts.typo > 0 or receipts = 1']";
    let sandbox = project(&format!("[[scenario]]\nname = 'thrice'\n{stages}"));
    let told = sandbox.run_with(&relay(Code::Sound), &format!("{FUZZ} --json")).json();
    assert_eq!(told["scenario"]["never_happened"], json!(["has_idled = ture", "receipts.typo > 0"]));
}

#[test]
fn a_test_fails_if_its_scenario_does_not_match() {
    let run = |code| {
        let [target] = relay(code);
        Campaign::new(target).scenario("once", &["acknowledged"]).seed(1).steps(2_000).run()
    };
    assert!(run(Code::Sound).goal_schedule().is_some_and(|text| text.contains("# tests-scenario once")));
    assert!(run(Code::Sound).is_ok() && !run(Code::Silent).is_ok());
}
