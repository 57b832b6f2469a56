//! Schedules that outlive a campaign: the seeds that it starts from, and the finds that it adds to them.

use crate::observed::Observed;
use misrule_engine::{Chooser, Execution, Fitter, Misfit, Mode, Script, Watcher, execute};
use misrule_world::{Choice, FacetId, Key, Report, Run, Setup, Vocabulary, Watch};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// A task replays seeds of about this many choices in all; fewer where nodes are processes.
const BATCH: (usize, usize) = (200_000, 2_000);

/// A schedule from an earlier campaign, perhaps of another build.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seed {
    /// The seed of the target's own draws.
    pub draws: u64,
    /// Its choices.
    pub script: Script,
}

/// A coverage point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Point {
    /// The position of its lens, and its facet.
    pub facet: FacetId,
    /// Which point of that facet it is.
    pub code: u64,
}

impl From<Key> for Point {
    fn from(key: Key) -> Self {
        Self { facet: (key.lens, key.facet), code: key.code }
    }
}

impl From<Point> for Key {
    fn from(Point { facet: (lens, facet), code }: Point) -> Self {
        Self { lens, facet, code }
    }
}

/// A passing execution, and coverage points that it reaches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Find {
    /// The seed of the target's own draws.
    pub draws: u64,
    /// The choices, as executed.
    pub choices: Vec<Choice>,
    /// The points, each after the number of the step that first reaches it, in the order of steps.
    pub points: Vec<(u32, Point)>,
    /// The kinds of its messages, if no vocabulary lists them: another process may not have met them.
    pub kinds: Vec<String>,
}

impl Find {
    /// The new coverage of an execution. A failing step is left out, or each campaign would begin with that failure.
    pub(crate) fn of(observed: &Observed, vocabulary: &Vocabulary) -> Option<Self> {
        let execution = &observed.execution;
        let passed =
            (execution.resumed + execution.steps()).checked_sub(has_failed_in_a_step(execution).into())?;
        let points = observed.new_points.iter().filter(|(step, _)| *step <= passed).copied().collect();
        let mut find = Self { draws: observed.draws, choices: observed.choices(), points, kinds: Vec::new() };
        find.retain(|_| true).then(|| find.named(vocabulary))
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
        !self.points.is_empty()
    }
}

fn has_failed_in_a_step(execution: &Execution) -> bool {
    execution.violation.is_some() && execution.recovery.is_none()
}

/// What became of the seeds of a campaign.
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
pub(crate) fn batches(seeds: &[Seed], has_processes: bool) -> Vec<Range<usize>> {
    let (mut batches, mut begin, mut choices) = (Vec::new(), 0, 0);
    for (at, seed) in seeds.iter().enumerate() {
        // Starting an execution costs about as much as 50 steps.
        choices += seed.script.choices().len() + 50;
        if choices >= if has_processes { BATCH.1 } else { BATCH.0 } || at + 1 == seeds.len() {
            batches.push(begin..at + 1);
            (begin, choices) = (at + 1, 0);
        }
    }
    batches
}

impl Seed {
    /// Executes it outside a campaign, on a world that was opened with `setup`. Returns all that it reaches before any failure,
    /// and the execution. `alive` is called after each step.
    pub fn measure(&self, run: &mut dyn Run, setup: &Setup, alive: &mut dyn FnMut()) -> (Find, Execution) {
        let model = misrule_models::has_model_lens(&setup.lenses);
        let watch = Watch { keys: true, model, ..Watch::default() };
        let mode = Mode { seed: self.draws, watch, misfit: Misfit::Skip };
        let mut fitted = Fitted(&self.script, Fitter::default());
        let mut reached = Reached { points: Vec::new(), seen: FxHashSet::default(), alive };
        let mut execution = Execution::default();
        execute(run, mode, &[], Some(&mut fitted), &mut reached, &mut Report::default(), &mut execution);
        let find = Find {
            draws: self.draws,
            choices: execution.choices.clone(),
            points: reached.points,
            kinds: Vec::new(),
        };
        (find, execution)
    }
}

struct Fitted<'a>(&'a Script, Fitter);

impl Chooser for Fitted<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.1.next(self.0, run.enabled())
    }
}

struct Reached<'a> {
    points: Vec<(u32, Point)>,
    seen: FxHashSet<Key>,
    alive: &'a mut dyn FnMut(),
}

impl Watcher for Reached<'_> {
    fn saw(&mut self, step: u32, _: &dyn Run, report: &Report) {
        (self.alive)();
        if report.violation.is_none() {
            let new = report.keys.iter().filter(|key| self.seen.insert(**key));
            self.points.extend(new.map(|key| (step, Point::from(*key))));
        }
    }
}
