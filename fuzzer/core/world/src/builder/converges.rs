//! Strong convergence: replicas that have seen the same updates have the same value.

use crate::report::Violation;
use misrule_models::NodeId;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::sync::Arc;

/// The first line of a message shows at most this many characters of a value.
const SHOWN_MAX: usize = 60;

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
        let values = [&value, &first.value].map(|value| format!("{value:?}"));
        let text = message(&format!("{updates:?}"), [node, first.node], &values);
        Err(Violation::new("converges", self.name, text))
    }

    fn copy(&self) -> Box<dyn History<V>> {
        Box::new(Self { name: self.name, read: Arc::clone(&self.read), first: self.first.clone() })
    }
}

/// Says how two nodes differ. Long values are cut around their first difference, and follow in full.
fn message(updates: &str, nodes: [NodeId; 2], [has, had]: &[String; 2]) -> String {
    let [node, earlier] = nodes.map(|node| node + 1);
    if [updates, has, had].iter().all(|text| text.chars().count() <= SHOWN_MAX) {
        return format!("with the updates {updates}, n{node} has {has} and n{earlier} had {had}");
    }
    let same = has.chars().zip(had.chars()).take_while(|(a, b)| a == b).count();
    let from = same.saturating_sub(SHOWN_MAX / 2);
    let [has_there, had_there] = [has, had].map(|text| {
        let mut rest = text.chars().skip(from);
        let shown: String = rest.by_ref().take(SHOWN_MAX).collect();
        format!("{}{shown}{}", if from > 0 { "…" } else { "" }, rest.next().map_or("", |_| "…"))
    });
    format!(
        "with the same updates, n{node} has {has_there} and n{earlier} had {had_there}\n\
         updates: {updates}\nn{node} has: {has}\nn{earlier} had: {had}"
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_first_line_is_short_and_shows_the_difference() {
        for (before, after) in [(0, 0), (0, 500), (500, 0), (500, 500)] {
            let values = ["X", "Y"].map(|own| format!("{}{own}{}", "é".repeat(before), "é".repeat(after)));
            let text = super::message("{1}", [0, 1], &values);
            let first = text.lines().next().unwrap();
            assert!(first.chars().count() < 180 && first.contains('X') && first.contains('Y'), "{first}");
            assert!(values.iter().all(|value| text.contains(value)));
        }
    }
}
