//! The world's side of an [`Observer`]: when it follows, and what it is shown of a step.

use super::World;
use super::finish::checker_failed;
use crate::checker::Checker;
use crate::choice::Choice;
use crate::clients::{Answer, Call, ClientEvent};
use crate::observe::{Datum, Event, Observer, Step, StepKind, Values, error, error_of, events, kept};
use crate::panics::guard;
use crate::report::{Report, Violation, Watch};
use crate::system::{Input, System};
use crate::vocabulary::{Argument, Keyed, KeyedValues, Vocabulary};
use misrule_interpose::CHECKER;
use misrule_models::NodeId;
use std::any::Any;
use std::ops::Range;

/// What a world needs if it has an observer, or ignores the target's checkers.
pub(crate) struct Observing {
    pub(super) observer: Option<Box<dyn Observer>>,
    /// Whether the objections of the target's checker are dropped, and its model does not run.
    pub(super) is_alone: bool,
    /// The position in the campaign of each lens that is not the observer's; `None` if it has none.
    positions: Option<Vec<u8>>,
    /// Whether the observer follows this execution.
    pub(super) follows: bool,
    events: Vec<Event>,
    /// For each first start, how many messages and events there were at its end.
    starts: Vec<(usize, usize)>,
}

impl Observing {
    pub(crate) fn new(
        observer: Option<Box<dyn Observer>>,
        is_alone: bool,
        positions: Option<Vec<u8>>,
    ) -> Self {
        Self { observer, is_alone, positions, follows: false, events: Vec::new(), starts: Vec::new() }
    }

    pub(super) fn follows_under(&self, watch: Watch) -> bool {
        self.observer.is_some() && (watch.conformance || watch.keys && self.positions.is_some())
    }

    /// What the observer remembers, if it follows.
    pub(super) fn save(&self) -> Option<Box<dyn Any>> {
        self.observer.as_ref().filter(|_| self.follows).map(|observer| observer.save())
    }
}

impl<S: System, J> World<S, J> {
    pub(crate) fn with_observing(mut self, observing: Option<Observing>) -> Self {
        self.observing = observing.map(Box::new);
        self
    }

    pub(super) fn is_alone(&self) -> bool {
        self.observing.as_ref().is_some_and(|observing| observing.is_alone)
    }

    /// The watch without what this world never runs.
    pub(super) fn narrowed(&self, watch: Watch) -> Watch {
        Watch { model: watch.model && !self.is_alone(), ..watch }
    }

    /// Decides whether the observer follows the execution that begins.
    pub(super) fn begin_observing(&mut self) {
        (self.keeps_messages, self.is_silenced) = (self.watch.model, false);
        if let Some(observing) = &mut self.observing {
            observing.follows = observing.follows_under(self.watch);
            observing.starts.clear();
            self.keeps_messages |= observing.follows;
        }
    }

    /// A node is about to be called.
    #[inline]
    pub(super) fn listen_for_events(&self) {
        if self.observing.as_ref().is_some_and(|observing| observing.follows) {
            events::listen();
        }
    }

    /// A node has started for the first time.
    pub(super) fn note_start(&mut self) {
        if let Some(observing) = self.observing.as_mut().filter(|observing| observing.follows) {
            events::take(&mut observing.events);
            observing.starts.push((self.sends.len(), observing.events.len()));
        }
    }
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// Lets the observer follow a step that the checker has seen. It also does if the checker has failed, since its verdict
    /// decides the blame; but not if the node has (`has_failed`).
    #[inline(never)]
    pub(super) fn observe(
        &mut self,
        node: Option<NodeId>,
        first: bool,
        has_failed: bool,
        report: &mut Report,
    ) {
        let Some(mut observing) = self.observing.take() else { return };
        // A checker that has objected once may be in any state.
        let is_failure = |violation: &mut Violation| error_of(violation).is_none();
        if observing.is_alone && !has_failed && report.violation.take_if(is_failure).is_some() {
            self.is_silenced = true;
        }
        if let Some(positions) = &observing.positions {
            report
                .keys
                .retain_mut(|key| positions.get(usize::from(key.lens)).map(|at| key.lens = *at).is_some());
        }
        if observing.follows {
            events::take(&mut observing.events);
            let lost = events::take_lost();
            if let Some(text) = events::take_malformed() {
                report.violation = Some(error(text));
            } else if !has_failed
                && let Err(unwound) =
                    guard(CHECKER, || self.show(&mut observing, node, (first, lost), report))
            {
                checker_failed(*unwound, report);
            }
            observing.events.clear();
        }
        self.observing = Some(observing);
    }

    fn show(
        &self,
        observing: &mut Observing,
        node: Option<NodeId>,
        (first, lost): (bool, Option<&'static str>),
        report: &mut Report,
    ) {
        let Observing { observer: Some(observer), events, starts, .. } = observing else { return };
        let (kind, name) = if first { (StepKind::Start, "") } else { self.kind_and_name(report.choice) };
        if first {
            observer.reset();
        }
        if let Some(reason) = lost {
            observer.lose_track(reason);
        }
        let mut follow = |node, sends: Range<usize>, events: &[Event]| {
            let step = Step {
                number: self.enabled.last().number,
                kind: if self.died { StepKind::Died } else { kind },
                during: kind,
                node,
                name,
                nodes: self.vocabulary.nodes,
                numbering: self.vocabulary.numbering(),
                up: self.enabled.up,
                events,
                values: &Shown { world: self, node, sends: &self.sends[sends] },
            };
            let keys = self.watch.keys.then_some(&mut report.keys);
            observer.step(&step, keys).map_err(|violation| _ = report.violation.get_or_insert(violation))
        };
        if let Some(node) = node {
            let _ = follow(node, 0..self.sends.len(), events);
        }
        let mut before = (0, 0);
        for (node, after) in (0..).zip(starts.drain(..)) {
            if after != before && follow(node, before.0..after.0, &events[before.1..after.1]).is_err() {
                break;
            }
            before = after;
        }
    }

    fn kind_and_name(&self, choice: Choice) -> (StepKind, &'static str) {
        let Vocabulary { timers, locals, operations, .. } = &self.vocabulary;
        let (kind, name) = match (&self.input, choice) {
            // Two open kinds may share a number, and their name then depends on what this process has seen.
            (Some(Input::Message { message, .. }), _) if self.vocabulary.open_kinds => {
                (StepKind::Deliver, self.system.message_datum(message).tag().map(kept))
            }
            (Some(Input::Message { message, .. }), _) => {
                (StepKind::Deliver, self.vocabulary.kind_name(self.system.kind(message)))
            }
            (Some(Input::Timer(timer)), _) => (StepKind::Timer, timers.get(usize::from(*timer)).copied()),
            (Some(Input::Local(step)), _) => (StepKind::Local, locals.get(usize::from(*step)).copied()),
            (Some(Input::Request { operation, .. }), _) => {
                (StepKind::Request, operations.get(usize::from(*operation)).map(|operation| operation.name))
            }
            (None, Choice::Restart { .. }) => (StepKind::Restart, None),
            (None, _) => (StepKind::Crash, None),
        };
        (kind, name.unwrap_or_default())
    }

    /// Lets the observer make the checks that it has put off.
    pub(super) fn conclude_observing(&mut self, report: &mut Report) {
        if let Some(Observing { observer: Some(observer), follows: true, .. }) = self.observing.as_deref_mut()
        {
            match guard(CHECKER, || observer.conclude()) {
                Ok(result) => report.violation = report.violation.take().or(result.err()),
                Err(unwound) => checker_failed(*unwound, report),
            }
        }
    }
}

/// The values of one node's step.
struct Shown<'a, S: System, J> {
    world: &'a World<S, J>,
    node: NodeId,
    sends: &'a [(NodeId, S::Message)],
}

impl<S: System, J> Shown<'_, S, J> {
    fn message(&self, message: &S::Message, from: NodeId, to: NodeId) -> Datum {
        let World { system, vocabulary, .. } = self.world;
        let kind = vocabulary.kind_name(system.kind(message)).unwrap_or_default();
        system.message_datum(message).into_message(kind, from, to)
    }
}

impl<S: System, J> Values for Shown<'_, S, J> {
    fn got(&self) -> Datum {
        match &self.world.input {
            Some(Input::Message { from, message }) => self.message(message, *from, self.node),
            Some(Input::Request { operation, argument, call, retry }) => {
                let operation = self.world.vocabulary.operations[usize::from(*operation)];
                let fields = of_call(operation.name, arguments(operation.argument, *argument), *call);
                Datum::record(fields.into_iter().chain([("retry", (*retry).into())]))
            }
            _ => Datum::record([("tag", "".into())]),
        }
    }

    fn sent(&self) -> Datum {
        Datum::sequence(self.sends.iter().map(|(to, message)| self.message(message, self.node, *to)))
    }

    fn answers(&self) -> Datum {
        Datum::sequence(self.world.clients.events.iter().filter_map(|event| {
            let ClientEvent::Answered { call, answer } = *event else { return None };
            let (tag, args) = match answer {
                Answer::Nothing => ("Nothing", Vec::new()),
                Answer::Bool(value) => ("Bool", vec![value.into()]),
                Answer::Number(value) => ("Number", vec![value.into()]),
                Answer::Failed => ("Failed", Vec::new()),
            };
            Some(Datum::record(of_call(tag, args, Some(call))))
        }))
    }

    fn view(&self, node: NodeId) -> Datum {
        self.world.system.view_datum(&self.world.views[usize::from(node)])
    }
}

/// The fields of a request or an answer. Client and call are 0 where nobody waits.
fn of_call(tag: &'static str, args: Vec<Datum>, call: Option<Call>) -> [(&'static str, Datum); 4] {
    let (client, number) = call.map_or((0, 0), |call| (u32::from(call.client()) + 1, call.number()));
    [("tag", tag.into()), ("args", Datum::Sequence(args)), ("client", client.into()), ("call", number.into())]
}

/// The numbers that a schedule shows behind the operation.
fn arguments(kind: Argument, argument: u32) -> Vec<Datum> {
    let Keyed { key, from, value } = Keyed::of(argument);
    match kind {
        Argument::None => Vec::new(),
        Argument::Fresh | Argument::Below(_) => vec![argument.into()],
        Argument::Peer => vec![(argument + 1).into()],
        Argument::Keyed { values: KeyedValues::None, .. } => vec![key.into()],
        Argument::Keyed { values: KeyedValues::Fresh, .. } => vec![key.into(), value.into()],
        Argument::Keyed { values: KeyedValues::FromTo, .. } => vec![key.into(), from.into(), value.into()],
    }
}
