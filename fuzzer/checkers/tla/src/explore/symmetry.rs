//! `SYMMETRY`: states that differ by a permutation of model values count once.

use crate::error::{ErrorKind, Fallible};
use crate::eval::{DEFAULT_FUEL, Machine, Path};
use crate::spec::Spec;
use crate::syntax::Name;
use crate::value::{State, Value};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use std::rc::Rc;

/// How many permutations `SYMMETRY` may generate.
const MAX_PERMUTATIONS: usize = 50_000;
/// The number of cached states at which the cache is cleared.
const MAX_KNOWN: usize = 1 << 20;

pub(crate) struct Symmetry {
    /// The permutations of the group, except the identity.
    permutations: Vec<Value>,
    /// Maps a state's digest to the digest of its least permutation.
    known: FxHashMap<u128, u128>,
}

impl Symmetry {
    /// The group that the permutations of `SYMMETRY` generate.
    pub(crate) fn new(spec: &Spec, name: &Name) -> Fallible<Self> {
        let nothing = Path::at(Rc::new([]));
        let given =
            Machine::new(&spec.program, DEFAULT_FUEL).before(&nothing).value(spec.named(name)?, None)?;
        let is_permutation = |function: &Value| {
            let Some((domain, values)) = function.domain().zip(function.values()) else { return false };
            domain.iter().all(|key| matches!(key, Value::Model(_)))
                && Value::set(values.iter().cloned()) == Value::Set(domain)
        };
        let Some(generators) = given.as_set().filter(|set| set.iter().all(is_permutation)) else {
            return Err(
                ErrorKind::Config.at(name.span, "SYMMETRY needs a set of permutations of model values")
            );
        };
        let moved = generators.iter().filter_map(Value::pairs).flatten();
        let identity = Value::function(moved.map(|(key, _)| (key.clone(), key)));
        let mut group = BTreeSet::from([identity.clone()]);
        let mut used = Vec::new();
        let after = |first: &Value, second: &Value| {
            Value::function(
                first.pairs().into_iter().flatten().map(|(key, value)| (key, value.permuted(second))),
            )
        };
        for generator in generators {
            if group.contains(&after(&identity, generator)) {
                continue;
            }
            used.push(generator);
            let mut open: Vec<_> = group.iter().cloned().collect();
            while let Some(first) = open.pop() {
                open.extend(
                    used.iter()
                        .map(|second| after(&first, second))
                        .filter(|product| group.insert(product.clone())),
                );
                if group.len() > MAX_PERMUTATIONS {
                    return Err(ErrorKind::Limit
                        .at(name.span, format!("misrule takes at most {MAX_PERMUTATIONS} permutations")));
                }
            }
        }
        group.remove(&identity);
        Ok(Self { permutations: group.into_iter().collect(), known: FxHashMap::default() })
    }

    /// The least permutation of a state, which stands for all of them.
    pub(crate) fn least(&self, state: &State) -> State {
        let mut best: Vec<&Value> = self.permutations.iter().collect();
        let mut is_identity = true;
        // Only the permutations that tie on one variable need to be applied to the next.
        let least = state.iter().map(|value| {
            let permuted: Vec<_> = best.iter().map(|permutation| value.permuted(permutation)).collect();
            let least = permuted.iter().chain(is_identity.then_some(value)).min().unwrap_or(value).clone();
            is_identity &= least == *value;
            let mut ties = permuted.iter().map(|permuted| *permuted == least);
            best.retain(|_| ties.next() == Some(true));
            least
        });
        least.collect()
    }

    /// Caches the result of `compute` by digest, because most states are generated several times.
    pub(crate) fn cached(
        &mut self,
        digest: u128,
        compute: impl FnOnce(&Self) -> Fallible<u128>,
    ) -> Fallible<u128> {
        if let Some(known) = self.known.get(&digest) {
            return Ok(*known);
        }
        if self.known.len() == MAX_KNOWN {
            self.known.clear();
        }
        let least = compute(self)?;
        self.known.insert(digest, least);
        Ok(least)
    }
}
