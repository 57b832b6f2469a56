//! Counts how often a node does the same again.
//!
//! A branch begins like its parent, and a replay is alike to the end. So the same situations come again and again, and each time
//! the node should say the same.

use misrule_world::{NodeId, Repeats, mix};
use rustc_hash::{FxHashMap, FxHasher};
use std::hash::{Hash, Hasher};

/// How many situations are remembered.
const SITUATIONS_MAX: usize = 1 << 18;

/// What a node was given and has said since it started, as a hash.
pub(crate) struct Situation(u64);

impl Situation {
    /// `seed` is the execution's, if that decides the node's random bytes.
    pub(crate) fn new(node: NodeId, seed: Option<u64>) -> Self {
        Self(hash((node, seed)))
    }
}

/// What nodes said in each situation, and how often they said it again.
#[derive(Default)]
pub(crate) struct Repeated {
    said: FxHashMap<u64, u64>,
    pub(crate) counts: Repeats,
}

impl Repeated {
    /// A node was given a line and said something.
    pub(crate) fn note(&mut self, situation: &mut Situation, given: impl Hash, said: &[u8]) {
        let given = mix(situation.0 ^ hash(given));
        let said = hash(said);
        situation.0 = mix(given ^ said);
        if let Some(known) = self.said.get(&given) {
            self.counts.steps += 1;
            self.counts.same += u64::from(*known == said);
        } else if self.said.len() < SITUATIONS_MAX {
            self.said.insert(given, said);
        }
    }
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = FxHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::{Repeated, Situation};

    #[test]
    fn only_what_differs_in_the_same_situation_counts_as_different() {
        let mut repeated = Repeated::default();
        let mut run = |lines: &[(&str, &str)]| {
            let mut situation = Situation::new(0, None);
            for (given, said) in lines {
                repeated.note(&mut situation, given, said.as_bytes());
            }
            (repeated.counts.steps, repeated.counts.same)
        };
        assert_eq!(run(&[("a", "1"), ("b", "2")]), (0, 0));
        assert_eq!(run(&[("a", "1"), ("b", "2")]), (2, 2));
        assert_eq!(run(&[("b", "3")]), (2, 2), "another situation");
        assert_eq!(run(&[("a", "1"), ("b", "3")]), (4, 3));
    }
}
