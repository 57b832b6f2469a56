//! The fields that [`Enabled`](crate::Enabled) cannot gain.

use super::capabilities::Capabilities;
use super::hosts::Hosts;
use super::last_step::{LastCall, LastStep};
use super::servers::ServerState;
use super::timing::Timing;
use crate::scenario::Matcher;
use crate::schedule::vocabulary::Argument;

/// `Enabled` and [`Seen`](crate::Seen) are released, and all their fields are public. Both hold the
/// [`Links`](crate::Links), so those keep this for them, and methods of the two read it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Extras {
    pub(crate) capabilities: Capabilities,
    pub(crate) has_long_calls: bool,
    /// The position of [`DrawName::PREEMPT`](crate::DrawName::PREEMPT) among the draws.
    pub(crate) preempt: Option<u8>,
    pub(crate) hosts: Hosts,
    pub(crate) last: LastStep,
    pub(crate) last_call: LastCall,
    /// The kind and the value of the last request's argument.
    pub(crate) last_argument: Option<(Argument, u32)>,
    pub(crate) timing: Option<Timing>,
    /// Bit set of the nodes that are outside their cluster.
    pub(crate) absent: u64,
    pub(crate) servers: ServerState,
    pub(crate) scenario: Option<Box<Matcher>>,
}

impl Extras {
    pub(super) fn new() -> Self {
        Self {
            capabilities: Capabilities::IN_PROCESS,
            has_long_calls: false,
            preempt: None,
            hosts: Hosts::default(),
            last: LastStep::default(),
            last_call: LastCall::default(),
            last_argument: None,
            timing: None,
            absent: 0,
            servers: ServerState::default(),
            scenario: None,
        }
    }

    /// Bit set of the nodes that a target's properties do not concern.
    pub(crate) fn outsiders(&self) -> u64 {
        self.absent | self.hosts.nodes
    }

    /// Begins an execution.
    pub(super) fn clear(&mut self) {
        self.last = LastStep::default();
        self.last_argument = None;
        self.timing = None;
        self.absent = 0;
        self.servers.clear();
        self.scenario = None;
    }
}
