//! The clients' commands in the log.

use misrule_world::{Answer, Call, Keyed};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    /// Sets a key to a value.
    Put,
    /// Sets a key to a value if it has the expected value.
    Cas,
}

/// A command of a client.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Command {
    pub(crate) action: Action,
    /// Its argument, a [`Keyed`].
    pub(crate) argument: u32,
    /// The call that waits for its answer.
    pub(crate) call: Option<Call>,
}

impl Command {
    /// The answer for the client. `took` says whether the command took effect.
    pub(crate) fn answer(self, took: bool) -> Answer {
        if self.action == Action::Put { Answer::Nothing } else { Answer::Bool(took) }
    }
}

impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Keyed { key, from, value } = Keyed::of(self.argument);
        match self.action {
            Action::Put => write!(f, "k{key}={value}")?,
            Action::Cas => write!(f, "k{key}={from}->{value}")?,
        }
        self.call.map_or(Ok(()), |call| write!(f, "({call})"))
    }
}
