//! Breadth-first search of all states, counted as TLC counts them.

use crate::error::{Error, ErrorKind, Fallible};
use crate::eval::{Context, MUCH_WORK, Machine, Path};
use crate::program::Node;
use crate::spec::{Spec, Stage};
use crate::symmetry::Symmetry;
use crate::syntax::Name;
use crate::value::{Digester, MAX_DEPTH, State, Value};
use rustc_hash::FxHashSet;
use std::collections::VecDeque;
use std::rc::Rc;

/// When [`Spec::explore`] stops.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// After this many distinct states.
    pub max_states: u64,
    /// At a state without successors, unless the configuration says `CHECK_DEADLOCK FALSE`.
    pub deadlock: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self { max_states: u64::MAX, deadlock: true }
    }
}

/// What [`Spec::explore`] found.
#[derive(Clone, Debug, Default)]
pub struct Explored {
    /// Distinct states that satisfy the constraints.
    pub states: u64,
    /// How many of them are initial.
    pub initial: u64,
    /// All states that were computed. TLC also counts each way in which a guard holds.
    pub generated: u64,
    /// The states on the longest of the shortest paths.
    pub depth: u64,
    /// Whether all states were visited.
    pub complete: bool,
    /// How often each of [`Spec::labels`] was taken.
    pub taken: Vec<u64>,
    /// Why the search stopped early, if not for its limit.
    pub counterexample: Option<Counterexample>,
}

/// A shortest behavior that breaks something.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// What is wrong with the last state.
    pub broken: Broken,
    /// From an initial state.
    pub behavior: Vec<Stage>,
}

/// What a [`Counterexample`] shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Broken {
    /// The invariant of this name is false.
    Invariant(String),
    /// No step is possible.
    Deadlock,
}

/// How a state was first reached: from which state, and as which of its successors. That is enough to compute it again.
#[derive(Clone, Copy)]
struct Origin {
    parent: Option<u32>,
    successor: u32,
}

struct Search<'a> {
    spec: &'a Spec,
    max_states: u64,
    constraints: Vec<&'a Node>,
    action_constraints: Vec<&'a Node>,
    view: Option<&'a Node>,
    symmetry: Option<Symmetry>,
    digester: Digester,
    /// The state whose successors are computed, and the digest of each of its variables.
    parent: Vec<(Value, u128)>,
    seen: FxHashSet<u128>,
    origins: Vec<Origin>,
    queue: VecDeque<State>,
    found: Explored,
    broken: Option<(Broken, Origin)>,
}

impl Spec {
    /// Visits all states that satisfy the constraints, and checks the invariants. States are told apart by 128-bit digests.
    ///
    /// # Errors
    /// An expression has no value in a reachable state, or the configuration has no specification.
    pub fn explore(&self, limits: &Limits) -> Result<Explored, Error> {
        Search::new(self, limits)
            .and_then(|search| search.run(limits))
            .map_err(|problem| self.locate(&problem))
    }
}

fn all_hold(context: &Context<'_>, formulas: &[&Node]) -> Fallible<bool> {
    formulas
        .iter()
        .map(|formula| context.truth(formula, None))
        .find(|holds| *holds != Ok(true))
        .unwrap_or(Ok(true))
}

impl<'a> Search<'a> {
    fn new(spec: &'a Spec, limits: &Limits) -> Fallible<Self> {
        let config = spec.config();
        let all = |names: &[Name]| names.iter().map(|name| spec.named(name)).collect::<Fallible<Vec<_>>>();
        Ok(Self {
            spec,
            max_states: limits.max_states.min(u64::from(u32::MAX)),
            constraints: all(&config.constraints)?,
            action_constraints: all(&config.action_constraints)?,
            view: config.view.as_ref().map(|name| spec.named(name)).transpose()?,
            symmetry: config.symmetry.as_ref().map(|name| Symmetry::new(spec, name)).transpose()?,
            digester: Digester::default(),
            parent: Vec::new(),
            seen: FxHashSet::default(),
            origins: Vec::new(),
            queue: VecDeque::new(),
            found: Explored { taken: vec![0; spec.labels().len()], ..Explored::default() },
            broken: None,
        })
    }

    fn run(mut self, limits: &Limits) -> Fallible<Explored> {
        let spec = self.spec;
        // Such a model only evaluates its assumptions.
        if spec.variables().is_empty() && spec.behavior().is_err() {
            return Ok(Explored { complete: true, ..self.found });
        }
        let next = &spec.behavior()?.1;
        let deadlock = limits.deadlock && spec.config().check_deadlock != Some(false);
        let mut successor = 0;
        let mut stopped = false;
        spec.each_initial(|state| {
            successor += 1;
            let machine = Machine::new(&spec.program, MUCH_WORK);
            stopped = self.visit(&machine, &Path::at(state), Origin { parent: None, successor }, true)?;
            Ok(stopped)
        })?;
        self.found.initial = self.origins.len() as u64;
        let mut parent = 0;
        let mut next_level = 0;
        while !stopped && let Some(state) = self.queue.pop_front() {
            if parent as usize == next_level {
                self.found.depth += 1;
                next_level = self.origins.len();
            }
            self.remember(&state)?;
            let from = Path::at(state);
            let machine = Machine::new(&spec.program, MUCH_WORK);
            let mut successor = 0;
            stopped = machine.at(&from).act(next, None, &mut |step| {
                successor += 1;
                let to = step.path(next)?;
                let allowed = all_hold(step, &self.action_constraints)?;
                self.visit(&machine, &to, Origin { parent: Some(parent), successor }, allowed)
            })?;
            if successor == 0 && deadlock {
                self.broken = Some((Broken::Deadlock, self.origins[parent as usize]));
                stopped = true;
            }
            parent += 1;
        }
        if let Some((broken, origin)) = self.broken.take() {
            self.found.counterexample = Some(Counterexample { broken, behavior: self.behavior(origin)? });
        }
        Ok(Explored { states: self.origins.len() as u64, complete: !stopped, ..self.found })
    }

    /// Returns true to stop. As TLC does, it checks the invariants also in a state that breaks a constraint.
    fn visit(&mut self, machine: &Machine<'_>, path: &Path, origin: Origin, allowed: bool) -> Fallible<bool> {
        self.found.generated += 1;
        path.labels.iter().for_each(|label| self.found.taken[label] += 1);
        let context = machine.at(path);
        if allowed && all_hold(&context, &self.constraints)? {
            let digest = self.digest(machine, &path.state)?;
            if !self.seen.insert(digest) {
                return Ok(false);
            }
            if self.origins.len() as u64 == self.max_states {
                return Ok(true);
            }
            self.origins.push(origin);
            self.queue.push_back(Rc::clone(&path.state));
        }
        let changed =
            |index: usize| self.parent.get(index).is_none_or(|(before, _)| !before.is(&path.state[index]));
        for ((invariant, variables), name) in self.spec.checks.iter().zip(self.spec.invariants()) {
            let holds_still = origin.parent.is_some() && !crate::program::indexes(*variables).any(changed);
            if !holds_still && !context.truth(invariant, None)? {
                self.broken = Some((Broken::Invariant(name.clone()), origin));
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn digest_of(&mut self, value: &Value, name: &str) -> Fallible<u128> {
        self.digester.digest([value]).map_err(|_| {
            let message = format!("{name} has millions of parts, or nests more than {MAX_DEPTH} deep");
            ErrorKind::Limit.at(
                self.spec.operators.get(name).map_or(self.spec.title, |operator| operator.call.span),
                message,
            )
        })
    }

    fn remember(&mut self, state: &State) -> Fallible<()> {
        for (index, value) in state.iter().enumerate() {
            let digest = self.digest_of_variable(index, value)?;
            match self.parent.get_mut(index) {
                Some(known) => *known = (value.clone(), digest),
                None => self.parent.push((value.clone(), digest)),
            }
        }
        Ok(())
    }

    #[inline]
    fn digest_of_variable(&mut self, index: usize, value: &Value) -> Fallible<u128> {
        match self.parent.get(index) {
            Some((known, digest)) if known.is(value) => Ok(*digest),
            _ => self.digest_of(value, &self.spec.variables()[index]),
        }
    }

    fn digest(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        let Some(mut symmetry) = self.symmetry.take() else { return self.exact_digest(machine, state) };
        let own = self.digest_of_variables(state)?;
        let digest = symmetry.remembering(own, |symmetry| self.exact_digest(machine, &symmetry.least(state)));
        self.symmetry = Some(symmetry);
        digest
    }

    fn exact_digest(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        if let Some(view) = self.view {
            let value = machine.at(&Path::at(Rc::clone(state))).value(view, None)?;
            return self.digest_of(&value, "the view");
        }
        self.digest_of_variables(state)
    }

    fn digest_of_variables(&mut self, state: &State) -> Fallible<u128> {
        // The digests of the variables are uniform already, so an odd factor and a rotation mix them well enough.
        state.iter().enumerate().try_fold(0_u128, |sum, (index, value)| {
            Ok(sum.wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645).rotate_left(61)
                ^ self.digest_of_variable(index, value)?)
        })
    }

    /// Computes the states on the way to a state again.
    fn behavior(&self, last: Origin) -> Fallible<Vec<Stage>> {
        let mut origins: Vec<_> =
            std::iter::successors(Some(last), |origin| Some(self.origins[origin.parent? as usize])).collect();
        let spec = self.spec;
        let mut stages = Vec::new();
        let mut left = origins.pop().map_or(0, |first| first.successor);
        spec.each_initial(|state| {
            left -= 1;
            stages.extend((left == 0).then_some(Stage { labels: Vec::new(), calls: Vec::new(), state }));
            Ok(left == 0)
        })?;
        while let Some((Origin { successor: mut left, .. }, before)) = origins.pop().zip(stages.last()) {
            let from = Path::at(Rc::clone(&before.state));
            let next = &spec.behavior()?.1;
            let mut machine = Machine::new(&spec.program, MUCH_WORK);
            machine.records = true;
            machine.at(&from).act(next, None, &mut |step| {
                left -= 1;
                if left == 0 {
                    let Path { state, labels, history, .. } = step.path(next)?;
                    let only = history.filter(|only| only.before.is_none()).map(|only| spec.stage(&only));
                    stages.push(only.unwrap_or_else(|| Stage {
                        labels: labels.iter().collect(),
                        calls: Vec::new(),
                        state,
                    }));
                }
                Ok(left == 0)
            })?;
        }
        Ok(stages)
    }
}
