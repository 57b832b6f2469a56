//! Checks the reads of a bank, a counter or a set, as Jepsen's checkers of those names do.
//!
//! These checkers do not search for an order of the operations, so apart from sorting, their time and memory
//! are linear in the history. They require less than linearizability: a counter's read may miss a pending add
//! that an earlier read saw.
//!
//! Sets are lists here, and maps are lists of pairs, as
//! [`Recorded::read_collections`](crate::jepsen::Recorded::read_collections) makes them.
//!
//! ```
//! use misrule_history::jepsen::Recorded;
//! use misrule_history::workloads::{Workload, check};
//! use misrule_history::{Limits, Verdict};
//!
//! let text = "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read #{}";
//! let history = Recorded::read_collections(text, None).unwrap().history;
//! let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
//! let checked = check(&history, &Workload::Set, limits).unwrap();
//! assert_eq!(checked.verdict, Verdict::Fail);
//! let anomaly = checked.anomalies[0].to_string();
//! assert_eq!(anomaly, "lost: the final read lacks 1, whose add was acknowledged before");
//! ```

mod anomaly;
mod bank;
mod counter;
mod elements;
mod object;
mod set;
mod set_full;

pub use anomaly::Anomaly;
pub use bank::Bank;

use crate::limits::Budget;
use crate::{History, Limits, Misfit, Verdict};
use anomaly::Anomalies;
use object::{Object, Support};

/// A workload: the update that clients perform, and the condition that their reads must satisfy.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// `transfer` moves money between accounts. Each read has the balances, and they add up to the same
    /// total.
    Bank(Bank),
    /// `add` changes a number that starts at 0. A read counts all adds that were acknowledged before it
    /// began, and none that failed or began after it ended. Unlike in Jepsen, an add may be negative.
    Counter,
    /// `add` inserts an element. The last read must contain every acknowledged element, and only elements
    /// that a client tried to add.
    Set,
    /// A set that is read throughout the test. No element that was acknowledged or read may vanish
    /// permanently.
    SetFull,
}

impl Workload {
    /// Jepsen's name: `bank`, `counter`, `set` or `set-full`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Bank(_) => "bank",
            Self::Counter => "counter",
            Self::Set => "set",
            Self::SetFull => "set-full",
        }
    }
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checked {
    /// The verdict. Without an anomaly, it is unknown if a limit was exceeded or an object has nothing to
    /// check.
    pub verdict: Verdict,
    /// One example of each anomaly that fails the history.
    pub anomalies: Vec<Anomaly>,
    /// One example of each anomaly that Jepsen tolerates, although a linearizable set cannot show it.
    pub excused: Vec<Anomaly>,
    /// The reason, if an object has nothing to check.
    pub unchecked: Option<String>,
    /// How many objects there are. Operations with different keys are of different objects.
    pub partitions: usize,
    /// How many steps were taken: about one for each operation.
    pub steps: u64,
}

/// Checks a history of a workload.
///
/// # Errors
/// The workload has no such operation, or an argument or a result is malformed.
pub fn check(history: &History, workload: &Workload, limits: Limits<'_>) -> Result<Checked, Misfit> {
    let update = if let Workload::Bank(_) = workload { "transfer" } else { "add" };
    let objects = Object::all(history, update)?;
    let mut budget = Budget { steps: 0, limits, over: false };
    let mut found = Anomalies::default();
    let mut unchecked = objects.is_empty().then(|| object::NO_READ.to_owned());
    for object in &objects {
        let support = match workload {
            Workload::Bank(bank) => bank.check(object, &mut budget, &mut found),
            Workload::Counter => counter::check(object, &mut budget, &mut found),
            Workload::Set => set::check(object, &mut budget, &mut found),
            Workload::SetFull => set_full::check(object, &mut budget, &mut found),
        }?;
        if budget.over {
            break;
        }
        if let Support::Lacking(why) = support {
            let key = object.key.map_or_else(String::new, |key| format!("key {key}: "));
            unchecked.get_or_insert_with(|| key + why);
        }
    }
    let Anomalies { failing: anomalies, excused } = found;
    let verdict = if !anomalies.is_empty() {
        Verdict::Fail
    } else if budget.over || unchecked.is_some() {
        Verdict::Unknown
    } else {
        Verdict::Pass
    };
    Ok(Checked { verdict, anomalies, excused, unchecked, partitions: objects.len(), steps: budget.steps })
}
