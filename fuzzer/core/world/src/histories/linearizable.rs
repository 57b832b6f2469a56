//! The checker of linearizability.

use super::{Processes, describe, nothing, outcome};
use crate::clients::{Answer, Call, ClientEvent};
use crate::report::{Report, Violation};
use crate::vocabulary::Vocabulary;
use misrule_history::{Misfit, Online, OnlineState, OnlineVerdict, Operation, Specification, Value};

/// Configurations that one execution may try and give up before the checker says that it does not know. Each takes
/// some 50 bytes until the next execution begins.
pub const CONFIGURATIONS_MAX: usize = 100_000;

/// Checks after each answer whether all that clients saw is linearizable: whether each call could have taken effect at
/// one moment between question and answer. The step of the first answer that fits no order fails.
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
/// let (write, read) = (Call::new(0, 1).unwrap(), Call::new(1, 2).unwrap());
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
    processes: Processes,
    /// For each client.
    open: Vec<Open>,
    undecided: u64,
}

/// A checker's part of a snapshot.
pub(super) struct Forked<S: Specification> {
    online: OnlineState<S>,
    processes: Processes,
    open: Vec<Open>,
}

/// The open call of a client.
#[derive(Clone)]
struct Open {
    /// The call, if one is open, and the number by which `online` knows it.
    call: Option<(Call, usize)>,
    /// What was asked; its memory is used again.
    operation: Operation,
    list: Vec<Value>,
}

impl Default for Open {
    fn default() -> Self {
        Self { call: None, operation: nothing(), list: Vec::new() }
    }
}

impl<S: Specification> Linearizable<S> {
    /// For a target with this vocabulary, whose operations are those of the specification.
    pub fn new(vocabulary: &Vocabulary, specification: S) -> Self {
        Self::within(vocabulary, specification, CONFIGURATIONS_MAX)
    }

    /// The same with another limit than [`CONFIGURATIONS_MAX`].
    pub fn within(vocabulary: &Vocabulary, specification: S, configurations_max: usize) -> Self {
        Self {
            vocabulary: vocabulary.clone(),
            online: Online::new(specification, configurations_max),
            processes: Processes::new(vocabulary),
            open: (0..vocabulary.clients).map(|_| Open::default()).collect(),
            undecided: 0,
        }
    }

    /// A new execution.
    pub fn reset(&mut self) {
        self.online.reset();
        self.processes.reset();
        for open in &mut self.open {
            open.call = None;
        }
    }

    /// Looks at what clients did and saw in a step, and puts a violation into the report if there is none yet. Operations
    /// that the specification does not have fail too.
    pub fn after(&mut self, clients: &[ClientEvent], report: &mut Report) {
        for event in clients {
            match self.saw(*event) {
                Ok(None) => {}
                Ok(Some(violation)) => drop(report.violation.get_or_insert(violation)),
                Err(misfit) => {
                    let text = format!("the target does not fit its specification: {}", misfit.text);
                    report.violation.get_or_insert(Violation::new("history", "fits-specification", text));
                }
            }
        }
    }

    /// In how many executions the limit was exceeded, so that what was seen from there on was not checked; for
    /// [`Tally::undecided`](crate::Tally::undecided).
    pub fn undecided(&self) -> (&'static str, u64) {
        ("linearizable", self.undecided)
    }

    pub(super) fn fork(&self) -> Forked<S> {
        Forked { online: self.online.fork(), processes: self.processes.clone(), open: self.open.clone() }
    }

    pub(super) fn resume(&mut self, from: &Forked<S>) {
        self.online.resume(&from.online);
        self.processes.clone_from(&from.processes);
        self.open.clone_from(&from.open);
    }

    fn saw(&mut self, event: ClientEvent) -> Result<Option<Violation>, Misfit> {
        match event {
            ClientEvent::Asked { call, operation, argument, .. } => {
                let process = self.processes.of(call);
                if let Some(open) = self.open.get_mut(usize::from(call.client())) {
                    let asked = &mut open.operation;
                    describe(asked, &mut open.list, &self.vocabulary, operation, argument);
                    asked.process = process;
                    open.call = Some((call, self.online.invoke(asked)?));
                }
                Ok(None)
            }
            ClientEvent::Retried { .. } => Ok(None),
            ClientEvent::Answered { call, answer } => self.answered(call, answer),
            ClientEvent::Abandoned { call } => {
                self.processes.abandon(call);
                if let Some(open) = self.open.get_mut(usize::from(call.client())) {
                    open.call = None;
                }
                Ok(None)
            }
        }
    }

    fn answered(&mut self, call: Call, answer: Answer) -> Result<Option<Violation>, Misfit> {
        let Some(open) = self.open.get_mut(usize::from(call.client())) else { return Ok(None) };
        let Some((_, number)) = open.call.take_if(|(known, _)| *known == call) else { return Ok(None) };
        if self.online.verdict() != OnlineVerdict::Holds {
            return Ok(None);
        }
        // The reason is not looked at, and an empty one takes no memory.
        let asked = &mut open.operation;
        asked.outcome = outcome(answer, "");
        match self.online.answer(number, asked)? {
            OnlineVerdict::Holds => Ok(None),
            OnlineVerdict::Unknown => {
                self.undecided += 1;
                Ok(None)
            }
            OnlineVerdict::Broken => {
                let allowed = self.online.allowed().join(" or ").replace("null", "nothing");
                let (client, question) = (call.client() + 1, asked.question());
                let text = format!(
                    "c{client}'s `{question}` returned {answer}; only {allowed} fits what clients saw before"
                );
                Ok(Some(Violation::new("history", "linearizable", text)))
            }
        }
    }
}
