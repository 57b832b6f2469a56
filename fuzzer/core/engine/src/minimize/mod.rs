//! Minimizes a failing schedule: fewer choices, simpler choices, smaller settings, the same failure.
//!
//! It follows Zeller and Hildebrandt, "Simplifying and Isolating Violation-Inducing Input" (2002), section
//! 3.2, in the order of DEMi (Scott et al. 2016): the causal past first, then external choices, then
//! deliveries. A local search takes over when deleting is stuck.
//!
//! Each candidate is executed, and counts only if it fails with the same fingerprint. The minimizer keeps the
//! choices that were executed, not those that it proposed, so its result replays without a skip.
//!
//! It terminates because the best schedule only gets simpler in a well-founded order ([`is_simpler`]), and
//! the local search ends after a number of steps without a gain.

mod attempt;
mod candidate;
mod cone;
mod confirm;
mod delete;
mod expand;
pub(crate) mod item;
mod local_search;
mod missing;
mod mutate;
mod nodes;
mod order;
mod paced;
mod pacer;
mod pins;
mod prefixes;
mod settings;
mod simpler;
mod slow_targets;
mod unroll;

pub(crate) use settings::{ShrunkSetup, minimize_with_settings};

use crate::capture::Capture;
use crate::fingerprint::Fingerprint;
use crate::haste::Haste;
use crate::replay::Trace;
use crate::{examination_of, tactics_of};
use candidate::ItemRun;
use confirm::Confirmed;
use item::{Item, choices_of, items_of};
use misrule_world::{Choice, Enabled, Run, Violation, Watch};
use prefixes::Prefixes;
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

/// The progress of a minimization, reported after each execution.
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
        choices_of(self.best)
    }
}

/// Called after each execution of a minimization; returns whether it may go on. Time limits belong here,
/// because the engine has no clock.
pub type ShouldContinue<'a> = dyn FnMut(&Attempts<'_>) -> bool + 'a;

/// A minimized schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Minimized {
    /// The choices: executed without a skip, the last one fails.
    pub choices: Vec<Choice>,
    /// Executions that it took.
    pub executions: u64,
    /// Whether the failure needs every choice. False if the budget ran out first, or the search was stopped.
    pub minimal: bool,
    /// The violation and the trace of these choices, if nodes are processes.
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
    should_continue: &mut ShouldContinue<'_>,
) -> Option<Minimized> {
    // A candidate that may never fail the same way again must be traced while it runs.
    let watch = Watch { trace: examination_of(run).captures_failures, ..watch };
    let executor = Executor::InProcess(Wanted { seed, watch, fingerprint, ends_like: None });
    let prefixes = tactics_of(run.enabled()).copier().map(Prefixes::new);
    let mut search = Minimizer::new(run, executor, choices, budget, should_continue);
    search.items.prefixes = prefixes;
    let haste = Haste::minimizing(fingerprint);
    let mut started = search.start();
    if let Some(haste) = haste.if_used() {
        match started.map(|()| search.minimize_hastily(haste, choices)) {
            Some(Ok(minimized)) => return Some(minimized),
            Some(Err(confirmed)) => started = search.start_over(&confirmed),
            None => started = search.start_over(choices),
        }
    }
    started?;
    let minimized = search.finish();
    if !search.items.prefixes.take().is_some_and(|prefixes| prefixes.was_used) {
        return Some(minimized);
    }
    // Snapshots are only a cache, so the result must fail from the start too.
    if search.fails_as_is(&items_of(&minimized.choices)) || search.items.was_cut_short() {
        return Some(minimized);
    }
    search.start_over(choices)?;
    Some(search.finish())
}

/// Deletes choices until that gets hard, and looks for no other way to the failure. Returns the rest, and the
/// steps that it took; or `None` if the choices do not fail.
pub(crate) fn shorten(
    run: &mut dyn Run,
    wanted: Wanted,
    choices: &[Choice],
    budget: Budget,
    should_continue: &mut ShouldContinue<'_>,
) -> Option<(Vec<Choice>, u64)> {
    let mut search = Minimizer::new(run, Executor::InProcess(wanted), choices, budget, should_continue);
    search.start()?;
    search.widen_core();
    if search.draws_often() {
        search.reduce_pinned();
    }
    search.reduce_coarsely();
    search.reduce();
    Some((choices_of(&search.best), search.steps))
}

/// Executes choices and repairs those that do not apply. Returns the executed choices if they reproduce the
/// failure.
pub type Attempt<'a> = dyn FnMut(&[Choice]) -> Option<Vec<Choice>> + 'a;

/// Like [`minimize`], for a failure that cannot be executed here because it ends the process. `run` only
/// supplies the nodes and operations.
pub fn minimize_with(
    run: &mut dyn Run,
    choices: &[Choice],
    attempt: &mut Attempt<'_>,
    budget: Budget,
    should_continue: &mut ShouldContinue<'_>,
) -> Option<Minimized> {
    Minimizer::new(run, Executor::External(attempt), choices, budget, should_continue).minimize()
}

/// The failure that candidates must show, and how they are executed.
#[derive(Clone, Copy)]
pub(crate) struct Wanted {
    pub(crate) seed: u64,
    pub(crate) watch: Watch,
    pub(crate) fingerprint: Fingerprint,
    /// If this is a delivery or a timer, candidates must fail in one of the same kind.
    pub(crate) ends_like: Option<Choice>,
}

impl Wanted {
    fn allows_end_of(&self, executed: &[Item]) -> bool {
        let last = executed.last().map(|item| item.choice);
        match self.ends_like {
            Some(Choice::Deliver(id)) => matches!(last, Some(Choice::Deliver(own)) if own.kind == id.kind),
            Some(Choice::Timer { timer, .. }) => {
                matches!(last, Some(Choice::Timer { timer: own, .. }) if own == timer)
            }
            _ => true,
        }
    }
}

/// Where candidates run.
enum Executor<'a> {
    /// The search's own world.
    InProcess(Wanted),
    /// The caller, in another process.
    External(&'a mut Attempt<'a>),
}

/// A minimization in progress. The passes of a target's [`Tactics`](crate::Tactics) propose candidates to it.
pub struct Minimizer<'a> {
    run: &'a mut dyn Run,
    executor: Executor<'a>,
    budget: Budget,
    should_continue: &'a mut ShouldContinue<'a>,
    stopped: bool,
    steps: u64,
    /// The steps of the outer search, if this one is [nested](Self::nested).
    steps_before: u64,
    executions: u64,
    /// The schedule that candidates are made from. It may be longer than the best one.
    current: Vec<Item>,
    /// The simplest schedule so far. Until it is minimal, it only changes to one that [`is_simpler`].
    best: Vec<Item>,
    /// What the caller sees in its place, while `best` rests on [early verdicts](crate::haste).
    confirmed: Option<Confirmed>,
    /// The kinds of faults in the schedule that was found, as a bit set. The search adds no others: they
    /// could lead to another bug.
    faults: u32,
    /// The local search divides its patience by this.
    patience_divisor: u64,
    /// Whether the draws of `current` are [pinned](pins).
    is_pinned: bool,
    /// Hashes of the candidates that did not fail. The passes overlap, and would try many of them again.
    tried: BTreeSet<u64>,
    items: ItemRun,
    /// The violation of the last candidate.
    violation: Option<Violation>,
    /// The violation and the steps of `current`, if candidates are traced.
    captured: Option<(Violation, Capture)>,
}

impl<'a> Minimizer<'a> {
    fn new(
        run: &'a mut dyn Run,
        executor: Executor<'a>,
        choices: &[Choice],
        budget: Budget,
        should_continue: &'a mut ShouldContinue<'a>,
    ) -> Self {
        Self {
            run,
            executor,
            budget,
            should_continue,
            stopped: false,
            steps: 0,
            steps_before: 0,
            executions: 0,
            current: items_of(choices),
            best: items_of(choices),
            confirmed: None,
            faults: item::faults(choices.iter().copied()),
            patience_divisor: 1,
            is_pinned: false,
            tried: BTreeSet::new(),
            items: ItemRun::default(),
            violation: None,
            captured: None,
        }
    }

    /// The first execution shows that the failure repeats, and tells which step sent each message.
    fn start(&mut self) -> Option<()> {
        if !self.fails_as_is(&self.current.clone()) {
            return None;
        }
        self.begin();
        self.unroll_recovery();
        Some(())
    }

    fn start_over(&mut self, found: &[Choice]) -> Option<()> {
        self.current = items_of(found);
        self.best = items_of(found);
        self.tried.clear();
        self.start()
    }

    fn minimize(&mut self) -> Option<Minimized> {
        self.start().map(|()| self.finish())
    }

    /// Runs the passes, after the [start](Self::start).
    fn finish(&mut self) -> Minimized {
        let first = self.best.clone();
        let mut minimal = if let Executor::External(_) = self.executor {
            self.reduce_by_deletion()
        } else if self.captured.is_some() {
            self.reduce_processes()
        } else {
            self.reduce_fully()
        };
        assert!(!is_simpler(&first, &self.best), "the best schedule only gets simpler");
        if minimal {
            self.expand();
            minimal = self.weaken();
        }
        let choices = choices_of(&self.best);
        let captured = self.captured.take();
        Minimized { choices, executions: self.executions, minimal, captured }
    }

    /// Like [`minimize`](Self::minimize), but pauses after this many steps. Another call goes on from the
    /// best schedule.
    fn minimize_within(&mut self, steps: u64) -> Option<Minimized> {
        let whole = self.budget;
        self.budget.stop_after_steps = steps.min(whole.stop_after_steps);
        let minimized = self.minimize();
        self.budget = whole;
        self.current.clone_from(&self.best);
        minimized
    }

    /// Runs all passes, cheap and coarse ones first. Returns whether the failure needs every choice at the
    /// end.
    fn reduce_fully(&mut self) -> bool {
        self.widen_core();
        if self.draws_often() {
            self.reduce_pinned();
        }
        self.reduce_coarsely();
        self.reduce();
        self.search_locally();
        self.delete_singly()
    }

    /// Runs a second search on another run. Its executions count against this search's budget, and
    /// `should_continue` keeps seeing this search's best schedule.
    fn nested<R>(
        &mut self,
        run: &mut dyn Run,
        wanted: Wanted,
        work: impl FnOnce(&mut Minimizer<'_>) -> R,
    ) -> R {
        let mut should_continue = |attempts: &Attempts<'_>| {
            let executions = self.executions + attempts.executions;
            (self.should_continue)(&Attempts { executions, best: &self.best })
        };
        let budget = Budget {
            stop_after_steps: self.budget.stop_after_steps.saturating_sub(self.steps),
            stop_after_executions: self.budget.stop_after_executions.saturating_sub(self.executions),
        };
        let other = Minimizer::new(run, Executor::InProcess(wanted), &[], budget, &mut should_continue);
        let mut other =
            Minimizer { faults: self.faults, stopped: self.stopped, steps_before: self.steps, ..other };
        let result = work(&mut other);
        let Minimizer { steps, executions, stopped, .. } = other;
        self.steps += steps;
        self.executions += executions;
        self.stopped = stopped;
        result
    }

    /// Makes the last candidate the first schedule of the search, whether it is simpler or not.
    fn begin(&mut self) {
        self.accept();
        self.best.clone_from(&self.current);
    }

    /// Continues from the last candidate, which must have failed.
    fn accept(&mut self) {
        self.current.clone_from(&self.items.executed);
        // `cone` and `regrouped` use the number of a step as its position.
        debug_assert!((1..).zip(&self.current).all(|(step, item)| item.step == step));
        self.captured = self.violation.take().zip(self.items.trace_recorder.capture(self.run));
        if is_simpler(&self.current, &self.best) {
            self.best.clone_from(&self.current);
        }
    }

    /// Whether the budget is spent, or the caller has stopped the minimization.
    pub fn exhausted(&self) -> bool {
        self.stopped
            || self.confirmed.as_ref().is_some_and(|confirmed| confirmed.is_last)
            || self.steps >= self.budget.stop_after_steps
            || self.executions >= self.budget.stop_after_executions
    }

    /// The schedule that candidates are made from.
    pub fn items(&self) -> &[Item] {
        &self.current
    }

    /// The steps of that schedule, if candidates are traced.
    pub fn trace(&self) -> Option<&Trace> {
        self.captured.as_ref().map(|(_, capture)| capture.trace(self.run.vocabulary()))
    }

    /// How that schedule fails, if candidates are traced.
    pub fn violation(&self) -> Option<&Violation> {
        self.captured.as_ref().map(|(violation, _)| violation)
    }

    /// The world's state after the last candidate.
    pub fn enabled(&self) -> &Enabled {
        self.run.enabled()
    }

    /// Executes a candidate. Returns true, and goes on from it, if it fails in the same way and is simpler.
    pub fn propose(&mut self, items: &[Item]) -> bool {
        self.attempt(items, is_simpler)
    }

    fn choices(&self) -> Vec<Choice> {
        choices_of(&self.current)
    }
}
