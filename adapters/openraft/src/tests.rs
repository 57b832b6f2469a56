//! A twin of the target that is not deterministic: its library draws random numbers from where the process
//! is, as with a runtime whose generator is not seeded. `check` must see that.

use crate::message::Wire;
use crate::node::Node;
use crate::openraft;
use crate::system::Openraft;
use crate::view::View;
use misrule_engine::check;
use misrule_testing::{Also, Drive, Driver};
use misrule_world::{
    BootError, Checker, Choice, Context, DiskOutcome, FaultProfile, Input, NO_CLIENT, Report, Seen, System,
    Target, Violation, Vocabulary, target,
};
use std::sync::atomic::{AtomicU64, Ordering};

/// Starts of nodes in this process.
static STARTS: AtomicU64 = AtomicU64::new(0);

struct Twin {
    inner: Openraft,
    is_seeded: bool,
}

impl System for Twin {
    type Node = Node;
    type Message = Wire;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        self.inner.vocabulary()
    }

    fn boot(&self, cx: &mut Context<Wire>) -> Result<Node, BootError> {
        let starts = STARTS.fetch_add(1, Ordering::Relaxed);
        self.inner.start(cx, if self.is_seeded { 7 } else { starts })
    }

    fn handle(&self, node: &mut Node, input: Input<Wire>, cx: &mut Context<Wire>) {
        self.inner.handle(node, input, cx);
    }

    fn view(&self, node: &Node, out: &mut View) {
        self.inner.view(node, out);
    }

    fn kind(&self, message: &Wire) -> u8 {
        self.inner.kind(message)
    }
}

struct Silent;

impl Checker<Twin> for Silent {
    fn reset(&mut self, _: &Seen<'_, Twin>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Twin>, _: &mut Report) {}
}

fn twin(is_seeded: bool) -> Target {
    target("twin", move |setup| Ok((Twin { inner: Openraft::new(setup)?, is_seeded }, Silent)))
}

#[test]
#[ignore = "slow"]
fn a_runtime_without_a_seed_is_told_from_one_with() {
    let setup = openraft().setup(&[], "", &[]).unwrap();
    for is_seeded in [true, false] {
        let twin = twin(is_seeded);
        let mut one = twin.open(&setup).unwrap();
        let mut other = twin.open(&setup).unwrap();
        let checked = check(one.as_mut(), other.as_mut(), 1, 50, 300, FaultProfile::Heavy);
        assert_eq!(checked.is_ok(), is_seeded, "{checked:?}");
    }
}

/// The operator's request for a snapshot.
const SNAPSHOT: u8 = 3;

/// Fails where a node goes on after its disk has refused an operation.
struct Stops;

impl Checker<Openraft> for Stops {
    fn reset(&mut self, _: &Seen<'_, Openraft>, _: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Openraft>, report: &mut Report) {
        let Some(node) = seen.node.filter(|node| seen.up >> node & 1 != 0 && !seen.died) else { return };
        let view = &seen.views[usize::from(node)];
        if view.image().disk_failed && view.stopped.is_none() {
            report.violation = Some(Violation::new("test", "stops", format!("n{} goes on", node + 1)));
        }
    }
}

/// Whatever it was that the disk refused, the library hears of it, and gives up.
#[test]
#[ignore = "slow"]
fn nightly_no_error_of_the_disk_is_lost() {
    let target = target("twin", |setup| Ok((Openraft::new(setup)?, Stops)));
    let refuse: Also = |node, rng| match rng.below(5) {
        0 => Choice::Disk { node, outcome: DiskOutcome::SyncFails, at: 1 },
        1 => Choice::Disk { node, outcome: DiskOutcome::WriteError, at: 1 },
        // Clients seldom leave the disk to a snapshot.
        _ => Choice::Request { node, operation: SNAPSHOT, client: NO_CLIENT, argument: 0 },
    };
    for flush in ["now", "late"] {
        let contract = "reorder,fsyncgate,media=write-error,media-budget=255";
        let setup = openraft().setup(&[("flush", flush)], contract, &[]).unwrap();
        let mut run = target.open(&setup).unwrap();
        let drive = Drive { steps: 60_000, length: 2_000, also: Some(refuse), ..Drive::default() };
        assert_eq!(Driver::default().drive(&mut *run, drive).violation, None, "{flush}");
    }
}
