//! Names of earlier releases, for code that was written against them.

mod traffic;

use crate::schedule::choice::{ChoiceKind, MessageId, NO_CLIENT};
use crate::schedule::profile::FaultKind;
use crate::simulation::run::Run;
use crate::state::clients::{CLIENTS_MAX, Call};
use crate::state::enabled::Enabled;

pub use crate::checker::Checker as Judge;
pub use crate::report::Violation as Failure;
pub use crate::state::enabled::Enabled as Menu;

/// See [`NO_CLIENT`].
pub const NO_SESSION: u8 = NO_CLIENT;

/// See [`CLIENTS_MAX`].
pub const SESSIONS_MAX: u8 = CLIENTS_MAX;

/// A message by its position on a link.
#[deprecated(
    note = "a choice names its message by `MessageId`; `Links::message` finds the one at a position"
)]
pub type Slot = MessageId;

#[doc(hidden)]
impl Call {
    /// See [`Call::client`].
    pub fn session(self) -> u8 {
        self.client()
    }
}

#[doc(hidden)]
impl dyn Run + '_ {
    /// See [`Run::enabled`].
    pub fn menu(&self) -> &Enabled {
        self.enabled()
    }
}

#[doc(hidden)]
impl Enabled {
    /// See [`Enabled::clients_free`].
    pub fn sessions_free(&self) -> u64 {
        self.clients_free()
    }
}

#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "they stand for variants")]
impl FaultKind {
    pub const Drop: Self = Self::One(ChoiceKind::Drop);
    pub const Duplicate: Self = Self::One(ChoiceKind::Duplicate);
    pub const Crash: Self = Self::One(ChoiceKind::Crash);
    pub const Restart: Self = Self::One(ChoiceKind::Restart);
    pub const Cut: Self = Self::One(ChoiceKind::Cut);
    pub const Heal: Self = Self::One(ChoiceKind::Heal);
    pub const Clog: Self = Self::One(ChoiceKind::Clog);
    pub const Unclog: Self = Self::One(ChoiceKind::Unclog);
    pub const Disk: Self = Self::One(ChoiceKind::Disk);

    /// The fault of that name.
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|kind| kind.name() == name)
    }
}
