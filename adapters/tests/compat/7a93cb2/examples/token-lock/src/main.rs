//! A lock that travels around a ring as a token, checked against a model. `BUG` marks its planted bug.
//!
//! # What this model leaves out
//! Hop numbers, duplicates and crashes.

use misrule::{BootError, Context, Input, NodeId, Seen, Setting, Setup, System, Target, Vocabulary};
use misrule::{Event, Kind, Mapping, Model, Predicates, Property, Refusal, Step, differ, fields, target};

struct Ring(Vocabulary);

/// A node and its view. `hop` is the number of the newest token that it took.
#[derive(Clone, Default)]
struct Node {
    holds: bool,
    hop: u32,
}
fields!(Node { holds, hop });

impl System for Ring {
    type Node = Node;
    type Message = u32;
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }
    fn boot(&self, cx: &mut Context<u32>) -> Result<Node, BootError> {
        if cx.me() == 0 {
            cx.set_timer(0);
        }
        Ok(Node { holds: cx.me() == 0, hop: 0 })
    }
    fn handle(&self, node: &mut Node, input: Input<u32>, cx: &mut Context<u32>) {
        match input {
            // BUG: `>=` also takes a duplicate of the last token. It should be `>`.
            Input::Message { message: hop, .. } if hop >= node.hop => {
                *node = Node { holds: true, hop };
                cx.set_timer(0);
            }
            Input::Timer(_) => {
                node.holds = false;
                cx.send((cx.me() + 1) % cx.nodes(), node.hop + 1);
            }
            _ => {}
        }
    }
    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }
    fn fork(&self, node: &Node) -> Option<Node> {
        Some(node.clone())
    }
    fn kind(&self, _: &u32) -> u8 {
        0
    }
}

/// The model: nodes take the lock in turn.
struct Turns(usize);

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    holds: Vec<bool>,
    turn: usize,
}
fields!(State { holds, turn });

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Action {
    Acquire(usize),
    Release(usize),
}

impl Model for Turns {
    type State = State;
    type Action = Action;

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State { holds: (0..self.0).map(|node| node == 0).collect(), turn: 0 });
    }
    fn step(&self, state: &mut State, action: &Action) -> Step<State> {
        match *action {
            Action::Acquire(node) if node == state.turn => state.holds[node] = true,
            Action::Release(node) if state.holds[node] => {
                state.holds[node] = false;
                state.turn = (node + 1) % self.0;
            }
            Action::Acquire(_) => return Step::Refused(Refusal("out of turn")),
            Action::Release(_) => return Step::Refused(Refusal("not the holder")),
        }
        Step::Taken
    }
    fn enabled(&self, state: &State, out: &mut Vec<Action>) {
        let node = state.turn;
        out.push(if state.holds[node] { Action::Release(node) } else { Action::Acquire(node) });
    }
    fn properties(&self) -> &'static [Property<Self>] {
        &[
            Property { name: "one-holder", kind: Kind::Always, holds: |_, state| holders(state) <= 1 },
            Property { name: "handed-over", kind: Kind::Sometimes, holds: |_, state| state.holds[1] },
        ]
    }
    fn predicates(table: Predicates<Self>) -> Predicates<Self> {
        let table = table.state("holds", "lock", |state, node| state.holds[usize::from(node)]);
        table.state("has-turn", "lock", |state, node| state.turn == usize::from(node))
    }
}

fn holders(state: &State) -> usize {
    state.holds.iter().filter(|holds| **holds).count()
}

/// The mapping. It remembers who held the lock before the step.
#[derive(Clone)]
struct Changes(Vec<bool>);

impl Mapping<Ring> for Changes {
    type Model = Turns;

    fn reset(&mut self, seen: &Seen<'_, Ring>) {
        self.0 = seen.views.iter().map(|view| view.holds).collect();
    }
    fn events(&mut self, seen: &Seen<'_, Ring>, out: &mut Vec<Event<Action>>) {
        let Some(node) = seen.node.map(usize::from) else { return };
        let holds = seen.views[node].holds;
        if holds != std::mem::replace(&mut self.0[node], holds) {
            out.push(Event::Action(if holds { Action::Acquire(node) } else { Action::Release(node) }));
        }
    }
    fn compare(&self, seen: &Seen<'_, Ring>, state: &State, _full: bool) -> Option<String> {
        let node = seen.node?;
        differ(node, "holds", &seen.views[usize::from(node)].holds, &state.holds[usize::from(node)])
    }
    fn project(&self, seen: &Seen<'_, Ring>, state: &mut State, _: Option<NodeId>) {
        let next = seen.views.iter().map(|view| view.hop as usize + usize::from(!view.holds)).max();
        state.holds = seen.views.iter().map(|view| view.holds).collect();
        state.turn = next.unwrap_or(0) % seen.views.len();
    }
}

pub(crate) fn token_lock() -> Target {
    target("token-lock", |setup| {
        let names = Vocabulary { kinds: vec!["Token"], timers: vec!["release"], ..Vocabulary::default() };
        Ok((Ring(Vocabulary { nodes: setup.settings.integer("nodes") as u8, ..names }), ()))
    })
    .version("0.1.0")
    .description("a lock that travels around a ring, and its model")
    .setting(Setting::integer("nodes", 2, 8, 3, "nodes in the ring"))
    // `fuzz --vary all` also draws these.
    .survives("nodes", &["2", "5"])
    .contract("reorder+dup,no-crash")
    .model(|setup: &Setup| Turns(setup.settings.integer("nodes") as usize), Changes(Vec::new()))
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![token_lock()])
}
