//! The observations of one execution: its choices, its verdict and its coverage.

use crate::archive::{Archive, Exemplar, Reached};
use crate::behavior::Difference;
use crate::coverage::Point;
use crate::path::Path;
use crate::step::Event;
use crate::strategy::Strategy;
use misrule_engine::{Capture, Combination, Execution, TraceRecorder, Watcher};
use misrule_interpose::snapshots::heartbeat;
use misrule_world::{Choice, Key, Report, Run, mix};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;

/// The last execution of a campaign, in buffers that are reused.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// The engine's record of the execution.
    pub(crate) execution: Execution,
    /// The seed of the target's own draws.
    pub(crate) draws: u64,
    /// Its values of the settings that vary.
    pub(crate) combination: Combination,
    /// Its trace, if nodes are processes.
    pub(crate) trace: TraceRecorder,
    /// If it began from a copy of processes, the whole execution if it has a failure to report.
    pub(crate) capture: Option<Capture>,
    /// The work of processes up to its origin.
    pub(crate) work_before: u64,
    /// The choices before the snapshot that it began from.
    pub(crate) before: Path,
    /// Steps that it replayed to get to its origin.
    pub(crate) returned: u32,
    /// The keys of the steps after its origin, in order.
    pub(crate) keys: Vec<Key>,
    /// The steps that made them.
    pub(crate) steps: Vec<KeyedStep>,
    /// The keys of the lenses that only measure.
    pub(crate) measured: Vec<Key>,
    /// The new coverage points, each with the number of its step.
    pub(crate) new_points: Vec<(u32, Point)>,
    /// The points that few enough executions have reached to make it a find, in the same form.
    pub(crate) rare_points: Vec<(u32, Point)>,
    /// Where it first differs from its digests, if it is a seed.
    pub(crate) difference: Option<Difference>,
    /// The cells that want it as an exemplar, by their position in the archive.
    pub(crate) exemplars: Vec<(u32, Exemplar)>,
    /// The cells that it has reached, in the lenses that a climb may start from.
    pub(crate) reached: Vec<Reached>,
    /// Whether it has got higher than the climb that it belongs to, which then goes on from it.
    pub(crate) has_climbed: bool,
    /// Whether lenses computed its coverage.
    pub(crate) is_keyed: bool,
    /// Whether the search can return to it without a replay.
    pub(crate) has_snapshots: bool,
}

impl Observed {
    /// All choices that led to where the execution ended.
    pub(crate) fn choices(&self) -> Vec<Choice> {
        let mut choices = self.before.choices();
        choices.extend_from_slice(&self.execution.choices);
        choices
    }

    pub(crate) fn forget_keys(&mut self) {
        self.keys.clear();
        self.steps.clear();
    }

    /// Whether two runs of one branch have the same choices, outcome and coverage.
    pub(crate) fn is_same_branch(&self, other: &Self) -> bool {
        let end = |it: &Execution| (it.resumed, it.skipped, it.fingerprint(), it.recovery, it.ended_early);
        end(&self.execution) == end(&other.execution)
            && self.choices() == other.choices()
            && (&self.keys, &self.steps) == (&other.keys, &other.steps)
    }
}

/// A step that made keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyedStep {
    /// Its number, counted from the start.
    pub(crate) number: u32,
    /// None at the start.
    pub(crate) event: Option<Event>,
    /// How many keys it made.
    pub(crate) keys: u32,
}

/// A strategy that receives each step's keys, and the archive that it may read.
type Listener<'a> = (&'a RefCell<Box<dyn Strategy>>, &'a Archive);

/// The slots of a recorder's cache of keys. Each execution clears them, so they are few.
const RECENT: usize = 256;

/// Records the keys of an execution's steps.
pub(crate) struct Recorder<'a> {
    /// The steps before this one have been counted in an earlier execution.
    from: u32,
    keys: &'a mut Vec<Key>,
    steps: &'a mut Vec<KeyedStep>,
    listener: Option<Listener<'a>>,
    /// A direct-mapped cache of the keys that it has recorded. Most steps repeat a key, and the archive
    /// counts only the first.
    recent: [Option<Key>; RECENT],
    pub(crate) trace: &'a mut TraceRecorder,
}

impl<'a> Recorder<'a> {
    /// For an execution whose origin is at `depth`. Also returns the buffer for that execution.
    pub(crate) fn new(
        observed: &'a mut Observed,
        depth: u32,
        listener: Option<Listener<'a>>,
    ) -> (Self, &'a mut Execution) {
        observed.forget_keys();
        let Observed { execution, trace, keys, steps, .. } = observed;
        // A branch's ancestors have counted the steps up to its origin. A root also counts the start, step 0.
        let from = if depth > 0 { depth + 1 } else { 0 };
        (Self { from, keys, steps, listener, recent: [None; RECENT], trace }, execution)
    }
}

impl Watcher for Recorder<'_> {
    fn on_step(&mut self, number: u32, run: &dyn Run, report: &Report) {
        heartbeat();
        self.trace.record(number, run, report, false);
        if report.keys.is_empty() || number < self.from {
            return;
        }
        let known = self.keys.len();
        for key in &report.keys {
            let slot = mix(key.code) as usize % RECENT;
            if self.recent[slot].replace(*key) != Some(*key) {
                self.keys.push(*key);
            }
        }
        if let keys @ 1.. = (self.keys.len() - known) as u32 {
            self.steps.push(KeyedStep { number, event: Event::of(run.enabled()), keys });
        }
        if let Some((strategy, archive)) = self.listener {
            strategy.borrow_mut().on_keys(&report.keys, archive);
        }
    }
}
