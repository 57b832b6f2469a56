//! `mutex`: a lock has one owner at a time.
//!
//! Each `acquire` names a new owner, which certainly holds the lock from the reply until its `release` is
//! sent. So no search for an order is needed, and it does not matter what a needless `release` replies.

use crate::{Entry, Invocation, PRECONDITION_FAILED, Subject, WELL_FORMED, Workload, violated};
use misrule_world::{Answer, Argument, Operation, Violation};
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};

const ACQUIRE: u8 = 1;
/// No call has this number.
const NOBODY: u32 = 0;

const EXCLUSIVE: (&str, &str) = ("lock-is-exclusive", "No client gets a lock that another one holds.");

pub(crate) const ENTRY: Entry = Entry {
    name: "mutex",
    guarantee: EXCLUSIVE.1,
    operations: &[
        Operation { name: "release", argument: Argument::None, weight: 1 },
        Operation { name: "acquire", argument: Argument::None, weight: 2 },
    ],
    properties: &[EXCLUSIVE, WELL_FORMED],
    make: |_| Box::new(Mutex::default()),
    settings: Vec::new,
    subject: Subject::Lock,
    converges: None,
};

#[derive(Clone, Default)]
struct Mutex {
    /// The `acquire` that certainly holds the lock. The number of its call is the owner.
    holder: Option<Invocation>,
    /// The owners that may hold it. Releases try them in turn, so that a lost reply does not block the lock.
    possible: VecDeque<u32>,
    /// The owner that each `release` has named, by call.
    releases: BTreeMap<u32, u32>,
    /// Whether faults have stopped. From then on the holder keeps the lock, so that a last `acquire` shows
    /// if the server has forgotten it.
    is_recovering: bool,
}

impl Workload for Mutex {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        if invocation.operation == ACQUIRE {
            self.possible.push_back(invocation.call);
            return Some(json!({ "type": "acquire", "key": 0, "owner": invocation.call }));
        }
        if self.is_recovering {
            self.releases.insert(invocation.call, NOBODY);
            return Some(json!({ "type": "release", "key": 0, "owner": NOBODY }));
        }
        let owner = self.holder.take().map(|it| it.call).or(self.possible.front().copied()).unwrap_or(NOBODY);
        self.possible.rotate_left(self.possible.len().min(1));
        self.releases.insert(invocation.call, owner);
        Some(json!({ "type": "release", "key": 0, "owner": owner }))
    }

    fn check_reply(&mut self, invocation: Invocation, _: &Value) -> Result<Answer, Violation> {
        if let Some(released) = self.releases.get(&invocation.call) {
            self.possible.retain(|owner| owner != released);
        } else if self.releases.values().any(|owner| *owner == invocation.call) {
            // Its release was sent before this reply, and may have come first or second.
            self.possible.push_front(invocation.call);
        } else if let Some(holder) = self.holder.replace(invocation) {
            let [new, old] =
                [invocation, holder].map(|it| format!("owner {} at {}", it.call, it.node_name()));
            return Err(violated(EXCLUSIVE.0, format!("{new} got the lock, which {old} still holds")));
        }
        Ok(Answer::Bool(true))
    }

    fn begin_recovery(&mut self) {
        self.is_recovering = true;
    }

    fn on_definite_error(&mut self, invocation: Invocation, code: u64) -> Answer {
        self.possible.retain(|owner| *owner != invocation.call);
        if code == PRECONDITION_FAILED { Answer::Bool(false) } else { Answer::Failed }
    }
}
