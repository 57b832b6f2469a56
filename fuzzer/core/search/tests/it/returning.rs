//! Snapshots are a cache: a campaign is the same with any kind or with none, and a wrong one decides nothing.

use crate::common::run;
use misrule_interpose::snapshots::is_inside;
use misrule_search::{Options, Outcome, SnapshotUse};
use misrule_world::{BootError, Context, Fields, Input, Setup, System, Target, Vocabulary, outside, target};
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, LazyLock};

const HAS_IMAGES: bool = misrule_interpose::IS_ACTIVE;

fn campaign(target: &Target, setup: &Setup, snapshots: SnapshotUse) -> Outcome {
    let guidance = "frontier".to_owned();
    let stop_after_executions = Some(200);
    run(
        target,
        setup,
        &Options { guidance, snapshots, stop_after_executions, steps_max: 200, ..Options::default() },
    )
}

/// All that a campaign's report says, but for its snapshots.
fn results(outcome: &Outcome) -> String {
    let mut summary =
        misrule_search::Summary { snapshots: <_>::default(), samples: Vec::new(), ..outcome.summary.clone() };
    // Goals are listed in the order in which a world meets them.
    summary.tally.sometimes.sort_unstable();
    format!("{summary:?} {}", outcome.failures.len())
}

#[test]
#[ignore = "slow"]
fn a_campaign_is_the_same_with_and_without_snapshots() {
    for (target, settings, lens, has_forks) in [
        (misrule_kv::kv(), &[][..], "predicates@model", true),
        (misrule_omnipaxos::omnipaxos(), &[("trim", "off")], "predicates@model", false),
        (gossip(Quirk::Random), &[], "shape", false),
    ] {
        let setup = target.setup(settings, "fifo", &[lens, "goals"]).unwrap();
        let [on, off, compared] = SnapshotUse::ALL.map(|(snapshots, _)| campaign(&target, &setup, snapshots));
        assert_eq!(results(&on), results(&off), "{}", target.name);
        assert_eq!(results(&on), results(&compared), "{}", target.name);
        assert_eq!(off.summary.snapshots.branches, 0);
        let [on, compared] = [on, compared].map(|outcome| outcome.summary.snapshots);
        let works = has_forks || HAS_IMAGES;
        assert_eq!(
            (on.branches > 100, on.off.is_none(), on.bytes_max > 0),
            (works, works, works && !has_forks),
            "{on:?}"
        );
        assert!(!works || (1..on.branches / 10).contains(&on.compared), "{on:?}");
        assert_eq!((compared.compared, compared.has_differed), (on.branches, false));
    }
}

#[test]
fn what_goes_wrong_in_a_snapshot_turns_them_off_and_is_no_failure() {
    let sound = gossip(Quirk::None);
    let setup = sound.setup(&[], "", &["shape"]).unwrap();
    let expected = campaign(&sound, &setup, SnapshotUse::Off).summary.corpus_digest;
    for (quirk, cause) in [
        (Quirk::ForksBadly, "its `fork`, `save` or `load` loses state"),
        (Quirk::PanicsInImages, "it keeps state outside its heap"),
        (Quirk::AbortsInImages, "keeps crashing"),
        (Quirk::StartsThread, "starts a thread"),
    ] {
        let outcome = campaign(&gossip(quirk), &setup, SnapshotUse::Compared);
        let cause = if HAS_IMAGES || quirk == Quirk::ForksBadly { cause } else { "needs Linux" };
        assert!(
            outcome.summary.snapshots.off.as_ref().is_some_and(|off| off.contains(cause)),
            "{:?}",
            outcome.summary.snapshots
        );
        assert_eq!((outcome.failures.len(), outcome.summary.corpus_digest), (0, expected), "{quirk:?}");
    }
}

#[test]
fn a_failure_outside_the_sample_is_replayed_too() {
    let target = gossip(Quirk::PanicsSeldomInCopies);
    let outcome = campaign(&target, &target.setup(&[], "", &["shape"]).unwrap(), SnapshotUse::On);
    let snapshots = outcome.summary.snapshots;
    assert!(outcome.failures.is_empty() && snapshots.has_differed && snapshots.branches > 1, "{snapshots:?}");
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quirk {
    None,
    /// It goes by a random hasher and the clock, and counts references to a static.
    Random,
    ForksBadly,
    PanicsSeldomInCopies,
    PanicsInImages,
    AbortsInImages,
    StartsThread,
}

/// Nodes pass numbers on. Where one goes depends on all that its node has had.
struct Gossip(Vocabulary, Quirk);

#[derive(Clone)]
struct Node {
    state: u64,
    is_copy: bool,
    shared: Vec<Arc<()>>,
}

#[derive(Clone, Default)]
struct Blank;

impl Fields for Blank {
    fn fields(&self, _: &mut dyn FnMut(&str, &dyn std::fmt::Display)) {}
}

fn gossip(quirk: Quirk) -> Target {
    target("gossip", move |_| {
        let vocabulary = Vocabulary {
            nodes: 3,
            kinds: vec!["Even", "Odd"],
            timers: vec!["tick"],
            ..Vocabulary::default()
        };
        Ok((Gossip(vocabulary, quirk), ()))
    })
}

impl System for Gossip {
    type Message = u64;
    type Node = Node;
    type View = Blank;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<u64>) -> Result<Node, BootError> {
        cx.set_timer(0);
        Ok(Node { state: cx.me().into(), is_copy: false, shared: Vec::new() })
    }

    #[expect(clippy::disallowed_methods, reason = "as the code of users does")]
    fn handle(&self, node: &mut Node, input: Input<u64>, cx: &mut Context<u64>) {
        static SHARED: LazyLock<Arc<()>> = LazyLock::new(Arc::default);
        let heard = if let Input::Message { message, .. } = input { message } else { 0 };
        node.state = misrule_world::mix(node.state ^ heard ^ 1);
        match self.1 {
            Quirk::Random if HAS_IMAGES => {
                node.state = RandomState::new().hash_one((node.state, std::time::Instant::now()));
                node.shared = vec![Arc::clone(&SHARED); node.state as usize % 9];
            }
            Quirk::PanicsSeldomInCopies => assert!(!node.is_copy || !node.state.is_multiple_of(1_500)),
            Quirk::PanicsInImages => assert!(!is_inside()),
            Quirk::AbortsInImages if is_inside() => std::process::abort(),
            Quirk::StartsThread if is_inside() => {
                outside(|| std::thread::spawn(|| ()).join().expect("it does nothing"));
            }
            _ => {}
        }
        cx.set_timer(0);
        cx.send((cx.me() + 1 + (node.state >> 8) as u8 % 2) % 3, node.state);
    }

    fn kind(&self, message: &u64) -> u8 {
        (message % 2) as u8
    }

    fn view(&self, _: &Node, _: &mut Blank) {}

    fn fork(&self, node: &Node) -> Option<Node> {
        match self.1 {
            Quirk::ForksBadly => Some(Node { state: 0, ..node.clone() }),
            Quirk::PanicsSeldomInCopies => Some(Node { is_copy: true, ..node.clone() }),
            _ => None,
        }
    }
}
