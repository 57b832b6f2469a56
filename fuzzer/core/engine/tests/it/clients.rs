//! Clients in the engine: what is drawn, found and minimized, and that it allocates nothing.

use crate::common::found;
use crate::toy::{Toy, names};
use allocation_counter::measure;
use misrule_engine::ChoiceGenerator;
use misrule_history::specifications::Cell;
use misrule_world::histories::Linearizable;
use misrule_world::text::choice_line;
use misrule_world::{
    Answer, Argument, Checker, Choice, ChoiceKind, Context, Contract, Effect, FaultProfile, Input, Keyed,
    KeyedValues, NO_CLIENT, Operation, Report, Rng, Run, Seen, Vocabulary, Watch, World,
};

const GET: u8 = 0;
const PUT: u8 = 1;

#[derive(Clone, Debug)]
struct Node {
    held: [u16; 2],
    /// For each client its last call and the answer.
    last: [(u32, Answer); 64],
}

impl Default for Node {
    fn default() -> Self {
        Self { held: [0; 2], last: [(0, Answer::Nothing); 64] }
    }
}

type Pass = (u8, u32, Option<misrule_world::Call>);
type Store = Toy<Node, Pass>;

/// A store on one node, which does each call once; the other passes calls on to it. With the bug, a
/// comparison that held is answered with true and then forgotten, unless nothing was there.
fn handle(forgets: bool, node: &mut Node, input: Input<Pass>, cx: &mut Context<Pass>) {
    let (operation, argument, call) = match input {
        Input::Request { operation, argument, call, .. } if cx.me() == 1 => {
            return cx.send(0, (operation, argument, call));
        }
        Input::Request { operation, argument, call, .. } => (operation, argument, call),
        Input::Message { message, .. } => message,
        Input::Timer(_) | Input::Local(_) => return,
    };
    let Keyed { key, from, value } = Keyed::of(argument);
    let Some(call) = call else { return };
    let last = &mut node.last[usize::from(call.client())];
    if call.number() <= last.0 {
        if call.number() == last.0 {
            cx.answer(call, last.1);
        }
        return;
    }
    let held = &mut node.held[usize::from(key)];
    let answer = match operation {
        GET if *held == 0 => Answer::Nothing,
        GET => Answer::Number(u32::from(*held)),
        PUT => {
            *held = value;
            Answer::Nothing
        }
        _ if *held != from => Answer::Bool(false),
        _ => {
            if !forgets || from == 0 {
                *held = value;
            }
            Answer::Bool(true)
        }
    };
    *last = (call.number(), answer);
    cx.answer(call, answer);
}

struct Watched(Linearizable<Cell>);

impl Checker<Store> for Watched {
    fn reset(&mut self, _seen: &Seen<'_, Store>, _report: &mut Report) {
        self.0.reset();
    }

    fn after(&mut self, seen: &Seen<'_, Store>, report: &mut Report) {
        self.0.after(seen.clients, report);
    }
}

fn store(clients: u8, forgets: bool) -> Box<dyn Run> {
    let keyed = |name, values| Operation::new(name, Argument::Keyed { keys: 2, values });
    let operations = vec![
        keyed("get", KeyedValues::None),
        keyed("put", KeyedValues::Fresh),
        keyed("cas", KeyedValues::FromTo),
    ];
    let names = Vocabulary { operations, clients, ..names(2, &["Pass"], &[], &[]) };
    let checker = Watched(Linearizable::new(&names, Cell::key_value()));
    let store = Toy::new(names, move |node, input, cx| handle(forgets, node, input, cx));
    Box::new(World::new(store, checker, Contract::default().overridden("reorder").expect("a contract")))
}

/// A walk of drawn choices, each of which applies.
fn walk(run: &mut dyn Run, seed: u64, steps: usize) -> Vec<Choice> {
    let mut rng = Rng::new(seed);
    let mut report = Report::default();
    let mut generator = ChoiceGenerator::new(FaultProfile::None);
    run.reset(1, Watch::default(), &mut report);
    generator.reset(run.enabled(), &mut rng);
    let mut choices = Vec::with_capacity(steps);
    while choices.len() < steps {
        let choice = generator.pick(run.enabled(), &mut rng).expect("something can happen");
        run.step(choice, &mut report);
        assert_eq!((report.effect, &report.violation), (Effect::Applied, &None), "{choice:?}");
        choices.push(report.choice);
    }
    choices
}

#[test]
fn what_clients_do_is_drawn_where_it_can_happen() {
    let mut run = store(4, false);
    let mut choices = walk(&mut *run, 1, 3_000);
    // What is still open was neither answered nor given up.
    let calls = run.about().calls;
    let open = u64::from(run.enabled().clients_waiting.count_ones());
    assert_eq!(calls.asked, calls.answered + calls.abandoned + open);
    // Rates differ between walks.
    choices.extend((2..=32).flat_map(|seed| walk(&mut *run, seed, 3_000)));
    let count = |kind| choices.iter().filter(|choice| choice.kind() == kind).count();
    for kind in [ChoiceKind::Request, ChoiceKind::Retry, ChoiceKind::Abandon, ChoiceKind::Deliver] {
        assert!(count(kind) > 15, "{kind:?}: {}", count(kind));
    }
    let mut clients = [0; 4];
    let mut keys = [0; 2];
    let mut held = 0;
    let mut compared = 0;
    let mut last_put = [0; 2];
    for choice in choices {
        let Choice::Request { operation, argument, client, .. } = choice else { continue };
        let Keyed { key, from, value } = Keyed::of(argument);
        clients[usize::from(client)] += 1;
        keys[usize::from(key)] += 1;
        if operation > PUT {
            compared += 1;
            held += u32::from(from == last_put[usize::from(key)]);
        }
        if operation >= PUT {
            last_put[usize::from(key)] = value;
        }
    }
    assert!(clients.iter().chain(&keys).all(|count| *count > 500), "{clients:?} {keys:?}");
    assert!(held * 10 > compared * 7, "{held} of {compared} compare with what was last asked for");
    let calls = run.about().calls;
    assert!(calls.answered > 1_000 && calls.ignored > 10, "{calls:?}");
}

#[test]
fn without_clients_requests_are_nobodys() {
    let mut run = store(0, false);
    for choice in walk(&mut *run, 1, 2_000) {
        match choice {
            Choice::Request { client, .. } => assert_eq!(client, NO_CLIENT),
            other => assert_eq!(other.kind(), ChoiceKind::Deliver),
        }
    }
}

#[test]
fn what_is_found_is_minimized_to_one_client_one_key_and_small_values() {
    let mut run = store(4, true);
    let vocabulary = run.about().vocabulary.clone();
    for seed in 1..=3 {
        let seeds = seed * 1_000..(seed + 1) * 1_000;
        let failure = found(&mut *run, &[], FaultProfile::None, seeds, 300).expect("the bug is found");
        assert_eq!(failure.violation.property, "linearizable");
        let lines: Vec<String> = failure
            .minimized
            .iter()
            .map(|choice| choice_line(&vocabulary, *choice))
            // Node 2 only passes on.
            .filter_map(|line| line.strip_prefix("request ").map(|line| line[2..].to_owned()))
            .collect();
        // Something is put there, in either way.
        let first = ["put k0=1 client=1", "cas k0=0->1 client=1"];
        assert!(first.contains(&lines[0].as_str()), "seed {seed}: {lines:?}");
        assert_eq!((lines.len(), lines[1].as_str()), (3, "cas k0=1->2 client=1"), "seed {seed}");
        // Then it is asked whether that is there.
        let last = ["get k0 client=1", "cas k0=2->3 client=1"];
        assert!(last.contains(&lines[2].as_str()), "seed {seed}: {lines:?}");
        assert!(failure.minimal);
    }
}

#[test]
fn without_the_bug_nothing_is_found() {
    let mut run = store(4, false);
    assert_eq!(found(&mut *run, &[], FaultProfile::None, 0..500, 300), None);
    let calls = run.about().calls;
    assert!(calls.answered > 1_000, "{calls:?}");
}

#[test]
fn clients_and_their_checker_allocate_nothing_once_buffers_have_grown() {
    let mut run = store(4, false);
    let choices = walk(&mut *run, 7, 5_000);
    let mut report = Report::default();
    let mut again = || {
        run.reset(1, Watch::default(), &mut report);
        for choice in &choices {
            run.step(*choice, &mut report);
        }
        assert_eq!(report.violation, None);
    };
    again();
    let info = measure(again);
    assert_eq!(info.count_total, 0, "{info:?}");
}
