//! A node with a file that acknowledges a write before it syncs, and that passes disk errors on as it starts.

use crate::common::{executed, open};
use crate::toy::{Toy, names};
use misrule_engine::{CrashOptions, crash_states};
use misrule_world::{
    BootError, Checker, Choice, Context, DiskOutcome, Input, Keep, Report, Run, Seen, Violation, target,
};

/// A node's state is the length of its file as it started.
type Store = Toy<u64>;

fn boot(cx: &mut Context<()>) -> Result<u64, BootError> {
    let file = cx.disk().open_or_create("log")?;
    cx.disk().sync_dir()?;
    cx.set_timer(0);
    Ok(file.len()?)
}

fn handle(_: &mut u64, _: Input<()>, cx: &mut Context<()>) {
    let file = cx.disk().open_or_create("log").expect("the disk works");
    file.write_at(0, b"x").expect("the disk works");
    cx.send(1, ());
    file.sync_all().expect("the disk works");
}

#[derive(Default)]
struct Survives {
    is_acknowledged: bool,
}

impl Checker<Store> for Survives {
    fn reset(&mut self, _: &Seen<'_, Store>, _: &mut Report) {
        self.is_acknowledged = false;
    }

    fn after(&mut self, seen: &Seen<'_, Store>, report: &mut Report) {
        self.is_acknowledged |= !report.sent.is_empty();
        if self.is_acknowledged && seen.choice == RESTART && seen.views[0].0 == 0 {
            report.violation = Some(Violation::new("store", "write-survives", "the write is lost"));
        }
    }
}

const RESTART: Choice = Choice::Restart { node: 0 };

fn store(contract: &str) -> Box<dyn Run> {
    let store = || Toy::new(names(2, &["Ack"], &["write"], &[]), handle).booting(boot);
    open(&target("store", move |_| Ok((store(), Survives::default()))), &[], contract)
}

#[test]
fn crash_states_has_the_crash_between_a_send_and_its_sync() {
    let workload = [Choice::Timer { node: 0, timer: 0 }];
    let mut run = store("explicit-sync");
    let report = crash_states(&mut *run, 1, &workload, CrashOptions::default(), &mut |_| true).unwrap();
    assert_eq!(report.counts.failing, 1);
    assert!(matches!(report.broken[0].choices[0], Choice::CrashAt { keep: Keep::SENT, .. }));
}

#[test]
fn a_start_that_returns_an_injected_error_is_a_crash() {
    let mut run = store("fsync-keeps");
    let fault = Choice::Disk { node: 0, outcome: DiskOutcome::SyncFails, at: 1 };
    let choices = [Choice::Crash { node: 0, keep: Keep::NONE }, fault, RESTART, RESTART];
    for (steps, is_up) in [(3, false), (4, true)] {
        assert_eq!(executed(&mut *run, &choices[..steps]).violation, None);
        assert_eq!(run.enabled().is_up(0), is_up);
    }
}
