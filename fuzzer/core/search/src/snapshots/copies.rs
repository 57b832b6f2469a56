//! Snapshots that are [copies of running processes](Copier). A root begins from one after the boot, and a
//! branch from one at its origin.
//!
//! They are no `Backend`, because a copy may fail at any step and a restore is slow. So an execution goes on
//! in the world that has come to its origin, whether or not it leaves a copy there.
//!
//! Each execution gets a new world, so that its counts do not depend on how it came to its origin.

use super::COMPARED_ONE_IN;
use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::counts::Counts;
use crate::driver::{Driver, PathSection, Route, ancestors};
use crate::observed::Observed;
use crate::path::Path;
use crate::recipe::{Point, Recipe};
use crate::snapshot_use::{SnapshotCounts, SnapshotUse};
use misrule_engine::{
    Copier, Execution, Fingerprint, Mode, SnapshotCache, TraceRecorder, Unwatched, apart, execute, resume,
};
use misrule_models::stable_hash;
use misrule_world::{Report, Run, SetupError, Snapshot, Watch, cancel};

/// An execution to run.
#[derive(Clone, Copy)]
pub(crate) struct Order<'a> {
    pub(crate) copier: &'static dyn Copier,
    pub(crate) recipe: &'a Recipe,
    pub(crate) mode: Mode,
    pub(crate) archive: &'a Archive,
    pub(crate) campaign: &'a Campaign<'a>,
    /// Whether the search would report this failure, and not only count it.
    pub(crate) is_reported: &'a dyn Fn(Fingerprint) -> bool,
}

impl Order<'_> {
    /// The cache's key for a point, or for the state after the boot. Only executions that boot alike share a
    /// copy.
    fn key(&self, point: Option<Point>) -> (u64, u32) {
        let Mode { seed, watch: Watch { keys, model, conformance, trace }, .. } = self.mode;
        let boot = (self.recipe.combination, seed, [keys, model, conformance, trace]);
        (stable_hash(&(boot, point.map(|it| it.recipe))), point.map_or(0, |it| it.depth))
    }
}

/// Runs an execution from its origin, with the driver as it is there. For a root, the report is that of step
/// 0.
pub(crate) type Continue<'a> = dyn FnMut(&mut dyn Run, Driver, &mut Report, &mut Observed) + 'a;

/// What the search needs besides the world to go on from a state.
#[derive(Clone)]
struct Position {
    /// `None` just after the boot.
    point: Option<Point>,
    path: Path,
    driver: Driver,
    /// The report and the counts of step 0.
    report: Report,
    counts: Counts,
}

#[derive(Default)]
pub(super) struct Copies {
    cache: SnapshotCache<(Snapshot, Position)>,
    pub(super) is_off: bool,
    /// The work since the last comparison.
    credit: u64,
}

/// One execution while it runs.
struct Runner<'a> {
    copies: &'a mut Copies,
    order: Order<'a>,
    observed: &'a mut Observed,
    statistics: &'a mut SnapshotCounts,
    is_restored: bool,
}

impl Copies {
    pub(super) fn clear(&mut self) {
        self.cache = SnapshotCache::default();
    }

    /// Returns the counts of a whole root, or those of a branch after its origin.
    pub(super) fn run(
        &mut self,
        order: Order<'_>,
        go_on: &mut Continue<'_>,
        observed: &mut Observed,
        statistics: &mut SnapshotCounts,
    ) -> Result<Counts, SetupError> {
        let mut world = order.campaign.open(order.recipe.combination)?;
        let mut runner = Runner { copies: self, order, observed, statistics, is_restored: false };
        Ok(apart(&mut *world, |run| {
            let counts = runner.execute(run, go_on);
            if runner.is_restored && runner.is_compared(run) {
                runner.compare(run);
            }
            let observed = &mut *runner.observed;
            let has_trace = observed.execution.fingerprint().is_some_and(order.is_reported);
            observed.capture = has_trace.then(|| observed.trace.capture(run)).flatten();
            counts
        }))
    }
}

fn has_ended(execution: &Execution) -> bool {
    execution.violation.is_some() || execution.ended_early
}

impl Runner<'_> {
    fn execute(&mut self, run: &mut dyn Run, go_on: &mut Continue<'_>) -> Counts {
        self.observed.forget_keys();
        self.observed.trace = TraceRecorder::default();
        self.observed.before = Path::default();
        let Some(mut position) = self.arrive(run) else { return Counts::default() };
        self.observed.before = position.path;
        self.observed.work_before = run.enabled().work();
        let earlier = Counts::of(run);
        go_on(run, position.driver, &mut position.report, self.observed);
        self.observed.execution.work = Some(run.enabled().work().saturating_sub(self.observed.work_before));
        let mut counts = Counts::of_branch(run, &earlier);
        if position.point.is_none() {
            counts = position.counts;
            counts.add(&Counts::of(run).since(&earlier));
        }
        counts.declare_goals_of(run);
        counts
    }

    /// Brings the world to the recipe's origin. `None` if the execution has ended before.
    fn arrive(&mut self, run: &mut dyn Run) -> Option<Position> {
        let Order { recipe, archive, campaign, .. } = self.order;
        let mut sections: Vec<_> = ancestors(recipe, archive).collect();
        let mut position = self.restore(run, &mut sections).or_else(|| self.boot(run))?;
        if position.point == recipe.parent() {
            return Some(position);
        }
        let Observed { execution, trace, before, .. } = &mut *self.observed;
        if position.point.is_none() {
            trace.record(0, run, &position.report, false);
        }
        before.clone_from(&position.path);
        let mut route = Route { driver: position.driver, sections, seeds: &campaign.options.seeds };
        resume(run, before.len(), &mut route, trace, &mut position.report, execution);
        self.statistics.steps_replayed += u64::from(execution.steps());
        let path = before.then(&execution.choices);
        // Then the processes are not deterministic, or the replay was canceled.
        if has_ended(execution) || path.len() != recipe.depth() {
            return None;
        }
        let position = Position { point: recipe.parent(), path, driver: route.driver, ..position };
        self.save(run, &position);
        Some(position)
    }

    /// Returns to the last snapshot on the way of the sections, and leaves only those that remain.
    fn restore(&mut self, run: &mut dyn Run, sections: &mut Vec<PathSection<'_>>) -> Option<Position> {
        let ends = sections.iter().map(|it| Some(Point { recipe: it.recipe.id, depth: it.until }));
        let mut deepest = None;
        // A copy of each section counts as used, so that the one after the boot outlasts its descendants.
        for (at, end) in ends.chain([None]).enumerate() {
            let held = self.copies.cache.nearest(self.order.key(end));
            deepest = deepest.or_else(|| Some((at, held?.clone())));
        }
        let (at, (snapshot, position)) = deepest?;
        if !run.restore(&snapshot, self.order.mode.watch) {
            // The machine is short of something, or has killed a process of the snapshot.
            self.copies.clear();
            return None;
        }
        if position.point.is_some() {
            sections.truncate(at + 1);
            sections[at].has_begun = true;
        }
        self.is_restored = true;
        self.statistics.branches += 1;
        Some(position)
    }

    fn boot(&mut self, run: &mut dyn Run) -> Option<Position> {
        let Order { mode, campaign, .. } = self.order;
        let mut report = Report::default();
        execute(run, mode, &[], None, &mut Unwatched, &mut report, &mut self.observed.execution);
        if has_ended(&self.observed.execution) {
            self.observed.trace.record(0, run, &report, false);
            return None;
        }
        let position = Position {
            point: None,
            path: Path::default(),
            driver: Driver::new(campaign.options.faults),
            report,
            counts: Counts::of(run),
        };
        self.save(run, &position);
        Some(position)
    }

    fn save(&mut self, run: &dyn Run, position: &Position) {
        let Copies { cache, is_off: false, .. } = self.copies else { return };
        let hold = |copy| cache.hold_copy(self.order.key(position.point), copy, position.clone());
        // An obstacle after the boot mostly passes, and costs only a short replay.
        if let Err(why) = self.order.copier.copy(run).and_then(|copy| copy.map_or(Ok(()), hold))
            && position.point.is_none()
        {
            self.statistics.off = Some(why);
        }
        self.statistics.bytes_max = self.statistics.bytes_max.max(cache.bytes());
    }

    fn is_compared(&mut self, run: &dyn Run) -> bool {
        let execution = &self.observed.execution;
        self.copies.credit += execution.work.unwrap_or(0);
        let is_sampled = self.order.campaign.options.snapshots == SnapshotUse::Compared
            || self.copies.credit >= COMPARED_ONE_IN * run.enabled().work();
        is_sampled && run.enabled().is_exact() && !execution.ended_early
            || execution.fingerprint().is_some_and(self.order.is_reported)
    }

    /// Replays the execution from the start. If the two differ, the replay counts.
    fn compare(&mut self, run: &mut dyn Run) {
        let observed = &mut *self.observed;
        let was_exact = run.enabled().is_exact();
        let work = run.enabled().work();
        let mut replay = Execution::default();
        let mut trace = TraceRecorder::default();
        let choices = observed.choices();
        execute(run, self.order.mode, &choices, None, &mut trace, &mut Report::default(), &mut replay);
        let has_same_steps = trace.ends_like(&observed.trace) && work == run.enabled().work();
        let is_same = replay.fingerprint() == observed.execution.fingerprint()
            && replay.choices == choices
            && (has_same_steps || !was_exact || !run.enabled().is_exact());
        observed.trace = trace;
        self.copies.credit = 0;
        self.statistics.steps_replayed += u64::from(replay.steps());
        // A canceled replay ends early, so its difference means nothing.
        let is_whole = !replay.ended_early && !cancel::requested();
        self.statistics.compared += u64::from(is_whole);
        if is_same {
            return;
        }
        let is_reported = observed.execution.fingerprint().is_some_and(self.order.is_reported);
        self.statistics.unconfirmed += u64::from(is_reported && !is_whole);
        if is_whole {
            self.statistics.note_difference("its copy lacks some state");
            self.copies.is_off = true;
            self.copies.clear();
        }
        observed.forget_keys();
        observed.before = Path::default();
        observed.execution = Execution { work: observed.execution.work, ..replay };
    }
}
