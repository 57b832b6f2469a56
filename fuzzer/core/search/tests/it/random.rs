//! Campaigns on a target that is random by itself: nodes look at the order of a hash map.

#![cfg(target_os = "linux")]
#![expect(clippy::disallowed_types, reason = "what a target may do is what this is about")]

use crate::common::run;
use misrule_search::{Options, RecoveryWhen};
use misrule_world::{
    Argument, BootError, Checker, Context, Fields, Input, NodeId, Operation, Recovering, Recovers, Recovery,
    Report, Seen, System, Target, Vocabulary, target,
};
use std::collections::HashMap;
use std::fmt::Display;

struct Ordered(Vocabulary);

#[derive(Clone, Default)]
struct View {
    first: u32,
    asked: u32,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("first", &self.first);
        visit("asked", &self.asked);
    }
}

impl System for Ordered {
    type Node = View;
    type Message = ();
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, _: &mut Context<()>) -> Result<View, BootError> {
        Ok(View::default())
    }

    /// Sends as many messages as the first key of a hash map says.
    fn handle(&self, node: &mut View, input: Input<()>, cx: &mut Context<()>) {
        if let Input::Request { .. } = input {
            let keys: HashMap<u32, ()> = (0..5).map(|key| (key, ())).collect();
            node.first = keys.into_keys().next().unwrap_or_default();
            node.asked += 1;
            (0..node.first).for_each(|_| cx.send(1 - cx.me(), ()));
        }
    }

    fn view(&self, node: &View, out: &mut View) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

/// Wants all nodes to be asked in the end.
struct Asked;

impl Checker<Ordered> for Asked {
    fn reset(&mut self, _: &Seen<'_, Ordered>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Ordered>, _: &mut Report) {}
    fn recovers(&self) -> Option<&dyn Recovers<Ordered>> {
        Some(self)
    }
}

impl Recovers<Ordered> for Asked {
    fn policy(&self) -> Recovery {
        Recovery { operation: Some(0), rounds_max: 50, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Ordered>) -> bool {
        now.views.iter().all(|view| view.asked > 0)
    }

    fn waits_for(&self, _: &Recovering<'_, Ordered>, _: NodeId) -> String {
        "a request".to_owned()
    }
}

fn ordered() -> Target {
    target("ordered", |_| {
        let operations = vec![Operation::new("ask", Argument::None)];
        let vocabulary = Vocabulary { nodes: 2, kinds: vec!["Nothing"], operations, ..Vocabulary::default() };
        Ok((Ordered(vocabulary), Asked))
    })
}

/// The second campaign runs where the first one has left its keys of hash maps.
#[test]
fn campaigns_are_equal_and_recoveries_go_on_with_the_nodes() {
    let target = ordered();
    let setup = target.setup(&[], "", &[]).unwrap();
    let options = Options {
        seed: 3,
        guidance: "random".to_owned(),
        stop_after_executions: Some(100),
        stop_after_failures: 0,
        steps_max: 100,
        recovery: RecoveryWhen::Always,
        ..Options::default()
    };
    let [first, second] = [(); 2].map(|()| run(&target, &setup, &options).summary);
    assert_eq!((first.corpus_digest, first.steps), (second.corpus_digest, second.steps));
    assert_eq!((first.recovery.progressed, first.recovery.stalled), (100, 0), "{:?}", first.recovery);
}
