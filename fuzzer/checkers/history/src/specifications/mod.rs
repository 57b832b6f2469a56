//! The specifications that come with misrule, one file each, and their names.

mod cell;
mod log;
mod multi_register;
mod mutex;
mod queue;

pub use cell::{Cell, CellCall};
pub use log::{AppendLog, LogCall};
pub use multi_register::{Access, MultiRegister};
pub use mutex::{Mutex, MutexCall};
pub use queue::{Queue, QueueCall};

use crate::{Checked, History, Limits, Misfit, Order, check};

/// A specification that a target can name. [`Mutex`] and [`MultiRegister`] are checked with [`check`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Named {
    /// [`Cell::register`].
    Register,
    /// [`Cell::cas_register`].
    CasRegister,
    /// [`Cell::key_value`].
    KeyValue,
    /// [`Queue`].
    Queue,
    /// [`AppendLog`].
    Log,
}

impl Named {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Register, Self::CasRegister, Self::KeyValue, Self::Queue, Self::Log];

    /// Its name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::CasRegister => "cas-register",
            Self::KeyValue => "kv",
            Self::Queue => "queue",
            Self::Log => "log",
        }
    }

    /// The specification of that name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|named| named.name() == name)
    }

    /// Checks a history; see [`check`].
    ///
    /// # Errors
    /// When an operation does not exist in this specification.
    pub fn check(self, history: &History, order: Order, limits: Limits<'_>) -> Result<Checked, Misfit> {
        match self {
            Self::Register => Cell::register().check_history(history, order, limits),
            Self::CasRegister => Cell::cas_register().check_history(history, order, limits),
            Self::KeyValue => Cell::key_value().check_history(history, order, limits),
            Self::Queue => check(&Queue, history, order, limits),
            Self::Log => check(&AppendLog, history, order, limits),
        }
    }
}

/// Gives each type [`check`] as a method. A generic function is compiled into the crate that calls it, which
/// may not be optimized; these are compiled here.
macro_rules! with_check {
    ($($specification:ty),+) => {
        $(impl $specification {
            /// Checks a history against this specification: see [`check`].
            ///
            /// # Errors
            /// An operation that the specification does not have.
            #[inline(never)]
            pub fn check_history(
                &self,
                history: &History,
                order: Order,
                limits: Limits<'_>,
            ) -> Result<Checked, Misfit> {
                check(self, history, order, limits)
            }
        })+
    };
}

with_check!(Cell, MultiRegister, Mutex);
