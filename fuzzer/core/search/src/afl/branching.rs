//! The mutators of guided search. `rewind` picks a point near the step that reached a cell, and the others
//! stack on it.

use super::Settings;
use super::input::{Candidate, Place};
use super::turn::Turn;
use crate::archive::{Archive, Exemplar};
use crate::hill_climbing::{Attempt, draw_aim};
use crate::recipe::{Mutation, Origin, Planned, Recipe, Trigger};
use crate::strategy::Part;
use misrule_engine::sampler::{Chance, one_of, small};
use misrule_world::{Rng, mix};

/// Changes an input, and says whether it did.
type Branching = fn(&mut Candidate, &mut Context<'_>) -> bool;

/// What a mutator can read, and its RNG.
pub(super) struct Context<'a> {
    pub(super) archive: &'a Archive,
    pub(super) turn: &'a Turn,
    pub(super) settings: &'a Settings,
    pub(super) rng: Rng,
}

impl Context<'_> {
    /// Whether the strategy leaves this part out.
    fn lacks(&self, part: Part) -> bool {
        self.settings.without == Some(part)
    }
}

/// The mutators with their names, in the order in which they apply.
pub(super) const BRANCHING: [(&str, Branching); 7] = [
    ("rewind", rewind),
    ("climb", climb),
    ("extend", extend),
    ("retune", retune),
    ("interrupt", interrupt),
    ("act", act),
    ("aim", aim),
];

/// How many steps a branch runs past the cell's step. Short branches of one snapshot share all state that
/// changes slowly, such as the logs, so many of them test little more than one does.
const LENGTHS: [u32; 8] = [64, 128, 128, 256, 256, 512, 512, 1_024];
/// The same for a branch that may interrupt a write. A bad recovery mostly shows at the restart.
const LENGTHS_AT_WRITES: [u32; 8] = [8, 8, 8, 8, 32, 128, 256, 512];
/// The same without snapshots. `extend` lengthens those that follow a long replay.
const LENGTHS_OF_REPLAYS: [u32; 8] = [32, 32, 64, 64, 128, 256, 256, 512];
/// The length in `frontier-without-suffixes`.
const ONLY_LENGTH: u32 = 128;

/// The weights of the places where a branch starts. [`Place::JustBefore`] has one for each disk operation of
/// the cell's step, because a call with many can be cut short in many places.
const AFTER_WEIGHT: u32 = 3;
const EARLIER_WEIGHT: u32 = 2;
const JUST_BEFORE_WEIGHT_MAX: u32 = 8;
/// An earlier start goes back at least this far. One step back is [`Place::JustBefore`].
const EARLIER_STEPS_MIN: u32 = 2;
/// A turn of the growth facet only continues its execution. A size, such as the number of answered requests,
/// grows only if nothing disturbs it.
const CONTINUE_GROWTH: Chance = Chance::of(1, 2);
/// A branch mutates the sampler's parameters. The others keep those that led to the cell.
const RETUNE: Chance = Chance::of(3, 4);
/// A branch with a fault in the code takes no action, which leaves the fault's own consequences undisturbed.
const ONLY_FAULT_IN_CODE: Chance = Chance::of(1, 2);
/// A branch from an earlier start takes actions, once a step like the cell's comes. That may be at another
/// time or node.
const ACT_AFTER_EARLIER_START: Chance = Chance::of(1, 2);
/// One more random action follows, so a branch has two on average.
const ANOTHER_ACTION: Chance = Chance::of(1, 2);

/// Makes the input a branch from just after the cell's step, from just before it if it writes, or from 2 to
/// 129 steps earlier.
fn rewind(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    if cx.turn.attempt.is_some() {
        return false;
    }
    let (place, back) = draw_place(cx);
    let origin = Origin::Branch(cx.archive.rewound(cx.turn.exemplar.point, back));
    let length = match place {
        _ if cx.lacks(Part::Suffixes) => ONLY_LENGTH,
        _ if let Some(own) = cx.settings.numbers.branch_lengths => {
            own[cx.rng.below(own.len() as u32) as usize]
        }
        _ if !cx.settings.has_snapshots => one_of(LENGTHS_OF_REPLAYS, &mut cx.rng),
        Place::JustBefore => one_of(LENGTHS_AT_WRITES, &mut cx.rng),
        Place::After | Place::Earlier | Place::Onward => one_of(LENGTHS, &mut cx.rng),
    };
    let recipe = Recipe { id: cx.rng.next(), origin, mutations: Vec::new(), ..input.recipe };
    *input = Candidate { recipe, steps: back + length, is_keyed: true, place, ..Candidate::default() };
    true
}

/// In place of `rewind`, makes the input a branch of a climb.
fn climb(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let Some(attempt) = cx.turn.attempt else { return false };
    let Exemplar { point, event, .. } = cx.turn.exemplar;
    let mutations = attempt.mutations(event.node, cx.settings.numbers, &mut cx.rng);
    let recipe = Recipe { id: cx.rng.next(), origin: Origin::Branch(point), mutations, ..input.recipe };
    // A short try takes the place of the sampler, so the other mutators have nothing to change.
    let place = if attempt.is_short() { Place::Onward } else { Place::After };
    // Its stall limit ends it.
    let steps = cx.settings.steps_max;
    *input = Candidate { recipe, steps, is_keyed: true, place, climbs: true, ..Candidate::default() };
    true
}

/// Lets the sampler make way for the choices that a scenario names.
fn aim(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let is_try = cx.turn.attempt.is_some_and(Attempt::is_short);
    let aims = cx.settings.has_scenario && !is_try;
    input.recipe.mutations.extend(aims.then(|| draw_aim(&mut cx.rng)));
    aims
}

/// Where a branch starts, and how many steps that is before the end of the cell's step.
fn draw_place(cx: &Context<'_>) -> (Place, u32) {
    if is_in_code(cx) {
        return (Place::JustBefore, 1);
    }
    // All branches of a turn draw the same place, so they share one snapshot.
    let mut rng = Rng::new(cx.turn.seed);
    if Some(cx.turn.facet) == cx.settings.growth && CONTINUE_GROWTH.hits(&mut rng) {
        return (Place::Onward, 0);
    }
    let just_before = u32::from(cx.turn.exemplar.event.writes).min(JUST_BEFORE_WEIGHT_MAX);
    match rng.below(AFTER_WEIGHT + EARLIER_WEIGHT + just_before) {
        ..AFTER_WEIGHT => (Place::After, 0),
        drawn if drawn < AFTER_WEIGHT + EARLIER_WEIGHT => {
            (Place::Earlier, EARLIER_STEPS_MIN + small(cx.settings.numbers.rewind_bits, &mut rng))
        }
        _ => (Place::JustBefore, 1),
    }
}

/// Without snapshots, makes a branch half as long as the path to it, so that at most two thirds of all steps
/// are replays. With snapshots, longer branches find bugs no sooner, not even those that need long logs.
fn extend(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let longer = input.recipe.depth() / 2;
    let extends = !cx.settings.has_snapshots && longer > input.steps && !cx.lacks(Part::Extension);
    if extends {
        input.steps = longer;
    }
    extends
}

/// Mutates the sampler's parameters and the weights of operations.
fn retune(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let retunes = input.place != Place::Onward && !cx.lacks(Part::Tuning) && RETUNE.hits(&mut cx.rng);
    if retunes {
        input.recipe.tuning.mutate(&mut cx.rng);
        input.recipe.mutations.push(Mutation::Retune);
    }
    retunes
}

fn is_in_code(cx: &Context<'_>) -> bool {
    Some(cx.turn.facet.0) == cx.settings.places && !cx.lacks(Part::Mutants)
}

/// The code of the cell's place, or of another that its step has reached first. One step reaches dozens,
/// and they share the snapshot.
fn draw_place_in_code(cx: &mut Context<'_>) -> u64 {
    let cell = |at: &u32| cx.archive.cell(*at);
    let all = cx.archive.cells_of(cx.turn.facet).iter().map(cell);
    let of_step: Vec<_> = all.filter(|cell| cell.is_reached_at(cx.turn.exemplar.point)).collect();
    let drawn = of_step.get(cx.rng.below(of_step.len() as u32) as usize).copied();
    drawn.unwrap_or(cell(&cx.turn.cell)).key.code
}

/// Puts a fault inside the cell's step, if that step writes to disk, or the cell is a place in the code.
fn interrupt(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let event = cx.turn.exemplar.event;
    if is_in_code(cx) {
        input.recipe.mutations.push(Mutation::FaultInCode(event, draw_place_in_code(cx)));
        return true;
    }
    let writes = u32::from(event.writes);
    let interrupts =
        input.place == Place::JustBefore && !cx.lacks(Part::Mutants) && cx.rng.chance(writes, writes + 1);
    input.recipe.mutations.extend(interrupts.then_some(Mutation::Interrupt(event)));
    interrupts
}

/// Takes actions at the cell's node. The branches of a cell go through the kinds of actions in order, so each
/// begins with one that was tried least there. Random ones may follow.
fn act(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let event = cx.turn.exemplar.event;
    let trigger = match (input.place, cx.turn.holding) {
        _ if is_in_code(cx) && ONLY_FAULT_IN_CODE.hits(&mut cx.rng) => None,
        (Place::Onward, _) => None,
        (Place::After, Some(holding)) => Some(Trigger::Holds(holding)),
        (Place::Earlier, _) => {
            ACT_AFTER_EARLIER_START.hits(&mut cx.rng).then_some(Trigger::Shape(event.shape))
        }
        (Place::After, None) => event.node.map(Trigger::Node),
        (Place::JustBefore, _) => event.writer.or(event.node).map(Trigger::Node),
    };
    let Some(trigger) = trigger.filter(|_| !cx.lacks(Part::Mutants)) else { return false };
    // Cells start at different kinds, because most get only a few branches.
    let first = mix(cx.turn.cell.into()).wrapping_add(cx.archive.cell(cx.turn.cell).branches);
    let mut planned = vec![Planned { after: 0, kind: first as u32 }];
    let gap_bits = cx.settings.numbers.action_gap_bits;
    while ANOTHER_ACTION.hits(&mut cx.rng) {
        planned.push(Planned { after: small(gap_bits, &mut cx.rng), kind: cx.rng.next() as u32 });
    }
    input.steps += planned.iter().map(|action| action.after).sum::<u32>();
    input.recipe.mutations.push(Mutation::Act(trigger, planned));
    true
}
