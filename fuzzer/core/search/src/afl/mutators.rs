//! LibAFL mutators around our mutations, and the stack that applies them.

use super::branching::BRANCHING;
use super::context::{Branching, Context};
use super::input::{Candidate, Picker};
use super::{Settings, State};
use crate::mutate::{MUTATORS, Mutate, MutationContext};
use crate::recipe::Recipe;
use crate::strategy::Mutants;
use libafl::Error;
use libafl::corpus::CorpusId;
use libafl::mutators::{MutationResult, Mutator};
use libafl::state::HasRand;
use libafl_bolts::Named;
use libafl_bolts::rands::Rand;
use misrule_world::Rng;
use std::borrow::Cow;

#[derive(Clone, Copy)]
enum Change {
    /// Changes a recipe.
    Branch(Branching),
    /// Edits a list of choices.
    Edit(Mutate),
}

/// One mutator. It marks the inputs that it changes, so that it gets credit for their coverage and failures.
struct TrackedMutator {
    name: Cow<'static, str>,
    /// Its bit in [`Candidate::mutators`].
    position: usize,
    change: Change,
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
        let has_changed = match self.change {
            Change::Branch(mutation) => mutation(input, &mut cx),
            Change::Edit(mutate) => edit(mutate, input, &mut cx),
        };
        input.mutators |= u16::from(has_changed) << self.position;
        Ok(if has_changed { MutationResult::Mutated } else { MutationResult::Skipped })
    }

    fn post_exec(&mut self, _state: &mut State, _new: Option<CorpusId>) -> Result<(), Error> {
        Ok(())
    }
}

/// Mean numbers of steps that the strategy draws after an edited schedule. Each edit picks one.
const TAILS: [u32; 3] = [1, 20, 200];

fn edit(mutate: Mutate, input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let other = cx.any_kept().map_or(&[][..], Recipe::script);
    let Settings { nodes, clients, contract, faults, .. } = *cx.settings;
    let cells = [cx.turn.exemplar.point.depth];
    let other_cells = [cx.rng.below(other.len() as u32)];
    let context =
        MutationContext { nodes, clients, contract, faults, cells: &cells, other: (other, &other_cells) };
    let mut choices = input.recipe.script().to_vec();
    if !mutate(&mut choices, &context, &mut cx.rng) {
        return false;
    }
    let tail = TAILS[cx.rng.below(TAILS.len() as u32) as usize];
    input.steps = choices.len() as u32 + cx.rng.geometric(tail);
    let edited = Recipe::of(cx.rng.next(), choices);
    input.recipe = Recipe { root: input.recipe.root, draws: input.recipe.draws, ..edited };
    input.picker = Picker::Strategy;
    input.is_keyed = true;
    true
}

/// The mutators of a strategy, stacked.
pub(super) struct Stack {
    kind: Option<Mutants>,
    mutators: Vec<TrackedMutator>,
}

impl Stack {
    pub(super) fn new(settings: &Settings) -> Self {
        let changes = match settings.mutants {
            None => Vec::new(),
            Some(Mutants::Branches) => BRANCHING.map(|(name, it)| (name, Change::Branch(it))).to_vec(),
            Some(Mutants::Edits) => MUTATORS.map(|(name, it)| (name, Change::Edit(it))).to_vec(),
        };
        assert!(changes.len() <= u16::BITS as usize, "each mutator has a bit in a candidate");
        let mutators = changes.into_iter().enumerate();
        let tracked = |(position, (name, change))| TrackedMutator {
            name: Cow::Borrowed(name),
            position,
            change,
            settings: *settings,
        };
        Self { kind: settings.mutants, mutators: mutators.map(tracked).collect() }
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
        if self.kind == Some(Mutants::Branches) {
            // Each mutator decides by itself whether it applies.
            for mutator in &mut self.mutators {
                mutator.mutate(state, input)?;
            }
            return Ok(MutationResult::Mutated);
        }
        // `extend` always applies, so this ends.
        let mut edits_left = 1 + state.rand_mut().below_or_zero(3);
        while edits_left > 0 {
            let at = state.rand_mut().below_or_zero(self.mutators.len());
            if self.mutators[at].mutate(state, input)? == MutationResult::Mutated {
                edits_left -= 1;
            }
        }
        Ok(MutationResult::Mutated)
    }

    fn post_exec(&mut self, _state: &mut State, _new: Option<CorpusId>) -> Result<(), Error> {
        Ok(())
    }
}
