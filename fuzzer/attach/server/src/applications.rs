//! Counts whether the user's applications take part in executions, and how often they exit. An application
//! that nobody talks to passes whatever it does.

use crate::config::{Config, Kind, NodeConfig};
use crate::node::NodeStep;
use misrule_kernel::State;
use misrule_kernel::net::{Body, Packet};
use misrule_world::ServerCounts;
use std::collections::BTreeMap;

/// An application may put anything into its last line, so a worker tells only this many kinds of exits apart.
const EXITS_MAX: usize = 8;

/// The name of the node's role, if it runs an application.
fn name(node: &NodeConfig) -> Option<&str> {
    (node.kind == Some(Kind::App)).then(|| if node.role.is_empty() { "node" } else { &node.role })
}

fn count(counts: &mut BTreeMap<String, u64>, name: &str) {
    *counts.entry(name.to_owned()).or_default() += 1;
}

/// Counts the roles of a new execution. A client or tests on an application's own node may reach it through a
/// Unix socket, and they have their own counts.
pub(crate) fn begin(config: &Config, counts: &mut ServerCounts) {
    let firsts = (0..).zip(&config.nodes).filter(|(at, node)| node.first_of_role == *at);
    let alone = firsts.map(|(_, node)| node).filter(|node| node.client.is_none() && node.commands.is_empty());
    alone.filter_map(name).for_each(|name| count(&mut counts.apps, name));
}

impl NodeStep<'_> {
    /// Counts a packet that this node sends.
    pub(crate) fn count_sent(&mut self, packet: &Packet) {
        if matches!(packet.body, Body::Data(_) | Body::Datagram { .. }) {
            self.count_as_active();
        }
    }

    /// Counts the connections that this node has accepted since the last call.
    pub(crate) fn count_accepted(&mut self) {
        if self.config.node(self.node.me).kind != Some(Kind::App) {
            return;
        }
        let accepted = self.node.machine.with(State::take_accepted);
        self.execution.server_counts.accepted_by_apps += accepted;
        if accepted > 0 {
            self.execution.suite.has_reached_app = true;
            self.count_as_active();
        }
    }

    fn count_as_active(&mut self) {
        let me = self.node.me;
        if let Some(name) = name(self.config.node(me))
            && !std::mem::replace(&mut self.execution.record(me).has_been_active, true)
        {
            count(&mut self.execution.server_counts.active_apps, name);
        }
    }

    /// Counts the applications that the tests, which have just passed, could have connected to.
    pub(crate) fn count_listeners(&mut self) {
        for (at, node) in (0..).zip(&self.config.nodes) {
            if let Some(name) = name(node)
                && self.with_kernel(at, |state| state.has_listener()) == Some(true)
            {
                count(&mut self.execution.server_counts.listening_apps, name);
            }
        }
    }

    /// Counts an exit of this node's application. `how` has its status and its log's reason.
    pub(crate) fn count_exit(&mut self, how: &str) {
        let Some(name) = name(self.config.node(self.node.me)) else { return };
        let exits = &mut self.execution.server_counts.app_exits;
        let exit = format!("{name} {how:.200}");
        let has_room = exits.len() < EXITS_MAX || exits.contains_key(&exit);
        count(exits, &if has_room { exit } else { format!("{name} ended in another way") });
    }
}
