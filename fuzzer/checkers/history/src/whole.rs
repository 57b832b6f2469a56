//! All objects as one, for orders that cannot be checked object by object.

use crate::{Misfit, Operation, Specification, Value};

/// Combines all objects of a specification into one. Unlike linearizability, sequential consistency is not
/// local: each object may be sequentially consistent while their combination is not (Herlihy and Wing 1990,
/// section 3.3).
pub(crate) struct Whole<'a, S>(pub(crate) &'a S);

/// Where an object stands in a state, or would be inserted.
fn find<T>(state: &[(Option<Value>, T)], key: Option<&Value>) -> Result<usize, usize> {
    state.binary_search_by(|(other, _)| other.as_ref().cmp(&key))
}

impl<S: Specification> Specification for Whole<'_, S> {
    /// The states of the objects, sorted by key. Objects in the initial state are omitted.
    type State = Vec<(Option<Value>, S::State)>;
    type Call = (Option<Value>, S::Call);

    fn call(&self, operation: &Operation) -> Result<Option<Self::Call>, Misfit> {
        let key = self.0.partition(operation).cloned();
        Ok(self.0.call(operation)?.map(|call| (key, call)))
    }

    fn init(&self) -> Self::State {
        Vec::new()
    }

    fn step(&self, state: &Self::State, (key, call): &Self::Call) -> Option<Self::State> {
        let init = self.0.init();
        let place = find(state, key.as_ref());
        let before = place.map_or(&init, |at| &state[at].1);
        let after = self.0.step(before, call)?;
        let mut whole = state.clone();
        match place {
            Ok(at) if after == init => drop(whole.remove(at)),
            Ok(at) => whole[at].1 = after,
            Err(_) if after == init => {}
            Err(at) => {
                // The search keeps every state, so spare capacity would waste memory.
                whole.reserve_exact(1);
                whole.insert(at, (key.clone(), after));
            }
        }
        Some(whole)
    }

    fn only_looks(&self, (_, call): &Self::Call) -> bool {
        self.0.only_looks(call)
    }

    fn allowed(&self, state: &Self::State, (key, call): &Self::Call) -> String {
        match find(state, key.as_ref()) {
            Ok(at) => self.0.allowed(&state[at].1, call),
            Err(_) => self.0.allowed(&self.0.init(), call),
        }
    }
}
