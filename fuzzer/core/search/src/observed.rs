//! What one execution of a campaign showed.

use crate::archive::Exemplar;
use crate::coverage::Point;
use crate::path::Path;
use crate::step::Event;
use misrule_engine::{Capturing, Combination, Execution};
use misrule_world::{Choice, Key};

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

    /// The last `count` choices up to step `number`, without those before the snapshot.
    pub(crate) fn choices_up_to(&self, number: u32, count: u32) -> &[Choice] {
        let end = number - self.execution.resumed;
        &self.execution.choices[end.saturating_sub(count) as usize..end as usize]
    }
}

/// A step that made keys.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyedStep {
    /// Its number, counted from the start.
    pub(crate) number: u32,
    /// None at the start.
    pub(crate) event: Option<Event>,
    /// How many keys it made.
    pub(crate) keys: u32,
}
