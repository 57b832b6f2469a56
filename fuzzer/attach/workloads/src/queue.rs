//! `queue`: a linearizable queue, first in, first out. `misrule-history` checks its history.

use crate::{
    Entry, Invocation, KEY_DOES_NOT_EXIST, Subject, WELL_FORMED, Workload, malformed, number, violated,
};
use misrule_history::{self as history, History, Limits, Order, Outcome, Verdict, specifications};
use misrule_world::{Answer, Argument, NodeId, Operation, Violation, cancel};
use serde_json::{Value, json};

const DEQUEUE: u8 = 0;

/// Up to this many operations, each `dequeue` is checked.
const EACH_REPLY_MAX: usize = 128;
/// A longer history is checked when it has grown by one part in this many, and at the end.
const GROWTH_ONE_IN: usize = 8;
const STEPS_MAX: u64 = 1_000_000;

const FIFO: (&str, &str) =
    ("queue-is-fifo", "Each element leaves the queue once, in the order in which the elements entered it.");

pub(crate) const ENTRY: Entry = Entry {
    name: "queue",
    guarantee: FIFO.1,
    operations: &[
        Operation { name: "dequeue", argument: Argument::None, weight: 1 },
        Operation { name: "enqueue", argument: Argument::Fresh, weight: 1 },
    ],
    properties: &[FIFO, WELL_FORMED],
    make: |_| Box::new(Queue::default()),
    settings: Vec::new,
    subject: Subject::Queue,
    converges: None,
};

#[derive(Clone, Default)]
struct Queue {
    /// Each call is a process of its own.
    history: History,
    /// The invocation of each operation of the history.
    invocations: Vec<Invocation>,
    /// The most elements that the queue can hold now.
    length_max: u32,
    /// The node of the last `dequeue`, if more elements may follow.
    unfinished: Option<NodeId>,
    /// The number of operations at the last check.
    checked: usize,
    is_undecided: bool,
}

impl Queue {
    fn end(&mut self, invocation: Invocation, outcome: Outcome) {
        self.is_undecided |= self.history.complete(invocation.call.into(), outcome).is_err();
    }
}

impl Workload for Queue {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        let name = ENTRY.operations[usize::from(invocation.operation)].name;
        let mut body = json!({ "type": name, "key": 0 });
        let mut element = history::Value::Nil;
        if invocation.operation != DEQUEUE {
            body["element"] = invocation.argument.into();
            element = i64::from(invocation.argument).into();
            self.length_max += 1;
        }
        self.history.invoke(invocation.call.into(), name, None, element).ok()?;
        self.invocations.push(invocation);
        Some(body)
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        let is_dequeue = invocation.operation == DEQUEUE;
        let element = Some(&reply["value"])
            .filter(|value| is_dequeue && !value.is_null())
            .map(|value| value.as_i64().ok_or_else(|| malformed(invocation, reply, "a number or null")))
            .transpose()?;
        self.end(invocation, Outcome::Ok(element.map_or_default(Into::into)));
        if element.is_some() && self.length_max > 0 {
            self.length_max -= 1;
            self.unfinished = Some(invocation.node);
        }
        let length = self.invocations.len();
        let is_due = length <= EACH_REPLY_MAX || length > self.checked + self.checked / GROWTH_ONE_IN;
        if is_dequeue && !self.is_undecided && is_due {
            self.checked = length;
            self.final_check().map_or(Ok(()), Err)?;
        }
        Ok(element.map_or(Answer::Nothing, number))
    }

    fn on_definite_error(&mut self, invocation: Invocation, code: u64) -> Answer {
        if invocation.operation == DEQUEUE && code == KEY_DOES_NOT_EXIST {
            self.end(invocation, Outcome::Ok(history::Value::Nil));
            return Answer::Nothing;
        }
        self.end(invocation, Outcome::Failed { error: None });
        Answer::Failed
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }

    fn take_unfinished_read(&mut self) -> Option<NodeId> {
        self.unfinished.take()
    }

    fn final_check(&mut self) -> Option<Violation> {
        let limits = Limits { stop_after_steps: STEPS_MAX, expired: &mut cancel::requested };
        let checked = history::check(&specifications::Queue, &self.history, Order::RealTime, limits).ok();
        self.is_undecided |= checked.as_ref().is_none_or(|checked| checked.verdict == Verdict::Unknown);
        let explanation = checked.filter(|checked| checked.verdict == Verdict::Fail)?.explanation;
        let explained = explanation.and_then(|why| {
            let operation = &self.history.operations()[why.misplaced];
            let Outcome::Ok(result) = &operation.outcome else { return None };
            let node = self.invocations[why.misplaced].node_name();
            let allowed = why.allowed.join(" or ");
            Some(format!("`{}` at {node} returned {result}; only {allowed} fits", operation.question()))
        });
        Some(violated(FIFO.0, explained.unwrap_or_else(|| "no order fits the replies".to_owned())))
    }
}
