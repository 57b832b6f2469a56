//! The checker of linearizability.

use super::{Processes, describe, nothing, outcome};
use crate::report::{Report, Violation};
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::{Answer, Call, ClientEvent};
use crate::support::cancel;
use misrule_history::{Misfit, Online, OnlineState, OnlineVerdict, Operation, Specification, Value};

/// The most configurations that the checker tries in one execution before it gives up, undecided. Each takes
/// about 50 bytes until the next execution begins.
pub const CONFIGURATIONS_MAX: usize = 100_000;

/// Checks after each answer whether all that clients saw is linearizable: whether each call could have taken
/// effect at one moment between its request and its answer. The step of the first answer that fits no order
/// fails.
///
/// ```
/// use misrule_history::specifications::Cell;
/// use misrule_world::{Answer, Argument, Call, ClientEvent, Operation, Report, Vocabulary};
/// use misrule_world::histories::Linearizable;
///
/// let operation = Operation::new;
/// let operations = vec![operation("write", Argument::Fresh), operation("read", Argument::None)];
/// let vocabulary = Vocabulary { nodes: 2, operations, clients: 2, ..Vocabulary::default() };
/// let mut checker = Linearizable::new(&vocabulary, Cell::register());
///
/// // Client 1 writes 7 and is told so; then client 2 reads nothing.
/// let write = Call::new(0, 1).unwrap();
/// let read = Call::new(1, 2).unwrap();
/// let mut report = Report::default();
/// for event in [
///     ClientEvent::Asked { call: write, node: 0, operation: 0, argument: 7 },
///     ClientEvent::Answered { call: write, answer: Answer::Nothing },
///     ClientEvent::Asked { call: read, node: 1, operation: 1, argument: 0 },
///     ClientEvent::Answered { call: read, answer: Answer::Nothing },
/// ] {
///     assert!(report.violation.is_none());
///     checker.after(&[event], &mut report);
/// }
/// let violation = report.violation.unwrap();
/// assert_eq!((violation.checker, violation.property.as_str()), ("history", "linearizable"));
/// assert_eq!(violation.message, "c2's `read` returned nothing; only 7 fits what clients saw before");
/// ```
pub struct Linearizable<S: Specification> {
    vocabulary: Vocabulary,
    online: Online<S>,
    calls: Calls,
    undecided: u64,
}

/// A checker's part of a snapshot.
pub(super) struct Forked<S: Specification> {
    online: OnlineState<S>,
    calls: Calls,
}

/// The open calls of all clients. This does not depend on the specification, so it is compiled once.
struct Calls {
    processes: Processes,
    /// For each client.
    open: Vec<Open>,
}
crate::clone_in_place!(Calls { processes, open });

/// The open call of a client.
#[derive(Clone)]
struct Open {
    /// The call, if one is open, and the number by which `online` knows it.
    call: Option<(Call, usize)>,
    /// The request. The client's next call reuses its buffers.
    operation: Operation,
    list: Vec<Value>,
}

impl Default for Open {
    fn default() -> Self {
        Self { call: None, operation: nothing(), list: Vec::new() }
    }
}

impl Calls {
    fn new(vocabulary: &Vocabulary) -> Self {
        let open = (0..vocabulary.clients).map(|_| Open::default()).collect();
        Self { processes: Processes::new(vocabulary), open }
    }

    fn reset(&mut self) {
        self.processes.reset();
        for open in &mut self.open {
            open.call = None;
        }
    }

    /// Writes down a request. `None` if the vocabulary has no such client.
    fn ask(
        &mut self,
        vocabulary: &Vocabulary,
        call: Call,
        operation: u8,
        argument: u32,
    ) -> Option<&mut Open> {
        let open = self.open.get_mut(usize::from(call.client()))?;
        describe(&mut open.operation, &mut open.list, vocabulary, operation, argument);
        open.operation.process = self.processes.of(call);
        Some(open)
    }

    /// Closes a call. Returns its number in the online checker, and its operation with the outcome.
    fn answer(&mut self, call: Call, answer: Answer) -> Option<(usize, &Operation)> {
        let open = self.open.get_mut(usize::from(call.client()))?;
        let (_, number) = open.call.take_if(|(known, _)| *known == call)?;
        // Nothing reads the error text, and an empty one allocates nothing.
        open.operation.outcome = outcome(answer, "");
        Some((number, &open.operation))
    }

    /// The online checker keeps the operation open, because it may still take effect.
    fn abandon(&mut self, call: Call) {
        self.processes.abandon(call);
        if let Some(open) = self.open.get_mut(usize::from(call.client())) {
            open.call = None;
        }
    }
}

impl<S: Specification> Linearizable<S> {
    /// Makes a checker. The vocabulary's operations must be those of the specification.
    pub fn new(vocabulary: &Vocabulary, specification: S) -> Self {
        Self::within(vocabulary, specification, CONFIGURATIONS_MAX)
    }

    /// Like [`new`](Self::new), with another limit than [`CONFIGURATIONS_MAX`].
    pub fn within(vocabulary: &Vocabulary, specification: S, configurations_max: usize) -> Self {
        Self {
            vocabulary: vocabulary.clone(),
            online: Online::new(specification, configurations_max).stopped_by(cancel::requested),
            calls: Calls::new(vocabulary),
            undecided: 0,
        }
    }

    /// Begins an execution.
    pub fn reset(&mut self) {
        self.online.reset();
        self.calls.reset();
    }

    /// Checks the client events of a step, and puts a violation into the report unless it has one. An
    /// operation that the specification lacks is a violation too.
    pub fn after(&mut self, clients: &[ClientEvent], report: &mut Report) {
        for event in clients {
            if let Err(misfit) = self.record(*event, report) {
                report_misfit(&misfit, report);
            }
        }
    }

    /// The property's name, and the number of executions in which the checker reached its limit and left the
    /// rest unchecked. For [`Tally::undecided`](crate::Tally::undecided).
    pub fn undecided(&self) -> (&'static str, u64) {
        ("linearizable", self.undecided)
    }

    pub(super) fn fork(&self) -> Forked<S> {
        Forked { online: self.online.fork(), calls: self.calls.clone() }
    }

    pub(super) fn resume(&mut self, from: &Forked<S>) {
        self.online.resume(&from.online);
        self.calls.clone_from(&from.calls);
    }

    fn record(&mut self, event: ClientEvent, report: &mut Report) -> Result<(), Misfit> {
        match event {
            ClientEvent::Asked { call, operation, argument, .. } => {
                if let Some(open) = self.calls.ask(&self.vocabulary, call, operation, argument) {
                    open.call = Some((call, self.online.invoke(&open.operation)?));
                }
            }
            // A retry is the same operation, which must take effect at most once.
            ClientEvent::Retried { .. } => {}
            ClientEvent::Answered { call, answer } => self.answered(call, answer, report)?,
            ClientEvent::Abandoned { call } => self.calls.abandon(call),
        }
        Ok(())
    }

    fn answered(&mut self, call: Call, answer: Answer, report: &mut Report) -> Result<(), Misfit> {
        let Some((number, asked)) = self.calls.answer(call, answer) else { return Ok(()) };
        // An execution fails or gives up only once.
        if self.online.verdict() != OnlineVerdict::Holds {
            return Ok(());
        }
        match self.online.answer(number, asked)? {
            OnlineVerdict::Holds => {}
            // A canceled step does not count as undecided.
            OnlineVerdict::Unknown => self.undecided += u64::from(!cancel::requested()),
            OnlineVerdict::Broken => {
                let allowed = self.online.allowed().join(" or ");
                report_answer(call, asked, answer, &allowed, report);
            }
        }
        Ok(())
    }
}

#[cold]
fn report_misfit(misfit: &Misfit, report: &mut Report) {
    let text = format!("the target does not fit its specification: {}", misfit.text);
    report.violation.get_or_insert(Violation::new("history", "fits-specification", text));
}

/// `allowed` lists the answers that would have been linearizable.
#[cold]
fn report_answer(call: Call, asked: &Operation, answer: Answer, allowed: &str, report: &mut Report) {
    let allowed = allowed.replace("null", "nothing");
    let client = call.client() + 1;
    let question = question(asked);
    let text =
        format!("c{client}'s `{question}` returned {answer}; only {allowed} fits what clients saw before");
    report.violation.get_or_insert(Violation::new("history", "linearizable", text));
}

/// The request as steps and schedules write it, such as `cas k0=1->2`.
fn question(asked: &Operation) -> String {
    let Some(key) = &asked.key else { return asked.question() };
    let name = &asked.function;
    let number = |value: &Value| if *value == Value::Nil { "0".to_owned() } else { value.to_string() };
    match &asked.argument {
        Value::Nil => format!("{name} k{key}"),
        Value::List(values) => {
            format!("{name} k{key}={}", values.iter().map(number).collect::<Vec<_>>().join("->"))
        }
        value => format!("{name} k{key}={value}"),
    }
}
