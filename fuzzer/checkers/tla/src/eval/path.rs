//! Paths to states, sets of paths, and the false formulas at which paths end.

use super::{ActionFrame, Context, Machine};
use crate::error::{ErrorKind, Fallible, Span};
use crate::labels::Labels;
use crate::program::{Node, Op, Variables, indexes};
use crate::value::{Digester, State, Value, all_equal};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use std::collections::hash_map::Entry;
use std::rc::Rc;

/// How many states one stage may have.
const MAX_PATHS: usize = 10_000;
/// Up to this many states are compared one by one, and more by their digests.
const FEW: usize = 8;

/// A state, with the actions that led to it within the current step.
#[derive(Clone)]
pub(crate) struct Path {
    pub state: State,
    pub labels: Labels,
    /// The label that was entered last.
    pub last: Option<u8>,
    /// How many conjuncts have held.
    pub progress: u32,
    pub waived: Option<Rc<FalseFormula>>,
    /// The last stage, if the machine records.
    pub history: Option<Rc<History>>,
}

impl Path {
    pub(crate) fn at(state: State) -> Self {
        Self { state, labels: Labels::default(), last: None, progress: 0, waived: None, history: None }
    }
}

/// A false formula, narrowed down to the smallest responsible part.
pub(crate) struct FalseFormula {
    pub span: Span,
    /// The operands, with their values.
    pub sides: Vec<(Span, Value)>,
    /// The parameters and bound names that it mentions.
    pub bindings: Vec<(Span, Value)>,
    /// Whether `bindings` and a state are all that its value depends on.
    pub is_closed: bool,
    /// The path to the state in which it is false. Its `progress` counts the conjuncts that held before.
    pub path: Path,
    /// The other disjuncts, which are false too.
    pub disjuncts: Vec<Self>,
    /// The conjunct of the action, if this is only a part of it.
    pub guard: Option<Box<Self>>,
}

impl FalseFormula {
    /// A false formula without operand values or bindings.
    pub(crate) fn bare(span: Span, path: Path) -> Self {
        Self {
            span,
            sides: Vec::new(),
            bindings: Vec::new(),
            is_closed: false,
            path,
            disjuncts: Vec::new(),
            guard: None,
        }
    }
}

/// One stage of a behavior, and those before it.
pub(crate) struct History {
    pub state: State,
    pub labels: Vec<u8>,
    /// The actions with their arguments, by definition.
    pub calls: Vec<(usize, Vec<Value>)>,
    pub before: Option<Rc<History>>,
}

impl Drop for History {
    /// A long list must not be dropped by recursion.
    fn drop(&mut self) {
        let mut before = self.before.take();
        while let Some(mut stage) = before.and_then(Rc::into_inner) {
            before = stage.before.take();
        }
    }
}

/// Paths to different states, in the order in which they were found.
#[derive(Clone, Default)]
pub(crate) struct Paths {
    pub all: SmallVec<Path, 1>,
    index: Option<Box<Index>>,
}

/// The place of each state, by its digest.
#[derive(Clone, Default)]
struct Index {
    digester: Digester,
    places: FxHashMap<u128, usize>,
}

impl Index {
    /// The states of one stage share most variables, so only those that differ from `first` count.
    fn digest(&mut self, state: &State, first: &State, span: Span) -> Fallible<u128> {
        let differing: Variables = (0..state.len())
            .filter(|index| !state[*index].is(&first[*index]) && state[*index] != first[*index])
            .map(|index| 1 << index)
            .sum();
        let digest = self.digester.digest(indexes(differing).map(|index| &state[index]));
        digest
            .map(|digest| digest ^ differing)
            .map_err(|_| ErrorKind::Limit.at(span, "a state is too large, or nests too deeply"))
    }
}

impl FromIterator<Path> for Paths {
    /// The states must differ.
    fn from_iter<I: IntoIterator<Item = Path>>(paths: I) -> Self {
        Self { all: paths.into_iter().collect(), index: None }
    }
}

impl Paths {
    /// Adds a path. Of two paths to the same state the first is kept, unless the second deviates less from
    /// the specification.
    pub(crate) fn add(&mut self, path: Path, machine: &Machine<'_>, span: Span) -> Fallible<()> {
        let known = if self.all.len() < FEW {
            self.all.iter().position(|other| {
                Rc::ptr_eq(&other.state, &path.state) || all_equal(&other.state, &path.state)
            })
        } else {
            let index = self.index.get_or_insert_default();
            let first = &self.all[0].state;
            for (place, other) in self.all.iter().enumerate().skip(index.places.len()) {
                let digest = index.digest(&other.state, first, span)?;
                index.places.insert(digest, place);
            }
            machine.spend(path.state.len(), span)?;
            let digest = index.digest(&path.state, first, span)?;
            match index.places.entry(digest) {
                Entry::Occupied(place) => Some(*place.get()),
                Entry::Vacant(place) => {
                    place.insert(self.all.len());
                    None
                }
            }
        };
        let distance = |path: &Path| (path.waived.is_some(), path.labels.deviations(machine.program));
        match known {
            Some(place) if distance(&path) < distance(&self.all[place]) => self.all[place] = path,
            Some(_) => {}
            None if self.all.len() < MAX_PATHS => self.all.push(path),
            None => {
                return Err(
                    ErrorKind::Limit.at(span, format!("one step can lead to more than {MAX_PATHS} states"))
                );
            }
        }
        Ok(())
    }
}

impl Context<'_> {
    /// The actions that were entered since the last stage, the innermost first.
    fn entered(&self) -> impl Iterator<Item = &ActionFrame<'_>> {
        std::iter::successors(self.trail, |trail| trail.before)
    }

    pub(super) fn deviates(&self) -> bool {
        let deviations = &self.machine.program.deviations;
        self.entered().any(|trail| deviations.iter().any(|(_, label)| *label == trail.label))
    }

    /// The path so far, as if it had come to `state`.
    #[inline]
    pub(super) fn path_to(&self, state: State) -> Path {
        Path {
            state,
            labels: self.entered().fold(self.base.labels, |labels, trail| labels.with(trail.label)),
            last: self.trail.map(|trail| trail.label).or(self.base.last),
            progress: self.progress,
            waived: self.waived.cloned(),
            history: self.base.history.clone(),
        }
    }

    /// The path to the next state.
    pub(crate) fn path(&self, action: &Node) -> Fallible<Path> {
        let mut path = self.path_to(self.next_state(action)?);
        self.machine.steps.set(self.machine.steps.get() + 1);
        if self.machine.records && !self.composed && (self.trail.is_some() || path.state != self.base.state) {
            let call = |trail: &ActionFrame<'_>| {
                let Op::Call(index) = trail.call.op else { return None };
                let here = self.machine.at(self.base);
                let is_plain =
                    self.machine.program.definitions[index].parameters.iter().all(|arity| *arity == 0);
                let arguments = trail.call.children.iter().map(|child| here.value(child, trail.env).ok());
                Some((index, is_plain.then(|| arguments.collect::<Option<_>>())??))
            };
            let mut entered: Vec<_> = self.entered().collect();
            entered.reverse();
            let fuel = self.machine.fuel.get();
            let labels = entered.iter().map(|trail| trail.label).collect();
            let calls = entered.into_iter().filter_map(call).collect();
            self.machine.fuel.set(fuel);
            path.history = Some(Rc::new(History {
                state: Rc::clone(&path.state),
                labels,
                calls,
                before: path.history.take(),
            }));
        }
        Ok(path)
    }
}
