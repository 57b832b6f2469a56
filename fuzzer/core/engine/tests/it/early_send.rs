//! A node with a file that acknowledges a write before it syncs, and that passes disk errors on as it starts.

use crate::common::{MODE, setup};
use misrule_engine::{CrashOptions, Execution, crash_states, execute_explicit};
use misrule_world::{
    BootError, Checker, Choice, Context, DiskOutcome, Fields, Input, Keep, Report, Run, Seen, System,
    Violation, Vocabulary, target,
};
use std::fmt::Display;

struct Store(Vocabulary);

/// The length of the file as the node started.
#[derive(Clone, Default)]
struct Recovered(u64);

impl Fields for Recovered {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("recovered", &self.0);
    }
}

impl System for Store {
    type Node = Recovered;
    type Message = ();
    type View = Recovered;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Recovered, BootError> {
        let file = cx.disk().open_or_create("log")?;
        cx.disk().sync_dir()?;
        cx.set_timer(0);
        Ok(Recovered(file.len()?))
    }

    fn handle(&self, _: &mut Recovered, _: Input<()>, cx: &mut Context<()>) {
        let file = cx.disk().open_or_create("log").expect("the disk works");
        file.write_at(0, b"x").expect("the disk works");
        cx.send(1, ());
        file.sync_all().expect("the disk works");
    }

    fn view(&self, node: &Recovered, out: &mut Recovered) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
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
    let names =
        || Vocabulary { nodes: 2, kinds: vec!["Ack"], timers: vec!["write"], ..Vocabulary::default() };
    let target = target("store", move |_| Ok((Store(names()), Survives::default()))).contract(contract);
    target.open(&setup(&target, &[], &[])).expect("a valid setup")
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
        let mut execution = Execution::default();
        execute_explicit(&mut *run, MODE, &choices[..steps], &mut execution);
        assert_eq!(execution.violation, None);
        assert_eq!(run.enabled().is_up(0), is_up);
    }
}
