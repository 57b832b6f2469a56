//! No size of a cluster, and no other limit, turns a check off in silence.

use super::{Ran, Sandbox};
use misrule_world::{
    BootError, Checker, Choice, Context, Fields, Input, NodeId, Recovering, Recovers, Recovery, Report, Seen,
    Setting, System, Tally, Target, Vocabulary, target,
};
use std::fmt::Display;

/// At each tick, a node greets the next one. Every node must hear a greeting after faults stop.
#[derive(Clone)]
struct Ring {
    vocabulary: Vocabulary,
    quirk: String,
}

#[derive(Clone, Copy, Debug, Default)]
struct Heard(u32);

impl Fields for Heard {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("heard", &self.0);
    }
}

impl System for Ring {
    type Node = u32;
    type Message = ();
    type View = Heard;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<u32, BootError> {
        cx.set_timer(0);
        Ok(0)
    }

    fn handle(&self, heard: &mut u32, input: Input<()>, cx: &mut Context<()>) {
        let nodes = self.vocabulary.nodes;
        if let Input::Message { .. } = input {
            *heard += u32::from(!self.quirk.starts_with("deaf") || cx.me() + 1 < nodes);
            return;
        }
        cx.set_timer(0);
        if self.quirk == "relay" && cx.me() > 0 && *heard == 0 {
            return;
        }
        for distance in 1..=if self.quirk == "chatty" { nodes } else { 1 } {
            cx.send((cx.me() + distance) % nodes, ());
        }
    }

    fn view(&self, heard: &u32, out: &mut Heard) {
        out.0 = *heard;
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

struct AllHear {
    ring: Ring,
    before: Vec<Heard>,
    undecided: u64,
}

impl Checker<Ring> for AllHear {
    fn reset(&mut self, _: &Seen<'_, Ring>, _: &mut Report) {
        self.undecided += u64::from(self.ring.quirk == "unsure");
    }

    fn after(&mut self, seen: &Seen<'_, Ring>, _: &mut Report) {
        if let Choice::Recover { .. } | Choice::Restart { .. } = seen.choice {
            self.before = seen.views.to_vec();
        }
    }

    fn recovers(&self) -> Option<&dyn Recovers<Ring>> {
        Some(self)
    }

    fn tally(&self) -> Tally {
        Tally { undecided: vec![("order", self.undecided)], ..Tally::default() }
    }
}

impl Recovers<Ring> for AllHear {
    fn policy(&self) -> Recovery {
        let usual = Recovery::default();
        match self.ring.quirk.as_str() {
            "deaf" => Recovery { rounds_max: 20, ..usual },
            "deaf-for-steps" => Recovery { steps_max: 50, ..usual },
            "chatty" => Recovery { timers: vec![1], quiet_rounds: 8, ..usual },
            "relay" => Recovery { timers: vec![16], ..usual },
            "hasty" => Recovery { steps_max: 1, ..usual },
            "needy" => Recovery { needed: 1 << 5, ..usual },
            _ => usual,
        }
    }

    fn progressed(&self, now: &Recovering<'_, Ring>) -> bool {
        now.core_views().zip(&self.before).all(|(now, before)| now.0 > before.0)
    }

    fn waits_for(&self, now: &Recovering<'_, Ring>, node: NodeId) -> String {
        let at = usize::from(node);
        if now.views[at].0 > self.before[at].0 { "nothing" } else { "a greeting" }.to_owned()
    }

    fn stopped(&self, _: &Recovering<'_, Ring>, node: NodeId) -> bool {
        self.ring.quirk == "halts" && node + 1 == self.ring.vocabulary.nodes
    }
}

/// A build of the target. Its quirk is no setting, so that schedules carry over between builds.
fn ring(quirk: &'static str, nodes: u64) -> Target {
    target("ring", move |setup| {
        let nodes = setup.settings.integer("nodes") as NodeId;
        let timers = vec!["tick"; if quirk == "timers" { 33 } else { 1 }];
        let vocabulary = Vocabulary { nodes, kinds: vec!["Hello"], timers, ..Vocabulary::default() };
        let ring = Ring { vocabulary, quirk: quirk.to_owned() };
        Ok((ring.clone(), AllHear { ring, before: Vec::new(), undecided: 0 }))
    })
    .version("1")
    .setting(Setting::integer("nodes", 1, 99, nodes, "nodes in the ring"))
    .steps_max(40)
}

impl Sandbox {
    #[track_caller]
    fn ring(&self, quirk: &'static str, nodes: u64, line: &str, code: u8, says: &str) -> Ran {
        let ran = self.run_with(&[ring(quirk, nodes)], line);
        let is_said = ran.out.contains(says) || ran.err.contains(says);
        assert!(ran.code == code && is_said, "{quirk}, {nodes} nodes, {line}: {ran:?}");
        ran
    }

    /// Writes `x.schedule`, in which the first `nodes` nodes recover.
    fn recover(&self, nodes: u64) {
        let core = (1..=nodes).map(|node| node.to_string()).collect::<Vec<_>>().join(",");
        let header = "misrule schedule 2\ntarget ring 1\ncontract reorder+loss+dup\nseed 0";
        self.write("x.schedule", &format!("{header}\n\nrecover {core}\n"));
    }
}

const FUZZ: &str = "fuzz ring --seed 1 --strategy rounds --executions 2";
const REPLAY: &str = "replay x.schedule --no-trace";

#[test]
fn the_last_node_must_make_progress_at_every_size() {
    let sandbox = Sandbox::new();
    for nodes in 1..=64 {
        sandbox.recover(nodes);
        sandbox.ring("deaf", nodes, REPLAY, 1, "recovery=stalled");
    }
}

#[test]
fn a_stall_of_a_large_cluster_is_found_minimized_and_reported() {
    for nodes in [1, 32, 33, 64] {
        let sandbox = Sandbox::new();
        sandbox.ring("", nodes, &format!("{FUZZ} --liveness always"), 0, "2 progressed");
        let out = sandbox.ring("deaf", nodes, FUZZ, 1, &format!("n{nodes} waits for a greeting")).out;
        assert!(nodes == 1 || out.contains(&format!("n1 to n{nodes} must")), "{out}");
        assert!(!out.contains("stays away") && out.lines().count() < 80, "{out}");
        let replay = out.lines().find_map(|line| line.strip_prefix("replay     misrule ")).unwrap();
        let json = sandbox.ring("deaf", nodes, &format!("{replay} --json"), 1, "").json();
        assert_eq!(json["recovery"]["core"].as_array().unwrap().len() as u64, nodes);
    }
    Sandbox::new().ring("deaf", 3, &format!("{FUZZ} --set nodes=40"), 1, "n3 waits for a greeting");
}

#[test]
fn limits_fit_a_large_cluster() {
    let sandbox = Sandbox::new();
    sandbox.recover(64);
    sandbox.ring("chatty", 64, REPLAY, 0, "recovery=progressed");
    let relay = sandbox.ring("relay", 64, REPLAY, 0, "recovery=progressed");
    assert!(relay.last("rounds").parse::<u32>().unwrap() > 500, "{relay:?}");
    sandbox.ring("halts", 64, "replay x.schedule", 0, "~ starts again");
    sandbox.recover(63);
    sandbox.ring("", 64, REPLAY, 65, "all nodes beyond the 32nd or none");
}

#[test]
fn a_large_cluster_gets_its_share_of_checks() {
    let line = "fuzz ring --seed 1 --strategy rounds --executions 50 --json";
    let checks =
        |nodes| Sandbox::new().ring("", nodes, line, 0, "").json()["recovery"]["executions"].as_u64();
    assert!(checks(32) >= checks(7));
}

#[test]
fn a_check_that_is_not_made_is_reported() {
    let sandbox = Sandbox::new();
    sandbox.ring("needy", 3, FUZZ, 2, "no liveness phase ran");
    sandbox.ring("needy", 3, &format!("{FUZZ} --liveness never"), 0, "");
    sandbox.ring("hasty", 2, &format!("{FUZZ} --steps-max 1"), 2, "no liveness phase finished");
    sandbox.ring("timers", 3, FUZZ, 64, "0 to 32 timers, not 33");
    sandbox.ring("", 65, FUZZ, 64, "1 to 64 nodes, not 65");
    sandbox.recover(3);
    for line in [REPLAY, "regress x.schedule"] {
        sandbox.ring("unsure", 3, line, 2, "the checker `order` could not decide");
    }
}

#[test]
fn a_coverage_corpus_checks_liveness() {
    let sandbox = Sandbox::new();
    let fuzz = "fuzz ring --seed 1 --strategy frontier --lens shape --executions 3 --corpus seeds --json";
    sandbox.ring("", 3, &format!("{fuzz} --liveness never"), 0, "");
    sandbox.ring("", 3, "regress seeds", 0, "");
    for line in ["regress seeds", "regress seeds --repair --update"] {
        sandbox.ring("deaf", 3, line, 1, "end the file with `recover 1,2,3`");
    }
    sandbox.ring("deaf", 3, "corpus coverage seeds", 1, "fails: recovers-after-heal");
    let sound = sandbox.ring("", 3, fuzz, 0, "").json();
    assert_eq!(sound["corpus"]["repaired"], 0);
    assert!(sound["recovery"]["progressed"].as_u64() > sound["corpus"]["replayed"].as_u64(), "{sound}");
    assert_eq!(sandbox.ring("deaf", 3, fuzz, 1, "recovers-after-heal").json()["executions"], 0);
}

/// The hashes are those of limits that do not grow.
#[test]
fn grown_limits_keep_the_hash_of_a_stall() {
    let sandbox = Sandbox::new();
    sandbox.recover(9);
    let hash = |quirk| sandbox.ring(quirk, 9, REPLAY, 1, "stalled").last("trace_hash").to_owned();
    assert_eq!(["deaf-for-rounds", "deaf-for-steps"].map(hash), ["cdcf46eded636cc6", "55c57b3141d0b067"]);
}

#[test]
fn a_fractured_read_is_found_among_many_registers() {
    let sandbox = Sandbox::new();
    let parts = |kind: &str, keys: std::ops::Range<u32>, value: u32| {
        keys.map(|key| format!("[:{kind} {key} {value}]")).collect::<Vec<_>>().join(" ")
    };
    // Two writers share only the last two registers. An earlier one fixes the order of the keys.
    for (last, code) in [(1, 0), (2, 1)] {
        let first = parts("w", 0..20, 1) + &parts("w", 40..42, 1);
        let reads = [(0..20, 1), (20..40, 2), (40..41, 1), (41..42, last)];
        let reader = reads.map(|(keys, value)| parts("r", keys, value)).concat();
        let lines = [parts("w", 0..42, 3), first, parts("w", 20..42, 2), reader].map(|parts| {
            ["invoke", "ok"].map(|it| format!("{{:type :{it}, :process 0, :f :txn, :value [{parts}]}}\n"))
        });
        sandbox.write("h.edn", &lines.concat().concat());
        sandbox.run("history h.edn --spec rw-register --consistency-models read-atomic").expect(code);
    }
}
