//! `txn-rw-register` and `txn-list-append`: transactions on registers or lists. `misrule-history` checks
//! their history by cycles in its dependency graph.

mod requests;

use crate::{Entry, Invocation, Session, Subject, WELL_FORMED, Workload, keys, violated};
use misrule_history::transactions::{Kind, Model, check};
use misrule_history::{History, Limits, Outcome, Verdict};
use misrule_world::{Answer, Setting, Settings, Violation};
use requests::{MicroOp, OPERATIONS, Requests, trace};
use serde_json::Value;
use std::collections::BTreeMap;

const MODELS: &str = "consistency-models";
const LENGTH: &str = "max-txn-length";
const ISOLATION: &str = "isolation";

/// Up to this many transactions, each reply is checked. Beyond, the history is checked when it has grown by
/// an eighth.
const EACH_REPLY_MAX: usize = 128;
/// How many steps a check may take for each transaction.
const STEPS_MAX: u64 = 100_000;

const STRICT: (&str, &str) = (
    "transactions-are-serializable",
    "Transactions take effect one after another, each at one moment between request and reply.",
);
const COMMITTED: (&str, &str) = (
    "reads-are-committed",
    "Under read-committed, a transaction reads of others only what they left and committed; no two \
     read from each other.",
);
const ISOLATED: (&str, &str) =
    ("transactions-are-isolated", "Transactions show no anomaly that the chosen consistency models forbid.");

fn settings() -> Vec<Setting> {
    let models = Model::ALL.iter().map(|model| model.name()).collect();
    let mut settings = keys::settings();
    settings.push(Setting::some_of(
        MODELS,
        models,
        "what transactions must keep, if not strict serializability",
    ));
    settings.push(Setting::integer(LENGTH, 1, 1_000, 4, "most reads and writes in one transaction"));
    settings
}

pub(crate) const LISTS: Entry = Entry {
    name: "txn-list-append",
    guarantee: "Transactions on lists take effect one after another, each at one moment between \
                request and reply.",
    operations: OPERATIONS,
    properties: &[STRICT, COMMITTED, ISOLATED, WELL_FORMED],
    make: |settings| Box::new(Transactions::new(Kind::ListAppend, Model::STRICT_SERIALIZABLE, settings)),
    settings,
    subject: Subject::Transactions,
    converges: None,
};

pub(crate) const REGISTERS: Entry = Entry {
    name: "txn-rw-register",
    guarantee: STRICT.1,
    make: |settings| {
        let isolation = Model::find(settings.word(ISOLATION)).unwrap_or(Model::STRICT_SERIALIZABLE);
        Box::new(Transactions::new(Kind::RwRegister, isolation, settings))
    },
    settings: || {
        let words =
            [Model::STRICT_SERIALIZABLE, Model::READ_COMMITTED, Model::READ_UNCOMMITTED].map(Model::name);
        let help = "what transactions may see of each other, unless consistency-models says";
        [settings(), vec![Setting::words(ISOLATION, words.into(), words[0], help)]].concat()
    },
    ..LISTS
};

#[derive(Clone)]
struct Transactions {
    requests: Requests,
    models: Vec<Model>,
    /// Whether a transaction must read its own writes although no model says so: `isolation=read-committed`.
    reads_own_writes: bool,
    history: History,
    /// The invocation of each transaction of the history.
    invocations: Vec<Invocation>,
    /// Each session's process number in the history. A session that abandons a request continues as a new
    /// process.
    processes: BTreeMap<Session, u64>,
    /// By call: the process and the transaction.
    open: BTreeMap<u32, (u64, Vec<MicroOp>)>,
    /// How long the history was at the last check.
    checked: usize,
    is_undecided: bool,
}

impl Transactions {
    fn new(kind: Kind, default: Model, settings: &Settings) -> Self {
        let given: Vec<Model> =
            Model::ALL.iter().copied().filter(|it| settings.has(MODELS, it.name())).collect();
        Self {
            requests: Requests::new(kind, settings),
            reads_own_writes: given.is_empty() && default == Model::READ_COMMITTED,
            models: if given.is_empty() { vec![default] } else { given },
            history: History::new(),
            invocations: Vec::new(),
            processes: BTreeMap::new(),
            open: BTreeMap::new(),
            checked: 0,
            is_undecided: false,
        }
    }

    fn end(&mut self, process: u64, parts: &[MicroOp], outcome: Outcome) {
        trace(process, Some(&outcome), || self.requests.to_value(parts));
        self.is_undecided |= self.history.complete(process, outcome).is_err();
    }

    /// The transaction at a position of the history, for people.
    fn describe(&self, at: usize) -> String {
        let invocation = self.invocations[at];
        let operation = &self.history.operations()[at];
        let (txn, end) = match &operation.outcome {
            Outcome::Ok(result) => (result, ""),
            Outcome::Failed { .. } => (&operation.argument, ", failed"),
            Outcome::Unknown => (&operation.argument, ", no answer"),
        };
        format!("{txn} ({} at {}{end})", invocation.client_name(), invocation.node_name())
    }
}

/// The key and the value of a write that a later read of the same transaction has missed.
fn missed_write(parts: &[MicroOp]) -> Option<(u32, u32)> {
    let mut own = BTreeMap::new();
    parts.iter().find_map(|part| match part {
        MicroOp::Write(key, value) => own.insert(*key, *value).and(None),
        MicroOp::Read(key, read) => {
            own.get(key).filter(|value| *read != Some(i64::from(**value).into())).map(|value| (*key, *value))
        }
    })
}

impl Workload for Transactions {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        let parts = self.requests.parts(invocation);
        let fresh = self.invocations.len() as u64;
        let process = self.processes.entry(invocation.session()).or_insert(fresh);
        if self.history.open(*process).is_some() {
            *process = fresh;
        }
        self.history.invoke(*process, "txn", None, self.requests.to_value(&parts)).ok()?;
        trace(*process, None, || self.requests.to_value(&parts));
        self.invocations.push(invocation);
        let body = self.requests.body(&parts);
        self.open.insert(invocation.call, (*process, parts));
        Some(body)
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        let Some((process, mut parts)) = self.open.remove(&invocation.call) else {
            return Ok(Answer::Nothing);
        };
        self.requests.complete(invocation, &mut parts, reply)?;
        let result = self.requests.to_value(&parts);
        if let Some((key, value)) = self.reads_own_writes.then(|| missed_write(&parts)).flatten() {
            let node = invocation.node_name();
            let client = invocation.client_name();
            let text = format!(
                "{node} replied {result} to {client}: it reads key {key} without its own write of {value}"
            );
            return Err(violated(COMMITTED.0, text));
        }
        self.end(process, &parts, Outcome::Ok(result));
        let length = self.invocations.len();
        if length <= EACH_REPLY_MAX || length > self.checked + self.checked / 8 {
            self.final_check().map_or(Ok(()), Err)?;
        }
        Ok(Answer::Nothing)
    }

    fn on_definite_error(&mut self, invocation: Invocation, _code: u64) -> Answer {
        if let Some((process, parts)) = self.open.remove(&invocation.call) {
            self.end(process, &parts, Outcome::Failed { error: None });
        }
        Answer::Failed
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }

    fn final_check(&mut self) -> Option<Violation> {
        self.checked = self.invocations.len();
        let expired = &mut misrule_world::cancel::requested;
        let limits = Limits { stop_after_steps: STEPS_MAX * self.checked as u64, expired };
        let checked = check(&self.history, self.requests.kind, &self.models, limits).ok();
        self.is_undecided |= checked.as_ref().is_none_or(|checked| checked.verdict == Verdict::Unknown);
        let checked = checked?;
        // All keys were empty at first, so a value that nobody wrote is an anomaly.
        let hint =
            if checked.unexplained.is_some() { "\n  a key that was never written reads as null" } else { "" };
        let anomaly = checked.unexplained.as_ref().or(checked.anomalies.first())?;
        let (property, _) = match self.models[..] {
            [model] if model == Model::STRICT_SERIALIZABLE => STRICT,
            [model] if model == Model::READ_COMMITTED => COMMITTED,
            _ => ISOLATED,
        };
        Some(violated(property, anomaly.describe(|at| self.describe(at)) + hint))
    }
}
