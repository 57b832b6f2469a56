//! Copies a running cluster. A snapshot is a copy that never runs, and restoring it makes another copy.

use crate::execution::Execution;
use crate::node::Node;
use crate::start::{NoRuntime, use_calendar};
use misrule_tracer::NodeCopy;
use misrule_world::outside;
use std::io;
use std::sync::{Arc, Weak};

pub(crate) struct ClusterCopy {
    pub(crate) execution: Execution,
    pub(crate) nodes: Vec<Option<Node>>,
    /// The most memory that its processes take.
    pub(crate) bytes: u64,
}

impl ClusterCopy {
    /// The error says which node cannot be copied, and why.
    pub(crate) fn of(execution: &Execution, nodes: &[Option<Node>]) -> Result<Self, String> {
        let mut copy = Self { execution: execution.clone(), nodes: Vec::new(), bytes: 0 };
        for ((number, node), record) in (1..).zip(nodes).zip(&mut copy.execution.records) {
            let node = outside(|| node.as_ref().map(|node| node.copy(&mut copy.bytes)).transpose());
            let node = node.map_err(|why| format!("a program on n{number} cannot be copied: {why}"))?;
            record.machine = node.as_ref().map_or_else(Weak::new, |node| Arc::downgrade(&node.machine));
            copy.nodes.push(node);
        }
        Ok(copy)
    }
}

impl Node {
    /// Adds the size of the copy to `bytes`.
    fn copy(&self, bytes: &mut u64) -> io::Result<Self> {
        let shared = NodeCopy::begin();
        let clock = self.clock.copy()?;
        let mut copy = Self {
            programs: Default::default(),
            machine: self.machine.copy(Box::new(NoRuntime), &|file| shared.file(file))?,
            syscalls: self.syscalls.copy(&clock, &shared),
            clock,
            connections: self.connections.clone(),
            fields: self.fields.clone(),
            ..*self
        };
        use_calendar(&copy.machine, &copy.clock);
        for (place, program) in copy.programs.iter_mut().zip(&self.programs) {
            if let Some(program) = program {
                *place = Some(program.copy(&copy.machine, &copy.syscalls, &copy.clock, &shared)?);
            }
        }
        copy.syscalls.finish_copy(&copy.machine);
        *bytes += shared.bytes();
        Ok(copy)
    }
}
