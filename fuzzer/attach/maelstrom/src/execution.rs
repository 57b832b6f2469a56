//! The state that nodes and checkers share in one execution: the clients, the services and the time.

use crate::clock::Clock;
use crate::pace::{CLIENT_TIMEOUT, Pace};
use crate::protocol::{Caller, summarize};
use crate::repeats::RepeatChecker;
use crate::services::Services;
use misrule_tracer::Inexact;
use misrule_workloads::{Counts, Entry, Invocation, Reply, Workload, wrong_type};
use misrule_world::{Answer, NodeId, Settings, Violation};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// The property of `availability=total`.
pub(crate) const AVAILABLE: (&str, &str) =
    ("requests-succeed", "With availability=total, every request succeeds within 5 s, also in a partition.");

/// Twice the timeout of a client, and more than any usual timeout of an election. Nodes that keep talking
/// have no such limit, because a leader may lose a request with its office.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(10);

#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
pub(crate) struct Execution {
    pub(crate) workload: Box<dyn Workload>,
    pub(crate) services: Services,
    pub(crate) clock: Clock,
    pub(crate) pace: Pace,
    /// Whether every request must succeed.
    pub(crate) is_total: bool,
    /// Whether a node may get a request before it has answered the last.
    may_overlap: bool,
    /// The longest timeout that a node has shown.
    pub(crate) timeout: Duration,
    /// Why a replay may differ.
    pub(crate) inexact: Option<Inexact>,
    /// Requests without a reply, by the number of the call.
    pub(crate) open: BTreeMap<u32, Open>,
    /// The number of each client's last call.
    last: BTreeMap<u8, u32>,
    /// How many requests each caller has sent.
    sent: BTreeMap<Caller, u32>,
    /// The number of each open call, by sender and `msg_id`.
    calls: BTreeMap<(Caller, u32), u32>,
    /// Bit set of the nodes whose last reply was an error.
    pub(crate) refusing: u32,
    /// Bit set of the nodes with several messages on their way to a service, or back.
    pub(crate) crowded: u64,
    /// Bit set of the nodes whose timers wait, since their link to themselves is clogged.
    pub(crate) paused: u64,
    /// The first violation.
    pub(crate) violation: Option<Violation>,
    /// Whether misrule has stopped watching a node.
    pub(crate) is_unwatched: bool,
    /// When the first fault happened.
    pub(crate) first_fault_at: Option<Duration>,
    pub(crate) has_crashed: bool,
    /// Whether so many messages are in flight that clients hold back.
    pub(crate) is_congested: bool,
    /// When the oldest message in flight was sent.
    pub(crate) oldest: Option<Duration>,
    /// No timer fires before this.
    pub(crate) due: Option<Duration>,
    /// When a timer last made a node write something.
    pub(crate) active: Duration,
    /// When a timer last made any node write something, or a fault last happened.
    pub(crate) last_activity: Duration,
    /// In a recovery, up to when the next `wait` lets time pass.
    pub(crate) recovery: Option<Duration>,
    /// How much time has passed since a node last sent a message to another node or to a service.
    silence: Duration,
    /// How many messages have been sent.
    messages: u64,
    /// These two fields accumulate over all executions.
    pub(crate) repeated: RepeatChecker,
    pub(crate) counts: Counts,
}

/// A request without a reply.
pub(crate) struct Open {
    pub(crate) invocation: Invocation,
    pub(crate) request: Value,
    pub(crate) since: Duration,
    /// How much time has passed since then with no message in flight.
    waited: Duration,
}

impl Open {
    /// `c1 gets no reply to "read" from n2`
    pub(crate) fn unanswered(&self) -> String {
        let client = self.invocation.client + 1;
        let node = self.invocation.names.name(self.invocation.node);
        format!("c{client} gets no reply to {} from {node}", self.request["type"])
    }
}

impl Execution {
    pub(crate) fn new(entry: &Entry, settings: &Settings) -> Self {
        Self {
            workload: (entry.make)(settings),
            services: Services::default(),
            clock: Clock::default(),
            pace: Pace::of(settings),
            is_total: settings.word("availability") == "total",
            may_overlap: settings.word("overlap") == "on",
            open: BTreeMap::new(),
            last: BTreeMap::new(),
            sent: BTreeMap::new(),
            calls: BTreeMap::new(),
            timeout: Duration::ZERO,
            inexact: None,
            refusing: 0,
            crowded: 0,
            paused: 0,
            violation: None,
            is_unwatched: false,
            first_fault_at: None,
            has_crashed: false,
            is_congested: false,
            oldest: None,
            due: None,
            active: Duration::ZERO,
            last_activity: Duration::ZERO,
            recovery: None,
            silence: Duration::ZERO,
            messages: 0,
            repeated: RepeatChecker::default(),
            counts: Counts::default(),
        }
    }

    /// Begins a new execution.
    pub(crate) fn reset(&mut self, entry: &Entry, settings: &Settings, clock: Clock) {
        let repeated = std::mem::take(&mut self.repeated);
        let mut counts = std::mem::take(&mut self.counts);
        counts.reset();
        *self = Self { clock, repeated, counts, ..Self::new(entry, settings) };
    }

    /// Counts a message that is sent now.
    pub(crate) fn stamp(&mut self, between_nodes: bool) -> Stamp {
        self.counts.sent(between_nodes);
        if between_nodes {
            self.silence = Duration::ZERO;
        }
        self.messages += 1;
        let sent = self.clock.now();
        Stamp { id: self.messages, sent, due: sent + self.pace.latency(self.messages) }
    }

    /// The stamp for a thread that is held from now on.
    pub(crate) fn stamp_of_thread(&self) -> Stamp {
        let now = self.clock.now();
        Stamp { id: 0, sent: now, due: now }
    }

    pub(crate) fn is_paused(&self, node: NodeId) -> bool {
        self.paused >> node & 1 != 0
    }

    /// The body of a client's request. `None` if the client holds back, the protocol cannot express the
    /// operation, or the node has not answered `init` yet.
    pub(crate) fn request(&mut self, invocation: Invocation, is_ready: bool) -> Option<String> {
        if !is_ready {
            // Count the search's early requests, so that the summary shows no success if the node never gets
            // ready.
            if self.recovery.is_none() {
                self.counts.requested(invocation.operation);
            }
            return None;
        }
        // A recovery keeps its requests apart by itself.
        if self.is_congested || self.recovery.is_none() && !self.take_turn_at(invocation.node) {
            return None;
        }
        let mut request = self.workload.request(invocation)?;
        let caller = Caller::of(invocation);
        let sent = self.sent.entry(caller).or_default();
        *sent += 1;
        let id = *sent;
        request["msg_id"] = id.into();
        let text = request.to_string();
        self.counts.requested(invocation.operation);
        self.last.insert(invocation.client, invocation.call);
        self.calls.insert((caller, id), invocation.call);
        self.open.insert(
            invocation.call,
            Open { invocation, request, since: self.clock.now(), waited: Duration::ZERO },
        );
        Some(text)
    }

    /// When the last open request that matches `is_meant` times out. Zero if requests may overlap.
    pub(crate) fn awaited_until(&self, is_meant: impl Fn(&Open) -> bool) -> Duration {
        let awaited = self.open.values().filter(|open| !self.may_overlap && is_meant(open));
        awaited.map(|open| open.since + CLIENT_TIMEOUT).max().unwrap_or_default()
    }

    /// Lets the node's last request time out, if nothing can happen before then. Returns whether the node may
    /// get another request.
    fn take_turn_at(&self, node: NodeId) -> bool {
        let until = self.awaited_until(|open| open.invocation.node == node);
        if self.oldest.is_none() && self.due.is_none_or(|due| until <= due) {
            self.clock.advance_to(until);
        }
        until <= self.clock.now()
    }

    /// The client's last request, if it has no reply.
    pub(crate) fn last_call(&self, client: u8) -> Option<&Open> {
        self.open.get(self.last.get(&client)?)
    }

    /// The call that a message to a client answers. Nobody waits for a second reply.
    pub(crate) fn take_call(&mut self, caller: Caller, reply: &Value) -> Option<Open> {
        let id = u32::try_from(reply["in_reply_to"].as_u64()?).ok()?;
        self.open.remove(&self.calls.remove(&(caller, id))?)
    }

    /// Checks a reply, and returns the client's answer. `None` after an error that leaves the outcome
    /// unknown.
    pub(crate) fn check_reply(&mut self, open: &Open, reply: &Value) -> Option<Answer> {
        let invocation = open.invocation;
        let kind = open.request["type"].as_str().unwrap_or_default();
        let class = Reply::of(kind, reply);
        let is_error = matches!(class, Reply::Definite(_) | Reply::Indefinite);
        self.refusing = self.refusing & !(1 << invocation.node) | u32::from(is_error) << invocation.node;
        if self.is_total && is_error {
            let client = invocation.client + 1;
            let node = invocation.names.name(invocation.node);
            self.unavailable(format!("{node} answers {kind:?} of c{client} with {}", summarize(reply)));
        }
        let checked = match class {
            Reply::Ok => {
                self.counts.succeeded(invocation.operation, self.first_fault_at.is_some());
                if self.recovery.is_some() && !self.pace.load.is_zero() {
                    self.counts.timed(&open.request, reply, open.since, self.clock.now());
                }
                self.workload.check_reply(invocation, reply)
            }
            Reply::Definite(code) => Ok(self.workload.on_definite_error(invocation, code)),
            Reply::Indefinite => return None,
            Reply::Malformed => Err(wrong_type(invocation, kind, reply)),
        };
        Some(checked.unwrap_or_else(|violation| {
            self.violation.get_or_insert(violation);
            Answer::Nothing
        }))
    }

    /// Notes that `time` has passed with no message in flight. Requests time out, unless a node has crashed.
    pub(crate) fn keep_waiting(&mut self, time: Duration) {
        self.silence += time;
        let awake = self.open.values_mut().filter(|open| self.paused >> open.invocation.node & 1 == 0);
        awake.for_each(|open| open.waited += time);
        let late = self.open.values().find(|open| open.waited > CLIENT_TIMEOUT && !self.has_crashed);
        if let Some(call) = late.map(|open| open.invocation.call) {
            self.time_out(call);
        }
    }

    /// A request on which no node has worked for [`SILENCE_MAX`], although timers may be running.
    pub(crate) fn forgotten(&self) -> Option<&Open> {
        self.open.values().find(|open| open.waited.min(self.silence) >= SILENCE_MAX)
    }

    /// A client has waited for as long as Maelstrom's do. A later reply is still checked.
    pub(crate) fn time_out(&mut self, call: u32) {
        if let Some(open) = self.open.get(&call).filter(|_| self.is_total) {
            self.unavailable(format!("{} within {} s", open.unanswered(), CLIENT_TIMEOUT.as_secs()));
        }
    }

    fn unavailable(&mut self, text: String) {
        self.violation.get_or_insert_with(|| Violation::new("workload", AVAILABLE.0, text));
    }
}

/// The number and the times of a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamp {
    pub(crate) id: u64,
    pub(crate) sent: Duration,
    /// When a recovery delivers it.
    pub(crate) due: Duration,
}
