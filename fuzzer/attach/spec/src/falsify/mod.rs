//! Mutation testing of a mapping: follows recorded executions, then falsifies single steps and counts the
//! mutations that the specification does not notice.

mod mutations;

pub use mutations::Verb;

use crate::Recorded;
use misrule_tla::{Error, Follower, Following, Spec, Stop, Value};
use misrule_world::Rng;
use mutations::{Kind, Mutation, Mutations};
use std::collections::BTreeMap;
use std::rc::Rc;

/// A mutation is noticed if the specification rejects its step, or one of this many steps after it.
pub const HORIZON: usize = 50;

/// A step of the executions under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct At {
    /// The index of the execution.
    pub execution: usize,
    /// The index of the record in it.
    pub record: usize,
}

/// An execution that the specification did not follow to its end.
#[derive(Debug)]
pub struct Stopped {
    /// The last record that the specification read.
    pub at: At,
    /// The reason why it stopped.
    pub stop: Stop,
}

/// A mutation that was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    /// The falsified step.
    pub at: At,
    /// The true value; none if one was added.
    pub before: Option<Value>,
    /// The false value; none if one was dropped.
    pub after: Option<Value>,
}

/// The results of the mutations of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// How the mutations change a record.
    pub verb: Verb,
    /// The part of the record that they change, such as `sent Vote.granted` or `now.log[_]`.
    pub subject: String,
    /// Mutations after which the specification refused the execution, or an invariant failed.
    pub noticed: u32,
    /// Mutations that the specification accepted.
    pub unnoticed: u32,
    /// Mutations after which the mapping had an evaluation error, or the execution became inconclusive.
    pub undecided: u32,
    /// The first mutation that went unnoticed.
    pub example: Option<Example>,
}

impl Row {
    /// The number of mutations of this kind.
    pub fn tried(&self) -> u32 {
        self.noticed + self.unnoticed + self.undecided
    }
}

/// The result of [`test()`].
#[derive(Debug, Default)]
pub struct Tested {
    /// The number of unmodified records that the specification accepted.
    pub followed: usize,
    /// The executions that stopped early, in order. An error of the mapping comes last, and then nothing is
    /// mutated.
    pub stopped: Vec<Stopped>,
    /// The results, sorted by verb and subject.
    pub rows: Vec<Row>,
}

/// One example step for each kind and name. It prefers the first step that both sends a message and emits an
/// event, and then the first that does either.
pub fn samples(executions: &[Vec<Recorded>]) -> Vec<At> {
    let mut best: BTreeMap<[&str; 2], (usize, At)> = BTreeMap::new();
    for (execution, records) in executions.iter().enumerate() {
        for (index, Recorded { record, .. }) in records.iter().enumerate() {
            let key = ["kind", "name"].map(|name| record.field(name).and_then(Value::as_str).unwrap_or(""));
            let shows =
                ["sent", "events"].iter().filter(|name| !mutations::list(record, name).is_empty()).count();
            if best.get(&key).is_none_or(|(most, _)| shows > *most) {
                best.insert(key, (shows, At { execution, record: index }));
            }
        }
    }
    best.into_values().map(|(_, at)| at).collect()
}

/// Follows the executions, then applies up to `tries` mutations of each kind to the steps that were accepted.
///
/// # Errors
/// The module cannot be used as a mapping.
pub fn test(spec: &Rc<Spec>, executions: &[Vec<Recorded>], seed: u64, tries: u32) -> Result<Tested, Error> {
    let start = Follower::new(Rc::clone(spec), &Following::default())?;
    let mut tested = Tested::default();
    let mut accepted: Vec<&[Recorded]> = Vec::new();
    for (execution, records) in executions.iter().enumerate() {
        let mut length = records.len();
        if let Err((record, stop)) = follow(start.clone(), records.iter().map(|step| &step.record)) {
            length = record;
            tested.stopped.push(Stopped { at: At { execution, record }, stop });
        }
        tested.followed += length;
        if let Some(Stopped { stop: Stop::Error(_), .. }) = tested.stopped.last() {
            return Ok(tested);
        }
        accepted.push(&records[..length]);
    }
    let mut rng = Rng::new(seed);
    let mutations = Mutations::draw(spec, &accepted, tries, &mut rng);
    let mut rows: BTreeMap<&Kind, Row> = BTreeMap::new();
    let mut due = mutations.in_order().into_iter().peekable();
    for (execution, records) in accepted.iter().enumerate() {
        let mut follower = start.clone();
        for (record, step) in records.iter().enumerate() {
            let at = At { execution, record };
            while let Some((kind, mutation)) = due.next_if(|(_, mutation)| mutation.at == at) {
                try_mutation(&follower, records, &mutations, (kind, mutation), &mut rng, &mut rows);
            }
            if let Err(Stop::Error(error)) = follower.step(&step.record) {
                return Err(error);
            }
        }
    }
    tested.rows = rows.into_values().collect();
    Ok(tested)
}

/// Follows records to their end. A stop comes with the index of the last one read.
fn follow<'a>(mut follower: Follower, records: impl Iterator<Item = &'a Value>) -> Result<(), (usize, Stop)> {
    let mut last = None;
    for (index, record) in records.enumerate() {
        follower.step(record).map_err(|stop| (index, stop))?;
        last = Some(index);
    }
    last.map_or(Ok(()), |last| follower.finish().map_err(|stop| (last, stop)))
}

/// Feeds one mutated step to a copy of the follower, and counts the outcome.
fn try_mutation<'a>(
    follower: &Follower,
    records: &[Recorded],
    mutations: &Mutations<'_>,
    (kind, mutation): (&'a Kind, &Mutation),
    rng: &mut Rng,
    rows: &mut BTreeMap<&'a Kind, Row>,
) {
    let Some((falsified, example)) = mutations.apply(kind, mutation, records, rng) else { return };
    let truth = records[mutation.at.record..].iter().take(HORIZON + 1).map(|step| &step.record);
    let outcome = follow(follower.clone(), std::iter::once(&falsified).chain(truth.clone().skip(1)));
    // Invariants are evaluated late, so the true steps may break this one too.
    if matches!(outcome, Err((_, Stop::Invariant(_)))) && follow(follower.clone(), truth).is_err() {
        return;
    }
    let row = rows.entry(kind).or_insert_with(|| Row {
        verb: kind.verb,
        subject: kind.subject.clone(),
        noticed: 0,
        unnoticed: 0,
        undecided: 0,
        example: None,
    });
    match outcome {
        Ok(()) => {
            row.unnoticed += 1;
            row.example.get_or_insert(example);
        }
        Err((_, Stop::Refused(_) | Stop::Invariant(_))) => row.noticed += 1,
        Err((_, Stop::Inconclusive(_) | Stop::Error(_))) => row.undecided += 1,
    }
}
