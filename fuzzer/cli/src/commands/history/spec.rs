//! The specification that the flags name, and its check.

use super::{Arguments, Budget, micro_operations};
use crate::exit::Error;
use misrule_history::specifications::{Cell, MultiRegister, Mutex, Named};
use misrule_history::transactions::{self, Anomaly, Kind, Model};
use misrule_history::workloads::{self, Bank, Workload};
use misrule_history::{Explanation, History, Misfit, Order, Outcome, Value, Verdict};
use std::collections::{BTreeMap, BTreeSet};

/// The one anomaly that set-full allows.
const STALE: &str = "stale";

#[derive(Clone, PartialEq, Eq)]
enum Type {
    Named(Named),
    Mutex,
    MultiRegister,
    Transactions(Kind),
    Workload(Workload),
}

fn types(arguments: &Arguments) -> Vec<(&'static str, Type)> {
    let mut types = Vec::from(Named::ALL.map(|named| (named.name(), Type::Named(named))));
    types.extend([
        ("mutex", Type::Mutex),
        ("multi-register", Type::MultiRegister),
        ("list-append", Type::Transactions(Kind::ListAppend)),
        ("rw-register", Type::Transactions(Kind::RwRegister)),
    ]);
    let workloads = [Workload::Bank(bank(arguments)), Workload::Counter, Workload::Set, Workload::SetFull];
    types.extend(workloads.map(|workload| (workload.name(), Type::Workload(workload))));
    types
}

fn bank(arguments: &Arguments) -> Bank {
    let mut bank = Bank::default();
    bank.total = arguments.total;
    bank.accounts =
        arguments.accounts.iter().map(|name| name.trim().trim_start_matches(':').to_owned()).collect();
    bank.allows_negative = arguments.negative_balances;
    bank
}

#[derive(Clone)]
pub(super) struct Spec {
    pub(super) name: &'static str,
    kind: Type,
    pub(super) initial: Value,
    pub(super) order: Order,
    models: Vec<Model>,
    is_strict: bool,
    is_preloaded: bool,
}

/// The result of a check.
pub(super) struct CheckResult {
    pub(super) verdict: Verdict,
    pub(super) partitions: usize,
    pub(super) steps: u64,
    pub(super) explanation: Option<Explanation>,
    /// None unless the operations are checked for anomalies.
    pub(super) anomalies: Option<Vec<Anomaly>>,
    /// A read of a value that nobody wrote, which `--preloaded` accepts.
    pub(super) excused: Option<Anomaly>,
    /// None unless the history is of a bank, a counter or a set.
    pub(super) reads: Option<workloads::Checked>,
}

impl CheckResult {
    /// A result without evidence.
    fn new(verdict: Verdict, partitions: usize, steps: u64) -> Self {
        Self { verdict, partitions, steps, explanation: None, anomalies: None, excused: None, reads: None }
    }

    /// Changes the verdict to unknown, and drops its evidence.
    pub(super) fn withdraw(&mut self) {
        self.verdict = Verdict::Unknown;
        self.explanation = None;
        self.anomalies.iter_mut().for_each(Vec::clear);
        if let Some(reads) = &mut self.reads {
            reads.anomalies.clear();
        }
    }
}

impl Spec {
    /// Refuses flags that mean nothing for the specification.
    pub(super) fn new(arguments: &Arguments) -> Result<Self, Error> {
        let types = types(arguments);
        let (name, kind) =
            types.iter().find(|(name, _)| name.eq_ignore_ascii_case(&arguments.spec)).cloned().ok_or_else(
                || Error::unknown("specification", &arguments.spec, types.iter().map(|(name, _)| *name)),
            )?;
        let model = |name: &String| {
            Model::find(&name.trim().trim_start_matches(':').to_lowercase()).ok_or_else(|| {
                Error::unknown("consistency model", name, Model::ALL.iter().map(|model| model.name()))
            })
        };
        let spec = Self {
            name,
            kind,
            initial: arguments.initial.clone().unwrap_or_default(),
            order: if arguments.sequential { Order::PerClient } else { Order::RealTime },
            models: arguments.consistency_models.iter().map(model).collect::<Result<_, _>>()?,
            is_strict: arguments.strict,
            is_preloaded: arguments.preloaded,
        };
        let has_anomalies = spec.has_anomalies();
        let is_bank = matches!(spec.kind, Type::Workload(Workload::Bank(_)));
        let has_excuses = matches!(
            spec.kind,
            Type::Transactions(Kind::RwRegister) | Type::Workload(Workload::Set | Workload::SetFull)
        );
        for (flag, is_given, applies) in [
            ("--initial", arguments.initial.is_some(), spec.has_registers()),
            ("--ignore-nil-reads", arguments.ignore_nil_reads, spec.has_registers()),
            ("--independent", arguments.independent, !has_anomalies),
            ("--sequential", arguments.sequential, !has_anomalies && !spec.is_workload()),
            ("--consistency-models", !spec.models.is_empty(), has_anomalies),
            ("--strict", arguments.strict, has_excuses),
            ("--preloaded", arguments.preloaded, spec.kind == Type::Transactions(Kind::RwRegister)),
            ("--total", arguments.total.is_some(), is_bank),
            ("--accounts", !arguments.accounts.is_empty(), is_bank),
            ("--negative-balances", arguments.negative_balances, is_bank),
        ] {
            if is_given && !applies {
                return Err(Error::Usage(format!("{flag} does not apply to --spec {name}")));
            }
        }
        // Taken for a name, a range such as 0-7 would fail every read.
        if let [name] = &arguments.accounts[..]
            && name.trim().contains(['-', '.', ' '])
        {
            return Err(Error::Usage(format!("--accounts {name}: name each account, as in 0,1,2")));
        }
        Ok(spec)
    }

    /// Whether it looks for cycles of transactions.
    pub(super) fn has_anomalies(&self) -> bool {
        matches!(self.kind, Type::Transactions(_))
    }

    /// Whether it checks the reads of a bank, a counter or a set.
    pub(super) fn is_workload(&self) -> bool {
        matches!(self.kind, Type::Workload(_))
    }

    /// Whether it searches for an order of reads and writes of registers.
    pub(super) fn has_registers(&self) -> bool {
        matches!(
            self.kind,
            Type::Named(Named::Register | Named::CasRegister | Named::KeyValue) | Type::MultiRegister
        )
    }

    /// The specification with `--preloaded`, if that changes it.
    pub(super) fn preloaded(&self) -> Option<Self> {
        let applies = self.kind == Type::Transactions(Kind::RwRegister) && !self.is_preloaded;
        applies.then(|| Self { is_preloaded: true, ..self.clone() })
    }

    pub(super) fn starting_at(&self, initial: &Value) -> Self {
        Self { initial: initial.clone(), ..self.clone() }
    }

    pub(super) fn check(&self, history: &History, budget: &Budget) -> Result<CheckResult, Misfit> {
        let order = self.order;
        let cell = |cell: Cell| {
            budget.limit(|limits| cell.starting_at(&self.initial).check_history(history, order, limits))
        };
        let checked = match self.kind {
            Type::Named(Named::Register) => cell(Cell::register()),
            Type::Named(Named::CasRegister) => cell(Cell::cas_register()),
            Type::Named(Named::KeyValue) => cell(Cell::key_value()),
            Type::Named(named) => budget.limit(|limits| named.check(history, order, limits)),
            Type::Mutex => budget.limit(|limits| Mutex.check_history(history, order, limits)),
            Type::MultiRegister => budget.limit(|limits| {
                MultiRegister::starting_at(&self.initial).check_history(history, order, limits)
            }),
            Type::Transactions(kind) => return self.find_anomalies(kind, history, budget),
            Type::Workload(ref workload) => return self.check_reads(workload, history, budget),
        }?;
        let bare = CheckResult::new(checked.verdict, checked.partitions, checked.steps);
        Ok(CheckResult { explanation: checked.explanation, ..bare })
    }

    fn find_anomalies(&self, kind: Kind, history: &History, budget: &Budget) -> Result<CheckResult, Misfit> {
        let transactions::Checked { mut verdict, mut anomalies, unexplained: mut excused, steps, .. } =
            budget.limit(|limits| transactions::check(history, kind, &self.models, limits))?;
        let second =
            excused.as_ref().filter(|_| self.is_preloaded).and_then(|_| second_initial_value(history));
        if let Some(mut anomaly) = excused.take_if(|_| !self.is_preloaded || second.is_some()) {
            if let Some((at, summary)) = second {
                anomaly.operations = vec![at];
                anomaly.summary = summary;
            }
            anomalies.insert(0, anomaly);
            verdict = Verdict::Fail;
        }
        Ok(CheckResult { anomalies: Some(anomalies), excused, ..CheckResult::new(verdict, 1, steps) })
    }

    fn check_reads(
        &self,
        workload: &Workload,
        history: &History,
        budget: &Budget,
    ) -> Result<CheckResult, Misfit> {
        let mut checked = budget.limit(|limits| workloads::check(history, workload, limits))?;
        // Jepsen tolerates more. But even a set that only converges has no element twice, or without a cause.
        checked.anomalies.extend(checked.excused.extract_if(.., |it| self.is_strict || it.name != STALE));
        if !checked.anomalies.is_empty() {
            checked.verdict = Verdict::Fail;
        }
        let lacks_total = matches!(workload, Workload::Bank(bank) if bank.total.is_none());
        if checked.verdict == Verdict::Pass && lacks_total && !reads_before_transfers(history) {
            checked.verdict = Verdict::Unknown;
            let why = "no read ended before the first transfer began, so the total is unknown: add --total";
            checked.unchecked = Some(why.to_owned());
        }
        let bare = CheckResult::new(checked.verdict, checked.partitions, checked.steps);
        Ok(CheckResult { reads: Some(checked), ..bare })
    }
}

/// Whether each bank was read before a transfer could lose or make money. Even one that fails may do so.
fn reads_before_transfers(history: &History) -> bool {
    let mut first_reads = BTreeMap::new();
    for it in history.operations() {
        if let ("read", Outcome::Ok(_), Some(end)) = (&*it.function, &it.outcome, it.returned) {
            first_reads.entry(&it.key).and_modify(|first: &mut u64| *first = end.min(*first)).or_insert(end);
        }
    }
    let mut transfers = history.operations().iter().filter(|it| it.function == "transfer");
    transfers.all(|it| first_reads.get(&it.key).is_some_and(|end| *end < it.invoked))
}

/// A register begins with one value. Finds a transaction that reads a second value that nobody wrote, which
/// may be null, and says so.
fn second_initial_value(history: &History) -> Option<(usize, String)> {
    let operations = history.operations();
    let accesses = operations.iter().flat_map(|it| micro_operations(&it.argument, &it.outcome));
    let written: BTreeSet<_> = accesses.filter(|it| !it.2).map(|(key, value, _)| (key, value)).collect();
    let mut initial = BTreeMap::new();
    for (at, it) in operations.iter().enumerate().filter(|(_, it)| matches!(it.outcome, Outcome::Ok(_))) {
        for (key, value, _) in micro_operations(&it.argument, &it.outcome) {
            if !written.contains(&(key, value)) && *initial.entry(key).or_insert(value) != value {
                let first = initial[&key];
                return Some((
                    at,
                    format!("T1 read {value} at key {}, and nobody wrote that or {first}", key?),
                ));
            }
        }
    }
    None
}
