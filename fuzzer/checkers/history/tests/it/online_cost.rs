//! What an event costs: no allocation in the steady state, few configurations given up.

#![allow(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::Draw;
use misrule_history::specifications::{Cell, Named};
use misrule_history::{Online, OnlineVerdict, Operation, Outcome, Value};

const CLIENTS: usize = 8;
const EXECUTIONS: u64 = 40;
const OPERATIONS: usize = 200;
const CONFIGURATIONS_MAX: usize = 100_000;

/// A question, or an answer to the question of that number.
struct Event {
    answers: Option<usize>,
    operation: Operation,
}

/// What clients do, and to how many keys; values are fresh ones, or some few.
#[derive(Clone, Copy)]
struct Workload {
    named: Named,
    functions: &'static [&'static str],
    keys: u64,
    values: Option<u64>,
    /// One in this many operations is abandoned.
    abandoned: u64,
}

impl Workload {
    fn question(&self, draw: &mut Draw, process: usize, fresh: &mut i64) -> Operation {
        let function = self.functions[draw.below(self.functions.len() as u64) as usize];
        let mut value = || {
            *fresh += 1;
            Value::Integer(self.values.map_or(*fresh, |values| draw.below(values).cast_signed()))
        };
        let argument = match function {
            "read" | "get" | "delete" => Value::Nil,
            "cas" => vec![value(), value()].into(),
            _ => value(),
        };
        let key = (self.keys > 1).then(|| Value::Integer(draw.below(self.keys).cast_signed()));
        let (process, function) = (process as u64, function.into());
        Operation { process, function, key, argument, outcome: Outcome::Unknown, invoked: 0, returned: None }
    }

    /// One execution: clients ask, something happens at one moment, they are answered.
    fn execution(&self, seed: u64) -> Vec<Event> {
        let mut draw = Draw::new(seed);
        let mut cells = vec![Value::Nil; self.keys as usize];
        let mut open: Vec<Option<(usize, Operation)>> = vec![None; CLIENTS];
        let (mut events, mut asked, mut fresh) = (Vec::new(), 0, 0);
        while asked < OPERATIONS || open.iter().any(Option::is_some) {
            let client = draw.below(CLIENTS as u64) as usize;
            match &mut open[client] {
                None if asked == OPERATIONS => {}
                None => {
                    let mut operation = self.question(&mut draw, client, &mut fresh);
                    if let Value::List(pair) = &mut operation.argument {
                        // A comparison with what was there a moment ago.
                        let key = key(operation.key.as_ref());
                        pair[0] = cells[key].clone();
                    }
                    events.push(Event { answers: None, operation: operation.clone() });
                    open[client] = Some((asked, operation));
                    asked += 1;
                }
                Some((_, operation)) if operation.outcome == Outcome::Unknown => {
                    operation.outcome = done(&mut cells[key(operation.key.as_ref())], operation);
                    if self.abandoned > 0 && draw.one_in(self.abandoned) {
                        open[client] = None;
                    }
                }
                Some((number, operation)) => {
                    events.push(Event { answers: Some(*number), operation: operation.clone() });
                    open[client] = None;
                }
            }
        }
        events
    }
}

fn key(key: Option<&Value>) -> usize {
    if let Some(Value::Integer(key)) = key { key.cast_unsigned() as usize } else { 0 }
}

fn done(cell: &mut Value, operation: &Operation) -> Outcome {
    match (&*operation.function, &operation.argument) {
        ("read" | "get", _) => return Outcome::Ok(cell.clone()),
        ("cas", Value::List(pair)) if *cell != pair[0] => return Outcome::Failed { error: None },
        ("cas", Value::List(pair)) => cell.clone_from(&pair[1]),
        (_, value) => cell.clone_from(value),
    }
    Outcome::Ok(Value::Nil)
}

fn inspect(online: &mut Online<Cell>, events: &[Event]) -> usize {
    online.reset();
    for event in events {
        match event.answers {
            None => drop(online.invoke(&event.operation).unwrap()),
            Some(number) => {
                assert_eq!(online.answer(number, &event.operation).unwrap(), OnlineVerdict::Holds);
            }
        }
    }
    online.given_up()
}

#[test]
fn events_rarely_backtrack_and_allocate_nothing() {
    let register = Workload {
        named: Named::Register,
        functions: &["read", "write"],
        keys: 1,
        values: None,
        abandoned: 0,
    };
    let cas = Workload { named: Named::CasRegister, functions: &["read", "write", "cas"], ..register };
    let kv =
        Workload { named: Named::KeyValue, functions: &["get", "put", "delete", "cas"], keys: 4, ..register };
    for (at, workload) in [register, cas, kv].into_iter().enumerate() {
        for (values, abandoned) in [(None, 0), (None, 20), (Some(3), 0), (Some(3), 20)] {
            let workload = Workload { values, abandoned, ..workload };
            let executions: Vec<Vec<Event>> =
                (0..EXECUTIONS).map(|seed| workload.execution(seed << 2 | at as u64)).collect();
            let events: usize = executions.iter().map(Vec::len).sum();
            let cell = [Cell::register(), Cell::cas_register(), Cell::key_value()][at].clone();
            let mut online = Online::new(cell, CONFIGURATIONS_MAX);
            let mut given_up = 0;
            for events in &executions {
                given_up += inspect(&mut online, events);
            }
            let measured = allocation_counter::measure(|| {
                for events in &executions {
                    inspect(&mut online, events);
                }
            });
            assert_eq!(measured.count_total, 0, "allocations in {events} events");
            let name = format!("{} values={values:?} abandoned={abandoned}", workload.named.name());
            assert!(given_up * 4 < events, "{name}: {given_up} configurations given up in {events} events");
            // The average must not hide one history that explodes.
            let worst = executions.iter().map(|events| inspect(&mut online, events)).max().unwrap();
            assert!(worst < 10 * OPERATIONS, "{name}: {worst} configurations given up in one history");
        }
    }
}

/// The search goes back through the whole history. Unoptimized, that would take minutes at cubic cost.
#[test]
fn a_wrong_read_at_the_end_of_a_long_history_is_refuted_unless_the_search_is_stopped() {
    use OnlineVerdict::{Broken, Unknown};
    for (wrong, verdict, work_max) in
        [(-1, Broken, 2_000), (1, Broken, 2_000), (990, Broken, 2_000), (1, Unknown, 256)]
    {
        let is_stopped = if verdict == Unknown { || true } else { || false };
        let mut online = Online::new(Cell::register(), CONFIGURATIONS_MAX).stopped_by(is_stopped);
        let mut completed = |function: &'static str, argument: Value, result: Value| {
            let mut operation = Operation {
                process: 0,
                function: function.into(),
                key: None,
                argument,
                outcome: Outcome::Unknown,
                invoked: 0,
                returned: None,
            };
            let number = online.invoke(&operation).unwrap();
            operation.outcome = Outcome::Ok(result);
            online.answer(number, &operation).unwrap()
        };
        for value in 0..1_000 {
            assert_eq!(completed("write", Value::Integer(value), Value::Nil), OnlineVerdict::Holds);
            assert_eq!(completed("read", Value::Nil, Value::Integer(value)), OnlineVerdict::Holds);
        }
        assert_eq!(completed("read", Value::Nil, Value::Integer(wrong)), verdict, "{wrong}");
        assert!(online.given_up() <= work_max, "{wrong}: {}", online.given_up());
    }
}
