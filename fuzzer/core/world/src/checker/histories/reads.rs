//! The checker of banks, counters and sets.

use super::{Processes, describe, nothing};
use crate::adapter::system::System;
use crate::checker::{Checker, Seen};
use crate::report::{Report, Violation};
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::{Answer, Call, ClientEvent};
use misrule_history::workloads::{Workload, check};
use misrule_history::{History, Limits, Outcome, Value};
use std::any::Any;

/// Checks the reads of a bank, a counter or a set. The vocabulary's operations are `read`, and `transfer` or
/// `add`.
///
/// Any read may be the last of its execution, so each read must include all updates that were acknowledged
/// before it began. The step of the first wrong read fails, even if Jepsen would
/// [excuse](misrule_history::workloads::Checked::excused) the anomaly. For a set that only converges, use
/// [`Writes`](super::Writes). A retried call must take effect at most once.
///
/// An [`Answer`] holds one number, which stands for a read's result as follows. [`Answer::Nothing`] counts
/// as 0. For anything more, use [`after_with`](Self::after_with).
///
/// | workload | the number |
/// | --- | --- |
/// | bank | the sum of the balances |
/// | counter | the count |
/// | set | a bit for each element, so `add` takes `Argument::Below(32)` |
///
/// Each read checks the execution's whole history again, which allocates.
///
/// ```
/// use misrule_history::workloads::Workload;
/// use misrule_world::histories::Reads;
/// use misrule_world::{Answer, Argument, Call, ClientEvent, Operation, Report, Vocabulary};
///
/// let operations = vec![Operation::new("add", Argument::Below(5)), Operation::new("read", Argument::None)];
/// let vocabulary = Vocabulary { nodes: 1, operations, clients: 1, ..Vocabulary::default() };
/// let mut checker = Reads::new(&vocabulary, Workload::Counter);
///
/// let add = Call::new(0, 1).unwrap();
/// let read = Call::new(0, 2).unwrap();
/// let events = [
///     ClientEvent::Asked { call: add, node: 0, operation: 0, argument: 3 },
///     ClientEvent::Answered { call: add, answer: Answer::Nothing },
///     ClientEvent::Asked { call: read, node: 0, operation: 1, argument: 0 },
///     ClientEvent::Answered { call: read, answer: Answer::Number(6) },
/// ];
/// let mut report = Report::default();
/// checker.after(&events, &mut report);
/// let violation = report.violation.unwrap();
/// assert_eq!((violation.property.as_str(), violation.detail.as_str()), ("counter", "out-of-bounds"));
/// assert_eq!(violation.message, "c1: a read returned 6, but the adds allow only 3");
/// ```
#[derive(Clone)]
pub struct Reads {
    vocabulary: Vocabulary,
    workload: Workload,
    history: History,
    processes: Processes,
}

impl Reads {
    /// Makes a checker. Its violations have the workload's [name](Workload::name) as their property.
    pub fn new(vocabulary: &Vocabulary, workload: Workload) -> Self {
        let processes = Processes::new(vocabulary);
        Self { vocabulary: vocabulary.clone(), workload, history: History::new(), processes }
    }

    /// Begins an execution.
    pub fn reset(&mut self) {
        self.history = History::new();
        self.processes.reset();
    }

    /// Checks the client events of a step, and puts a violation into the report unless it has one. An
    /// operation that the workload lacks is a violation too.
    pub fn after(&mut self, clients: &[ClientEvent], report: &mut Report) {
        let decode = match self.workload {
            Workload::Bank(_) => |sum: u32| Value::List(vec![Value::Integer(sum.into())]),
            Workload::Set | Workload::SetFull => |bits: u32| {
                Value::List((0..32).filter(|bit| bits >> bit & 1 == 1).map(Value::Integer).collect())
            },
            _ => |count: u32| Value::Integer(count.into()),
        };
        let result = |_, answer| match answer {
            Answer::Number(number) => decode(number),
            Answer::Bool(value) => Value::Bool(value),
            Answer::Nothing | Answer::Failed => decode(0),
        };
        self.after_with(clients, result, report);
    }

    /// Like [`after`](Self::after), but `result` supplies the value of each successful read: a list of
    /// elements, a list of balances, or an integer. It can take that value from the view of the node that
    /// answered.
    pub fn after_with(
        &mut self,
        clients: &[ClientEvent],
        mut result: impl FnMut(Call, Answer) -> Value,
        report: &mut Report,
    ) {
        for event in clients {
            match *event {
                ClientEvent::Asked { call, operation, argument, .. } => self.ask(call, operation, argument),
                ClientEvent::Retried { .. } => {}
                ClientEvent::Answered { call, answer } => self.answer(call, answer, &mut result, report),
                ClientEvent::Abandoned { call } => self.processes.abandon(call),
            }
        }
    }

    fn ask(&mut self, call: Call, operation: u8, argument: u32) {
        let mut asked = nothing();
        describe(&mut asked, &mut Vec::new(), &self.vocabulary, operation, argument);
        let recorded =
            self.history.invoke(self.processes.of(call), asked.function, asked.key, asked.argument);
        debug_assert!(recorded.is_ok(), "a client has one call open at most");
    }

    fn answer(
        &mut self,
        call: Call,
        answer: Answer,
        result: &mut dyn FnMut(Call, Answer) -> Value,
        report: &mut Report,
    ) {
        let process = self.processes.of(call);
        let Some(open) = self.history.open(process) else { return };
        let is_read = open.function == "read";
        let outcome = match answer {
            Answer::Failed => Outcome::Failed { error: None },
            _ if is_read => Outcome::Ok(result(call, answer)),
            // `false` may mean that the update was refused, or that the element was there already.
            Answer::Bool(false) => Outcome::Unknown,
            _ => Outcome::Ok(Value::Nil),
        };
        // Check after a successful read, and after a failed update, which an earlier read may have seen.
        let may_fail = is_read != (answer == Answer::Failed);
        if self.history.complete(process, outcome).is_ok() && may_fail && report.violation.is_none() {
            report.violation = self.find_violation();
        }
    }

    fn find_violation(&self) -> Option<Violation> {
        let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
        let checked = match check(&self.history, &self.workload, limits) {
            Ok(checked) => checked,
            Err(misfit) => {
                let text = format!("the target does not fit its specification: {}", misfit.text);
                return Some(Violation::new("history", "fits-specification", text));
            }
        };
        let anomaly = checked.anomalies.first().or(checked.excused.first())?;
        let read = &self.history.operations()[*anomaly.operations.last()?];
        let client = read.process % u64::from(self.vocabulary.clients.max(1)) + 1;
        let violation =
            Violation::new("history", self.workload.name(), format!("c{client}: {}", anomaly.summary));
        Some(Violation { detail: anomaly.name.to_owned(), ..violation })
    }
}

impl<S: System> Checker<S> for Reads {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {
        Reads::reset(self);
    }

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        if !seen.clients.is_empty() {
            Reads::after(self, seen.clients, report);
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        Some(Box::new((self.history.clone(), self.processes.clone())))
    }

    fn load(&mut self, saved: &dyn Any) {
        if let Some((history, processes)) = saved.downcast_ref::<(History, Processes)>() {
            self.history.clone_from(history);
            self.processes.clone_from(processes);
        }
    }
}
