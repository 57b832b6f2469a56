//! Divides a state into parts, and makes their digests.

use super::examples::Examples;
use misrule_tla::Value;
use misrule_world::{NodeId, mix};

/// A function with more keys stays whole.
const KEYS_MAX: usize = 64;
/// The part of all that belongs to no key.
const REST: usize = 0;

/// Which values of a state are compared, and to which part each belongs. It holds no TLA+ value, since each
/// world loads a specification of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The names of the [`Projection`](misrule_tla::Projection).
    pub(super) views: Vec<String>,
    /// For each of its items, whether it is split by its keys.
    is_split: Vec<bool>,
    /// The key of each part after [`REST`].
    keys: Vec<Key>,
    /// The parts of the behavior's first state.
    pub(super) start: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Key {
    digest: u64,
    number: Option<i64>,
}

/// A value that is too large for a digest is none that a file has.
fn digest(value: &Value) -> u64 {
    value.digest().unwrap_or_default()
}

impl Layout {
    /// Splits each function that has the same keys in all `states`, which are given as the values of the
    /// views.
    pub(super) fn new(views: Vec<String>, states: &[Vec<Value>]) -> Self {
        let mut layout = Self { views, is_split: Vec::new(), keys: Vec::new(), start: Vec::new() };
        for item in 0..states.first().map_or(0, Vec::len) {
            let keys = Examples::new(states.iter().map(|values| &values[item])).keys();
            let keys = keys.filter(|keys| (1..=KEYS_MAX).contains(&keys.len()));
            layout.is_split.push(keys.is_some());
            for key in keys.unwrap_or_default() {
                let number = if let Value::Int(number) = key { Some(number) } else { None };
                let key = Key { digest: digest(&key), number };
                if !layout.keys.contains(&key) {
                    layout.keys.push(key);
                }
            }
        }
        layout.start = states.first().map_or_default(|values| layout.parts(values));
        layout
    }

    /// For each part, its node in a cluster of this size.
    pub fn nodes(&self, count: usize) -> Vec<Option<NodeId>> {
        let node = |key: &Key| {
            let node = NodeId::try_from(key.number?.checked_sub(1)?).ok()?;
            (usize::from(node) < count).then_some(node)
        };
        std::iter::once(None).chain(self.keys.iter().map(node)).collect()
    }

    /// The digest of each part.
    pub(super) fn parts(&self, values: &[Value]) -> Vec<u64> {
        let mut parts = vec![0_u64; 1 + self.keys.len()];
        let mut add = |part: usize, hash: u64| parts[part] = parts[part].wrapping_add(hash);
        for (item, value) in values.iter().enumerate() {
            let Some(pairs) = value.pairs().filter(|_| self.is_split[item]) else {
                add(REST, mix(digest(value) ^ mix(item as u64)));
                continue;
            };
            for (key, value) in pairs {
                let key = digest(&key);
                let part = self.keys.iter().position(|own| own.digest == key).map_or(REST, |index| index + 1);
                add(part, mix(digest(value) ^ mix(key ^ mix(item as u64))));
            }
        }
        parts
    }
}
