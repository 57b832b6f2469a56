//! A complete target in one file: n1 sends numbered pings, n2 answers each with a pong, and n1 counts the
//! rounds. It has a planted bug; look for `BUG`.

use misrule::{Actor, Context, Target, names};

names! {
    enum Message { Ping(u32), Pong(u32) }
    enum Timer { Resend }
}

#[derive(Clone, Debug)]
struct Peer {
    /// At n1, the rounds that are complete. At n2, the newest round that it has answered.
    round: u32,
}

impl Actor for Peer {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        // Code counts nodes from 0, so this is n1.
        if cx.me() == 0 {
            cx.set(Timer::Resend);
        }
        Self { round: 0 }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        cx.send(1, Message::Ping(self.round + 1));
        cx.set(Timer::Resend);
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        match message {
            Message::Ping(round) => {
                self.round = self.round.max(round);
                cx.send(from, Message::Pong(round));
            }
            // BUG: a pong that was counted before counts again. Only the one for `self.round + 1` should.
            Message::Pong(round) if round <= self.round + 1 => self.round += 1,
            Message::Pong(_) => {}
        }
    }
}

/// The target: the nodes, what must hold of them, and what may go wrong around them.
pub(crate) fn ping_pong() -> Target {
    misrule::cluster::<Peer>("ping-pong", 2)
        .invariant("rounds-were-answered", |peers| peers[0].round <= peers[1].round)
        .snapshots()
        .target()
        .version("0.1.0")
        // The network may lose and duplicate messages. Nodes do not crash: these keep nothing on a disk.
        .contract("fifo+loss+dup,no-crash")
        // `fuzz --vary all` also draws these.
        .survives_contracts(&["reorder+loss+dup"])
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
