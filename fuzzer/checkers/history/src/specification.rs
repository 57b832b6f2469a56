//! The trait for sequential specifications.

use crate::limits::Budget;
use crate::search::{self, Found, Machine};
use crate::{Item, Operation, Plan, Value};
use std::hash::Hash;
use thiserror::Error;

/// An operation that the specification does not have, or whose argument or result is malformed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("event {event}: {text}")]
pub struct Misfit {
    /// The event's number. For a history that was read from a file, this is the line.
    pub event: u64,
    /// Which field is wrong, as in a file: `f`, `key` or `value`.
    pub field: &'static str,
    /// A message that says what was expected and what was found.
    pub text: String,
}

/// A sequential object. The four required methods define its behavior. The optional ones mostly help the
/// search to detect dead ends early.
pub trait Specification {
    /// The object's state.
    type State: Clone + Eq + Hash;
    /// A parsed invocation with its response.
    type Call: Clone + PartialEq;

    /// Parses an operation. Returns `None` if it neither observes nor changes the state, such as a failed
    /// write or a read without a response.
    ///
    /// # Errors
    /// When no such operation exists.
    fn call(&self, operation: &Operation) -> Result<Option<Self::Call>, Misfit>;

    /// The state before all operations.
    fn init(&self) -> Self::State;

    /// The state after the call, or `None` if its response is impossible in `state`. A call without a
    /// response is possible in every state.
    fn step(&self, state: &Self::State, call: &Self::Call) -> Option<Self::State>;

    /// Describes the response that the call would get in `state`, for failure reports.
    fn allowed(&self, state: &Self::State, call: &Self::Call) -> String;

    /// The key of the operation's object. Objects are independent, and all start in the same state.
    fn partition<'a>(&self, operation: &'a Operation) -> Option<&'a Value> {
        operation.key.as_ref()
    }

    /// Whether the call is read-only in every state. Returning false is always safe.
    fn only_looks(&self, _call: &Self::Call) -> bool {
        false
    }

    /// Whether the call is possible in every state, and always leads to the same state. Returning false is
    /// always safe.
    fn overwrites(&self, _call: &Self::Call) -> bool {
        false
    }

    /// The only state in which the call is possible, if there is only one.
    fn needs(&self, _call: &Self::Call) -> Option<Self::State> {
        None
    }

    /// Whether the call may lead to `state` from some other state. Returning true is always safe.
    fn may_give(&self, _call: &Self::Call, _state: &Self::State) -> bool {
        true
    }

    /// Constraints on all valid orders of one object's operations, if any are known. Used only for real-time
    /// order.
    fn plan<'a>(&'a self, _items: &'a [Item<Self::Call>]) -> Option<Plan<'a, Self::State>> {
        None
    }

    /// Whether the call gets the same response in every state that it changes. Returning false is always
    /// safe.
    fn answers_alike(&self, _call: &Self::Call) -> bool {
        false
    }

    /// The state after these calls, which are possible in this order. Override it if a step copies a large
    /// state.
    fn after(&self, calls: &[&Self::Call]) -> Self::State {
        calls.iter().fold(self.init(), |state, call| self.step(&state, call).unwrap_or(state))
    }

    /// Looks for an order in real time. This crate's specifications do so with smaller states.
    #[doc(hidden)]
    fn search(&self, items: &[Item<Self::Call>], budget: &mut Budget<'_>) -> Found {
        search::in_real_time(&Plain(self), items, self.plan(items), budget)
    }
}

/// Adapts a specification to [`Machine`], using the specification's own states.
pub(crate) struct Plain<'a, S: ?Sized>(pub(crate) &'a S);

impl<S: Specification + ?Sized> Machine for Plain<'_, S> {
    type State = S::State;
    type Call = S::Call;

    fn init(&self) -> S::State {
        self.0.init()
    }

    fn step(&self, state: &S::State, call: &S::Call) -> Option<S::State> {
        self.0.step(state, call)
    }

    fn only_looks(&self, call: &S::Call) -> bool {
        self.0.only_looks(call)
    }

    fn overwrites(&self, call: &S::Call) -> bool {
        self.0.overwrites(call)
    }

    fn needs(&self, call: &S::Call) -> Option<S::State> {
        self.0.needs(call)
    }

    fn may_give(&self, call: &S::Call, state: &S::State) -> bool {
        self.0.may_give(call, state)
    }
}

/// The error for an operation whose function is not in `known`.
pub(crate) fn unknown_function(operation: &Operation, known: &[&str]) -> Misfit {
    let text = format!("expected {}, found `{}`", known.join(", "), operation.function);
    Misfit { event: operation.invoked, field: "f", text }
}

/// The error for a malformed argument.
pub(crate) fn wrong_argument(operation: &Operation, expected: &str) -> Misfit {
    let text = format!("`{}` takes {expected}, found {}", operation.function, operation.argument);
    Misfit { event: operation.invoked, field: "value", text }
}

/// The error for a malformed result.
pub(crate) fn wrong_result(operation: &Operation, expected: &str, found: &Value) -> Misfit {
    let text = format!("`{}` answers {expected}, found {found}", operation.function);
    Misfit { event: operation.returned.unwrap_or(operation.invoked), field: "value", text }
}
