//! Choices that were written for some build of a target, and the names that they use.

use misrule_world::{Argument, Choice, NO_CLIENT, Operation, Vocabulary};
use serde::{Deserialize, Serialize};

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

/// A choice under other settings. Those may add operations, timers and local steps anywhere in their lists,
/// so this finds each by its name. `None` if that is gone.
pub(crate) fn renamed(mut choice: Choice, from: &Vocabulary, to: &Vocabulary) -> Option<Choice> {
    let find = |from: &[&str], to: &[&str], at: u8| {
        to.iter().position(|name| Some(name) == from.get(usize::from(at)))
    };
    match &mut choice {
        Choice::Request { operation, .. } => {
            let name = from.operations.get(usize::from(*operation))?.name;
            *operation = to.operations.iter().position(|it| it.name == name && it.weight > 0)? as u8;
        }
        Choice::Timer { timer, .. } => *timer = find(&from.timers, &to.timers, *timer)? as u8,
        Choice::Local { step, .. } => *step = find(&from.locals, &to.locals, *step)? as u8,
        _ => {}
    }
    Some(choice)
}

/// The `operation` field of each request for the operation `wanted`.
fn requests(choices: &mut [Choice], wanted: usize) -> impl Iterator<Item = &mut u8> {
    choices.iter_mut().filter_map(move |choice| match choice {
        Choice::Request { operation, .. } if usize::from(*operation) == wanted => Some(operation),
        _ => None,
    })
}

/// The form of an operation's argument in a schedule's text, which shows no ranges and writes all numbers
/// alike.
fn form(operation: &Operation) -> Argument {
    match operation.argument {
        Argument::Keyed { values, .. } => Argument::Keyed { keys: 0, values },
        Argument::Fresh | Argument::Below(_) | Argument::Peer => Argument::Fresh,
        same @ (Argument::None | Argument::Fields(_)) => same,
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
    /// Prepares choices for this build, whose vocabulary is `own`. `choices` use the names of `written`,
    /// which lists those of `own` first.
    ///
    /// A recovery is left out. An operation whose name is gone becomes an unused one with the same form of
    /// argument. A client that is gone becomes another one.
    pub fn new(mut choices: Vec<Choice>, own: &Vocabulary, written: &Vocabulary) -> Self {
        choices.retain(|choice| !matches!(choice, Choice::Recover { .. }));
        for (old, gone) in written.operations.iter().enumerate().skip(own.operations.len()) {
            if own.operations.iter().any(|operation| operation.name == gone.name) {
                continue;
            }
            // An operation that the script uses too cannot be the new name of this one.
            let is_alike = |(new, operation): &(usize, &Operation)| {
                operation.weight > 0
                    && form(operation) == form(gone)
                    && requests(&mut choices, *new).next().is_none()
            };
            let Some((new, _)) = own.operations.iter().enumerate().find(is_alike) else { continue };
            requests(&mut choices, old).for_each(|operation| *operation = new as u8);
        }
        for choice in &mut choices {
            match choice {
                Choice::Request { client, .. }
                | Choice::Retry { client, .. }
                | Choice::Abandon { client }
                    if *client != NO_CLIENT =>
                {
                    *client = client.checked_rem(own.clients).unwrap_or(NO_CLIENT);
                }
                _ => {}
            }
        }
        let mut used = [[0; 4]; 3];
        for (list, at) in choices.iter().copied().filter_map(name) {
            used[list as usize][usize::from(at / 64)] |= 1 << (at % 64);
        }
        // With open kinds, any kind may still turn up, so none counts as gone.
        let kinds = if own.open_kinds { usize::MAX } else { own.kinds.len() };
        Self { choices, lengths: [kinds, own.timers.len(), own.locals.len()], used }
    }

    /// The choices.
    pub fn choices(&self) -> &[Choice] {
        &self.choices
    }

    /// Removes the choices for which `keeps` returns false.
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
