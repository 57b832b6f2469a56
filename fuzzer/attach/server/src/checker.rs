//! Checks the steps of servers.

use crate::config::{Action, Config};
use crate::evidence::Evidence;
use crate::execution::Execution;
use crate::exits::RUNS;
use crate::half_open;
use crate::history::{Entry, EntryType};
use crate::lenses::Lens;
use crate::recovery::RecoveryDriver;
use crate::system::Servers;
use misrule_history::specifications::Cell;
use misrule_models::NodeId;
use misrule_workloads::Undecided;
use misrule_world::histories::{Linearizable, Listener};
use misrule_world::{
    Checker, Choice, ClientEvent, Direction, DiskOutcome, Enabled, Recovering, Recovers, Recovery, Report,
    Role, Seen, ServerFault, Setup, Tally, Violation, bits, machine,
};
use serde_json::json;
use std::any::Any;
use std::cell::RefCell;
use std::rc::Rc;

pub(crate) struct ServerChecker {
    config: Rc<Config>,
    execution: Rc<RefCell<Execution>>,
    listener: Listener<Cell>,
    lenses: Vec<(u8, Lens)>,
    driver: RefCell<RecoveryDriver>,
    undecided: Undecided,
}

/// The checker's part of a snapshot. The system saves the execution.
struct Saved {
    listener: Box<dyn Any>,
    undecided: Undecided,
}

impl ServerChecker {
    pub(crate) fn new(Servers { config, execution, .. }: &Servers, setup: &Setup) -> Self {
        Self {
            config: Rc::clone(config),
            execution: Rc::clone(execution),
            listener: Listener::new(
                config
                    .entry
                    .is_linearizable()
                    .then(|| Linearizable::new(&config.vocabulary, Cell::key_value())),
            ),
            lenses: Lens::among(&setup.lenses),
            driver: RefCell::default(),
            undecided: Undecided::default(),
        }
    }

    fn note_fault(&self, choice: Choice) {
        use DiskOutcome::{NoSpace, ReadError, ShortRead, ShortWrite, WriteError};
        let execution = &mut *self.execution.borrow_mut();
        execution.has_had_fault |= choice.role().is_of_fault();
        // A failpoint counts when it strikes.
        let fault = choice.server_fault().filter(|kind| *kind != ServerFault::Failpoint);
        if let Some(fault) = fault.filter(|_| choice.role() == Role::Fault) {
            *execution.server_counts.faults.entry(fault).or_default() += 1;
        }
        match choice {
            Choice::Cut { from, to }
            | Choice::Heal { from, to }
            | Choice::Clog { from, to }
            | Choice::Unclog { from, to } => {
                let body = json!({ "to": to + 1 });
                execution.add_entry(|| Entry::new(EntryType::Fault, choice.word(), Some(from), &body));
            }
            Choice::Disk { node, .. } => execution.add_fault(choice.word(), Some(node)),
            Choice::Recover { .. } => execution.begin_recovery(),
            // The other faults enter the history when they take effect.
            _ => {}
        }
        // After these faults, the server knows exactly what its files hold.
        if let Choice::Disk { node, outcome, .. } = choice
            && !matches!(outcome, WriteError | NoSpace | ShortWrite | ReadError | ShortRead)
        {
            execution.record(node).has_corrupting_fault = true;
        }
    }

    fn follow_step(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        self.note_fault(seen.choice);
        if let Choice::Recover { core } = seen.choice {
            self.driver.replace(RecoveryDriver::new(self.execution.borrow().now, core));
        }
        self.check_step(seen, report);
        if report.violation.is_none() {
            let is_own = |operation| matches!(self.config.action(operation), Action::Own(_));
            // The listener ignores the answer to a call that it has not seen.
            let mut events = seen.clients.to_vec();
            events.retain(|it| !matches!(*it, ClientEvent::Asked { operation, .. } if is_own(operation)));
            self.listener.after(seen.choice, &events, report);
        }
        let mut execution = self.execution.borrow_mut();
        if execution.has_had_fault {
            execution.excuses.blame.note_fault();
        }
        // The skip may be the cause, so the violation only ends the overtime.
        if !execution.skipped.is_zero() {
            execution.violation = report.violation.take();
        }
        if let Some(violation) = &mut report.violation {
            self.driver.borrow().count_end(&mut execution);
            // An exit has its own log.
            if violation.property != RUNS.0 {
                Evidence::of(&self.config, &execution).quote_in(violation);
            }
        }
        drop(execution);
        report.violation = report.violation.take().map(|it| self.excuse_violation(it));
    }

    fn check_step(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        let execution = &mut *self.execution.borrow_mut();
        report.violation.clone_from(&execution.violation);
        execution.counts.passed(execution.now, execution.has_had_fault, execution.diagnostics.inexact);
        let is_unwatched = execution.excuses.unwatched.is_some() && execution.violation.is_none();
        self.undecided.note(&*execution.workload, is_unwatched);
        let views: Vec<_> = bits(seen.up).map(|node| &seen.views[usize::from(node)].values[..]).collect();
        for (at, lens) in self.lenses.iter().filter(|_| seen.watch.keys) {
            lens.add_keys(*at, &views, execution, &mut report.keys);
        }
        execution.coverage.shapes.clear();
        execution.coverage.new_functions.clear();
    }
}

impl Checker<Servers> for ServerChecker {
    fn reset(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        self.listener.reset();
        self.driver.take();
        self.undecided.begin();
        machine::own_code(|| self.check_step(seen, report));
    }

    fn after(&mut self, seen: &Seen<'_, Servers>, report: &mut Report) {
        machine::own_code(|| self.follow_step(seen, report));
    }

    fn excuse_violation(&self, violation: Violation) -> Violation {
        self.execution.borrow().excuses.blame.judge(violation)
    }

    fn recovers(&self) -> Option<&dyn Recovers<Servers>> {
        Some(self)
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        let listener = Checker::<Servers>::save(&self.listener)?;
        Some(Box::new(Saved { listener, undecided: self.undecided.clone() }))
    }

    fn load(&mut self, saved: &dyn Any) {
        let saved: &Saved = saved.downcast_ref().expect("a snapshot comes from the same target");
        Checker::<Servers>::load(&mut self.listener, &*saved.listener);
        self.driver.take();
        self.undecided.clone_from(&saved.undecided);
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let mut undecided = self.listener.undecided();
        undecided.extend(self.undecided.counts());
        let execution = self.execution.borrow();
        let traffic = execution.finished_counts().traffic(&self.config.vocabulary.operations);
        Tally { undecided, traffic, servers: execution.server_counts.clone(), ..Tally::default() }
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
        self.execution.borrow().requests.failing == 0
    }

    fn waits_for(&self, _now: &Recovering<'_, Servers>, node: NodeId) -> String {
        let record = self.execution.borrow_mut().record(node).clone();
        let what = if self.driver.borrow().is_writing() { "write" } else { "request" };
        let wait = match record.error {
            _ if record.exits_after_faults > 0 => "its server to stay up".to_owned(),
            _ if self.config.node(node).has_suite() => "its tests to pass".to_owned(),
            _ if self.config.node(node).client.is_none() => "nothing: it has no client".to_owned(),
            Some(error) => format!("a {what} that succeeds (its last got: {error:.200})"),
            None => "nothing: it serves".to_owned(),
        };
        wait + &half_open::describe(&self.execution.borrow(), node)
    }

    fn direct(&self, _now: &Recovering<'_, Servers>, enabled: &Enabled) -> Option<Direction> {
        let execution = &mut *self.execution.borrow_mut();
        let direction = machine::own_code(|| self.driver.borrow_mut().next(&self.config, execution, enabled));
        if let (Direction::Inconclusive, Some(doubt)) = (&direction, execution.excuses.doubt) {
            *execution.server_counts.doubts.entry(doubt.text().to_owned()).or_default() += 1;
        }
        let has_skipped = !execution.skipped.is_zero();
        execution.server_counts.passed_after_skips +=
            u64::from(matches!(direction, Direction::Progressed) && has_skipped);
        Some(execution.excuses.blame.judge_recovery(direction))
    }
}
