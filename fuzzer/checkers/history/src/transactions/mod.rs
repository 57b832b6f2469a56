//! Checks histories of transactions by cycles in their dependency graph.
//!
//! After Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020,
//! with the anomalies of Adya, "Weak Consistency", 1999. An operation's argument and result are lists of
//! micro-operations `[f, key, value]`. No value is written twice to one key, so a read names its writer.
//!
//! Every reported anomaly is real. A pass means only that none was found: the order of unread writes is
//! unknown, and the order of a register's values is known only in part. As in Maelstrom, a transaction that
//! reads a register and then writes it is assumed to write a later version.
//!
//! ```
//! use misrule_history::transactions::{Kind, Model, check};
//! use misrule_history::{Limits, Verdict, read};
//!
//! // A read begins after an append has ended, and misses it.
//! let text = r#"{"process":0,"type":"invoke","f":"txn","value":[["append","x",1]]}
//! {"process":0,"type":"ok","f":"txn","value":[["append","x",1]]}
//! {"process":1,"type":"invoke","f":"txn","value":[["r","x",null]]}
//! {"process":1,"type":"ok","f":"txn","value":[["r","x",[]]]}
//! "#;
//! let history = read(text).unwrap();
//! let under = |model| {
//!     let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
//!     check(&history, Kind::ListAppend, &[model], limits).unwrap()
//! };
//! assert_eq!(under(Model::SERIALIZABLE).verdict, Verdict::Pass);
//! assert_eq!(under(Model::STRICT_SERIALIZABLE).anomalies[0].name, "G-single-realtime");
//! ```

mod anomaly;
mod cycles;
mod dependency;
mod flaw;
mod fractures;
mod graph;
mod lists;
mod model;
mod ops;
mod registers;

pub use anomaly::{Anomaly, Edge};
pub use dependency::Dependency;
pub use model::Model;

use crate::{History, Limits, Misfit, Verdict};
use flaw::{Flaw, Flaws};
use graph::Graph;
use model::{Level, Precedence};
use ops::MicroOps;

/// The position of a transaction in the history.
type Txn = u32;

/// The data type of a database's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Lists: `["append", key, element]` and `["r", key, list]`. A list that is null is empty.
    ListAppend,
    /// Registers: `["w", key, value]` and `["r", key, value]`. At first a register holds null, or a value
    /// that no transaction writes.
    RwRegister,
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// The forbidden anomalies: one example of each kind that needs no cycle, then a cycle of the most severe
    /// kind.
    pub anomalies: Vec<Anomaly>,
    /// A `garbage-read` of a register: no transaction of the history wrote the value. As in Elle it does not
    /// fail the history, since the value may have been there before. Such a read can still be part of a
    /// cycle. In a list, it is among the anomalies.
    pub unexplained: Option<Anomaly>,
    /// How many steps were taken.
    pub steps: u64,
}

/// Counts steps against the limits.
struct Meter<'a> {
    limits: Limits<'a>,
    steps: u64,
    is_over: bool,
}

impl Meter<'_> {
    /// Counts steps; false when they are too many, or the time is over.
    fn spend(&mut self, steps: usize) -> bool {
        let before = self.steps;
        self.steps = before.saturating_add(steps as u64);
        self.is_over = self.is_over
            || self.steps > self.limits.stop_after_steps
            || (before / 1024 != self.steps / 1024 && (self.limits.expired)());
        !self.is_over
    }
}

/// Checks that a history has no anomaly that one of the models forbids. If `models` is empty, checks strict
/// serializability.
///
/// Apart from sorting, time and memory are linear in the history. Only the models that forbid `G-single` and
/// allow `G-nonadjacent` may need more time.
///
/// # Errors
/// When an operation is no transaction of this kind, or a value is written twice to one key.
pub fn check(history: &History, kind: Kind, models: &[Model], limits: Limits<'_>) -> Result<Checked, Misfit> {
    let models = if models.is_empty() { &[Model::STRICT_SERIALIZABLE] } else { models };
    let precedence = models.iter().map(|model| model.precedence).max().unwrap_or(Precedence::None);
    let mut meter = Meter { limits, steps: 0, is_over: false };
    let ops = MicroOps::of(history, kind)?;
    let mut graph = Graph::new(history, precedence);
    let mut flaws = Flaws::default();
    for key in &ops.by_key {
        if !meter.spend(key.len()) {
            break;
        }
        ops.find_lost_update(key, &mut flaws);
        match kind {
            Kind::ListAppend => lists::infer(&ops, key, &mut graph, &mut flaws),
            Kind::RwRegister => registers::infer(&ops, key, precedence, &mut graph, &mut flaws),
        }
    }
    let garbage = if kind == Kind::RwRegister { flaws.take(Flaw::Garbage) } else { None };
    let unexplained = garbage.map(|example| Anomaly::of_flaw(history, example));
    let mut anomalies = Vec::new();
    for example in flaws.into_examples() {
        if models.iter().any(|model| model.forbids(example.flaw)) {
            anomalies.push(Anomaly::of_flaw(history, example));
        }
    }
    for model in models {
        if let Some(cycle) = cycles::find(&graph, *model, &mut meter) {
            anomalies.push(Anomaly::of_cycle(&ops, &cycle));
            break;
        }
    }
    drop(graph);
    // In lists, each fractured read is a `G-single` too.
    let are_fractures_cycles =
        kind == Kind::ListAppend && models.iter().any(|model| model.level >= Level::Single);
    if anomalies.is_empty()
        && !are_fractures_cycles
        && models.iter().any(|model| model.forbids(Flaw::Fractured))
    {
        anomalies.extend(fractures::find(&ops, &mut meter).map(|example| Anomaly::of_flaw(history, example)));
    }
    let verdict = match (anomalies.is_empty(), meter.is_over) {
        (false, _) => Verdict::Fail,
        (true, true) => Verdict::Unknown,
        (true, false) => Verdict::Pass,
    };
    Ok(Checked { verdict, anomalies, unexplained, steps: meter.steps })
}
