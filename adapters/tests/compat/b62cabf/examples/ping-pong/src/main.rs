//! A complete target in one file: node 1 sends numbered pings, node 2 answers each with a pong, and node 1 counts the
//! rounds. It has a planted bug; look for `BUG`.

use misrule::{
    BootError, Checker, Context, Input, Key, KeyWriter, Report, Seen, System, Target, Violation, Vocabulary,
    fields, target,
};

/// The implementation under test is a value: options go here.
struct PingPong {
    vocabulary: Vocabulary,
}

/// A running node. A crash drops it; only the disk survives, and this protocol does not use it.
#[derive(Default)]
struct Node {
    /// Node 1: the ping that waits for its pong. Node 2: the newest ping it has answered.
    number: u32,
    rounds: u32,
}

#[derive(Clone, Debug)]
enum Message {
    Ping(u32),
    Pong(u32),
}

/// What checkers, lenses and reports see of a node.
#[derive(Clone, Default)]
struct View {
    number: u32,
    rounds: u32,
}

fields!(View { number, rounds });

const RESEND: u8 = 0;

impl System for PingPong {
    type Node = Node;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let mut node = Node::default();
        if cx.me() == 0 {
            node.number = 1;
            cx.send(1, Message::Ping(1));
            cx.set_timer(RESEND);
        }
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        match input {
            Input::Message { from, message: Message::Ping(number) } => {
                node.number = node.number.max(number);
                cx.send(from, Message::Pong(number));
            }
            Input::Message { from, message: Message::Pong(number) } => {
                // BUG: a pong that was counted before counts again. Only the one for `node.number` should.
                if number <= node.number {
                    node.rounds += 1;
                    node.number += 1;
                    cx.send(from, Message::Ping(node.number));
                }
            }
            Input::Timer(_) => {
                cx.send(1, Message::Ping(node.number));
                cx.set_timer(RESEND);
            }
            Input::Local(_) | Input::Request { .. } => {}
        }
    }

    fn view(&self, node: &Node, out: &mut View) {
        *out = View { number: node.number, rounds: node.rounds };
    }

    fn kind(&self, message: &Message) -> u8 {
        match message {
            Message::Ping(_) => 0,
            Message::Pong(_) => 1,
        }
    }
}

/// The checker: node 1 counts no more rounds than node 2 has answered pings. It remembers what node 2 had
/// answered before a crash.
#[derive(Default)]
struct RoundsWereAnswered {
    answered: u32,
}

impl Checker<PingPong> for RoundsWereAnswered {
    fn reset(&mut self, seen: &Seen<'_, PingPong>, report: &mut Report) {
        self.answered = 0;
        self.after(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, PingPong>, report: &mut Report) {
        let [one, two] = seen.views else { return };
        self.answered = self.answered.max(two.number);
        if one.rounds > self.answered {
            let text = format!("n1 counts {} rounds, n2 has answered {}", one.rounds, self.answered);
            report.violation.get_or_insert(Violation::new("rounds", "rounds-were-answered", text));
        }
        // The lens: how the two numbers relate, not what they are.
        if seen.watch.keys {
            let mut code = KeyWriter::default();
            code.relation(&one.number, &(two.number + 1)).put(seen.up, 2);
            report.keys.push(Key { lens: 0, facet: 0, code: code.code() });
        }
    }
}

/// The target: the system, its checker, and what the command line may choose.
pub(crate) fn ping_pong() -> Target {
    target("ping-pong", |_setup| {
        let vocabulary = Vocabulary {
            nodes: 2,
            kinds: vec!["Ping", "Pong"],
            timers: vec!["resend"],
            ..Vocabulary::default()
        };
        Ok((PingPong { vocabulary }, RoundsWereAnswered::default()))
    })
    .version("0.1.0")
    .description("two nodes, pings and pongs")
    .contract("fifo+loss+dup")
    .lenses(&["relation@impl"])
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![ping_pong()])
}

#[test]
fn a_campaign_finds_the_planted_bug() {
    let result = misrule::Campaign::new(ping_pong()).seed(1).steps(100_000).run();
    // Once the bug is fixed, replace this line with `result.assert_ok();`.
    assert_eq!(result.failures()[0].property, "rounds-were-answered");
}
