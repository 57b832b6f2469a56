//! A crash inside a step hides that step from invariants. It must not make a sound system fail.

use misrule::{Actor, Campaign, Context, Target, cluster, names};

names! { enum Message { Count(u32) } enum Timer { Tick } }

/// The first node counts, and tells the second. A sound one syncs before it sends.
#[derive(Clone, Debug)]
struct Counter<const IS_SOUND: bool> {
    count: u32,
}

impl<const IS_SOUND: bool> Actor for Counter<IS_SOUND> {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        let mut count = 0;
        cx.disk().read(|record| count += u32::from(record == b"tick")).expect("the disk works");
        if cx.me() == 0 {
            cx.set(Timer::Tick);
        }
        Self { count }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        self.count += 1;
        cx.disk().append(b"tick").expect("the disk works");
        if IS_SOUND {
            cx.disk().sync().expect("the disk works");
        }
        cx.send(1, Message::Count(self.count));
        cx.disk().append(b"sent").expect("the disk works");
        cx.disk().sync().expect("the disk works");
        cx.set(Timer::Tick);
    }

    fn receive(&mut self, _: u8, Message::Count(count): Message, _: &mut Context<Message>) {
        self.count = count;
    }
}

fn pair<const IS_SOUND: bool>() -> Target {
    cluster::<Counter<IS_SOUND>>("pair", 2)
        .invariant("backup-follows", |nodes| nodes[1].count <= nodes[0].count)
        .target()
}

fn failures(target: Target, contract: &str) -> usize {
    Campaign::new(target).contract(contract).seed(1).steps(30_000).minimize(false).run().failures().len()
}

#[test]
fn only_a_send_before_the_sync_is_a_failure() {
    assert_eq!(failures(pair::<true>(), "explicit-sync"), 0);
    assert_eq!(failures(pair::<false>(), "explicit-sync"), 1);
}

#[test]
fn atomic_steps_are_never_cut_short() {
    assert_eq!(failures(pair::<false>().atomic_steps(), "fsync-keeps"), 0);
}

#[test]
fn a_node_that_gives_up_on_its_disk_restarts_only_if_the_contract_has_crashes() {
    assert_eq!(failures(pair::<false>(), "fsync-keeps,no-crash"), 0);
}

/// The same, but it sends after `SENDS_AFTER` of its two disk operations, a write and a sync.
#[derive(Clone, Debug)]
struct Eager<const SENDS_AFTER: u8> {
    count: u32,
}

impl<const SENDS_AFTER: u8> Actor for Eager<SENDS_AFTER> {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        Self { count: Counter::<true>::start(cx).count }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        self.count += 1;
        for done in 0..3 {
            if done == SENDS_AFTER {
                cx.send(1, Message::Count(self.count));
            }
            match done {
                0 => cx.disk().append(b"tick").expect("the disk works"),
                1 => cx.disk().sync().expect("the disk works"),
                _ => cx.set(Timer::Tick),
            }
        }
    }

    fn receive(&mut self, _: u8, Message::Count(count): Message, _: &mut Context<Message>) {
        self.count = count;
    }
}

fn eager<const SENDS_AFTER: u8>() -> Target {
    cluster::<Eager<SENDS_AFTER>>("eager", 2)
        .invariant("backup-follows", |nodes| nodes[1].count <= nodes[0].count)
        .target()
}

#[test]
#[ignore = "slow"]
fn a_crash_falls_between_a_send_and_whatever_makes_its_write_durable() {
    for (disk, expected) in [("immediate", [1, 0, 0]), ("explicit-sync", [1, 1, 0]), ("posix-min", [1, 1, 0])]
    {
        let found = [eager::<0>(), eager::<1>(), eager::<2>()].map(|target| failures(target, disk));
        assert_eq!(found, expected, "{disk}");
    }
}
