//! Counts whether the user's applications take part in executions, and how often they exit. An application
//! that nobody talks to passes whatever it does.

use crate::config::{Config, Kind, NodeConfig};
use crate::node::NodeStep;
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

/// Counts the roles of a new execution. A client or tests on an application's own node may reach it without a
/// packet, and they have their own counts.
pub(crate) fn begin(config: &Config, counts: &mut ServerCounts) {
    let firsts = (0..).zip(&config.nodes).filter(|(at, node)| node.first_of_role == *at);
    let alone = firsts.map(|(_, node)| node).filter(|node| node.client.is_none() && node.commands.is_empty());
    alone.filter_map(name).for_each(|name| count(&mut counts.apps, name));
}

impl NodeStep<'_> {
    /// Counts a packet that this node sends.
    pub(crate) fn count_activity(&mut self, packet: &Packet) {
        let me = self.node.me;
        let execution = &mut *self.execution;
        let is_accept = packet.body == Body::Accept;
        execution.suite.has_been_accepted |= is_accept;
        let Some(name) = name(self.config.node(me)) else { return };
        execution.server_counts.accepted_by_apps += u64::from(is_accept);
        let is_active = is_accept || matches!(packet.body, Body::Data(_) | Body::Datagram { .. });
        if is_active && !std::mem::replace(&mut execution.record(me).has_been_active, true) {
            count(&mut execution.server_counts.active_apps, name);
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
