//! Schedules that outlive a campaign: the seeds that it starts from, and the finds that it adds to them.

use crate::behavior::{Digests, StepDigest};
use crate::coverage::Point;
use crate::observed::Observed;
use misrule_engine::{Chooser, Combination, Execution, Fitter, Script, Watcher};
use misrule_world::{Choice, Key, Report, Run, Setup, Vocabulary, Watch};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// A coverage corpus keeps this many executions for each point. They differ in all that the lenses ignore,
/// and a later change often shows in only one of them.
pub const FINDS_PER_POINT: u32 = 4;
/// A point beyond this step gets only one execution. Long ones would be nearly all of a corpus's size.
pub const SEVERAL_UNTIL: u32 = 1_000;

/// A task replays seeds of at most about this many choices in all.
const BATCH: usize = 200_000;
/// The same for a slow target.
const SLOW_BATCH: usize = 2_000;
/// Above [`SLOW_BATCH`], a task has about one in this many of all choices. A campaign that runs out of time
/// skips only whole ones, and a tokio service may take minutes for [`BATCH`] steps.
const BATCH_ONE_IN: usize = 32;
/// Starting an execution costs about as much as this many steps.
const START_COST: usize = 50;

/// A schedule from an earlier campaign, perhaps of another build.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seed {
    /// The seed of the target's own draws. A stored schedule and its branches keep the draws that it was
    /// found with, so the directories of several campaigns merge without drift.
    pub draws: u64,
    /// Its values of the settings that vary.
    pub combination: Combination,
    /// Its choices.
    pub script: Script,
    /// The recorded digests of its start and its first choices; none if they do not apply.
    pub digests: Vec<StepDigest>,
    /// The path of its file within the coverage corpus.
    pub file: String,
}

/// A passing execution, and coverage points that it reaches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Find {
    /// The seed of the target's own draws.
    pub draws: u64,
    /// Its values of the settings that vary.
    pub combination: Combination,
    /// The choices, as executed.
    pub choices: Vec<Choice>,
    /// The points, each with the number of the step that first reaches it, in the order of steps.
    pub points: Vec<(u32, Point)>,
    /// The names of its message kinds, if the vocabulary is open. Another process may not have seen them.
    pub kinds: Vec<String>,
    /// The digests of its start and its steps, if they were recorded.
    pub digests: Vec<StepDigest>,
}

impl Find {
    /// The rare coverage of an execution.
    pub(crate) fn of(observed: &Observed, vocabulary: &Vocabulary) -> Option<Self> {
        observed.rare_points.first()?;
        let execution = &observed.execution;
        let steps = execution.resumed + execution.steps();
        // Leave out a failing step, or each later campaign would begin with that failure.
        let passed = steps.checked_sub(has_failed_in_a_step(execution).into())?;
        let points = observed.rare_points.iter().filter(|(step, _)| *step <= passed).copied().collect();
        let mut find = Self {
            draws: observed.draws,
            combination: observed.combination,
            choices: observed.choices(),
            points,
            ..Self::default()
        };
        // Choices after the last point add no coverage.
        let has_points = find.retain(|_| true);
        has_points.then(|| find.named(vocabulary))
    }

    /// Replays the find, to record its digests. It may have begun from a snapshot, and hashing each step of
    /// each execution would slow the search.
    pub(crate) fn record_digests(&mut self, run: &mut dyn Run) {
        let mut digests = Digests::default();
        let execution = Execution::watched(run, self.draws, Watch::default(), &self.choices, &mut digests);
        // If the target is not deterministic, the digests may belong to other steps.
        if execution.choices == self.choices {
            self.digests = digests.0;
        }
    }

    fn named(mut self, vocabulary: &Vocabulary) -> Self {
        let messages = self.choices.iter().filter_map(Choice::message).filter(|_| vocabulary.open_kinds);
        self.kinds = messages.filter_map(|id| vocabulary.kind_name(id.kind)).map(str::to_owned).collect();
        self.kinds.sort();
        self.kinds.dedup();
        self
    }

    /// Keeps only these points, and the choices up to the last of them. Returns whether any is left.
    pub fn retain(&mut self, mut keeps: impl FnMut(Point) -> bool) -> bool {
        self.points.retain(|(_, point)| keeps(*point));
        self.choices.truncate(self.points.last().map_or(0, |(step, _)| *step as usize));
        self.digests.truncate(self.choices.len() + 1);
        !self.points.is_empty()
    }
}

fn has_failed_in_a_step(execution: &Execution) -> bool {
    execution.violation.is_some() && execution.recovery.is_none()
}

/// The counts of a campaign's seed replays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedCounts {
    /// How many were executed.
    pub replayed: u64,
    /// How many of those were repaired or cut.
    pub repaired: u64,
    /// Their steps. They count toward no budget.
    pub steps: u64,
    /// The coverage points that the seeds and the regression corpus reach.
    pub points: u64,
}

impl SeedCounts {
    pub(crate) fn add(&mut self, other: Self) {
        self.replayed += other.replayed;
        self.repaired += other.repaired;
        self.steps += other.steps;
    }
}

/// Divides seeds among tasks.
pub(crate) fn batches(seeds: &[Seed], is_slow: bool) -> Vec<Range<usize>> {
    let cost_of = |seed: &Seed| seed.script.choices().len() + START_COST;
    let share = seeds.iter().map(cost_of).sum::<usize>() / BATCH_ONE_IN;
    let cost_max = if is_slow { SLOW_BATCH } else { share.clamp(SLOW_BATCH, BATCH) };
    let mut batches = Vec::new();
    let mut begin = 0;
    let mut cost = 0;
    for (at, seed) in seeds.iter().enumerate() {
        cost += cost_of(seed);
        let end = at + 1;
        if cost >= cost_max || end == seeds.len() {
            batches.push(begin..end);
            begin = end;
            cost = 0;
        }
    }
    assert_eq!(begin, seeds.len(), "every seed is in a batch");
    batches
}

impl Seed {
    /// Executes the seed outside a campaign, on a world that was opened with `setup`. Returns its coverage
    /// before any failure, and the execution. `alive` is called after each step.
    pub fn measure(&self, run: &mut dyn Run, setup: &Setup, alive: &mut dyn FnMut()) -> (Find, Execution) {
        let model = misrule_models::has_model_lens(&setup.lenses);
        let watch = Watch { keys: true, model, ..Watch::default() };
        let mut fitted = Fitted { script: &self.script, fitter: Fitter::default() };
        let mut reached =
            Reached { points: Vec::new(), seen: FxHashSet::default(), digests: Digests::default(), alive };
        let execution = Execution::continued(run, self.draws, watch, &[], Some(&mut fitted), &mut reached);
        let find = Find {
            draws: self.draws,
            combination: self.combination,
            choices: execution.choices.clone(),
            points: reached.points,
            kinds: Vec::new(),
            digests: reached.digests.0,
        };
        (find, execution)
    }
}

/// Plays a script, fitted to this build.
struct Fitted<'a> {
    script: &'a Script,
    fitter: Fitter,
}

impl Chooser for Fitted<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.fitter.next(self.script, run.enabled())
    }
}

/// Collects each coverage point at the first step that reaches it, and the digests of all steps.
struct Reached<'a> {
    digests: Digests,
    points: Vec<(u32, Point)>,
    seen: FxHashSet<Key>,
    alive: &'a mut dyn FnMut(),
}

impl Watcher for Reached<'_> {
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        (self.alive)();
        self.digests.on_step(step, run, report);
        if report.violation.is_none() {
            let new = report.keys.iter().filter(|key| self.seen.insert(**key));
            self.points.extend(new.map(|key| (step, Point::from(*key))));
        }
    }
}
