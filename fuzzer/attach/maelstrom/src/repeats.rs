//! Measures how deterministic nodes are.
//!
//! A branch shares a prefix with its parent, and a replay repeats a whole execution. So a node often gets the
//! same sequence of inputs again, and should then write the same output.

use misrule_world::{NodeId, Repeats, mix};
use rustc_hash::{FxHashMap, FxHasher};
use std::hash::{Hash, Hasher};

/// How many input sequences are remembered.
const SITUATIONS_MAX: usize = 1 << 18;

/// A hash of a node's inputs and outputs since it started.
pub(crate) struct IoHash(u64);

impl IoHash {
    /// `seed` is the execution's seed, if that determines the node's random bytes.
    pub(crate) fn new(node: NodeId, seed: Option<u64>) -> Self {
        Self(hash((node, seed)))
    }
}

/// The output after each sequence of inputs, and how often nodes repeated it.
#[derive(Default)]
pub(crate) struct RepeatChecker {
    output: FxHashMap<u64, u64>,
    pub(crate) counts: Repeats,
}

impl RepeatChecker {
    /// Records a node's output for one input, and compares it with the output after the same history.
    pub(crate) fn note(&mut self, io_hash: &mut IoHash, input: impl Hash, output: &[u8]) {
        let input = mix(io_hash.0 ^ hash(input));
        let output = hash(output);
        io_hash.0 = mix(input ^ output);
        if let Some(known) = self.output.get(&input) {
            self.counts.steps += 1;
            self.counts.same += u64::from(*known == output);
        } else if self.output.len() < SITUATIONS_MAX {
            self.output.insert(input, output);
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
    use super::{IoHash, RepeatChecker};

    #[test]
    fn only_what_differs_in_the_same_situation_counts_as_different() {
        let mut repeated = RepeatChecker::default();
        let mut run = |lines: &[(&str, &str)]| {
            let mut io_hash = IoHash::new(0, None);
            for (input, output) in lines {
                repeated.note(&mut io_hash, input, output.as_bytes());
            }
            (repeated.counts.steps, repeated.counts.same)
        };
        assert_eq!(run(&[("a", "1"), ("b", "2")]), (0, 0));
        assert_eq!(run(&[("a", "1"), ("b", "2")]), (2, 2));
        assert_eq!(run(&[("b", "3")]), (2, 2), "another situation");
        assert_eq!(run(&[("a", "1"), ("b", "3")]), (4, 3));
    }
}
