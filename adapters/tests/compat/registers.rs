//! A target with typed requests, for the stored schedules of format 5. No example project has such requests.

use misrule::{Actor, Below, Context, Peer, cluster, names};

names! { enum Message { Write(u8, String) } }

#[derive(serde::Deserialize)]
enum Request {
    Write { stamp: u8, text: String, to: Peer },
    Skip(Below<3>, Option<bool>),
}

#[derive(Clone, Debug, Default)]
struct Register {
    stamp: u8,
    text: String,
}

impl Actor for Register {
    type Message = Message;
    type Timer = ();

    fn start(_: &mut Context<Message>) -> Self {
        Self::default()
    }

    fn receive(&mut self, _: u8, Message::Write(stamp, text): Message, _: &mut Context<Message>) {
        // BUG: nothing breaks a tie between two writes with the same stamp.
        if stamp > self.stamp {
            *self = Self { stamp, text };
        }
    }
}

fn main() -> std::process::ExitCode {
    let registers = cluster::<Register>("registers", 3)
        .on_request(|node, request, cx| match request {
            Request::Write { stamp, text, to: Peer(to) } => cx.send(to, Message::Write(stamp, text)),
            Request::Skip(Below(by), Some(true)) if node.stamp == 0 => node.stamp = by as u8 * 100,
            Request::Skip(..) => {}
        })
        .invariant("one-text-a-stamp", |nodes| {
            nodes.iter().all(|a| nodes.iter().all(|b| a.stamp != b.stamp || a.text == b.text))
        });
    misrule::main(vec![registers.target()])
}
