//! The trait that an adapter implements to put a system into the world.

use crate::adapter::actor_state::ActorOptions;
use crate::adapter::context::Context;
use crate::adapter::observe::Datum;
use crate::processes::inspect::Inspector;
use crate::schedule::choice::Choice;
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::Call;
use crate::state::enabled::Enabled;
use crate::state::links::Messages;
use misrule_models::{Fields, NodeId};
use std::any::Any;
use std::fmt::Debug;

/// A system under test. The value holds what all nodes share, such as options and planted bugs.
///
/// # Threads
///
/// Nothing here needs to be `Send`. But once a target has used entropy or a clock, each execution runs on a
/// new thread while the caller waits. misrule keeps that thread alive until the execution's nodes and
/// messages are dropped, and does the same for the thread that built the system and its checker. That is
/// enough for safe code. Types built on `unsafe` must follow two rules:
///
/// - A raw pointer into a thread-local, like `ThreadRng` of rand 0.7, must not outlive the execution that
///   made it. Do not keep one in the system, the checker, a view or a [`fork`](Self::fork).
/// - A handle that is only valid on the thread that made it belongs in a node, not in the system.
pub trait System: Sized + 'static {
    /// One running node. A crash drops it.
    type Node;
    /// A message between nodes. Its `Debug` text appears in traces, so it must not depend on addresses or
    /// hash order.
    type Message: Clone + Debug;
    /// The part of a node's state that checkers and traces see.
    type View: Default + Clone + Fields;

    /// Whether this is a [`cluster`](crate::cluster). Other systems compile no code for its state.
    #[doc(hidden)]
    const HAS_ACTORS: bool = false;

    #[doc(hidden)]
    fn actor_options(&self) -> Option<ActorOptions> {
        None
    }

    /// The names of message kinds, timers, local steps, operations and draws.
    fn vocabulary(&self) -> &Vocabulary;

    /// Starts or restarts node [`Context::me`]. Only its disk survives a crash.
    ///
    /// # Errors
    /// The node cannot start. That is a failure, unless its disk has just reported an injected error.
    fn boot(&self, cx: &mut Context<Self::Message>) -> Result<Self::Node, BootError>;

    /// Hands an input to a node.
    fn handle(&self, node: &mut Self::Node, input: Input<Self::Message>, cx: &mut Context<Self::Message>);

    /// Updates the view of a node. `out` holds the node's previous view, even after a restart or from an
    /// earlier execution. So you can update only the end of a log that changed.
    fn view(&self, node: &Self::Node, out: &mut Self::View);

    /// A deep copy of a running node, for snapshots. The default, `None`, turns snapshots off. misrule uses
    /// them only if it can fork every node.
    fn fork(&self, _node: &Self::Node) -> Option<Self::Node> {
        None
    }

    /// The kind of a message, as an index into [`Vocabulary::kinds`].
    fn kind(&self, message: &Self::Message) -> u8;

    /// A message as a TLA+ specification reads it. The default [parses](Datum::parse) its `Debug` text. The
    /// world adds `from` and `to`. If there is no `tag`, it adds the name of the kind as `tag`.
    fn message_datum(&self, message: &Self::Message) -> Datum {
        Datum::debug(message)
    }

    /// A view as a TLA+ specification reads it. The default parses its [fields](Datum::fields). Override it
    /// if those are abridged for people, or for speed.
    fn view_datum(&self, view: &Self::View) -> Datum {
        Datum::fields(view)
    }

    /// Whether a client's call takes many steps, and a timer that fires early may end it without an answer.
    /// Strategies then give calls time to finish.
    #[doc(hidden)]
    fn has_long_calls(&self) -> bool {
        false
    }

    /// The nodes that the system only depends on.
    #[doc(hidden)]
    fn hosts(&self) -> crate::Hosts {
        crate::Hosts::default()
    }

    /// Carries out a [fault of a server](Choice::server_fault). No other system gets one.
    #[doc(hidden)]
    fn inject(&self, _node: &mut Self::Node, _fault: Choice, _cx: &mut Context<Self::Message>) {
        unreachable!("the world refuses the faults of servers for other systems")
    }

    /// The next choice that the system makes itself within the running step: a delivery, a timer or an
    /// abandoned call. The world calls this until it returns `None`.
    #[doc(hidden)]
    fn inner_choice(&self, _enabled: &Enabled, _links: &Messages<'_, Self::Message>) -> Option<Choice> {
        None
    }

    /// Whether the nodes share state, so that a snapshot needs the next two methods in place of
    /// [`fork`](Self::fork).
    #[doc(hidden)]
    const IS_SAVED_WHOLE: bool = false;

    #[doc(hidden)]
    fn save_whole(&self, _nodes: &[Option<Self::Node>]) -> Option<Box<dyn Any>> {
        None
    }

    /// Returns the new nodes. If it fails, it changes nothing.
    #[doc(hidden)]
    fn load_whole(&self, _saved: &dyn Any) -> Option<Vec<Option<Self::Node>>> {
        None
    }

    /// Implements [`Run::inspector`](crate::Run::inspector).
    #[doc(hidden)]
    fn inspector<'a>(&'a self, _nodes: &'a [Option<Self::Node>]) -> Option<Box<dyn Inspector + 'a>> {
        None
    }
}

/// Why a node could not start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootError(pub String);

impl<E: std::error::Error> From<E> for BootError {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}

/// The event that a node handles in one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input<M> {
    /// A message arrives.
    Message {
        /// Its sender.
        from: NodeId,
        /// Its content.
        message: M,
    },
    /// A timer fires. Set it again if it should repeat.
    Timer(u8),
    /// A local step runs. Enable it again if it should repeat.
    Local(u8),
    /// A client's request arrives.
    Request {
        /// An index into [`Vocabulary::operations`].
        operation: u8,
        /// The operation's argument, or 0 if it takes none.
        argument: u32,
        /// The call to pass to [`Context::answer`]. `None` if no client waits for an answer.
        call: Option<Call>,
        /// Whether the client has sent this call before. It may already have taken effect.
        retry: bool,
    },
}

impl Input<u32> {
    /// Replaces the number of a message by its content.
    #[inline]
    pub(crate) fn with<M>(self, content: impl FnOnce(u32) -> M) -> Input<M> {
        match self {
            Self::Message { from, message: number } => Input::Message { from, message: content(number) },
            Self::Timer(timer) => Input::Timer(timer),
            Self::Local(step) => Input::Local(step),
            Self::Request { operation, argument, call, retry } => {
                Input::Request { operation, argument, call, retry }
            }
        }
    }
}
