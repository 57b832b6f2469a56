//! The snapshots of a worker. They outlive its tasks, and no result depends on which ones it holds.
//!
//! A snapshot is made when the search first returns to a point, not when it keeps the schedule: most kept
//! schedules are replaced before they are used. A target without snapshots replays instead, because forking
//! the worker costs more than the replay.

use crate::archive::Archive;
use crate::campaign::Campaign;
use crate::driver::{Driver, Leg, Route};
use crate::path::Path;
use crate::recipe::Point;
use crate::varying::Worlds;
use misrule_engine::{Combination, Execution, Mode, Unwatched, apart, execute, resume};
use misrule_world::{Report, SetupError, Snapshot, Watch};
use std::collections::BTreeMap;

/// Snapshots held at once; the least recently used one is dropped.
const HELD_MAX: usize = 500;
/// A replay longer than twice this gets a snapshot this many steps before its end: the next return often
/// rewinds a little further.
const STOP: u32 = 150;

/// The world and the sampler at a point, and the choices that lead there.
#[derive(Clone)]
pub(crate) struct Saved {
    pub(crate) snapshot: Snapshot,
    pub(crate) driver: Driver,
    pub(crate) path: Path,
}

/// A cache of states that the search returns to. Use one for one campaign only.
#[derive(Default)]
pub struct Snapshots {
    /// By recipe and depth, each with the time of its last use.
    held: BTreeMap<(u64, u32), (Saved, u64)>,
    /// The keys of `held`, by the time of their last use.
    by_use: BTreeMap<u64, (u64, u32)>,
    /// Counts uses.
    clock: u64,
    /// Replays run in worlds of their own, so that a task's counts do not depend on them.
    worlds: Worlds,
    can_save: Option<CanSave>,
    /// The worlds in which a specification follows a sample, between two tasks.
    pub(crate) followed: Worlds,
    report: Report,
    execution: Execution,
}

/// Whether a target has snapshots. Its nodes may support them while its model's mapping does not.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct CanSave {
    pub(crate) with_model: bool,
    pub(crate) without_model: bool,
}

/// What a replay needs.
#[derive(Clone, Copy)]
pub(crate) struct Replay<'a> {
    pub(crate) archive: &'a Archive,
    pub(crate) mode: Mode,
    pub(crate) campaign: &'a Campaign<'a>,
    pub(crate) combination: Combination,
}

impl Snapshots {
    /// Opens the world for replays and tries to save its first state, unless that is done.
    pub(crate) fn prepare(&mut self, seed: u64, campaign: &Campaign<'_>) -> Result<CanSave, SetupError> {
        if let Some(can_save) = self.can_save {
            return Ok(can_save);
        }
        let usual = Combination::default();
        self.worlds.enter(usual, || campaign.open(usual))?;
        let mut can_save = |model: bool| {
            let watch = Watch { keys: true, model, conformance: model, trace: false };
            apart(self.worlds.current_mut(), |run| {
                run.reset(seed, watch, &mut self.report);
                self.report.violation.is_none() && run.save().is_some()
            })
        };
        let without_model = can_save(false);
        let with_model = can_save(true);
        if !without_model && !with_model {
            self.worlds = Worlds::default();
        }
        Ok(*self.can_save.insert(CanSave { with_model, without_model }))
    }

    /// The state at a point: held, or replayed from the nearest one that is. `None` if the target cannot save
    /// it.
    pub(crate) fn at(&mut self, point: Point, replay: Replay<'_>) -> Option<Saved> {
        let (legs, from) = self.route(point, replay.archive)?;
        let begin = from.as_ref().map_or(0, |saved| saved.path.len());
        if begin == point.depth {
            return from;
        }
        if point.depth - begin > 2 * STOP {
            let stop = replay.archive.rewound(point, STOP);
            let (legs, from) = self.route(stop, replay.archive)?;
            self.replay(stop, legs, from, replay)?;
            let (legs, from) = self.route(point, replay.archive)?;
            return self.replay(point, legs, from, replay);
        }
        self.replay(point, legs, from, replay)
    }

    /// The legs to a point from the last snapshot on its path, or from the start.
    fn route<'a>(&mut self, point: Point, archive: &'a Archive) -> Option<(Vec<Leg<'a>>, Option<Saved>)> {
        let mut legs = Vec::new();
        let mut next = Some(point);
        while let Some(Point { recipe: id, depth }) = next {
            let recipe = archive.recipe(id)?;
            let nearest = self.held.range_mut((id, 0)..=(id, depth)).next_back();
            legs.push(Leg { recipe, until: depth, has_begun: nearest.is_some() });
            if let Some((key, (saved, used))) = nearest {
                self.clock += 1;
                self.by_use.remove(used);
                *used = self.clock;
                self.by_use.insert(self.clock, *key);
                return Some((legs, Some(saved.clone())));
            }
            next = recipe.parent();
        }
        Some((legs, None))
    }

    /// Runs the legs from a snapshot or from the start, and holds a snapshot of the point at their end.
    fn replay(
        &mut self,
        point: Point,
        legs: Vec<Leg<'_>>,
        from: Option<Saved>,
        replay: Replay<'_>,
    ) -> Option<Saved> {
        let report = &mut self.report;
        let execution = &mut self.execution;
        let (driver, path, start) = match from {
            Some(saved) => (saved.driver, saved.path, Some(saved.snapshot)),
            None => (Driver::new(replay.campaign.options.faults), Path::default(), None),
        };
        let mut route = Route { driver, legs, seeds: &replay.campaign.options.seeds };
        let mut snapshot = None;
        self.worlds.enter(replay.combination, || replay.campaign.open(replay.combination)).ok()?;
        apart(self.worlds.current_mut(), |run| {
            match &start {
                Some(start) if run.restore(start, replay.mode.watch) => {
                    resume(run, path.len(), &mut route, &mut Unwatched, report, execution);
                }
                Some(_) => return,
                None => execute(run, replay.mode, &[], Some(&mut route), &mut Unwatched, report, execution),
            }
            // A replay that fails or ends early is not at the point.
            let has_arrived = execution.violation.is_none() && run.enabled().last().number == point.depth;
            if has_arrived {
                snapshot = run.save();
            }
        });
        let saved = Saved { snapshot: snapshot?, driver: route.driver, path: path.then(&execution.choices) };
        self.hold((point.recipe, point.depth), saved.clone());
        Some(saved)
    }

    fn hold(&mut self, key: (u64, u32), saved: Saved) {
        self.clock += 1;
        self.by_use.insert(self.clock, key);
        if let Some((_, used)) = self.held.insert(key, (saved, self.clock)) {
            self.by_use.remove(&used);
        }
        if self.held.len() > HELD_MAX
            && let Some((_, oldest)) = self.by_use.pop_first()
        {
            self.held.remove(&oldest);
        }
        debug_assert_eq!(self.held.len(), self.by_use.len(), "each snapshot has one time of use");
        debug_assert!(self.held.len() <= HELD_MAX, "the cache is bounded");
    }
}
