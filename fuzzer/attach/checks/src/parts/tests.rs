//! Snapshots with clients and with a model: an execution continues from one as the original did.

use crate::{Entry, Facts, LENSES_AT_MODEL, Replica, Replicated, Replication, replicated};
use misrule_history::specifications::Cell;
use misrule_models::presets::{Delivered, LastDelivery};
use misrule_models::{Event, Key, LogRelation, Model, NodeId, Refusal, Replicas, Step, fields};
use misrule_world::histories::Linearizable;
use misrule_world::{
    Answer, Argument, BootError, Choice, Context, Input, Mapping, Operation, Report, Rng, Run, Seen, Setup,
    SetupError, System, Target, Violation, Vocabulary, Watch,
};

const WRITE: u8 = 0;
const READ: u8 = 1;
const PLAIN: Watch = Watch { keys: true, model: false, conformance: false, trace: false };
const FULL: Watch = Watch { model: true, conformance: true, ..PLAIN };

/// Two copies of a register that never hear of each other, so a read at the other node is stale.
struct Registers(Vocabulary);

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Node {
    value: u32,
    writes: u64,
}
fields!(Node { value, writes });

impl System for Registers {
    type Node = Node;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, _: &mut Context<()>) -> Result<Node, BootError> {
        Ok(Node::default())
    }

    fn handle(&self, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
        let Input::Request { operation, argument, call: Some(call), .. } = input else { return };
        if operation == WRITE {
            *node = Node { value: argument, writes: node.writes + 1 };
        }
        let has_value = operation == READ && node.value > 0;
        cx.answer(call, if has_value { Answer::Number(node.value) } else { Answer::Nothing });
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn fork(&self, node: &Node) -> Option<Node> {
        Some(node.clone())
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

impl Replicated for Registers {
    fn replica(&self, _: &Node) -> Replica {
        Replica::default()
    }

    fn entry(&self, _: &Node, _: u64) -> Option<Entry> {
        None
    }

    fn facts(&self, (): &()) -> Facts {
        Facts::default()
    }
}

/// Counts the writes of each node. It refuses any count but the next, so a wrongly restored model or mapping
/// fails.
#[derive(Clone)]
struct Counting;

#[derive(Clone, PartialEq, Eq, Hash)]
struct Counts {
    writes: [u64; 2],
}
fields!(Counts { writes });

impl Model for Counting {
    type State = Counts;
    type Action = (usize, u64);

    fn initial(&self, out: &mut Vec<Counts>) {
        out.push(Counts { writes: [0; 2] });
    }

    fn step(&self, state: &mut Counts, &(node, count): &(usize, u64)) -> Step<Counts> {
        if count != state.writes[node] + 1 {
            return Step::Refused(Refusal("not the next count"));
        }
        state.writes[node] = count;
        Step::Taken
    }
}

impl Replicas for Counts {
    fn count(&self) -> NodeId {
        2
    }

    fn replica(&self, node: NodeId) -> Replica {
        Replica { length: self.writes[usize::from(node)], ..Replica::default() }
    }

    fn logs(&self, _: NodeId, _: NodeId) -> LogRelation {
        LogRelation::Prefix
    }
}

impl LastDelivery for Counts {
    fn delivered(&self) -> Option<Delivered> {
        None
    }
}

/// Keeps its own count of writes.
#[derive(Clone)]
struct Writes {
    counts: [u64; 2],
    forks: bool,
}

impl Mapping<Registers> for Writes {
    type Model = Counting;

    fn reset(&mut self, _: &Seen<'_, Registers>) {
        self.counts = [0; 2];
    }

    fn events(&mut self, seen: &Seen<'_, Registers>, out: &mut Vec<Event<(usize, u64)>>) {
        if let Choice::Request { node, operation: WRITE, .. } = seen.choice {
            let node = usize::from(node);
            self.counts[node] += 1;
            out.push(Event::Action((node, self.counts[node])));
        }
    }

    fn project(&self, _: &Seen<'_, Registers>, state: &mut Counts, _: Option<NodeId>) {
        state.writes = self.counts;
    }

    fn compare(&self, seen: &Seen<'_, Registers>, state: &Counts, _: bool) -> Option<String> {
        (state.writes != [seen.views[0].writes, seen.views[1].writes]).then(|| "writes: differ".to_owned())
    }

    fn fork(&self) -> Option<Self> {
        self.forks.then(|| self.clone())
    }
}

/// A mapping without fields and without `fork`.
struct FromViews;

impl Mapping<Registers> for FromViews {
    type Model = Counting;

    fn events(&mut self, seen: &Seen<'_, Registers>, out: &mut Vec<Event<(usize, u64)>>) {
        if let Choice::Request { node, operation: WRITE, .. } = seen.choice {
            out.push(Event::Action((node.into(), seen.views[usize::from(node)].writes)));
        }
    }

    fn project(&self, _: &Seen<'_, Registers>, _: &mut Counts, _: Option<NodeId>) {}
}

type Add = fn(Replication<Registers>, &Setup) -> Result<Replication<Registers>, SetupError>;

/// The registers with their clients' history checked, and whatever `add` adds.
fn heard(add: Add) -> Target {
    replicated("registers", move |setup| {
        let operations =
            vec![Operation::new("write", Argument::Fresh), Operation::new("read", Argument::None)];
        let vocabulary = Vocabulary { nodes: 2, operations, clients: 1, ..Vocabulary::default() };
        let checker = Replication::new(setup)?.hears(Linearizable::new(&vocabulary, Cell::register()));
        Ok((Registers(vocabulary), add(checker, setup)?))
    })
}

fn started(target: &Target, watch: Watch) -> Box<dyn Run> {
    let mut run = target.open(&target.setup(&[], "", &target.lenses).unwrap()).unwrap();
    run.reset(1, watch, &mut Report::default());
    run
}

/// Keys and violation of each step, up to `steps` or the first violation. Reads go to n1 only, and most
/// writes too.
fn walk(run: &mut dyn Run, seed: u64, steps: usize) -> Vec<(Vec<Key>, Option<Violation>)> {
    let (mut rng, mut report, mut shown) = (Rng::new(seed), Report::default(), Vec::new());
    while shown.len() < steps && report.violation.is_none() {
        let (node, operation, argument) = match rng.below(12) {
            0 => (1, WRITE, run.enabled().fresh),
            1..6 => (0, WRITE, run.enabled().fresh),
            _ => (0, READ, 0),
        };
        run.step(Choice::Request { node, operation, argument, client: 0 }, &mut report);
        shown.push((report.keys.clone(), report.violation.clone()));
    }
    shown
}

fn continues_as_the_original(target: &Target, watch: Watch) {
    let (mut passed, mut failed) = (0, 0);
    for seed in 0..60 {
        let mut run = started(target, watch);
        if walk(&mut *run, seed, 6).iter().any(|(_, violation)| violation.is_some()) {
            continue;
        }
        let snapshot = run.save().expect("a snapshot");
        let original = walk(&mut *run, seed + 100, 12);
        match original.last().and_then(|(_, violation)| violation.as_ref()) {
            Some(violation) => {
                assert_eq!(violation.property, "linearizable", "{}", violation.message);
                failed += 1;
            }
            None => passed += 1,
        }
        for mut run in [run, started(target, watch)] {
            assert!(run.restore(&snapshot, watch));
            assert_eq!(walk(&mut *run, seed + 100, 12), original, "seed {seed}");
            assert_eq!(run.about().tally.steps_walked > 0, watch.model);
        }
    }
    assert!(passed > 5 && failed > 5, "{passed} passed, {failed} failed");
}

#[test]
fn snapshots_continue_with_clients() {
    continues_as_the_original(&heard(|checker, _| Ok(checker)), PLAIN);
}

#[test]
fn snapshots_continue_with_a_model_in_the_kit() {
    let forks: Add =
        |checker, setup| checker.follows(setup, Counting, Writes { counts: [0; 2], forks: true });
    let stateless: Add = |checker, setup| checker.follows(setup, Counting, FromViews);
    for add in [forks, stateless] {
        for watch in [PLAIN, FULL] {
            continues_as_the_original(&heard(add).lenses(&LENSES_AT_MODEL), watch);
        }
    }
}

#[test]
fn snapshots_continue_with_a_model_of_the_target() {
    let target = heard(|checker, _| Ok(checker)).model(Counting, Writes { counts: [0; 2], forks: false });
    assert!(target.lenses.contains(&"state@model"));
    for watch in [PLAIN, FULL] {
        continues_as_the_original(&target, watch);
    }
}

#[test]
fn a_mapping_that_cannot_be_copied_is_never_saved() {
    let target =
        heard(|checker, setup| checker.follows(setup, Counting, Writes { counts: [0; 2], forks: false }));
    continues_as_the_original(&target, PLAIN);
    assert!(started(&target, FULL).save().is_none());
    let without_model = started(&target, PLAIN).save().unwrap();
    assert!(!started(&target, FULL).restore(&without_model, FULL));
}
