//! The counts of an observer. [`Tally`] is released and cannot gain fields, so they travel in its lists,
//! under names that end in `@spec`.

use super::{at_spec, kept, spec_lens_name};
use crate::report::tally::Tally;

type Counts = Vec<(&'static str, u64)>;

/// The totals travel among the transitions. Their names have a space, so no action can have the same.
const TOTALS: [&str; 4] = ["followed executions", "followed steps", "refused executions", "work done"];

/// Statistics of checking executions against a specification.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SpecCounts {
    /// Executions that the specification followed, from the start or from a snapshot.
    pub executions: u64,
    /// Steps of nodes that the specification allowed.
    pub steps: u64,
    /// Executions in which the specification refused a step, or an invariant was violated.
    pub refused: u64,
    /// Units of evaluation work: about one for each operator applied and each element visited.
    pub work: u64,
    /// Each action, and in how many steps it was taken.
    pub actions: Counts,
    /// Each deviation, and in how many steps it was taken.
    pub deviations: Counts,
    /// Each reason why the specification could not follow an execution to its end, with the number of such
    /// executions. They neither pass nor fail.
    pub out_of_bounds: Counts,
}

impl SpecCounts {
    /// The increase of each count since `before`, which must come from the same observer.
    #[must_use]
    pub fn since(&self, before: &Self) -> Self {
        let less = |now: &Counts, before: &Counts| -> Counts {
            let earlier =
                |name| before.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count);
            now.iter().map(|(name, count)| (*name, count - earlier(*name))).collect()
        };
        let mut out_of_bounds = less(&self.out_of_bounds, &before.out_of_bounds);
        out_of_bounds.retain(|(_, count)| *count > 0);
        out_of_bounds.sort_unstable();
        Self {
            executions: self.executions - before.executions,
            steps: self.steps - before.steps,
            refused: self.refused - before.refused,
            work: self.work - before.work,
            actions: less(&self.actions, &before.actions),
            deviations: less(&self.deviations, &before.deviations),
            out_of_bounds,
        }
    }
}

impl Tally {
    /// The specification's counts, or `None` if the target has no specification.
    pub fn of_spec(&self) -> Option<SpecCounts> {
        let own = |counts: &Counts| -> Counts {
            counts.iter().filter_map(|(name, count)| Some((spec_lens_name(name)?, *count))).collect()
        };
        let (totals, actions): (Counts, Counts) =
            own(&self.transitions).into_iter().partition(|(name, _)| TOTALS.contains(name));
        let [executions, steps, refused, work] =
            TOTALS.map(|name| totals.iter().find(|(known, _)| *known == name).map(|(_, count)| *count));
        Some(SpecCounts {
            executions: executions?,
            steps: steps?,
            refused: refused?,
            work: work?,
            actions,
            deviations: own(&self.deviations),
            out_of_bounds: own(&self.undecided),
        })
    }

    /// The counts of the target's checker and its Rust model, without those of the specification.
    #[must_use]
    pub fn without_spec(&self) -> Self {
        let mut own = self.clone();
        for counts in [&mut own.transitions, &mut own.deviations, &mut own.undecided] {
            counts.retain(|(name, _)| spec_lens_name(name).is_none());
        }
        own
    }

    /// Adds the counts of a specification.
    pub fn add_spec(&mut self, counts: &SpecCounts) {
        let marked = |counts: &[(&str, u64)]| -> Counts {
            counts.iter().map(|(name, count)| (kept(&at_spec(name)), *count)).collect()
        };
        let totals = TOTALS.into_iter().zip([counts.executions, counts.steps, counts.refused, counts.work]);
        let transitions: Counts = totals.chain(counts.actions.iter().copied()).collect();
        self.add(&Self {
            transitions: marked(&transitions),
            deviations: marked(&counts.deviations),
            undecided: marked(&counts.out_of_bounds),
            ..Self::default()
        });
    }
}
