//! The life of a known bug: `keep`, the gate, `status`, and `regress --fixed`.

use super::{Ran, Sandbox};
use crate::{Actor, Context, Target, cluster, names};
use serde_json::{Value, json};

names! { enum Message { Write, Sync } enum Timer { Flush, Pull } }

/// The bugs in the code. They are no settings, because a rule would then tell them apart by that alone.
pub(super) const LOSES_AT_RESTART: u8 = 1;
pub(super) const LOSES_ON_SYNC: u8 = 2;
/// Like the last, but it needs two syncs.
const LOSES_ON_SECOND_SYNC: u8 = 4;
/// No bug: the fix has removed the timer `Pull`.
const NEVER_PULLS: u8 = 8;

#[derive(Clone, Debug, Default)]
struct Node<const CODE: u8> {
    has_written: bool,
    syncs: u32,
    has_lost: bool,
}

impl<const CODE: u8> Actor for Node<CODE> {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Flush);
        if CODE & NEVER_PULLS == 0 {
            cx.set(Timer::Pull);
        }
        let has_written = !cx.stored::<bool>().is_empty();
        Self { has_written, syncs: 0, has_lost: has_written && CODE & LOSES_AT_RESTART != 0 }
    }

    fn timeout(&mut self, timer: Timer, cx: &mut Context<Message>) {
        cx.broadcast(if let Timer::Flush = timer { Message::Write } else { Message::Sync });
        cx.set(timer);
    }

    fn receive(&mut self, _: u8, message: Message, cx: &mut Context<Message>) {
        if let Message::Write = message {
            self.has_written = true;
            return cx.store(true);
        }
        self.syncs += u32::from(self.has_written);
        self.has_lost |= CODE & LOSES_ON_SYNC != 0 && self.syncs == 1;
        self.has_lost |= CODE & LOSES_ON_SECOND_SYNC != 0 && self.syncs == 2;
    }
}

pub(super) fn store<const CODE: u8>() -> [Target; 1] {
    let store = cluster::<Node<CODE>>("store", 2);
    [store.invariant("nothing-lost", |nodes| nodes.iter().all(|node| !node.has_lost)).target().steps_max(60)]
}

const BUG: &str = "corpus/store/lost.bug.toml";
const GATE: &str = "fuzz --allow-known --executions 300 --liveness never";

/// A project in which the first failure of this code is the open bug `lost`.
pub(super) fn with_open_bug(code: &[Target]) -> Sandbox {
    let sandbox = Sandbox::new();
    let found = sandbox.run_with(code, "fuzz --seed 1 --liveness never --json").json();
    let kept = sandbox.run_with(code, &format!("keep {} --name lost --link T-1", id(&found)));
    assert_eq!((kept.code, kept.last("bug")), (0, "lost"), "{kept:?}");
    sandbox
}

fn id(summary: &Value) -> &str {
    summary["failures"][0]["id"].as_str().unwrap()
}

fn gate(sandbox: &Sandbox, code: &[Target], flags: &str) -> Ran {
    sandbox.run_with(code, &format!("{GATE} {flags}"))
}

#[test]
fn a_campaign_warns_of_a_bug_whose_file_does_not_fit() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    let kept = sandbox.read(BUG);
    assert!(!gate(&sandbox, &code, "--seed 1").err.contains(BUG));
    for (old, new, says) in [
        ("\nneeds = ", "\nunless = ['timer Pul']\nneeds = ", "the target has no `timer Pul`"),
        ("needs = [", "needs = ['set sise', ", "the target has no `set sise`"),
        ("[\"nothing-lost\"]", "['nothing-lots']", "no rule names a property"),
        ("\"open\"", "\"fixed\"", "still records the failure"),
        ("[\"lost.schedule\"]", "['gone.schedule']", "lists no schedule"),
    ] {
        sandbox.write(BUG, &kept.replace(old, new));
        let ran = gate(&sandbox, &code, "--seed 1");
        assert!(ran.err.contains(says), "{ran:?}");
    }
}

#[test]
fn a_failure_that_no_rule_excuses_joins_a_bug_only_by_name() {
    let code = store::<LOSES_ON_SYNC>();
    for flag in ["", "--bug lost"] {
        let sandbox = with_open_bug(&code);
        sandbox.write(BUG, &sandbox.read(BUG).replace("needs = [", "needs = ['request none', "));
        let red = gate(&sandbox, &code, "--seed 2");
        let kept = sandbox.run_with(&code, &format!("keep {} {flag}", red.last("run")));
        red.expect(1);
        assert_eq!(kept.out.contains("/lost.bug.toml now excuses"), !flag.is_empty(), "{kept:?}");
        assert_eq!(gate(&sandbox, &code, "--seed 2").code, 0);
    }
}

#[test]
fn a_failure_that_ends_its_process_gets_a_rule_with_its_faults() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    let header = sandbox.read("corpus/store/lost.schedule").split_once("expect").unwrap().0.to_owned();
    let steps = "expect fail process-survives 0123456789abcdef\ntimer 1 Flush\ndrop 1->2 Write 1\ncrash 1\n";
    sandbox.write("a", &(header + steps));
    let kept = sandbox.run_with(&code, "keep a");
    assert!(kept.out.contains("process-survives, if it needs crash, drop\n"), "{kept:?}");
}

#[test]
fn a_very_long_execution_gets_its_rule_without_neighbors() {
    let code = store::<LOSES_ON_SYNC>();
    let sandbox = with_open_bug(&code);
    let header = sandbox.read("corpus/store/lost.schedule").split_once("trace").unwrap().0.to_owned();
    let failure = "timer 1 Flush\ndeliver 1->2 Write 1\ntimer 1 Pull\ndeliver 1->2 Sync 1\n";
    for (name, restarts) in [("short", 1), ("long", 5_000)] {
        sandbox.write(name, &format!("{header}{}{failure}", "crash 2\nrestart 2\n".repeat(restarts)));
        let kept = sandbox.run_with(&code, &format!("keep {name} --name {name}"));
        assert!(kept.out.contains("nothing-lost, if it needs deliver Sync"), "{kept:?}");
        let file = sandbox.read(&format!("corpus/store/{name}.bug.toml"));
        assert_eq!(
            file.contains("fails-in = "),
            kept.out.contains("and shows in no other "),
            "{file} {kept:?}"
        );
        assert_eq!(file.contains("failing-neighbors = "), name == "short", "{file}");
    }
}

#[test]
fn the_gate_is_green_with_an_open_bug_and_red_with_a_second_one() {
    let sandbox = with_open_bug(&store::<LOSES_AT_RESTART>());
    assert!(
        sandbox.read(BUG).contains("needs = [\"crash\"]\nfails-in = [\"deliver Write\", \"timer Flush\"]")
    );
    for seed in 2..=4 {
        let green = gate(&sandbox, &store::<LOSES_AT_RESTART>(), &format!("--seed {seed}"));
        green.expect(0);
        for text in ["(known: lost)", "bug        lost: ongoing, found ", "; T-1\n", "\nminimizing "] {
            assert!(green.out.contains(text), "{text}: {green:?}");
        }
        let both = store::<{ LOSES_AT_RESTART | LOSES_ON_SECOND_SYNC }>();
        let red = gate(&sandbox, &both, &format!("--seed {seed}"));
        assert_eq!((red.code, red.last("new")), (1, "1"), "{red:?}");
        assert!(red.out.contains("same bug?  ") && red.out.contains(" --bug lost\n"), "{red:?}");
        assert!(red.out.contains("new        not the bug lost: it fails in `deliver Sync`"), "{red:?}");
    }
}

#[test]
fn a_failure_without_a_need_is_new_even_if_nothing_is_minimized() {
    let sandbox = with_open_bug(&store::<LOSES_AT_RESTART>());
    sandbox.write(BUG, &sandbox.read(BUG).replace("fails-in", "# fails-in"));
    let both = store::<{ LOSES_AT_RESTART | LOSES_ON_SECOND_SYNC }>();
    for flags in ["--seed 2", "--seed 2 --no-minimize"] {
        assert_eq!(gate(&sandbox, &store::<LOSES_AT_RESTART>(), flags).code, 0);
        gate(&sandbox, &both, flags).expect_out(1, "not the bug lost: it fails without `crash`");
    }
}

#[test]
fn the_file_decides_what_is_excused() {
    let code = store::<LOSES_ON_SYNC>();
    let sandbox = with_open_bug(&code);
    let file = sandbox.read(BUG);
    for (edited, code_wanted) in [
        (file.clone(), 0),
        (format!("\u{feff}{}", file.replace('\n', "\r\n")), 0),
        (file.replace("\"open\"", "\"fixed\""), 1),
        (file.replace("nothing-lost", "other"), 1),
        (file.replace("needs = [", "needs = [\"crash\", "), 1),
        (format!("{file}unless = [\"deliver Sync\"]\n"), 1),
        (file.replace("fails-in = [\"deliver Sync\", ", "fails-in = ["), 1),
        (format!("{file}unless = [\"crash\"]\n"), 0),
        (file.replace("needs = [", "needs = [\"chrash\", "), 65),
    ] {
        sandbox.write(BUG, &edited);
        let ran = gate(&sandbox, &code, "--seed 2");
        assert_eq!(ran.code, code_wanted, "{edited}: {ran:?}");
    }
}

#[test]
fn keep_takes_a_whole_run_and_puts_failures_of_one_bug_together() {
    let code = store::<{ LOSES_AT_RESTART | LOSES_ON_SECOND_SYNC }>();
    let sandbox = Sandbox::new();
    sandbox.run_with(&code, "fuzz --seed 1 --stop-after 0 --executions 500 --liveness never --out night");
    let kept = sandbox.run_with(&code, "keep night --json").json();
    let mut bugs: Vec<&str> =
        kept["kept"].as_array().unwrap().iter().map(|it| it["bug"].as_str().unwrap()).collect();
    bugs.sort_unstable();
    bugs.dedup();
    assert_eq!(bugs.len(), 2, "{kept}");
    assert_eq!(sandbox.run_with(&code, "keep night").last("kept"), "0");
    let next = gate(&sandbox, &code, "--seed 2 --out next --json").json();
    assert_eq!(next["verdict"], "pass");
    assert!(next["bugs"].as_array().unwrap().iter().all(|bug| bug["state"] == "ongoing"), "{next}");
    let status = sandbox.run_with(&code, "status next").out;
    for failure in next["failures"].as_array().unwrap() {
        assert!(status.contains(failure["id"].as_str().unwrap()), "{status}");
    }
}

#[test]
fn a_schedule_without_a_bug_gets_one_where_it_is() {
    let code = store::<LOSES_ON_SYNC>();
    let sandbox = with_open_bug(&code);
    let rules = sandbox.read(BUG).split_once("\n[[excuse]]").unwrap().1.to_owned();
    std::fs::remove_file(sandbox.0.join(BUG)).unwrap();
    let kept = sandbox.run_with(&code, "keep corpus/store/lost.schedule");
    assert_eq!(kept.last("file"), "corpus/store/lost.schedule", "{kept:?}");
    assert!(sandbox.read(BUG).ends_with(&rules));
}

#[test]
fn a_schedule_belongs_to_one_bug_and_to_none_if_it_no_longer_fails() {
    let sandbox = with_open_bug(&store::<LOSES_ON_SYNC>());
    sandbox.run_with(&store::<LOSES_ON_SYNC>(), "keep corpus/store/lost.schedule --bug other");
    assert!(sandbox.read(BUG).contains("schedules = []"));
    let stale = sandbox.run_with(&store::<0>(), "keep corpus/store/lost.schedule --bug third");
    assert!(stale.err.contains("gets no bug") && !sandbox.0.join("corpus/store/third.bug.toml").exists());
}

#[test]
fn a_fix_makes_guards_even_if_it_has_made_their_steps_impossible() {
    let sandbox = with_open_bug(&store::<LOSES_ON_SYNC>());
    sandbox.run_with(&store::<LOSES_ON_SYNC>(), "regress --fixed lost").expect_out(1, "lost: not fixed");
    let changed = gate(&sandbox, &store::<NEVER_PULLS>(), "--seed 2");
    assert!(changed.out.contains("regress --fixed lost"), "{changed:?}");
    let fixed = sandbox.run_with(&store::<NEVER_PULLS>(), "regress --fixed lost");
    fixed.expect(0);
    for text in ["without 2 steps that cannot happen", "; 0 of 300 neighbors fail, and ", "lost: fixed\n"] {
        assert!(fixed.out.contains(text), "{text}: {fixed:?}");
    }
    assert!(sandbox.read(BUG).contains("state = \"fixed\""));
    assert_eq!(sandbox.run_with(&store::<NEVER_PULLS>(), "regress").last("passes_as_recorded"), "1");
    let back = gate(&sandbox, &store::<LOSES_ON_SYNC>(), "--seed 2 --json").json();
    assert_eq!(back["verdict"], "fail", "a fixed bug excuses nothing");
}

#[test]
fn a_guard_that_has_lost_steps_fails_once_its_bug_is_back() {
    let (broken, fixed) = (store::<LOSES_ON_SYNC>(), store::<NEVER_PULLS>());
    let sandbox = with_open_bug(&broken);
    sandbox.run_with(&fixed, "regress --fixed lost").expect_out(0, "that cannot happen any more");
    for rewrite in ["regress", "regress --repair --update"] {
        sandbox.run_with(&fixed, rewrite).expect(0);
        sandbox.run_with(&broken, "regress").expect_out(1, "fails otherwise: nothing-lost");
        sandbox.run_with(&broken, "replay corpus/store/lost.schedule").expect_out(1, "nothing-lost");
        let campaign = sandbox.run_with(&broken, "fuzz --executions 1 --steps-max 1 --liveness never");
        campaign.expect_out(1, "now it breaks nothing-lost");
    }
}

#[test]
fn what_a_neighbor_still_shows_becomes_another_bug() {
    let sandbox = with_open_bug(&store::<LOSES_ON_SYNC>());
    let half_fixed = store::<LOSES_ON_SECOND_SYNC>();
    sandbox.run_with(&half_fixed, "regress --fixed lost").expect_out(1, "lost: fixed in part");
    assert!(sandbox.read("corpus/store/lost-2.bug.toml").contains("link = \"T-1\""));
    let outcomes = &sandbox.run_with(&half_fixed, "regress --json").json()["outcomes"];
    assert_eq!(outcomes, &json!({ "fails-as-recorded": 1, "passes-as-recorded": 1 }));
}

#[test]
fn update_closes_a_bug_whose_schedules_have_become_guards() {
    let sandbox = with_open_bug(&store::<LOSES_ON_SYNC>());
    assert!(sandbox.run_with(&store::<0>(), "regress --update").out.contains("lost: fixed"));
    assert!(gate(&sandbox, &store::<0>(), "--seed 2").out.contains("fixed      1 bug"));
}

#[test]
fn an_id_still_means_its_failure_after_another_night() {
    let sandbox = Sandbox::new();
    let night = |code: &[Target]| sandbox.run_with(code, "fuzz --seed 1 --liveness never --json").json();
    let nights = [night(&store::<LOSES_ON_SYNC>()), night(&store::<LOSES_AT_RESTART>())];
    assert_eq!(nights[0]["failures"][0]["fingerprint"], nights[1]["failures"][0]["fingerprint"]);
    for told in &nights {
        let replayed = sandbox.run_with(&store::<0>(), &format!("replay {} --no-trace", id(told)));
        assert_eq!(replayed.last("file"), told["failures"][0]["path"].as_str().unwrap());
    }
}

#[test]
fn each_failing_schedule_of_a_coverage_corpus_that_counts_is_saved() {
    let sandbox = Sandbox::new();
    for (name, code) in [("a", store::<LOSES_AT_RESTART>()), ("b", store::<LOSES_ON_SECOND_SYNC>())] {
        let told = sandbox.run_with(&code, "fuzz --seed 1 --liveness never --json").json();
        let text = sandbox.read(told["failures"][0]["path"].as_str().unwrap());
        let steps = text.lines().filter(|line| !line.starts_with("expect") && !line.starts_with("trace"));
        sandbox.write(&format!("seeds/{name}.schedule"), &steps.collect::<Vec<_>>().join("\n"));
    }
    let both = store::<{ LOSES_AT_RESTART | LOSES_ON_SECOND_SYNC }>();
    let told =
        sandbox.run_with(&both, "fuzz --seed 1 --executions 1 --stop-after 0 --corpus seeds --json").json();
    let of_seeds = told["failures"].as_array().unwrap().iter().filter(|it| it["execution_found"] == 0);
    assert_eq!(of_seeds.count(), 2, "{told}");
}

#[test]
fn regress_runs_or_names_each_file_that_is_a_schedule() {
    let code = store::<LOSES_ON_SYNC>();
    let sandbox = with_open_bug(&code);
    let text = sandbox.read("corpus/store/lost.schedule");
    for name in ["corpus/store/a.schedule.txt", "corpus/store/B.SCHEDULE", "corpus/c.txt", "far/d.schedule"] {
        sandbox.write(name, &text);
    }
    for (link, to) in [("corpus/linked", "../far"), ("far/loop", "../corpus")] {
        std::os::unix::fs::symlink(to, sandbox.0.join(link)).unwrap();
    }
    let ran = sandbox.run_with(&code, "regress");
    assert_eq!(ran.last("schedules"), "4", "{ran:?}");
    assert!(ran.err.contains("corpus/c.txt is not replayed"), "{ran:?}");
}

#[test]
fn a_kept_schedule_has_no_control_characters() {
    let code = store::<LOSES_ON_SYNC>();
    let sandbox = Sandbox::new();
    let found = sandbox.run_with(&code, "fuzz --seed 1 --liveness never --json").json();
    sandbox.run_with(&code, &format!("keep {} --name lost --comment read\u{1b}[31m\u{7}", id(&found)));
    assert!(sandbox.read("corpus/store/lost.schedule").contains("# read\\u{1b}[31m\\u{7}\n"));
}
