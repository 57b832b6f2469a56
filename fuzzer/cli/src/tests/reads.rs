//! Campaigns on a bank, a counter and a set, with `Reads` as their checker.

use super::Sandbox;
use misrule_history::Value;
use misrule_history::workloads::{Bank, Workload};
use misrule_world::histories::Reads;
use misrule_world::{
    Answer, Argument, BootError, Checker, Context, Fields, Input, Operation, Report, Seen, System, Target,
    Vocabulary, system,
};
use std::fmt::Display;

const READ: u8 = 0;
const TOTAL: i64 = 100;

/// One node. With the bug, it acknowledges an update at once, and finishes it when a timer fires.
struct Store {
    vocabulary: Vocabulary,
    workload: Workload,
    has_bug: bool,
}

#[derive(Clone, Default)]
struct Node {
    begun: Vec<u32>,
    finished: Vec<u32>,
}

impl Node {
    /// A transfer takes money from the first account when it begins, and gives it to the second when it is
    /// finished.
    fn balances(&self) -> [i64; 2] {
        let sum = |amounts: &[u32]| i64::from(amounts.iter().sum::<u32>());
        [TOTAL - sum(&self.begun), sum(&self.finished)]
    }
}

impl Fields for Node {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("finished", &self.finished.len());
    }
}

impl System for Store {
    type Node = Node;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, _cx: &mut Context<()>) -> Result<Node, BootError> {
        Ok(Node::default())
    }

    fn handle(&self, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
        match input {
            Input::Request { operation: READ, call: Some(call), .. } => {
                let number = match self.workload {
                    Workload::Bank(_) => u32::try_from(node.balances().iter().sum::<i64>()).unwrap_or(0),
                    Workload::Counter => node.finished.iter().sum(),
                    _ => node.finished.iter().fold(0, |bits, element| bits | 1 << element),
                };
                cx.answer(call, Answer::Number(number));
            }
            Input::Request { argument, call: Some(call), .. } => {
                node.begun.push(argument);
                if self.has_bug {
                    cx.set_timer(0);
                } else {
                    node.finished.push(argument);
                }
                cx.answer(call, Answer::Nothing);
            }
            _ => node.finished.clone_from(&node.begun),
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

fn store(workload: &Workload, has_bug: bool, checker: impl Checker<Store> + Clone + Send + Sync) -> Target {
    let workload = workload.clone();
    let make = move |_: &_| Store { vocabulary: vocabulary(&workload), workload: workload.clone(), has_bug };
    system("store", make).checker(checker).snapshots().target()
}

fn vocabulary(workload: &Workload) -> Vocabulary {
    let update = if let Workload::Bank(_) = workload { "transfer" } else { "add" };
    Vocabulary {
        nodes: 1,
        timers: vec!["Finish"],
        operations: vec![Operation::new("read", Argument::None), Operation::new(update, Argument::Below(32))],
        clients: 2,
        asks_once: true,
        ..Vocabulary::default()
    }
}

/// The property and the message of the campaign's failure.
fn fuzz(target: Target) -> Option<(String, String)> {
    let line = "fuzz store --faults none --seed 1 --executions 100 --steps-max 40 --json --out r";
    let ran = Sandbox::new().run_with(&[target], line);
    let failure = &ran.json()["failures"][0];
    assert_eq!(ran.code, u8::from(!failure.is_null()), "{ran:?}");
    Some((failure["property"].as_str()?.to_owned(), failure["message"].as_str()?.to_owned()))
}

#[test]
fn each_workload_finds_the_bug_and_nothing_without_it() {
    for (workload, says) in [
        (Workload::Bank(Bank::with_total(TOTAL)), "not to 100"),
        (Workload::Counter, "but the adds allow only"),
        (Workload::Set, "the final read lacks"),
        (Workload::SetFull, "the last read lacks"),
    ] {
        let checker = Reads::new(&vocabulary(&workload), workload.clone());
        assert_eq!(fuzz(store(&workload, false, checker.clone())), None);
        let (property, message) = fuzz(store(&workload, true, checker)).unwrap();
        assert!(property == workload.name() && message.contains(says), "{property}: {message}");
    }
}

/// Takes the balances from the node's view, since an answer has room only for their sum.
#[derive(Clone)]
struct Balances(Reads);

impl Checker<Store> for Balances {
    fn reset(&mut self, _: &Seen<'_, Store>, _: &mut Report) {
        self.0.reset();
    }

    fn after(&mut self, seen: &Seen<'_, Store>, report: &mut Report) {
        let balances = |_, _| Value::List(seen.views[0].balances().map(Value::Integer).into());
        self.0.after_with(seen.clients, balances, report);
    }
}

#[test]
fn a_view_can_carry_what_an_answer_cannot() {
    let bank = Workload::Bank(Bank::with_total(TOTAL));
    let checker = Balances(Reads::new(&vocabulary(&bank), bank.clone()));
    let (_, message) = fuzz(store(&bank, false, checker)).unwrap();
    assert!(message.contains("account 0 has the balance -"), "{message}");
}
