//! Campaigns on a target that is random by itself: nodes look at the order of a hash map.

#![cfg(target_os = "linux")]
#![expect(clippy::disallowed_types, reason = "what a target may do is what this is about")]

use crate::common::{executions, run};
use crate::toy::{Liveness, Toy, names};
use misrule_search::{Options, RecoveryWhen};
use misrule_world::{Context, Input, NodeId, Recovering, Recovers, Recovery, target};
use std::collections::HashMap;

/// A node counts its requests.
type Ordered = Toy<u32>;

/// Sends as many messages as the first key of a hash map says.
fn handle(asked: &mut u32, input: Input<()>, cx: &mut Context<()>) {
    if let Input::Request { .. } = input {
        let keys: HashMap<u32, u32> = (0..5).map(|key| (key, key)).collect();
        *asked += 1;
        (0..keys.into_keys().next().unwrap_or_default()).for_each(|_| cx.send(1 - cx.me(), ()));
    }
}

/// Wants all nodes to be asked in the end.
struct Asked;

impl Recovers<Ordered> for Asked {
    fn policy(&self) -> Recovery {
        Recovery { operation: Some(0), rounds_max: 50, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Ordered>) -> bool {
        now.views.iter().all(|view| view.0 > 0)
    }

    fn waits_for(&self, _: &Recovering<'_, Ordered>, _: NodeId) -> String {
        "a request".to_owned()
    }
}

/// The second campaign runs where the first one has left its keys of hash maps.
#[test]
fn campaigns_are_equal_and_recoveries_go_on_with_the_nodes() {
    let ordered = || Toy::new(names(2, &["Nothing"], &[], &["ask"]), handle);
    let target = target("ordered", move |_| Ok((ordered(), Liveness(Some(Asked)))));
    let setup = target.setup(&[], "", &[]).unwrap();
    let options = Options {
        seed: 3,
        stop_after_failures: 0,
        steps_max: 100,
        recovery: RecoveryWhen::Always,
        ..executions("random", 100)
    };
    let [first, second] = [(); 2].map(|()| run(&target, &setup, &options).summary);
    assert_eq!((first.corpus_digest, first.steps), (second.corpus_digest, second.steps));
    assert_eq!((first.recovery.progressed, first.recovery.stalled), (100, 0), "{:?}", first.recovery);
}
