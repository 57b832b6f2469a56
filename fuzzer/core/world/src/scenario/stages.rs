//! The stages of a scenario, as the parser leaves them.

use crate::schedule::choice::ChoiceKind;
use crate::schedule::choice::failpoint::Named;
use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::vocabulary::shape::FieldValue;
use misrule_models::NodeId;
use std::cmp::Ordering;

/// The most stages of a scenario.
pub const STAGES_MAX: usize = 1_000;
/// The most different subjects. A set of them is a `u64`.
pub(super) const SUBJECTS_MAX: usize = 64;
/// The most names for nodes.
pub(super) const VARIABLES_MAX: usize = 8;

/// What happens in an event, at whichever node. A missing name stands for any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The code or the model reaches a goal.
    Goal(String),
    /// A predicate holds after the step.
    Predicate(String),
    /// The model or the specification takes an action that has this name, or whose text fits this pattern.
    Action(String),
    /// A field of the node's view has such a value after the step.
    Field(String, Relation, String),
    /// A server logs a line that contains this pattern.
    Log(String),
    /// A server calls a function.
    Function(String),
    /// The node gets any input, or crashes.
    Step,
    /// A choice, with the name of its message kind, timer, local step or operation. A crash and a disk fault
    /// count when they take effect.
    Choice(ChoiceKind, Option<String>),
    /// The node crashes between two disk operations of a call.
    CrashPoint,
    /// A fault of a server. A failpoint has the name of its function and the values that it must have, and
    /// counts when it holds a thread.
    Fault(ServerFault, Option<(String, Named)>),
    /// The node sends a message, which may get lost.
    Send(Option<String>),
    /// A client gets a result of an operation from the node.
    Answer(Option<String>),
}

impl Subject {
    /// Whether it is the choice of a step. Crashes, disk faults and failpoints may come inside another step.
    pub(crate) fn is_whole_step(&self) -> bool {
        match self {
            Self::Choice(kind, _) => ![ChoiceKind::Crash, ChoiceKind::Disk].contains(kind),
            Self::Fault(fault, _) => *fault != ServerFault::Failpoint,
            _ => false,
        }
    }

    /// Whether the event's node is the receiver of a message. Otherwise it is any sender.
    pub(super) fn is_incoming(&self) -> bool {
        matches!(self, Self::Choice(ChoiceKind::Deliver | ChoiceKind::Drop | ChoiceKind::Duplicate, _))
    }
}

/// How a field compares with a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the usual relations")]
pub enum Relation {
    Equal,
    Unequal,
    Less,
    AtMost,
    Greater,
    AtLeast,
}

impl Relation {
    pub(super) const ALL: [(Self, &'static str); 7] = [
        (Self::Equal, "="),
        (Self::Equal, "=="),
        (Self::Unequal, "!="),
        (Self::Less, "<"),
        (Self::AtMost, "<="),
        (Self::Greater, ">"),
        (Self::AtLeast, ">="),
    ];

    /// Whether a field that prints as `field` has this relation to `value`.
    pub(super) fn holds(self, field: &str, value: &str) -> bool {
        let order = || Some(field.parse::<i128>().ok()?.cmp(&value.parse().ok()?));
        // `Debug` prints a string in quotes.
        let is_equal = field.trim_matches('"').eq_ignore_ascii_case(value);
        match self {
            Self::Equal => is_equal,
            Self::Unequal => !is_equal,
            Self::Less => order().is_some_and(Ordering::is_lt),
            Self::AtMost => order().is_some_and(Ordering::is_le),
            Self::Greater => order().is_some_and(Ordering::is_gt),
            Self::AtLeast => order().is_some_and(Ordering::is_ge),
        }
    }
}

/// How an event names a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Node {
    #[default]
    Any,
    Fixed(NodeId),
    /// The first event with this variable decides its node. Different variables are different nodes.
    Variable(u8),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    /// An index into [`Stages::subjects`].
    pub(super) subject: u8,
    pub(super) node: Node,
    /// The other end of a message or a link.
    pub(super) peer: Node,
    /// What a failpoint must have, or a request, or the request that is answered.
    pub(super) fields: Vec<FieldValue>,
    /// The offset of its first word in the stage's text.
    pub(super) offset: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Stage {
    /// Its position among the stages as they were written. A repeated stage has several of these.
    pub(super) written: usize,
    pub(super) text: String,
    /// They must all happen in one step.
    pub(super) events: Vec<Event>,
    /// None of them may happen between the stage before and this one.
    pub(super) without: Vec<Event>,
}

/// The stages that a user has written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stages {
    pub(super) subjects: Vec<Subject>,
    /// For each subject, the first stage that has it, and its text there.
    pub(super) spellings: Vec<(usize, String)>,
    pub(super) variables: Vec<String>,
    pub(super) all: Vec<Stage>,
}

impl Stages {
    /// The different subjects of all events.
    pub fn subjects(&self) -> &[Subject] {
        &self.subjects
    }

    pub(super) fn subject(&self, event: &Event) -> &Subject {
        &self.subjects[usize::from(event.subject)]
    }
}

/// Why a scenario is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StageError {
    /// The stage, counted from 0.
    pub stage: usize,
    /// The byte in its text at which the mistake begins.
    pub offset: usize,
    /// What is wrong.
    pub problem: String,
}

/// Whether all of `text` fits the pattern, in which `*` stands for any text.
pub fn fits(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let between = text.strip_prefix(first).and_then(|text| text.strip_suffix(last));
    between.is_some_and(|between| contains(middle, between))
}

/// Whether a part of `text` [fits] the pattern.
pub(super) fn contains(pattern: &str, text: &str) -> bool {
    pattern.split('*').try_fold(text, |rest, piece| Some(&rest[rest.find(piece)? + piece.len()..])).is_some()
}
