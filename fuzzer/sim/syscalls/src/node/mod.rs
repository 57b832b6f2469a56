//! What the programs of a node share, besides their kernel.

pub(crate) mod ipc;
pub(crate) mod notices;
pub(crate) mod terminals;

use crate::boot::Boot;
use crate::locks::Locks;
use ipc::Ipc;
use misrule_kernel::files::FileId;
use notices::{Notice, Notices};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use terminals::Terminals;

/// The state that all programs of a node share, through clones. It ends at a power loss.
#[derive(Clone, Default)]
pub struct NodeState {
    shared: Arc<Mutex<Shared>>,
    /// Whether there has ever been a notice. Each call asks that, so it takes no lock.
    has_notices: Arc<AtomicBool>,
}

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
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn of(shared: Shared) -> Self {
        let has_notices = AtomicBool::new(!shared.notices.is_empty());
        Self { shared: Arc::new(Mutex::new(shared)), has_notices: Arc::new(has_notices) }
    }

    pub(crate) fn may_have_notices(&self) -> bool {
        self.has_notices.load(Ordering::Relaxed)
    }

    pub(crate) fn set_notice(&self, file: FileId, notice: Notice) {
        self.has_notices.store(true, Ordering::Relaxed);
        self.shared().notices.insert(file, notice);
    }
}
