//! Systems and checkers from closures. The tests of the engine and of the search include this file too.
#![allow(dead_code, reason = "each crate's tests use a part of it")]
#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

use misrule_world::{
    Argument, BootError, Checker, Choice, ChoiceKind, Context, Contract, Effect, Fields, Input, NO_CLIENT,
    NodeId, Operation, Recovers, Report, Run, Seen, System, Vocabulary, Watch, World,
};
use std::fmt::{Debug, Display};

type Boot<N, M> = dyn Fn(&mut Context<M>) -> Result<N, BootError>;
type Handle<N, M> = dyn Fn(&mut N, Input<M>, &mut Context<M>);
type Fork<N> = dyn Fn(&N) -> Option<N>;

/// A system whose nodes have the state `N`, and send `M`.
pub(crate) struct Toy<N, M = ()> {
    pub(crate) names: Vocabulary,
    pub(crate) boot: Box<Boot<N, M>>,
    pub(crate) handle: Box<Handle<N, M>>,
    pub(crate) kind: fn(&M) -> u8,
    pub(crate) fork: Box<Fork<N>>,
}

impl<N: Default, M> Toy<N, M> {
    /// Its nodes start in the default state and cannot be forked. All messages have the first kind.
    pub(crate) fn new(
        names: Vocabulary,
        handle: impl Fn(&mut N, Input<M>, &mut Context<M>) + 'static,
    ) -> Self {
        let boot = Box::new(|_: &mut Context<M>| Ok(N::default()));
        Self { names, boot, handle: Box::new(handle), kind: |_| 0, fork: Box::new(|_| None) }
    }

    pub(crate) fn booting(self, boot: impl Fn(&mut Context<M>) -> Result<N, BootError> + 'static) -> Self {
        Self { boot: Box::new(boot), ..self }
    }

    /// Each node sets the first timer as it starts.
    pub(crate) fn ticking(self) -> Self {
        self.booting(|cx| {
            cx.set_timer(0);
            Ok(N::default())
        })
    }
}

/// The view of a node: its whole state, as one field.
#[derive(Clone, Default)]
pub(crate) struct State<N>(pub(crate) N);

impl<N: Debug> Fields for State<N> {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("value", &format_args!("{:?}", self.0));
    }
}

impl<N: Clone + Debug + Default + 'static, M: Clone + Debug + 'static> System for Toy<N, M> {
    type Node = N;
    type Message = M;
    type View = State<N>;

    fn vocabulary(&self) -> &Vocabulary {
        &self.names
    }

    fn boot(&self, cx: &mut Context<M>) -> Result<N, BootError> {
        (self.boot)(cx)
    }

    fn handle(&self, node: &mut N, input: Input<M>, cx: &mut Context<M>) {
        (self.handle)(node, input, cx);
    }

    fn view(&self, node: &N, out: &mut State<N>) {
        out.0.clone_from(node);
    }

    fn fork(&self, node: &N) -> Option<N> {
        (self.fork)(node)
    }

    fn kind(&self, message: &M) -> u8 {
        (self.kind)(message)
    }
}

/// A checker that calls a function after each step.
pub(crate) fn after<S: System>(check: impl FnMut(&Seen<'_, S>, &mut Report) + 'static) -> impl Checker<S> {
    After(check)
}

struct After<F>(F);

impl<S: System, F: FnMut(&Seen<'_, S>, &mut Report) + 'static> Checker<S> for After<F> {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.0(seen, report);
    }
}

/// A checker that has only a liveness property, or none.
pub(crate) struct Liveness<R>(pub(crate) Option<R>);

impl<S: System, R: Recovers<S> + 'static> Checker<S> for Liveness<R> {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, S>, _: &mut Report) {}

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        Some(self.0.as_ref()?)
    }
}

/// A vocabulary whose operations take fresh values.
pub(crate) fn names(
    nodes: NodeId,
    kinds: &[&'static str],
    timers: &[&'static str],
    operations: &[&'static str],
) -> Vocabulary {
    let operations = operations.iter().map(|name| Operation::new(name, Argument::Fresh)).collect();
    Vocabulary { nodes, kinds: kinds.into(), timers: timers.into(), operations, ..Vocabulary::default() }
}

/// A request for which no client waits.
pub(crate) fn request(node: NodeId, operation: u8, argument: u32) -> Choice {
    Choice::Request { node, operation, argument, client: NO_CLIENT }
}

/// A traced execution that a test takes step by step.
pub(crate) struct Stepper {
    pub(crate) run: Box<dyn Run>,
    pub(crate) report: Report,
}

impl Stepper {
    pub(crate) fn new<S: System>(system: S, checker: impl Checker<S>, contract: &str) -> Self {
        let world = World::new(system, checker, Contract::default().overridden(contract).unwrap());
        let mut stepper = Self { run: Box::new(world), report: Report::default() };
        stepper.reset();
        stepper
    }

    pub(crate) fn reset(&mut self) {
        self.run.reset(1, Watch { model: true, trace: true, ..Watch::default() }, &mut self.report);
    }

    /// Executes a choice. The error says why it was skipped.
    pub(crate) fn step(&mut self, choice: Choice) -> Result<(), &'static str> {
        self.run.step(choice, &mut self.report);
        match self.report.effect {
            Effect::Applied => Ok(()),
            Effect::Skipped(why) => Err(why),
        }
    }

    /// Executes a choice that must apply, and returns the lines of its effects.
    pub(crate) fn apply(&mut self, choice: Choice) -> Vec<String> {
        assert_eq!(self.step(choice), Ok(()), "{choice:?}");
        self.report.trace.as_ref().unwrap().effects.clone()
    }

    /// How often a kind of fault was drawn, and how often it had an effect.
    pub(crate) fn count(&self, kind: ChoiceKind) -> (u64, u64) {
        let count = self.run.about().faults[kind as usize];
        (count.drawn, count.applied)
    }
}
