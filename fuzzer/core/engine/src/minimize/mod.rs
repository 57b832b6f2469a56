//! Minimizes a failing schedule: fewer choices, simpler choices, smaller settings, the same failure.
//!
//! After Zeller and Hildebrandt, "Simplifying and Isolating Violation-Inducing Input" (2002), section 3.2, with
//! the order of DEMi (Scott et al. 2016): the causal past first, then external choices, then deliveries. A local
//! search goes on where deleting is stuck. Each candidate is executed and counts only as a legal execution with the
//! same fingerprint; what is kept is what was executed.

mod brief;
mod delete;
mod item;
mod mutate;
mod nearby;
mod nodes;
mod order;
mod pins;
mod pull;
mod settings;
mod simpler;

pub(crate) use settings::minimize_with_settings;

use crate::capture::{Capture, has_processes};
use crate::execute::apart;
use crate::fingerprint::Fingerprint;
use item::{Candidate, Item, ItemRun, Pick, Repair, choices_of, unnamed};
use misrule_models::stable_hash;
use misrule_world::{Choice, Run, Violation, Watch};
use simpler::is_simpler;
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
    let watch = Watch { trace: has_processes(run), ..watch };
    let executor = Executor::Here(Wanted { seed, watch, fingerprint });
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

/// The failure that candidates must show, and how they are executed.
#[derive(Clone, Copy)]
pub(crate) struct Wanted {
    pub(crate) seed: u64,
    pub(crate) watch: Watch,
    pub(crate) fingerprint: Fingerprint,
}

/// What executes candidates.
enum Executor<'a> {
    /// The search's own world.
    Here(Wanted),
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
    /// The schedule that candidates are made from. It may be longer than the best one.
    current: Vec<Item>,
    /// The simplest schedule so far. It only changes to one that [`is_simpler`].
    best: Vec<Item>,
    /// The kinds of faults in the schedule that was found, as a bit set. The search adds no others.
    faults: u32,
    /// How many times less patience than usual the search nearby has.
    haste: u64,
    /// Whether the draws of `current` are [pinned](pins).
    is_pinned: bool,
    /// Hashes of the candidates that did not help. Passes overlap, and would try many again.
    tried: BTreeSet<u64>,
    items: ItemRun,
    /// The violation of the last candidate.
    violation: Option<Violation>,
    /// That of the best one, and its steps, if they are traced.
    captured: Option<(Violation, Capture)>,
}

impl<'a> Search<'a> {
    fn new(
        run: &'a mut dyn Run,
        executor: Executor<'a>,
        choices: &[Choice],
        budget: Budget,
        goes_on: &'a mut GoesOn<'a>,
    ) -> Self {
        let (steps, executions, tried, items, violation, captured) = Default::default();
        Self {
            run,
            executor,
            budget,
            goes_on,
            stopped: false,
            steps,
            executions,
            current: unnamed(choices),
            best: unnamed(choices),
            faults: item::faults(choices.iter().copied()),
            haste: 1,
            is_pinned: false,
            tried,
            items,
            violation,
            captured,
        }
    }

    fn minimize(&mut self) -> Option<Minimized> {
        if !self.fails(&Candidate::of(&self.current.clone(), Repair::InFront, usize::MAX)) {
            return None;
        }
        self.begin();
        let minimal = if let Executor::Elsewhere(_) = self.executor {
            self.reduce_briefly()
        } else if self.captured.is_some() {
            self.reduce_processes()
        } else {
            self.reduce_fully()
        };
        let (choices, captured) = (choices_of(&self.best), self.captured.take());
        Some(Minimized { choices, executions: self.executions, minimal, captured })
    }

    /// Returns whether no single choice can go at the end.
    fn reduce_fully(&mut self) -> bool {
        self.widen_core();
        if self.draws_often() {
            self.reduce_pinned();
        }
        self.reduce_coarsely();
        self.reduce();
        self.search_nearby();
        self.delete_singly()
    }

    /// Lets a new search work on another run. Its executions count as those of this one, whose best schedule stays on show.
    fn beside<R>(&mut self, run: &mut dyn Run, wanted: Wanted, work: impl FnOnce(&mut Search<'_>) -> R) -> R {
        let mut goes_on = |attempts: &Attempts<'_>| {
            (self.goes_on)(&Attempts { executions: self.executions + attempts.executions, best: &self.best })
        };
        let budget = Budget {
            stop_after_steps: self.budget.stop_after_steps.saturating_sub(self.steps),
            stop_after_executions: self.budget.stop_after_executions.saturating_sub(self.executions),
        };
        let other = Search::new(run, Executor::Here(wanted), &[], budget, &mut goes_on);
        let mut other = Search { faults: self.faults, stopped: self.stopped, ..other };
        let result = work(&mut other);
        let Search { steps, executions, stopped, .. } = other;
        (self.steps, self.executions, self.stopped) =
            (self.steps + steps, self.executions + executions, stopped);
        result
    }

    /// Starts from the last candidate.
    fn begin(&mut self) {
        self.accept();
        self.best.clone_from(&self.current);
    }

    /// Goes on from the last candidate.
    fn accept(&mut self) {
        self.current.clone_from(&self.items.executed);
        self.captured = self.violation.take().zip(self.items.capturing.capture(self.run));
        if is_simpler(&self.current, &self.best) {
            self.best.clone_from(&self.current);
        }
    }

    fn exhausted(&self) -> bool {
        self.stopped
            || self.steps >= self.budget.stop_after_steps
            || self.executions >= self.budget.stop_after_executions
    }

    fn choices(&self) -> Vec<Choice> {
        choices_of(&self.current)
    }

    fn fails(&mut self, candidate: &Candidate<'_>) -> bool {
        self.fails_with(candidate, &mut |_| None)
    }

    /// Whether a candidate fails in the wanted way. `pick` fills its gaps.
    fn fails_with(&mut self, candidate: &Candidate<'_>, pick: &mut Pick<'_>) -> bool {
        let fails = match &mut self.executor {
            Executor::Here(wanted) => {
                self.violation = apart(self.run, |run| self.items.execute(run, *wanted, candidate, pick));
                self.violation
                    .as_ref()
                    .is_some_and(|violation| Fingerprint::of(violation) == wanted.fingerprint)
            }
            Executor::Elsewhere(attempt) => {
                let executed = attempt(&choices_of(candidate.items));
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

    /// Whether each candidate starts processes, and may not do the same twice.
    fn is_slow(&self) -> bool {
        !matches!(self.executor, Executor::Here(wanted) if !wanted.watch.trace)
    }

    /// Executes a candidate with each repair that makes a difference. Keeps what was executed if that fails the same way
    /// and `better` says so.
    fn attempt(&mut self, items: &[Item], better: fn(&[Item], &[Item]) -> bool) -> bool {
        let is_slow = self.is_slow();
        let key = stable_hash(&(choices_of(items), self.is_pinned));
        if !is_slow && self.tried.contains(&key) {
            return false;
        }
        let limit = if is_slow { usize::MAX } else { self.current.len() };
        let (mut repair, mut has_failed) = (Some(Repair::InFront), false);
        while let Some(now) = repair {
            if self.fails(&Candidate::of(items, now, limit)) {
                if better(&self.items.executed, &self.current) {
                    self.accept();
                    return true;
                }
                has_failed = true;
            }
            repair = self.items.next_repair(now).filter(|_| !is_slow && !self.exhausted());
            // Steps that a repair adds have no pins.
            repair = repair.filter(|next| *next != Repair::Pull || !self.is_pinned);
        }
        if !has_failed {
            self.tried.insert(key);
        }
        false
    }
}
