//! Computes the successors of one state, and checks them. What becomes of them is up to a [`Sink`].

use super::conjuncts::Conjunct;
use super::digests::Digests;
use super::results::Broken;
use super::storage::Storage;
use crate::error::{Fallible, Problem};
use crate::eval::{Context, Cover, MUCH_WORK, Machine, Path};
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

/// Where a state stands among those of a search.
#[derive(Clone, Copy)]
pub(super) enum Standing {
    /// It breaks a constraint.
    Outside,
    /// It has this number.
    Known(u32),
    /// It has this digest. It was checked before, but may have no number yet.
    Met(u128),
    /// It has this digest, and may be new.
    Fresh(u128),
}

pub(super) struct Successor<I> {
    pub labels: Labels,
    pub standing: Standing,
    /// If it is fresh, or has a fault.
    pub state: Option<I>,
    /// What is wrong with the state. That counts only if it is new, or outside.
    pub of_state: Option<Box<Fault>>,
    /// What is wrong with the step, or with the state as an initial one.
    pub of_step: Option<Box<Fault>>,
}

pub(super) trait Sink<I> {
    fn standing(&mut self, digest: u128) -> Standing;
    /// Returns true to stop.
    fn take(&mut self, successor: Successor<I>) -> bool;
}

/// Which state is expanded.
#[derive(Clone, Copy)]
pub(super) struct Turn {
    /// Its place in a behavior, from 1.
    pub level: u32,
    /// What its random choices depend on.
    pub purpose: u64,
}

impl Turn {
    pub(super) const INITIAL: Self = Self { level: 0, purpose: u64::MAX };

    pub(super) fn machine(self, spec: &Spec) -> Machine<'_> {
        let machine = Machine::new(&spec.program, MUCH_WORK);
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
            let machine = Turn { level: 1, ..Turn::INITIAL }.machine(spec);
            let to = Path::at(state);
            let is_inside = all_hold(&machine.at(&to), &self.constraints)?;
            let successor = self.successor(&machine, None, &to, is_inside, sink)?;
            Ok(sink.take(successor))
        })
    }

    /// Returns the [letters](Liveness::letters) of its steps within the constraints, if liveness needs them.
    pub(super) fn expand(
        &mut self,
        item: &S::Item,
        turn: Turn,
        sink: &mut impl Sink<S::Item>,
    ) -> Fallible<Vec<Letter>> {
        let spec = self.spec;
        let next = &spec.behavior()?.1;
        let from = Path::at(S::load(&mut self.digests.encodings, item)?);
        let mut machine = turn.machine(spec);
        machine.cover = Some(self.cover);
        // A machine of their own, so that what the sink knows changes neither the fuel nor the draws of `Next`.
        let checker = turn.machine(spec);
        let mut inside = Vec::new();
        let stopped = machine.at(&from).act(next, None, &mut |step| {
            let to = step.path(next)?;
            checker.fuel.set(MUCH_WORK);
            checker.draw_for(turn.purpose);
            // In TLC's order, since an action constraint may end the search.
            checker.level.set(turn.level + 1);
            let is_inside = all_hold(&checker.at(&to), &self.constraints)?;
            checker.level.set(turn.level);
            let is_inside = is_inside && all_hold(&checker.between(&from, &to), &self.action_constraints)?;
            checker.level.set(turn.level + 1);
            let successor = self.successor(&checker, Some(&from), &to, is_inside, sink)?;
            if self.liveness.needs_graph() && !matches!(successor.standing, Standing::Outside) {
                inside.push(to);
            }
            Ok(sink.take(successor))
        })?;
        if stopped || !self.liveness.needs_graph() {
            return Ok(Vec::new());
        }
        self.liveness.letters(&turn.machine(spec), &from, &inside)
    }

    /// As TLC does, it checks also a state that breaks a constraint, and the step to it.
    fn successor(
        &mut self,
        machine: &Machine<'_>,
        from: Option<&Path>,
        to: &Path,
        is_inside: bool,
        sink: &mut impl Sink<S::Item>,
    ) -> Fallible<Successor<S::Item>> {
        let standing =
            if is_inside { sink.standing(self.digests.of(machine, &to.state)?) } else { Standing::Outside };
        let is_fresh = matches!(standing, Standing::Fresh(_));
        let of_state =
            if is_fresh || !is_inside { fault(self.broken_state(machine, from, to)) } else { None };
        let of_step = fault(self.broken_step(machine, from, to));
        let is_needed = is_fresh || of_state.is_some() || of_step.is_some();
        let state = is_needed.then(|| S::store(&mut self.digests.encodings, &to.state)).transpose()?;
        Ok(Successor { labels: to.labels, standing, state, of_state, of_step })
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
