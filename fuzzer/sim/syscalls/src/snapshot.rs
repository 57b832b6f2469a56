//! Copies the state of a node and of its programs, for a snapshot.

use crate::boot::new_socket_prefix;
use crate::node::NodeState;
use crate::state::SimulatedSyscalls;
use misrule_kernel::Machine;
use misrule_tracer::{Clock, NodeCopy};
use std::fs::File;
use std::io;
use std::sync::Arc;

impl NodeState {
    /// The state for a copy of the node, which has this clock. The copies of its programs must
    /// [join](SimulatedSyscalls::join) it.
    #[must_use]
    pub fn copy(&self, clock: &Clock, copy: &NodeCopy) -> Self {
        let mut shared = self.shared().clone();
        let boot = &mut shared.boot;
        boot.namespace = boot.namespace.copy();
        boot.clock = boot.clock.as_ref().map(|_| clock.clone());
        boot.programs.clear();
        boot.unix.prefix = new_socket_prefix();
        copy.set_socket_prefix(boot.unix.prefix.trim_start_matches('\0').as_bytes());
        Self::of(shared)
    }

    /// Call it on a copy, once all programs are copied too.
    pub fn finish_copy(&self, machine: &Machine) {
        let namespace = self.shared().boot.namespace.clone();
        // Without a page table, the kernel compares all pages, which only takes longer.
        let open = |process| File::open(namespace.member(process)?.memory.entry("pagemap")).ok();
        machine.with(|state| state.reopen_page_tables(open));
    }
}

impl SimulatedSyscalls {
    /// The handler for a copy of the program, on a copy of its node.
    ///
    /// # Errors
    /// The real machine is out of memory or descriptors.
    pub fn copy_to(&self, machine: &Arc<Machine>, node: &NodeState, copy: &NodeCopy) -> io::Result<Self> {
        let mut handler = Self { machine: Arc::clone(machine), node: node.clone(), ..self.clone() };
        handler.segments.unshare(copy)?;
        Ok(handler)
    }
}
