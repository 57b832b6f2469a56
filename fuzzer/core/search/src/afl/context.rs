//! The state that mutators can read.

use super::input::Candidate;
use super::turn::Turn;
use super::{Settings, State};
use crate::archive::Archive;
use crate::strategy::Part;
use libafl::{Error, HasMetadata};
use misrule_world::Rng;

/// Changes an input, and says whether it did.
pub(super) type Branching = fn(&mut Candidate, &mut Context<'_>) -> bool;

/// The archive, the current turn, the settings and an RNG, for one mutation.
pub(super) struct Context<'a> {
    pub(super) archive: &'a Archive,
    pub(super) turn: &'a Turn,
    pub(super) settings: &'a Settings,
    pub(super) rng: Rng,
}

impl<'a> Context<'a> {
    pub(super) fn new(state: &'a State, settings: &'a Settings, rng: Rng) -> Result<Self, Error> {
        let archive = state.metadata()?;
        let turn: &Turn = state.metadata()?;
        Ok(Self { archive, turn, settings, rng })
    }

    /// Whether the strategy leaves this part out.
    pub(super) fn lacks(&self, part: Part) -> bool {
        self.settings.without == Some(part)
    }
}
