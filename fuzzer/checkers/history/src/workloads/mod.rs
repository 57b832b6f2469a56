//! Checks the reads of a bank, a counter or a set, as Jepsen's checkers of those names do.
//!
//! None searches for an order of the operations, so time and memory grow linearly with the history, but for sorting. They
//! also ask for less than linearizability: a counter's read may miss an open add that an earlier read saw.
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
//! assert_eq!(checked.anomalies[0].to_string(), "lost: the final read lacks 1, whose add was acknowledged before");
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

/// What clients do besides `read`, and what their reads must show.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// `transfer` moves money between accounts. Each read has the balances, and they add up to the same total.
    Bank(Bank),
    /// `add` changes a number that starts at 0. A read counts all adds that were acknowledged before it began, and none that
    /// failed or began after it ended. Unlike in Jepsen, an add may be negative.
    Counter,
    /// `add` inserts an element. The last read has all that were acknowledged, and none that nobody tried to add.
    Set,
    /// The same with reads all the time: no element that was acknowledged or read may vanish for good.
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

/// What a check found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checked {
    /// The verdict. It is unknown beyond the limits, and if an object gives nothing to check.
    pub verdict: Verdict,
    /// One example of each anomaly that fails the history.
    pub anomalies: Vec<Anomaly>,
    /// The same for those that Jepsen accepts, although no linearizable set has them.
    pub excused: Vec<Anomaly>,
    /// Why an object gives nothing to check, if one does.
    pub unchecked: Option<String>,
    /// How many objects there are. Operations with different keys are of different objects.
    pub partitions: usize,
    /// How many steps were taken: about one for each operation.
    pub steps: u64,
}

/// Checks a history of a workload.
///
/// # Errors
/// When an operation does not exist in the workload, or its argument or result cannot be one.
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
