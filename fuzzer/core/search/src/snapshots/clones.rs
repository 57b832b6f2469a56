//! Snapshots that the target makes itself, with `System::fork`. They are the cheapest, and work on any
//! platform.

use super::branch::{Start, replay_route, run_from_origin};
use super::cache::{Backend, Cache, Miss, Saved};
use super::{Branch, SnapshotCounts, TaskContext};
use crate::driver::{Driver, PathSection, Route};
use crate::varying::Worlds;
use misrule_engine::{Execution, apart};
use misrule_world::{Choice, Report, Snapshot};
use std::rc::Rc;

/// The world and the sampler at a point.
type State = Rc<(Snapshot, Driver)>;

#[derive(Default)]
pub(super) struct Clones {
    cache: Cache<State>,
    report: Report,
}

impl Clones {
    /// Runs a branch in the task's world, so its counts accumulate there. Snapshots are made in `worlds`.
    pub(super) fn run(
        &mut self,
        branch: &Branch<'_>,
        worlds: &mut Worlds,
        task: &mut TaskContext<'_>,
        counts: &mut SnapshotCounts,
    ) -> Result<(), Miss> {
        let report = &mut self.report;
        let Saved { state, path } =
            self.cache.origin(branch, &mut CloneBackend { branch, worlds, report }, counts)?;
        let (snapshot, driver) = &*state;
        let TaskContext { world, recoveries, observed, .. } = task;
        observed.before = path;
        let has_run = apart(*world, |run| {
            // Restoring into the existing world spares the allocations of a copy.
            let is_restored = run.restore(snapshot, branch.mode.watch);
            if is_restored {
                run_from_origin(run, &mut branch.route(driver.clone()), recoveries, report, observed);
            }
            is_restored
        });
        has_run.then_some(()).ok_or(Miss::Unsupported)
    }
}

struct CloneBackend<'a> {
    branch: &'a Branch<'a>,
    worlds: &'a mut Worlds,
    report: &'a mut Report,
}

impl Backend for CloneBackend<'_> {
    type State = State;

    fn make(
        &mut self,
        from: Option<State>,
        sections: Vec<PathSection<'_>>,
    ) -> Result<(State, Vec<Choice>), Miss> {
        let Branch { recipe, mode, campaign, .. } = *self.branch;
        self.worlds
            .enter(recipe.combination, || campaign.open(recipe.combination))
            .map_err(|_| Miss::Diverged)?;
        let driver =
            from.as_ref().map_or_else(|| Driver::new(campaign.options.faults), |from| from.1.clone());
        let mut route = Route { driver, sections, seeds: &campaign.options.seeds };
        let mut execution = Execution::default();
        let mut snapshot = None;
        let has_arrived = apart(self.worlds.current_mut(), |run| {
            let start = match &from {
                Some(from) if !run.restore(&from.0, mode.watch) => return true,
                Some(_) => Start::Here,
                None => Start::Reset(mode),
            };
            let has_arrived = replay_route(run, start, &mut route, self.report, &mut execution);
            snapshot = has_arrived.then(|| run.save()).flatten();
            has_arrived
        });
        let snapshot = snapshot.ok_or(if has_arrived { Miss::Unsupported } else { Miss::Diverged })?;
        Ok((Rc::new((snapshot, route.driver)), execution.choices))
    }
}
