//! Goals and invariants in the code under test, from the macro to the report.

use super::Sandbox;
use crate::toy::toy;
use crate::{BootError, Campaign, Choice, Context, Input, Keep, Key, Report, Run, Setting, System, Target};
use crate::{Vocabulary, Watch, always, fields, goals_for, sometimes, target};
use misrule_search::{concerns_goal, has_goals};
use serde_json::json;

goals_for!("diary");

/// Each node writes a record when its timer fires, and a second one that seals it.
struct Diary {
    vocabulary: Vocabulary,
    limit: u32,
}

#[derive(Clone, Default)]
struct Node {
    records: u32,
}
fields!(Node { records });

/// Stands for a node whose destructor checks an invariant of a clean shutdown.
#[derive(Clone)]
struct Running(Node);

impl Drop for Running {
    fn drop(&mut self) {
        always!("closed-cleanly", false);
    }
}

impl System for Diary {
    type Node = Running;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }
    fn boot(&self, cx: &mut Context<()>) -> Result<Running, BootError> {
        let mut records = 0;
        cx.disk().read(|_| {
            records += 1;
            sometimes!("read-back");
        })?;
        sometimes!("restart with four records", records == 4);
        sometimes!("impossible", cx.nodes() == 0);
        cx.set_timer(0);
        cx.set_timer(1);
        Ok(Running(Node { records }))
    }
    fn handle(&self, Running(node): &mut Running, input: Input<()>, cx: &mut Context<()>) {
        if input == Input::Timer(1) {
            sometimes!("first-ticks", cx.me() == 0);
            sometimes!("second-ticks", cx.me() == 1);
            return cx.set_timer(1);
        }
        sometimes!("writing");
        let disk = cx.disk();
        let written = disk.append(b"entry").and_then(|()| disk.append(b"seal")).and_then(|()| disk.sync());
        always!("disk-works", written.is_ok());
        sometimes!("written");
        node.records += 2;
        always!("few records", node.records <= self.limit);
        cx.set_timer(0);
    }
    fn view(&self, node: &Running, out: &mut Node) {
        out.clone_from(&node.0);
    }
    fn fork(&self, node: &Running) -> Option<Running> {
        Some(node.clone())
    }
    fn kind(&self, (): &()) -> u8 {
        0
    }
}

fn diary() -> Target {
    target("diary", |setup| {
        let vocabulary = Vocabulary { nodes: 2, timers: vec!["write", "tick"], ..Vocabulary::default() };
        Ok((Diary { vocabulary, limit: setup.settings.integer("limit") as u32 }, ()))
    })
    .setting(Setting::integer("limit", 1, 1_000_000, 1_000_000, "records that a node may have"))
    .steps_max(40)
}

const RESTART: &str = "restart with four records";
const WRITE: Choice = Choice::Timer { node: 0, timer: 0 };
const KEYS: Watch = Watch { keys: true, model: false, conformance: false, trace: false };

fn started() -> Box<dyn Run> {
    let target = diary();
    let mut run = misrule_search::open(&target, &target.setup(&[], "", &["goals"]).unwrap()).unwrap();
    run.reset(1, KEYS, &mut Report::default());
    run
}

/// The keys of each step. None may fail.
fn keys(run: &mut dyn Run, choices: &[Choice]) -> Vec<Vec<Key>> {
    let mut report = Report::default();
    let step = |choice: &Choice| {
        run.step(*choice, &mut report);
        assert_eq!((report.effect, &report.violation), (crate::world::Effect::Applied, &None), "{choice:?}");
        report.keys.clone()
    };
    choices.iter().map(step).collect()
}

#[test]
fn the_report_lists_the_goals_of_its_target_that_were_never_reached() {
    let (sandbox, targets) = (Sandbox::new(), [diary(), toy()]);
    for strategy in ["random", "mixed"] {
        let line = format!("fuzz diary --strategy {strategy} --seed 1 --executions 50 --faults heavy");
        sandbox.run_with(&targets, &line).expect_out(0, "\nunreached  impossible\n");
        let object = sandbox.run_with(&targets, &format!("{line} --json")).json();
        assert_eq!(object["unreached"], json!(["impossible"]));
        assert_eq!(object["sometimes"][1], json!({ "name": "impossible", "executions": 0 }));
    }
    let line = "fuzz toy --seed 1 --executions 5 --set safe=on --steps-max 9 --json";
    let object = sandbox.run_with(&targets, line).json();
    assert_eq!((&object["unreached"], &object["sometimes"]), (&json!([]), &json!([])));
    assert_eq!(targets.map(|target| has_goals(&target, &[])), [true, false]);
}

#[test]
fn a_false_invariant_is_minimized_replayed_and_named_by_until() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run_with(&[diary()], "fuzz --set limit=5 --seed 1 --until few-records --json");
    let failure = &ran.json()["failures"][0];
    ran.expect(1);
    assert!(failure["property"] == "few-records" && failure["steps_minimized"] == 3, "{failure}");
    assert!(failure["message"].as_str().unwrap().starts_with("`few records` is false at "));
    let replayed = sandbox.run_with(&[diary()], &format!("replay {}", failure["path"].as_str().unwrap()));
    assert_eq!((replayed.code, replayed.last("verdict")), (1, "fail"));
    assert!(sandbox.run("fuzz toy --until few-records").err.contains("unknown property"));
}

#[test]
fn a_goal_gets_a_minimized_schedule_whose_replay_reaches_it() {
    let sandbox = Sandbox::new();
    let campaign = format!("[restart]\ntarget = 'diary'\ngoal = '{RESTART}'\nseed = 1\n");
    sandbox.write("misrule.toml", &campaign);
    let ran = sandbox.run_with(&[diary()], "fuzz restart --out r --json");
    let (object, path) = (ran.json(), "r/goal.schedule");
    assert_eq!((ran.code, &object["goal"]["path"], &object["goal"]["steps"]), (0, &json!(path), &json!(4)));
    assert!(object["cells"]["goals"].as_u64() > Some(0), "{object}");
    sandbox.run_with(&[diary()], &format!("replay {path}")).expect_out(0, &format!("read-back, {RESTART}\n"));
    let log = sandbox.run_with(&[diary()], &format!("replay {path} --log")).out;
    assert!(log.contains(&format!("reached the goal `{RESTART}`")), "{log}");
}

#[test]
fn a_goal_that_is_not_reached_is_no_pass_and_an_unknown_one_an_error() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run_with(&[diary()], "fuzz --goal impossible --executions 9");
    ran.expect_out(2, "impossible was not reached");
    let listed = &sandbox.run_with(&[diary()], "list diary --json").json()["targets"][0];
    assert!(listed["goals"][1] == "impossible" && listed["properties"].to_string().contains("few-records"));
    let ran = sandbox.run_with(&[diary()], "fuzz --goal writen");
    ran.expect_err(crate::exit::USAGE, "did you mean `written`?");
}

#[test]
fn campaigns_in_parallel_threads_count_their_own_goals() {
    let sandbox = Sandbox::new();
    let campaign =
        |goal| Campaign::new(diary()).regressions(sandbox.0.join("saved")).seed(1).executions(60).goal(goal);
    let alone = campaign("written").run();
    assert!(
        alone.is_ok() && alone.executions() == 60 && alone.unreached_goals().contains(&"impossible"),
        "{alone}"
    );
    assert_eq!(alone.goal_schedule().unwrap().split_once("`written`\n").unwrap().1.lines().count(), 1);
    let [same, stopped, missed] = std::thread::scope(|scope| {
        [campaign("written"), campaign("written").until("written"), campaign("impossible")]
            .map(|campaign| scope.spawn(|| campaign.run()))
            .map(|thread| thread.join().unwrap())
    });
    assert_eq!((same.goals(), same.corpus_digest()), (alone.goals(), alone.corpus_digest()));
    assert!(stopped.is_ok() && stopped.executions() < 10, "{stopped}");
    assert!(!missed.is_ok() && missed.to_string().contains("`impossible` was not reached"), "{missed}");
}

#[test]
fn nothing_counts_after_a_crash_point_or_outside_a_step() {
    let mut run = started();
    keys(&mut *run, &[Choice::CrashAt { node: 0, at: 1, keep: Keep::NONE }, WRITE]);
    assert_eq!(run.about().tally.sometimes, [("writing", 1)]);
    always!("not-evaluated", diary().name.len() / run.about().tally.deviations.len() == 0);
}

#[test]
fn a_snapshot_in_another_world_reports_the_keys_of_a_replay() {
    let (mut run, mut other) = (started(), started());
    keys(&mut *run, &[WRITE, WRITE]);
    assert!(other.restore(&run.save().unwrap(), KEYS));
    let rest = [Choice::Crash { node: 0, keep: Keep::NONE }, Choice::Restart { node: 0 }];
    let replayed = keys(&mut *run, &rest);
    assert_eq!(keys(&mut *other, &rest), replayed);
    let facets = |names: &[&str]| -> Vec<u8> {
        let about = replayed[1].iter().filter(|key| names.iter().all(|name| concerns_goal(**key, name)));
        about.map(|key| key.facet).collect()
    };
    assert_eq!(
        (replayed[0].len(), facets(&[RESTART]), facets(&[RESTART, "written"])),
        (0, vec![0, 1, 1, 1], vec![1])
    );
}

#[test]
fn goals_allocate_nothing_once_buffers_have_grown() {
    let (mut run, mut report) = (started(), Report::default());
    let mut ticks = || {
        for node in [0, 1, 0, 1] {
            run.step(Choice::Timer { node, timer: 1 }, &mut report);
            assert!(!report.keys.is_empty());
        }
    };
    ticks();
    assert_eq!(allocation_counter::measure(ticks).count_total, 0);
}
