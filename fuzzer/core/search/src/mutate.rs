//! The mutators of the strategy `corpus`, as plain functions over choices, and the counts of any mutator.

use crate::observed::Observed;
use misrule_engine::draw_keep;
use misrule_world::{Choice, ChoiceKind, Contract, FaultProfile, Keep, MessageId, NodeId, Rng, WriteOrder};
use serde::{Deserialize, Serialize};

/// The facts about the world and the corpus that a mutator can use.
pub struct MutationContext<'a> {
    /// How many nodes.
    pub nodes: NodeId,
    /// How many clients there are.
    pub clients: u8,
    /// The contract: faults outside it are never inserted.
    pub contract: Contract,
    /// The fault profile: faults that it does not draw are never inserted.
    pub faults: FaultProfile,
    /// Depths at which this schedule first reached cells.
    pub cells: &'a [u32],
    /// Another kept schedule, and the depths at which it first reached cells.
    pub other: (&'a [Choice], &'a [u32]),
}

impl MutationContext<'_> {
    /// Whether a mutator may insert choices of that kind.
    fn allows(&self, kind: ChoiceKind) -> bool {
        let possible = match kind {
            ChoiceKind::Cut | ChoiceKind::Clog => self.nodes > 1,
            ChoiceKind::Retry => self.clients > 0,
            _ => true,
        };
        possible && self.contract.allows(kind) && self.faults.draws(kind)
    }
}

/// The cost and the results of one mutator in a campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MutatorYield {
    /// The mutator.
    pub name: String,
    /// Mutants executed.
    pub executions: u64,
    /// Steps that they took.
    pub steps: u64,
    /// New cells that they reached.
    pub new_cells: u64,
    /// Mutants that failed.
    pub failures: u64,
}

impl MutatorYield {
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), executions: 0, steps: 0, new_cells: 0, failures: 0 }
    }

    /// Counts a mutant that this mutator helped to make.
    pub(crate) fn count(&mut self, observed: &Observed) {
        self.executions += 1;
        self.steps += u64::from(observed.execution.steps());
        self.new_cells += observed.new_points.len() as u64;
        self.failures += u64::from(observed.execution.violation.is_some());
    }

    /// Adds another task's counts for the same mutator.
    pub(crate) fn add(&mut self, other: &Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.new_cells += other.new_cells;
        self.failures += other.failures;
    }
}

/// A mutator: changes the choices and says whether it did.
pub type Mutate = fn(&mut Vec<Choice>, &MutationContext<'_>, &mut Rng) -> bool;

/// All mutators with their names.
pub const MUTATORS: [(&str, Mutate); 5] = [
    ("splice-at-cell", splice_at_cell),
    ("delete-run", delete_run),
    ("deliver-later", deliver_later),
    ("insert-fault", insert_fault),
    ("extend", extend),
];

/// The kinds that `insert-fault` inserts. `Retry` also stands for abandoning a call.
const INSERTED: [ChoiceKind; 6] = [
    ChoiceKind::Drop,
    ChoiceKind::Duplicate,
    ChoiceKind::Cut,
    ChoiceKind::Clog,
    ChoiceKind::Crash,
    ChoiceKind::Retry,
];

/// Longest run of choices that a mutator deletes, and farthest distance that it moves one.
const REACH: u32 = 32;

/// Follows the schedule to one of its cells, then continues as another schedule did from one of its own.
fn splice_at_cell(choices: &mut Vec<Choice>, context: &MutationContext<'_>, rng: &mut Rng) -> bool {
    let (other, other_cells) = context.other;
    let cut = any(context.cells, rng);
    let from = any(other_cells, rng);
    let Some((cut, from)) = cut.zip(from) else { return false };
    let old_suffix = choices.split_off((cut as usize).min(choices.len()));
    let new_suffix = &other[(from as usize).min(other.len())..];
    choices.extend_from_slice(new_suffix);
    old_suffix != new_suffix
}

/// Deletes a run of choices.
fn delete_run(choices: &mut Vec<Choice>, _material: &MutationContext<'_>, rng: &mut Rng) -> bool {
    if choices.is_empty() {
        return false;
    }
    let start = rng.below(choices.len() as u32) as usize;
    let length = rng.geometric(REACH / 8).min(REACH) as usize;
    choices.drain(start..(start + length).min(choices.len()));
    true
}

/// Moves the delivery of a message to a later place.
#[allow(clippy::ptr_arg, reason = "every mutator has the type `Mutate`")]
fn deliver_later(choices: &mut Vec<Choice>, _material: &MutationContext<'_>, rng: &mut Rng) -> bool {
    if choices.len() < 2 {
        return false;
    }
    let start = rng.below(choices.len() as u32 - 1) as usize;
    let Some(at) = (start..choices.len() - 1).find(|at| matches!(choices[*at], Choice::Deliver(_))) else {
        return false;
    };
    let room = (choices.len() - 1 - at) as u32;
    let by = 1 + rng.below(room.min(REACH)) as usize;
    choices[at..=at + by].rotate_left(1);
    true
}

/// Inserts a fault, mostly followed by its repair; or lets a waiting client retry or give up.
fn insert_fault(choices: &mut Vec<Choice>, context: &MutationContext<'_>, rng: &mut Rng) -> bool {
    let allowed = || INSERTED.into_iter().filter(|kind| context.allows(*kind));
    let drawn = rng.below(allowed().count() as u32) as usize;
    let Some(kind) = allowed().nth(drawn) else { return false };
    let nodes = u32::from(context.nodes);
    let at = rng.below(choices.len() as u32 + 1) as usize;
    let node = rng.below(nodes) as NodeId;
    let client = rng.below(u32::from(context.clients)) as u8;
    let from = node;
    let to = (node + 1 + rng.below(nodes - 1) as NodeId) % context.nodes;
    let (fault, undo) = match kind {
        ChoiceKind::Drop => return replace_delivery(choices, at, Choice::Drop),
        ChoiceKind::Duplicate => return insert_duplicate(choices, at),
        ChoiceKind::Cut => (Choice::Cut { from, to }, Choice::Heal { from, to }),
        ChoiceKind::Clog => (Choice::Clog { from, to }, Choice::Unclog { from, to }),
        ChoiceKind::Crash => {
            if change_crash(choices, at, context, rng) {
                return true;
            }
            let keep = Keep::prefix(rng.below(4) as u16);
            (Choice::Crash { node, keep }, Choice::Restart { node })
        }
        _ => {
            // Abandoned calls slow down the history checker, so clients mostly retry.
            let gives_up = rng.chance(1, 4);
            let choice = if gives_up { Choice::Abandon { client } } else { Choice::Retry { node, client } };
            choices.insert(at, choice);
            return true;
        }
    };
    debug_assert!(context.allows(fault.kind()), "a mutator inserts only faults that the contract allows");
    choices.insert(at, fault);
    if context.allows(undo.kind()) {
        let later = at + 1 + rng.below(REACH) as usize;
        choices.insert(later.min(choices.len()), undo);
    }
    true
}

/// Changes what the next crash keeps, or its crash point. Applies only if the contract lets a crash keep more
/// than a prefix.
fn change_crash(choices: &mut [Choice], from: usize, context: &MutationContext<'_>, rng: &mut Rng) -> bool {
    const UNITS: u32 = 12;
    if context.contract.disk.order == WriteOrder::Total || rng.chance(1, 2) {
        return false;
    }
    for choice in &mut choices[from..] {
        let before = *choice;
        match choice {
            Choice::CrashAt { at, .. } if rng.chance(1, 2) => *at = rng.below(UNITS) as u16,
            Choice::Crash { keep, .. } | Choice::CrashAt { keep, .. } => *keep = draw_keep(UNITS, rng),
            _ => continue,
        }
        return *choice != before;
    }
    false
}

/// Changes nothing: the tail that follows every mutant makes the difference.
fn extend(_choices: &mut Vec<Choice>, _material: &MutationContext<'_>, _rng: &mut Rng) -> bool {
    true
}

fn replace_delivery(choices: &mut [Choice], from: usize, with: fn(MessageId) -> Choice) -> bool {
    for choice in choices.iter_mut().skip(from) {
        if let Choice::Deliver(id) = *choice {
            *choice = with(id);
            return true;
        }
    }
    false
}

fn insert_duplicate(choices: &mut Vec<Choice>, from: usize) -> bool {
    let Some(at) = (from..choices.len()).find(|at| matches!(choices[*at], Choice::Deliver(_))) else {
        return false;
    };
    let Choice::Deliver(id) = choices[at] else { return false };
    choices.insert(at, Choice::Duplicate(id));
    true
}

fn any(depths: &[u32], rng: &mut Rng) -> Option<u32> {
    depths.get(rng.below(depths.len() as u32) as usize).copied()
}
