//! Reconstructs the states of a counterexample from the parent links that the search keeps.

use super::expand::{Expansion, Fault};
use super::results::{Broken, Counterexample};
use crate::error::{ErrorKind, Fallible, Problem};
use crate::eval::Path;
use crate::follow::Refusal;
use crate::spec::{Spec, Stage};
use crate::temporal::Lasso;
use crate::value::State;
use rustc_hash::FxHashMap;
use std::rc::Rc;

/// How a state was first reached: from which state, and as which of its successors, from 1.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Origin {
    /// `u32::MAX` for an initial state.
    parent: u32,
    pub successor: u32,
}

impl Origin {
    /// Before the first successor of a state, or the first initial state.
    pub(super) fn before(parent: Option<u32>) -> Self {
        Self { parent: parent.unwrap_or(u32::MAX), successor: 0 }
    }

    fn parent(self) -> Option<u32> {
        (self.parent != u32::MAX).then_some(self.parent)
    }
}

/// The origins of all states of a search.
#[derive(Default)]
pub(super) struct Origins {
    all: Vec<Origin>,
    /// The states that cannot be recomputed.
    kept: FxHashMap<Origin, State>,
    /// The states that were computed again, each with its level.
    computed: FxHashMap<u32, (Stage, u32)>,
}

pub(super) fn unnamed(state: State) -> Stage {
    Stage { labels: Vec::new(), calls: Vec::new(), state }
}

impl Origins {
    pub(super) fn push(&mut self, origin: Origin) {
        self.all.push(origin);
    }

    pub(super) fn of(&self, number: u32) -> Origin {
        self.all[number as usize]
    }

    pub(super) fn keep(&mut self, origin: Origin, state: State) {
        self.kept.insert(origin, state);
    }

    /// Recomputes the states on the path to `last`, and returns their numbers.
    fn recompute_path(&mut self, spec: &Spec, last: Option<u32>) -> Fallible<Vec<u32>> {
        let mut trace: Vec<u32> = std::iter::successors(last, |number| self.of(*number).parent()).collect();
        trace.reverse();
        for (&number, level) in trace.iter().zip(1..) {
            if !self.computed.contains_key(&number) {
                self.computed.insert(number, (self.stage(spec, self.of(number), self.of(number))?, level));
            }
        }
        Ok(trace)
    }

    /// Recomputes one step, whose parent state must already be in `computed`. `first` is the origin at which
    /// the resulting state was first reached.
    fn stage(&self, spec: &Spec, origin: Origin, first: Origin) -> Fallible<Stage> {
        let from = origin.parent().map(|number| {
            let (stage, level) = &self.computed[&number];
            (&stage.state, Expansion { level: *level, purpose: number.into() })
        });
        spec.recompute_step(from, origin.successor, self.kept.get(&first))
    }

    pub(super) fn counterexample_to(
        mut self,
        spec: &Spec,
        broken: Broken,
        last: Option<Origin>,
    ) -> Fallible<Counterexample> {
        spec.mute();
        let Some(last) = last else { return Ok(spec.counterexample(broken, Vec::new(), None)) };
        let trace = self.recompute_path(spec, last.parent())?;
        let mut behavior: Vec<_> = trace.iter().map(|number| self.computed[number].0.clone()).collect();
        behavior.push(self.stage(spec, last, last)?);
        Ok(spec.counterexample(broken, behavior, None))
    }

    /// Prefixes an error with the trace line that the specification was reading.
    pub(super) fn at_line(mut self, spec: &Spec, mut problem: Box<Problem>, last: Origin) -> Box<Problem> {
        spec.mute();
        let trace = self.recompute_path(spec, last.parent());
        let line = trace.and_then(|trace| {
            Ok(spec.line_at(&self.stage(spec, last, last)?.state, trace.len() as u32 + 1, &problem))
        });
        if let Ok(Some((path, line))) = line {
            problem.message = format!("at {path}:{line}: {}", problem.message);
        }
        problem
    }

    pub(super) fn lasso_counterexample(
        mut self,
        spec: &Spec,
        broken: Broken,
        lasso: &Lasso,
    ) -> Fallible<Counterexample> {
        spec.mute();
        self.recompute_path(spec, Some(lasso.start))?;
        let mut behavior = vec![self.computed[&lasso.start].0.clone()];
        let mut parent = lasso.start;
        for edge in &lasso.edges {
            if !self.computed.contains_key(&edge.to) && self.of(edge.to).parent == parent {
                let stage = self.stage(spec, self.of(edge.to), self.of(edge.to))?;
                self.computed.insert(edge.to, (stage, self.computed[&parent].1 + 1));
            } else {
                self.recompute_path(spec, Some(edge.to))?;
            }
            // With a `VIEW`, the search continues from the first state that had this view.
            let state = Rc::clone(&self.computed[&edge.to].0.state);
            let stage = self.stage(spec, Origin { parent, successor: edge.successor }, self.of(edge.to))?;
            behavior.push(Stage { state, ..stage });
            parent = edge.to;
        }
        Ok(spec.counterexample(broken, behavior, Some(lasso.prefix)))
    }
}

impl Spec {
    /// Converts a fault to the violation that it shows. An error in the specification stays an error.
    pub(super) fn broken(&self, fault: Fault) -> Fallible<Broken> {
        match fault {
            Fault::Broken(broken) => Ok(broken),
            Fault::Problem(problem) if problem.kind == ErrorKind::Assertion => {
                Ok(Broken::Assertion(self.locate(&problem)))
            }
            Fault::Problem(problem) => Err(problem),
        }
    }

    pub(super) fn mute(&self) {
        self.program.runtime.iter().for_each(|runtime| runtime.is_muted.set(true));
    }

    pub(super) fn has_recordings(&self) -> bool {
        self.program.runtime.as_ref().is_some_and(|runtime| !runtime.recordings.borrow().is_empty())
    }

    /// Recomputes a successor or an initial state from its number. A step that reads a register may now give
    /// another result, so the `known` state takes precedence.
    pub(super) fn recompute_step(
        &self,
        from: Option<(&State, Expansion)>,
        successor: u32,
        known: Option<&State>,
    ) -> Fallible<Stage> {
        let mut left = successor;
        let mut found = None;
        let result = match from {
            None => self.each_initial(|state| {
                left -= 1;
                found = (left == 0).then(|| unnamed(state));
                Ok(left == 0)
            }),
            Some((from, expansion)) => {
                let from = Path::at(Rc::clone(from));
                let next = &self.behavior()?.1;
                let mut machine = expansion.machine(self);
                machine.records = true;
                let result = machine.at(&from).act(next, None, &mut |step| {
                    left -= 1;
                    if left == 0 {
                        let Path { state, labels, history, .. } = step.path(next)?;
                        let only = history.filter(|only| only.before.is_none()).map(|only| self.stage(&only));
                        found =
                            Some(only.unwrap_or_else(|| Stage {
                                labels: labels.iter().collect(),
                                ..unnamed(state)
                            }));
                    }
                    Ok(left == 0)
                });
                result.map(drop)
            }
        };
        match (found, known) {
            (Some(stage), _) if known.is_none_or(|known| *known == stage.state) => Ok(stage),
            (_, Some(known)) => Ok(unnamed(Rc::clone(known))),
            (_, None) => result.and(Err(ErrorKind::Evaluation.at(
                self.title,
                "a step of the counterexample cannot be computed again: it depends on TLCGet or on a command",
            ))),
        }
    }

    /// Explains the last step, if it violates a `[][A]_v`.
    fn false_step(&self, broken: &Broken, behavior: &[Stage]) -> Option<Refusal> {
        let (Broken::Property(name), [.., from, to]) = (broken, behavior) else { return None };
        let [from, to] = [from, to].map(|stage| Path::at(Rc::clone(&stage.state)));
        let machine = Expansion { level: behavior.len() as u32 - 1, purpose: 0 }.machine(self);
        let step = machine.between(&from, &to);
        let mut parts = self.properties.steps.iter().filter(|part| part.name == *name);
        let part = parts.find(|part| step.allows(&part.formula) == Ok(false))?;
        let miss = step.blame_along(&part.formula).ok()?;
        Some(Refusal { invariant: Some(name.clone()), is_property: true, ..self.refusal(&miss, None) })
    }

    /// With a `cycle`, the last state of `behavior` is the one at that place.
    pub(super) fn counterexample(
        &self,
        broken: Broken,
        behavior: Vec<Stage>,
        cycle: Option<usize>,
    ) -> Counterexample {
        let alias = |place: usize| {
            let alias = self.named(self.config().alias.as_ref()?).ok()?;
            let from = Path::at(Rc::clone(&behavior[place].state));
            let to = Path::at(Rc::clone(&behavior[(place + 1).min(behavior.len() - 1)].state));
            let machine = Expansion { level: place as u32 + 1, purpose: 0 }.machine(self);
            let record = machine.between(&from, &to).value(alias, None).ok()?;
            let is_record = record.pairs()?.all(|(name, _)| name.as_str().is_some());
            is_record.then_some(record)
        };
        let is_stuck = cycle.is_some() || matches!(broken, Broken::Deadlock | Broken::Postcondition(_));
        let last = behavior.last().filter(|_| is_stuck && self.has_recordings());
        let obstacle = last.and_then(|last| self.obstacle(&last.state, behavior.len() as u32));
        Counterexample {
            aliases: (0..behavior.len()).map(alias).collect(),
            reason: self.false_step(&broken, &behavior).filter(|_| cycle.is_none()),
            broken,
            behavior,
            cycle,
            obstacle,
        }
    }
}
