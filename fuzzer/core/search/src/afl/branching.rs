//! The mutations of `frontier`. `rewind` picks a point near the step that reached a cell; the others stack on it.

use super::input::{Candidate, Place};
use super::mutators::{Context, Mutation};
use crate::recipe::{Kick, Origin, Recipe, Twist};
use crate::strategy::Part;
use misrule_world::{Choice, NodeId, Rng};

/// In the order in which they apply.
pub(super) const BRANCHING: [(&str, Mutation); 7] = [
    ("rewind", rewind),
    ("extend", extend),
    ("redraw", redraw),
    ("splice", splice),
    ("aim", aim),
    ("kick", kick),
    ("ambush", ambush),
];

/// Steps of a branch beyond the step that it is about. Later steps hardly depend on where it began.
const LENGTHS: [u32; 8] = [64, 64, 64, 64, 128, 128, 256, 512];

/// A kick that is listed twice is drawn twice as often.
const KICKS: [Kick; 8] = {
    use Kick::{EndRound, Isolate, Promote, Reboot, RebootAndPromote, Retry};
    [Reboot, RebootAndPromote, RebootAndPromote, Promote, Retry, EndRound, Isolate, Isolate]
};

/// Makes the input a branch from just after the cell's step, from just before it, or from 2 to 129 steps earlier.
fn rewind(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let (exemplar, mut of_turn) = (cx.turn.exemplar, Rng::new(cx.turn.seed));
    // A call with many disk operations has many ways to be cut short.
    let just_before = if exemplar.event.writes >= 3 { 4 } else { 1 };
    let (place, back) = match of_turn.below(4 + just_before) {
        // A size grows only if the execution goes on as it was.
        _ if Some(cx.turn.facet) == cx.settings.growth && of_turn.chance(1, 2) => (Place::Onward, 0),
        0 | 1 => (Place::After, 0),
        2 | 3 => {
            let bound = 2 << of_turn.below(7);
            (Place::Earlier, 2 + of_turn.below(bound))
        }
        _ => (Place::JustBefore, 1),
    };
    let origin = Origin::Branch(cx.archive.rewound(exemplar.point, back));
    let length = if cx.lacks(Part::Suffixes) { 4 } else { cx.rng.below(LENGTHS.len() as u32) };
    *input = Candidate {
        recipe: Recipe {
            id: cx.rng.next(),
            origin,
            root: exemplar.root,
            draws: input.recipe.draws,
            ..Recipe::default()
        },
        steps: back + LENGTHS[length as usize],
        is_keyed: true,
        place,
        ..Candidate::default()
    };
    true
}

/// Makes a branch half as long as the path to it, so that a size can grow or the replay of that path pays off.
fn extend(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let longer = input.recipe.depth() / 2;
    let pays = input.place == Place::Onward || !cx.settings.has_snapshots(input.recipe.root);
    let extends = pays && longer > input.steps && !cx.lacks(Part::Extension);
    if extends {
        input.steps = longer;
    }
    extends
}

fn redraw(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let redraws = input.place != Place::Onward && cx.rng.chance(1, 2);
    twist(input, redraws.then_some(Twist::Redraw))
}

/// Plays the choices that led another kept schedule into a new cell, at this cell's node.
fn splice(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    if input.place != Place::After || cx.lacks(Part::Mutants) || !cx.rng.chance(1, 8) {
        return false;
    }
    let other = (0..16).find_map(|_| cx.any_kept().filter(|other| !other.ending.is_empty()));
    let spliced = other.zip(cx.turn.exemplar.event.node).map(|(other, here)| {
        let there = other.ending.last().and_then(Choice::node).unwrap_or(here);
        Twist::Play(other.ending.iter().map(|choice| swapped(*choice, here, there)).collect())
    });
    twist(input, spliced)
}

/// Puts a fault inside the cell's step, if that writes files.
fn aim(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let aims = is_aimed(input, cx) && !cx.lacks(Part::Mutants);
    twist(input, aims.then_some(Twist::Aim(cx.turn.exemplar.event)))
}

fn is_aimed(input: &Candidate, cx: &Context<'_>) -> bool {
    input.place == Place::JustBefore && cx.turn.exemplar.event.writes > 0
}

/// Kicks the node of the cell's step.
fn kick(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let is_near = matches!(input.place, Place::After | Place::JustBefore) && !is_aimed(input, cx);
    let node = cx.turn.exemplar.event.node.filter(|_| is_near);
    twist(input, node.zip(draw_kick(cx)).map(|(node, kick)| Twist::Kick(node, kick)))
}

/// Kicks the node that next takes a step like the cell's.
fn ambush(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let kick = draw_kick(cx).filter(|_| input.place == Place::Earlier);
    twist(input, kick.map(|kick| Twist::Ambush(cx.turn.exemplar.event.shape, kick)))
}

/// A kick, for three of four branches.
fn draw_kick(cx: &mut Context<'_>) -> Option<Kick> {
    let kick = KICKS[cx.rng.below(KICKS.len() as u32) as usize];
    (!cx.lacks(Part::Mutants) && cx.rng.chance(3, 4)).then_some(kick)
}

fn twist(input: &mut Candidate, twist: Option<Twist>) -> bool {
    twist.map(|twist| input.recipe.twists.push(twist)).is_some()
}

/// The choice with two nodes exchanged.
fn swapped(mut choice: Choice, a: NodeId, b: NodeId) -> Choice {
    for node in choice.nodes_mut() {
        if *node == a {
            *node = b;
        } else if *node == b {
            *node = a;
        }
    }
    choice
}
