//! Implements [`Inspector`] for servers, and records what it hands out.

use crate::capture::{self, Capture};
use crate::config::{Config, NodeConfig};
use crate::execution::Execution;
use crate::history::History;
use crate::node::{Node, NodeStep, Role};
use misrule_kernel::State;
use misrule_kernel::files::{FileType, Listed, list_disk};
use misrule_kernel::net::Packet;
use misrule_tracer::Core;
use misrule_world::function_coverage::FunctionCollector;
use misrule_world::inspect::{CoreFile, DiskEntry, EntryKind, Event, EventKind, Events, Inspector};
use misrule_world::{NodeId, StoredFile, log};
use std::cell::RefCell;
use std::io;
use std::sync::mpsc::channel;

pub(crate) struct ClusterInspector<'a> {
    pub(crate) config: &'a Config,
    pub(crate) execution: &'a RefCell<Execution>,
    pub(crate) last_snapshot: &'a RefCell<Result<u64, String>>,
    /// `None` for a node that is down.
    pub(crate) nodes: &'a [Option<Node>],
}

impl Inspector for ClusterInspector<'_> {
    fn take_events(&self) -> Events {
        let execution = &mut *self.execution.borrow_mut();
        let checker_input = execution.history.as_mut().map_or_default(History::take_new);
        Events { checker_input, ..execution.diagnostics.events.take(execution.now) }
    }

    fn roles(&self) -> Vec<String> {
        let of = |(number, node): (u8, &NodeConfig)| {
            let host =
                node.site.host.as_ref().filter(|host| **host != node.role && **host != format!("n{number}"));
            match host {
                Some(host) if node.role.is_empty() => host.clone(),
                Some(host) => format!("{} ({host})", node.role),
                None => node.role.clone(),
            }
        };
        (1..).zip(&self.config.nodes).map(of).collect()
    }

    fn last_snapshot(&self) -> Result<u64, String> {
        self.last_snapshot.borrow().clone()
    }

    fn collect_functions(&self, collector: &mut FunctionCollector) {
        self.execution.borrow().coverage.reach.collect(collector);
    }

    fn start_capture(&self) -> Vec<u8> {
        self.execution.borrow_mut().diagnostics.capture = Some(Capture::default());
        capture::file_header(self.nodes.len())
    }

    fn take_packets(&self, step: u32) -> Vec<u8> {
        self.execution.borrow_mut().diagnostics.capture.as_mut().map_or_default(|capture| capture.take(step))
    }

    fn tree_of(&self, files: &[StoredFile]) -> Vec<DiskEntry> {
        let entry = |Listed { path, file_type, attributes, target, content }| {
            let kind = match file_type {
                FileType::Directory => EntryKind::Directory,
                FileType::Regular => EntryKind::File(content.expect("a regular file has content")),
                FileType::Link => EntryKind::Link(target.expect("a link has a target")),
                FileType::Fifo | FileType::Socket => EntryKind::Special,
            };
            DiskEntry { path, attributes, kind }
        };
        list_disk(files).into_iter().map(entry).collect()
    }

    fn cores(&self, node: NodeId) -> io::Result<Vec<CoreFile>> {
        let node = self.nodes[usize::from(node)].as_ref();
        let Some(server) = node.and_then(|node| node.programs[Role::Server.slot()].as_ref()) else {
            return Ok(Vec::new());
        };
        let mut cores = server.cores()?;
        cores.sort_by_key(|core| core.process);
        Ok(cores.into_iter().map(core_file).collect())
    }

    fn keep_crashes(&self) {
        self.execution.borrow_mut().diagnostics.crashes = self
            .nodes
            .iter()
            .map(|_| channel())
            .map(|(sender, receiver)| (sender, receiver.into()))
            .collect();
    }

    fn take_crashes(&self, node: NodeId) -> Vec<io::Result<CoreFile>> {
        let execution = self.execution.borrow();
        let Some((_, cores)) = execution.diagnostics.crashes.get(usize::from(node)) else {
            return Vec::new();
        };
        cores.try_iter().map(|core| core.map(core_file)).collect()
    }
}

fn core_file(core: Core) -> CoreFile {
    CoreFile { program: core.program, bytes: core.bytes }
}

impl NodeStep<'_> {
    /// Records an event, if the execution is traced.
    pub(crate) fn record_event(&mut self, kind: impl FnOnce() -> EventKind) {
        if log::wanted() {
            self.execution.diagnostics.events.push(Event {
                time: self.execution.now,
                node: self.node.me,
                kind: kind(),
            });
        }
    }

    /// Logs the disk faults since the last call.
    pub(crate) fn log_disk_faults(&mut self) {
        for (fault, operation) in self.cx.disk().take_hits() {
            self.execution.log(self.node.me, format_args!("disk fault: {} hits {operation}", fault.word()));
        }
    }

    /// Records the disk operations and the arrivals of packets since the last call.
    pub(crate) fn record_io(&mut self) {
        self.log_disk_faults();
        for line in self.cx.disk().take_inner_lines() {
            self.record_event(|| EventKind::Disk(line));
        }
        if let Some(capture) = &mut self.execution.diagnostics.capture {
            for arrival in self.node.machine.with(State::take_arrivals) {
                capture.arrived(self.execution.now, self.node.me, arrival);
            }
        }
    }

    /// Records a packet for another node.
    pub(crate) fn record_sent(&mut self, packet: &Packet) {
        // The world discards what a node sends in the call in which it loses power.
        if let Some(capture) = &mut self.execution.diagnostics.capture
            && !self.cx.disk().has_crashed()
        {
            capture.sent(self.execution.now, self.node.me, packet);
        }
    }

    /// Records the rest of a call into the node.
    pub(crate) fn record_end(&mut self) {
        self.record_io();
        if self.cx.disk().has_crashed() {
            self.execution.log(self.node.me, "crash point: the node loses power");
            self.record_event(|| EventKind::Crashed);
        }
    }
}
