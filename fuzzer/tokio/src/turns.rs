//! Orders a node's tasks if misrule cannot make tokio's own queue follow the schedule.

use std::collections::BTreeMap;
use std::task::Waker;

/// The ready tasks of [`task`](crate::task). They run one at a time, in an order that does not depend on who
/// woke them.
#[derive(Default)]
pub(crate) struct Turns {
    /// Whether tokio's own queue follows the schedule, so that no task needs a turn.
    pub(crate) are_skipped: bool,
    ready: BTreeMap<u32, Waker>,
    /// Whose turn it is.
    turn: Option<u32>,
    last: u32,
    /// Tasks so far.
    count: u32,
}

impl Turns {
    /// Numbers a new task. `None` if it needs no turns.
    pub(crate) fn add(&mut self) -> Option<u32> {
        self.count += 1;
        (!self.are_skipped).then_some(self.count)
    }

    /// Forgets a task that has ended, and returns its waker if it was ready.
    pub(crate) fn remove(&mut self, task: u32) -> Option<Waker> {
        self.ready.remove(&task)
    }

    /// Whether a task that was woken may run now. Otherwise it is woken when it may.
    pub(crate) fn may_run(&mut self, task: u32, waker: &Waker) -> bool {
        let may = self.turn.take_if(|turn| *turn == task).is_some();
        if !may {
            self.ready.insert(task, waker.clone());
        }
        may
    }

    /// Picks the task that runs next, and returns its waker. `skip` gets the number of ready tasks.
    pub(crate) fn pick(&mut self, skip: impl FnOnce(usize) -> usize) -> Option<Waker> {
        let behind = self.ready.range(self.last + 1..).chain(self.ready.range(..=self.last));
        let task = *behind.map(|(task, _)| task).nth(skip(self.ready.len()))?;
        self.turn = Some(task);
        self.last = task;
        self.ready.remove(&task)
    }
}
