//! The faulty behavior of the [planted bugs](crate::bugs) in a running node.
//!
//! No hook has an effect with [`Bug::None`]. A hook named `intercepts_…` returns true if the node must skip
//! its correct handling.

mod lease;

use super::{APPLY, Node, Options, REPORT};
use crate::bugs::Bug;
use crate::image::Change;
use crate::machine::{Machine, number};
use crate::message::Wire;
use lease::Lease;
use misrule_world::{Call, Context, DiskError, NodeId};
use raft::eraftpb::{Entry, HardState, Message, MessageType};

/// The part of a node's state that only bugs need.
pub(super) struct State {
    lease: Lease,
    /// `read-numbers-reused`: the call of each read since the node started.
    reads: Vec<u32>,
    /// `read-before-reload`: whether the node has yet to load the keys of the snapshot that it started from.
    is_loading: bool,
    /// `apply-overtakes-snapshot`: a leader's snapshot that the next [`REPORT`] loads.
    to_load: Option<Machine>,
}

impl State {
    pub(super) fn new(options: Options, hard: &HardState, machine: &Machine) -> Self {
        let is_loading = options.bug == Bug::ReadBeforeReload && options.applies_later && machine.index > 0;
        Self { lease: Lease::new(hard), reads: Vec::new(), is_loading, to_load: None }
    }
}

/// The state machine that answers clients, if a bug replaces the node's own.
pub(super) fn served_machine(node: &Node) -> Option<Machine> {
    node.bugs.is_loading.then(|| {
        let mut machine = node.machine;
        machine.keys.fill(0);
        machine
    })
}

pub(super) fn before_tick(node: &mut Node) {
    if node.options.bug == Bug::EntriesNotSynced {
        node.halted |= node.raft.mut_store().sync().is_err();
    }
    node.end_lease();
}

pub(super) fn intercepts_message(node: &mut Node, message: &mut Message) -> bool {
    match (node.options.bug, message.msg_type) {
        (Bug::RejectLost, MessageType::MsgRequestVoteResponse) => message.reject = false,
        (Bug::ApplyOvertakesSnapshot, MessageType::MsgSnapshot) if message.term == node.raft.raft.term => {
            // The crate ignores a snapshot of committed entries. The bug takes it as a shortcut if it is
            // ahead of the state machine.
            let snapshot = message.get_snapshot();
            let unapplied = node.machine.index + 1..=node.raft.raft.raft_log.committed;
            if unapplied.contains(&snapshot.get_metadata().index) {
                node.bugs.to_load = Machine::read(&snapshot.data);
            }
        }
        _ => {}
    }
    message.msg_type == MessageType::MsgRequestVote && node.may_owe_lease()
}

pub(super) fn before_send(node: &mut Node, message: &Message) {
    if message.msg_type == MessageType::MsgTimeoutNow {
        node.suspend_lease();
    }
}

/// Enables the local steps in which a bug loads a snapshot.
pub(super) fn enable_local_steps(node: &Node, cx: &mut Context<Wire>) {
    if node.bugs.to_load.is_some() {
        cx.enable_local(REPORT);
    }
    if node.bugs.is_loading {
        cx.enable_local(APPLY);
    }
}

/// Returns the hard state that is left to write after the entries.
pub(super) fn before_entries_write<'a>(
    node: &mut Node,
    hard: Option<&'a HardState>,
) -> Result<Option<&'a HardState>, DiskError> {
    if let (Bug::CommitWrittenBeforeEntries, Some(hard)) = (node.options.bug, hard) {
        node.raft.mut_store().write(Change::Hard(hard))?;
        return Ok(None);
    }
    Ok(hard)
}

pub(super) fn intercepts_sync(node: &mut Node, written: &[Entry]) -> bool {
    match node.options.bug {
        Bug::VoteNotSynced => written.is_empty(),
        Bug::EntriesNotSynced => !written.is_empty(),
        Bug::ApplyBeforeCommit if node.leads() => {
            node.to_apply.extend(written.iter().cloned());
            false
        }
        _ => false,
    }
}

/// With `read-before-reload`, the first [`APPLY`] loads the keys and applies no entry.
pub(super) fn intercepts_apply(node: &mut Node) -> bool {
    std::mem::take(&mut node.bugs.is_loading)
}

pub(super) fn after_install(node: &mut Node) {
    if node.options.bug == Bug::SnapshotReleasesReads {
        for (index, _) in &mut node.confirmed {
            *index = node.machine.index;
        }
    }
}

pub(super) fn before_report(node: &mut Node) {
    let Some(mut machine) = node.bugs.to_load.take() else { return };
    // The crate hands out no entry twice, so the position in the log stays.
    machine.index = node.machine.index;
    machine.hash = node.machine.hash;
    node.machine = machine;
}

pub(super) fn intercepts_read(node: &mut Node, call: Call) -> bool {
    let index = match node.options.bug {
        Bug::ReadUnconfirmed => 0,
        Bug::ReadNumbersReused => {
            node.bugs.reads.push(number(call));
            return false;
        }
        _ if node.has_lease() => node.raft.raft.raft_log.committed,
        _ => return false,
    };
    node.confirmed.push((index, number(call)));
    true
}

pub(super) fn before_read_index(node: &Node, context: &mut Vec<u8>) {
    if node.options.bug == Bug::ReadAskedAgain {
        // Keep only the call and the node, which are the same in a retry.
        context.truncate(size_of::<u32>() + size_of::<NodeId>());
    }
}

pub(super) fn intercepts_confirmation(node: &mut Node, index: u64, context: &[u8]) -> bool {
    node.renew_lease(context);
    match node.options.bug {
        Bug::ReadsShareAnIndex if node.leads() => {
            node.confirmed.extend(node.waiting.iter().map(|(call, _)| (index, number(*call))));
            false
        }
        Bug::ReadNumbersReused => {
            let counter = context.last_chunk().map_or(0, |bytes| u32::from_le_bytes(*bytes) as usize);
            let call = counter.checked_sub(1).and_then(|at| node.bugs.reads.get(at));
            node.confirmed.extend(call.map(|call| (index, *call)));
            true
        }
        _ => false,
    }
}
