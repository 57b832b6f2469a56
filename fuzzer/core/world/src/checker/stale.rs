//! The nodes whose views are out of date, because a crash cut their last step short.
//!
//! Such a node may have synced a record and sent a message that its view does not show. A violation of an
//! invariant or a model before the node restarts may therefore be spurious. This applies only to nodes with a
//! record log. Checks of nodes with files are expected to read [`Seen::died`].

use crate::adapter::system::System;
use crate::checker::Seen;
use crate::schedule::choice::outcome::DiskEvents;

/// A bit set of such nodes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StaleViews(u64);

impl StaleViews {
    /// Records a step. Returns whether any view is out of date after it.
    #[inline]
    pub(crate) fn any_after<S: System>(&mut self, seen: &Seen<'_, S>) -> bool {
        if let Some(node) = seen.node.filter(|_| seen.died)
            && !seen.enabled.last.disk_events.contains(DiskEvents::FILES)
        {
            self.0 |= 1 << node;
        }
        self.0 &= !seen.up;
        self.0 != 0
    }
}
