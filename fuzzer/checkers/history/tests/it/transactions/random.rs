//! Random histories of a database that sometimes reads old snapshots, against a search for a serial order.

use super::checked;
use crate::common::Draw;
use misrule_history::transactions::{Kind, Model};
use misrule_history::{History, Operation, Outcome, Value, Verdict};
use std::collections::BTreeMap;

/// The values that were written to each of two keys.
type State = [Vec<Value>; 2];

fn list(value: &Value) -> &[Value] {
    if let Value::List(values) = value { values } else { &[] }
}

fn key(part: &Value) -> usize {
    usize::from(list(part)[1] == Value::Integer(1))
}

fn is_read(part: &Value) -> bool {
    list(part)[0] == "r".into()
}

/// Runs a transaction, and gives it back with its reads.
fn run(kind: Kind, state: &mut State, txn: &Value) -> Value {
    let step = |part: &Value| {
        let (values, mut fields) = (&mut state[key(part)], list(part).to_vec());
        match kind {
            _ if !is_read(part) => values.push(fields[2].clone()),
            Kind::ListAppend => fields[2] = Value::List(values.clone()),
            Kind::RwRegister => fields[2] = values.last().cloned().unwrap_or_default(),
        }
        Value::List(fields)
    };
    Value::List(list(txn).iter().map(step).collect())
}

/// Which state a transaction reads.
#[derive(Clone, Copy, PartialEq)]
enum Reads {
    /// The one in which it commits.
    Newest,
    /// The one in which it began; it fails if another has written one of its keys since.
    Snapshot,
    Any,
}

fn generate(draw: &mut Draw, kind: Kind, reads: Reads, count: usize) -> History {
    let (mut history, mut states, mut fresh) = (History::new(), vec![State::default()], 0);
    let write = if kind == Kind::ListAppend { "append" } else { "w" };
    // For each process: the transaction, the state in which it began, and its outcome once it has run.
    let mut open: [Option<(Value, usize, Option<Outcome>)>; 4] = Default::default();
    while history.operations().len() < count || open.iter().any(Option::is_some) {
        let process = draw.below(4);
        open[process as usize] = match open[process as usize].take() {
            None if history.operations().len() == count => None,
            None => {
                let parts = (0..=draw.below(3)).map(|_| {
                    fresh += 1;
                    let (function, value) =
                        if draw.one_in(2) { ("r", Value::Nil) } else { (write, fresh.into()) };
                    Value::List(vec![function.into(), (draw.below(2) as i64).into(), value])
                });
                let txn = Value::List(parts.collect());
                history.invoke(process, "txn", None, txn.clone()).unwrap();
                Some((txn, states.len() - 1, None))
            }
            Some((txn, began, None)) => {
                let mut newest = states[states.len() - 1].clone();
                let mut seen = match reads {
                    Reads::Any if draw.one_in(2) => states[draw.below(states.len() as u64) as usize].clone(),
                    Reads::Snapshot => states[began].clone(),
                    _ => newest.clone(),
                };
                let conflicts = |part: &Value| !is_read(part) && seen[key(part)] != newest[key(part)];
                let mut outcome = Outcome::Failed { error: None };
                if !(draw.one_in(10) || reads == Reads::Snapshot && list(&txn).iter().any(conflicts)) {
                    outcome = Outcome::Ok(run(kind, &mut seen, &txn));
                    run(kind, &mut newest, &txn);
                    states.push(newest);
                }
                Some((txn, began, Some(if draw.one_in(8) { Outcome::Unknown } else { outcome })))
            }
            Some((_, _, Some(outcome))) => history.complete(process, outcome).map(|_| None).unwrap(),
        };
    }
    history
}

type Precedes = fn(&Operation, &Operation) -> bool;

/// Whether the transactions that are left can run one after another.
fn is_serial(kind: Kind, state: &State, left: &[&Operation], precedes: Precedes) -> bool {
    left.iter().all(|txn| txn.returned.is_none())
        || (0..left.len()).any(|at| {
            let (mut state, mut rest) = (state.clone(), left.to_vec());
            let txn = rest.remove(at);
            !rest.iter().any(|other| precedes(other, txn))
                && [Outcome::Ok(run(kind, &mut state, &txn.argument)), Outcome::Unknown]
                    .contains(&txn.outcome)
                && is_serial(kind, &state, &rest, precedes)
        })
}

fn ends_before(one: &Operation, other: &Operation) -> bool {
    one.returned.is_some_and(|returned| returned < other.invoked)
}

#[test]
fn a_failure_has_no_serial_order_and_few_passes_lack_one() {
    let orders: [(&str, Precedes); 3] = [
        ("serializable", |_, _| false),
        ("strong-session-serializable", |one, other| one.process == other.process && ends_before(one, other)),
        ("strict-serializable", ends_before),
    ];
    for kind in [Kind::ListAppend, Kind::RwRegister] {
        let (mut found, mut missed) = (0, 0);
        for seed in 0..300 {
            let history = generate(&mut Draw::new(seed), kind, Reads::Any, 5);
            let possible = history.operations().iter();
            let possible: Vec<_> =
                possible.filter(|txn| !matches!(txn.outcome, Outcome::Failed { .. })).collect();
            for (model, precedes) in orders {
                let is_serial = is_serial(kind, &State::default(), &possible, precedes);
                let checked = checked(&history, kind, model);
                assert!(
                    !is_serial || checked.anomalies.is_empty(),
                    "{seed} {model} {}",
                    checked.anomalies[0]
                );
                found += usize::from(checked.verdict == Verdict::Fail);
                missed += usize::from(checked.verdict == Verdict::Pass && !is_serial);
            }
        }
        assert!(found > 50 && missed * 10 < found, "{kind:?}: found {found}, missed {missed}");
    }
}

#[test]
fn a_database_passes_the_models_that_it_keeps() {
    for kind in [Kind::ListAppend, Kind::RwRegister] {
        let mut skews = 0;
        for seed in 0..20 {
            let serial = generate(&mut Draw::new(seed), kind, Reads::Newest, 40);
            for model in Model::ALL {
                assert_eq!(checked(&serial, kind, model.name()).anomalies, [], "{seed} {model}");
            }
            let snapshots = generate(&mut Draw::new(seed), kind, Reads::Snapshot, 100);
            for model in ["strong-snapshot-isolation", "consistent-view"] {
                assert_eq!(checked(&snapshots, kind, model).anomalies, [], "{seed} {model}");
            }
            skews += checked(&snapshots, kind, "strict-serializable").anomalies.len();
        }
        assert!(skews > 0);
    }
}

/// Adds operations to a history, with their events in the same order and each result changed.
fn copy<'a>(to: &mut History, operations: impl Iterator<Item = &'a Operation>, change: fn(&Value) -> Value) {
    let mut events = BTreeMap::new();
    for operation in operations {
        events.insert(operation.invoked, operation);
        events.extend(operation.returned.map(|returned| (returned, operation)));
    }
    for (event, it) in events {
        if event == it.invoked {
            to.invoke(it.process, "txn", None, it.argument.clone()).unwrap();
        }
        if event == it.returned.unwrap_or(it.invoked) {
            let outcome = if let Outcome::Ok(txn) = &it.outcome {
                Outcome::Ok(change(txn))
            } else {
                it.outcome.clone()
            };
            to.complete(it.process, outcome).unwrap();
        }
    }
}

/// The result as if each key had held -1 at first.
fn preloaded(value: &Value) -> Value {
    match value {
        Value::Nil => Value::Integer(-1),
        Value::List(values) => Value::List(values.iter().map(preloaded).collect()),
        other => other.clone(),
    }
}

#[test]
fn a_verdict_does_not_depend_on_what_registers_hold_at_first() {
    let mut failures = 0;
    for (seed, model) in (0..600).zip(Model::ALL.iter().cycle()) {
        let reads = if seed % 2 == 0 { Reads::Any } else { Reads::Snapshot };
        let history = generate(&mut Draw::new(seed), Kind::RwRegister, reads, 20);
        let verdict = |history: &History| checked(history, Kind::RwRegister, model.name()).verdict;
        let mut other = History::new();
        copy(&mut other, history.operations().iter(), preloaded);
        assert_eq!(verdict(&other), verdict(&history), "{seed} {model}");
        failures += usize::from(verdict(&history) == Verdict::Fail);
    }
    assert!(failures > 30, "{failures}");
}

/// Without the transactions of some clients, a key has values that nobody wrote. Unless the key has just one
/// candidate for its initial value, that must not look like an anomaly.
#[test]
fn writers_outside_the_history_cause_no_failure() {
    let mut unexplained = 0;
    for (seed, model) in (0..300).zip(Model::ALL.iter().cycle()) {
        let whole = generate(&mut Draw::new(seed), Kind::RwRegister, Reads::Newest, 20);
        let read = |key: i64| Value::List(vec!["r".into(), key.into(), Value::Nil]);
        let nulls = Value::List(vec![read(0), read(1)]);
        let mut history = History::new();
        history.invoke(0, "txn", None, nulls.clone()).unwrap();
        history.complete(0, Outcome::Ok(nulls)).unwrap();
        copy(&mut history, whole.operations().iter().filter(|it| it.process != 0), Value::clone);
        let found = checked(&history, Kind::RwRegister, model.name());
        assert_eq!(found.anomalies, [], "{seed} {model}");
        unexplained += usize::from(found.unexplained.is_some());
    }
    assert!(unexplained > 100, "{unexplained}");
}

#[test]
fn a_cycle_is_closed_and_has_each_transaction_once() {
    let mut cycles = 0;
    for (seed, model) in (0..300).zip(Model::ALL.iter().cycle()) {
        let kind = if seed % 2 == 0 { Kind::ListAppend } else { Kind::RwRegister };
        let history = generate(&mut Draw::new(seed), kind, Reads::Any, 20);
        for anomaly in
            checked(&history, kind, model.name()).anomalies.iter().filter(|it| !it.edges.is_empty())
        {
            let mut operations = anomaly.operations.clone();
            assert!(anomaly.edges.iter().map(|edge| edge.from).eq(operations.iter().copied()));
            operations.rotate_left(1);
            assert!(anomaly.edges.iter().map(|edge| edge.to).eq(operations.iter().copied()));
            operations.sort_unstable();
            assert!(operations.len() > 1 && operations.windows(2).all(|pair| pair[0] < pair[1]), "{anomaly}");
            cycles += 1;
        }
    }
    assert!(cycles > 50);
}
