//! The connections that outlive their peer's power loss. They are the usual reason why an application hangs
//! after its database has come back.

use crate::execution::Execution;
use misrule_kernel::State;
use misrule_kernel::net::{Listed, Protocol, TcpState};
use misrule_world::NodeId;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

fn connections(state: &State) -> Vec<(NodeId, Listed)> {
    let all = state.listed_sockets().into_iter().filter(|it| it.protocol == Protocol::Tcp);
    all.filter_map(|it| Some((state.node_at(it.peer.ip())?, it))).collect()
}

/// How long it takes until each half-open connection that has keepalives is reset.
pub(crate) fn until_keepalives(execution: &Execution) -> Option<Duration> {
    let machines = execution.records.iter().filter_map(|record| record.machine.upgrade());
    let last = machines.filter_map(|machine| machine.with(|state| state.last_keepalive())).max()?;
    Some(last.saturating_sub(execution.now))
}

/// A clause for each peer that does not know some open connections of this node.
pub(crate) fn describe(execution: &Execution, node: NodeId) -> String {
    let of = |node: NodeId| {
        let machine = execution.records[usize::from(node)].machine.upgrade();
        machine.map_or_default(|machine| machine.with(|state| connections(state)))
    };
    let mut by_peer = BTreeMap::<_, Vec<_>>::new();
    for (peer, own) in of(node).into_iter().filter(|(_, own)| own.state == TcpState::Established) {
        by_peer.entry(peer).or_default().push((node, own.peer.port(), own.local.port()));
    }
    let mut text = String::new();
    for (peer, mut unknown) in by_peer.into_iter().filter(|(peer, _)| *peer != node) {
        let known: Vec<_> = of(peer).iter().map(|(to, it)| (*to, it.local.port(), it.peer.port())).collect();
        unknown.retain(|it| !known.contains(it));
        if let count @ 1.. = unknown.len() {
            let plural = if count > 1 { "s" } else { "" };
            _ = write!(text, ", and has {count} half-open connection{plural} to n{}", peer + 1);
        }
    }
    text
}
