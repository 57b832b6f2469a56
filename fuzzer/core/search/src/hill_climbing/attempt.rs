//! The two kinds of branches that the climber runs.

use crate::recipe::{Mutation, Position};
use misrule_engine::Numbers;
use misrule_engine::sampler::one_of;
use misrule_world::{NodeId, Rng};

/// After how many steps without a further stage a long branch ends. The rounds of protocols differ in length,
/// so each branch draws one of these.
const LONG_STEPS: [u32; 4] = [16, 32, 64, 256];
/// An execution takes the choice of a scenario's next stage in one of this many steps. A stage says what
/// happens and not when, so some executions take it at once, and others after many steps of the sampler.
const AIM_ONE_IN: [u32; 4] = [1, 2, 6, 24];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    /// A *try*: the enabled choice at this [`Position`], and a few steps that follow from it.
    Short { order: u64, index: u32 },
    /// An action, and then the sampler.
    Long,
}

impl Attempt {
    pub(crate) fn is_short(self) -> bool {
        self != Self::Long
    }

    /// The mutations of a branch from a step of this node.
    pub(crate) fn mutations(self, node: Option<NodeId>, numbers: &Numbers, rng: &mut Rng) -> Vec<Mutation> {
        match self {
            Self::Short { order, index } => {
                let steps = one_of(numbers.try_steps, rng);
                vec![Mutation::Try(node, Position { order, index }), Mutation::StallLimit(steps)]
            }
            Self::Long => {
                let lengths = numbers.branch_lengths.unwrap_or(&LONG_STEPS);
                vec![Mutation::StallLimit(lengths[rng.below(lengths.len() as u32) as usize])]
            }
        }
    }
}

/// Draws how soon an execution takes the choice of a scenario's next stage.
pub(crate) fn draw_aim(rng: &mut Rng) -> Mutation {
    Mutation::Aim(one_of(AIM_ONE_IN, rng))
}
