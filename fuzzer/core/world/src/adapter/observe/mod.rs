//! How a specification follows any target: steps as untyped values, and the [`Observer`] that reads them.
//!
//! An adapter needs nothing from here. It may supply [`Datum`]s itself, with
//! [`System::message_datum`](crate::System::message_datum) and
//! [`System::view_datum`](crate::System::view_datum), and its nodes may emit [`event`]s.

mod datum;
pub(crate) mod events;
#[cfg(test)]
mod tests;

pub use crate::report::counts::SpecCounts;
pub(crate) use datum::split_struct;
pub use datum::{Datum, Name};
pub use events::{Event, event, is_followed, lose_track, malformed};

use crate::report::Violation;
use misrule_models::{Key, NodeId};
use std::any::Any;

/// The [`Violation::checker`] of a step that the specification refuses.
pub const REFUSAL: &str = "spec";
/// The [`Violation::property`] of a step that the specification refuses.
pub const SPECIFICATION: &str = "specification";
/// The [`Violation::checker`] of a violated invariant of the specification. The property is the invariant's
/// name.
pub const INVARIANT: &str = "spec-invariant";
/// The [`Violation::checker`] of a mapping that cannot be evaluated. That ends the execution, but it is not a
/// failure of the target.
pub const ERROR: &str = "spec-error";
/// The property that goes with [`ERROR`].
pub const EVALUATES: &str = "mapping-evaluates";

/// The checker and the property of an [`unsupported`] call.
const UNSUPPORTED: (&str, &str) = ("unsupported", "calls-are-simulated");

const SUFFIX: &str = "@spec";

/// The [`ERROR`] with this text.
pub fn error(text: String) -> Violation {
    Violation::new(ERROR, EVALUATES, text)
}

/// The violation to report if a node makes a call that misrule cannot simulate. The text names the call and
/// its caller. Like an [`ERROR`], it ends the command and is not a failure of the target.
#[doc(hidden)]
pub fn unsupported(text: String) -> Violation {
    Violation::new(UNSUPPORTED.0, UNSUPPORTED.1, text)
}

/// The message of a violation that is not a failure of the target: an [`ERROR`], a call that misrule cannot
/// simulate, or an error of the host machine. `None` for any other violation.
pub fn error_of(violation: &Violation) -> Option<&str> {
    let names = (violation.checker, violation.property.as_str());
    let is_error = [(ERROR, EVALUATES), UNSUPPORTED].contains(&names);
    is_error.then_some(violation.message.as_str()).or_else(|| crate::report::machine::trouble_of(violation))
}

/// `view` for `view@spec`; `None` for a lens that is not the specification's.
pub fn spec_lens_name(full: &str) -> Option<&str> {
    full.strip_suffix(SUFFIX)
}

/// Whether any of these full names is that of a lens at the specification.
pub fn has_spec_lens(lenses: &[impl AsRef<str>]) -> bool {
    lenses.iter().any(|lens| spec_lens_name(lens.as_ref()).is_some())
}

/// The full name of a lens at the specification.
pub fn at_spec(name: &str) -> String {
    format!("{name}{SUFFIX}")
}

/// Makes a name `'static`, as counts and targets need it. Each name is allocated once, and never freed.
pub fn kept(name: &str) -> &'static str {
    crate::support::names::kept(name)
}

/// Follows the steps of nodes, after the target's checker and model. It runs in executions that watch
/// [`conformance`](crate::Watch::conformance), and in those that make keys if the setup has a lens at the
/// specification.
pub trait Observer: 'static {
    /// Begins an execution.
    fn reset(&mut self);

    /// Follows a step, and appends the keys of its lenses if they are wanted.
    ///
    /// # Errors
    /// The violation that ends the execution.
    fn step(&mut self, step: &Step<'_>, keys: Option<&mut Vec<Key>>) -> Result<(), Violation>;

    /// The steps from here on cannot be trusted to show all that happens; see [`lose_track`].
    fn lose_track(&mut self, reason: &'static str);

    /// Runs the deferred checks. The execution may continue afterward, exactly as it would without this call.
    ///
    /// # Errors
    /// The violation that ends the execution.
    fn conclude(&mut self) -> Result<(), Violation>;

    /// Copies the observer's state in this execution, for a snapshot.
    fn save(&self) -> Box<dyn Any>;

    /// Restores what [`save`](Self::save) returned, maybe in another world of the same target.
    fn load(&mut self, saved: &dyn Any);

    /// The observer's counts over all executions.
    fn counts(&self) -> SpecCounts;
}

/// Why a node took a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StepKind {
    /// The node started for the first time. This is a step only if it sent a message or emitted an event.
    Start,
    /// The node received a message.
    Deliver,
    /// A timer fired.
    Timer,
    /// A local step ran.
    Local,
    /// A client sent a request, or retried one.
    Request,
    /// The node crashed between two calls.
    Crash,
    /// The node restarted.
    Restart,
    /// The node crashed in the middle of a call. Its messages and events before the crash point take effect.
    Died,
}

impl StepKind {
    /// The word in a step's record.
    pub fn word(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Deliver => "deliver",
            Self::Timer => "timer",
            Self::Local => "local",
            Self::Request => "request",
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Died => "died",
        }
    }
}

/// One step of a node.
#[non_exhaustive]
pub struct Step<'a> {
    /// Its number in the execution, from 1; 0 for first starts.
    pub number: u32,
    /// Why the node ran.
    pub kind: StepKind,
    /// Like `kind`. For a node that died, it is the kind of the call that was cut short.
    pub during: StepKind,
    /// The node, from 0.
    pub node: NodeId,
    /// The message's kind, the timer, the local step or the operation; else empty.
    pub name: &'static str,
    /// How many nodes there are.
    pub nodes: NodeId,
    /// How reports number them.
    pub numbering: crate::Numbering,
    /// Bit set of the nodes that run.
    pub up: u64,
    /// The events that the node emitted, in order.
    pub events: &'a [Event],
    /// The values that are expensive to make.
    pub values: &'a dyn Values,
}

/// Makes the values of a step when they are asked for. In them, nodes and clients count from 1.
pub trait Values {
    /// The message, with `tag`, `from` and `to`; or the request, with `tag`, `args`, `client`, `call` and
    /// `retry`; or a record with only an empty `tag`.
    fn got(&self) -> Datum;

    /// The sequence of messages that the node sent, lost ones included.
    fn sent(&self) -> Datum;

    /// The sequence of answers that clients got, with `tag`, `args`, `client` and `call`.
    fn answers(&self) -> Datum;

    /// A node's view; the last one that it had, if it is down. It changes only in steps of that node.
    fn view(&self, node: NodeId) -> Datum;
}
