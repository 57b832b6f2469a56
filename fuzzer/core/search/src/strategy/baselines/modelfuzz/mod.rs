//! `modelfuzz` and `modelfuzz-as-published`: Algorithm 1 with its own schedules, mutators and parameters.
//!
//! After Gulcan, Ozkan, Majumdar, Nagendra 2025, "Model-guided Fuzzing of Distributed Systems", section 3 and
//! Algorithm 1, with the parameters of its benchmark of Redis: a queue of schedules, first in first out; each
//! schedule that met new states of the model leaves three mutants for each; every 200 executions the queue is
//! replaced by 20 random schedules.
//!
//! The published code has defects. `modelfuzz-as-published` keeps the first two, and `modelfuzz` none:
//!
//! - It replays all requests at the first step, before any node can serve them. The population counts as
//!   replayed too, so only schedules drawn for an empty queue keep the timing of their requests.
//! - Its exchange of deliveries has no effect, and a mutator that cannot work voids the mutant.
//! - Restarts without the disk, events that the model's mapping loses, and the key that a trailing stutter
//!   hides belong to the world, the mapping and the lens, which are ours.

mod schedule;

use super::NewKeys;
use crate::archive::Archive;
use crate::strategy::random::Random;
use crate::strategy::{Plan, Strategy};
use misrule_engine::Execution;
use misrule_world::{
    Choice, ChoiceKind, Enabled, FaultProfile, Keep, Key, NodeId, Rng, Run, TIMERS_MAX, mix,
};
use schedule::{HORIZON, Schedule};
use std::collections::VecDeque;
use std::ops::ControlFlow;

/// Mutants for each new state.
const MUTANTS: u32 = 3;
/// Random schedules in each new population.
const POPULATION: u32 = 20;
/// Executions between two populations.
const PERIOD: u64 = 200;
/// The longest queue. More entries would never run, because the queue is emptied every [`PERIOD`].
const QUEUE_MAX: usize = PERIOD as usize;
/// Steps from when a timer is set until it fires: at least this many, and less than twice as many. The
/// published cluster ticks three times a step and times out after 20 ticks.
const TIMEOUT_STEPS: u64 = 4;

/// A schedule in the queue. It is drawn only when it runs.
#[derive(Clone, Copy, Debug)]
enum Entry {
    /// A random schedule, of the population or for an empty queue.
    Random { seed: u64, replayed: bool },
    /// A mutant of a parent.
    Mutant { parent: usize, seed: u64 },
}

/// A pending action of the current step.
#[derive(Clone, Copy, Debug)]
enum Todo {
    Crash(NodeId),
    Restart(NodeId),
    Deliver(NodeId, NodeId),
    Request(u64),
    Tick(NodeId),
    Local(NodeId),
}

/// Algorithm 1.
pub(crate) struct ModelFuzz {
    /// Draws requests.
    random: Random,
    as_published: bool,
    faults: FaultProfile,
    steps_max: u32,
    executions: u64,
    queue: VecDeque<Entry>,
    /// Schedules that have mutants in the queue. Only the first `used` count; the others keep their buffers.
    parents: Vec<Schedule>,
    used: usize,
    /// The planned entry, until the first pick.
    entry: Option<Entry>,
    schedule: Schedule,
    /// Steps with new keys.
    steps_with_new_keys: u32,
    new_keys: NewKeys,
    step: u32,
    todo: VecDeque<Todo>,
    /// For each timer of each node, the step at which it fires; 0 if it is not set.
    due: Vec<u32>,
}

impl ModelFuzz {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32, as_published: bool) -> Self {
        Self {
            random: Random::new(faults, steps_max),
            as_published,
            faults,
            steps_max,
            executions: 0,
            queue: VecDeque::with_capacity(QUEUE_MAX),
            parents: Vec::new(),
            used: 0,
            entry: None,
            schedule: Schedule::default(),
            steps_with_new_keys: 0,
            new_keys: NewKeys::default(),
            step: 0,
            todo: VecDeque::new(),
            due: Vec::new(),
        }
    }

    /// Makes the schedule of the entry, now that the number of nodes is known.
    fn begin(&mut self, entry: Entry, enabled: &Enabled) {
        let replayed = match entry {
            Entry::Random { seed, replayed } => {
                self.schedule.draw(enabled.nodes, self.faults.draws(ChoiceKind::Crash), &mut Rng::new(seed));
                replayed
            }
            Entry::Mutant { parent, seed } => {
                self.schedule.copy(&self.parents[parent]);
                let mut rng = Rng::new(seed);
                if !self.schedule.mutate(self.as_published, &mut rng) {
                    // The mutant is void, so run a random schedule instead.
                    self.schedule.draw(enabled.nodes, self.faults.draws(ChoiceKind::Crash), &mut rng);
                }
                true
            }
        };
        if replayed && self.as_published {
            self.schedule.forget_steps_of_requests();
        }
        self.todo.clear();
        self.due.clear();
        self.due.resize(usize::from(enabled.nodes) * TIMERS_MAX, 0);
        self.step = 0;
    }

    /// Queues the actions of the current step, in the published order.
    fn fill(&mut self, enabled: &Enabled) {
        let now = self.step;
        let at = |(step, node): &(u32, NodeId)| (*step == now).then_some(*node);
        self.todo.extend(self.schedule.crashes.iter().filter_map(at).map(Todo::Crash));
        self.todo.extend(self.schedule.restarts.iter().filter_map(at).map(Todo::Restart));
        let Some(delivery) = self.schedule.deliveries.get(now as usize) else { return };
        self.todo.extend((0..delivery.messages).map(|_| Todo::Deliver(delivery.from, delivery.to)));
        let requests = self.schedule.requests.iter().filter(|(step, _)| *step == now);
        self.todo.extend(requests.map(|(_, seed)| Todo::Request(*seed)));
        for node in 0..enabled.nodes {
            self.todo.extend([Todo::Tick(node), Todo::Local(node)]);
        }
    }

    /// The choice of an item, if it applies now.
    fn choice(&mut self, todo: Todo, enabled: &Enabled) -> Option<Choice> {
        match todo {
            Todo::Crash(node) => enabled.may_crash(node).then_some(Choice::Crash { node, keep: Keep::NONE }),
            Todo::Restart(node) => (!enabled.is_up(node)).then_some(Choice::Restart { node }),
            Todo::Deliver(from, to) => {
                let waits = enabled.deliverable[enabled.link(from, to)] > 0;
                enabled.links.message(from, to, 0).filter(|_| waits).map(Choice::Deliver)
            }
            Todo::Request(seed) => self.random.of_kind(ChoiceKind::Request, enabled, &mut Rng::new(seed)),
            Todo::Tick(node) => self.tick(node, enabled),
            Todo::Local(node) => {
                let locals = u64::from(enabled.locals[usize::from(node)]);
                let step = misrule_world::nth_bit(locals, self.step % locals.count_ones().max(1))?;
                Some(Choice::Local { node, step })
            }
        }
    }

    /// A timer of the node that is due, if there is one.
    fn tick(&mut self, node: NodeId, enabled: &Enabled) -> Option<Choice> {
        let set = enabled.timers[usize::from(node)];
        let mut fires = None;
        for timer in 0..TIMERS_MAX as u8 {
            let place = usize::from(node) * TIMERS_MAX + usize::from(timer);
            let due = &mut self.due[place];
            if set & (1 << timer) == 0 {
                *due = 0;
            } else if *due == 0 {
                let spread = mix(self.schedule.timeouts ^ ((place as u64) << 32) ^ u64::from(self.step));
                *due = self.step + (TIMEOUT_STEPS + spread % TIMEOUT_STEPS) as u32;
            } else if self.step >= *due && fires.is_none() {
                *due = 0;
                fires = Some(Choice::Timer { node, timer });
            }
        }
        fires
    }
}

impl Strategy for ModelFuzz {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        // So that requests are drawn as in a fresh execution.
        self.random.plan(archive, rng);
        if self.executions.is_multiple_of(PERIOD) {
            self.queue.clear();
            self.used = 0;
            let population = (0..POPULATION).map(|_| Entry::Random { seed: rng.next(), replayed: true });
            self.queue.extend(population);
        }
        self.executions += 1;
        let unplanned = Entry::Random { seed: rng.next(), replayed: false };
        self.entry = Some(self.queue.pop_front().unwrap_or(unplanned));
        self.steps_with_new_keys = 0;
        self.new_keys.0.clear();
        Plan::fresh(self.steps_max, 0)
    }

    fn on_keys(&mut self, keys: &[Key], archive: &Archive) {
        self.steps_with_new_keys += u32::from(self.new_keys.on_keys(keys, archive));
    }

    fn pick(&mut self, run: &dyn Run, _rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        if let Some(entry) = self.entry.take() {
            self.begin(entry, enabled);
            self.fill(enabled);
        }
        loop {
            while let Some(todo) = self.todo.pop_front() {
                if let Some(choice) = self.choice(todo, enabled)
                    && self.faults.draws(choice.kind())
                {
                    return Some(choice);
                }
            }
            self.step += 1;
            if self.step >= HORIZON {
                return None;
            }
            self.fill(enabled);
        }
    }

    fn learn(&mut self, _plan: &Plan, _run: &Execution) -> ControlFlow<()> {
        assert!(self.queue.len() <= QUEUE_MAX, "the queue is bounded");
        let room = QUEUE_MAX - self.queue.len();
        let mutants = ((self.steps_with_new_keys * MUTANTS) as usize).min(room);
        if mutants > 0 {
            if self.used == self.parents.len() {
                self.parents.push(Schedule::default());
            }
            self.parents[self.used].copy(&self.schedule);
            let seed = mix(self.executions ^ self.schedule.timeouts);
            let mutant = |n| Entry::Mutant { parent: self.used, seed: mix(seed ^ n as u64) };
            self.queue.extend((0..mutants).map(mutant));
            self.used += 1;
        }
        ControlFlow::Continue(())
    }
}
