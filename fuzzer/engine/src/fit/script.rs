//! Choices that were written for some build of a target, and the names that they use.

use misrule_world::{Choice, Vocabulary};
use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// A list of names in a vocabulary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum List {
    Kinds,
    Timers,
    Locals,
}

/// A list and a position in it.
pub(super) type Name = (List, u8);

pub(super) fn name(choice: Choice) -> Option<Name> {
    match choice {
        Choice::Timer { timer, .. } => Some((List::Timers, timer)),
        Choice::Local { step, .. } => Some((List::Locals, step)),
        _ => choice.message().map(|id| (List::Kinds, id.kind)),
    }
}

/// Choices for a [`Fitter`](super::Fitter). They may have names that this build lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Script {
    choices: Vec<Choice>,
    /// For each list, how many names this build has.
    lengths: [usize; 3],
    /// For each list, the bit set of names that the choices use.
    used: [[u64; 4]; 3],
}

impl Script {
    /// `choices` use the names of `written`, which has those of `own` first. An operation that `own` lacks becomes one with
    /// such an argument that the choices do not use. A recovery is left out.
    pub fn new(mut choices: Vec<Choice>, own: &Vocabulary, written: &Vocabulary) -> Self {
        choices.retain(|choice| !matches!(choice, Choice::Recover { .. }));
        for old in own.operations.len()..written.operations.len() {
            let is_used = |wanted: usize| {
                choices.iter().any(
                    |it| matches!(it, Choice::Request { operation, .. } if usize::from(*operation) == wanted),
                )
            };
            let form = discriminant(&written.operations[old].argument);
            let alike = |new: &usize| discriminant(&own.operations[*new].argument) == form && !is_used(*new);
            let Some(new) = (0..own.operations.len()).find(alike) else { continue };
            for choice in &mut choices {
                match choice {
                    Choice::Request { operation, .. } if usize::from(*operation) == old => {
                        *operation = new as u8
                    }
                    _ => {}
                }
            }
        }
        let mut used = [[0; 4]; 3];
        for (list, at) in choices.iter().copied().filter_map(name) {
            used[list as usize][usize::from(at / 64)] |= 1 << (at % 64);
        }
        let kinds = if own.open_kinds { usize::MAX } else { own.kinds.len() };
        Self { choices, lengths: [kinds, own.timers.len(), own.locals.len()], used }
    }

    /// The choices.
    pub fn choices(&self) -> &[Choice] {
        &self.choices
    }

    /// Leaves out the choices that `keeps` refuses.
    pub fn retain(&mut self, keeps: impl FnMut(&Choice) -> bool) {
        self.choices.retain(keeps);
    }

    /// Whether this build lacks the name.
    pub(super) fn is_gone(&self, (list, at): Name) -> bool {
        usize::from(at) >= self.lengths[list as usize]
    }

    /// Whether no choice has the name, so that it may be new in this build.
    pub(super) fn is_unused(&self, (list, at): Name) -> bool {
        self.used[list as usize][usize::from(at / 64)] >> (at % 64) & 1 == 0
    }
}
