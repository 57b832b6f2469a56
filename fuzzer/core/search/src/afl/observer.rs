//! LibAFL's observer: holds the observations of the last execution, and records its keys in the archive.

use super::input::Candidate;
use crate::archive::{Archive, Exemplar, Novelty};
use crate::observed::Observed;
use crate::recipe::Point;
use libafl::executors::ExitKind;
use libafl::observers::Observer;
use libafl::{Error, HasMetadata};
use libafl_bolts::Named;
use libafl_bolts::tuples::{Handle, MatchName, MatchNameRef};
use misrule_world::FacetId;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Holds the last execution. It is never serialized with content: a task runs in one process.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RunObserver {
    #[serde(skip)]
    pub(crate) observed: Observed,
    /// Steps this deep are not kept, since no branch fits after them; 0 if the strategy keeps no schedules.
    pub(crate) depth_max: u32,
    /// Whether the only cell is the end of a seed.
    pub(crate) keeps_only_ends: bool,
    /// The facets whose keys do not count.
    pub(crate) saturated: Vec<FacetId>,
}

/// The last execution, for feedbacks and the scheduler.
pub(super) fn observed<'a>(
    all: &'a impl MatchName,
    handle: &Handle<RunObserver>,
) -> Result<&'a Observed, Error> {
    let observer = all.get(handle).ok_or_else(|| Error::illegal_state("no run observer"))?;
    Ok(&observer.observed)
}

impl Named for RunObserver {
    fn name(&self) -> &Cow<'static, str> {
        &Cow::Borrowed("run")
    }
}

impl<S: HasMetadata> Observer<Candidate, S> for RunObserver {
    fn post_exec(&mut self, state: &mut S, input: &Candidate, _exit: &ExitKind) -> Result<(), Error> {
        let observed = &mut self.observed;
        observed.exemplars.clear();
        observed.new_points.clear();
        if !observed.is_keyed {
            return Ok(());
        }
        if self.keeps_only_ends {
            observed.keep_only_end(input.recipe.parent().is_none());
        }
        let archive = state.metadata_mut::<Archive>()?;
        archive.start_run();
        let recipe = input.recipe.id;
        let root = input.recipe.root;
        let mut keys = observed.keys.iter();
        for step in &observed.steps {
            let depth = step.number;
            // Copying a state takes longer the deeper it is; without snapshots each of about four branches
            // replays all steps.
            let price = if observed.has_snapshots { depth / 4 } else { depth.saturating_mul(4) };
            for key in keys.by_ref().take(step.keys as usize) {
                if self.saturated.contains(&(key.lens, key.facet)) {
                    continue;
                }
                let cell = match archive.record_key(*key, root) {
                    Novelty::New(cell) => {
                        observed.new_points.push((depth, (*key).into()));
                        cell
                    }
                    Novelty::Known(cell) => cell,
                    Novelty::Repeated | Novelty::LensFull => continue,
                };
                if let Some(event) = step.event
                    && depth < self.depth_max
                    && archive.wants(cell, root, price)
                {
                    let exemplar = Exemplar { point: Point { recipe, depth }, event, root, spent: price };
                    observed.exemplars.push((cell, exemplar));
                }
            }
        }
        debug_assert!(keys.as_slice().is_empty(), "each key belongs to a step");
        Ok(())
    }
}
