//! A service in its world, driven by hand.

use misrule_testing::open;
use misrule_tokio::{Ending, Node, Service};
use misrule_world::{Choice, Keep, Report, Run, Watch};
use std::sync::{Arc, Mutex};

pub(crate) const CLOCK: Choice = Choice::Timer { node: 0, timer: 0 };
pub(crate) const SYNC: Choice = Choice::Local { node: 0, step: 1 };

/// A service in its world.
pub(crate) struct World {
    pub(crate) run: Box<dyn Run>,
    pub(crate) report: Report,
}

pub(crate) fn start<F, M>(nodes: u8, main: F) -> World
where
    F: Fn(Node) -> M + Send + Sync + 'static,
    M: Future<Output: Ending> + 'static,
{
    World::of(Service::new("test", nodes, main), "")
}

/// What nodes have seen, for their test.
#[derive(Clone, Default)]
pub(crate) struct Seen(Arc<Mutex<Vec<String>>>);

impl Seen {
    pub(crate) fn add(&self, line: impl Into<String>) {
        self.0.lock().unwrap().push(line.into());
    }

    pub(crate) fn add_all(&self, lines: impl IntoIterator<Item = String>) {
        self.0.lock().unwrap().extend(lines);
    }

    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

/// A service that tells what it sees.
pub(crate) fn watched<F, M>(nodes: u8, main: F) -> (World, Seen)
where
    F: Fn(Node, Seen) -> M + Send + Sync + 'static,
    M: Future<Output: Ending> + 'static,
{
    watched_under("", nodes, main)
}

/// The same under a contract.
pub(crate) fn watched_under<F, M>(contract: &str, nodes: u8, main: F) -> (World, Seen)
where
    F: Fn(Node, Seen) -> M + Send + Sync + 'static,
    M: Future<Output: Ending> + 'static,
{
    let seen = Seen::default();
    let shared = seen.clone();
    (World::of(Service::new("test", nodes, move |node| main(node, shared.clone())), contract), seen)
}

impl World {
    pub(crate) fn of(service: Service, contract: &str) -> Self {
        let mut world = Self { run: open(&service.target(), &[], contract, &[]), report: Report::default() };
        world.reset(1);
        world
    }

    pub(crate) fn reset(&mut self, seed: u64) {
        self.run.reset(seed, Watch::default(), &mut self.report);
    }

    /// Runs the clock of a node in a step without disorder.
    pub(crate) fn tick(&mut self, node: u8) {
        self.step(Choice::Draw { node, name: 1, value: 0 });
        self.step(Choice::Timer { node, timer: 0 });
    }

    /// Executes a choice that must be possible.
    pub(crate) fn step(&mut self, choice: Choice) {
        self.run.step(choice, &mut self.report);
        assert_eq!(self.report.effect, misrule_world::Effect::Applied, "{choice:?}");
    }

    /// Delivers messages, and what was late, until there are none or the service has failed.
    pub(crate) fn deliver(&mut self) {
        self.run_all(0b01);
    }

    /// The same, and does all syncs.
    pub(crate) fn settle(&mut self) {
        self.run_all(0b11);
    }

    fn run_all(&mut self, steps: u32) {
        while self.report.violation.is_none() {
            let enabled = self.run.enabled();
            let pairs = (0..enabled.nodes).flat_map(|from| (0..enabled.nodes).map(move |to| (from, to)));
            let mut open = pairs.filter(|(from, to)| enabled.deliverable[enabled.link(*from, *to)] > 0);
            let message = open.next().and_then(|(from, to)| enabled.links.message(from, to, 0));
            let locals = (0..enabled.nodes).flat_map(|node| [0, 1].map(|step| (node, step)));
            let late = locals
                .into_iter()
                .find(|(node, step)| enabled.locals[usize::from(*node)] & steps & 1 << step != 0);
            match (message, late) {
                (Some(id), _) => self.step(Choice::Deliver(id)),
                (None, Some((node, step))) => self.step(Choice::Local { node, step }),
                (None, None) => break,
            }
        }
    }

    pub(crate) fn restart(&mut self, node: u8) {
        self.step(Choice::Crash { node, keep: Keep::NONE });
        self.step(Choice::Restart { node });
    }

    /// What the service panicked with, or its error.
    pub(crate) fn said(&self) -> &str {
        let message = self.report.violation.as_ref().map_or("nothing", |violation| &violation.message);
        message.rsplit(": ").next().unwrap_or_default()
    }
}
