//! Snapshots are a cache: a campaign is the same with any kind or with none, and a wrong one decides nothing.

use crate::common::{executions, run};
use crate::toy::{Toy, names};
use misrule_interpose::snapshots::is_inside;
use misrule_search::{Options, Outcome, SnapshotUse};
use misrule_world::{Context, Input, Setup, Target, outside, target};
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, LazyLock};

const HAS_IMAGES: bool = misrule_interpose::IS_ACTIVE;

fn campaign(target: &Target, setup: &Setup, snapshots: SnapshotUse) -> Outcome {
    run(target, setup, &Options { snapshots, steps_max: 200, ..executions("frontier", 200) })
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

#[derive(Clone, Debug, Default)]
struct Node {
    state: u64,
    is_copy: bool,
    shared: Vec<Arc<()>>,
}

/// Nodes pass numbers on. Where one goes depends on all that its node has had.
fn gossip(quirk: Quirk) -> Target {
    let fork = move |node: &Node| match quirk {
        Quirk::ForksBadly => Some(Node { state: 0, ..node.clone() }),
        Quirk::PanicsSeldomInCopies => Some(Node { is_copy: true, ..node.clone() }),
        _ => None,
    };
    target("gossip", move |_| {
        let names = names(3, &["Even", "Odd"], &["tick"], &[]);
        let gossip = Toy::new(names, move |node, input, cx| handle(quirk, node, input, cx)).booting(|cx| {
            cx.set_timer(0);
            Ok(Node { state: cx.me().into(), ..Node::default() })
        });
        Ok((Toy { kind: |message| (message % 2) as u8, fork: Box::new(fork), ..gossip }, ()))
    })
}

#[expect(clippy::disallowed_methods, reason = "as the code of users does")]
fn handle(quirk: Quirk, node: &mut Node, input: Input<u64>, cx: &mut Context<u64>) {
    static SHARED: LazyLock<Arc<()>> = LazyLock::new(Arc::default);
    let heard = if let Input::Message { message, .. } = input { message } else { 0 };
    node.state = misrule_world::mix(node.state ^ heard ^ 1);
    match quirk {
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
