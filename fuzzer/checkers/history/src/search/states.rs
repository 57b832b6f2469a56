//! Interns states, so that the search can refer to them by ID.

use rustc_hash::FxHashMap;
use std::hash::Hash;
use std::rc::Rc;

/// A state's number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct StateId(pub(super) u32);

/// All states that were seen, each once.
pub(super) struct States<T> {
    numbers: FxHashMap<Rc<T>, StateId>,
    states: Vec<Rc<T>>,
}

impl<T> Default for States<T> {
    fn default() -> Self {
        Self { numbers: FxHashMap::default(), states: Vec::new() }
    }
}

impl<T: Eq + Hash> States<T> {
    pub(super) fn id(&mut self, state: T) -> StateId {
        if let Some(id) = self.numbers.get(&state) {
            return *id;
        }
        let id = StateId(self.states.len() as u32);
        let state = Rc::new(state);
        self.states.push(Rc::clone(&state));
        self.numbers.insert(state, id);
        id
    }

    pub(super) fn find(&self, state: &T) -> Option<StateId> {
        self.numbers.get(state).copied()
    }

    pub(super) fn len(&self) -> usize {
        self.states.len()
    }

    pub(super) fn state(&self, id: StateId) -> &T {
        &self.states[id.0 as usize]
    }
}
