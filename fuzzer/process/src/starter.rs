//! Starts nodes. Many programs take longer to start than to run, so the nodes of the next execution start while this one runs.

use crate::clock::Clock;
use crate::guard::Guard;
use crate::process::{Process, Slice};
use crate::program::Program;
use misrule_world::NodeId;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::io;

/// Starts the nodes of a run.
pub(crate) struct Starter {
    /// The nodes of the next execution, each with the name of its folder.
    next: RefCell<BTreeMap<NodeId, (String, Process)>>,
    /// The clock of this execution, and that of the next once there is one.
    clocks: RefCell<(Clock, Option<Clock>)>,
    /// The folders of this execution.
    names: RefCell<BTreeMap<NodeId, String>>,
    executions: Cell<u32>,
    slice: Slice,
    program: Program,
    /// Dropped last, when no process is left.
    guard: OnceCell<Guard>,
}

impl Starter {
    pub(crate) fn new(program: Program) -> Self {
        Self {
            next: RefCell::default(),
            clocks: RefCell::default(),
            names: RefCell::default(),
            executions: Cell::new(0),
            slice: Slice::default(),
            program,
            guard: OnceCell::new(),
        }
    }

    /// Begins an execution, and returns its clock.
    pub(crate) fn begin(&self, is_simulated: bool) -> io::Result<Clock> {
        self.executions.set(self.executions.get() + 1);
        let mut clocks = self.clocks.borrow_mut();
        let clock = clocks.1.take().map_or_else(|| Clock::new(is_simulated), Ok)?;
        // A run that only replays needs no second set of nodes.
        let next = (self.executions.get() > 1).then(|| Clock::new(is_simulated)).transpose()?;
        *clocks = (clock.clone(), next);
        Ok(clock)
    }

    /// A process for the node: in the folder that it had if it starts again, else in an empty one.
    pub(crate) fn start(&self, node: NodeId, again: bool) -> io::Result<Process> {
        if self.guard.get().is_none() {
            let _ = self.guard.set(Guard::start()?);
        }
        let guard = self.guard.get().ok_or_else(|| io::Error::other("no folder for nodes"))?;
        let mut names = self.names.borrow_mut();
        let mut next = self.next.borrow_mut();
        let clocks = self.clocks.borrow();
        let start = |name: &str, clock| Process::start(&self.program, guard, name, clock, &self.slice);
        if let Some(name) = names.get(&node).filter(|_| again) {
            return start(name, &clocks.0);
        }
        let name_in = |execution: u32| format!("{node}-{execution}");
        let name = name_in(self.executions.get());
        // One that an execution has left behind, because an earlier node did not start, has another clock.
        let process = match next.remove(&node).filter(|(prepared, _)| *prepared == name) {
            Some((_, process)) => process,
            None => start(&name, &clocks.0)?,
        };
        if let Some(clock) = &clocks.1 {
            let name = name_in(self.executions.get() + 1);
            let process = start(&name, clock)?;
            next.insert(node, (name, process));
        }
        if let Some(old) = names.insert(node, name) {
            guard.remove(&old);
        }
        Ok(process)
    }

    /// Checks that nodes can still write to their folders.
    pub(crate) fn probe(&self) -> io::Result<()> {
        self.guard.get().map_or(Ok(()), Guard::probe)
    }

    /// Learns from a running node how to start others faster.
    pub(crate) fn learn(&self, process: &Process) {
        self.program.look_behind(process.id());
    }
}
