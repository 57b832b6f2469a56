//! `g-counter` and `pn-counter`: nodes add, and agree on the sum in the end.

use crate::{Entry, Invocation, Subject, WELL_FORMED, Workload, field, violated};
use misrule_world::{Answer, Argument, NodeId, Operation, Violation};
use serde_json::{Value, json};
use std::cell::OnceCell;
use std::collections::BTreeMap;

const READ: u8 = 0;
const ADD: u8 = 1;

const OPERATIONS: &[Operation] = &[
    Operation { name: "read", argument: Argument::None, weight: 1 },
    Operation { name: "add", argument: Argument::Below(5), weight: 1 },
    Operation { name: "subtract", argument: Argument::Below(5), weight: 1 },
];

pub(crate) const ENTRY: Entry = Entry {
    name: "pn-counter",
    guarantee: "Once faults have stopped, every node gets to know the sum of all that was added and \
                subtracted.",
    operations: OPERATIONS,
    properties: &[
        ("sum-is-possible", "No node shows a sum that cannot come from what clients have asked for."),
        WELL_FORMED,
    ],
    make: |_| Box::new(Counter::default()),
    settings: Vec::new,
    subject: Subject::Other,
    converges: Some(READ),
};

pub(crate) const GROWING: Entry = Entry {
    name: "g-counter",
    guarantee: "Once faults have stopped, every node gets to know the sum of all that was added.",
    operations: OPERATIONS.split_at(2).0,
    ..ENTRY
};

/// The subset sums of a multiset of deltas.
#[derive(Clone)]
struct Sums {
    least: i64,
    /// For each number from `least` on, whether it is such a sum.
    is_sum: Vec<bool>,
}

impl Sums {
    /// `deltas` maps each delta to its count.
    fn of(deltas: &BTreeMap<i64, usize>) -> Self {
        let mut sums = Self { least: 0, is_sum: vec![true] };
        for (delta, count) in deltas {
            // Bundles of 1, 2, 4, ... and the rest make up every count.
            let mut left = *count;
            let mut bundle = 1;
            while left > 0 {
                let taken = bundle.min(left);
                sums.may_add(delta * taken.cast_signed() as i64);
                left -= taken;
                bundle *= 2;
            }
        }
        sums
    }

    fn may_add(&mut self, delta: i64) {
        let shift = delta.unsigned_abs() as usize;
        self.least += delta.min(0);
        self.is_sum.resize(self.is_sum.len() + shift, false);
        for at in (shift..self.is_sum.len()).rev() {
            self.is_sum[at] |= self.is_sum[at - shift];
        }
    }

    fn has(&self, sum: i64) -> bool {
        usize::try_from(sum - self.least).is_ok_and(|at| self.is_sum.get(at) == Some(&true))
    }
}

#[derive(Clone, Default)]
struct Counter {
    /// The range of sums that a node may show at any time, since it may know only some of the deltas.
    least: i64,
    greatest: i64,
    acknowledged: i64,
    /// For each delta, how many requests have no definite answer. They may or may not have been applied.
    open: BTreeMap<i64, usize>,
    open_sums: OnceCell<Sums>,
    /// The last sum that each node has shown since faults stopped.
    shown: BTreeMap<NodeId, i64>,
}

impl Counter {
    /// From -5 to 4, as in Maelstrom.
    fn delta(invocation: Invocation) -> i64 {
        let argument = i64::from(invocation.argument);
        if invocation.operation == ADD { argument } else { -argument - 1 }
    }

    /// How many requests like this one are open.
    fn open(&mut self, invocation: Invocation) -> &mut usize {
        self.open_sums.take();
        self.open.entry(Self::delta(invocation)).or_default()
    }
}

impl Workload for Counter {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        if invocation.operation == READ {
            return Some(json!({ "type": "read" }));
        }
        let delta = Self::delta(invocation);
        self.least += delta.min(0);
        self.greatest += delta.max(0);
        *self.open(invocation) += 1;
        Some(json!({ "type": "add", "delta": delta }))
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        if invocation.operation != READ {
            *self.open(invocation) -= 1;
            self.acknowledged += Self::delta(invocation);
            return Ok(Answer::Nothing);
        }
        let sum = field(invocation, reply, "value", Value::as_i64)?;
        let Self { least, greatest, .. } = *self;
        if !(least..=greatest).contains(&sum) {
            let text =
                format!("{} shows {sum}, but the sum is from {least} to {greatest}", invocation.node_name());
            return Err(violated("sum-is-possible", text));
        }
        self.shown.insert(invocation.node, sum);
        Ok(super::number(sum))
    }

    fn on_definite_error(&mut self, invocation: Invocation, _code: u64) -> Answer {
        if invocation.operation != READ {
            *self.open(invocation) -= 1;
        }
        Answer::Failed
    }

    fn begin_recovery(&mut self) {
        self.shown.clear();
    }

    fn missing_at(&self, node: NodeId) -> Option<String> {
        let Some(shown) = self.shown.get(&node) else { return Some("an answer to `read`".to_owned()) };
        let sums = self.open_sums.get_or_init(|| Sums::of(&self.open));
        (!sums.has(shown - self.acknowledged)).then(|| {
            let open = if sums.is_sum.len() > 1 { ", plus any deltas that got no answer" } else { "" };
            format!("the sum {}{open}: it shows {shown}", self.acknowledged)
        })
    }
}
