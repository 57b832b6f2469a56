//! Spots failing executions that may show another bug, without minimizing them.
//!
//! If all bugs of a target break one property, a frequent bug fills any sample of the failing executions. An
//! *outlier* is one that no earlier one explains: it lacks a kind of step of each, or fails in another kind.
//!
//! Where nodes are processes, all executions have the same kinds of steps. There a task tests which faults
//! each failing execution [needs](misrule_engine::bugs::needed_faults), and only those count.

use misrule_engine::Fingerprint;
use misrule_engine::bugs::Faults;
use misrule_world::{Choice, Role};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How many more outlines or needs a fingerprint may have each time that its count doubles. Checkpoints hold
/// a schedule for each.
const PER_DOUBLING: usize = 4;

/// A kind of choice, and the number of its message kind, timer, local step or operation.
type StepKind = (u8, u8);

fn step_kind(choice: Choice) -> Option<StepKind> {
    let number = match choice {
        Choice::Deliver(id) => id.kind,
        Choice::Timer { .. } | Choice::Local { .. } | Choice::Request { .. } => choice.about().1,
        _ if choice.role() == Role::Fault => 0,
        _ => return None,
    };
    Some((choice.kind_number(), number))
}

/// The kinds of steps in a failing schedule, and the kind of the step that fails.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    kinds: BTreeSet<StepKind>,
    last: Option<StepKind>,
}

impl Outline {
    pub(crate) fn of(choices: &[Choice]) -> Self {
        // `collect` would sort all steps first.
        let mut kinds = BTreeSet::new();
        kinds.extend(choices.iter().copied().filter_map(step_kind));
        Self { kinds, last: None }.ending_like(choices)
    }

    /// The same kinds of steps, failing where `choices` do.
    pub(crate) fn ending_like(&self, choices: &[Choice]) -> Self {
        Self { last: choices.last().copied().and_then(step_kind), ..self.clone() }
    }

    /// Whether the bug of this schedule may be that of the other too.
    pub(crate) fn explains(&self, other: &Self) -> bool {
        self.last == other.last && self.kinds.is_subset(&other.kinds)
    }
}

/// What tells apart the failing executions that were kept.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Outlines {
    of_outliers: BTreeMap<Fingerprint, Vec<Outline>>,
    /// The smallest sets come first.
    needs: BTreeMap<Fingerprint, Vec<Faults>>,
}

impl Outlines {
    /// Whether a fingerprint that was seen this often may have another outline, or other needs.
    pub(crate) fn has_room(&self, fingerprint: Fingerprint, seen: u64) -> bool {
        let kept = self.of_outliers.get(&fingerprint).map_or(0, Vec::len) + self.needs(fingerprint).len();
        kept < PER_DOUBLING * (seen.max(1).ilog2() as usize + 1)
    }

    /// Adds an outline unless an earlier one explains it. Returns whether it was added.
    pub(crate) fn add(&mut self, fingerprint: Fingerprint, outline: &Outline) -> bool {
        let earlier = self.of_outliers.entry(fingerprint).or_default();
        let is_new = !earlier.iter().any(|earlier| earlier.explains(outline));
        if is_new {
            earlier.push(outline.clone());
        }
        is_new
    }

    /// The faults that the earlier executions with this fingerprint need.
    pub(crate) fn needs(&self, fingerprint: Fingerprint) -> &[Faults] {
        self.needs.get(&fingerprint).map_or(&[], Vec::as_slice)
    }

    /// Adds the faults that an execution needs. Returns whether no earlier one needs the same.
    pub(crate) fn add_needs(&mut self, fingerprint: Fingerprint, needs: &Faults) -> bool {
        let earlier = self.needs.entry(fingerprint).or_default();
        let is_new = !earlier.contains(needs);
        if is_new {
            earlier.insert(earlier.partition_point(|it| it.len() <= needs.len()), needs.clone());
        }
        is_new
    }
}
