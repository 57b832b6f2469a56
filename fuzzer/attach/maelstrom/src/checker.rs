//! Checks the properties that all workloads share, and reports the violations that the workload finds.

use crate::execution::{AVAILABLE, Execution, SILENCE_MAX};
use crate::node::{Nodes, View};
use crate::process::{NodeError, STARTS};
use crate::recovery::RecoveryDriver;
use misrule_history::specifications::Cell;
use misrule_launch::{DeadThread, without_secrets};
use misrule_models::{Key, NodeId, stable_hash};
use misrule_workloads::{Entry, Undecided};
use misrule_world::histories::{Linearizable, Listener};
use misrule_world::machine::own_code;
use misrule_world::{
    Checker, Choice, Direction, Enabled, Recovering, Recovers, Recovery, Report, Seen, Tally, Violation, bits,
};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

/// The lens: the kinds of messages in flight to a node, and the messages in flight between nodes and
/// services.
pub(crate) const LENS: &str = "waiting@impl";

/// The properties of running nodes, for every workload.
pub(crate) const PROPERTIES: [(&str, &str); 5] = [
    ("node-runs", "A node never ends by itself."),
    ("node-settles", "A node reads its input, and is done with it after some time."),
    ("node-speaks-the-protocol", "A node writes nothing but messages to standard output."),
    ("requests-are-answered", "Without faults, a node answers every request."),
    AVAILABLE,
];

/// Clients send no request while more messages than this are in flight. A recovery delivers these messages
/// and all that they trigger, which would take far longer than the execution itself.
const BACKLOG_MAX: usize = 64;

pub(crate) struct WorkloadChecker {
    execution: Rc<RefCell<Execution>>,
    entry: &'static Entry,
    listener: Listener<Cell>,
    /// The position of [`LENS`] among the lenses of this run.
    lens: Option<u8>,
    driver: RefCell<Option<RecoveryDriver>>,
    undecided: Undecided,
}

impl WorkloadChecker {
    pub(crate) fn new(
        execution: Rc<RefCell<Execution>>,
        entry: &'static Entry,
        history: Option<Linearizable<Cell>>,
        lens: Option<u8>,
    ) -> Self {
        Self {
            execution,
            entry,
            listener: Listener::new(history),
            lens,
            driver: RefCell::default(),
            undecided: Undecided::default(),
        }
    }

    /// Notes a fault or the start of a recovery, and checks the step.
    fn follow_step(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        let mut execution = self.execution.borrow_mut();
        if seen.choice.kind().is_fault() {
            execution.last_activity = execution.clock.now();
            execution.first_fault_at = execution.first_fault_at.or(Some(execution.last_activity));
        }
        execution.has_crashed |= matches!(seen.choice, Choice::Crash { .. });
        if let Choice::Recover { .. } = seen.choice {
            execution.recovery = Some(Duration::ZERO);
            execution.is_congested = false;
            self.driver = RefCell::new(Some(RecoveryDriver::new(&execution, self.entry.converges)));
        }
        drop(execution);
        self.check_step(seen, report);
        self.listener.after(seen.choice, seen.clients, report);
    }

    /// Looks for a violation, updates the shared state, and reports coverage points.
    fn check_step(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        if report.violation.is_none() {
            // The message may quote a reply.
            let hide = |it: Violation| Violation { message: without_secrets(&it.message).into_owned(), ..it };
            report.violation = self.violation(seen).map(hide);
        }
        let mut execution = self.execution.borrow_mut();
        let paused = bits(seen.up).filter(|node| !seen.links.is_open(*node, *node));
        execution.paused = paused.map(|node| 1 << node).sum();
        if execution.recovery.is_none() {
            // A message that cannot arrive does not hold time back.
            let can_arrive = |&(from, to): &_| seen.links.is_open(from, to) && seen.up >> to & 1 == 1;
            execution.oldest = oldest_in_flight(seen, can_arrive);
            execution.due = seen.views.iter().filter_map(|view| view.due).min();
            execution.is_congested = self.entry.converges.is_some()
                && links(seen).flat_map(|(from, to)| seen.links.waiting(from, to)).nth(BACKLOG_MAX).is_some();
        }
        self.undecided.note(&*execution.workload, execution.is_unwatched);
        if let Some(lens) = self.lens.filter(|_| seen.watch.keys) {
            for to in bits(seen.touched) {
                let waiting = (0..seen.views.len() as NodeId).flat_map(|from| seen.links.waiting(from, to));
                let kinds: BTreeSet<u8> = waiting.map(|(_, kind)| kind).collect();
                let code = stable_hash(&(kinds, seen.up & (1 << to) != 0));
                report.keys.push(Key { lens, facet: 0, code });
            }
            // Sorted, so that it does not matter which node has which messages in flight to or from services.
            let mut services: Vec<u16> = seen.views.iter().map(|view| view.services).collect();
            services.sort_unstable();
            report.keys.push(Key { lens, facet: 1, code: stable_hash(&services) });
        }
    }

    fn violation(&self, seen: &Seen<'_, Nodes>) -> Option<Violation> {
        let broken = self.execution.borrow_mut().violation.take();
        if self.execution.borrow().is_unwatched {
            return None;
        }
        let error = |(view, node): (&View, NodeId)| {
            let NodeError::Violated { property, text, detail } = view.error.as_ref()? else { return None };
            let text = format!("{} {text}", seen.system.directory.names.name(node));
            let checker = if *property == STARTS { "boot" } else { "node" };
            Some(Violation { detail: detail.clone(), ..Violation::new(checker, *property, text) })
        };
        broken.or_else(|| seen.views.iter().zip(0..).find_map(error)).or_else(|| self.unanswered(seen))
    }

    /// Reports a request that must be answered, but never will be because all nodes are idle or silent.
    fn unanswered(&self, seen: &Seen<'_, Nodes>) -> Option<Violation> {
        let execution = self.execution.borrow();
        let (checker, property) = match execution.first_fault_at {
            None => ("node", "requests-are-answered"),
            Some(_) if execution.is_total && !execution.has_crashed => ("workload", AVAILABLE.0),
            Some(_) => return None,
        };
        let starting = seen
            .views
            .iter()
            .zip(0..)
            .find(|(view, _)| view.is_starting && execution.first_fault_at.is_none());
        let is_idle = seen.views.iter().all(View::is_idle);
        let open = if is_idle { execution.open.values().next() } else { execution.forgotten() };
        let starting = starting.filter(|_| is_idle);
        if open.is_none() && starting.is_none() || oldest_in_flight(seen, |_| true).is_some() {
            return None;
        }
        if let Some((_, node)) = starting {
            let name = seen.system.directory.names.name(node);
            let text =
                format!("{name} has not answered `init`: all nodes are idle, and no message is on its way");
            return Some(Violation::new("node", "node-starts", text));
        }
        let hint = if seen.views.iter().all(|view| view.replied.is_empty()) {
            " (does the program flush its standard output?)"
        } else {
            ""
        };
        let state =
            if is_idle { "are idle".to_owned() } else { format!("have been silent for {SILENCE_MAX:?}") };
        let text = format!("{}: all nodes {state}, and no message is on its way{hint}", open?.unanswered());
        let views = bits(seen.up).map(|node| (node, &seen.views[usize::from(node)]));
        let (detail, remark) = dead_thread(seen.system, views).unwrap_or_default();
        Some(Violation { detail, ..Violation::new(checker, property, text + &remark) })
    }
}

/// The detail of a failure that a dead thread of these nodes may explain, and the end of its message.
fn dead_thread<'a>(
    nodes: &Nodes,
    mut views: impl Iterator<Item = (NodeId, &'a View)>,
) -> Option<(String, String)> {
    views.find_map(|(node, view)| {
        let dead = DeadThread::of(&view.death.as_ref()?.iter().map(String::as_str).collect::<Vec<_>>())?;
        let remark = dead.clause(&nodes.directory.names.name(node)) + &dead.quote;
        Some((dead.cause.signature, remark))
    })
}

fn links(seen: &Seen<'_, Nodes>) -> impl Iterator<Item = (NodeId, NodeId)> {
    let nodes = seen.views.len() as NodeId;
    (0..nodes).flat_map(move |from| (0..nodes).map(move |to| (from, to)))
}

/// When the oldest message in flight was sent, of those on the links that count and those of services.
fn oldest_in_flight(seen: &Seen<'_, Nodes>, counts: impl Fn(&(NodeId, NodeId)) -> bool) -> Option<Duration> {
    let links = links(seen).filter(counts);
    let on_links = links.filter_map(|(from, to)| Some(seen.links.waiting(from, to).next()?.0.stamp.sent));
    on_links.chain(bits(seen.up).filter_map(|node| seen.views[usize::from(node)].oldest)).min()
}

impl Checker<Nodes> for WorkloadChecker {
    fn reset(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        own_code(|| {
            self.listener.reset();
            self.undecided.begin();
            self.check_step(seen, report);
        });
    }

    fn after(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        own_code(|| self.follow_step(seen, report));
    }

    fn recovers(&self) -> Option<&dyn Recovers<Nodes>> {
        let has_load = own_code(|| !self.execution.borrow().pace.load.is_zero());
        (self.entry.converges.is_some() || has_load).then_some(self)
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let execution = self.execution.borrow();
        let mut undecided = self.listener.undecided();
        undecided.extend(self.undecided.counts());
        let traffic = execution.counts.traffic(self.entry.operations);
        Tally { undecided, repeats: execution.repeated.counts, traffic, ..Tally::default() }
    }
}

impl Recovers<Nodes> for WorkloadChecker {
    fn policy(&self) -> Recovery {
        // `RecoveryDriver` enforces its own limits.
        Recovery { operation: self.entry.converges, steps_max: u32::MAX, sampled: 0, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Nodes>) -> bool {
        own_code(|| bits(now.core).all(|node| self.execution.borrow().workload.missing_at(node).is_none()))
    }

    fn waits_for(&self, _now: &Recovering<'_, Nodes>, node: NodeId) -> String {
        own_code(|| self.execution.borrow().workload.missing_at(node)).unwrap_or_else(|| "nothing".to_owned())
    }

    fn direct(&self, now: &Recovering<'_, Nodes>, enabled: &Enabled) -> Option<Direction> {
        own_code(|| {
            let mut driver = self.driver.borrow_mut();
            let direction = driver.as_mut()?.next(&mut self.execution.borrow_mut(), now, enabled);
            let Direction::Stalled(time) = &direction else { return Some(direction) };
            let dead = dead_thread(now.system, bits(now.core).zip(now.core_views()));
            let stall =
                dead.map(|(detail, remark)| Direction::StalledBy { time: time.clone(), detail, remark });
            Some(stall.unwrap_or(direction))
        })
    }
}
