//! The executor: one input is one execution of the world.

use super::feedback::Seen;
use super::input::{Candidate, Picker};
use super::observer::RunObserver;
use super::{Observers, Settings, State};
use crate::archive::Archive;
use crate::behavior::Comparison;
use crate::campaign::Campaign;
use crate::counts::Counts;
use crate::driver::{Driver, PathSection, Route, ancestors};
use crate::observed::{Observed, Recorder};
use crate::path::Path;
use crate::recipe::Recipe;
use crate::recovery::Recoveries;
use crate::snapshots::{Branch, Order, Snapshots, TaskContext};
use crate::strategy::{Strategy, is_allowed};
use crate::varying::Worlds;
use libafl::executors::{Executor, ExitKind, HasObservers};
use libafl::state::HasExecutions;
use libafl::{Error, HasMetadata};
use libafl_bolts::tuples::RefIndexable;
use misrule_engine::haste::Haste;
use misrule_engine::sampler::DiskStats;
use misrule_engine::{Chooser, Combination, Execution, Mode, Watcher, apart, execute, follow, resume};
use misrule_world::function_coverage::FunctionCollector;
use misrule_world::{Choice, Report, Rng, Run, SetupError};
use std::cell::RefCell;
use std::collections::BTreeSet;

pub(crate) struct WorldExecutor<'a> {
    pub(crate) worlds: Worlds,
    /// The counts that `worlds` lacks: from evicted worlds, and from branches that ran in other worlds.
    pub(crate) closed: Counts,
    /// Within an execution, both the chooser and the watcher call it.
    pub(crate) strategy: RefCell<Box<dyn Strategy>>,
    pub(crate) settings: Settings,
    pub(crate) observers: Observers,
    /// The disk statistics that earlier roots have collected.
    pub(crate) disks: DiskStats,
    pub(crate) functions: FunctionCollector,
    /// The mutators that made the last input.
    pub(crate) mutators: u16,
    snapshots: &'a mut Snapshots,
    campaign: &'a Campaign<'a>,
    recoveries: Recoveries,
    report: Report,
}

impl<'a> WorldExecutor<'a> {
    pub(crate) fn new(
        worlds: Worlds,
        strategy: Box<dyn Strategy>,
        settings: Settings,
        observer: RunObserver,
        snapshots: &'a mut Snapshots,
        campaign: &'a Campaign<'a>,
    ) -> Self {
        Self {
            recoveries: Recoveries::new(settings.recovery, settings.seed),
            worlds,
            closed: Counts::default(),
            strategy: RefCell::new(strategy),
            settings,
            observers: (observer, ()),
            disks: DiskStats::default(),
            functions: FunctionCollector::default(),
            mutators: 0,
            snapshots,
            campaign,
            report: Report::default(),
        }
    }

    /// Makes the world of a combination the current one, unless the target refuses it.
    pub(crate) fn enter(&mut self, combination: Combination) -> Result<&dyn Run, SetupError> {
        if let Some(closed) = self.worlds.enter(combination, || self.campaign.open(combination))? {
            self.closed.add(&Counts::of(&*closed));
        }
        Ok(self.worlds.current())
    }

    /// Whether the model supports the usual settings, but not this combination.
    pub(crate) fn loses_model(&self, combination: Combination) -> bool {
        let Campaign { target, setup, .. } = self.campaign;
        target.is_modelled(&setup.settings)
            && self.campaign.setup_of(combination).is_ok_and(|drawn| !target.is_modelled(&drawn.settings))
    }

    fn execute(&mut self, input: &Candidate, archive: &Archive, seen: &Seen) -> Result<(), SetupError> {
        self.observers.0.observed.difference = None;
        let recipe = &input.recipe;
        let searched = self.settings.mode(recipe, input.is_keyed);
        let mode = self.settings.measured(searched);
        let until = recipe.depth().saturating_add(input.steps).min(self.settings.steps_max);
        let origin = recipe.parent().filter(|_| self.settings.has_snapshots);
        if let Some(copier) = self.settings.copier {
            let only_counts = self.settings.only_counts_repeats;
            let is_reported = &|fingerprint| {
                seen.is_next_minimized(fingerprint)
                    && !(only_counts && seen.counts.contains_key(&fingerprint))
            };
            let order = Order { copier, recipe, mode, archive, campaign: self.campaign, is_reported };
            self.execute_from_copy(input, until, order)?;
        } else if let Some(origin) = origin {
            let branch = Branch { recipe, origin, until, mode, archive, campaign: self.campaign };
            let mut task = TaskContext {
                world: self.worlds.current_mut(),
                recoveries: &mut self.recoveries,
                observed: &mut self.observers.0.observed,
                is_reported: &|fingerprint| seen.is_next_minimized(fingerprint),
            };
            self.closed.add(&self.snapshots.run(&branch, &mut task)?);
        } else {
            self.execute_from_start(input, until, mode, archive);
        }
        let observed = &mut self.observers.0.observed;
        observed.returned = if origin.is_some() { 0 } else { recipe.depth() };
        observed.is_keyed = searched.watch.keys;
        if let Some(measuring) = self.settings.measuring {
            measuring.separate(observed);
        }
        observed.has_snapshots = self.settings.has_snapshots;
        observed.draws = mode.seed;
        observed.combination = recipe.combination;
        Ok(())
    }

    /// Executes these choices with the seed and the settings of the last execution, which stays the last.
    pub(super) fn execute_aside(
        &mut self,
        choices: &[Choice],
        archive: &Archive,
    ) -> Result<Execution, SetupError> {
        let Self { settings, campaign, .. } = *self;
        let last = &self.observers.0.observed;
        let recipe =
            &Recipe { draws: Some(last.draws), combination: last.combination, ..Recipe::of(0, Vec::new()) };
        let mode = settings.measured(settings.mode(recipe, last.is_keyed));
        let Some(copier) = settings.copier else {
            return Ok(Execution::of(&mut *campaign.open(last.combination)?, mode.seed, mode.watch, choices));
        };
        let mut go_on = |run: &mut dyn Run, _, report: &mut Report, observed: &mut Observed| {
            observed.trace.record(0, run, report, false);
            follow(run, mode, choices, None, &mut observed.trace, report, &mut observed.execution);
        };
        let order = Order { copier, recipe, mode, archive, campaign, is_reported: &|_| false };
        let mut observed = Observed::default();
        self.snapshots.run_from_copy(order, &mut go_on, &mut observed)?;
        Ok(observed.execution)
    }

    fn execute_from_copy(
        &mut self,
        input: &Candidate,
        until: u32,
        order: Order<'_>,
    ) -> Result<(), SetupError> {
        let Self { strategy, recoveries, functions, .. } = self;
        let Order { recipe, archive, campaign, .. } = order;
        let strategy_picks = input.picker == Picker::Strategy;
        let mut go_on = |run: &mut dyn Run, driver, report: &mut Report, observed: &mut Observed| {
            let listener = strategy_picks.then_some((&*strategy, archive));
            let (mut recorder, execution) = Recorder::new(observed, recipe.depth(), listener);
            if recipe.parent().is_none() {
                recorder.on_step(0, run, report);
            }
            let sections = vec![PathSection { recipe, until, has_begun: false }];
            let route = &mut Route { driver, sections, seeds: &campaign.options.seeds };
            let mut drawn = StrategyChooser { route, strategy, rng: Rng::new(recipe.id), left: input.steps };
            let chooser: &mut dyn Chooser = if strategy_picks { &mut drawn } else { drawn.route };
            resume(run, recipe.depth(), chooser, &mut recorder, report, execution);
            recoveries.conclude(run, recorder.trace, report, execution);
            run.inspector().inspect(|nodes| nodes.collect_functions(functions));
        };
        self.closed.add(&self.snapshots.run_from_copy(order, &mut go_on, &mut self.observers.0.observed)?);
        Ok(())
    }

    /// Runs a root, or a branch without snapshots. The replay up to the branch's origin counts as part of the
    /// execution.
    fn execute_from_start(&mut self, input: &Candidate, until: u32, mode: Mode, archive: &Archive) {
        let Self { worlds, strategy, settings, campaign, recoveries, report, .. } = self;
        let depth = input.recipe.depth();
        let observed = &mut self.observers.0.observed;
        observed.before = Path::default();
        let strategy_picks = input.picker == Picker::Strategy;
        let (mut recorder, execution) =
            Recorder::new(observed, depth, strategy_picks.then_some((&*strategy, archive)));
        let mut sections = vec![PathSection { recipe: &input.recipe, until, has_begun: false }];
        sections.extend(ancestors(&input.recipe, archive));
        let mut route =
            Route { driver: Driver::new(settings.faults), sections, seeds: &campaign.options.seeds };
        let seed = input.recipe.seed().map(|at| &campaign.options.seeds[at]);
        let difference = apart(worlds.current_mut(), |run| {
            let rng = Rng::new(input.recipe.id);
            let mut drawn = StrategyChooser { route: &mut route, strategy, rng, left: input.steps };
            let chooser: &mut dyn Chooser = if strategy_picks { &mut drawn } else { drawn.route };
            let difference = if let Some(seed) = seed {
                let mut comparison = Comparison::new(seed.script.choices(), &seed.digests, &mut recorder);
                execute(run, mode, &[], Some(chooser), &mut comparison, report, execution);
                comparison.finish(execution, until)
            } else {
                execute(run, mode, &[], Some(chooser), &mut recorder, report, execution);
                None
            };
            recoveries.conclude(run, recorder.trace, report, execution);
            difference
        });
        observed.difference = difference;
        // The next root inherits this root's disk statistics.
        if input.picker == Picker::Recipe
            && depth == 0
            && let Some(disks) = route.driver.disks()
        {
            self.disks.clone_from(disks);
        }
    }
}

/// Lets the strategy pick, until the route ends.
struct StrategyChooser<'a, 'r> {
    route: &'a mut Route<'r>,
    strategy: &'a RefCell<Box<dyn Strategy>>,
    rng: Rng,
    /// Choices that it may still make, applied or not.
    left: u32,
}

impl Chooser for StrategyChooser<'_, '_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        let enabled = run.enabled();
        self.route.advance(enabled)?;
        let choice = self.strategy.borrow_mut().pick(run, &mut self.rng)?;
        debug_assert!(
            is_allowed(choice, enabled),
            "a strategy picked {choice:?}, which the contract excludes"
        );
        Some(choice)
    }
}

impl<EM, Z> Executor<EM, Candidate, State, Z> for WorldExecutor<'_> {
    fn run_target(
        &mut self,
        _: &mut Z,
        state: &mut State,
        _: &mut EM,
        input: &Candidate,
    ) -> Result<ExitKind, Error> {
        *state.executions_mut() += 1;
        self.mutators = input.mutators;
        // A combination is opened before it goes into a recipe, so a refusal here is an internal error.
        let refused = |error: SetupError| Error::illegal_state(error.0);
        self.enter(input.recipe.combination).map_err(refused)?;
        let seen: &Seen = state.metadata()?;
        let counted = if self.settings.only_counts_repeats { seen.may_end_early() } else { BTreeSet::new() };
        let haste = Haste::counting(counted);
        self.execute(input, state.metadata()?, seen).map_err(refused)?;
        if haste.has_withdrawn() {
            state.metadata_mut::<Seen>()?.has_withdrawn = true;
        }
        let observed = &self.observers.0.observed;
        Ok(if observed.execution.violation.is_some() { ExitKind::Crash } else { ExitKind::Ok })
    }
}

impl HasObservers for WorldExecutor<'_> {
    type Observers = Observers;
    fn observers(&self) -> RefIndexable<&Observers, Observers> {
        RefIndexable::from(&self.observers)
    }
    fn observers_mut(&mut self) -> RefIndexable<&mut Observers, Observers> {
        RefIndexable::from(&mut self.observers)
    }
}
