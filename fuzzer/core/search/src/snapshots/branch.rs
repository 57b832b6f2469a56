//! Replays the steps up to a branch's origin, and runs the branch from there.

use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::counts::Counts;
use crate::driver::{Driver, PathSection, Route, ancestors};
use crate::observed::{Observed, Recorder};
use crate::path::Path;
use crate::recipe::{Point, Recipe};
use crate::recovery::Recoveries;
use crate::varying::Worlds;
use misrule_engine::{Execution, Mode, Watcher, apart, execute, resume};
use misrule_interpose::snapshots::heartbeat;
use misrule_world::{Report, Run, SetupError};

/// An execution that leaves a kept schedule.
#[derive(Clone, Copy)]
pub(crate) struct Branch<'a> {
    pub(crate) recipe: &'a Recipe,
    pub(crate) origin: Point,
    /// Its last step, counted from the start.
    pub(crate) until: u32,
    pub(crate) mode: Mode,
    pub(crate) archive: &'a Archive,
    pub(crate) campaign: &'a Campaign<'a>,
}

impl<'a> Branch<'a> {
    /// The route from the branch's origin to its end. `driver` must be at the origin.
    pub(super) fn route(&self, driver: Driver) -> Route<'a> {
        let sections = vec![PathSection { recipe: self.recipe, until: self.until, has_begun: false }];
        Route { driver, sections, seeds: &self.campaign.options.seeds }
    }

    /// Runs the branch from the start. Returns the world's counts after the origin.
    pub(super) fn replay(
        &self,
        worlds: &mut Worlds,
        recoveries: &mut Recoveries,
        observed: &mut Observed,
    ) -> Result<Counts, SetupError> {
        let combination = self.recipe.combination;
        worlds.enter(combination, || self.campaign.open(combination))?;
        let options = self.campaign.options;
        let sections = ancestors(self.recipe, self.archive).collect();
        let mut route = Route { driver: Driver::new(options.faults), sections, seeds: &options.seeds };
        let mut report = Report::default();
        Ok(apart(worlds.current_mut(), |run| {
            observed.before = Path::default();
            if !replay_route(run, Start::Reset(self.mode), &mut route, &mut report, &mut observed.execution) {
                // The target is not deterministic, or the replay was canceled.
                observed.forget_keys();
                return Counts::default();
            }
            observed.before = Path::default().then(&observed.execution.choices);
            let earlier = Counts::of(run);
            run_from_origin(run, &mut self.route(route.driver), recoveries, &mut report, observed);
            Counts::of_branch(run, &earlier)
        }))
    }
}

/// Where the replay of a route begins.
#[derive(Clone, Copy)]
pub(super) enum Start {
    Reset(Mode),
    /// At the world's current state.
    Here,
}

/// Runs a route that an earlier execution has taken. Returns whether the world has arrived at its end.
pub(super) fn replay_route(
    run: &mut dyn Run,
    start: Start,
    route: &mut Route<'_>,
    report: &mut Report,
    execution: &mut Execution,
) -> bool {
    let end = route.sections.first().map(|section| section.until);
    let depth = run.enabled().last().number;
    match start {
        Start::Reset(mode) => execute(run, mode, &[], Some(route), &mut Heartbeat, report, execution),
        Start::Here => resume(run, depth, route, &mut Heartbeat, report, execution),
    }
    execution.violation.is_none() && !execution.ended_early && Some(run.enabled().last().number) == end
}

/// Runs a branch in a world that is at its origin. Call it inside [`apart`].
pub(super) fn run_from_origin(
    run: &mut dyn Run,
    route: &mut Route<'_>,
    recoveries: &mut Recoveries,
    report: &mut Report,
    observed: &mut Observed,
) {
    let depth = run.enabled().last().number;
    let (mut recorder, execution) = Recorder::new(observed, depth, None);
    resume(run, depth, route, &mut recorder, report, execution);
    recoveries.conclude(run, &mut Heartbeat, report, execution);
}

/// Sends a heartbeat at each step, if it runs in the process that holds the memory images.
struct Heartbeat;

impl Watcher for Heartbeat {
    fn on_step(&mut self, _: u32, _: &dyn Run, _: &Report) {
        heartbeat();
    }

    fn on_recovery_step(&mut self, _: u32, _: &dyn Run, _: &Report) {
        heartbeat();
    }

    fn before_untraced_step(&mut self, _: &dyn Run) {
        heartbeat();
    }
}
