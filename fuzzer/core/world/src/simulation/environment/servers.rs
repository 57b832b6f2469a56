//! When a fault of a server applies, and what a trace says of servers. Their adapter carries the fault out.

use super::{Environment, Next};
use crate::schedule::choice::Choice;
use crate::schedule::choice::failpoint::Functions;
use crate::schedule::choice::server_fault::{Impact, ServerFault};
use crate::state::enabled::Enabled;
use misrule_models::NodeId;

#[doc(hidden)]
impl Enabled {
    /// Bit set of the nodes whose server is paused.
    pub fn paused(&self) -> u64 {
        self.servers.paused
    }

    /// The most seconds by which a server's clock may jump.
    pub fn clock_jump_max(&self) -> u32 {
        self.cluster().map_or(0, |cluster| cluster.jump_max)
    }

    /// The functions of servers.
    pub fn functions(&self) -> Option<&dyn Functions> {
        self.servers.functions.0.as_deref()
    }

    fn refusal_of_failpoint(&self, fault: Choice) -> Option<&'static str> {
        let name = fault.failpoint().and_then(|failpoint| failpoint.function.name());
        let (node, _) = fault.about();
        if !self.functions().zip(name).is_some_and(|(functions, name)| functions.has(node, name)) {
            return Some("the server has no function of that name, or its names are stripped");
        }
        let is_allowed = |part: Choice| {
            let kind = part.server_fault();
            self.exclusion_of(part).is_none()
                && kind.map_or(self.contract.down > 0, |kind| self.contract.allows_server_fault(kind))
        };
        (!fault.parts().all(is_allowed))
            .then_some("the contract or the role excludes its pause, kill or crash")
    }

    /// Why a fault of a server cannot happen now, if so.
    ///
    /// # Panics
    /// If the choice is no such fault.
    pub fn refusal_of(&self, fault: Choice) -> Option<&'static str> {
        let kind = fault.server_fault().expect("the choice is a fault of a server");
        let (node, _) = fault.about();
        let size = fault.fault_value().map_or(0, i32::unsigned_abs);
        if self.cluster().is_none() {
            return Some("only servers have this fault");
        }
        if !self.is_up(node) {
            return Some("the node is down");
        }
        if !self.contract.allows_server_fault(kind) {
            return Some("the contract excludes the fault");
        }
        let is_paused = self.servers.paused >> node & 1 != 0;
        let lost_data = (self.servers.lost_data | 1 << node).count_ones();
        match kind {
            _ if let Some(why) = self.exclusion_of(fault) => Some(why),
            ServerFault::Failpoint => self.refusal_of_failpoint(fault),
            ServerFault::Pause if is_paused => Some("the server is paused already"),
            ServerFault::Resume if !is_paused => Some("the server is not paused"),
            ServerFault::ClockJump => (size > self.clock_jump_max())
                .then_some("the setting `jumps` does not let a clock jump that far"),
            _ if kind.row().impact == Impact::Restart && !self.has_crashes() => {
                Some("the contract does not let more nodes be down")
            }
            _ if lost_data > self.contract.servers.nodes_max(kind).into() => {
                Some("the contract does not let more nodes lose data")
            }
            _ => (size > kind.value_max()).then_some("the fault does not take the value"),
        }
    }
}

impl Environment {
    pub(super) fn inject(&mut self, kind: ServerFault, node: NodeId) -> Next {
        let servers = &mut self.enabled.servers;
        if kind == ServerFault::Pause {
            servers.paused |= 1 << node;
        } else if kind == ServerFault::Resume || kind.restarts() {
            servers.paused &= !(1 << node);
        }
        servers.lost_data |= u64::from(kind.destroys_data()) << node;
        Next::Inject(node)
    }

    /// Ends a step's trace with the simulated time and a hash of the traffic that the trace omits.
    pub(super) fn trace_time(&mut self) {
        let Some(timing) = self.enabled.timing() else { return };
        let Some(cluster) = timing.cluster else { return };
        let time = format!("time {}.{:03} s", timing.now / 1_000_000, timing.now / 1_000 % 1_000);
        self.trace_effect(time);
        self.trace_effect(format!("traffic {:016x}", cluster.digest));
    }
}
