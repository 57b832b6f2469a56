//! A node as its own code sees it: its network, its disk, and what it tells the adapter.
//!
//! Sockets and files are `Send` and hold nothing but numbers. What they stand for is here, and the thread knows which node
//! runs: [`enter`] says so, [`with`] asks.

use crate::clock::Park;
use crate::fs::Syncs;
use crate::net::{Network, Packet};
use misrule_world::{Answer, Call, DiskHandle, NodeId, mix};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::Duration;

/// Polls of one node's tasks in one step; a task that wakes itself for ever exceeds them.
const POLLS_MAX: u32 = 100_000;

/// Everything of a running node but its tasks.
pub(crate) struct Host {
    pub(crate) me: NodeId,
    pub(crate) nodes: NodeId,
    /// The node's clock when it started, and after its last step.
    pub(crate) started: Duration,
    pub(crate) now: Duration,
    pub(crate) disk: DiskHandle,
    pub(crate) syncs: Syncs,
    pub(crate) network: Network,
    pub(crate) outbox: Vec<(NodeId, Packet)>,
    pub(crate) answers: Vec<(Call, Answer)>,
    /// Requests of recoveries that were answered.
    pub(crate) recovered: u32,
    pub(crate) reported: Vec<(&'static str, String)>,
    /// How the service ended, if it has: with an error, or without one.
    pub(crate) ended: Option<Result<(), String>>,
    /// Whether a file operation has failed: who gives up after that does right.
    pub(crate) has_disk_failed: bool,
    pub(crate) park: Park,
    pub(crate) disorder: Disorder,
    pub(crate) tasks: Tasks,
    /// Tasks to be woken once nobody borrows the host.
    wakes: Vec<Waker>,
}

/// A running node, shared by its code and the world.
pub(crate) type SharedHost = Rc<RefCell<Host>>;

thread_local! {
    static CURRENT: RefCell<Option<SharedHost>> = const { RefCell::new(None) };
}

/// Runs `code` as that node: the only place where code of a service runs.
pub(crate) fn enter<R>(host: &SharedHost, code: impl FnOnce() -> R) -> R {
    /// Also a panic ends the stay.
    struct Leave(Option<SharedHost>);
    impl Drop for Leave {
        fn drop(&mut self) {
            CURRENT.set(self.0.take());
        }
    }
    let _leave = Leave(CURRENT.replace(Some(Rc::clone(host))));
    code()
}

/// Asks or changes the node that runs; `None` outside of nodes.
pub(crate) fn with<R>(act: impl FnOnce(&mut Host) -> R) -> Option<R> {
    // A socket in a thread-local of the service may outlive this one.
    let host = CURRENT.try_with(|current| current.borrow().clone()).ok()??;
    let (result, wakes) = {
        let mut host = host.borrow_mut();
        let result = act(&mut host);
        (result, std::mem::take(&mut host.wakes))
    };
    // A waker may drop a task, and with it sockets, which ask for the host.
    wakes.into_iter().for_each(Waker::wake);
    Some(result)
}

/// The same for an operation that can fail.
pub(crate) fn io<R>(act: impl FnOnce(&mut Host) -> io::Result<R>) -> io::Result<R> {
    with(act).unwrap_or_else(|| {
        let text = "sockets and files of misrule-tokio exist only inside a node that misrule runs";
        Err(io::Error::new(io::ErrorKind::Unsupported, text))
    })
}

/// The same for an operation that may have to wait.
pub(crate) fn poll_io<R>(act: impl FnOnce(&mut Host) -> Poll<io::Result<R>>) -> Poll<io::Result<R>> {
    match io(|host| Ok(act(host))) {
        Ok(poll) => poll,
        Err(error) => Poll::Ready(Err(error)),
    }
}

impl Host {
    pub(crate) fn new(me: NodeId, nodes: NodeId, started: Duration, disk: DiskHandle, seed: u32) -> Self {
        Self {
            me,
            nodes,
            started,
            now: started,
            disk,
            syncs: Syncs::default(),
            network: Network::new(seed),
            outbox: Vec::new(),
            answers: Vec::new(),
            recovered: 0,
            reported: Vec::new(),
            ended: None,
            has_disk_failed: false,
            park: Park::default(),
            disorder: Disorder::default(),
            tasks: Tasks::default(),
            wakes: Vec::new(),
        }
    }

    /// A new step begins, with this much disorder.
    pub(crate) fn begin(&mut self, disorder: u32) {
        self.disorder = Disorder { pattern: disorder, asked: 0 };
        self.tasks.polls = 0;
    }

    /// Wakes tasks when nobody borrows the host any more.
    pub(crate) fn wake(&mut self, wakers: impl IntoIterator<Item = Waker>) {
        self.wakes.extend(wakers);
    }
}

/// The tasks of a node that can go on. They run one at a time, in an order that does not depend on who woke them: tokio wakes
/// those that wait for one `watch` in random order.
#[derive(Default)]
pub(crate) struct Tasks {
    ready: BTreeMap<u32, Waker>,
    /// Whose turn it is.
    turn: Option<u32>,
    last: u32,
    /// Tasks so far.
    count: u32,
    /// Polls in this step.
    polls: u32,
}

impl Tasks {
    /// A number for a new task.
    pub(crate) fn number(&mut self) -> u32 {
        self.count += 1;
        self.count
    }

    /// Whether a task that was woken may run now. Otherwise it is woken when it may.
    pub(crate) fn may_run(&mut self, task: u32, waker: &Waker) -> bool {
        let may = self.turn.take_if(|turn| *turn == task).is_some();
        if !may {
            self.ready.insert(task, waker.clone());
        }
        may
    }

    /// Picks the task that runs next, and returns its waker: in turn, or any of them where there is disorder.
    pub(crate) fn pick(&mut self, disorder: &mut Disorder) -> Option<Waker> {
        let skipped = match self.ready.len() {
            0 => return None,
            1 => 0,
            several => disorder.below(several as u32) as usize,
        };
        self.polls += 1;
        assert!(self.polls <= POLLS_MAX, "the tasks of this node never rest: {POLLS_MAX} polls in one step");
        let behind = self.ready.range(self.last + 1..).chain(self.ready.range(..=self.last));
        let task = *behind.map(|(task, _)| task).nth(skipped)?;
        (self.turn, self.last) = (Some(task), task);
        self.ready.remove(&task)
    }
}

/// What in a step does not go the usual way: tasks run in another order than they were woken in, bytes arrive in parts,
/// datagrams get lost. One draw decides about all of it.
#[derive(Default)]
pub(crate) struct Disorder {
    /// The draw; below [`Disorder::CALM`] nothing is out of order.
    pattern: u32,
    /// Questions in this step.
    asked: u32,
}

impl Disorder {
    /// Bound of the draw.
    pub(crate) const BELOW: u32 = 256;
    /// Of so many values none disturbs anything.
    const CALM: u32 = 192;

    /// A number below the bound; 0 where all goes the usual way.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        if self.pattern < Self::CALM {
            return 0;
        }
        self.asked += 1;
        let hash = mix(u64::from(self.pattern) << 32 | u64::from(self.asked));
        (hash % u64::from(bound.max(1))) as u32
    }
}

/// Shows a value of this node in reports: `report("role", "leader")`. The last value of a name counts until the node stops.
/// [`Service::guided_by_reports`](crate::Service::guided_by_reports) lets it guide the search, and a TLA+ specification
/// finds it in `s.now`. Outside of misrule it does nothing.
#[expect(clippy::needless_pass_by_value, reason = "callers have values, not references")]
pub fn report(name: &'static str, value: impl ToString) {
    with(|host| {
        let value = value.to_string();
        match host.reported.iter_mut().find(|(known, _)| *known == name) {
            Some((_, last)) => *last = value,
            None => host.reported.push((name, value)),
        }
    });
}
