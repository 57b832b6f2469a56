//! Connects a [`Climber`] to LibAFL's loop. It is metadata of the state, and its branches are turns of the
//! scheduler.

use super::Settings;
use super::metadata::impl_metadata;
use super::turn::Turn;
use crate::archive::{Archive, Visit};
use crate::hill_climbing::{Attempt, Climber, draw_aim};
use crate::recipe::Mutation;
use libafl::{Error, HasMetadata};
use misrule_world::Rng;

impl_metadata!(Climber);

/// Calls `work` with the climber and the archive of a state.
pub(super) fn with_climber<R>(
    state: &mut impl HasMetadata,
    work: impl FnOnce(&mut Climber, &mut Archive) -> R,
) -> Result<R, Error> {
    // LibAFL lends only one piece of metadata at a time.
    let mut climber = std::mem::take(state.metadata_mut::<Climber>()?);
    let result = work(&mut climber, state.metadata_mut()?);
    *state.metadata_mut()? = climber;
    Ok(result)
}

/// The turn for one branch of the climber.
pub(super) fn turn_of(origin: Visit, attempt: Attempt, archive: &Archive) -> Turn {
    let facet = archive.cell(origin.cell).facet();
    let mut turn = Turn::new(origin.cell, facet, origin.exemplar, None, 0);
    turn.attempt = Some(attempt);
    turn
}

/// The mutations of an execution from the start. `attempt` is set if it belongs to a climb.
pub(super) fn root_mutations(attempt: Option<Attempt>, settings: &Settings, rng: &mut Rng) -> Vec<Mutation> {
    let mut mutations = attempt.map_or_default(|it| it.mutations(None, settings.numbers, rng));
    if settings.has_scenario && !attempt.is_some_and(Attempt::is_short) {
        mutations.push(draw_aim(rng));
    }
    mutations
}
