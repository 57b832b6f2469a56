//! LibAFL mutators around our mutations, and the stack that applies them.

use super::branching::BRANCHING;
use super::context::{Branching, Context};
use super::input::Candidate;
use super::{Settings, State};
use libafl::Error;
use libafl::corpus::CorpusId;
use libafl::mutators::{MutationResult, Mutator};
use libafl::state::HasRand;
use libafl_bolts::Named;
use libafl_bolts::rands::Rand;
use misrule_world::Rng;
use std::borrow::Cow;

/// One mutator. It marks the inputs that it changes, so that it gets credit for their coverage and failures.
struct TrackedMutator {
    name: Cow<'static, str>,
    /// Its bit in [`Candidate::mutators`].
    position: usize,
    change: Branching,
    settings: Settings,
}

impl Named for TrackedMutator {
    fn name(&self) -> &Cow<'static, str> {
        &self.name
    }
}

impl Mutator<Candidate, State> for TrackedMutator {
    fn mutate(&mut self, state: &mut State, input: &mut Candidate) -> Result<MutationResult, Error> {
        let rng = Rng::new(state.rand_mut().next());
        let mut cx = Context::new(state, &self.settings, rng)?;
        let has_changed = (self.change)(input, &mut cx);
        input.mutators |= u16::from(has_changed) << self.position;
        Ok(if has_changed { MutationResult::Mutated } else { MutationResult::Skipped })
    }

    fn post_exec(&mut self, _state: &mut State, _new: Option<CorpusId>) -> Result<(), Error> {
        Ok(())
    }
}

/// The mutators of a strategy, stacked.
pub(super) struct Stack {
    mutators: Vec<TrackedMutator>,
}

impl Stack {
    pub(super) fn new(settings: &Settings) -> Self {
        const { assert!(BRANCHING.len() <= u16::BITS as usize, "each mutator has a bit in a candidate") };
        let mutators = BRANCHING.into_iter().enumerate().filter(|_| settings.is_guided);
        let tracked = |(position, (name, change))| TrackedMutator {
            name: Cow::Borrowed(name),
            position,
            change,
            settings: *settings,
        };
        Self { mutators: mutators.map(tracked).collect() }
    }

    /// The mutators' names, in the order of their bits in [`Candidate::mutators`].
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.mutators.iter().map(|mutator| &*mutator.name)
    }
}

impl Named for Stack {
    fn name(&self) -> &Cow<'static, str> {
        &Cow::Borrowed("stack")
    }
}

impl Mutator<Candidate, State> for Stack {
    /// Always changes the input, so that each stage runs one execution.
    fn mutate(&mut self, state: &mut State, input: &mut Candidate) -> Result<MutationResult, Error> {
        // Each mutator decides by itself whether it applies.
        for mutator in &mut self.mutators {
            mutator.mutate(state, input)?;
        }
        Ok(MutationResult::Mutated)
    }

    fn post_exec(&mut self, _state: &mut State, _new: Option<CorpusId>) -> Result<(), Error> {
        Ok(())
    }
}
