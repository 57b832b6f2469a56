//! Checks strict serializability of two registers with `rules=1`. It searches for an order, so that old
//! schedules fail at their recorded step. A transaction is one operation on the whole database, so this is
//! linearizability.

use super::STRICT;
use super::requests::{MicroOp, Requests, trace};
use crate::{Invocation, Workload, violated};
use misrule_history::{Misfit, Online, OnlineVerdict, Operation, Outcome, Specification, Value};
use misrule_world::histories::CONFIGURATIONS_MAX;
use misrule_world::{Answer, Violation};
use std::collections::BTreeMap;

#[derive(Clone)]
struct Database;

fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}

/// The state after a transaction, and the transaction with what it reads.
fn run(state: &[Value; 2], txn: &Value) -> ([Value; 2], Value) {
    let mut state = state.clone();
    let step = |part: &Value| {
        let [function, key, value] = items(part) else { return part.clone() };
        let register = &mut state[usize::from(*key == Value::Integer(1))];
        if *function == "w".into() {
            register.clone_from(value);
        }
        Value::List(vec![function.clone(), key.clone(), register.clone()])
    };
    let txn = Value::List(items(txn).iter().map(step).collect());
    (state, txn)
}

impl Specification for Database {
    type State = [Value; 2];
    /// The transaction, and whether its reads are known.
    type Call = (Value, bool);

    fn call(&self, operation: &Operation) -> Result<Option<Self::Call>, Misfit> {
        Ok(match &operation.outcome {
            Outcome::Ok(result) => Some((result.clone(), true)),
            Outcome::Unknown => Some((operation.argument.clone(), false)),
            Outcome::Failed { .. } => None,
        })
    }

    fn init(&self) -> Self::State {
        Self::State::default()
    }

    fn step(&self, state: &Self::State, (txn, is_known): &Self::Call) -> Option<Self::State> {
        let (state, result) = run(state, txn);
        (!is_known || result == *txn).then_some(state)
    }

    fn allowed(&self, state: &Self::State, (txn, _): &Self::Call) -> String {
        run(state, txn).1.to_string()
    }

    fn only_looks(&self, (txn, _): &Self::Call) -> bool {
        items(txn).iter().all(|part| items(part).first() == Some(&"r".into()))
    }
}

#[derive(Clone)]
pub(super) struct OrderSearch {
    requests: Requests,
    online: Online<Database>,
    /// By call: the number by which `online` knows the transaction.
    open: BTreeMap<u32, (usize, Vec<MicroOp>)>,
}

impl OrderSearch {
    pub(super) fn new(requests: Requests) -> Self {
        let online = Online::new(Database, CONFIGURATIONS_MAX).stopped_by(misrule_world::cancel::requested);
        Self { requests, online, open: BTreeMap::new() }
    }

    /// The transaction as it begins, without an outcome, or as it ends.
    fn event(&self, invocation: Invocation, parts: &[MicroOp], outcome: Option<Outcome>) -> Operation {
        let function = "txn".into();
        let argument = self.requests.to_value(parts);
        trace(invocation.call.into(), outcome.as_ref(), || argument.clone());
        let outcome = outcome.unwrap_or(Outcome::Unknown);
        Operation { process: 0, function, key: None, argument, outcome, invoked: 0, returned: None }
    }
}

impl Workload for OrderSearch {
    fn request(&mut self, invocation: Invocation) -> Option<serde_json::Value> {
        let parts = self.requests.parts(invocation);
        let number = self.online.invoke(&self.event(invocation, &parts, None)).ok()?;
        let body = self.requests.body(&parts);
        self.open.insert(invocation.call, (number, parts));
        Some(body)
    }

    fn check_reply(
        &mut self,
        invocation: Invocation,
        reply: &serde_json::Value,
    ) -> Result<Answer, Violation> {
        let Some((number, mut parts)) = self.open.remove(&invocation.call) else {
            return Ok(Answer::Nothing);
        };
        self.requests.complete(invocation, &mut parts, reply)?;
        let result = self.requests.to_value(&parts);
        let operation = self.event(invocation, &parts, Some(Outcome::Ok(result.clone())));
        if self.online.answer(number, &operation) != Ok(OnlineVerdict::Broken) {
            return Ok(Answer::Nothing);
        }
        let node = invocation.node_name();
        let client = invocation.client_name();
        let allowed = self.online.allowed().join(" or ");
        Err(violated(STRICT.0, format!("{node} replied {result} to {client}; possible is {allowed}")))
    }

    fn on_definite_error(&mut self, invocation: Invocation, _code: u64) -> Answer {
        if let Some((number, parts)) = self.open.remove(&invocation.call) {
            // If this makes the history invalid, the next reply reports it.
            let _ = self
                .online
                .answer(number, &self.event(invocation, &parts, Some(Outcome::Failed { error: None })));
        }
        Answer::Failed
    }

    fn is_undecided(&self) -> bool {
        self.online.verdict() == OnlineVerdict::Unknown
    }
}
