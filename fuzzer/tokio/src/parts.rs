//! What an adapter has said about its service.

use crate::clients::Clients;
use crate::entry::Main;
use crate::host::Host;
use misrule_world::NodeId;
use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The user's view of the running node, unless that would have to wait.
pub(crate) type Look = Arc<dyn Fn() -> Option<Rc<dyn Any>> + Send + Sync>;

/// What a [`Service`](crate::Service) says about its nodes.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "each is set by a method of its own")]
pub(crate) struct Parts {
    pub(crate) nodes: NodeId,
    pub(crate) main: Main,
    pub(crate) clients: Option<Clients>,
    pub(crate) hosts: Vec<Host>,
    pub(crate) look: Option<Look>,
    /// Whether `look` may block, as an operation of an engine does.
    pub(crate) look_may_block: bool,
    pub(crate) is_engine: bool,
    /// Whether misrule is the logger of the crate `log`.
    pub(crate) takes_log: bool,
    /// Whether the calls of a crashed node appear to succeed.
    pub(crate) hides_crashes: bool,
    /// The workers of each node's multi-threaded runtime; 0 if it has none.
    pub(crate) workers: usize,
    pub(crate) may_stay_down: u8,
    pub(crate) disk_growth_max: Option<u64>,
    /// The time at the start of an execution, after the usual date.
    pub(crate) first: Duration,
}
