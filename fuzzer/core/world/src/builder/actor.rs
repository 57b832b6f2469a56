//! A system made of one type of node.

use super::debug_fields;
use super::enums::{Kinds, Timers};
use super::target_builder::{TargetBuilder, system};
use crate::adapter::actor_state::{ActorOptions, Notice};
use crate::adapter::context::Context;
use crate::adapter::observe::Datum;
use crate::adapter::system::{BootError, Input, System};
use crate::schedule::vocabulary::Vocabulary;
use crate::state::capabilities::Capabilities;
use crate::target::Control;
use misrule_models::{Fields, NodeId};
use std::any::{Any, type_name};
use std::fmt::{self, Debug, Display};
use std::ops::Deref;
use std::sync::Arc;

/// One node of a protocol: it reacts to messages and timers. [`cluster`] makes a target of it.
///
/// misrule clones the node after each of its steps, for properties and reports. Put state that is large or
/// not `Clone` into a [`Hidden`](crate::Hidden) field. The [builder](TargetBuilder) adds requests, timers
/// with delays, connections and membership. Implement [`System`] instead if you need clients that wait for
/// answers, or local steps.
pub trait Actor: Clone + Debug + 'static {
    /// What nodes send: a type from [`names!`](crate::names!).
    type Message: Kinds + Clone + Debug;
    /// The node's timers without a delay: an enum from [`names!`](crate::names!), or `()` for none.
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

    /// Runs before each input. Advance the clock of a crate that keeps its own here.
    fn before_step(&mut self, _cx: &mut Context<Self::Message>) {}

    /// Runs after the start and after each input. Drain the outputs of a sans-IO state machine here, and
    /// copy what properties need out of [`Hidden`](crate::Hidden) fields.
    fn after_step(&mut self, _cx: &mut Context<Self::Message>) {}

    /// The state as reports show it. By default, these are the fields of its `Debug` text, nested ones too.
    /// To show fewer, call `field("term", &self.term)` for each, or
    /// `field("vote", &format_args!("{:?}", self.vote))`.
    fn show(&self, field: &mut dyn FnMut(&str, &dyn Display)) {
        debug_fields::visit_debug(self, field);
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
    let mut builder = system(name, move |setup| Actors {
        vocabulary: vocabulary.clone(),
        options: ActorOptions { settings: Arc::new(setup.settings.clone()), ..ActorOptions::default() },
        requests: Vec::new(),
        on_timer: None,
        on_disconnect: None,
        on_reconnect: None,
    });
    builder.nodes = nodes;
    // A node may have a random generator of its own, which only the seed can change.
    let capabilities = Capabilities { has_own_randomness: true, ..Capabilities::IN_PROCESS };
    builder.with_target(move |target| target.controls(&[Control::Disk]).with_capabilities(capabilities))
}

/// A closure that hands a `T` to a node. The bound is on the method, because [`Actors`] has none.
pub(super) trait Handler<A, T: ?Sized>: Send + Sync {
    fn call(&self, node: &mut A, input: &T, cx: &mut Context<A::Message>)
    where
        A: Actor;
}

pub(super) fn handler<A: Actor, T: ?Sized>(
    closure: impl Fn(&mut A, &T, &mut Context<A::Message>) + Send + Sync + 'static,
) -> Arc<dyn Handler<A, T>> {
    Arc::new(closure)
}

impl<A: Actor, T: ?Sized, F: Fn(&mut A, &T, &mut Context<A::Message>) + Send + Sync> Handler<A, T> for F {
    fn call(&self, node: &mut A, input: &T, cx: &mut Context<A::Message>) {
        self(node, input, cx);
    }
}

/// What an operation of the vocabulary does.
#[derive(Clone)]
pub(super) enum Request<A> {
    Typed(Arc<dyn Handler<A, u32>>),
    Join,
    Leave(Arc<dyn Handler<A, ()>>),
}

/// The [`System`] that [`cluster`] makes.
pub struct Actors<A> {
    pub(super) vocabulary: Vocabulary,
    pub(super) options: ActorOptions,
    pub(super) requests: Vec<Request<A>>,
    pub(super) on_timer: Option<Arc<dyn Handler<A, dyn Any>>>,
    pub(super) on_disconnect: Option<Arc<dyn Handler<A, NodeId>>>,
    pub(super) on_reconnect: Option<Arc<dyn Handler<A, NodeId>>>,
}

impl<A> Debug for Actors<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Actors").field("vocabulary", &self.vocabulary).finish_non_exhaustive()
    }
}

impl<A: Actor> Actors<A> {
    /// A request that does not fit the node's membership does nothing.
    fn request(&self, node: &mut A, operation: u8, argument: u32, cx: &mut Context<A::Message>) {
        let me = cx.me();
        match (&self.requests[usize::from(operation)], cx.call_state.actors().is_absent(me)) {
            (Request::Typed(handler), false) => {
                node.before_step(cx);
                handler.call(node, &argument, cx);
            }
            (Request::Leave(handler), false) if self.options.guests >> me & 1 == 1 => {
                node.before_step(cx);
                cx.call_state.actors_mut().absent |= 1 << me;
                handler.call(node, &(), cx);
            }
            (Request::Join, true) => {
                cx.call_state.actors_mut().absent &= !(1 << me);
                *node = Self::start(cx);
            }
            _ => return,
        }
        node.after_step(cx);
    }

    fn start(cx: &mut Context<A::Message>) -> A {
        let me = cx.me();
        let state = cx.call_state.actors_mut();
        state.starts[usize::from(me)] += u32::from(!state.is_absent(me));
        cx.call_state.restarts = cx.incarnation() > 1;
        A::start(cx)
    }

    fn notify(&self, node: &mut A, cx: &mut Context<A::Message>) {
        let (peer, handler) = match cx.call_state.actors().notice.expect("an `Actor` has no local steps") {
            Notice::Ended(peer) => (peer, self.on_disconnect.as_ref()),
            Notice::Replaced(peer) => (peer, self.on_reconnect.as_ref().or(self.on_disconnect.as_ref())),
        };
        handler.expect("`on_disconnect` has turned connections on").call(node, &peer, cx);
    }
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

    const HAS_ACTORS: bool = true;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn actor_options(&self) -> Option<ActorOptions> {
        Some(self.options.clone())
    }

    fn boot(&self, cx: &mut Context<A::Message>) -> Result<A, BootError> {
        let mut node = Self::start(cx);
        node.after_step(cx);
        // A node outside the cluster starts only so that properties have a state to look at.
        if cx.call_state.actors().is_absent(cx.me()) {
            for (_, number) in cx.call_state.outbox.drain(..) {
                cx.contents.take(number);
            }
        }
        Ok(node)
    }

    #[inline]
    fn handle(&self, node: &mut A, input: Input<A::Message>, cx: &mut Context<A::Message>) {
        if let Input::Request { operation, argument, .. } = input {
            return self.request(node, operation, argument, cx);
        }
        if cx.call_state.actors().is_absent(cx.me()) {
            return;
        }
        node.before_step(cx);
        match input {
            Input::Message { from, message } => {
                if cx.call_state.actors().notice.is_some() {
                    self.notify(node, cx);
                    // The node may assume that its outputs were drained before the next input.
                    node.after_step(cx);
                    cx.call_state.actors_mut().notice = None;
                }
                node.receive(from, message, cx);
            }
            Input::Local(_) => self.notify(node, cx),
            _ => match (cx.call_state.actors_mut().expired.take(), &self.on_timer) {
                (Some(timer), Some(handler)) => handler.call(node, &*timer, cx),
                _ => node.timeout(input.timer().expect("an `Actor` sets timers with `set` or `after`"), cx),
            },
        }
        node.after_step(cx);
    }

    fn view(&self, node: &A, out: &mut ActorView<A>) {
        match &mut out.0 {
            Some(copy) => copy.clone_from(node),
            None => out.0 = Some(node.clone()),
        }
    }

    fn view_datum(&self, view: &ActorView<A>) -> Datum {
        debug_fields::tagged_datum(view)
    }

    fn kind(&self, message: &A::Message) -> u8 {
        message.number()
    }
}
