use super::{campaign, failure, play};
use misrule::{Actor, Actors, Context, Hidden, TargetBuilder, cluster, names};
use std::time::{Duration, Instant};

names! { enum Timer { Beat(Duration), Short(Duration), Slow } }

/// Sends a heartbeat each second. It starts a short timer for each that it gets.
#[derive(Clone, Debug)]
struct Beating {
    started: Hidden<(Instant, Duration)>,
    is_warm: bool,
    ticked: Hidden<Duration>,
}

const BEAT: Duration = Duration::from_secs(1);
const SHORT: Duration = Duration::from_millis(300);

impl Actor for Beating {
    type Message = ();
    type Timer = ();

    #[expect(clippy::disallowed_methods, reason = "the clock is under test")]
    fn start(cx: &mut Context<()>) -> Self {
        cx.after(BEAT, Timer::Beat(cx.now() + BEAT));
        cx.after(20 * BEAT, Timer::Slow);
        cx.send((cx.me() + 1) % cx.nodes(), ());
        Self { started: Hidden::new((Instant::now(), cx.now())), is_warm: false, ticked: Hidden::default() }
    }

    fn before_step(&mut self, cx: &mut Context<()>) {
        *self.ticked = cx.now();
    }

    fn receive(&mut self, _: u8, (): (), cx: &mut Context<()>) {
        cx.after(SHORT, Timer::Short(cx.now() + SHORT));
    }
}

fn beating(nodes: u8) -> TargetBuilder<Actors<Beating>> {
    cluster::<Beating>("beating", nodes).on_timer(|node, timer, cx| {
        assert_eq!(*node.ticked, cx.now());
        let (instant, time) = *node.started;
        assert!(instant.elapsed().abs_diff(cx.now().saturating_sub(time)) < SHORT, "the clocks differ");
        let (Timer::Beat(deadline) | Timer::Short(deadline)) = timer else { return node.is_warm = true };
        assert!((deadline..deadline + SHORT).contains(&cx.now()), "{timer:?} at {:?}", cx.now());
        if matches!(timer, Timer::Beat(_)) {
            cx.send((cx.me() + 1) % cx.nodes(), ());
            cx.after(BEAT, Timer::Beat(cx.now() + BEAT));
        }
    })
}

fn warming(nodes: u8) -> TargetBuilder<Actors<Beating>> {
    beating(nodes).eventually("warm", |nodes| nodes.iter().all(|node| node.is_warm))
}

#[test]
#[ignore = "slow"]
fn timers_fire_at_their_deadlines_under_every_clock_and_a_slow_one_is_awaited() {
    for clock in ["clock=free", "clock=within-20%,jumps=500", "clock=within-0%,delay=5"] {
        campaign(warming(3).snapshots().target()).contract(clock).steps(4_000).run().assert_ok();
    }
}

#[test]
fn a_short_timer_comes_first_unless_time_has_passed_before_it_was_set() {
    let target = beating(2).target();
    assert!(play(&target, "deliver 1->2 Message 1; timer 2 Beat").starts_with("Skipped"));
    let late = play(&target, "draw 2 idle-percent 90; deliver 1->2 Message 1; timer 2 Beat; timer 2 Short");
    assert!(late.ends_with("expired Short(1.2s) at 1.2s"), "{late}");
    assert!(
        play(&target, "deliver 1->2 Message 1; crash 2; restart 2; timer 2 Short").starts_with("Skipped")
    );
}

#[test]
fn a_canceled_timer_makes_way_for_the_next() {
    let cancels = |_: &mut Beating, _: Timer, cx: &mut Context<()>| {
        cx.cancel_if(|timer| matches!(timer, Timer::Beat(_)));
    };
    let target = cluster("canceling", 2).on_timer(cancels).target();
    assert!(play(&target, "deliver 1->2 Message 1; timer 2 Short; timer 2 Slow").ends_with("Slow at 20s"));
}

#[test]
#[ignore = "slow"]
fn a_protocol_that_never_falls_silent_fails_at_its_time_limit_at_every_size() {
    for nodes in [1, 3, 33, 64] {
        let failure = failure(campaign(warming(nodes).within(2 * BEAT).target()).minimize(false));
        assert!(failure.message.starts_with("still false 2s after"), "{}", failure.message);
    }
}

#[test]
fn mistakes_in_an_adapter_are_named() {
    let unhandled = failure(campaign(cluster::<Beating>("unhandled", 2).target()));
    assert!(unhandled.message.contains("needs `on_timer`"), "{}", unhandled.message);
    let prying = failure(campaign(beating(2).invariant("pries", |nodes| nodes[0].started.1 < BEAT).target()));
    assert!(prying.message.contains("lacks its `Hidden` fields"), "{}", prying.message);
}
