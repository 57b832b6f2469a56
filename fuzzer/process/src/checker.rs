//! Checks the properties that all workloads share, and reports the violations that the workload finds.

use crate::counts::Executions;
use crate::node::{Nodes, View};
use crate::play::{AVAILABLE, Play};
use crate::process::Fault;
use crate::recovery::Director;
use crate::settings::has_former_rules;
use crate::workloads::Entry;
use misrule_history::specifications::Cell;
use misrule_models::{Key, NodeId, stable_hash};
use misrule_world::histories::{Linearizable, Listener};
use misrule_world::{
    Checker, Choice, Direction, Enabled, Recovering, Recovers, Recovery, Report, Seen, Settings, Tally,
    Violation, bits, cancel,
};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

/// The lens: the kinds of messages in flight to a node, and the messages in flight between nodes and
/// services.
pub(crate) const LENS: &str = "waiting@impl";

/// The properties of running nodes, for every workload.
pub(crate) const PROPERTIES: [(&str, &str); 5] = [
    ("node-runs", "A node never ends by itself."),
    ("node-settles", "A node reads its input, and is done with it after some time."),
    ("node-speaks-the-protocol", "A node writes nothing but messages to standard output."),
    ("requests-are-answered", "Without faults, a node answers every request."),
    AVAILABLE,
];

/// Clients send no request while more messages than this are in flight. A recovery delivers these messages
/// and all that they trigger, which would take far longer than the execution itself.
const BACKLOG_MAX: usize = 64;

pub(crate) struct Promises {
    play: Rc<RefCell<Play>>,
    entry: &'static Entry,
    listener: Listener<Cell>,
    /// The position of [`LENS`] among the lenses of this run.
    lens: Option<u8>,
    director: RefCell<Option<Director>>,
    /// Whether clients hold back beyond [`BACKLOG_MAX`].
    limits_backlog: bool,
    /// Executions in which the workload's checker has given up, and those in which misrule has stopped watching a node.
    undecided: Executions,
    unwatched: Executions,
}

impl Promises {
    pub(crate) fn new(
        play: Rc<RefCell<Play>>,
        entry: &'static Entry,
        settings: &Settings,
        history: Option<Linearizable<Cell>>,
        lens: Option<u8>,
    ) -> Self {
        Self {
            limits_backlog: entry.converges.is_some() && !has_former_rules(settings),
            play,
            entry,
            listener: Listener::new(history),
            lens,
            director: RefCell::default(),
            undecided: Executions::default(),
            unwatched: Executions::default(),
        }
    }

    /// Looks for a violation, updates the shared state, and reports coverage points.
    fn look(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        if report.violation.is_none() {
            report.violation = self.violation(seen);
        }
        let mut play = self.play.borrow_mut();
        let paused = bits(seen.up).filter(|node| play.has_third_rules && !seen.links.is_open(*node, *node));
        play.paused = paused.map(|node| 1 << node).sum();
        if play.recovery.is_none() {
            play.oldest = oldest_in_flight(seen, play.has_third_rules);
            play.due = seen.views.iter().filter_map(|view| view.due).min();
            play.is_congested = self.limits_backlog
                && links(seen).flat_map(|(from, to)| seen.links.waiting(from, to)).nth(BACKLOG_MAX).is_some();
        }
        // An execution that the end of a campaign cuts short does not count.
        self.undecided.note(play.workload.is_undecided() && !cancel::requested());
        self.unwatched.note(play.is_unwatched && !cancel::requested());
        if let Some(lens) = self.lens.filter(|_| seen.watch.keys) {
            for to in bits(seen.touched) {
                let waiting = (0..seen.views.len() as NodeId).flat_map(|from| seen.links.waiting(from, to));
                let kinds: BTreeSet<u8> = waiting.map(|(_, kind)| kind).collect();
                let code = stable_hash(&(kinds, seen.up & (1 << to) != 0));
                report.keys.push(Key { lens, facet: 0, code });
            }
            // Sorted, so that it does not matter which node has which messages in flight to or from services.
            let mut services: Vec<u16> = seen.views.iter().map(|view| view.services).collect();
            services.sort_unstable();
            report.keys.push(Key { lens, facet: 1, code: stable_hash(&services) });
        }
    }

    fn violation(&self, seen: &Seen<'_, Nodes>) -> Option<Violation> {
        let broken = self.play.borrow_mut().violation.take();
        if self.play.borrow().is_unwatched {
            return None;
        }
        let fault = |(view, node): (&View, NodeId)| {
            let Fault::Broke { property, text } = view.fault.as_ref()? else { return None };
            Some(Violation::new(
                "node",
                *property,
                format!("{} {text}", seen.system.directory.names.name(node)),
            ))
        };
        broken.or_else(|| seen.views.iter().zip(0..).find_map(fault)).or_else(|| self.unanswered(seen))
    }

    /// Reports a request that must be answered, but never will be because all nodes are idle.
    fn unanswered(&self, seen: &Seen<'_, Nodes>) -> Option<Violation> {
        let play = self.play.borrow();
        let (checker, property) = match play.disturbed {
            None => ("node", "requests-are-answered"),
            Some(_) if play.is_total && !play.has_crashed => ("workload", AVAILABLE.0),
            Some(_) => return None,
        };
        let starting =
            seen.views.iter().zip(0..).find(|(view, _)| view.is_starting && play.disturbed.is_none());
        let open = play.open.values().next();
        if open.is_none() && starting.is_none()
            || !seen.views.iter().all(View::is_idle)
            || oldest_in_flight(seen, false).is_some()
        {
            return None;
        }
        if let Some((_, node)) = starting {
            let name = seen.system.directory.names.name(node);
            let text =
                format!("{name} has not answered `init`: all nodes are idle, and no message is on its way");
            return Some(Violation::new("node", "node-starts", text));
        }
        let hint = if seen.views.iter().all(|view| view.replied.is_empty()) {
            " (does the program flush its standard output?)"
        } else {
            ""
        };
        let text = format!("{}: all nodes are idle, and no message is on its way{hint}", open?.unanswered());
        Some(Violation::new(checker, property, text))
    }
}

fn links(seen: &Seen<'_, Nodes>) -> impl Iterator<Item = (NodeId, NodeId)> {
    let nodes = seen.views.len() as NodeId;
    (0..nodes).flat_map(move |from| (0..nodes).map(move |to| (from, to)))
}

/// When the oldest message in flight was sent. With `must_arrive`, ignores messages on closed links or to
/// crashed nodes, which need not hold time back.
fn oldest_in_flight(seen: &Seen<'_, Nodes>, must_arrive: bool) -> Option<Duration> {
    let can_arrive = |&(from, to): &(NodeId, NodeId)| seen.links.is_open(from, to) && seen.up >> to & 1 == 1;
    let links = links(seen).filter(|link| !must_arrive || can_arrive(link));
    let on_links = links.filter_map(|(from, to)| Some(seen.links.waiting(from, to).next()?.0.stamp.sent));
    on_links.chain(bits(seen.up).filter_map(|node| seen.views[usize::from(node)].oldest)).min()
}

impl Checker<Nodes> for Promises {
    fn reset(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        self.listener.reset();
        self.undecided.begin();
        self.unwatched.begin();
        self.look(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, Nodes>, report: &mut Report) {
        let mut play = self.play.borrow_mut();
        if seen.choice.kind().is_fault() {
            play.stirred = play.clock.now();
            play.disturbed = play.disturbed.or(Some(play.stirred));
        }
        play.has_crashed |= matches!(seen.choice, Choice::Crash { .. });
        if let Choice::Recover { .. } = seen.choice {
            play.recovery = Some(Duration::ZERO);
            play.is_congested = false;
            self.director = RefCell::new(Some(Director::new(&play, self.entry.converges)));
        }
        drop(play);
        self.look(seen, report);
        self.listener.after(seen.choice, seen.clients, report);
    }

    fn recovers(&self) -> Option<&dyn Recovers<Nodes>> {
        (self.entry.converges.is_some() || !self.play.borrow().pace.load.is_zero()).then_some(self)
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let play = self.play.borrow();
        let mut undecided = self.listener.undecided();
        undecided.extend([("workload", self.undecided.count), ("node-settles", self.unwatched.count)]);
        let mut tally = Tally { undecided, repeats: play.repeated.counts, ..Tally::default() };
        play.counts.add_to(self.entry, &mut tally);
        tally
    }
}

impl Recovers<Nodes> for Promises {
    fn policy(&self) -> Recovery {
        // `RecoveryDriver` enforces its own limits.
        Recovery { operation: self.entry.converges, steps_max: u32::MAX, sampled: 0, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Nodes>) -> bool {
        let play = self.play.borrow();
        bits(now.core).all(|node| play.workload.lacks(node).is_none())
    }

    fn waits_for(&self, _now: &Recovering<'_, Nodes>, node: NodeId) -> String {
        self.play.borrow().workload.lacks(node).unwrap_or_else(|| "nothing".to_owned())
    }

    fn direct(&self, now: &Recovering<'_, Nodes>, enabled: &Enabled) -> Option<Direction> {
        let mut director = self.director.borrow_mut();
        Some(director.as_mut()?.next(&mut self.play.borrow_mut(), now, enabled))
    }
}
