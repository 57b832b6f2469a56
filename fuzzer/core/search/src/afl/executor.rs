//! The executor: one input is one execution of the world.

use super::input::{Candidate, Sampler};
use super::observer::RunObserver;
use super::{Observers, Settings, State};
use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::disks::Disks;
use crate::driver::{Driver, Leg, Route};
use crate::observed::{KeyedStep, Observed};
use crate::path::Path;
use crate::recipe::Recipe;
use crate::recovery::Sampler as Recoveries;
use crate::snapshots::{Replay, Snapshots};
use crate::step::Event;
use crate::strategy::{Strategy, is_allowed};
use crate::summary::Summary;
use crate::varying::Worlds;
use libafl::executors::{Executor, ExitKind, HasObservers};
use libafl::state::HasExecutions;
use libafl::{Error, HasMetadata};
use libafl_bolts::tuples::RefIndexable;
use misrule_engine::{Capturing, Chooser, Combination, Watcher, apart, execute, recover, resume};
use misrule_world::{Choice, Key, Report, Rng, Run, SetupError};
use std::cell::RefCell;

pub(crate) struct WorldExecutor<'a> {
    pub(crate) worlds: Worlds,
    /// The counts of the worlds that have made room for others.
    pub(crate) closed: Summary,
    /// Within an execution, both the chooser and the watcher call it.
    pub(crate) strategy: RefCell<Box<dyn Strategy>>,
    pub(crate) settings: Settings,
    pub(crate) observers: Observers,
    /// What executions from the start have learned about disks.
    pub(crate) disks: Disks,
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
            closed: Summary::default(),
            strategy: RefCell::new(strategy),
            settings,
            observers: (observer, ()),
            disks: Disks::default(),
            mutators: 0,
            snapshots,
            campaign,
            report: Report::default(),
        }
    }

    /// Makes the world of a combination the current one, unless the target refuses it.
    pub(crate) fn enter(&mut self, combination: Combination) -> Result<&dyn Run, SetupError> {
        if let Some(closed) = self.worlds.enter(combination, || self.campaign.open(combination))? {
            self.closed.close(&closed.about());
        }
        Ok(self.worlds.current())
    }

    /// Whether the model follows the usual values, but not these.
    pub(crate) fn loses_model(&self, combination: Combination) -> bool {
        let Campaign { target, setup, .. } = self.campaign;
        target.is_modelled(&setup.settings)
            && self.campaign.setup_of(combination).is_ok_and(|drawn| !target.is_modelled(&drawn.settings))
    }

    fn execute(&mut self, input: &Candidate, archive: &Archive) {
        let Self { worlds, strategy, settings, snapshots, campaign, recoveries, report, .. } = self;
        let combination = input.recipe.combination;
        let mode = settings.mode(&input.recipe, input.is_keyed);
        let faults = settings.faults;
        let depth = input.recipe.depth();
        let has_snapshots = settings.has_snapshots(input.recipe.root);
        let origin = input.recipe.parent().filter(|_| has_snapshots);
        let saved =
            origin.and_then(|point| snapshots.at(point, Replay { archive, mode, campaign, combination }));

        let Observed { execution, capturing, keys, steps, before, returned, .. } =
            &mut self.observers.0.observed;
        keys.clear();
        steps.clear();
        let strategy_picks = input.sampler == Sampler::Strategy;
        let listener = strategy_picks.then_some((&*strategy, archive));
        // A branch's ancestors have counted the steps up to its origin. A root also counts the start, step 0.
        let from = if depth > 0 { depth + 1 } else { 0 };
        let mut recorder = Recorder { from, keys, steps, listener, capturing };
        let until = depth.saturating_add(input.steps).min(settings.steps_max);
        let legs = vec![Leg { recipe: &input.recipe, until, has_begun: false }];
        let mut route = Route { driver: Driver::new(faults), legs, seeds: &campaign.options.seeds };

        apart(worlds.current_mut(), |run| {
            // Restoring into the existing world spares the allocations of a copy.
            if let Some(saved) = saved.filter(|saved| run.restore(&saved.snapshot, mode.watch)) {
                route.driver = saved.driver;
                *before = saved.path;
                *returned = 0;
                resume(run, depth, &mut route, &mut recorder, report, execution);
            } else {
                *before = Path::default();
                *returned = depth;
                route.legs.extend(ancestors(&input.recipe, archive));
                let rng = Rng::new(input.recipe.id);
                let mut drawn = Drawn { route: &mut route, strategy, rng, left: input.steps };
                let chooser: &mut dyn Chooser = if strategy_picks { &mut drawn } else { drawn.route };
                execute(run, mode, &[], Some(chooser), &mut recorder, report, execution);
            }
            if let Some(core) = recoveries.draw(execution, run)
                && !execution.disk_full
            {
                recover(run, core, recorder.capturing, report, execution);
                recoveries.charge(execution);
            }
        });

        // The next root starts with what this one has learned.
        if input.sampler == Sampler::Recipe && depth == 0 {
            self.disks.clone_from(route.driver.disks());
        }
        let observed = &mut self.observers.0.observed;
        observed.is_keyed = mode.watch.keys;
        observed.has_snapshots = has_snapshots;
        observed.draws = mode.seed;
        observed.combination = combination;
    }
}

/// The legs from the start to a recipe's origin, in reverse order, as a route stacks them.
fn ancestors<'a>(recipe: &Recipe, archive: &'a Archive) -> impl Iterator<Item = Leg<'a>> {
    let leg = |of: &Recipe| {
        let parent = of.parent()?;
        Some(Leg { recipe: archive.recipe(parent.recipe)?, until: parent.depth, has_begun: false })
    };
    std::iter::successors(leg(recipe), move |last| leg(last.recipe))
}

/// A recipe's script, and then what the strategy picks.
struct Drawn<'a, 'r> {
    route: &'a mut Route<'r>,
    strategy: &'a RefCell<Box<dyn Strategy>>,
    rng: Rng,
    /// Choices that it may still make, applied or not.
    left: u32,
}

impl Chooser for Drawn<'_, '_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        let enabled = run.enabled();
        if let Some(choice) = self.route.advance(enabled)?.scripted(enabled) {
            return Some(choice);
        }
        let choice = self.strategy.borrow_mut().pick(run, &mut self.rng)?;
        debug_assert!(
            is_allowed(choice, enabled),
            "a strategy picked {choice:?}, which the contract excludes"
        );
        Some(choice)
    }
}

/// Records the keys of the steps from `from` on. Those before it have been counted in an earlier execution.
struct Recorder<'a> {
    from: u32,
    keys: &'a mut Vec<Key>,
    steps: &'a mut Vec<KeyedStep>,
    listener: Option<(&'a RefCell<Box<dyn Strategy>>, &'a Archive)>,
    capturing: &'a mut Capturing,
}

impl Watcher for Recorder<'_> {
    fn saw(&mut self, number: u32, run: &dyn Run, report: &Report) {
        self.capturing.record(number, report, false);
        if report.keys.is_empty() || number < self.from {
            return;
        }
        let enabled = run.enabled();
        self.keys.extend_from_slice(&report.keys);
        self.steps.push(KeyedStep {
            number,
            event: Event::of(enabled.last(), enabled.files),
            keys: report.keys.len() as u32,
        });
        if let Some((strategy, archive)) = self.listener {
            strategy.borrow_mut().saw(&report.keys, archive);
        }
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
        // Whoever has put the combination into a recipe has opened it before.
        self.enter(input.recipe.combination).map_err(|error| Error::illegal_state(error.0))?;
        self.execute(input, state.metadata::<Archive>()?);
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
