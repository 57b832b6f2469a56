//! The liveness phase alone: it must give a sound protocol the time that it needs, and no false pass.

use misrule::{Actor, Context, Target, cluster, names};
use std::time::Duration;

names! {
    enum Message { Ping, Pong }
    enum Timer { Beat, Silence }
    enum Delayed { Wake { is_probe: bool } }
}

#[derive(serde::Deserialize)]
enum Request {
    Start,
}

/// Counts replies, and gives up for good after a long silence.
#[derive(Clone, Debug, Default)]
struct Prober {
    replies: u32,
    has_given_up: bool,
}

impl Actor for Prober {
    type Message = Message;
    type Timer = Timer;

    fn start(_: &mut Context<Message>) -> Self {
        Self::default()
    }

    fn timeout(&mut self, timer: Timer, cx: &mut Context<Message>) {
        self.has_given_up |= timer == Timer::Silence;
        cx.send(1, Message::Ping);
        cx.set(Timer::Beat);
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        if message == Message::Ping {
            return cx.send(from, Message::Pong);
        }
        self.replies += 1;
        cx.set_timer_after(Timer::Silence as u8, 10);
    }
}

fn probers(start: fn(&mut Context<Message>), replies: u32) -> Target {
    cluster::<Prober>("probers", 2)
        .on_request(move |_, Request::Start, cx| start(cx))
        .on_timer(|node, Delayed::Wake { is_probe }, cx| {
            if is_probe {
                cx.send(1, Message::Ping);
                cx.after(Duration::from_millis(20), Delayed::Wake { is_probe: false });
            } else {
                node.has_given_up |= node.replies == 0;
            }
        })
        .eventually("answered", move |nodes| nodes[0].replies >= replies && !nodes[0].has_given_up)
        .target()
}

fn recover(target: Target, requests: usize) {
    let header = "misrule schedule 5\ntarget probers 0.0.0\ncontract fifo\nseed 1\n";
    misrule::assert_passes(target, &format!("{header}{}recover 1,2\n", "request 1 Start\n".repeat(requests)));
}

#[test]
fn a_reply_beats_a_short_timeout_of_the_same_kind_as_a_long_period() {
    recover(probers(|cx| cx.after(Duration::from_secs(10), Delayed::Wake { is_probe: true }), 1), 1);
}

#[test]
fn a_timeout_that_starts_over_never_fires_while_a_long_backlog_is_worked_off() {
    recover(probers(|cx| cx.set(Timer::Beat), 600), 600);
}

#[test]
#[should_panic(expected = "answered")]
fn a_property_that_a_pending_timer_breaks_does_not_pass() {
    recover(probers(|cx| cx.after(Duration::from_secs(3), Delayed::Wake { is_probe: false }), 0), 1);
}

/// Counts seconds. The property holds in the last three of every ten.
fn flapping(per_node: u64, stays_for: u64) -> Target {
    let wait =
        |cx: &mut Context<Message>| cx.after(Duration::from_secs(1), Delayed::Wake { is_probe: false });
    cluster::<Prober>("probers", 2)
        .on_request(move |_, Request::Start, cx| wait(cx))
        .on_timer(move |node, _: Delayed, cx| {
            node.replies += 1;
            wait(cx);
        })
        .eventually("late", |nodes| nodes[0].replies % 10 >= 7)
        .within(Duration::from_secs(2))
        .within_per_node(Duration::from_secs(per_node))
        .stays_for(Duration::from_secs(stays_for))
        .target()
}

#[test]
fn a_stable_period_may_end_after_the_limit() {
    recover(flapping(3, 3), 1);
}

#[test]
#[should_panic(expected = "still false 6s")]
fn the_limit_counts_each_node() {
    recover(flapping(2, 0), 1);
}

#[test]
#[should_panic(expected = "did not stay true for 4s")]
fn a_property_that_flaps_does_not_stay_true() {
    recover(flapping(20, 4), 1);
}

#[test]
#[should_panic(expected = "did not stay true")]
fn a_property_must_also_stay_true_while_messages_wait() {
    let wait = |cx: &mut Context<Message>| cx.after(Duration::from_secs(1), Delayed::Wake { is_probe: true });
    let probers = cluster::<Prober>("probers", 2)
        .on_request(move |_, Request::Start, cx| wait(cx))
        .on_timer(move |node, _: Delayed, cx| {
            node.replies = 0;
            cx.send(1, Message::Ping);
            wait(cx);
        })
        .eventually("answered", |nodes| nodes[0].replies > 0);
    recover(probers.within(Duration::from_secs(20)).stays_for(Duration::from_secs(2)).target(), 1);
}
