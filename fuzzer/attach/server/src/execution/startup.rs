//! The state of step 0, in which the cluster runs without faults until it serves.

use crate::config::Config;
use crate::probes::Probe;
use misrule_world::NodeId;
use std::time::Duration;

/// How far the cluster has come in step 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Bit set of the nodes at which `prepare` has yet to end. Only the syncs follow.
    Preparing(u64),
    /// Bit set of the nodes that have yet to log that they are ready.
    Logging(u64),
    /// This node runs its setup, from this time on.
    Setup(NodeId, Duration),
    /// This node makes the next of the probes, from this time on.
    Probing(NodeId, Duration),
    /// All nodes are asked whether they serve, until enough do or until this time.
    Surveying(Duration),
    /// This node is to start this `first_` command of the template or the test suite, from this time on.
    StartingFirst(NodeId, u8, Duration),
    /// This node runs that command.
    RunningFirst(NodeId),
    /// Bit set of the nodes that have yet to sync their disks, as Linux would have long before a fault.
    Syncing(u64),
    Ready,
}

#[derive(Clone)]
pub(crate) struct Startup {
    pub(crate) stage: Stage,
    /// The probes that have yet to succeed.
    pub(crate) probes: Vec<Probe>,
    /// Whether it still waits for an SDK's `setup_complete`.
    pub(crate) awaits_setup_complete: bool,
    /// Bit set of the nodes that have served.
    pub(crate) served: u64,
}

impl Startup {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            stage: if config.only_prepares {
                Stage::Preparing(config.nodes_with(|node| node.prepare.is_some()))
            } else {
                Stage::Logging(config.nodes_with(|node| node.ready.is_some()))
            },
            probes: Probe::all(config),
            awaits_setup_complete: config.awaits_setup_complete(),
            served: 0,
        }
    }

    /// What it waits for, in words for the user. `None` once only the syncs are left.
    pub(super) fn awaited(&self, config: &Config) -> Option<&'static str> {
        Some(match self.stage {
            Stage::Syncing(_) | Stage::Ready => return None,
            Stage::Preparing(_) => "`prepare` to end",
            Stage::Logging(0) if self.awaits_setup_complete => "`setup_complete`",
            Stage::Logging(0) => "its programs",
            Stage::Logging(_) => "a line that matches `ready`",
            Stage::StartingFirst(..) | Stage::RunningFirst(_) if config.suite().is_some() => {
                "the tests to pass"
            }
            Stage::StartingFirst(..) | Stage::RunningFirst(_) => "the `first_` command to end",
            Stage::Setup(..) => "`setup` to succeed",
            Stage::Probing(..) => "a request to succeed",
            Stage::Surveying(_) => "the other nodes to serve",
        })
    }
}
