//! The breadth-first search under [`explore`](super::explore) and [`state_graph`](super::state_graph).

use super::{Bound, Limits};
use crate::{Model, ModelError, Step};
use rustc_hash::FxHashMap;
use std::ops::ControlFlow;

/// Visits each state once, in search order, and each transition after its source and destination.
pub(super) trait Visitor<M: Model> {
    /// A state not seen before; ids count from 0.
    fn state(&mut self, id: u32, state: &M::State);
    /// A transition between states that were seen.
    fn transition(&mut self, from: u32, action: &M::Action, to: u32);
}

/// The extent of a finished search.
pub(super) struct Reached {
    pub(super) initial: u32,
    pub(super) depth: u32,
    pub(super) bound: Option<Bound>,
}

/// How a state was discovered: `successor` is its index among the successors of `parent`, or among the
/// initial states if it has no parent.
#[derive(Clone, Copy)]
struct Origin {
    parent: Option<std::num::NonZeroU32>,
    successor: u32,
}

/// The state of a breadth-first search.
pub(super) struct Search<'a, M: Model> {
    successors: Successors<'a, M>,
    /// Looked up, never iterated.
    ids: FxHashMap<M::State, u32>,
    origins: Vec<Origin>,
    next: Vec<(u32, M::State)>,
}

impl<'a, M: Model> Search<'a, M> {
    pub(super) fn new(model: &'a M) -> Self {
        let successors = Successors { model, actions: Vec::new() };
        Self { successors, ids: FxHashMap::default(), origins: Vec::new(), next: Vec::new() }
    }

    pub(super) fn states(&self) -> usize {
        self.origins.len()
    }

    /// Searches until there is nothing new or a limit is met.
    pub(super) fn run(
        &mut self,
        limits: Limits,
        visitor: &mut impl Visitor<M>,
    ) -> Result<Reached, ModelError> {
        let mut reached = Reached { initial: 0, depth: 0, bound: None };
        let Self { successors, ids, origins, next } = self;
        for (at, state) in successors.initial().into_iter().enumerate() {
            if !ids.contains_key(&state) {
                if origins.len() >= limits.stop_after_states as usize {
                    reached.bound = Some(Bound::States);
                    return Ok(reached);
                }
                let origin = Origin { parent: None, successor: at as u32 };
                visitor.state(discover(&state, origin, ids, origins, next), &state);
                reached.initial += 1;
            }
        }
        let mut level = Vec::new();
        while !next.is_empty() {
            std::mem::swap(&mut level, next);
            for (from, state) in level.drain(..) {
                let mut successor = 0;
                let flow = successors.each(&state, &mut |action, state| {
                    let origin = Origin { parent: std::num::NonZeroU32::new(from + 1), successor };
                    successor += 1;
                    let to = match ids.get(state) {
                        Some(&to) => to,
                        None if reached.depth >= limits.stop_after_depth => {
                            reached.bound = Some(Bound::Depth);
                            return ControlFlow::Continue(());
                        }
                        None if origins.len() >= limits.stop_after_states as usize => {
                            reached.bound = Some(Bound::States);
                            return ControlFlow::Break(());
                        }
                        None => {
                            let to = discover(state, origin, ids, origins, next);
                            visitor.state(to, state);
                            to
                        }
                    };
                    visitor.transition(from, action, to);
                    ControlFlow::Continue(())
                })?;
                if flow.is_break() {
                    reached.depth += u32::from(!next.is_empty());
                    return Ok(reached);
                }
            }
            reached.depth += u32::from(!next.is_empty());
        }
        Ok(reached)
    }

    /// The actions of a shortest path to a state.
    pub(super) fn path_to(&mut self, id: u32) -> Result<Vec<M::Action>, ModelError> {
        let mut origins = Vec::new();
        let mut at = id;
        let start = loop {
            let origin = self.origins[at as usize];
            match origin.parent {
                None => break origin.successor as usize,
                Some(parent) => at = parent.get() - 1,
            }
            origins.push(origin.successor);
        };
        let mut state = self.successors.initial().swap_remove(start);
        let mut path = Vec::with_capacity(origins.len());
        for successor in origins.into_iter().rev() {
            let mut left = successor;
            let mut taken = None;
            let _ = self.successors.each(&state, &mut |action, next| {
                if left == 0 {
                    taken = Some((action.clone(), next.clone()));
                    return ControlFlow::Break(());
                }
                left -= 1;
                ControlFlow::Continue(())
            })?;
            let (action, next) = taken.ok_or(ModelError::PathLost)?;
            path.push(action);
            state = next;
        }
        Ok(path)
    }
}

/// Gives a new state the next id and puts it into the next level.
fn discover<S: Clone + Eq + std::hash::Hash>(
    state: &S,
    origin: Origin,
    ids: &mut FxHashMap<S, u32>,
    origins: &mut Vec<Origin>,
    next: &mut Vec<(u32, S)>,
) -> u32 {
    let id = origins.len() as u32;
    ids.insert(state.clone(), id);
    origins.push(origin);
    next.push((id, state.clone()));
    id
}

/// Makes the successors of states.
struct Successors<'a, M: Model> {
    model: &'a M,
    actions: Vec<M::Action>,
}

impl<M: Model> Successors<'_, M> {
    fn initial(&self) -> Vec<M::State> {
        let mut states = Vec::new();
        self.model.initial(&mut states);
        states
    }

    /// Calls `visit` with each enabled action and each state it leads to.
    fn each(
        &mut self,
        state: &M::State,
        visit: &mut impl FnMut(&M::Action, &M::State) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>, ModelError> {
        self.actions.clear();
        self.model.enabled(state, &mut self.actions);
        for action in &self.actions {
            let mut next = state.clone();
            let flow = match self.model.step(&mut next, action) {
                Step::Taken => visit(action, &next),
                Step::Branches(states) => states.iter().try_for_each(|next| visit(action, next)),
                Step::Refused(refusal) => {
                    return Err(ModelError::EnabledRefused { action: format!("{action:?}"), refusal });
                }
            };
            if flow.is_break() {
                return Ok(flow);
            }
        }
        Ok(ControlFlow::Continue(()))
    }
}
