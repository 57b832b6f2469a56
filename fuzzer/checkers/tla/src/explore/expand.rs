//! Computes and checks the successors of one state, and passes them to a [`Sink`].

use super::conjuncts::Conjunct;
use super::digests::Digests;
use super::results::Broken;
use super::storage::Storage;
use crate::error::{Fallible, Problem};
use crate::eval::{Context, Cover, DEFAULT_FUEL, Machine, Path};
use crate::labels::Labels;
use crate::program::Node;
use crate::spec::{Invariant, Spec};
use crate::syntax::Name;
use crate::temporal::{Letter, Liveness};
use std::marker::PhantomData;

/// Why a search cannot go on.
pub(super) enum Fault {
    Broken(Broken),
    Problem(Box<Problem>),
}

/// Whether the search has seen a state.
#[derive(Clone, Copy)]
pub(super) enum Status {
    /// The state violates a constraint.
    Outside,
    /// The state is known under this number.
    Known(u32),
    /// A state with this digest was already checked, but may have no number yet.
    Met(u128),
    /// The state has this digest, and may be new.
    Fresh(u128),
}

pub(super) struct Successor<I> {
    pub labels: Labels,
    pub status: Status,
    /// The state, present only if it is fresh or has a fault.
    pub state: Option<I>,
    /// A fault of the state. It counts only if the state is new or outside the constraints.
    pub of_state: Option<Box<Fault>>,
    /// A fault of the step or, for an initial state, of the initial properties.
    pub of_step: Option<Box<Fault>>,
}

pub(super) trait Sink<I> {
    fn status(&mut self, digest: u128) -> Status;
    /// Returns true to stop.
    fn take(&mut self, successor: Successor<I>) -> bool;
}

/// The parameters for expanding one state.
#[derive(Clone, Copy)]
pub(super) struct Expansion {
    /// The state's position in its behavior, from 1.
    pub level: u32,
    /// The seed of its random choices.
    pub purpose: u64,
}

impl Expansion {
    pub(super) const INITIAL: Self = Self { level: 0, purpose: u64::MAX };

    pub(super) fn machine(self, spec: &Spec) -> Machine<'_> {
        let machine = Machine::new(&spec.program, DEFAULT_FUEL);
        machine.level.set(self.level);
        machine.draw_for(self.purpose);
        machine
    }
}

pub(super) struct Expander<'a, S> {
    spec: &'a Spec,
    cover: &'a Cover,
    pub liveness: Liveness,
    constraints: Vec<&'a Node>,
    action_constraints: Vec<&'a Node>,
    digests: Digests<'a>,
    invariants: Vec<Conjunct<'a>>,
    storage: PhantomData<S>,
}

fn all_hold(context: &Context<'_>, formulas: &[&Node]) -> Fallible<bool> {
    let mut truths = formulas.iter().map(|formula| context.truth(formula, None));
    truths.find(|holds| *holds != Ok(true)).unwrap_or(Ok(true))
}

fn fault(result: Fallible<Option<Broken>>) -> Option<Box<Fault>> {
    result
        .map_or_else(|problem| Some(Fault::Problem(problem)), |broken| broken.map(Fault::Broken))
        .map(Box::new)
}

impl<'a, S: Storage> Expander<'a, S> {
    pub(super) fn new(spec: &'a Spec, cover: &'a Cover, liveness: Liveness) -> Fallible<Self> {
        let config = spec.config();
        let all = |names: &[Name]| names.iter().map(|name| spec.named(name)).collect::<Fallible<Vec<_>>>();
        Ok(Self {
            spec,
            cover,
            liveness,
            constraints: all(&config.constraints)?,
            action_constraints: all(&config.action_constraints)?,
            digests: Digests::new(spec)?,
            invariants: Conjunct::all(spec),
            storage: PhantomData,
        })
    }

    pub(super) fn initial(&mut self, sink: &mut impl Sink<S::Item>) -> Fallible<()> {
        let spec = self.spec;
        spec.each_initial(|state| {
            let machine = Expansion { level: 1, ..Expansion::INITIAL }.machine(spec);
            let to = Path::at(state);
            let is_inside = all_hold(&machine.at(&to), &self.constraints)?;
            let successor = self.successor(&machine, None, &to, is_inside, sink)?;
            Ok(sink.take(successor))
        })
    }

    /// Passes a state's successors to `sink`. If liveness is checked, returns the
    /// [letters](Liveness::letters) of the steps within the constraints.
    pub(super) fn expand(
        &mut self,
        item: &S::Item,
        expansion: Expansion,
        sink: &mut impl Sink<S::Item>,
    ) -> Fallible<Vec<Letter>> {
        let spec = self.spec;
        let next = &spec.behavior()?.1;
        let from = Path::at(S::load(&mut self.digests.encodings, item)?);
        let mut machine = expansion.machine(spec);
        machine.cover = Some(self.cover);
        // The checks get a separate machine. Otherwise the states that the sink knows would affect the fuel
        // and the random draws of `Next`.
        let checker = expansion.machine(spec);
        let mut inside = Vec::new();
        let stopped = machine.at(&from).act(next, None, &mut |step| {
            let to = step.path(next)?;
            checker.fuel.set(DEFAULT_FUEL);
            checker.draw_for(expansion.purpose);
            // In TLC's order, since an action constraint may end the search.
            checker.level.set(expansion.level + 1);
            let is_inside = all_hold(&checker.at(&to), &self.constraints)?;
            checker.level.set(expansion.level);
            let is_inside = is_inside && all_hold(&checker.between(&from, &to), &self.action_constraints)?;
            checker.level.set(expansion.level + 1);
            let successor = self.successor(&checker, Some(&from), &to, is_inside, sink)?;
            if self.liveness.needs_graph() && !matches!(successor.status, Status::Outside) {
                inside.push(to);
            }
            Ok(sink.take(successor))
        })?;
        if stopped || !self.liveness.needs_graph() {
            return Ok(Vec::new());
        }
        self.liveness.letters(&expansion.machine(spec), &from, &inside)
    }

    /// Checks one successor. Like TLC, this also checks a state that violates a constraint, and the step to
    /// it.
    fn successor(
        &mut self,
        machine: &Machine<'_>,
        from: Option<&Path>,
        to: &Path,
        is_inside: bool,
        sink: &mut impl Sink<S::Item>,
    ) -> Fallible<Successor<S::Item>> {
        let status =
            if is_inside { sink.status(self.digests.of(machine, &to.state)?) } else { Status::Outside };
        let is_fresh = matches!(status, Status::Fresh(_));
        let of_state =
            if is_fresh || !is_inside { fault(self.broken_state(machine, from, to)) } else { None };
        let of_step = fault(self.broken_step(machine, from, to));
        let is_needed = is_fresh || of_state.is_some() || of_step.is_some();
        let state = is_needed.then(|| S::store(&mut self.digests.encodings, &to.state)).transpose()?;
        Ok(Successor { labels: to.labels, status, state, of_state, of_step })
    }

    fn broken_state(
        &self,
        machine: &Machine<'_>,
        from: Option<&Path>,
        to: &Path,
    ) -> Fallible<Option<Broken>> {
        let parent = from.map(|from| &from.state);
        let pairs = parent.into_iter().flat_map(|parent| parent.iter().zip(to.state.iter())).enumerate();
        let changed =
            pairs.fold(0, |changed, (index, (old, new))| changed | u128::from(!old.is(new)) << index);
        let here = machine.at(to);
        for conjunct in &self.invariants {
            if !conjunct.holds(&here, parent, changed)? {
                let Invariant { name, is_property, .. } = conjunct.invariant;
                let broken = if *is_property { Broken::Property } else { Broken::Invariant };
                return Ok(Some(broken(name.clone())));
            }
        }
        Ok(None)
    }

    fn broken_step(&self, machine: &Machine<'_>, from: Option<&Path>, to: &Path) -> Fallible<Option<Broken>> {
        let properties = &self.spec.properties;
        let level = machine.level.get();
        for part in if from.is_some() { &properties.steps } else { &properties.initial } {
            machine.level.set(level - u32::from(from.is_some()));
            let holds = match from {
                Some(from) => machine.between(from, to).allows(&part.formula),
                None => machine.at(to).holds(&part.formula),
            };
            machine.level.set(level);
            if !holds? {
                return Ok(Some(Broken::Property(part.name.clone())));
            }
        }
        Ok(None)
    }
}
