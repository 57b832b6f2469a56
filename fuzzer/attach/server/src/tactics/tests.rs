//! Tests the tactics on a stand-in for servers, in which one wait runs several nodes.

use super::TACTICS;
use misrule_world::{
    BootError, Capabilities, Choice, Cluster, Context, Enabled, Fields, Input, Messages, NodeFault, NodeId,
    Report, System, Timing, Vocabulary, Watch, target,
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

#[test]
fn the_writer_of_a_wait_has_written_in_it_and_may_get_a_fault() {
    let vocabulary =
        Vocabulary { nodes: 5, kinds: vec!["none"], timers: vec!["wait"], ..Vocabulary::default() };
    let target = target("writers", move |_| {
        Ok((Writers { vocabulary: vocabulary.clone(), due: RefCell::default() }, ()))
    })
    .with_capabilities(Capabilities { has_waits: true, ..Capabilities::IN_PROCESS });
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let mut report = Report::default();
    let writers = (0..100).map(|seed| {
        run.reset(seed, Watch::default(), &mut report);
        // The writes of an earlier wait must not count.
        run.step(WAIT, &mut report);
        run.step(WAIT, &mut report);
        let participants = TACTICS.participants(run.enabled());
        (participants.writer.unwrap(), participants.writes)
    });
    assert_eq!(writers.collect::<BTreeSet<_>>(), [(ONLY_CRASHES, 2), (ONLY_DISK_FAILS, 3)].into());
}

#[test]
fn a_failpoint_that_ends_in_a_crash_is_weakened_to_one_that_kills_and_then_stops() {
    use misrule_world::failpoint::{Failpoint, FunctionId, Then};
    let all =
        Then::ALL.map(|then| Failpoint { function: FunctionId::of("flush"), call: 1, hold: 0, then }.at(0));
    let endings = all.map(|choice| choice.ending().map(|it| it.word()));
    assert_eq!(endings, [None, Some("stop"), Some("kill"), Some("crash")]);
    let weaker = all.map(|choice| super::TACTICS.weakened(&[choice]));
    assert_eq!(weaker, [None, None, Some(vec![all[1]]), Some(vec![all[2]])]);
}

#[test]
fn a_failure_repeats_an_earlier_one_only_if_the_faults_of_that_one_are_enough() {
    use misrule_engine::bugs::{Faults, needed_faults};
    let crash = Choice::Crash { node: 0, keep: misrule_world::Keep::NONE };
    let choices = [Choice::Pause { node: 1 }, WAIT, crash, Choice::Wipe { node: 2 }];
    let faults = |words: &str| words.split_whitespace().map(|it| it.parse().unwrap()).collect::<Faults>();
    // Each word of a bug stands for a fault that it needs, with those that do as well.
    for (bug, earlier, needs, executions) in [
        ("pause", &[][..], "pause", 3),
        ("crash", &[], "crash", 4),
        ("crash|kill|stop", &[], "stop", 5),
        ("crash|kill", &["kill"], "kill", 2),
        ("crash", &["kill"], "crash", 6),
        ("pause", &["wipe"], "pause", 3),
        ("pause|wipe", &["wipe"], "pause", 3),
        ("pause wipe", &["wipe"], "pause wipe", 5),
        ("pause", &["", "cut", "pause"], "pause", 3),
        ("pause wipe", &["pause wipe"], "pause wipe", 4),
        ("wipe", &["pause wipe"], "wipe", 4),
    ] {
        let earlier: Vec<Faults> = earlier.iter().map(|it| faults(it)).collect();
        let mut count = 0;
        let mut fails = |choices: &[Choice]| {
            count += 1;
            let has = |any: &str| choices.iter().any(|choice| any.split('|').any(|it| it == choice.word()));
            bug.split(' ').all(has).then(|| choices.to_vec())
        };
        let names = misrule_world::Vocabulary::default();
        let found = needed_faults(super::TACTICS, &names, &choices, &earlier, &mut fails);
        assert_eq!((found, count), (faults(needs), executions), "{bug} after {earlier:?}");
    }
}
