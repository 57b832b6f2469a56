//! A coverage corpus whose replay takes longer than the campaign has.

use super::Sandbox;
use crate::{Actor, Context, cluster, names};
use std::time::Duration;

names! { enum Message { Unused } enum Timer { Tick } }

#[derive(Clone, Debug, Default)]
struct Sleeper {
    ticks: u32,
}

impl Actor for Sleeper {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Tick);
        Self::default()
    }

    #[expect(clippy::disallowed_methods, reason = "the test is about real time")]
    fn timeout(&mut self, timer: Timer, cx: &mut Context<Message>) {
        misrule_world::outside(|| std::thread::sleep(Duration::from_millis(1)));
        self.ticks += 1;
        cx.set(timer);
    }

    fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}
}

#[test]
#[ignore = "slow"]
fn the_replay_leaves_half_of_the_time_to_the_search() {
    let sandbox = Sandbox::new();
    // These sleep for at least 11 seconds.
    for ticks in 1..=150 {
        let steps = "timer 1 Tick\n".repeat(ticks);
        sandbox.write(
            &format!("seeds/{ticks}.schedule"),
            &format!("misrule schedule 2\ntarget sleeper 0.0.0\ncontract fifo\nseed 1\nexpect pass\n{steps}"),
        );
    }
    let target = cluster::<Sleeper>("sleeper", 1).cover("ticks", |node| node.ticks).target().steps_max(150);
    let ran = sandbox.run_with(&[target], "fuzz --strategy frontier --corpus seeds --time 8s --faults none");
    assert!(ran.err.contains("of the 150 schedules of the coverage corpus"), "{ran:?}");
    assert_ne!(ran.last("executions"), "0");
}
