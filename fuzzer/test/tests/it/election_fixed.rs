//! The election after the tutorial's fixes.

use misrule::{Actor, Campaign, Context, cluster, names};
use std::collections::BTreeSet;

names! { enum Message { Ask, VoteFor(u8) } enum Timer { Election } }

#[derive(Clone, Debug)]
struct Voter {
    choice: Option<u8>,
    votes: BTreeSet<u8>,
}

impl Actor for Voter {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Election);
        let mut choice = None;
        cx.disk().read(|record| choice = Some(record[0])).expect("the disk works");
        Voter { choice, votes: BTreeSet::new() }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        (0..cx.nodes()).for_each(|to| cx.send(to, Message::Ask));
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        match message {
            Message::Ask => {
                let choice = *self.choice.get_or_insert(from);
                cx.disk().append(&[choice]).expect("the disk works");
                cx.disk().sync().expect("the disk works");
                cx.send(from, Message::VoteFor(choice));
            }
            Message::VoteFor(node) if node == cx.me() => _ = self.votes.insert(from),
            Message::VoteFor(_) => {}
        }
    }
}

#[test]
fn at_most_one_leader() {
    let election = cluster::<Voter>("fixed-election", 3)
        .invariant("one-leader", |nodes| nodes.iter().filter(|node| node.votes.len() >= 2).count() <= 1)
        .snapshots();
    Campaign::new(election.target()).seed(1).contract("reorder+loss+dup").steps(30_000).run().assert_ok();
}
