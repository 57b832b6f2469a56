//! Strong convergence: replicas that have seen the same updates have the same value.

use crate::report::Violation;
use misrule_models::NodeId;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::sync::Arc;

/// The values that one execution has shown, without their types.
pub(super) trait History<V> {
    /// Compares a node's state with the first that had the same updates. Returns whether that was a state of
    /// another node, with other updates than at the start.
    fn compare(&mut self, node: NodeId, view: &V, is_start: bool) -> Result<bool, Violation>;

    fn copy(&self) -> Box<dyn History<V>>;
}

pub(super) type NewHistory<V> = dyn Fn() -> Box<dyn History<V>> + Send + Sync;

pub(super) fn histories<V, K: Ord + Debug + 'static, T: PartialEq + Debug + 'static>(
    name: &'static str,
    read: impl Fn(&V) -> Option<(K, T)> + Send + Sync + 'static,
) -> Arc<NewHistory<V>> {
    let read = Arc::new(read);
    Arc::new(move || Box::new(Values { name, read: Arc::clone(&read), first: BTreeMap::new() }))
}

struct Values<K, T, F> {
    name: &'static str,
    read: Arc<F>,
    /// Snapshots share the entries.
    first: BTreeMap<Rc<K>, Rc<First<T>>>,
}

struct First<T> {
    node: NodeId,
    value: T,
    is_start: bool,
}

impl<V, K, T, F> History<V> for Values<K, T, F>
where
    K: Ord + Debug + 'static,
    T: PartialEq + Debug + 'static,
    F: Fn(&V) -> Option<(K, T)> + 'static,
{
    fn compare(&mut self, node: NodeId, view: &V, is_start: bool) -> Result<bool, Violation> {
        let Some((updates, value)) = (self.read)(view) else { return Ok(false) };
        let Some(first) = self.first.get(&updates) else {
            self.first.insert(Rc::new(updates), Rc::new(First { node, value, is_start }));
            return Ok(false);
        };
        if first.value == value {
            return Ok(first.node != node && !first.is_start);
        }
        let earlier = format!("n{} had {:?}", first.node + 1, first.value);
        let text = format!("with the updates {updates:?}, n{} has {value:?} and {earlier}", node + 1);
        Err(Violation::new("converges", self.name, text))
    }

    fn copy(&self) -> Box<dyn History<V>> {
        Box::new(Self { name: self.name, read: Arc::clone(&self.read), first: self.first.clone() })
    }
}
