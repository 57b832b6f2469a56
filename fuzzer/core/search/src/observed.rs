//! What one execution of a campaign showed.

use crate::archive::{Archive, Exemplar};
use crate::coverage::Point;
use crate::path::Path;
use crate::step::Event;
use crate::strategy::Strategy;
use misrule_engine::{Capturing, Combination, Execution, Watcher};
use misrule_interpose::snapshots::beat;
use misrule_world::{Choice, Key, Report, Run};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;

/// The last execution of a campaign, in buffers that are reused.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// What happened.
    pub(crate) execution: Execution,
    /// The seed of the target's own draws.
    pub(crate) draws: u64,
    /// Its values of the settings that vary.
    pub(crate) combination: Combination,
    /// Its trace, if nodes are processes.
    pub(crate) capturing: Capturing,
    /// The choices before the snapshot that it began from.
    pub(crate) before: Path,
    /// Steps that it replayed to get to its origin.
    pub(crate) returned: u32,
    /// The keys of the steps after its origin, in order.
    pub(crate) keys: Vec<Key>,
    /// The steps that made them.
    pub(crate) steps: Vec<KeyedStep>,
    /// The cells that were new, each after the number of its step.
    pub(crate) new_points: Vec<(u32, Point)>,
    /// How rare its cells are, summed.
    pub(crate) gain: u64,
    /// The cells that want it as an exemplar, by their position in the archive.
    pub(crate) exemplars: Vec<(u32, Exemplar)>,
    /// Whether lenses looked at it.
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

    /// Forgets all keys. If `is_kept`, its last step gets one that all such ends share.
    pub(crate) fn keep_only_end(&mut self, is_kept: bool) {
        let last = self.steps.last().copied().filter(|_| is_kept);
        self.forget_keys();
        self.keys.extend(last.map(|_| Key::default()));
        self.steps.extend(last.map(|last| KeyedStep { keys: 1, ..last }));
    }

    /// Whether two runs of one branch showed the search the same.
    pub(crate) fn is_same_branch(&self, other: &Self) -> bool {
        let end = |it: &Execution| (it.resumed, it.skipped, it.fingerprint(), it.recovery, it.disk_full);
        end(&self.execution) == end(&other.execution)
            && self.choices() == other.choices()
            && (&self.keys, &self.steps) == (&other.keys, &other.steps)
    }

    /// The last `count` choices up to step `number`, without those before the snapshot.
    pub(crate) fn choices_up_to(&self, number: u32, count: u32) -> &[Choice] {
        let end = number - self.execution.resumed;
        &self.execution.choices[end.saturating_sub(count) as usize..end as usize]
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

/// A strategy that hears of each step's keys, and the archive that it may read.
type Listener<'a> = (&'a RefCell<Box<dyn Strategy>>, &'a Archive);

/// Records the keys of an execution's steps.
pub(crate) struct Recorder<'a> {
    /// The steps before this one have been counted in an earlier execution.
    from: u32,
    keys: &'a mut Vec<Key>,
    steps: &'a mut Vec<KeyedStep>,
    listener: Option<Listener<'a>>,
    pub(crate) capturing: &'a mut Capturing,
}

impl<'a> Recorder<'a> {
    /// For an execution whose origin is at `depth`. Also returns the buffer for that execution.
    pub(crate) fn new(
        observed: &'a mut Observed,
        depth: u32,
        listener: Option<Listener<'a>>,
    ) -> (Self, &'a mut Execution) {
        observed.forget_keys();
        let Observed { execution, capturing, keys, steps, .. } = observed;
        // A branch's ancestors have counted the steps up to its origin. A root also counts the start, step 0.
        let from = if depth > 0 { depth + 1 } else { 0 };
        (Self { from, keys, steps, listener, capturing }, execution)
    }
}

impl Watcher for Recorder<'_> {
    fn saw(&mut self, number: u32, run: &dyn Run, report: &Report) {
        beat();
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
