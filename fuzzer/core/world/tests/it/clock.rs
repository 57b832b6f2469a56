//! Simulated time: which timers may fire is what the contract's clock lets happen.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::toy::{Stepper, Toy, names, request};
use misrule_world::{Choice, Input, Keep, MessageId, Rng, Vocabulary, nth_bit};

const REPEATS: u8 = 3;

/// Three nodes with timers that requests set. The timer [`REPEATS`] is set again whenever it fires.
fn timers(contract: &str) -> Stepper {
    let names = names(3, &["M"], &["a", "b", "c", "repeats"], &["set", "cancel", "send"]);
    let names = Vocabulary { timer_ticks: vec![1, 1, 1, 2], ..names };
    let system = Toy::new(names, |(), input, cx| match input {
        Input::Request { operation: 0, argument, .. } if argument < 4 => cx.set_timer(argument as u8),
        Input::Request { operation: 0, argument, .. } => {
            cx.set_timer_after((argument % 4) as u8, argument / 4);
        }
        Input::Request { operation: 1, argument, .. } => cx.cancel_timer(argument as u8),
        Input::Request { .. } => cx.send(1, ()),
        Input::Timer(REPEATS) => cx.set_timer(REPEATS),
        _ => {}
    });
    Stepper::new(system, (), contract)
}

impl Stepper {
    fn ask(&mut self, node: u8, operation: u8, argument: u32) {
        self.apply(request(node, operation, argument));
    }

    /// Sets a timer that takes so many ticks.
    fn set(&mut self, node: u8, timer: u8, ticks: u32) {
        self.ask(node, 0, ticks * 4 + u32::from(timer));
    }

    fn fire(&mut self, node: u8, timer: u8) -> Result<(), &'static str> {
        self.step(Choice::Timer { node, timer })
    }

    /// The time in the trace of the last step.
    fn time(&self) -> Option<&str> {
        self.report.trace.as_ref()?.effects.iter().find_map(|effect| effect.strip_prefix("time "))
    }

    /// Fires any timer that may fire.
    fn fire_any(&mut self, rng: &mut Rng) -> (u8, u8) {
        let enabled = self.run.enabled();
        let all = (0..3).flat_map(|node| (0..4).map(move |timer| (node, timer)));
        let may = all.filter(|(node, timer)| enabled.timers[usize::from(*node)] & (1 << timer) != 0);
        let may: Vec<(u8, u8)> = may.collect();
        assert_eq!(may.len() as u32, enabled.timers_set);
        let (node, timer) = may[rng.below(enabled.timers_set) as usize];
        self.fire(node, timer).unwrap();
        (node, timer)
    }
}

const LATER: Result<(), &str> = Err("another timer or message comes first");

/// Fires timers of all nodes, each of which is set again, and says whether none ran ahead of another.
fn takes_turns(contract: &str) -> bool {
    let mut timed = timers(contract);
    let mut rng = Rng::new(1);
    (0..3).for_each(|node| timed.ask(node, 0, REPEATS.into()));
    (0..200).all(|_| {
        let mut nodes: Vec<u8> = (0..3).map(|_| timed.fire_any(&mut rng).0).collect();
        nodes.sort_unstable();
        nodes == [0, 1, 2]
    })
}

#[test]
fn equal_timers_of_exact_clocks_fire_in_the_order_in_which_they_were_set() {
    assert!(takes_turns("clock=within-0%"));
    assert!(!takes_turns("clock=within-50%"));
    assert!(!takes_turns("clock=free"));
}

/// How often of 500 times a timer of 300 ticks fires before one of 100 that was set at the same time.
fn inversions(contract: &str) -> u32 {
    let mut timed = timers(contract);
    let mut rng = Rng::new(1);
    (0..500).fold(0, |count, _| {
        timed.reset();
        timed.set(0, 0, 100);
        timed.set(1, 1, 300);
        count + u32::from(timed.fire_any(&mut rng) == (1, 1))
    })
}

#[test]
fn timers_are_inverted_where_clocks_differ_enough() {
    // 300 / (1 + r) is before 100 / (1 - r) from a half on.
    for (contract, inverted) in [
        ("clock=within-0%", false),
        ("clock=within-10%", false),
        ("clock=within-49%", false),
        ("clock=within-50%", true),
        ("clock=within-60%", true),
        ("clock=free", true),
    ] {
        assert_eq!(inversions(contract) > 0, inverted, "{contract}");
    }
}

#[test]
fn time_moves_with_timers_and_is_told() {
    let mut timed = timers("clock=within-0%");
    timed.set(0, 0, 100);
    timed.ask(0, 0, 1);
    assert_eq!(timed.fire(0, 0), LATER);
    timed.fire(0, 1).unwrap();
    assert_eq!(timed.time(), Some("1.000"), "the vocabulary has one tick");
    timed.set(0, 1, 99);
    timed.fire(0, 1).unwrap();
    assert_eq!(timed.time(), Some("100.000"));
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("100.000"));
    assert_eq!(timed.fire(0, 0), Err("the timer is not set"));
    let mut timed = timers("clock=within-25%");
    timed.set(0, 0, 100);
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("80.000"), "the earliest");
    let mut free = timers("clock=free");
    free.set(0, 0, 100);
    free.ask(0, 0, 1);
    free.fire(0, 0).unwrap();
    assert_eq!(free.time(), None);
}

#[test]
fn setting_again_starts_anew_and_cancelled_timers_hold_nothing_up() {
    let mut timed = timers("clock=within-0%");
    timed.set(0, 0, 10);
    timed.set(1, 1, 30);
    assert_eq!(timed.fire(1, 1), LATER);
    timed.set(0, 0, 40);
    timed.fire(1, 1).unwrap();
    timed.set(1, 1, 20);
    assert_eq!(timed.fire(1, 1), LATER);
    timed.ask(0, 1, 0);
    timed.fire(1, 1).unwrap();
    assert_eq!(timed.time(), Some("50.000"));
}

#[test]
fn the_timers_of_a_stopped_node_are_gone() {
    let mut timed = timers("clock=within-0%");
    timed.set(0, 0, 10);
    timed.set(1, 1, 30);
    timed.step(Choice::Crash { node: 0, keep: Keep::NONE }).unwrap();
    timed.fire(1, 1).unwrap();
    timed.step(Choice::Restart { node: 0 }).unwrap();
    assert_eq!((timed.run.enabled().timers_set, timed.fire(0, 0)), (0, Err("the timer is not set")));
    timed.set(0, 0, 1);
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("31.000"));
}

#[test]
fn messages_with_a_bounded_delay_come_before_timers_that_are_later() {
    let deliver = |count| Choice::Deliver(MessageId::new(0, 1, 0, count));
    let mut timed = timers("clock=within-0%,delay=5");
    timed.ask(0, 0, REPEATS.into());
    timed.ask(0, 2, 0);
    timed.fire(0, REPEATS).unwrap();
    timed.ask(0, 2, 0);
    timed.fire(0, REPEATS).unwrap();
    assert_eq!(timed.fire(0, REPEATS), LATER, "time 6 is too late for the first message");
    timed.step(deliver(1)).unwrap();
    timed.fire(0, REPEATS).unwrap();
    assert_eq!(timed.time(), Some("6.000"));
    assert_eq!(timed.fire(0, REPEATS), LATER);
    // What cannot be delivered holds nothing up; afterwards it is due at once.
    timed.step(Choice::Clog { from: 0, to: 1 }).unwrap();
    timed.fire(0, REPEATS).unwrap();
    timed.step(Choice::Unclog { from: 0, to: 1 }).unwrap();
    assert_eq!((timed.run.enabled().timers_set, timed.fire(0, REPEATS)), (0, LATER));
    timed.step(Choice::Crash { node: 1, keep: Keep::NONE }).unwrap();
    timed.fire(0, REPEATS).unwrap();
    timed.step(Choice::Restart { node: 1 }).unwrap();
    assert_eq!(timed.fire(0, REPEATS), LATER);
    timed.step(deliver(2)).unwrap();
    timed.fire(0, REPEATS).unwrap();
}

#[test]
fn something_may_always_fire_while_a_timer_is_set() {
    for contract in ["clock=within-0%", "clock=within-10%", "clock=within-90%", "clock=free"] {
        let mut timed = timers(contract);
        let mut rng = Rng::new(7);
        timed.ask(0, 0, REPEATS.into());
        for _ in 0..2_000 {
            if rng.chance(1, 2) {
                timed.set(rng.below(3) as u8, rng.below(3) as u8, 1 + rng.below(50));
            }
            assert!(timed.run.enabled().timers_set > 0, "{contract}");
            let (node, timer) = timed.fire_any(&mut rng);
            assert!(nth_bit(timed.run.enabled().up, node.into()).is_some() && timer < 4);
        }
    }
}

#[test]
fn a_recovery_has_rounds_and_no_simulated_time() {
    let deliver = |count| Choice::Deliver(MessageId::new(0, 1, 0, count));
    let mut timed = timers("clock=within-0%,delay=5");
    timed.set(0, 0, 10);
    timed.set(1, 1, 30);
    timed.set(2, 2, 20);
    timed.ask(0, 2, 0);
    assert_eq!((timed.fire(0, 0), timed.fire(1, 1), timed.run.enabled().timers_set), (LATER, LATER, 0));
    timed.run.recover(0b011, &mut timed.report);
    timed.fire(1, 1).unwrap();
    assert_eq!(timed.time(), None);
    timed.set(1, 1, 30);
    timed.fire(1, 1).unwrap();
    timed.fire(0, 0).unwrap();
    timed.step(deliver(1)).unwrap();
    timed.reset();
    timed.set(0, 0, 10);
    timed.set(1, 1, 30);
    assert_eq!(timed.fire(1, 1), LATER, "the next execution has its time");
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("10.000"));
}

#[test]
fn a_jump_makes_the_timers_of_one_node_due_earlier_or_later() {
    let jump = |node, ticks| Choice::Jump { node, ticks };
    let mut timed = timers("clock=within-0%,jumps=50");
    timed.set(0, 0, 100);
    timed.set(1, 1, 80);
    assert_eq!(timed.fire(0, 0), LATER);
    timed.step(jump(0, 30)).unwrap();
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("70.000"));
    timed.step(jump(1, -50)).unwrap();
    timed.set(0, 0, 40);
    assert_eq!(timed.fire(1, 1), LATER);
    timed.fire(0, 0).unwrap();
    assert_eq!(timed.time(), Some("110.000"));
    timed.step(jump(1, 50)).unwrap();
    timed.fire(1, 1).unwrap();
    assert_eq!(timed.time(), Some("110.000"), "time never goes back");
    assert_eq!(timed.step(jump(1, 5)), Err("no timer is set there"));
    assert_eq!(timed.step(jump(9, 5)), Err("no timer is set there"));
    assert_eq!(timed.step(jump(1, -51)), Err("the contract does not let a clock jump so far"));
    assert_eq!(timers("clock=free").step(jump(0, 5)), Err("timers are free"));
}
