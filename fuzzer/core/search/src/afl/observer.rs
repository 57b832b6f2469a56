//! LibAFL's observer: holds the observations of the last execution, and records its keys in the archive.

use super::climbing::with_climber;
use super::input::Candidate;
use crate::archive::{Archive, Exemplar, Novelty, Reached, Visit};
use crate::observed::Observed;
use crate::recipe::Point;
use crate::seeds::SEVERAL_UNTIL;
use libafl::executors::ExitKind;
use libafl::observers::Observer;
use libafl::{Error, HasMetadata};
use libafl_bolts::Named;
use libafl_bolts::tuples::{Handle, MatchName, MatchNameRef};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Copying a state takes longer the deeper it is: about one step for this many of its depth.
const DEPTH_PER_COPY_STEP: u32 = 4;
/// Without snapshots, each branch of a turn replays all steps, and a turn has about this many.
const REPLAYS_PER_TURN: u32 = 4;

/// Holds the last execution. It is never serialized with content: a task runs in one process.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RunObserver {
    #[serde(skip)]
    pub(crate) observed: Observed,
    /// Steps this deep are not kept, since no branch fits after them; 0 if the strategy keeps no schedules.
    pub(crate) depth_max: u32,
    /// The first executions that reach a point, up to this many, are finds.
    pub(crate) finds_per_point: u64,
    /// Bit set of the lenses whose cells a climb may start from.
    pub(crate) climbed_lenses: u64,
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
    fn post_exec(&mut self, state: &mut S, input: &Candidate, exit: &ExitKind) -> Result<(), Error> {
        let observed = &mut self.observed;
        observed.exemplars.clear();
        observed.new_points.clear();
        observed.rare_points.clear();
        observed.reached.clear();
        observed.has_climbed = false;
        if !observed.is_keyed {
            return Ok(());
        }
        let archive = state.metadata_mut::<Archive>()?;
        archive.start_run();
        let recipe = input.recipe.id;
        let root = input.recipe.root;
        let mut keys = observed.keys.iter();
        for step in &observed.steps {
            let depth = step.number;
            let price = if observed.has_snapshots {
                depth / DEPTH_PER_COPY_STEP
            } else {
                depth.saturating_mul(REPLAYS_PER_TURN)
            };
            for key in keys.by_ref().take(step.keys as usize) {
                let novelty = archive.record_key(*key, root);
                let (Novelty::New(cell) | Novelty::Known(cell)) = novelty else { continue };
                let is_new = novelty == Novelty::New(cell);
                if is_new {
                    observed.new_points.push((depth, (*key).into()));
                }
                let is_rare = archive.cell(cell).runs() <= self.finds_per_point;
                if is_new || (is_rare && depth <= SEVERAL_UNTIL) {
                    observed.rare_points.push((depth, (*key).into()));
                }
                let Some(event) = step.event.filter(|_| depth < self.depth_max) else { continue };
                let exemplar = Exemplar { point: Point { recipe, depth }, event, root, spent: price };
                if archive.wants(cell, root, price) {
                    observed.exemplars.push((cell, exemplar));
                }
                if self.climbed_lenses.checked_shr(key.lens.into()).is_some_and(|set| set & 1 != 0) {
                    observed.reached.push(Reached { visit: Visit { cell, exemplar }, is_new });
                }
            }
        }
        debug_assert!(keys.as_slice().is_empty(), "each key belongs to a step");
        // A failing execution is not kept, so no climb can go on from it.
        let can_be_kept = *exit == ExitKind::Ok;
        observed.has_climbed = with_climber(state, |climber, archive| {
            climber.observe(&observed.reached, input.climbs, can_be_kept, archive)
        })?;
        Ok(())
    }
}
