//! What the programs of a node share, besides their kernel.

use crate::boot::Boot;
use crate::ipc::Ipc;
use crate::locks::Locks;
use crate::notices::Notices;
use crate::terminals::Terminals;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The state that all programs of a node share, through clones. It ends at a power loss.
#[derive(Clone, Default)]
pub struct NodeState(Arc<Mutex<Shared>>);

#[derive(Clone, Default)]
pub(crate) struct Shared {
    pub(crate) boot: Boot,
    pub(crate) locks: Locks,
    pub(crate) ipc: Ipc,
    pub(crate) notices: Notices,
    pub(crate) terminals: Terminals,
}

impl NodeState {
    /// One program runs at a time, so this never waits. Drop the guard before the next call of it.
    pub(crate) fn shared(&self) -> MutexGuard<'_, Shared> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
