//! Tests the driver on a stand-in for servers, in which one wait runs several nodes.

use super::Driver;
use crate::recipe::Recipe;
use crate::sampler::DiskStats;
use crate::step::Event;
use misrule_world::{
    BootError, Checker, Choice, Cluster, Context, Contract, Enabled, FaultProfile, Fields, Input, Messages,
    NodeFault, NodeId, Report, Run, Seen, System, Timing, Vocabulary, Watch, World,
};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::Display;

const WAIT: Choice = Choice::Timer { node: 0, timer: 0 };
const ONLY_CRASHES: NodeId = 2;
const ONLY_DISK_FAILS: NodeId = 3;
/// Like a client on a machine that never fails.
const SPARED: NodeId = 4;

/// In a wait, those three nodes write, each as often as its number says. The nodes 0 and 1 do not write.
struct Writers {
    vocabulary: Vocabulary,
    due: RefCell<Vec<NodeId>>,
}

#[derive(Clone, Default)]
struct NoView;

impl Fields for NoView {
    fn fields(&self, _: &mut dyn FnMut(&str, &dyn Display)) {}
}

impl System for Writers {
    type Node = ();
    type Message = ();
    type View = NoView;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<(), BootError> {
        cx.set_timer(0);
        let mut cluster = Cluster { digest: cx.seed(), ..Cluster::default() };
        for (fault, node) in [(NodeFault::Crash, ONLY_DISK_FAILS), (NodeFault::Disk, ONLY_CRASHES)] {
            cluster.exclusions.exclude_fault(fault, node);
            cluster.exclusions.exclude_fault(fault, SPARED);
        }
        cx.tell_timing(Timing { cluster: Some(cluster), ..Timing::default() });
        Ok(())
    }

    fn handle(&self, (): &mut (), _: Input<()>, cx: &mut Context<()>) {
        cx.set_timer(0);
        if cx.me() == 0 {
            self.due.replace(vec![2, 3, 4, 2, 3, 4, 3, 4, 4]);
        } else {
            cx.disk().append(b"x").unwrap();
        }
    }

    fn inner_choice(&self, _: &Enabled, _: &Messages<'_, ()>) -> Option<Choice> {
        self.due.borrow_mut().pop().map(|node| Choice::Timer { node, timer: 0 })
    }

    fn view(&self, (): &(), _: &mut NoView) {}

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

struct Unchecked;

impl Checker<Writers> for Unchecked {
    fn reset(&mut self, _: &Seen<'_, Writers>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Writers>, _: &mut Report) {}
}

#[test]
fn a_wait_is_interrupted_inside_the_writes_of_a_node_by_a_fault_that_its_role_allows() {
    let vocabulary =
        Vocabulary { nodes: 5, kinds: vec!["none"], timers: vec!["wait"], ..Vocabulary::default() };
    let contract = Contract::default().overridden("media=no-space").unwrap();
    let mut run = World::new(Writers { vocabulary, due: RefCell::default() }, Unchecked, contract);
    let mut report = Report::default();
    let faults = (0..300).map(|seed| {
        run.reset(seed, Watch::default(), &mut report);
        run.step(WAIT, &mut report);
        // The writes of an earlier wait must not count.
        let before = run.enabled().clone();
        run.step(WAIT, &mut report);
        let mut driver = Driver::new(FaultProfile::Default);
        driver.begin(&Recipe::root(seed, DiskStats::default()), &before);
        driver.interrupt(Event::of(run.enabled()).unwrap(), &before);
        assert_eq!(driver.script[1], WAIT);
        match driver.script[0] {
            Choice::CrashAt { node: ONLY_CRASHES, at, .. } => ("crash", at),
            Choice::Disk { node: ONLY_DISK_FAILS, at, .. } => ("disk", at),
            other => panic!("{other:?}"),
        }
    });
    let all = [("crash", 0), ("crash", 1), ("crash", 2), ("disk", 1), ("disk", 2), ("disk", 3)];
    assert_eq!(faults.collect::<BTreeSet<_>>(), all.into());
}
