//! Every kind of request must finish, on a service whose nodes answer what a table says.

use super::{ALL, replayed};
use crate::toy::{Liveness, Toy, names};
use misrule_engine::{RecoveryEnd, Replay};
use misrule_world::{
    Answer, Argument, Call, Context, Contract, Duty, Input, NodeId, Operation, Recovering, Recovers,
    Recovery, Vocabulary, World,
};

const GET: u8 = 1;
const MOVE: u8 = 2;

/// For `put`, `get` and `move`, a letter for each node: it serves at once, `s`lowly, `l`ate, `r`efuses,
/// `e`rrs, or ignores (`-`).
type Table = [&'static str; 3];

type Service = Toy<Node>;

#[derive(Clone, Debug, Default)]
struct Node {
    served: u8,
    has_erred: bool,
    ignored: u8,
    slow: Option<(Call, u32)>,
}

fn handle(table: Table, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
    cx.set_timer(0);
    if let Input::Request { operation, call, .. } = input {
        node.has_erred = false;
        match (table[usize::from(operation)].as_bytes()[usize::from(cx.me())], call) {
            (b'-', _) => {}
            // A first call, the first short attempts, and the long one.
            (b'l', _) if node.ignored < 33 => node.ignored += 1,
            (b'e', _) => node.has_erred = true,
            (b'r', Some(call)) => cx.answer(call, Answer::Failed),
            // Each retry starts the wait again.
            (b's', Some(call)) => node.slow = Some((call, 100)),
            _ => {
                node.served |= 1 << operation;
                if let Some(call) = call {
                    cx.answer(call, Answer::Nothing);
                }
            }
        }
    }
    match node.slow.take() {
        Some((call, 0)) => cx.answer(call, Answer::Nothing),
        Some((call, rounds)) => {
            node.slow = Some((call, rounds - 1));
            cx.enable_local(0);
        }
        None => {}
    }
}

/// The duty for `get`, and the number of quiet rounds.
struct Promise(Duty, u32);

impl Recovers<Service> for Promise {
    fn policy(&self) -> Recovery {
        Recovery { operation: Some(0), quiet_rounds: self.1, steps_max: 2_000, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Service>) -> bool {
        now.core_views().any(|node| node.0.served != 0)
    }

    fn waits_for(&self, _: &Recovering<'_, Service>, _: NodeId) -> String {
        String::new()
    }

    fn duty(&self, now: &Recovering<'_, Service>, operation: u8, node: NodeId) -> Duty {
        if now.views[usize::from(node)].0.has_erred {
            return Duty::Erred;
        }
        if operation == GET { self.0 } else { Duty::Usual }
    }

    fn owes(&self, now: &Recovering<'_, Service>, _: u8, argument: u32) -> bool {
        argument == 1 && now.core_views().all(|node| node.0.served >> MOVE == 0)
    }
}

fn recover(table: Table, duty: Duty, quiet_rounds: u32) -> Replay {
    let operations = ["put", "get", "move"].map(|name| Operation::new(name, Argument::Below(2))).to_vec();
    let names = names(3, &[], &["tick"], &[]);
    let names = Vocabulary { operations, operators: 1 << MOVE, clients: 2, locals: vec!["work"], ..names };
    let service = Toy::new(names, move |node, input, cx| handle(table, node, input, cx)).ticking();
    let promise = Liveness(Some(Promise(duty, quiet_rounds)));
    replayed(&mut World::new(service, promise, Contract::default()), &[ALL])
}

#[test]
fn each_kind_finishes_where_it_is_owed() {
    for (table, duty, failure) in [
        (["yyy", "yyy", "--y"], Duty::Answer, None),
        (["-y-", "-y-", "y--"], Duty::Usual, None),
        (["yrr", "y--", "y--"], Duty::Usual, None),
        (["yyy", "yrr", "y--"], Duty::Answer, None),
        (["yyy", "sss", "y--"], Duty::Answer, None),
        (["yyy", "sss", "y--"], Duty::Usual, None),
        (["yyy", "yss", "y--"], Duty::Usual, None),
        (["y--", "s--", "y--"], Duty::Usual, None),
        (["yyy", "yyl", "y--"], Duty::Answer, None),
        (["y--", "l--", "y--"], Duty::Usual, None),
        (["yyy", "---", "y--"], Duty::None, None),
        (["-y-", "-e-", "y--"], Duty::Usual, None),
        (["yee", "eee", "y--"], Duty::Usual, None),
        (["yee", "---", "y--"], Duty::Usual, Some("no node answers `get`")),
        (["y--", "---", "y--"], Duty::Usual, Some("no node answers `get`")),
        (["yyy", "yy-", "y--"], Duty::Usual, Some("n3 does not answer `get`")),
        (["y--", "y--", "y--"], Duty::Answer, Some("n2 does not answer `get`")),
        (["yyy", "yyy", "---"], Duty::Usual, Some("with argument 1, no node carries out `move`")),
    ] {
        let replay = recover(table, duty, 16);
        let said = replay.violation.as_ref().and_then(|violation| violation.message.split(" in ").next());
        assert_eq!(said, failure, "{table:?} {duty:?}");
        // Waiting for a slow node may use up the steps.
        let end = replay.recovery.unwrap().end;
        assert!(end == RecoveryEnd::Progressed || failure.is_some() || table[1].contains('s'), "{table:?}");
    }
}

#[test]
fn quiet_rounds_that_use_up_the_steps_skip_no_probe() {
    let replay = recover(["y--", "---", "y--"], Duty::Usual, u32::MAX);
    assert_eq!(replay.violation.unwrap().property, "requests-finish");
}
