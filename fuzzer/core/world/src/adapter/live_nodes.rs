//! The states of a cluster's nodes, as its properties and abstract states see them.

use crate::support::bit_set::bits;
use misrule_models::{Fields, NodeId, NodeSet};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::Index;

/// The nodes that run and [belong to the cluster](crate::TargetBuilder::members). An index gives the last
/// state of any node, even of one that is down or has left.
#[derive(Debug)]
pub struct LiveNodes<'a, V> {
    views: &'a [V],
    pub(crate) set: u64,
    /// Bit set of the nodes that a violation shows. A failed comparison narrows it to two.
    pub(crate) shown: Cell<u64>,
}

impl<'a, V> LiveNodes<'a, V> {
    #[inline]
    pub(crate) fn new(views: &'a [V], set: u64) -> Self {
        Self { views, set, shown: Cell::new(set) }
    }

    /// The state of each member.
    pub fn iter(&self) -> impl Iterator<Item = &'a V> + use<'a, V> {
        let views = self.views;
        bits(self.set).map(move |node| &views[usize::from(node)])
    }

    /// The numbers of the members.
    pub fn ids(&self) -> NodeSet {
        bits(self.set).collect()
    }

    /// Whether `value` is the same for all members.
    pub fn agree<T: PartialEq>(&self, value: impl Fn(&'a V) -> T) -> bool {
        let mut values = bits(self.set).zip(self.iter().map(value));
        values.next().is_none_or(|(a, first)| values.all(|(b, other)| self.noted(a, b, other == first)))
    }

    /// Whether `holds` is true for any two members, in both orders.
    pub fn all_pairs(&self, holds: impl Fn(&V, &V) -> bool) -> bool {
        bits(self.set)
            .all(|a| bits(self.set & !(1 << a)).all(|b| self.noted(a, b, holds(&self[a], &self[b]))))
    }

    fn noted(&self, a: NodeId, b: NodeId, holds: bool) -> bool {
        if !holds {
            self.shown.set(1 << a | 1 << b);
        }
        holds
    }

    /// The states as a violation names them.
    pub(crate) fn describe(&self) -> String
    where
        V: Fields,
    {
        describe(&mut bits(self.shown.get()).map(|node| (node, &self[node] as &dyn Fields)))
    }
}

impl<V> Index<NodeId> for LiveNodes<'_, V> {
    type Output = V;

    fn index(&self, node: NodeId) -> &V {
        &self.views[usize::from(node)]
    }
}

/// A report shows the steps that wrote the fields which the message names. A closure cannot say which ones
/// are to blame, so this names all.
fn describe(views: &mut dyn Iterator<Item = (NodeId, &dyn Fields)>) -> String {
    /// Longer states would bury the steps. The failure's page has them.
    const BYTES_MAX: usize = 240;
    let mut nodes = Vec::new();
    let mut states = Vec::new();
    let mut names = BTreeSet::new();
    let mut values = Vec::new();
    for (node, view) in views {
        let mut fields = Vec::new();
        view.fields(&mut |name, value| {
            // The outer name stands for all fields nested in it.
            names.insert(name.split_once('.').map_or(name, |(outer, _)| outer).to_owned());
            fields.push(format!("{name}={value}"));
        });
        nodes.push(format!("n{}", node + 1));
        states.push(format!("n{} ({})", node + 1, fields.join(" ")));
        values.push(fields);
    }
    let states = states.join(", ");
    if states.len() <= BYTES_MAX {
        return states;
    }
    let all = format!("the fields {} of {}", Vec::from_iter(names).join(", "), nodes.join(", "));
    let differing = (1..values.len()).find_map(|at| Some((at, first_difference(&values[0], &values[at])?)));
    match differing {
        Some((at, [one, other])) => format!("{all}; {} has {one}, and {} has {other}", nodes[0], nodes[at]),
        None => all,
    }
}

/// The first field in which two nodes differ, as `name=value`. Long values are cut around the difference.
fn first_difference(one: &[String], other: &[String]) -> Option<[String; 2]> {
    const CHARS_AROUND: usize = 30;
    let (one, other) = one.iter().zip(other).find(|(one, other)| one != other)?;
    let same = one.chars().zip(other.chars()).take_while(|(one, other)| one == other).count();
    Some([one, other].map(|field| {
        let name = field.chars().take_while(|sign| *sign != '=').count() + 1;
        let from = same.saturating_sub(CHARS_AROUND).max(name);
        let part = |from, count| field.chars().skip(from).take(count).collect::<String>();
        let cut = |is_cut| if is_cut { "…" } else { "" };
        let rest = cut(field.chars().count() > from + 2 * CHARS_AROUND);
        format!("{}{}{}{rest}", part(0, name), cut(from > name), part(from, 2 * CHARS_AROUND))
    }))
}

#[cfg(test)]
mod tests {
    use super::describe;
    use misrule_models::Fields;

    struct Keys {
        keys: String,
    }
    misrule_models::fields!(Keys { keys });

    #[test]
    fn long_states_are_shown_where_they_differ() {
        let views = ["a", "a", "b"].map(|middle| Keys { keys: format!("{0}{middle}{0}", "é".repeat(99)) });
        let text = describe(&mut (0..).zip(&views).map(|(node, view)| (node, view as &dyn Fields)));
        let around = |middle| format!("keys=…{}{middle}{}…", "é".repeat(30), "é".repeat(29));
        assert_eq!(
            text,
            format!("the fields keys of n1, n2, n3; n1 has {}, and n3 has {}", around("a"), around("b"))
        );
    }
}
