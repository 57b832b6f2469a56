//! Random behaviors. Each depends only on the seed and its number, so any worker may draw it.

use super::behavior::unnamed;
use super::expand::{Expander, Expansion, Fault, Sink, Status, Successor};
use super::pool::{Pool, with_pool};
use super::results::{Broken, Counterexample, Explored, Limits, Watch};
use super::storage::Live;
use crate::error::{ErrorKind, Fallible};
use crate::eval::{Cover, Machine};
use crate::labels::Labels;
use crate::runtime::{Progress, Simulation};
use crate::spec::Spec;
use crate::temporal::Liveness;
use crate::value::State;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// If there are more states than this, only a sample is kept.
const MAX_CHOICES: usize = 1 << 16;

/// All successors of one state, or all initial states.
#[derive(Default)]
struct Choices {
    /// The states within the constraints, and the faulty state if there is one. Each has its actions and its
    /// successor number.
    inside: Vec<(State, Labels, u32)>,
    count: u32,
    /// The fault of the last state received.
    fault: Option<Fault>,
}

impl Sink<State> for Choices {
    fn status(&mut self, digest: u128) -> Status {
        Status::Fresh(digest)
    }

    fn take(&mut self, successor: Successor<State>) -> bool {
        self.count += 1;
        self.fault = successor.of_state.or(successor.of_step).map(|fault| *fault);
        self.inside.extend(successor.state.map(|state| (state, successor.labels, self.count)));
        if self.inside.len() > MAX_CHOICES && self.fault.is_none() {
            // Reservoir sampling: each state is kept with the same probability.
            let place = xxh3_64_with_seed(&[], self.count.into()) % u64::from(self.count);
            self.inside.swap_remove((place as usize).min(MAX_CHOICES));
        }
        self.fault.is_some()
    }
}

impl Choices {
    /// Takes the fault, and appends its state to `trace`.
    fn failure(&mut self, trace: &mut Vec<(State, u32)>) -> Option<Fault> {
        let fault = self.fault.take()?;
        trace.extend(self.inside.pop().map(|(state, _, number)| (state, number)));
        Some(fault)
    }

    /// Draws a successor. Like TLC, this draws an action first, so that an action with many successors does
    /// not crowd out the others.
    fn draw(&self, rng: &Machine<'_>) -> Option<&(State, Labels, u32)> {
        let mut actions = Vec::new();
        for (_, labels, _) in &self.inside {
            actions.extend((!actions.contains(labels)).then_some(*labels));
        }
        let action = *actions.get(rng.draw(actions.len().max(1)))?;
        let steps: Vec<_> = self.inside.iter().filter(|(_, labels, _)| *labels == action).collect();
        Some(steps[rng.draw(steps.len())])
    }
}

/// The counts of one behavior.
struct Counts {
    states: u64,
    generated: u64,
    taken: Vec<u64>,
    has_failed: bool,
}

/// A behavior that has ended in a fault.
struct Failure {
    fault: Fault,
    /// Its states, each with its number among the successors of the one before.
    trace: Vec<(State, u32)>,
}

struct Simulator<'a> {
    spec: &'a Spec,
    expander: Expander<'a, Live>,
    initial: Choices,
    depth: u32,
    deadlock: bool,
}

fn expansion(behavior: u64, level: usize) -> Expansion {
    Expansion { level: level as u32, purpose: xxh3_64_with_seed(&behavior.to_le_bytes(), level as u64) }
}

impl<'a> Simulator<'a> {
    fn new(spec: &'a Spec, simulation: Simulation, limits: &Limits, cover: &'a Cover) -> Fallible<Self> {
        let mut expander = Expander::new(spec, cover, Liveness::default())?;
        let mut initial = Choices::default();
        expander.initial(&mut initial)?;
        if initial.inside.is_empty() && initial.fault.is_none() {
            return Err(
                ErrorKind::Evaluation.at(spec.behavior()?.0.span, "no state satisfies the initial predicate")
            );
        }
        Ok(Self { spec, expander, initial, depth: simulation.depth, deadlock: limits.deadlock })
    }

    fn walk(&mut self, behavior: u64) -> (Counts, Option<Failure>) {
        let rng = expansion(behavior, 0).machine(self.spec);
        let mut counts =
            Counts { states: 0, generated: 1, taken: vec![0; self.spec.labels().len()], has_failed: false };
        let mut trace = Vec::new();
        let mut next = self.initial.draw(&rng).cloned();
        while let Some((state, labels, successor)) = next.take() {
            labels.iter().for_each(|label| counts.taken[label] += 1);
            counts.states += 1;
            trace.push((state.clone(), successor));
            if trace.len() > self.depth as usize || self.spec.exits() {
                break;
            }
            let mut choices = Choices::default();
            let result = self.expander.expand(&state, expansion(behavior, trace.len()), &mut choices);
            counts.generated += u64::from(choices.count);
            let fault = match (result, choices.failure(&mut trace)) {
                (_, Some(fault)) => fault,
                (Err(problem), _) => Fault::Problem(problem),
                _ if choices.count == 0 && self.deadlock => Fault::Broken(Broken::Deadlock),
                _ => {
                    next = choices.draw(&rng).cloned();
                    continue;
                }
            };
            return (Counts { has_failed: true, ..counts }, Some(Failure { fault, trace }));
        }
        (counts, None)
    }

    fn counterexample(&self, behavior: u64, Failure { fault, trace }: Failure) -> Fallible<Counterexample> {
        let spec = self.spec;
        let broken = spec.broken(fault)?;
        spec.mute();
        let from =
            |level: usize| level.checked_sub(1).map(|place| (&trace[place].0, expansion(behavior, level)));
        let mut stages = Vec::new();
        for (level, (state, number)) in trace.iter().enumerate() {
            stages.push(if level == 0 {
                unnamed(state.clone())
            } else {
                spec.recompute_step(from(level), *number, Some(state))?
            });
        }
        Ok(spec.counterexample(broken, stages, None))
    }
}

/// The totals of the behaviors so far.
struct Totals<'a> {
    spec: &'a Spec,
    found: Explored,
    watch: Watch<'a>,
}

impl Totals<'_> {
    /// Returns whether to go on.
    fn add(&mut self, counts: &Counts) -> bool {
        let found = &mut self.found;
        found.initial += 1;
        found.states += counts.states;
        found.generated += counts.generated;
        found.depth = found.depth.max(counts.states);
        found.taken.iter_mut().zip(&counts.taken).for_each(|(sum, count)| *sum += count);
        found.exited = self.spec.exits();
        let Explored { states, initial, generated, depth, .. } = *found;
        let progress = Progress { states, initial, generated, depth, queue: 0 };
        self.spec.report(progress);
        !counts.has_failed && !found.exited && (self.watch)(&progress)
    }

    /// Distributes the behaviors to the workers. Returns the number of the first one that fails.
    fn coordinate(&mut self, pool: &mut Pool<u64, Counts>, behaviors: u64) -> Option<u64> {
        let mut unsent = 0..behaviors;
        for behavior in 0..behaviors {
            while pool.has_room()
                && let Some(next) = unsent.next()
            {
                pool.send(next);
            }
            let counts = pool.receive()?;
            if !self.add(&counts) {
                return counts.has_failed.then_some(behavior);
            }
        }
        None
    }
}

pub(super) fn run(
    spec: &Spec,
    simulation: Simulation,
    limits: &Limits,
    cover: &Cover,
    watch: Watch<'_>,
) -> Fallible<Explored> {
    let mut simulator = Simulator::new(spec, simulation, limits, cover)?;
    let found = Explored { taken: vec![0; spec.labels().len()], ..Explored::default() };
    let mut sum = Totals { spec, found, watch: &mut *watch };
    let mut failure = None;
    let mut trace = Vec::new();
    if let Some(fault) = simulator.initial.failure(&mut trace) {
        failure = Some((0, Failure { fault, trace }));
    } else if limits.workers > 1 {
        let mut failed = None;
        with_pool(
            spec,
            limits.workers,
            |spec, jobs| {
                let mut simulator = Simulator::new(spec, simulation, limits, cover)?;
                jobs.serve(|behavior| simulator.walk(behavior).0);
                Ok(())
            },
            |pool| failed = sum.coordinate(pool, simulation.behaviors),
        )?;
        let unsteady =
            || ErrorKind::Evaluation.at(spec.title, "a behavior has failed, but not when it was drawn again");
        if let Some(behavior) = failed {
            failure = Some((behavior, simulator.walk(behavior).1.ok_or_else(unsteady)?));
        }
    } else {
        for behavior in 0..simulation.behaviors {
            let (counts, failed) = simulator.walk(behavior);
            failure = failed.map(|failed| (behavior, failed));
            if !sum.add(&counts) {
                break;
            }
        }
    }
    let mut found = sum.found;
    found.complete = failure.is_none() && found.initial == simulation.behaviors;
    found.counterexample = match failure {
        Some((behavior, failure)) => Some(simulator.counterexample(behavior, failure)?),
        None if found.complete || found.exited => {
            spec.broken_postcondition()?.map(|broken| spec.counterexample(broken, Vec::new(), None))
        }
        None => None,
    };
    Ok(found)
}
