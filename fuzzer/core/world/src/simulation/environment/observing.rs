//! Decides when an [`Observer`] follows, and shows it each step.

use super::violations::checker_failed;
use super::{Environment, StepData, StepMessage};
use crate::adapter::observe::{
    Datum, Event, Observer, Step, StepKind, Values, error, error_of, events, kept,
};
use crate::adapter::system::Input;
use crate::report::{Report, Watch};
use crate::schedule::choice::server_fault::Impact;
use crate::schedule::choice::{Choice, ChoiceKind};
use crate::schedule::vocabulary::{Argument, Keyed, KeyedValues, Vocabulary};
use crate::state::clients::{Answer, Call, ClientEvent};
use crate::support::panics::guard;
use misrule_interpose::CHECKER;
use misrule_models::NodeId;
use std::any::Any;
use std::ops::Range;
use std::rc::Rc;

/// The state of a world that has an observer, or that ignores the target's checkers.
#[derive(Default)]
pub(crate) struct Observing {
    pub(super) observer: Option<Box<dyn Observer>>,
    /// Whether the checker's violations are dropped, and the target's model does not run.
    ignores_checkers: bool,
    /// For each lens of the checker and the model, its position among the campaign's lenses. `None` if the
    /// observer has no lens.
    positions: Option<Vec<u8>>,
    /// Whether the observer follows this execution.
    follows: bool,
    /// The state that the observer starts the next execution in, and the last step that this covers.
    resumes: Option<(Rc<dyn Any>, u32)>,
    /// The first step of this execution that the observer sees.
    first_shown: u32,
    events: Vec<Event>,
    /// Step 0 starts all nodes, but the observer sees a step for each. These marks divide it.
    starts: Vec<Mark>,
}

/// The numbers of messages and events at the end of a node's first start.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Mark {
    sent: usize,
    events: usize,
}

impl Observing {
    pub(crate) fn new(
        observer: Option<Box<dyn Observer>>,
        ignores_checkers: bool,
        positions: Option<Vec<u8>>,
    ) -> Self {
        Self { observer, ignores_checkers, positions, ..Self::default() }
    }

    pub(super) fn follows_under(&self, watch: Watch) -> bool {
        let makes_keys = watch.keys && self.positions.is_some();
        self.observer.is_some() && (watch.conformance || makes_keys)
    }

    /// The observer's state, if it follows.
    pub(super) fn save(&self) -> Option<Box<dyn Any>> {
        self.observer.as_ref().filter(|_| self.follows).map(|observer| observer.save())
    }

    pub(super) fn load(&mut self, saved: &dyn Any) {
        self.first_shown = 0;
        if let Some(observer) = self.following() {
            observer.load(saved);
        }
    }

    fn following(&mut self) -> Option<&mut dyn Observer> {
        self.observer.as_deref_mut().filter(|_| self.follows)
    }
}

impl Environment {
    pub(crate) fn ignores_checkers(&self) -> bool {
        self.observing.as_ref().is_some_and(|observing| observing.ignores_checkers)
    }

    /// The watch without the model, if this world never runs one.
    pub(super) fn narrowed(&self, watch: Watch) -> Watch {
        Watch { model: watch.model && !self.ignores_checkers(), ..watch }
    }

    /// Whether the checker and the model see each step's input, sent messages and disk operations.
    #[inline]
    pub(crate) fn shows_io(&self) -> bool {
        self.checker_reads_io || self.watch.model
    }

    /// Decides whether the observer follows the execution that begins.
    pub(super) fn begin_observing(&mut self) {
        self.keeps_messages = self.shows_io();
        self.skips_checker = false;
        if let Some(observing) = &mut self.observing {
            observing.follows = observing.follows_under(self.watch);
            observing.starts.clear();
            observing.first_shown = 0;
            if let Some((saved, number)) = observing.resumes.take() {
                observing.load(&*saved);
                observing.first_shown = number + 1;
            }
            self.keeps_messages |= observing.follows;
        }
    }

    pub(crate) fn save_observer(&self) -> Option<Rc<dyn Any>> {
        self.observing.as_ref()?.save().map(Rc::from)
    }

    pub(crate) fn resume_observer(&mut self, saved: Rc<dyn Any>, number: u32) {
        if let Some(observing) = &mut self.observing {
            observing.resumes = Some((saved, number));
        }
    }

    /// Call this before a node's code runs.
    #[inline]
    pub(super) fn listen_for_events(&self) {
        if self.observing.as_ref().is_some_and(|observing| observing.follows) {
            events::listen();
        }
    }

    /// Marks the end of a node's first start.
    pub(super) fn note_start(&mut self, sent: usize) {
        if let Some(observing) = self.observing.as_mut().filter(|observing| observing.follows) {
            events::take(&mut observing.events);
            observing.starts.push(Mark { sent, events: observing.events.len() });
        }
    }

    /// Lets the observer follow a step, unless the node failed. It follows even if the checker failed,
    /// because its verdict decides the failure's cause.
    #[inline(never)]
    pub(super) fn observe(
        &mut self,
        data: &dyn StepData,
        node: Option<NodeId>,
        is_first: bool,
        node_failed: bool,
        report: &mut Report,
    ) {
        let Some(mut observing) = self.observing.take() else { return };
        let is_failure = report.violation.as_ref().is_some_and(|violation| error_of(violation).is_none());
        if observing.ignores_checkers && is_failure && !node_failed {
            report.violation = None;
            // A checker that has failed once may be in any state.
            self.skips_checker = true;
        }
        if let Some(positions) = &observing.positions {
            report.renumber_lenses(positions);
        }
        if observing.follows {
            events::take(&mut observing.events);
            let lost = events::take_lost();
            if let Some(text) = events::take_malformed() {
                report.violation = Some(error(text));
            } else if !node_failed && self.enabled.last().number >= observing.first_shown {
                let shown = guard(CHECKER, || self.show(&mut observing, data, node, is_first, lost, report));
                if let Err(unwound) = shown {
                    checker_failed(*unwound, report);
                }
            }
            observing.events.clear();
            observing.starts.clear();
        }
        self.observing = Some(observing);
    }

    /// Shows the observer an inner choice that emitted events or changed a view, as a step of its own node.
    /// Servers wait for seconds in one step, and an invariant may be false for only a part of that time.
    pub(crate) fn observe_inner(
        &mut self,
        data: &dyn StepData,
        node: NodeId,
        has_new_view: bool,
        report: &mut Report,
    ) {
        let is_wait = matches!(data.input(), Some(Input::Timer(_)));
        let is_shown = is_wait && report.violation.is_none();
        let Some(mut observing) = self.observing.take_if(|it| it.follows && is_shown) else { return };
        events::take(&mut observing.events);
        // A crash point takes effect inside the wait, but ends no step.
        let died = std::mem::take(&mut self.died);
        if (has_new_view || !observing.events.is_empty()) && self.step_number() >= observing.first_shown {
            let shown = guard(CHECKER, || self.show(&mut observing, data, Some(node), false, None, report));
            if let Err(unwound) = shown {
                checker_failed(*unwound, report);
            }
        }
        self.died = died;
        observing.events.clear();
        self.observing = Some(observing);
    }

    /// The number of the step that the observer is about to see. Inner choices run before theirs has ended.
    fn step_number(&self) -> u32 {
        self.enabled.last().number + u32::from(self.is_inner)
    }

    fn show(
        &self,
        observing: &mut Observing,
        data: &dyn StepData,
        node: Option<NodeId>,
        is_first: bool,
        lost: Option<&'static str>,
        report: &mut Report,
    ) {
        let Observing { observer: Some(observer), events, starts, .. } = observing else { return };
        // Step 0 has no input, and its report still holds the choice of an earlier execution.
        let kind = if is_first { StepKind::Start } else { step_kind(data, report.choice) };
        let fault = Some(report.choice).filter(|it| !is_first && it.kind() == ChoiceKind::Server);
        let name = self.input_name(data).or(fault.map(|it| it.word())).unwrap_or_default();
        if is_first {
            observer.reset();
        }
        if let Some(reason) = lost {
            observer.lose_track(reason);
        }
        // Returns whether the observer accepts the step.
        let mut follow = |node, sent: Range<usize>, events: &[Event]| {
            let step = Step {
                number: self.step_number(),
                kind: if self.died { StepKind::Died } else { kind },
                during: kind,
                node,
                name,
                nodes: self.vocabulary.nodes,
                numbering: self.vocabulary.numbering,
                up: self.enabled.up,
                events,
                values: &StepValues { env: self, data, node, sent, fault },
            };
            let keys = self.watch.keys.then_some(&mut report.keys);
            let Err(violation) = observer.step(&step, keys) else { return true };
            report.violation.get_or_insert(violation);
            false
        };
        // Like a fault of a link, one that only changes a server's timing is no step of the specification.
        let is_silent =
            fault.and_then(|it| it.server_fault()).is_some_and(|it| it.row().impact == Impact::Timing);
        if let Some(node) = node.filter(|_| !is_silent) {
            follow(node, 0..data.sent(), events);
        }
        // Servers keep running after the last start until they are ready. Those events belong to that start.
        starts.last_mut().into_iter().for_each(|last| last.events = events.len());
        let mut before = Mark::default();
        for (node, after) in (0..).zip(starts.drain(..)) {
            // A start that sent and emitted nothing is already part of the specification's initial state.
            if after != before && !follow(node, before.sent..after.sent, &events[before.events..after.events])
            {
                break;
            }
            before = after;
        }
    }

    /// The name of the step's message kind, timer, local step or operation.
    fn input_name(&self, data: &dyn StepData) -> Option<&'static str> {
        let Vocabulary { timers, locals, operations, open_kinds, .. } = &self.vocabulary;
        match data.input()? {
            // Two open kinds may share a number, and their name then depends on what this process has seen.
            Input::Message { .. } if *open_kinds => data.message_datum(StepMessage::Got).tag().map(kept),
            Input::Message { .. } => self.vocabulary.kind_name(data.kind(StepMessage::Got)),
            Input::Timer(timer) => timers.get(usize::from(timer)).copied(),
            Input::Local(step) => locals.get(usize::from(step)).copied(),
            Input::Request { operation, .. } => Some(operations.get(usize::from(operation))?.name),
        }
    }

    /// Lets the observer make the checks that it has put off.
    pub(crate) fn conclude_observing(&mut self, report: &mut Report) {
        let Some(observer) = self.observing.as_mut().and_then(|observing| observing.following()) else {
            return;
        };
        match guard(CHECKER, || observer.conclude()) {
            Ok(Ok(())) => {}
            Ok(Err(violation)) => {
                report.violation.get_or_insert(violation);
            }
            Err(unwound) => checker_failed(*unwound, report),
        }
    }
}

fn step_kind(data: &dyn StepData, choice: Choice) -> StepKind {
    match data.input() {
        Some(Input::Message { .. }) => StepKind::Deliver,
        Some(Input::Timer(_)) => StepKind::Timer,
        Some(Input::Local(_)) => StepKind::Local,
        Some(Input::Request { .. }) => StepKind::Request,
        None if choice.kind() == ChoiceKind::Server => StepKind::Request,
        None if matches!(choice, Choice::Restart { .. }) => StepKind::Restart,
        None => StepKind::Crash,
    }
}

/// Like [`of_call`], for an answer.
fn of_answer(call: Call, answer: Answer) -> [(&'static str, Datum); 4] {
    match answer {
        Answer::Nothing => of_call("Nothing", Vec::new(), Some(call)),
        Answer::Bool(value) => of_call("Bool", vec![value.into()], Some(call)),
        Answer::Number(value) => of_call("Number", vec![value.into()], Some(call)),
        Answer::Failed => of_call("Failed", Vec::new(), Some(call)),
    }
}

/// The values of one node's step.
struct StepValues<'a> {
    env: &'a Environment,
    data: &'a dyn StepData,
    node: NodeId,
    /// The indices of the messages that this node sent.
    sent: Range<usize>,
    /// A fault of a server, which a specification sees as a request without a client.
    fault: Option<Choice>,
}

impl StepValues<'_> {
    fn message(&self, which: StepMessage, from: NodeId, to: NodeId) -> Datum {
        let kind = self.env.vocabulary.kind_name(self.data.kind(which)).unwrap_or_default();
        self.data.message_datum(which).into_message(kind, from, to)
    }
}

impl Values for StepValues<'_> {
    fn got(&self) -> Datum {
        match self.data.input() {
            Some(Input::Message { from, .. }) => self.message(StepMessage::Got, from, self.node),
            Some(Input::Request { operation, argument, call, retry }) => {
                let operation = self.env.vocabulary.operations[usize::from(operation)];
                let fields = of_call(operation.name, arguments(operation.argument, argument), call);
                Datum::record(fields.into_iter().chain([("retry", retry.into())]))
            }
            None if let Some(fault) = self.fault => {
                let value = fault.fault_value().map(|value| Datum::Int(value.into()));
                let fields = of_call(fault.word(), value.into_iter().collect(), None);
                Datum::record(fields.into_iter().chain([("retry", false.into())]))
            }
            _ => Datum::record([("tag", "".into())]),
        }
    }

    fn sent(&self) -> Datum {
        let message = |at| self.message(StepMessage::Sent(at), self.node, self.data.receiver(at));
        Datum::sequence(self.sent.clone().map(message))
    }

    fn answers(&self) -> Datum {
        // The answers of a wait are shown once, at its end.
        Datum::sequence(self.env.clients.events.iter().filter(|_| !self.env.is_inner).filter_map(|event| {
            let ClientEvent::Answered { call, answer } = *event else { return None };
            Some(Datum::record(of_answer(call, answer)))
        }))
    }

    fn view(&self, node: NodeId) -> Datum {
        self.data.view_datum(node)
    }
}

/// The fields of a request or an answer. Client and call are 0 if no client waits.
fn of_call(tag: &'static str, args: Vec<Datum>, call: Option<Call>) -> [(&'static str, Datum); 4] {
    let client = call.map_or(0, |call| u32::from(call.client()) + 1);
    let number = call.map_or(0, Call::number);
    [("tag", tag.into()), ("args", Datum::Sequence(args)), ("client", client.into()), ("call", number.into())]
}

/// The numbers that a schedule shows after the operation.
fn arguments(kind: Argument, argument: u32) -> Vec<Datum> {
    let Keyed { key, from, value } = Keyed::of(argument);
    match kind {
        Argument::Fields(shape) => shape.bare_fields(argument).map(|it| Datum::parse(&it)).collect(),
        Argument::None => Vec::new(),
        Argument::Fresh | Argument::Below(_) => vec![argument.into()],
        Argument::Peer => vec![(argument + 1).into()],
        Argument::Keyed { values: KeyedValues::None, .. } => vec![key.into()],
        Argument::Keyed { values: KeyedValues::Fresh, .. } => vec![key.into(), value.into()],
        Argument::Keyed { values: KeyedValues::FromTo, .. } => vec![key.into(), from.into(), value.into()],
    }
}
