//! Every kind of request must finish, on a service whose nodes answer what a table says.

use super::{ALL, replayed};
use misrule_engine::RecoveryEnd;
use misrule_models::fields;
use misrule_world::{
    Answer, Argument, BootError, Call, Checker, Context, Duty, Input, NodeId, Operation, Recovering,
    Recovers, Recovery, Report, Seen, System, Vocabulary, target,
};

const GET: u8 = 1;
const MOVE: u8 = 2;

/// For `put`, `get` and `move`, a letter for each node: it serves at once, `s`lowly, `r`efuses, or ignores (`-`).
type Table = [&'static str; 3];

struct Service(Vocabulary, Table);

#[derive(Clone, Default)]
struct Node {
    served: u8,
    slow: Option<(Call, u32)>,
}

fields!(Node { served });

impl System for Service {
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
        if let Input::Request { operation, call, .. } = input {
            match (self.1[usize::from(operation)].as_bytes()[usize::from(cx.me())], call) {
                (b'-', _) => {}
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

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

/// The duty for `get`.
struct Promise(Duty);

impl Checker<Service> for Promise {
    fn reset(&mut self, _: &Seen<'_, Service>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, Service>, _: &mut Report) {}

    fn recovers(&self) -> Option<&dyn Recovers<Service>> {
        Some(self)
    }
}

impl Recovers<Service> for Promise {
    fn policy(&self) -> Recovery {
        Recovery { operation: Some(0), ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Service>) -> bool {
        now.core_views().any(|node| node.served != 0)
    }

    fn waits_for(&self, _: &Recovering<'_, Service>, _: NodeId) -> String {
        String::new()
    }

    fn duty(&self, _: &Recovering<'_, Service>, operation: u8, _: NodeId) -> Duty {
        if operation == GET { self.0 } else { Duty::Usual }
    }

    fn owes(&self, now: &Recovering<'_, Service>, _: u8, argument: u32) -> bool {
        argument == 1 && now.core_views().all(|node| node.served >> MOVE == 0)
    }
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
        (["yyy", "---", "y--"], Duty::None, None),
        (["y--", "---", "y--"], Duty::Usual, Some("no node answers `get`")),
        (["yyy", "yy-", "y--"], Duty::Usual, Some("n3 does not answer `get`")),
        (["y--", "y--", "y--"], Duty::Answer, Some("n2 does not answer `get`")),
        (["yyy", "yyy", "---"], Duty::Usual, Some("with argument 1, no node carries out `move`")),
    ] {
        let service = target("service", move |_| {
            let operations =
                ["put", "get", "move"].map(|name| Operation::new(name, Argument::Below(2))).to_vec();
            let usual = Vocabulary { nodes: 3, clients: 2, locals: vec!["work"], ..Vocabulary::default() };
            Ok((Service(Vocabulary { operations, operators: 1 << MOVE, ..usual }, table), Promise(duty)))
        });
        let replay = replayed(&mut *service.open(&service.setup(&[], "", &[]).unwrap()).unwrap(), &[ALL]);
        let said = replay.violation.as_ref().and_then(|violation| violation.message.split(" in ").next());
        assert_eq!(said, failure, "{table:?} {duty:?}");
        // Waiting for a slow node may use up the steps.
        let end = replay.recovery.unwrap().end;
        assert!(end == RecoveryEnd::Progressed || failure.is_some() || table[1].contains('s'), "{table:?}");
    }
}
