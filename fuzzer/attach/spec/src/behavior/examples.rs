//! Values that the specification itself makes. They tell what a counterexample's names and lists stand for.

use misrule_tla::{Spec, State, Value};
use misrule_world::Rng;
use std::collections::BTreeSet;

/// Random walks draw the examples. They reach what needs many steps, such as an entry in a message.
const WALKS: usize = 16;
const STEPS_OF_WALK: usize = 64;
const STATES_MAX: usize = 50_000;
/// The most examples of one variable.
const KEPT_MAX: usize = 512;

/// The values that one place in a state is known to have.
#[derive(Clone, Default)]
pub(super) struct Examples<'a>(Vec<&'a Value>);

impl<'a> Examples<'a> {
    pub(super) fn new(values: impl IntoIterator<Item = &'a Value>) -> Self {
        Self(values.into_iter().collect())
    }

    pub(super) fn has_set(&self) -> bool {
        self.0.iter().any(|value| value.as_set().is_some())
    }

    /// Whether a function here has this key.
    pub(super) fn has_key(&self, key: &Value) -> bool {
        self.pairs().any(|(own, _)| own == *key)
    }

    /// The examples of an element of a set.
    pub(super) fn elements(&self) -> Self {
        Self(self.0.iter().filter_map(|value| value.as_set()).flatten().collect())
    }

    /// The examples of an element of a set, or of a function's value for any key.
    pub(super) fn items(&self) -> Self {
        Self(self.elements().0.into_iter().chain(self.pairs().map(|(_, value)| value)).collect())
    }

    /// The examples of a function's value for `key`; without any, those for all other keys.
    pub(super) fn at(&self, key: &Value) -> Self {
        let is_known = self.has_key(key);
        Self(self.pairs().filter(|(own, _)| !is_known || own == key).map(|(_, value)| value).collect())
    }

    /// The value, if all examples have the same.
    pub(super) fn value(&self) -> Option<&'a Value> {
        self.0.first().copied().filter(|first| self.0.iter().all(|other| other == first))
    }

    /// The keys, if all examples are functions with the same.
    pub(super) fn keys(&self) -> Option<Vec<Value>> {
        let first = keys(self.0.first()?)?;
        self.0.iter().all(|other| keys(other).as_ref() == Some(&first)).then_some(first)
    }

    /// The keys of all functions here.
    pub(super) fn all_keys(&self) -> Vec<Value> {
        self.pairs().map(|(key, _)| key).collect()
    }

    fn pairs(&self) -> impl Iterator<Item = (Value, &'a Value)> {
        self.0.iter().filter_map(|value| value.pairs()).flatten()
    }
}

/// The domain of a function.
pub(super) fn keys(value: &Value) -> Option<Vec<Value>> {
    Some(value.pairs()?.map(|(key, _)| key).collect())
}

/// For each variable, values that it takes in behaviors of the specification. Only one of each outline is
/// kept.
pub(super) fn sample(spec: &Spec, initial: &[State]) -> Vec<Vec<Value>> {
    let mut kept = vec![Vec::new(); spec.variables().len()];
    let mut outlines = BTreeSet::new();
    let mut keep = |state: &State| {
        for (variable, value) in state.iter().enumerate() {
            let mut is_new = false;
            outline(value, &mut format!("{variable}"), &mut |path| {
                is_new |= !outlines.contains(path) && outlines.insert(path.to_owned());
            });
            if is_new && kept[variable].len() < KEPT_MAX {
                kept[variable].push(value.clone());
            }
        }
    };
    initial.iter().for_each(&mut keep);
    let mut rng = Rng::new(1);
    let mut seen = 0;
    for start in initial.iter().cycle().take(WALKS) {
        let mut state = start.clone();
        for _ in 0..STEPS_OF_WALK {
            // A specification that only follows may have no `Next` that can be evaluated.
            let mut next = spec.successors(&state).unwrap_or_default();
            seen += next.len();
            if next.is_empty() || seen > STATES_MAX {
                break;
            }
            state = next.swap_remove(rng.below(next.len() as u32) as usize);
            keep(&state);
        }
    }
    kept
}

/// Visits the path to each set and function in the value, such as `3{."entries"`.
fn outline(value: &Value, path: &mut String, visit: &mut impl FnMut(&str)) {
    let length = path.len();
    if let Some(elements) = value.as_set() {
        path.push('{');
        visit(path);
        for element in elements {
            outline(element, path, visit);
        }
    } else if let Some(pairs) = value.pairs() {
        visit(path);
        for (key, item) in pairs {
            path.truncate(length);
            path.push('.');
            match key {
                Value::Int(_) | Value::Str(_) => path.push_str(&key.to_string()),
                _ => {}
            }
            outline(item, path, visit);
        }
    }
    path.truncate(length);
}
