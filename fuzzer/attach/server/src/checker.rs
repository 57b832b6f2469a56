//! Checks the steps of servers, and derives coverage from their packets and logs.

use crate::config::Config;
use crate::execution::Execution;
use crate::recovery::RecoveryDriver;
use crate::system::Servers;
use misrule_history::specifications::Cell;
use misrule_models::{Key, NodeId, stable_hash};
use misrule_workloads::ExecutionCounter;
use misrule_world::histories::{Linearizable, Listener};
use misrule_world::{
    Checker, Choice, Direction, DiskOutcome, Enabled, Recovering, Recovers, Recovery, Report, Role, Seen,
    Setup, Tally, Violation, bits, cancel,
};
use std::cell::RefCell;
use std::mem::take;
use std::rc::Rc;

/// The lens: the views of all nodes, and the kinds of lines and packets of a step.
pub(crate) const LENS: &str = "activity@impl";

pub(crate) struct ServerChecker {
    config: Rc<Config>,
    execution: Rc<RefCell<Execution>>,
    listener: Listener<Cell>,
    /// The position of [`LENS`] among the lenses of this run.
    lens: Option<u8>,
    driver: RefCell<RecoveryDriver>,
    undecided: ExecutionCounter,
    unwatched: ExecutionCounter,
}

impl ServerChecker {
    pub(crate) fn new(Servers { config, execution, .. }: &Servers, setup: &Setup) -> Self {
        Self {
            config: Rc::clone(config),
            execution: Rc::clone(execution),
            listener: Listener::new(
                config.entry.linearizable.then(|| Linearizable::new(&config.vocabulary, Cell::key_value())),
            ),
            lens: setup.lenses.iter().position(|lens| lens == LENS).map(|at| at as u8),
            driver: RefCell::default(),
            undecided: ExecutionCounter::default(),
            unwatched: ExecutionCounter::default(),
        }
    }

    fn note_fault(&self, choice: Choice) {
        use DiskOutcome::{NoSpace, ReadError, ShortRead, ShortWrite, WriteError};
        let execution = &mut *self.execution.borrow_mut();
        execution.has_had_fault |= choice.role().is_of_fault();
        if let Some(fault) = choice.server_fault().filter(|_| choice.role() == Role::Fault) {
            *execution.server_counts.faults.entry(fault.kind).or_default() += 1;
        }
        // After these faults, the server knows exactly what its files hold.
        if let Choice::Disk { node, outcome, .. } = choice
            && !matches!(outcome, WriteError | NoSpace | ShortWrite | ReadError | ShortRead)
        {
            execution.record(node).has_corrupting_fault = true;
        }
    }

    fn check_step(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        let execution = &mut *self.execution.borrow_mut();
        report.violation.clone_from(&execution.violation);
        execution.counts.passed(execution.now, execution.has_had_fault, execution.inexact);
        // An execution that the end of a campaign cuts short does not count.
        self.undecided.note(execution.workload.is_undecided() && !cancel::requested());
        self.unwatched.note(execution.is_unwatched && execution.violation.is_none() && !cancel::requested());
        let shapes = take(&mut execution.shapes);
        let Some(lens) = self.lens.filter(|_| seen.watch.keys) else { return };
        // A term or an index only grows, so a number is replaced by its rank among the nodes.
        let values = || bits(seen.up).map(|node| &seen.views[usize::from(node)].values);
        let abstracted = |(at, value): (usize, &String)| match value.parse::<i64>() {
            Ok(own) => {
                values().filter(|other| other[at].parse().is_ok_and(|other: i64| other > own)).count() as u64
            }
            Err(_) => stable_hash(value),
        };
        let mut views: Vec<Vec<u64>> =
            values().map(|all| all.iter().enumerate().map(abstracted).collect()).collect();
        views.sort_unstable();
        let all = shapes.into_iter().chain([(0, stable_hash(&views))]);
        report.keys.extend(all.map(|(facet, code)| Key { lens, facet, code }));
    }
}

impl Checker<Servers> for ServerChecker {
    fn reset(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        self.listener.reset();
        self.undecided.begin();
        self.unwatched.begin();
        self.check_step(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        self.note_fault(seen.choice);
        if let Choice::Recover { core } = seen.choice {
            self.driver.replace(RecoveryDriver::new(self.execution.borrow().now, core));
        }
        self.check_step(seen, report);
        if report.violation.is_none() {
            self.listener.after(seen.choice, seen.clients, report);
        }
        report.violation = report.violation.take().map(|it| self.excuse_violation(it));
    }

    fn excuse_violation(&self, violation: Violation) -> Violation {
        self.execution.borrow().blame.judge(violation)
    }

    fn recovers(&self) -> Option<&dyn Recovers<Servers>> {
        Some(self)
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let mut undecided = self.listener.undecided();
        undecided.extend([("workload", self.undecided.count), ("node-settles", self.unwatched.count)]);
        let mut tally = Tally { undecided, ..Tally::default() };
        self.execution.borrow().counts.add_to(self.config.entry, &mut tally);
        self.execution.borrow().server_counts.add_to(&mut tally);
        tally
    }
}

impl Recovers<Servers> for ServerChecker {
    fn policy(&self) -> Recovery {
        // `RecoveryDriver` enforces its own limits.
        Recovery {
            operation: self.config.read_operation(),
            steps_max: u32::MAX,
            sampled: 0,
            ..Recovery::default()
        }
    }

    fn progressed(&self, _now: &Recovering<'_, Servers>) -> bool {
        self.execution.borrow().failing == 0
    }

    fn waits_for(&self, _now: &Recovering<'_, Servers>, node: NodeId) -> String {
        let error = self.execution.borrow_mut().record(node).error.clone();
        let what = if self.driver.borrow().is_writing() { "write" } else { "request" };
        match error {
            Some(error) => format!("a {what} that succeeds (its last got: {error:.200})"),
            None => "nothing: it serves".to_owned(),
        }
    }

    fn direct(&self, _now: &Recovering<'_, Servers>, enabled: &Enabled) -> Option<Direction> {
        let direction =
            self.driver.borrow_mut().next(&self.config, &mut self.execution.borrow_mut(), enabled);
        Some(self.execution.borrow().blame.judge_recovery(direction))
    }
}
