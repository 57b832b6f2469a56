use super::{campaign, failure, play};
use misrule::{Actor, Actors, Context, NodeSet, TargetBuilder, cluster, names};
use std::time::Duration;

names! { enum Message { Hello(u32), Bye } enum Timer { Greet } }

/// The first node keeps the list of members. Nothing repeats a goodbye.
#[derive(Clone, Debug)]
struct Member {
    listed: NodeSet,
}

impl Actor for Member {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        let mut lives: Vec<(u32, Duration)> = cx.stored();
        lives.push((cx.incarnation(), cx.now()));
        assert!(lives.is_sorted_by(|old, new| old.0 > 0 && old.1 < new.1), "{lives:?}");
        cx.store((cx.incarnation(), cx.now()));
        let mut node = Self { listed: NodeSet::default() };
        node.timeout(Timer::Greet, cx);
        node
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        cx.send(0, Message::Hello(cx.incarnation()));
        cx.set(Timer::Greet);
    }

    fn receive(&mut self, from: u8, message: Message, _: &mut Context<Message>) {
        match message {
            Message::Hello(0) => unreachable!("only members send"),
            Message::Hello(_) => _ = self.listed.insert(from),
            Message::Bye => _ = self.listed.remove(from),
        }
    }
}

fn club() -> TargetBuilder<Actors<Member>> {
    cluster::<Member>("club", 3)
        .on_timer(|_, (), _| {})
        .members(1, |_, cx| cx.send(0, Message::Bye))
        .eventually("lists-the-members", |nodes| nodes[0].listed == nodes.ids())
}

#[test]
fn a_node_outside_neither_sends_nor_has_timers() {
    let target = club().target();
    for script in ["deliver 2->1 Hello 1", "timer 2 Greet", "request 2 join; request 2 leave; timer 2 Greet"]
    {
        assert!(play(&target, script).starts_with("Skipped"), "{script}");
    }
    let twice =
        play(&target, "request 1 leave; request 2 join; request 2 join; request 2 leave; request 2 join");
    let sent: Vec<&str> = twice.lines().filter_map(|line| line.strip_prefix("sent ")).collect();
    assert_eq!(sent, ["2->1 Hello(1)", "2->1 Bye", "2->1 Hello(2)"]);
}

#[test]
#[ignore = "slow"]
fn the_list_is_right_unless_a_goodbye_is_lost() {
    campaign(club().target()).contract("tcp,no-crash").run().assert_ok();
    campaign(club().weight("leave", 0).target()).contract("no-crash").run().assert_ok();
    let schedule = failure(campaign(club().target()).contract("no-crash")).schedule;
    assert!(schedule.contains(" leave\n") && schedule.contains("\ncut "), "{schedule}");
}

#[test]
fn each_life_starts_later_and_the_first_node_never_stays_down() {
    for clock in ["clock=free", "clock=within-10%"] {
        let builder = cluster::<Member>("lives", 3).on_timer(|_, (), _| {}).members(1, |_, _| {});
        let target =
            builder.may_stay_down(2).eventually("has-first", |nodes| nodes.ids().contains(0)).target();
        campaign(target).contract(clock).steps(4_000).run().assert_ok();
    }
}
