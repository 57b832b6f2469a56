//! Random histories of counters and sets, against their definitions written out naively.

use super::checked;
use crate::common::Draw;
use misrule_history::workloads::Workload;
use misrule_history::{History, Operation, Outcome, Value, Verdict};

/// Three clients add and read, and then one reads alone. A faulty object sometimes forgets an add, hides one
/// from a read, or makes one that it refused.
fn generate(draw: &mut Draw, workload: &Workload, is_faulty: bool) -> History {
    let is_counter = *workload == Workload::Counter;
    let result = |held: &[i64]| match workload {
        Workload::Counter => Value::Integer(held.iter().sum()),
        _ => Value::List(held.iter().copied().map(Value::Integer).collect()),
    };
    let mut history = History::new();
    let mut held = Vec::new();
    // For each process: the outcome of its open operation, once that has run.
    let mut outcomes: [Option<Outcome>; 3] = Default::default();
    for step in 0..30 {
        let process = draw.below(3);
        let outcome = &mut outcomes[process as usize];
        let errs = is_faulty && draw.one_in(4);
        if let Some(outcome) = outcome.take() {
            history.complete(process, if draw.one_in(6) { Outcome::Unknown } else { outcome }).unwrap();
        } else if let Some(Operation { argument: Value::Integer(value), .. }) = history.open(process) {
            let fails = draw.one_in(5);
            held.extend((fails == errs).then_some(*value));
            *outcome = Some(if fails { Outcome::Failed { error: None } } else { Outcome::Ok(Value::Nil) });
        } else if history.open(process).is_some() {
            *outcome = Some(Outcome::Ok(result(&held[usize::from(errs).min(held.len())..])));
        } else if draw.one_in(2) {
            history.invoke(process, "read", None, Value::Nil).unwrap();
        } else {
            let value = if is_counter { draw.below(7) as i64 - 2 } else { step };
            history.invoke(process, "add", None, value.into()).unwrap();
        }
    }
    if !is_faulty || draw.one_in(2) {
        history.invoke(3, "read", None, Value::Nil).unwrap();
        history.complete(3, Outcome::Ok(result(&held))).unwrap();
    }
    history
}

fn adds(history: &History) -> impl Iterator<Item = &Operation> {
    history.operations().iter().filter(|operation| operation.function == "add")
}

fn reads(history: &History) -> impl Iterator<Item = (&Operation, &Value)> {
    history.operations().iter().filter_map(|operation| match &operation.outcome {
        Outcome::Ok(result) if operation.function == "read" => Some((operation, result)),
        _ => None,
    })
}

fn succeeds_before(one: &Operation, other: &Operation) -> bool {
    matches!(one.outcome, Outcome::Ok(_)) && one.returned < Some(other.invoked)
}

fn has(set: &Value, add: &Operation) -> bool {
    matches!(set, Value::List(elements) if elements.contains(&add.argument))
}

/// Tries every subset of the adds that a read may have seen.
fn counter_fails(history: &History) -> bool {
    reads(history).any(|(read, result)| {
        let mut sums = vec![0];
        for add in adds(history) {
            let Value::Integer(amount) = add.argument else { unreachable!() };
            let with: Vec<i64> = sums.iter().map(|sum| sum + amount).collect();
            if succeeds_before(add, read) {
                sums = with;
            } else if Some(add.invoked) < read.returned && !matches!(add.outcome, Outcome::Failed { .. }) {
                sums.extend(with);
            }
        }
        sums.iter().all(|sum| Value::Integer(*sum) < *result)
            || sums.iter().all(|sum| Value::Integer(*sum) > *result)
    })
}

fn set_fails(history: &History) -> bool {
    let last = reads(history).max_by_key(|(read, _)| read.returned);
    last.is_some_and(|(read, set)| adds(history).any(|add| succeeds_before(add, read) && !has(set, add)))
}

/// How many elements are lost, and how many are only stale.
fn lost_and_stale(history: &History) -> (u64, u64) {
    let mut lost = 0;
    let mut stale = 0;
    let last = reads(history).map(|(read, _)| read.invoked).max();
    for add in adds(history) {
        let is_known = |read: &Operation| {
            succeeds_before(add, read)
                || reads(history).any(|(other, set)| has(set, add) && succeeds_before(other, read))
        };
        let misses = reads(history).filter(|(read, set)| !has(set, add) && is_known(read));
        let miss = misses.map(|(read, _)| read.invoked).max();
        lost += u64::from(miss.is_some() && miss == last);
        stale += u64::from(miss.is_some() && miss != last);
    }
    (lost, stale)
}

#[test]
fn a_correct_object_never_fails_and_needs_no_excuse() {
    for workload in [Workload::Counter, Workload::Set, Workload::SetFull] {
        let mut passes = 0;
        for seed in 0..300 {
            let found = checked(&generate(&mut Draw::new(seed), &workload, false), &workload).unwrap();
            assert_eq!((found.anomalies, found.excused), (vec![], vec![]), "{workload:?} {seed}");
            passes += usize::from(found.verdict == Verdict::Pass);
        }
        assert!(passes > 270, "{workload:?}: {passes}");
    }
}

#[test]
fn counters_and_sets_fail_as_their_definitions_say() {
    let definitions =
        [(Workload::Counter, counter_fails as fn(&History) -> bool), (Workload::Set, set_fails)];
    for (workload, fails) in definitions {
        let mut failures = 0;
        for seed in 0..500 {
            let history = generate(&mut Draw::new(seed), &workload, true);
            let verdict = checked(&history, &workload).unwrap().verdict;
            assert_eq!(verdict == Verdict::Fail, fails(&history), "{workload:?} {seed}");
            failures += usize::from(verdict == Verdict::Fail);
        }
        assert!((50..450).contains(&failures), "{workload:?}: {failures}");
    }
}

#[test]
fn set_full_counts_lost_and_stale_elements_as_their_definitions_say() {
    let mut both = (0, 0);
    for seed in 0..1000 {
        let history = generate(&mut Draw::new(seed), &Workload::SetFull, true);
        let found = checked(&history, &Workload::SetFull).unwrap();
        let count = |name| {
            found.anomalies.iter().chain(&found.excused).find(|it| it.name == name).map_or(0, |it| it.count)
        };
        assert_eq!((count("lost"), count("stale")), lost_and_stale(&history), "{seed}");
        both = (both.0 + count("lost"), both.1 + count("stale"));
    }
    assert!(both.0 > 50 && both.1 > 20, "{both:?}");
}

/// Each read lacks all elements, so a checker that updates every element at every read would take 10^9 steps.
#[test]
fn set_full_takes_no_time_for_what_reads_lack() {
    let mut history = History::new();
    for element in 0..30_000 {
        history.invoke(0, "add", None, Value::Integer(element)).unwrap();
        history.complete(0, Outcome::Ok(Value::Nil)).unwrap();
        history.invoke(0, "read", None, Value::Nil).unwrap();
        history.complete(0, Outcome::Ok(Value::List(Vec::new()))).unwrap();
    }
    let found = checked(&history, &Workload::SetFull).unwrap();
    assert_eq!((found.anomalies[0].count, found.steps), (30_000, 60_000));
}
