//! The cost of easy histories grows linearly: steps, and bytes allocated, which show every copy of a long
//! state or set.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use crate::common::{Draw, Shape, changed, execution};
use misrule_history::specifications::{MultiRegister, Mutex, Named};
use misrule_history::{Checked, History, Limits, Misfit, Order, Outcome, Value, Verdict, check};

const SIZE: i64 = 1_500;

/// Four times the operations may cost six times as much: buffers double, and explaining a failure bisects.
fn grows_linearly(
    name: &str,
    verdict: Verdict,
    history: impl Fn(i64) -> History,
    check: impl Fn(&History, Limits<'_>) -> Result<Checked, Misfit>,
) {
    let [small, large] = [SIZE, 4 * SIZE].map(|size| {
        let (history, mut steps) = (history(size), 0);
        let allocated = allocation_counter::measure(|| {
            let limits = Limits { stop_after_steps: 100 * size.unsigned_abs(), expired: &mut || false };
            let checked = check(&history, limits).unwrap();
            assert_eq!(checked.verdict, verdict, "{name}, {size} operations");
            steps = checked.steps;
        });
        (steps, allocated.bytes_total)
    });
    assert!(
        large.0 <= 6 * small.0 && large.1 <= 6 * small.1,
        "{name}: steps and bytes {small:?}, then {large:?}"
    );
}

fn named(named: Named) -> impl Fn(&History, Limits<'_>) -> Result<Checked, Misfit> {
    move |history, limits| named.check(history, Order::RealTime, limits)
}

fn concurrent(named: Named, values: Option<u64>, size: i64) -> History {
    // An append that never happened costs a step at every operation, until a few of them wait; that takes
    // longer histories.
    let abandoned = if named == Named::KeyValue { 0 } else { 50 };
    let shape = Shape { clients: 4, operations: size.unsigned_abs(), keys: 1, values, abandoned };
    execution(&mut Draw::new(1), named, &shape)
}

/// One operation after another: function, argument and outcome.
fn serial(operations: impl Iterator<Item = (&'static str, Value, Outcome)>) -> History {
    let mut history = History::new();
    for (function, argument, outcome) in operations {
        history.invoke(0, function, Some(0.into()), argument).unwrap();
        history.complete(0, outcome).unwrap();
    }
    history
}

fn ok(value: impl Into<Value>) -> Outcome {
    Outcome::Ok(value.into())
}

#[test]
#[ignore = "slow"]
fn concurrent_clients_with_unknown_outcomes() {
    for (spec, values) in [
        (Named::Register, None),
        (Named::CasRegister, Some(5)),
        (Named::KeyValue, None),
        (Named::Queue, None),
    ] {
        grows_linearly(spec.name(), Verdict::Pass, |size| concurrent(spec, values, size), named(spec));
    }
}

#[test]
#[ignore = "slow"]
fn sequential_consistency_of_a_linearizable_history() {
    let check =
        |history: &History, limits: Limits<'_>| Named::Register.check(history, Order::PerClient, limits);
    grows_linearly("register", Verdict::Pass, |size| concurrent(Named::Register, None, size), check);
}

#[test]
#[ignore = "slow"]
fn a_late_failure() {
    let history = |size: i64| {
        let real = concurrent(Named::Register, None, size);
        let last = real.operations().iter().rposition(|it| it.function == "read" && it.returned.is_some());
        changed(&real, |at, _| (Some(at) == last).then_some(Outcome::Ok(Value::Nil)))
    };
    grows_linearly("register", Verdict::Fail, history, named(Named::Register));
}

#[test]
#[ignore = "slow"]
fn long_states() {
    let log = |size: i64| {
        let all: Vec<Value> = (0..size).map(Value::from).collect();
        serial((0..size).map(|n| ("append", n.into(), ok(n))).chain([("read", Value::Nil, ok(all))]))
    };
    grows_linearly("log", Verdict::Pass, log, named(Named::Log));
    let queue = |size: i64| {
        let dequeues = (0..size / 2).map(|n| ("dequeue", Value::Nil, ok(n)));
        serial((0..size).map(|n| ("enqueue", n.into(), ok(n))).chain(dequeues))
    };
    grows_linearly("queue", Verdict::Pass, queue, named(Named::Queue));
    let text = |size: i64| {
        let whole: String = (0..size).map(|n| n.to_string()).collect();
        serial((0..size).map(|n| ("append", n.to_string().into(), ok(Value::Nil))).chain([(
            "get",
            Value::Nil,
            ok(whole),
        )]))
    };
    grows_linearly("kv", Verdict::Pass, text, named(Named::KeyValue));
}

/// Each `cas` of unknown outcome waits for a value that never comes. The first operation took effect only at
/// the end.
#[test]
#[ignore = "slow"]
fn unknown_outcomes_that_never_fit() {
    let cas = |from: i64, to: i64| Value::from(vec![from.into(), to.into()]);
    let waiting = move |size: i64| {
        (1..size).map(move |n| match n % 10 {
            0 => ("cas", cas(-n, 0), Outcome::Unknown),
            1 => ("cas", cas(-1, 0), Outcome::Failed { error: None }),
            _ => ("write", n.into(), ok(n)),
        })
    };
    let [small, large] = [4 * SIZE, 8 * SIZE].map(|size| {
        let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
        named(Named::CasRegister)(&serial(waiting(size)), limits).unwrap().steps
    });
    assert!(2 * large < 5 * small, "{small} steps, then {large}");
    let end = [("write", (-10).into(), ok(-10)), ("cas", cas(-10, 0), Outcome::Failed { error: None })];
    let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
    let late = named(Named::CasRegister)(&serial(waiting(1_200).chain(end)), limits).unwrap();
    assert_eq!(late.verdict, Verdict::Pass);
}

#[test]
#[ignore = "slow"]
fn locks_and_transactions() {
    let outcome = |n: i64| if n % 47 == 0 { Outcome::Unknown } else { ok(Value::Nil) };
    let lock = |size: i64| {
        serial((0..size).map(|n| (if n % 2 == 0 { "acquire" } else { "release" }, Value::Nil, outcome(n))))
    };
    grows_linearly("mutex", Verdict::Pass, lock, |history, limits| {
        check(&Mutex, history, Order::RealTime, limits)
    });
    let write = |n: i64| Value::from(vec![Value::from(vec!["write".into(), (n % 3).into(), n.into()])]);
    let registers = |size: i64| serial((0..size).map(|n| ("txn", write(n), outcome(n))));
    grows_linearly("multi-register", Verdict::Pass, registers, |history, limits| {
        check(&MultiRegister::default(), history, Order::RealTime, limits)
    });
}
