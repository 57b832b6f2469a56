//! Ends the wait `quiet` once the cluster has finished its work. Heartbeats alone can take two fifths of a
//! campaign's time.

use crate::execution::{Execution, NodeRecord, Pending};
use misrule_world::Enabled;
use std::time::Duration;

/// A cluster is quiet after this long without a log line, a write to a disk or an open request. Most servers
/// flush their batches sooner.
const SILENCE: Duration = Duration::from_millis(150);

/// When the wait ends, unless something happens before.
pub(crate) fn end(execution: &mut Execution, enabled: &Enabled) -> Option<Duration> {
    let now = execution.now;
    let has_work = |record: &NodeRecord| {
        record.load.as_ref().is_some_and(|load| load.due(enabled).is_some())
            || record.has_exited
            || record.is_operated
            || record.stops_by.is_some()
            || record.stalled_until > now
            || record.failpoints.iter().any(|(_, state)| *state == Pending::Holding)
    };
    let is_busy = enabled.clients_waiting != 0
        || !execution.commands.is_idle()
        || execution.records.iter().any(has_work);
    let wait = execution.wait.as_mut()?;
    if std::mem::replace(&mut wait.writes, enabled.totals.writes) != wait.writes || is_busy {
        wait.active = now;
    }
    Some(if is_busy { wait.until } else { (wait.active + SILENCE).max(now).min(wait.until) })
}
