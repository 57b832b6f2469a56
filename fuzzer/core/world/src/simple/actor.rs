//! A system made of one type of node.

use super::builder::{TargetBuilder, system};
use super::debug_fields;
use super::enums::{Kinds, Timers};
use crate::context::Context;
use crate::observe::Datum;
use crate::system::{BootError, Input, System};
use crate::target::Control;
use crate::vocabulary::Vocabulary;
use misrule_models::{Fields, NodeId};
use std::any::type_name;
use std::fmt::{Debug, Display};
use std::marker::PhantomData;
use std::ops::Deref;

/// One node of a protocol: it reacts to messages and timers. [`cluster`] makes a target of it.
///
/// misrule clones the node after each of its steps, for invariants and reports. Implement [`System`] instead
/// if the node cannot be cloned, or if you need clients, settings, random draws, local steps or a model.
pub trait Actor: Clone + Debug + 'static {
    /// What nodes send: an enum from [`names!`](crate::names!).
    type Message: Kinds + Clone + Debug;
    /// The node's timers: an enum from [`names!`](crate::names!), or `()` for none.
    type Timer: Timers;

    /// Starts node [`cx.me()`](Context::me), at first and after each crash. Only what it has synced to
    /// [`cx.disk()`](Context::disk) survives a crash.
    fn start(cx: &mut Context<Self::Message>) -> Self;

    /// Handles a message.
    fn receive(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<Self::Message>);

    /// Handles a timer that the node has [set](Context::set). To repeat the timer, set it again.
    ///
    /// # Panics
    /// The default implementation panics, so only a node without timers may leave this method out.
    fn timeout(&mut self, _timer: Self::Timer, _cx: &mut Context<Self::Message>) {
        panic!("`{}` sets a timer, but does not implement `timeout`", type_name::<Self>());
    }

    /// The state as reports show it. By default, these are the fields of its `Debug` text, nested ones too.
    /// To show fewer, call `field("term", &self.term)` for each, or
    /// `field("vote", &format_args!("{:?}", self.vote))`.
    fn show(&self, field: &mut dyn FnMut(&str, &dyn Display)) {
        debug_fields::visit(&format!("{self:?}"), type_name::<Self>(), field);
    }
}

/// Starts a target of `nodes` nodes of the type `A`. Add invariants, then call
/// [`target`](TargetBuilder::target).
///
/// Nodes have the numbers `0..nodes` in code; reports call them `n1`, `n2` and so on. They may crash and
/// restart. The network delays messages, and loses those sent across a partition or onto a full link.
/// [`Target::contract`](crate::Target::contract) allows more faults, or fewer.
///
/// # Panics
/// Unless there are 1 to 64 nodes, and `name` is one word.
#[track_caller]
pub fn cluster<A: Actor>(name: &'static str, nodes: NodeId) -> TargetBuilder<Actors<A>> {
    assert!((1..=64).contains(&nodes), "a cluster has 1 to 64 nodes, not {nodes}");
    let vocabulary = Vocabulary::of::<A::Message, A::Timer>(nodes);
    system(name, move |_| Actors { vocabulary: vocabulary.clone(), node: PhantomData })
        .controls(&[Control::Disk])
}

/// The [`System`] that [`cluster`] makes.
#[derive(Debug)]
pub struct Actors<A> {
    vocabulary: Vocabulary,
    node: PhantomData<A>,
}

/// A copy of an [`Actor`] after its last step. It dereferences to the node.
#[derive(Clone, Debug)]
pub struct ActorView<A>(Option<A>);

impl<A> Default for ActorView<A> {
    fn default() -> Self {
        Self(None)
    }
}

impl<A> Deref for ActorView<A> {
    type Target = A;

    fn deref(&self) -> &A {
        self.0.as_ref().expect("checkers run only after every node has started")
    }
}

impl<A: Actor> Fields for ActorView<A> {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        if let Some(node) = &self.0 {
            node.show(visit);
        }
    }
}

impl<A: Actor> System for Actors<A> {
    type Node = A;
    type Message = A::Message;
    type View = ActorView<A>;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<A::Message>) -> Result<A, BootError> {
        Ok(A::start(cx))
    }

    fn handle(&self, node: &mut A, input: Input<A::Message>, cx: &mut Context<A::Message>) {
        if let Input::Message { from, message } = input {
            node.receive(from, message, cx);
        } else {
            let timer =
                input.timer().expect("an `Actor` has no local steps, and sets timers only with `set`");
            node.timeout(timer, cx);
        }
    }

    fn view(&self, node: &A, out: &mut ActorView<A>) {
        match &mut out.0 {
            Some(copy) => copy.clone_from(node),
            None => out.0 = Some(node.clone()),
        }
    }

    fn view_datum(&self, view: &ActorView<A>) -> Datum {
        Datum::fields(&debug_fields::Tagged(view))
    }

    fn kind(&self, message: &A::Message) -> u8 {
        message.number()
    }
}
