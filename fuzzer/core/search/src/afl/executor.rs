//! The executor: one input is one execution of the world.

use super::input::{Candidate, Sampler};
use super::observer::RunObserver;
use super::{Observers, Settings, State};
use crate::archive::Archive;
use crate::driver::{Driver, Leg, Route};
use crate::observed::{KeyedStep, Observed};
use crate::path::Path;
use crate::recipe::{Event, Recipe};
use crate::sample::Sampler as Recoveries;
use crate::seeds::Seed;
use crate::snapshots::{Replay, Snapshots};
use crate::strategy::{Disks, Strategy};
use libafl::executors::{Executor, ExitKind, HasObservers};
use libafl::state::HasExecutions;
use libafl::{Error, HasMetadata};
use libafl_bolts::tuples::RefIndexable;
use misrule_engine::{Capturing, Chooser, Watcher, apart, execute, recover, resume};
use misrule_world::{Choice, Key, Report, Rng, Run};
use std::cell::RefCell;

pub(crate) struct WorldExecutor<'a> {
    pub(crate) run: Box<dyn Run>,
    pub(crate) strategy: RefCell<Box<dyn Strategy>>,
    pub(crate) settings: Settings,
    pub(crate) observers: Observers,
    /// What executions from the start have learned about disks.
    pub(crate) disks: Disks,
    /// The mutators that made the last input.
    pub(crate) mutators: u16,
    snapshots: &'a mut Snapshots,
    seeds: &'a [Seed],
    recoveries: Recoveries,
    report: Report,
}

impl<'a> WorldExecutor<'a> {
    pub(crate) fn new(
        run: Box<dyn Run>,
        strategy: Box<dyn Strategy>,
        settings: Settings,
        observer: RunObserver,
        snapshots: &'a mut Snapshots,
        seeds: &'a [Seed],
    ) -> Self {
        Self {
            recoveries: Recoveries::new(settings.recovery, &*run, settings.seed),
            run,
            strategy: RefCell::new(strategy),
            settings,
            observers: (observer, ()),
            disks: Disks::default(),
            mutators: 0,
            snapshots,
            seeds,
            report: Report::default(),
        }
    }

    fn execute(&mut self, input: &Candidate, archive: &Archive) {
        let Self { run, strategy, settings, snapshots, seeds, recoveries, report, .. } = self;
        let (mode, faults, depth) =
            (settings.mode(&input.recipe, input.is_keyed), settings.faults, input.recipe.depth());
        let has_snapshots = settings.has_snapshots(input.recipe.root);
        let origin = input.recipe.parent().filter(|_| has_snapshots);
        let saved = origin.and_then(|point| snapshots.at(point, Replay { archive, mode, faults, seeds }));
        let Observed { execution, capturing, keys, steps, before, returned, .. } =
            &mut self.observers.0.observed;
        keys.clear();
        steps.clear();
        let listener = (input.sampler == Sampler::Strategy).then_some((&*strategy, archive));
        let mut recorder = Recorder { from: depth + u32::from(depth > 0), keys, steps, listener, capturing };
        let until = depth.saturating_add(input.steps).min(settings.steps_max);
        let legs = vec![Leg { recipe: &input.recipe, until, has_begun: false }];
        let mut route = Route { driver: Driver::new(faults), legs, seeds };
        apart(&mut **run, |run| {
            if let Some(saved) = saved.filter(|saved| run.restore(&saved.snapshot, mode.watch)) {
                (route.driver, *before, *returned) = (saved.driver, saved.path, 0);
                resume(run, depth, &mut route, &mut recorder, report, execution);
            } else {
                (*before, *returned) = (Path::default(), depth);
                route.legs.extend(ancestors(&input.recipe, archive));
                let mut drawn =
                    Drawn { route: &mut route, strategy, rng: Rng::new(input.recipe.id), left: input.steps };
                let chooser: &mut dyn Chooser = if listener.is_some() { &mut drawn } else { drawn.route };
                execute(run, mode, &[], Some(chooser), &mut recorder, report, execution);
            }
            if let Some(core) = recoveries.draw(execution).filter(|_| !execution.disk_full) {
                recover(run, core, recorder.capturing, report, execution);
                recoveries.charge(execution);
            }
        });
        if input.sampler == Sampler::Recipe && depth == 0 {
            self.disks.clone_from(route.driver.disks());
        }
        let observed = &mut self.observers.0.observed;
        (observed.is_keyed, observed.has_snapshots, observed.draws) =
            (mode.watch.keys, has_snapshots, mode.seed);
    }
}

/// The legs from the start to a recipe's origin, the first one last.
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
    left: u32,
}

impl Chooser for Drawn<'_, '_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        let scripted = self.route.advance(run.enabled())?.scripted(run.enabled());
        scripted.or_else(|| self.strategy.borrow_mut().pick(run, &mut self.rng))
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
