//! `fuzz --follow` with a Rust model. `adapters/tests/it/follow.rs` has TLA+, and what needs workers.

use super::{Ran, Sandbox};
use crate::Campaign;
use crate::toy::{PingPong, toy};
use misrule_models::{Event, Fields, Kind, Model, Property, Step};
use misrule_world::{Input, Mapping, Seen, Target};
use serde_json::json;
use std::fmt::Display;

/// Two nodes hear the counts from 1 in turn. The toy starts over once it is 5 above its `bound`.
#[derive(Clone)]
struct Turns;

#[derive(Clone, PartialEq, Eq, Hash)]
struct Heard([u32; 2]);

impl Fields for Heard {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (name, count) in ["n1", "n2"].into_iter().zip(self.0) {
            visit(&format!("{name}.count"), &count);
            visit(&format!("{name}.large"), &(count > 2));
        }
        if self.0[0] < self.0[1] {
            visit("waits", &"n1");
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Hear(u32);

impl Model for Turns {
    type State = Heard;
    type Action = Hear;

    fn initial(&self, out: &mut Vec<Heard>) {
        out.push(Heard([0, 0]));
    }

    fn step(&self, state: &mut Heard, Hear(count): &Hear) -> Step<Heard> {
        let heard = &mut state.0[*count as usize % 2];
        *heard = (*heard).max(*count);
        Step::Taken
    }

    fn enabled(&self, state: &Heard, out: &mut Vec<Hear>) {
        out.extend(Some(state.0[0].max(state.0[1]) + 1).filter(|count| *count <= 8).map(Hear));
    }

    fn properties(&self) -> &'static [Property<Self>] {
        &[Property { name: "below-eight", kind: Kind::Always, holds: |_, state| state.0[0] < 8 }]
    }
}

#[derive(Clone)]
struct Counts;

impl Mapping<PingPong> for Counts {
    type Model = Turns;

    fn events(&mut self, seen: &Seen<'_, PingPong>, out: &mut Vec<Event<Hear>>) {
        if let Some(Input::Message { message, .. }) = seen.input {
            out.push(Event::Action(Hear(*message)));
        }
    }
}

fn target() -> [Target; 1] {
    [toy().model(Turns, Counts)]
}

/// A sandbox with the counterexample as `found.txt` and `found.json`.
fn checked() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("found.txt", &sandbox.run_with(&target(), "model check").out);
    sandbox.write("found.json", &sandbox.run_with(&target(), "model check --json").out);
    sandbox
}

fn follow(sandbox: &Sandbox, flags: &str) -> Ran {
    sandbox.run_with(&target(), &format!("fuzz --seed 1 --executions 200 --set safe=on --follow {flags}"))
}

#[test]
fn model_check_shows_what_each_action_changes() {
    let sandbox = checked();
    let changes = "     2  Hear(2)\n          n1.count = 2\n          waits is gone\n     3  Hear(3)\n";
    assert!(sandbox.read("found.txt").contains(changes), "{}", sandbox.read("found.txt"));
    let json = sandbox.run_with(&target(), "model check --json").json();
    assert_eq!(json["properties"][0]["behavior"][6]["n1.count"], "6");
}

#[test]
fn code_that_does_the_same_fails_at_the_last_state() {
    let sandbox = checked();
    for file in ["found.txt", "found.json"] {
        let ran = follow(&sandbox, &format!("{file} --set bound=9 --until counterexample --json"));
        let told = ran.json();
        assert_eq!((ran.code, &told["failures"][0]["property"]), (1, &json!("below-eight")), "{ran:?}");
        assert_eq!(told["scenario"]["matched"], 8);
        assert_eq!(told["follow"]["views"], json!(["count", "large"]));
    }
}

#[test]
fn a_test_follows_a_counterexample_with_the_builder() {
    let sandbox = checked();
    let run = |bound: u32| {
        let [target] = target();
        let campaign = Campaign::new(target).set("safe", "on").set("bound", bound);
        campaign.follow(sandbox.0.join("found.txt")).seed(1).executions(200).run()
    };
    assert_eq!(run(9).failures()[0].property, "below-eight");
    let stuck = run(1);
    assert!(stuck.failures().is_empty() && !stuck.is_ok());
}

#[test]
fn code_that_does_not_is_inconclusive_at_the_first_action_that_it_lacks() {
    let ran = follow(&checked(), "found.txt --set bound=1");
    ran.expect_out(2, "follow      found.txt: 8 steps to a violation of below-eight");
    assert!(ran.out.contains("never seen stage 7: Hear(7) (step 7)"), "{ran:?}");
}

#[test]
fn the_last_state_without_a_failure_is_inconclusive() {
    let sandbox = Sandbox::new();
    let violated = "always below-eight violated\n";
    let start = "0 (initial state)\n n1.count = 0\n n2.count = 0\n1 Hear(1)\n n2.count = 1\n";
    // The second node hears only odd counts.
    let skips = "2 Hear(2)\n n2.count = 2\n3 Hear(3)\n n2.count = 3\n";
    for (text, words) in [
        (start.to_owned(), "no violation was seen"),
        (format!("{violated}{start}"), "no violation of below-eight was seen"),
        (format!("{start}{skips}"), "skipped    stage 2: Hear(2)"),
    ] {
        sandbox.write("found.txt", &format!("{text}model=toy states=7 verdict=fail\n"));
        let ran = follow(&sandbox, "found.txt --set bound=1 --view n2.count");
        assert!(ran.code == 2 && (ran.out.clone() + &ran.err).contains(words), "{text}: {ran:?}");
    }
}

#[test]
fn a_view_picks_fields_or_actions() {
    let sandbox = checked();
    let stages =
        |flags: &str| follow(&sandbox, &format!("{flags} --json")).json()["scenario"]["stages"].clone();
    assert_eq!(stages("found.txt --view large"), json!(["Hear(3) (step 3)", "Hear(4) (step 4)"]));
    assert_eq!(stages("found.txt --view action"), json!(vec!["action Hear"; 8]));
    sandbox.write(
        "old.txt",
        "always    below-eight   violated\n     1  Hear(1)\nmodel=toy states=7 verdict=fail\n",
    );
    assert_eq!(stages("old.txt"), json!(["action Hear"]));
}

#[test]
fn what_cannot_be_followed_is_refused() {
    let sandbox = checked();
    sandbox.write("other.txt", &sandbox.read("found.txt").replace("n2.count", "n3.count"));
    sandbox.write("damaged.txt", &sandbox.read("found.txt").replace("8  Hear", "8. Hear"));
    sandbox.write("fewer.txt", &sandbox.read("found.txt").replace("n2.count", "n1.count"));
    sandbox.write("cut.json", &sandbox.read("found.json")[..40]);
    sandbox.write("tlc.txt", "State 1: <Initial predicate>\nx = 0\nState 2: <Next>\nx = 1\n");
    for (flags, code, message) in [
        ("other.txt", 65, "other.txt:5:22: the target's model has no field `n3.count`"),
        ("damaged.txt", 65, "expected an action"),
        ("fewer.txt", 65, "this state lacks `n2.count`"),
        ("cut.json", 65, "the JSON is cut off"),
        ("missing.txt", 65, "missing.txt"),
        ("tlc.txt", 64, "name its mapping with --spec"),
        ("found.txt --view cuont", 64, "count"),
        ("found.txt --view action,count", 64, "only actions"),
        ("found.txt --goal any", 64, "--goal"),
    ] {
        follow(&sandbox, flags).expect_err(code, message);
    }
    assert!(sandbox.run("fuzz --follow found.txt").err.contains("no Rust model follows `toy`"));
}
