//! Mutations of the record of a step. False values come from other steps, so that they have the right shape.

use super::{At, Example};
use crate::Recorded;
use misrule_tla::{Spec, Value};
use misrule_world::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

/// An added message or event is a copy of a real one of that node, drawn from this many that are nearest in
/// time.
const NEAREST: usize = 4;

/// How a mutation changes a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    /// Adds a message or an event.
    Add,
    /// Removes a message or an event.
    Drop,
    /// Changes a field of a message, of an event or of the view.
    Change,
}

impl Verb {
    /// `add`, `drop` or `change`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Add => "add",
            Self::Drop => "drop",
            Self::Change => "change",
        }
    }
}

/// The class by which mutations are sampled and counted.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Kind {
    pub verb: Verb,
    pub subject: String,
}

/// A sequence in a record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct List {
    field: &'static str,
    /// The field that names an item.
    tag: &'static str,
    word: &'static str,
}

const LISTS: [List; 2] =
    [List { field: "sent", tag: "tag", word: "sent" }, List { field: "events", tag: "name", word: "event" }];

impl List {
    fn subject(self, item: &Value) -> String {
        format!("{} {}", self.word, text(item, self.tag))
    }
}

enum Edit {
    Add(List),
    Drop(List, usize),
    /// The keys that lead to the value.
    Change(Vec<Value>),
}

pub(super) struct Mutation {
    pub at: At,
    edit: Edit,
}

/// A uniform sample of the possible mutations of one kind.
#[derive(Default)]
struct Reservoir {
    possible: u32,
    mutations: Vec<Mutation>,
    /// The true values of the subject, in all steps.
    values: BTreeSet<Value>,
}

pub(super) struct Mutations<'a> {
    spec: &'a Spec,
    tries: u32,
    kinds: BTreeMap<Kind, Reservoir>,
}

pub(super) fn list<'a>(record: &'a Value, field: &str) -> &'a [Value] {
    record.field(field).and_then(Value::as_sequence).unwrap_or_default()
}

fn text<'a>(record: &'a Value, field: &str) -> &'a str {
    record.field(field).and_then(Value::as_str).unwrap_or_default()
}

impl<'a> Mutations<'a> {
    /// Draws up to `tries` mutations of every kind that the executions allow.
    pub(super) fn draw(spec: &'a Spec, executions: &[&[Recorded]], tries: u32, rng: &mut Rng) -> Self {
        let mut mutations = Self { spec, tries, kinds: BTreeMap::new() };
        for (execution, records) in executions.iter().enumerate() {
            let mut by_node: BTreeMap<Option<&Value>, BTreeSet<(List, String)>> = BTreeMap::new();
            for Recorded { record, .. } in *records {
                for of in LISTS {
                    let subjects = list(record, of.field).iter().map(|item| (of, of.subject(item)));
                    by_node.entry(record.field("node")).or_default().extend(subjects);
                }
            }
            for (index, Recorded { record, .. }) in records.iter().enumerate() {
                // The world guarantees that a node sends nothing in a crash step.
                if text(record, "kind") == "crash" {
                    continue;
                }
                let at = At { execution, record: index };
                for (of, subject) in &by_node[&record.field("node")] {
                    mutations.offer(Verb::Add, subject, Mutation { at, edit: Edit::Add(*of) }, rng);
                }
                mutations.offer_record(at, record, rng);
            }
        }
        mutations
    }

    fn offer(&mut self, verb: Verb, subject: &str, mutation: Mutation, rng: &mut Rng) -> &mut Reservoir {
        let reservoir = self.kinds.entry(Kind { verb, subject: subject.to_owned() }).or_default();
        reservoir.possible = reservoir.possible.saturating_add(1);
        if reservoir.possible <= self.tries {
            reservoir.mutations.push(mutation);
        } else if let Some(slot) = reservoir.mutations.get_mut(rng.below(reservoir.possible) as usize) {
            *slot = mutation;
        }
        reservoir
    }

    fn offer_record(&mut self, at: At, record: &Value, rng: &mut Rng) {
        let spec = self.spec;
        for of in LISTS {
            for (index, item) in list(record, of.field).iter().enumerate() {
                let subject = of.subject(item);
                self.offer(Verb::Drop, &subject, Mutation { at, edit: Edit::Drop(of, index) }, rng);
                let path = [spec.string(of.field), Value::Int(i64::try_from(index + 1).unwrap_or(0))];
                self.offer_parts(at, &subject, &path, item, &[of.tag, "from"], rng);
            }
        }
        if let Some(got) = record.field("got") {
            let subject = format!("got {}", text(got, "tag"));
            self.offer_parts(at, &subject, &[spec.string("got")], got, &["tag", "to"], rng);
        }
        if let Some(now) = record.field("now") {
            self.offer_value(at, "now", &[spec.string("now")], now, rng);
        }
    }

    /// Offers to change a value, and each part of it.
    fn offer_value(&mut self, at: At, subject: &str, path: &[Value], value: &Value, rng: &mut Rng) {
        let mutation = Mutation { at, edit: Edit::Change(path.to_vec()) };
        self.offer(Verb::Change, subject, mutation, rng).values.insert(value.clone());
        self.offer_parts(at, subject, path, value, &["tag"], rng);
    }

    /// Offers to change the parts of a value, except the `fixed` fields, which identify it.
    fn offer_parts(
        &mut self,
        at: At,
        subject: &str,
        path: &[Value],
        value: &Value,
        fixed: &[&str],
        rng: &mut Rng,
    ) {
        let are_arguments = path.last().and_then(Value::as_str) == Some("args");
        for (key, part) in value.pairs().into_iter().flatten() {
            let subject = match key.as_str() {
                Some(name) if fixed.contains(&name) => continue,
                Some(name) => format!("{subject}.{name}"),
                None if are_arguments => format!("{subject}[{key}]"),
                None => format!("{subject}[_]"),
            };
            self.offer_value(at, &subject, &[path, &[key]].concat(), part, rng);
        }
    }

    /// All mutations, by their step.
    pub(super) fn in_order(&self) -> Vec<(&Kind, &Mutation)> {
        let all = self
            .kinds
            .iter()
            .flat_map(|(kind, reservoir)| reservoir.mutations.iter().map(move |mutation| (kind, mutation)));
        let mut all: Vec<_> = all.collect();
        all.sort_by_key(|(_, mutation)| mutation.at);
        all
    }

    /// The mutated record and how it differs. `None` if the executions offer no other value.
    pub(super) fn apply(
        &self,
        kind: &Kind,
        mutation: &Mutation,
        records: &[Recorded],
        rng: &mut Rng,
    ) -> Option<(Value, Example)> {
        let at = mutation.at;
        let record = &records[mutation.at.record].record;
        let with_list = |of: List, items: Vec<Value>| {
            replaced(record, &[self.spec.string(of.field)], &Value::sequence(items))
        };
        match &mutation.edit {
            Edit::Add(of) => {
                let added = nearby_item(records, at.record, *of, &kind.subject, rng)?;
                let items = [list(record, of.field), std::slice::from_ref(added)].concat();
                Some((with_list(*of, items), Example { at, before: None, after: Some(added.clone()) }))
            }
            Edit::Drop(of, index) => {
                let mut items = list(record, of.field).to_vec();
                let before = Some(items.remove(*index));
                Some((with_list(*of, items), Example { at, before, after: None }))
            }
            Edit::Change(path) => {
                let before = path.iter().try_fold(record, part)?;
                let after = neighbor(before, &self.kinds.get(kind)?.values, rng)?;
                let mut falsified = replaced(record, path, &after);
                // `now` is also the node's entry of `views`.
                if path[0].as_str() == Some("now") {
                    let view = [self.spec.string("views"), record.field("node")?.clone()];
                    falsified = replaced(&falsified, &[&view, &path[1..]].concat(), &after);
                }
                Some((falsified, Example { at, before: Some(before.clone()), after: Some(after) }))
            }
        }
    }
}

/// A message or an event of the same node, from a step near this one.
fn nearby_item<'a>(
    records: &'a [Recorded],
    here: usize,
    of: List,
    subject: &str,
    rng: &mut Rng,
) -> Option<&'a Value> {
    let node = records[here].record.field("node");
    let own = records.iter().enumerate().filter(|(_, step)| step.record.field("node") == node);
    let items =
        own.flat_map(|(index, step)| list(&step.record, of.field).iter().map(move |item| (index, item)));
    let mut items: Vec<_> = items.filter(|(_, item)| of.subject(item) == subject).collect();
    items.sort_by_key(|(index, _)| index.abs_diff(here));
    pick(&items[..items.len().min(NEAREST)], rng).map(|(_, item)| *item)
}

/// A value next to the true one, among those of other steps. A record or sequence is replaced only by one
/// with another tag or length: other mutations change its parts.
fn neighbor(value: &Value, others: &BTreeSet<Value>, rng: &mut Rng) -> Option<Value> {
    let shape = |value: &Value| value.pairs().map(|pairs| (pairs.count(), value.field("tag").cloned()));
    let own = shape(value);
    let differs = |other: &&Value| own.is_none() || shape(other) != own;
    let below = others.range((Unbounded, Excluded(value))).rev().find(differs);
    let above = others.range((Excluded(value), Unbounded)).find(differs);
    let near: Vec<&Value> = below.into_iter().chain(above).collect();
    match (pick(&near, rng), value) {
        (Some(other), _) => Some((*other).clone()),
        (None, Value::Bool(truth)) => Some(Value::Bool(!truth)),
        // Prefer a lower number, because the next higher node or index often does not exist.
        (None, Value::Int(number)) => Some(Value::Int(if *number > 1 { number - 1 } else { number + 1 })),
        (None, _) => None,
    }
}

fn pick<'a, T>(items: &'a [T], rng: &mut Rng) -> Option<&'a T> {
    let count = u32::try_from(items.len()).ok().filter(|count| *count > 0)?;
    items.get(rng.below(count) as usize)
}

fn part<'a>(value: &'a Value, key: &Value) -> Option<&'a Value> {
    value.pairs()?.find(|(own, _)| own == key).map(|(_, part)| part)
}

/// `[value EXCEPT !path = new]`.
fn replaced(value: &Value, path: &[Value], new: &Value) -> Value {
    let Some((first, rest)) = path.split_first() else { return new.clone() };
    let Some(pairs) = value.pairs() else { return value.clone() };
    Value::function(pairs.map(|(key, part)| {
        let part = if key == *first { replaced(part, rest, new) } else { part.clone() };
        (key, part)
    }))
}
