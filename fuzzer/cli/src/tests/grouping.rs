//! Bugs that break one property: which count as one failure, and which are known.

use super::Sandbox;
use misrule_models::fields;
use misrule_world::{Argument, BootError, Context, Input, Operation, System, Target, Vocabulary, system};
use serde_json::Value;

const EDIT: u8 = 0;
const PULL: u8 = 1;
const DIFF: u8 = 2;

/// Replicas that send their edits, and pull differences.
struct Replicas {
    names: Vocabulary,
    /// A bug: the second edit of any kind damages its receiver.
    loses_edits: bool,
    /// A rarer bug with a longer schedule: a difference damages a node that has made one edit, and got one.
    loses_diffs: bool,
}

#[derive(Clone, Default)]
struct Replica {
    made: u32,
    got: u32,
    damaged: bool,
}
fields!(Replica { made, got, damaged });

impl System for Replicas {
    type Node = Replica;
    type Message = u8;
    type View = Replica;

    fn vocabulary(&self) -> &Vocabulary {
        &self.names
    }

    fn boot(&self, cx: &mut Context<u8>) -> Result<Replica, BootError> {
        cx.set_timer(0);
        Ok(Replica::default())
    }

    fn handle(&self, node: &mut Replica, input: Input<u8>, cx: &mut Context<u8>) {
        let peer = 1 - cx.me();
        match input {
            Input::Request { .. } => {
                node.made += 1;
                cx.send(peer, EDIT);
            }
            Input::Message { message: EDIT, .. } => {
                node.got += 1;
                node.damaged |= self.loses_edits && node.got == 2;
            }
            Input::Message { message: PULL, .. } => cx.send(peer, DIFF),
            Input::Message { .. } => node.damaged |= self.loses_diffs && (node.got, node.made) == (1, 1),
            _ => cx.send(peer, PULL),
        }
    }

    fn view(&self, node: &Replica, out: &mut Replica) {
        out.clone_from(node);
    }

    fn kind(&self, message: &u8) -> u8 {
        *message
    }
}

fn replicas() -> Target {
    system("replicas", |setup| Replicas {
        names: Vocabulary {
            nodes: 2,
            kinds: vec!["Edit", "Pull", "Diff"],
            timers: vec!["pull"],
            operations: ["insert", "delete", "set"]
                .map(|name| Operation::new(name, Argument::Below(2)))
                .into(),
            ..Vocabulary::default()
        },
        loses_edits: setup.settings.word("bug") != "diffs",
        loses_diffs: setup.settings.word("bug") != "edits",
    })
    .invariant("converges", |nodes| nodes.iter().all(|node| !node.damaged))
    .target()
    .bugs(&[("edits", "only the bug in edits"), ("diffs", "only the bug in differences")])
    .steps_max(60)
}

fn fuzz(sandbox: &Sandbox, flags: &str) -> Value {
    let line = format!("fuzz --strategy random --faults none --json {flags}");
    sandbox.run_with(&[replicas()], &line).json()
}

fn known(summary: &Value) -> Vec<bool> {
    summary["failures"].as_array().unwrap().iter().map(|failure| failure["known"] == true).collect()
}

#[test]
fn a_kept_bug_is_known_with_any_requests_and_hides_no_other() {
    for (kept, other) in [("edits", "diffs"), ("diffs", "edits")] {
        let sandbox = Sandbox::new();
        let first = fuzz(&sandbox, &format!("--seed 1 --set bug={kept}"));
        let keep = format!("keep {}", first["failures"][0]["path"].as_str().unwrap());
        assert_eq!(sandbox.run_with(&[replicas()], &keep).code, 0);
        assert_eq!(known(&fuzz(&sandbox, &format!("--seed 2 --executions 100 --set bug={kept}"))), [true]);
        assert_eq!(known(&fuzz(&sandbox, &format!("--seed 2 --executions 999 --set bug={other}"))), [false]);
    }
}

#[test]
fn one_campaign_reports_a_rare_bug_behind_a_frequent_one() {
    for seed in 1..=3 {
        let summary = fuzz(&Sandbox::new(), &format!("--seed {seed} --stop-after 2 --executions 3000"));
        assert_eq!(known(&summary), [false, false], "{summary}");
        assert!(summary["executions"].as_u64().unwrap() < 3000, "both count for --stop-after");
    }
}

#[test]
fn allow_known_excuses_only_known_failures() {
    let sandbox = Sandbox::new();
    let run = |line: &str| sandbox.run_with(&[replicas()], line);
    let first = fuzz(&sandbox, "--seed 1 --set bug=edits");
    run(&format!("keep {} --name edits", first["failures"][0]["path"].as_str().unwrap()));
    // Without the file of its bug, as in a corpus of an earlier release, similarity decides.
    std::fs::remove_file(sandbox.0.join("corpus/replicas/edits.bug.toml")).unwrap();
    for (flags, expected) in [
        ("--executions 100 --set bug=edits", (1, "fail", "1", "0")),
        ("--executions 100 --set bug=edits --allow-known", (2, "unknown", "1", "0")),
        ("--executions 100 --set bug=edits --allow-known --waive beyond-known", (0, "pass", "1", "0")),
        ("--executions 3000 --allow-known", (1, "fail", "2", "1")),
    ] {
        let ran = run(&format!("fuzz --strategy random --faults none --seed 2 {flags}"));
        let told = (ran.code, ran.last("verdict"), ran.last("failures"), ran.last("new"));
        assert_eq!(told, expected, "{ran:?}");
    }
}
