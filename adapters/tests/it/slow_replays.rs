//! The time of a campaign without workers also bounds the replays that classify and explain a failure.

use crate::common::Folder;
use misrule::{Actor, Campaign, Context, cluster, names};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::time::Duration;

const TICKS: u32 = 2_000;
static HAS_FAILED: AtomicBool = AtomicBool::new(false);
static REPLAYED: AtomicU32 = AtomicU32::new(0);

names! { enum Message { Unused } enum Timer { Tick } }

/// It fails after many ticks. From then on, a replay takes 20 s.
#[derive(Clone, Debug)]
struct Counter(u32);

impl Actor for Counter {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Tick);
        Self(0)
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        cx.set(Timer::Tick);
        self.0 += 1;
        if HAS_FAILED.fetch_or(self.0 == TICKS, Relaxed) {
            REPLAYED.fetch_add(1, Relaxed);
            misrule::world::outside(|| misrule_host::clock::pause(Duration::from_millis(10)));
        }
    }

    fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}
}

#[test]
#[ignore = "slow"]
fn a_failure_is_reported_without_a_whole_replay() {
    let target = cluster::<Counter>("slow-replays", 1)
        .invariant("small", |nodes| nodes.iter().all(|node| node.0 < TICKS));
    let folder = Folder::new("slow-replays");
    let campaign = Campaign::new(target.target()).regressions(folder.path()).contract("no-crash");
    let result = campaign.seed(1).time(Duration::from_secs(3)).run();
    assert_eq!(result.failures().len(), 1);
    assert!((1..TICKS).contains(&REPLAYED.load(Relaxed)), "{REPLAYED:?}");
}
