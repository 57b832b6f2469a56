//! Step budgets: a target that loops over messages or disk operations inside one step is unwound and
//! becomes a failure. A loop that calls nothing of ours cannot be stopped from inside the process.

use crate::panics;
use crate::report::Effect;
use std::panic::resume_unwind;

impl Effect {
    /// The effect of every choice once a disk has outgrown the simulator. The execution is over, and undecided.
    pub const DISK_FULL: Self =
        Self::Skipped("a node's files have grown beyond the 128 MiB that misrule simulates");
}

/// Which budget a step exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Budget {
    Sends,
    DiskOperations,
    DiskBytes,
}

impl Budget {
    pub(crate) fn property(self) -> &'static str {
        match self {
            Self::Sends => "sends-per-step",
            Self::DiskOperations => "disk-operations-per-step",
            Self::DiskBytes => "disk-bytes-per-node",
        }
    }
}

/// Unwinds out of the target without running the panic hook; the world turns it into a violation. If the target
/// catches the unwinding, as tokio does, [`panics::caught_panic`] still reports it.
pub(crate) fn exceed(budget: Budget) -> ! {
    panics::record("misrule's limit per step", budget.property());
    resume_unwind(Box::new(budget))
}
