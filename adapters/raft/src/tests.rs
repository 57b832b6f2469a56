//! A twin of the target that is not deterministic: now and then a tick of the clock counts twice, by a number
//! that goes on from one execution to the next.

use crate::message::Wire;
use crate::node::Node;
use crate::raft;
use crate::system::Raft;
use crate::view::View;
use misrule_engine::check;
use misrule_world::{
    BootError, Checker, Context, FaultProfile, Input, Report, Seen, System, Target, Vocabulary, target,
};
use std::sync::atomic::{AtomicU32, Ordering};

static INPUTS: AtomicU32 = AtomicU32::new(0);

struct Twin {
    raft: Raft,
    is_random: bool,
}

impl System for Twin {
    type Node = Node;
    type Message = Wire;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        self.raft.vocabulary()
    }

    fn boot(&self, cx: &mut Context<Wire>) -> Result<Node, BootError> {
        self.raft.boot(cx)
    }

    fn handle(&self, node: &mut Node, input: Input<Wire>, cx: &mut Context<Wire>) {
        let is_twice = INPUTS.fetch_add(1, Ordering::Relaxed).is_multiple_of(7);
        if matches!(input, Input::Timer(_)) && self.is_random && is_twice {
            node.tick();
        }
        self.raft.handle(node, input, cx);
    }

    fn view(&self, node: &Node, out: &mut View) {
        self.raft.view(node, out);
    }

    fn kind(&self, message: &Wire) -> u8 {
        self.raft.kind(message)
    }
}

struct Blind;

impl Checker<Twin> for Blind {
    fn reset(&mut self, _: &Seen<'_, Twin>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Twin>, _: &mut Report) {}
}

fn twin(is_random: bool) -> Target {
    target("twin", move |setup| Ok((Twin { raft: Raft::new(setup)?, is_random }, Blind)))
}

#[test]
#[ignore = "slow"]
fn a_twin_that_is_not_deterministic_is_caught() {
    let setup = raft().setup(&[], "", &[]).unwrap();
    for is_random in [false, true] {
        let twin = twin(is_random);
        let (mut one, mut other) = (twin.open(&setup).unwrap(), twin.open(&setup).unwrap());
        let found = check(one.as_mut(), other.as_mut(), 1, 20, 500, FaultProfile::Default);
        assert_eq!(found.is_err(), is_random, "{found:?}");
    }
}
