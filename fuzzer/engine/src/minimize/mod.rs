//! Minimizes a failing schedule: fewer choices, simpler choices, the same failure.
//!
//! After Zeller and Hildebrandt, "Simplifying and Isolating Violation-Inducing Input" (2002), section 3.2, with
//! the order of DEMi (Scott et al. 2016): the causal past first, then external choices, then deliveries. Each
//! candidate is executed and counts only as a legal execution with the same fingerprint; what is kept is what
//! was executed.

mod brief;
mod item;
mod simpler;

use crate::capture::{Capture, has_processes};
use crate::draw::Drawer;
use crate::execute::apart;
use crate::fingerprint::Fingerprint;
use item::{Item, ItemRun, Substitute, cone, unnamed};
use misrule_world::{Choice, ChoiceKind, FaultProfile, NodeId, Rng, Role, Run, Violation, Watch, whole_core};
use simpler::{FIRST, is_simpler, renamed, simpler};
use std::collections::BTreeSet;

/// How much work a minimization may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Stop after this many executed steps in all.
    pub stop_after_steps: u64,
    /// Stop after this many executions.
    pub stop_after_executions: u64,
}

impl Budget {
    /// Nothing is minimized: a failure stays as it was found.
    pub const NONE: Self = Self { stop_after_steps: 0, stop_after_executions: 0 };
}

impl Default for Budget {
    /// 50 million steps or 500,000 executions: some seconds on most targets.
    fn default() -> Self {
        Self { stop_after_steps: 50_000_000, stop_after_executions: 500_000 }
    }
}

/// How far a minimization is, after each execution.
pub struct Attempts<'a> {
    /// Executions so far.
    pub executions: u64,
    best: &'a [Item],
}

impl Attempts<'_> {
    /// The length of the best schedule so far.
    pub fn steps(&self) -> usize {
        self.best.len()
    }

    /// The best schedule so far.
    pub fn choices(&self) -> Vec<Choice> {
        self.best.iter().map(|item| item.choice).collect()
    }
}

/// Is told of each execution of a minimization; returns whether it may go on. The engine has no clock: limits of time
/// are here.
pub type GoesOn<'a> = dyn FnMut(&Attempts<'_>) -> bool + 'a;

/// A minimized schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Minimized {
    /// The choices: executed without a skip, the last one fails.
    pub choices: Vec<Choice>,
    /// Executions that it took.
    pub executions: u64,
    /// Whether no single choice can be left out any more. False when the budget ran out first, or it was stopped.
    pub minimal: bool,
    /// How they failed and what they did, where nodes are processes.
    pub captured: Option<(Violation, Capture)>,
}

/// Minimizes `choices`, which fail with `fingerprint` on `run`, or returns `None` when they do not.
pub fn minimize(
    run: &mut dyn Run,
    seed: u64,
    watch: Watch,
    choices: &[Choice],
    fingerprint: Fingerprint,
    budget: Budget,
    goes_on: &mut GoesOn<'_>,
) -> Option<Minimized> {
    let faulty = choices.iter().any(|choice| choice.kind().is_fault());
    let faults = if faulty { FaultProfile::Default } else { FaultProfile::None };
    let watch = Watch { trace: has_processes(run), ..watch };
    let executor = Executor::Here { seed, watch, fingerprint, faults };
    Search::new(run, executor, choices, budget, goes_on).minimize()
}

/// Executes choices and repairs those that do not fit. Returns what was executed, if that fails in the wanted way.
pub type Attempt<'a> = dyn FnMut(&[Choice]) -> Option<Vec<Choice>> + 'a;

/// Like [`minimize`], for a failure that cannot be executed here because it ends the process. `run` only tells nodes and
/// operations.
pub fn minimize_with(
    run: &mut dyn Run,
    choices: &[Choice],
    attempt: &mut Attempt<'_>,
    budget: Budget,
    goes_on: &mut GoesOn<'_>,
) -> Option<Minimized> {
    Search::new(run, Executor::Elsewhere(attempt), choices, budget, goes_on).minimize()
}

/// Chunks of up to this many choices are tried in every size.
const SMALL_CHUNK: usize = 6;

/// In the first rounds a chunk is at least this part of the schedule; later rounds go as much finer.
const GRAIN: usize = 16;

/// The search nearby ends after this many steps for each choice beyond [`SHORT`], when none of them helped.
const WALK_STEPS: u64 = 1_000_000;

/// Lengths of walks that start afresh: no length fits all targets.
const WALK_LENGTHS: [usize; 3] = [100, 200, 400];

/// A schedule of this many choices is short enough not to be searched for a shorter one.
const SHORT: usize = 32;

/// What executes candidates.
enum Executor<'a> {
    /// The search's own world. Its walks draw `faults`: none if the schedule that was found had none.
    Here {
        seed: u64,
        watch: Watch,
        fingerprint: Fingerprint,
        faults: FaultProfile,
    },
    Elsewhere(&'a mut Attempt<'a>),
}

struct Search<'a> {
    run: &'a mut dyn Run,
    executor: Executor<'a>,
    budget: Budget,
    goes_on: &'a mut GoesOn<'a>,
    stopped: bool,
    steps: u64,
    executions: u64,
    best: Vec<Item>,
    items: ItemRun,
    /// The violation of the last candidate.
    violation: Option<Violation>,
    /// That of the best one, and its steps, if they are traced.
    captured: Option<(Violation, Capture)>,
}

/// Choices that come from outside the protocol; deliveries and timers follow from them.
fn is_external(choice: Choice) -> bool {
    choice.kind().row().role != Role::Protocol
}

impl<'a> Search<'a> {
    fn new(
        run: &'a mut dyn Run,
        executor: Executor<'a>,
        choices: &[Choice],
        budget: Budget,
        goes_on: &'a mut GoesOn<'a>,
    ) -> Self {
        let (best, items) = (unnamed(choices), ItemRun::default());
        let (steps, executions, violation, captured) = Default::default();
        Self {
            run,
            executor,
            budget,
            goes_on,
            stopped: false,
            steps,
            executions,
            best,
            items,
            violation,
            captured,
        }
    }

    fn minimize(mut self) -> Option<Minimized> {
        if !self.fails(&self.best.clone(), Substitute::InFront) {
            return None;
        }
        self.accept();
        let minimal = if let Executor::Elsewhere(_) = self.executor {
            self.reduce_briefly()
        } else if self.captured.is_some() {
            self.reduce_processes()
        } else {
            self.widen_core();
            self.reduce();
            self.search_nearby();
            self.delete_singly()
        };
        Some(Minimized {
            choices: self.choices(),
            executions: self.executions,
            minimal,
            captured: self.captured,
        })
    }

    /// Makes the last candidate the best one.
    fn accept(&mut self) {
        self.best.clone_from(&self.items.executed);
        self.captured = self.violation.take().zip(self.items.capturing.capture(self.run));
    }

    fn exhausted(&self) -> bool {
        self.stopped
            || self.steps >= self.budget.stop_after_steps
            || self.executions >= self.budget.stop_after_executions
    }

    fn choices(&self) -> Vec<Choice> {
        self.best.iter().map(|item| item.choice).collect()
    }

    fn fails(&mut self, items: &[Item], substitute: Substitute) -> bool {
        let fails = match &mut self.executor {
            // A second way to make up for a message that is gone is not worth starting processes.
            Executor::Here { watch, .. } if watch.trace && substitute == Substitute::Similar => return false,
            Executor::Here { seed, watch, fingerprint, .. } => {
                self.violation =
                    apart(self.run, |run| self.items.execute(run, *seed, *watch, items, substitute));
                self.violation.as_ref().is_some_and(|violation| Fingerprint::of(violation) == *fingerprint)
            }
            // It has only one way to make up for a message that is gone.
            Executor::Elsewhere(_) if substitute == Substitute::Similar => return false,
            Executor::Elsewhere(attempt) => {
                let executed = attempt(&items.iter().map(|item| item.choice).collect::<Vec<_>>());
                self.items.executed = unnamed(executed.as_deref().unwrap_or_default());
                executed.is_some()
            }
        };
        self.spend(self.items.executed.len() as u64 + u64::from(self.items.recovering));
        fails
    }

    /// Counts an execution of this many steps, and asks whether to go on.
    fn spend(&mut self, steps: u64) {
        self.executions += 1;
        self.steps += steps + 1;
        let attempts = Attempts { executions: self.executions, best: &self.best };
        self.stopped |= !(self.goes_on)(&attempts);
    }

    /// Executes a candidate, with two paths to make up for messages that are gone, and keeps what was
    /// executed when it fails the same way and `better` says so.
    fn attempt(&mut self, candidate: &[Item], better: fn(&[Item], &[Item]) -> bool) -> bool {
        for substitute in [Substitute::InFront, Substitute::Similar] {
            if self.fails(candidate, substitute) && better(&self.items.executed, &self.best) {
                self.accept();
                return true;
            }
        }
        false
    }

    /// Deletes and simplifies until nothing helps. Coarse first: while the schedule is long, candidates are
    /// expensive, and large chunks may still go.
    fn reduce(&mut self) {
        let mut grain = GRAIN;
        loop {
            let before = self.choices();
            let smallest = (before.len() / grain).max(1);
            self.keep_cone();
            self.drop_kinds();
            self.delete(is_external, smallest);
            self.keep_cone();
            self.delete(|_| true, smallest);
            self.delete_groups(smallest);
            if smallest == 1 {
                self.simplify();
            }
            if self.exhausted() || (smallest == 1 && self.choices() == before) {
                return;
            }
            if smallest > 1 && self.best.len() * 10 > before.len() * 9 {
                grain *= GRAIN;
            }
        }
    }

    /// Has all nodes come back in a recovery: a stall in spite of that says more than a short schedule does.
    fn widen_core(&mut self) {
        let mut candidate = self.best.clone();
        if let Some(Item { choice: Choice::Recover { core }, .. }) = candidate.last_mut() {
            *core = whole_core(self.run.enabled().nodes);
            self.attempt(&candidate, is_simpler);
        }
    }

    /// Keeps the causal past of the failing step, or that together with the past of another node's last step.
    fn keep_cone(&mut self) {
        let nodes = self.run.enabled().nodes;
        for also in std::iter::once(None).chain((0..nodes).map(Some)) {
            if self.exhausted() || self.attempt_cone(also) {
                return;
            }
        }
    }

    fn attempt_cone(&mut self, also: Option<NodeId>) -> bool {
        let kept = cone(&self.best, also);
        if kept.len() == self.best.len() {
            return false;
        }
        let candidate: Vec<Item> = kept.into_iter().map(|at| self.best[at]).collect();
        self.attempt(&candidate, shorter)
    }

    /// Leaves out every choice of one kind at once: cheap, and often right for faults that play no part.
    fn drop_kinds(&mut self) {
        for kind in ChoiceKind::all() {
            if self.exhausted() || !self.best.iter().any(|item| item.choice.kind() == kind) {
                continue;
            }
            let candidate: Vec<Item> =
                self.best.iter().filter(|item| item.choice.kind() != kind).copied().collect();
            self.attempt(&candidate, shorter);
        }
    }

    /// Deletes within each group of like choices: the timers of one node, the deliveries of one link. Targets
    /// count ticks, and what happens every fifth tick needs five deleted at once to stay in step.
    fn delete_groups(&mut self, smallest: usize) {
        let group = |choice: &Choice| (choice.kind(), choice.about());
        let groups: BTreeSet<_> = self.best.iter().map(|item| group(&item.choice)).collect();
        for wanted in groups {
            self.delete(|choice| group(&choice) == wanted, smallest);
        }
    }

    /// Deletes chunks of the choices that `among` selects, large ones first, down to `smallest`.
    fn delete(&mut self, among: impl Fn(Choice) -> bool, smallest: usize) {
        let mut chunk = self.selected(&among).max(1);
        while chunk >= smallest.max(1) {
            self.sweep(&among, chunk);
            // Halves, then every small size: see `delete_groups`.
            chunk = if chunk > 2 * SMALL_CHUNK { chunk / 2 } else { (chunk - 1).min(SMALL_CHUNK) };
        }
    }

    /// Tries once to delete each chunk of this size.
    fn sweep(&mut self, among: &impl Fn(Choice) -> bool, chunk: usize) {
        // A chunk that went is followed by its neighbor at the same place.
        let mut passed = 0;
        while passed < self.selected(among) && !self.exhausted() {
            if !self.attempt(&self.without(among, passed, chunk), shorter) {
                passed += chunk;
            }
        }
    }

    fn selected(&self, among: &impl Fn(Choice) -> bool) -> usize {
        self.best.iter().filter(|item| among(item.choice)).count()
    }

    /// The best schedule without `chunk` of the choices that `among` selects, from the `from`-th on.
    fn without(&self, among: &impl Fn(Choice) -> bool, from: usize, chunk: usize) -> Vec<Item> {
        let mut at = 0;
        let mut kept = Vec::with_capacity(self.best.len());
        for item in &self.best {
            let selected = among(item.choice);
            if !selected || at < from || at >= from + chunk {
                kept.push(*item);
            }
            at += usize::from(selected);
        }
        kept
    }

    /// Deleting is greedy and gets stuck. Moving choices about and walking from some step on sometimes help; then
    /// deleting goes on from there. Schedules that a person can take in are left as they are.
    fn search_nearby(&mut self) {
        let Executor::Here { fingerprint, faults, .. } = self.executor else { return };
        let mut rng = Rng::new(fingerprint.0);
        let mut drawer = Drawer::new(faults);
        let mut spent = self.steps;
        while self.steps - spent < WALK_STEPS * self.best.len().saturating_sub(SHORT) as u64
            && !self.exhausted()
        {
            let before = self.best.len();
            if rng.chance(1, 2) {
                self.shake(&mut rng);
            } else {
                self.walk(&mut drawer, &mut rng);
            }
            if self.best.len() < before {
                spent = self.steps;
            }
        }
    }

    /// Moves up to two choices elsewhere and leaves out up to three. What fails the same way and is no longer is the
    /// new best, so that one move may prepare the next.
    fn shake(&mut self, rng: &mut Rng) {
        let mut candidate = self.best.clone();
        let (moves, deletions) = (rng.below(3), rng.below(4));
        for _ in 0..deletions.min(candidate.len() as u32 - 1) {
            candidate.remove(rng.below(candidate.len() as u32) as usize);
        }
        for _ in 0..moves {
            let item = candidate.remove(rng.below(candidate.len() as u32) as usize);
            candidate.insert(rng.below(candidate.len() as u32 + 1) as usize, item);
        }
        if self.fails(&candidate, Substitute::InFront) && self.items.executed.len() <= self.best.len() {
            let shorter = self.items.executed.len() < self.best.len();
            self.best.clone_from(&self.items.executed);
            if shorter {
                self.reduce();
            }
        }
    }

    /// Leaves the schedule at some step and goes on at random for less than what is left of it, or starts afresh and
    /// goes on for not long.
    fn walk(&mut self, drawer: &mut Drawer, rng: &mut Rng) {
        let Executor::Here { seed, watch, fingerprint, .. } = self.executor else { return };
        let afresh = rng.chance(1, 2);
        let cut = if afresh { 0 } else { rng.below(self.best.len() as u32) as usize };
        let afresh_room = WALK_LENGTHS[rng.below(WALK_LENGTHS.len() as u32) as usize];
        let room = if afresh { afresh_room } else { self.best.len() - 1 - cut };
        let prefix: Vec<Item> = self.best[..cut].to_vec();
        let (items, last) = (&mut self.items, self.best.last());
        let walked = apart(self.run, |run| {
            if items.execute(run, seed, watch, &prefix, Substitute::InFront).is_some() {
                return None;
            }
            drawer.reset(run.enabled(), rng);
            let violation = items.walk(run, room, |enabled| drawer.pick(enabled, rng));
            Some(match (violation, last) {
                (None, Some(Item { choice: Choice::Recover { core }, .. })) => items.recover(run, *core),
                (violation, _) => violation,
            })
        });
        let Some(violation) = walked else { return };
        self.spend(self.items.executed.len() as u64 + u64::from(self.items.recovering));
        if violation.is_some_and(|violation| Fingerprint::of(&violation) == fingerprint) {
            let before = std::mem::replace(&mut self.best, self.items.executed.clone());
            self.reduce();
            if self.best.len() >= before.len() {
                self.best = before;
            }
        }
    }

    /// Deletes single choices until none can be deleted; returns whether it got that far.
    fn delete_singly(&mut self) -> bool {
        let mut passed = 0;
        while passed < self.best.len() && !self.exhausted() {
            let shorter = self.attempt(&self.without(&|_| true, passed, 1), shorter);
            passed = if shorter { 0 } else { passed + 1 };
        }
        !self.exhausted()
    }

    /// Makes single choices simpler: smaller arguments, crashes that lose everything, the first message of a
    /// kind instead of a later one, a plain delivery instead of a loss or a duplicate, fewer clients.
    fn simplify(&mut self) {
        let renamed = renamed(&self.best, &self.run.enabled().operations);
        if renamed != self.best {
            self.attempt(&renamed, is_simpler);
        }
        let mut at = 0;
        while at < self.best.len() && !self.exhausted() {
            // As long as some form helps: each is simpler than the last.
            if !self.simplify_at(at) {
                at += 1;
            }
        }
    }

    /// Makes the choice at `at` simpler by one step, if that fails the same way.
    fn simplify_at(&mut self, at: usize) -> bool {
        simpler(&self.best, at, &self.run.enabled().operations).into_iter().any(|choice| {
            let mut candidate = self.best.clone();
            candidate[at].choice = choice;
            if choice.message().is_some_and(|id| id.count() == FIRST) {
                candidate[at].sent_at = None;
            }
            !self.exhausted() && self.attempt(&candidate, is_simpler)
        })
    }
}

fn shorter(candidate: &[Item], best: &[Item]) -> bool {
    candidate.len() < best.len()
}
