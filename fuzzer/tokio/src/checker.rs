//! The checker of every service.

use crate::nodes::ServiceNodes;
use crate::system::Cluster;
use crate::view::{Failure, View};
use misrule_history::specifications::Cell as Specification;
use misrule_models::{Key, stable_hash};
use misrule_world::histories::Linearizable;
use misrule_world::observe::error_of;
use misrule_world::{
    Checker, Choice, Duty, NodeId, Recovering, Recovers, Recovery, Report, Seen, ServiceCounts, Tally,
    Violation,
};
use std::cell::{Cell, RefCell};
use std::fmt::Debug;
use std::rc::Rc;

/// Checks that the service keeps running, that its clients' history is linearizable, and that clients get
/// answers once faults stop.
pub(crate) struct ServiceChecker {
    clients: Option<Linearizable<Specification>>,
    policy: Recovery,
    /// The operation `get`, if the liveness phase reads each key.
    final_read: Option<u8>,
    /// The position of the lens over the nodes' reported values, if it is used.
    lens: Option<u8>,
    /// Shared with the cluster: the nodes that take part in the liveness phase, once it has begun.
    recovers: Rc<Cell<Option<u32>>>,
    counts: Rc<RefCell<ServiceCounts>>,
}

impl ServiceChecker {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let clients = cluster.parts.clients.as_ref();
        Self {
            clients: clients
                .filter(|clients| clients.are_keyed)
                .map(|_| Linearizable::new(&cluster.vocabulary, Specification::key_value())),
            policy: Recovery {
                may_stay_down: cluster.parts.may_stay_down,
                needed: cluster.hosts.nodes as u32,
                operation: clients.map(|clients| clients.probe),
                disk_bytes_max: cluster.parts.disk_growth_max.unwrap_or(u64::MAX),
                timers: vec![1],
                rounds_max: 4_000,
                steps_max: 200_000,
                ..Recovery::default()
            },
            final_read: clients
                .filter(|clients| clients.are_keyed)
                .and_then(|_| {
                    cluster.vocabulary.operations.iter().position(|operation| operation.name == "get")
                })
                .map(|at| at as u8),
            lens: cluster.lens,
            recovers: Rc::clone(&cluster.recovers),
            counts: Rc::clone(&cluster.counts),
        }
    }

    fn add_key<V: Debug + Default + 'static>(&self, seen: &Seen<'_, ServiceNodes<V>>, report: &mut Report) {
        if let Some(lens) = self.lens.filter(|_| seen.watch.keys) {
            let reported: Vec<_> = seen.views.iter().map(|view| &view.status.reported).collect();
            report.keys.push(Key { lens, facet: 0, code: stable_hash(&reported) });
        }
    }
}

fn violation(node: NodeId, view: &View) -> Option<Violation> {
    match view.failure.as_ref()? {
        Failure::Panicked(place, message) => Some(Violation {
            checker: "panic",
            property: "no-panic".to_owned(),
            message: format!("n{} panicked at {place}: {message}", node + 1),
            detail: place.clone(),
        }),
        Failure::Unsupported(text) => Some(misrule_world::unsupported(format!("n{} calls {text}", node + 1))),
        Failure::Broken(broken) => Some(Violation {
            detail: broken.detail.clone(),
            ..Violation::new("service", broken.property, broken.text.clone())
        }),
        Failure::Ended(error) => {
            let text = format!("the service on n{} ended with an error: {error}", node + 1);
            Some(Violation::new("service", "service-runs", text))
        }
    }
}

/// Records a node's failure. An unsupported call replaces an earlier violation, such as a wrong answer, which
/// it may have caused.
fn add(failed: Option<Violation>, report: &mut Report) {
    if report.violation.is_none() || failed.as_ref().and_then(error_of).is_some() {
        report.violation = failed;
    }
}

impl<V: Debug + Default + 'static> Checker<ServiceNodes<V>> for ServiceChecker {
    fn reset(&mut self, seen: &Seen<'_, ServiceNodes<V>>, report: &mut Report) {
        self.add_key(seen, report);
        self.recovers.set(None);
        if let Some(clients) = &mut self.clients {
            clients.reset();
        }
        let failed = (0..).zip(seen.views).find_map(|(node, view)| violation(node, &view.status));
        add(failed, report);
    }

    fn after(&mut self, seen: &Seen<'_, ServiceNodes<V>>, report: &mut Report) {
        self.add_key(seen, report);
        if let Choice::Recover { core } = seen.choice {
            self.recovers.set(Some(core));
        }
        if let Some(clients) = &mut self.clients {
            clients.after(seen.clients, report);
        }
        let node = seen.node.filter(|node| seen.up >> node & 1 == 1);
        let failed = node.and_then(|node| violation(node, &seen.views[usize::from(node)].status));
        add(failed, report);
    }

    fn recovers(&self) -> Option<&dyn Recovers<ServiceNodes<V>>> {
        if self.policy.operation.is_some() { Some(self) } else { None }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let undecided = self.clients.iter().map(Linearizable::undecided).collect();
        Tally { undecided, service: self.counts.borrow().clone(), ..Tally::default() }
    }
}

impl<V: Debug + Default + 'static> Recovers<ServiceNodes<V>> for ServiceChecker {
    fn policy(&self) -> Recovery {
        self.policy.clone()
    }

    fn progressed(&self, now: &Recovering<'_, ServiceNodes<V>>) -> bool {
        now.core_views().any(|view| view.status.recovered > 0)
    }

    fn waits_for(&self, now: &Recovering<'_, ServiceNodes<V>>, node: NodeId) -> String {
        let has_ended = now.views[usize::from(node)].status.has_ended;
        if has_ended { "a start: its service has ended".to_owned() } else { now.system.cluster.waits(node) }
    }

    /// A tick advances the clock in proportion to the rounds that it took.
    fn keeps_pace(&self) -> bool {
        true
    }

    fn final_read(&self) -> Option<u8> {
        self.final_read
    }

    /// A client that got an error has finished, though it has no answer. The error may be a failed
    /// comparison.
    fn duty(&self, now: &Recovering<'_, ServiceNodes<V>>, _: u8, node: NodeId) -> Duty {
        if now.system.cluster.has_erred(node) { Duty::Erred } else { Duty::Usual }
    }

    fn stopped(&self, now: &Recovering<'_, ServiceNodes<V>>, node: NodeId) -> bool {
        now.views[usize::from(node)].status.has_ended
    }
}
