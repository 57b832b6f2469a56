//! The report of one step.

pub(crate) mod counts;
pub mod log;
pub mod machine;
pub(crate) mod step_goals;

use crate::schedule::choice::{Choice, MessageId};
use crate::state::clients::ClientEvent;
use crate::support::names::{self, Name};
use misrule_models::{Key, NodeId};
use serde::{Deserialize, Serialize};

/// What one step did. Pass the same report to each step, so that its buffers are reused.
#[derive(Clone, Debug)]
pub struct Report {
    /// The choice.
    pub choice: Choice,
    /// Whether it was executed.
    pub effect: Effect,
    /// The coverage keys that the lenses made from the state after the step.
    pub keys: Vec<Key>,
    /// The messages that the step put onto links, in order.
    pub sent: Vec<MessageId>,
    /// The step that sent the message that the choice is about; 0 is the start.
    pub sent_at: Option<u32>,
    /// The step's first failure.
    pub violation: Option<Violation>,
    /// The `always` property that the model's own state breaks. It is set even if another checker failed
    /// first. If that failure hides another objection of the model, it is [`Report::MODEL_OBJECTS`].
    pub model_property: Option<&'static str>,
    /// The step's record for traces. Filled in only if [`Watch::trace`] is on.
    pub trace: Option<TraceStep>,
}

impl Report {
    /// The [`model_property`](Self::model_property) of a step that has failed already, if the model refuses
    /// it too or ends in another state than the implementation.
    pub const MODEL_OBJECTS: &'static str = "conforms@model";

    /// Reports a refusal or a difference of the model. Behind another failure, it still decides the cause.
    pub(crate) fn object(&mut self, objection: Violation) {
        match self.violation {
            Some(_) => self.model_property = Some(Self::MODEL_OBJECTS),
            None => self.violation = Some(objection),
        }
    }

    /// Changes the lens of each key to `positions[lens]`, and drops keys of other lenses. A checker is opened
    /// with only its own lenses, so it numbers them differently than the campaign does.
    pub(crate) fn renumber_lenses(&mut self, positions: &[u8]) {
        self.keys.retain_mut(|key| {
            let Some(position) = positions.get(usize::from(key.lens)) else { return false };
            key.lens = *position;
            true
        });
    }
}

impl Default for Report {
    fn default() -> Self {
        Self {
            choice: Choice::Restart { node: 0 },
            effect: Effect::Applied,
            keys: Vec::new(),
            sent: Vec::new(),
            sent_at: None,
            violation: None,
            model_property: None,
            trace: None,
        }
    }
}

/// Whether a choice was executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The choice was executed.
    Applied,
    /// The choice does not apply now, and the world is unchanged. The text says why.
    Skipped(&'static str),
}

impl Effect {
    /// The effect of every choice once a node's files exceed the simulated capacity, or a disk fault has
    /// stopped a node that must not crash. The execution ends undecided.
    pub const DISK_FULL: Self = Self::Skipped(
        "a node's files have grown beyond the 128 MiB that misrule simulates (4 GiB for a server), \
         or a disk fault has stopped a node that the contract does not allow to crash",
    );

    /// The effect of every choice once a wrapper of [`Run`](crate::Run) has canceled the execution, as at a
    /// deadline.
    #[doc(hidden)]
    pub const CANCELED: Self = Self::Skipped("the execution was canceled");

    /// Whether the execution ends here, undecided.
    #[doc(hidden)]
    #[inline]
    pub fn ends_execution(self) -> bool {
        self == Self::DISK_FULL || self == Self::CANCELED
    }
}

/// A failure: a step has violated a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// Which checker: `panic`, `unknown-receiver`, `step-budget`, `boot`, `model`, `conformance`, or a
    /// checker of the target.
    #[serde(deserialize_with = "names::name")]
    pub checker: Name,
    /// The name of the property, in kebab case.
    pub property: String,
    /// Tells two failures of one property apart, as a panic's place does. It enters the fingerprint, so keep
    /// values of the execution out of it.
    pub detail: String,
    /// The explanation for people. It may hold values.
    pub message: String,
}

impl Violation {
    /// A violation with an empty `detail`.
    pub fn new(checker: &'static str, property: impl Into<String>, message: impl Into<String>) -> Self {
        Self { checker, property: property.into(), detail: String::new(), message: message.into() }
    }
}

/// The record of a step, for reports and the trace hash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceStep {
    /// The node that the step was about.
    pub node: Option<NodeId>,
    /// Input, sends, disk operations, draws and what clients see, a line each.
    pub effects: Vec<String>,
    /// The events of clients. `effects` has them as text too, and only that text is hashed.
    pub clients: Vec<ClientEvent>,
    /// Fields of the node's view that changed.
    pub changes: Vec<Change>,
    /// Fields of the model's state that changed; not part of the trace hash, since the model may be off.
    pub model: Vec<Change>,
    /// Lines that the target itself logged; not part of the trace hash.
    pub log: Vec<String>,
}

/// A field that changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The field.
    pub field: String,
    /// Its old value. Empty if the field is new.
    pub before: String,
    /// Its new value.
    pub after: String,
}

/// The optional work that an execution does besides running the target. The target's checker always runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub struct Watch {
    /// Whether lenses compute coverage keys.
    pub keys: bool,
    /// Whether the model follows the execution. Lenses at `@model` need this.
    pub model: bool,
    /// Whether the model's state is compared with the implementation's after each step, if `model` is on.
    /// This also makes the target's [specification](crate::observe::Observer) follow, if it has one.
    pub conformance: bool,
    /// Whether steps are recorded in [`Report::trace`].
    pub trace: bool,
}
