//! LibAFL's mutator, which applies ours one after the other.

use super::branching::{BRANCHING, Context};
use super::input::Candidate;
use super::{Settings, State};
use libafl::corpus::CorpusId;
use libafl::mutators::{MutationResult, Mutator};
use libafl::state::HasRand;
use libafl::{Error, HasMetadata};
use libafl_bolts::Named;
use libafl_bolts::rands::Rand;
use misrule_world::Rng;
use std::borrow::Cow;

/// It marks each input with the mutators that change it, which get credit for its coverage and failures.
pub(super) struct Stack(pub(super) Settings);

impl Named for Stack {
    fn name(&self) -> &Cow<'static, str> {
        &Cow::Borrowed("stack")
    }
}

impl Mutator<Candidate, State> for Stack {
    /// Always changes the input, so that each stage runs one execution.
    fn mutate(&mut self, state: &mut State, input: &mut Candidate) -> Result<MutationResult, Error> {
        const { assert!(BRANCHING.len() <= u16::BITS as usize, "each mutator has a bit in a candidate") };
        debug_assert!(self.0.is_guided, "only a guided strategy plans a mutant");
        // Each mutator decides by itself whether it applies.
        for (bit, (_, change)) in BRANCHING.into_iter().enumerate() {
            let rng = Rng::new(state.rand_mut().next());
            let mut cx =
                Context { archive: state.metadata()?, turn: state.metadata()?, settings: &self.0, rng };
            let has_changed = change(input, &mut cx);
            input.mutators |= u16::from(has_changed) << bit;
        }
        Ok(MutationResult::Mutated)
    }

    fn post_exec(&mut self, _state: &mut State, _new: Option<CorpusId>) -> Result<(), Error> {
        Ok(())
    }
}
