//! Follows an execution: keeps the states that the specification may be in.

mod mapping;
mod projection;
mod refusal;

pub use projection::Projection;
pub use refusal::Refusal;

use crate::error::{Error, ErrorKind, Fallible, Problem};
use crate::eval::{FalseFormula, History, Machine, Path, SHOWN, with_values};
use crate::program::{Variables, indexes};
use crate::spec::{Invariant, Spec, Stage};
use crate::value::{Digester, MAX_DEPTH, State, Value};
use mapping::{Input, Mapping};
use smallvec::SmallVec;
use std::collections::BTreeMap;
use std::rc::Rc;

/// How many states may remain after a step.
const MAX_CANDIDATES: usize = 256;
/// How many initial states there may be. The first step must rule out most.
const MAX_INITIAL: usize = 4096;
/// How many parts a state may have. Shared ones count each time.
const MAX_PARTS: usize = 1 << 24;
/// The work for one step, and for one evaluation of the invariants or of a view. A unit is one call or one
/// element.
const STEP_FUEL: i64 = 2_000_000;
const CHECK_FUEL: i64 = 50_000_000;
/// The work that is charged for a step in addition to its evaluation.
const STEP_OVERHEAD: i64 = 10;
/// Invariants are evaluated after each of the first steps. Later they get a share of the work, since their
/// cost grows with the state.
const STEPS_ALWAYS_CHECKED: u64 = 100;
const WORK_PER_CHECK: i64 = 9;

/// Options of a [`Follower`].
#[derive(Clone, Debug)]
pub struct Following {
    /// Operators for [`Follower::view_key`]. The empty name stands for the configuration's `VIEW`.
    pub views: Vec<String>,
    /// Whether to remember the results of `Repeat`. It changes only the speed.
    pub table: bool,
    /// Whether to keep all states, for [`Follower::behavior`].
    pub record: bool,
    /// Whether to evaluate the invariants after every step, whatever that costs.
    pub thorough: bool,
}

impl Default for Following {
    fn default() -> Self {
        Self { views: Vec::new(), table: true, record: false, thorough: false }
    }
}

/// Why a [`Follower`] cannot go on.
#[derive(Clone, Debug)]
pub enum Stop {
    /// The specification does not allow the step.
    Refused(Box<Refusal>),
    /// An invariant or a property is false in every state that the specification may be in.
    Invariant(Box<Refusal>),
    /// misrule cannot decide whether the step is allowed. The reason comes from a small set of messages.
    Inconclusive(String),
    /// The mapping or the specification has a fault.
    Error(Error),
}

/// One copy of the specification.
#[derive(Clone)]
struct Copy {
    candidates: Rc<[Path]>,
    /// The variables that have changed since the invariants were evaluated.
    unchecked: Variables,
}

/// Checks that the steps of an execution are those of a specification. A clone is a snapshot.
#[derive(Clone)]
pub struct Follower {
    mapping: Rc<Mapping>,
    /// The copies by key, which is `None` without `Copies`. A copy starts when a step first names it.
    copies: BTreeMap<Option<Value>, Copy>,
    /// The copies of the last step that had any.
    touched: SmallVec<Option<Value>, 1>,
    taken: SmallVec<usize, 16>,
    steps: u64,
    work: u64,
    /// The work budget of the invariants. It is negative after they have overspent it.
    credit: i64,
    /// The behavior that led to a refusal.
    stopped_at: Option<Rc<History>>,
}

impl Follower {
    /// A follower in the specification's initial states.
    ///
    /// # Errors
    /// An operator of the mapping has the wrong parameters, a view is missing, or there is no initial state.
    pub fn new(spec: Rc<Spec>, following: &Following) -> Result<Self, Error> {
        let owner = Rc::clone(&spec);
        let mapping = Mapping::new(spec, following).map_err(|problem| owner.locate(&problem))?;
        Ok(Self::starting(Rc::new(mapping)))
    }

    /// Whether the mapping can follow a step that a crash has cut short.
    pub fn handles_died(&self) -> bool {
        self.mapping.handles_died
    }

    fn starting(mapping: Rc<Mapping>) -> Self {
        Self {
            mapping,
            copies: BTreeMap::new(),
            touched: SmallVec::new(),
            taken: SmallVec::new(),
            steps: 0,
            work: 0,
            credit: 0,
            stopped_at: None,
        }
    }

    /// Whether the mapping has `Step`.
    pub fn has_step(&self) -> bool {
        self.mapping.step.is_some()
    }

    /// Whether the mapping has `Agrees`.
    pub fn has_agrees(&self) -> bool {
        self.mapping.agrees.is_some()
    }

    /// The variables that the mapping's `Agrees` reads, as indexes into [`Spec::variables`].
    pub fn agreed_variables(&self) -> Vec<usize> {
        let read = |agrees| indexes(self.mapping.spec.analysis.of(agrees).variables);
        self.mapping.agrees.iter().flat_map(read).collect()
    }

    /// Whether the mapping has `Copies`.
    pub fn has_copies(&self) -> bool {
        self.mapping.copies.is_some()
    }

    /// Whether the mapping's `Frozen` names a variable.
    pub fn has_frozen(&self) -> bool {
        self.mapping.frozen != 0
    }

    /// Returns to the initial states.
    pub fn reset(&mut self) {
        *self = Self::starting(Rc::clone(&self.mapping));
    }

    /// Follows one step, given as its record.
    ///
    /// # Errors
    /// See [`Stop`]. Only [`reset`](Self::reset), [`behavior`](Self::behavior) and [`states`](Self::states)
    /// are meaningful afterwards.
    pub fn step(&mut self, record: &Value) -> Result<(), Stop> {
        let mapping = Rc::clone(&self.mapping);
        self.taken.clear();
        self.steps += 1;
        if !mapping.handles_died && record.field("kind").and_then(Value::as_str) == Some("died") {
            return Err(Stop::Inconclusive(
                "a node crashed in the middle of a step, and Step does not handle the kind \"died\"".into(),
            ));
        }
        if let Some((name, miss)) = &mapping.wrong_start {
            return Err(Stop::Invariant(Box::new(self.of_property(name, miss, None))));
        }
        let machine = mapping.machine(STEP_FUEL);
        let keys = self.keys(&machine, record).map_err(|problem| self.stop(&problem))?;
        for key in &keys {
            self.advance(&machine, Input { record, key: key.as_ref() })?;
        }
        let work = STEP_FUEL - machine.fuel.get() + STEP_OVERHEAD;
        self.work += work.unsigned_abs();
        self.credit += work / WORK_PER_CHECK;
        if !keys.is_empty() {
            self.touched.clone_from(&keys);
        }
        if mapping.is_thorough || self.steps <= STEPS_ALWAYS_CHECKED || self.credit >= 0 {
            self.credit = 0;
            keys.iter().try_for_each(|key| self.check(key.as_ref()))?;
        }
        Ok(())
    }

    /// Evaluates the invariants that are still due.
    ///
    /// # Errors
    /// See [`Stop`].
    pub fn finish(&mut self) -> Result<(), Stop> {
        let due: Vec<_> =
            self.copies.iter().filter(|(_, copy)| copy.unchecked != 0).map(|(key, _)| key.clone()).collect();
        due.iter().try_for_each(|key| self.check(key.as_ref()))
    }

    /// The units of work since the start, for steps that were allowed and for invariants. It depends only on
    /// the steps.
    pub fn work(&self) -> u64 {
        self.work
    }

    /// Indexes of [`Spec::labels`]: the actions on any path that survived the last step, and the deviations
    /// on the path with the fewest.
    pub fn taken(&self) -> &[usize] {
        &self.taken
    }

    /// The largest number of candidate states among the copies that the last step touched.
    pub fn candidates(&self) -> usize {
        self.current().map(<[_]>::len).max().unwrap_or(0)
    }

    /// The candidate states of the last step's copies, also if they break an invariant. Before the first
    /// step, the initial states, unless there are too many.
    pub fn states(&self) -> impl Iterator<Item = &State> {
        self.current().flatten().map(|path| &path.state)
    }

    /// The same states by copy, each with its key. Nothing before the first step that names a copy.
    pub fn copies(&self) -> impl Iterator<Item = (Option<&Value>, impl Iterator<Item = &State>)> {
        self.touched.iter().filter_map(|key| {
            Some((key.as_ref(), self.copies.get(key)?.candidates.iter().map(|path| &path.state)))
        })
    }

    /// A digest of a view's values in the candidate states of the last step's copies. It is independent of
    /// the copies' keys and the candidates' order.
    ///
    /// # Errors
    /// The view has no value in one of them.
    pub fn view_key(&self, index: usize) -> Result<u64, Error> {
        let view = &self.mapping.views[index];
        let machine = self.mapping.machine(CHECK_FUEL);
        let mut digester = Digester::default();
        let mut digest = |path: &Path| {
            let value = machine.at(path).value(view, None)?;
            digester
                .digest([&value])
                .map_err(|_| ErrorKind::Limit.at(view.span, "the value of this view is too large"))
        };
        let digests = self.current().flatten().map(&mut digest).collect::<Fallible<SmallVec<_, 2>>>();
        let mut digests = digests.map_err(|problem| self.mapping.spec.locate(&problem))?;
        digests.sort_unstable();
        digests.dedup();
        Ok(digests.iter().fold(0, |key: u64, digest| key.wrapping_add(*digest as u64)))
    }

    /// With [`Following::record`], a behavior from an initial state: to the state of the refusal, or else to
    /// a candidate.
    pub fn behavior(&self) -> Vec<Stage> {
        let candidate = || {
            self.copies.values().map(|copy| &copy.candidates).chain(&self.mapping.initial).next()?[0]
                .history
                .as_ref()
        };
        let stages =
            std::iter::successors(self.stopped_at.as_ref().or_else(candidate), |stage| stage.before.as_ref());
        let mut stages: Vec<_> = stages.map(|stage| self.mapping.spec.stage(stage)).collect();
        stages.reverse();
        stages
    }

    fn current(&self) -> impl Iterator<Item = &[Path]> {
        let initial = self.mapping.initial.as_deref().filter(|_| self.touched.is_empty());
        self.touched.iter().filter_map(|key| Some(&*self.copies.get(key)?.candidates)).chain(initial)
    }

    fn stop(&self, problem: &Problem) -> Stop {
        match problem.kind {
            ErrorKind::Limit => Stop::Inconclusive(problem.message.clone()),
            _ => Stop::Error(self.mapping.spec.locate(problem)),
        }
    }

    fn keys(&self, machine: &Machine<'_>, record: &Value) -> Fallible<SmallVec<Option<Value>, 1>> {
        let Some(copies) = &self.mapping.copies else { return Ok([None].into()) };
        let keys = with_values([record], |env| machine.before(&Path::at(Rc::new([]))).value(copies, env))?;
        let wrong = || {
            ErrorKind::Evaluation
                .at(copies.span, format!("Copies must give a set, not {}", keys.brief(SHOWN)))
        };
        Ok(keys.as_set().ok_or_else(wrong)?.iter().cloned().map(Some).collect())
    }

    fn refuse(&mut self, miss: &FalseFormula, key: Option<&Value>) -> Box<Refusal> {
        self.stopped_at.clone_from(&miss.path.history);
        Box::new(self.mapping.spec.refusal(miss, key))
    }

    fn of_property(&mut self, name: &str, miss: &FalseFormula, key: Option<&Value>) -> Refusal {
        Refusal { invariant: Some(name.to_owned()), is_property: true, ..*self.refuse(miss, key) }
    }

    /// Why a step leaves no candidate.
    fn without_survivors(&mut self, candidates: &[Path], input: Input<'_>) -> Stop {
        let mapping = Rc::clone(&self.mapping);
        let Some((name, miss)) = mapping.broken_property(candidates, input) else {
            let mut refusal = self.refuse(&mapping.explain(candidates, input), input.key);
            if !mapping.rules.steps.is_empty() || !mapping.spec.properties.initial.is_empty() {
                refusal.context.push("only behaviors that satisfy each PROPERTY were tried".to_owned());
            }
            return Stop::Refused(refusal);
        };
        let refusal = self.of_property(name, &miss, input.key);
        mapping.unless_beyond_bounds(refusal, &mapping.machine(CHECK_FUEL).at(&miss.path))
    }

    fn advance(&mut self, machine: &Machine<'_>, input: Input<'_>) -> Result<(), Stop> {
        let too_many = |what: &str, limit| Stop::Inconclusive(format!("more than {limit} {what}"));
        let key = input.key.cloned();
        let Copy { candidates, mut unchecked } = match self.copies.get(&key) {
            Some(copy) => copy.clone(),
            None => Copy {
                candidates: self
                    .mapping
                    .initial
                    .clone()
                    .ok_or_else(|| too_many("initial states", MAX_INITIAL))?,
                unchecked: Variables::MAX,
            },
        };
        let mut survivors = SmallVec::<Path, 2>::new();
        for path in
            self.mapping.successors(machine, &candidates, input).map_err(|problem| self.stop(&problem))?.all
        {
            if self.mapping.agrees(machine, &path, input).map_err(|problem| self.stop(&problem))? {
                survivors.push(path);
            }
        }
        let Some(closest) = survivors.iter().min_by_key(|path| path.labels.deviations(machine.program))
        else {
            return Err(self.without_survivors(&candidates, input));
        };
        if survivors.len() > MAX_CANDIDATES {
            return Err(too_many("candidate states", MAX_CANDIDATES));
        }
        let labels = self.mapping.spec.labels();
        let actions =
            survivors.iter().flat_map(|path| path.labels.iter()).filter(|label| !labels[*label].deviation);
        for label in closest.labels.iter().chain(actions) {
            if !self.taken.contains(&label) {
                self.taken.push(label);
            }
        }
        unchecked |= match (&*candidates, &*survivors) {
            ([before], [after]) => (0..after.state.len())
                .filter(|index| before.state[*index] != after.state[*index])
                .map(|index| 1 << index)
                .sum(),
            _ => Variables::MAX,
        };
        self.copies.insert(key, Copy { candidates: survivors.drain(..).collect(), unchecked });
        Ok(())
    }

    fn check(&mut self, key: Option<&Value>) -> Result<(), Stop> {
        let mapping = Rc::clone(&self.mapping);
        let Some(copy) = self.copies.get_mut(&key.cloned()) else { return Ok(()) };
        let candidates = Rc::clone(&copy.candidates);
        let unchecked = std::mem::take(&mut copy.unchecked);
        let machine = mapping.machine(CHECK_FUEL);
        for Invariant { name, formula, variables, is_property } in &mapping.spec.checks {
            if variables.is_some_and(|variables| unchecked & variables == 0) && unchecked != Variables::MAX {
                continue;
            }
            let holds = candidates
                .iter()
                .map(|path| machine.at(path).holds(formula))
                .find(|holds| *holds != Ok(false));
            let inside = |problem: Box<Problem>| Problem {
                message: format!("in the invariant {name}: {}", problem.message),
                ..*problem
            };
            if holds.transpose().map_err(|problem| self.stop(&inside(problem)))?.is_none() {
                let miss =
                    machine.at(&candidates[0]).blame_along(formula).map_err(|problem| self.stop(&problem))?;
                let refusal = Refusal { is_property: *is_property, ..self.of_property(name, &miss, key) };
                return Err(mapping.unless_beyond_bounds(refusal, &machine.at(&candidates[0])));
            }
        }
        let mut work = CHECK_FUEL - machine.fuel.get();
        // A value that grows a level with each step would overflow the stack in the end.
        if self.steps.is_multiple_of(64) || self.steps > STEPS_ALWAYS_CHECKED {
            let mut left = MAX_PARTS;
            if !candidates[0].state.iter().all(|value| value.is_shallow(MAX_DEPTH, &mut left)) {
                return Err(Stop::Inconclusive("a state is too large, or nests too deeply".into()));
            }
            work += (MAX_PARTS - left).cast_signed() as i64 / 4;
        }
        self.credit -= work;
        self.work += work.unsigned_abs();
        Ok(())
    }
}
