//! The mutations of `frontier`. `rewind` picks a point near the step that reached a cell; the others stack on
//! it.

use super::aiming::Decision;
use super::context::{Context, Mutation};
use super::input::{Candidate, Place};
use super::stories;
use crate::recipe::{Cue, Kick, Origin, Recipe, Twist};
use crate::strategy::Part;
use misrule_world::{Choice, NodeId, Rng};

/// In the order in which they apply.
pub(super) const BRANCHING: [(&str, Mutation); 14] = [
    ("rewind", rewind),
    ("extend", extend),
    ("redraw", redraw),
    ("splice", splice),
    ("aim", aim),
    ("hold", stories::hold),
    ("swing", stories::swing),
    ("probe", stories::probe),
    ("crash-twice", stories::crash_twice),
    ("stir", stories::stir),
    ("audit", stories::audit),
    ("retell", stories::retell),
    ("kick", kick),
    ("ambush", ambush),
];

/// How many steps a branch runs past the cell's step. Most are short, because later steps hardly depend on
/// where the branch began.
const LENGTHS: [u32; 8] = [32, 32, 32, 32, 64, 64, 128, 256];
/// The length in `frontier-without-suffixes`.
const ONLY_LENGTH: u32 = 128;

/// Each after its usual share.
const KICKS: [(u32, Kick); 6] = {
    use Kick::{EndRound, Isolate, Promote, Reboot, RebootAndPromote, Retry};
    [(1, Reboot), (2, RebootAndPromote), (1, Promote), (1, Retry), (1, EndRound), (2, Isolate)]
};

/// Makes the input a branch from just after the cell's step, from just before it, or from 2 to 129 steps
/// earlier.
fn rewind(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let exemplar = cx.turn.exemplar;
    let (place, back) = draw_place(cx);
    let origin = Origin::Branch(cx.archive.rewound(exemplar.point, back));
    let length = if cx.lacks(Part::Suffixes) {
        ONLY_LENGTH
    } else {
        LENGTHS[cx.rng.below(LENGTHS.len() as u32) as usize]
    };
    let recipe = Recipe {
        id: cx.rng.next(),
        origin,
        root: exemplar.root,
        draws: input.recipe.draws,
        combination: input.recipe.combination,
        ..Recipe::default()
    };
    *input = Candidate { recipe, steps: back + length, is_keyed: true, place, ..Candidate::default() };
    input.plot = stories::draw_plot(input, cx);
    true
}

/// Where a branch starts, and how many steps that is before the end of the cell's step.
fn draw_place(cx: &Context<'_>) -> (Place, u32) {
    if cx.lacks(Part::Cells) {
        return (Place::After, 0);
    }
    // All branches of a turn draw the same place, so they share one snapshot.
    let mut rng = Rng::new(cx.turn.seed);
    // A call with many disk operations can be cut short in many places, so it gets more aimed faults.
    let just_before = if cx.turn.exemplar.event.writes >= 3 { 8 } else { 2 };
    let drawn = rng.below(4 + just_before);
    // A size grows only if the execution goes on as it was.
    let is_size = Some(cx.turn.facet) == cx.settings.growth;
    if is_size && rng.chance(1, 2) {
        return (Place::Onward, 0);
    }
    match drawn {
        0 | 1 => (Place::After, 0),
        2 | 3 => {
            // Two draws make short distances likelier than long ones.
            let bound = 2 << rng.below(7);
            (Place::Earlier, 2 + rng.below(bound))
        }
        _ => (Place::JustBefore, 1),
    }
}

/// Makes a branch half as long as the path to it, so that a size can grow or the replay of that path pays
/// off.
fn extend(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let longer = input.recipe.depth() / 2;
    let pays = input.place == Place::Onward || !cx.settings.has_snapshots;
    let extends = pays && longer > input.steps && !cx.lacks(Part::Extension);
    if extends {
        input.steps = longer;
    }
    extends
}

/// Lets half of the branches draw new fault rates, unless they are to go on undisturbed.
fn redraw(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let redraws = input.place != Place::Onward && cx.rng.chance(1, 2);
    twist(input, redraws.then_some(Twist::Redraw))
}

/// Plays the choices that led another kept schedule into a new cell, at this cell's node.
fn splice(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    if input.place != Place::After || input.plot.is_some() || cx.lacks(Part::Mutants) || !cx.rng.chance(1, 3)
    {
        return false;
    }
    // Only schedules that reached a new cell have an ending, so try several. With other settings, one may
    // ask for operations that are turned off here.
    let fits = |other: &&Recipe| !other.ending.is_empty() && other.combination == input.recipe.combination;
    let other = (0..16).find_map(|_| cx.any_kept().filter(fits));
    let Some(other) = other else { return false };
    let Some(here) = cx.turn.exemplar.event.node else { return false };
    let there = other.ending.last().and_then(Choice::node).unwrap_or(here);
    let choices = other.ending.iter().map(|choice| swapped(*choice, here, there)).collect();
    twist(input, Some(Twist::Play(choices)))
}

/// Puts a fault inside the cell's step, if that writes files.
fn aim(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let aims = input.is_aimed(cx.turn.exemplar.event) && !cx.lacks(Part::Mutants);
    twist(input, aims.then_some(Twist::Aim(cx.turn.exemplar.event)))
}

/// Kicks the node of the cell's step, unless a fault is aimed at that step already.
fn kick(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let is_near =
        matches!(input.place, Place::After | Place::JustBefore) && !input.is_aimed(cx.turn.exemplar.event);
    let node = cx.turn.exemplar.event.node.filter(|_| is_near);
    let kick = draw_kick(cx).filter(|_| input.plot.is_none());
    let cue = stories::at_cell_node(input, cx).unwrap_or(Cue::Steps(0));
    twist(input, node.zip(kick).map(|(node, kick)| Twist::Story(node, vec![(cue, kick)])))
}

/// Kicks the node that next takes a step like the cell's. After an earlier start, that step may come at
/// another time or node.
fn ambush(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let kick = draw_kick(cx).filter(|_| input.place == Place::Earlier && input.plot.is_none());
    let cue = stories::at_cell_node(input, cx).unwrap_or(Cue::Shape(cx.turn.exemplar.event.shape));
    twist(input, kick.map(|kick| Twist::Story(0, vec![(cue, kick)])))
}

/// A kick, for three of four branches.
fn draw_kick(cx: &mut Context<'_>) -> Option<Kick> {
    let kick = cx.dice.decide(Decision::Kick, &KICKS);
    (!cx.lacks(Part::Mutants) && cx.rng.chance(3, 4)).then_some(kick)
}

/// Adds the twist, if there is one, and returns whether there was.
fn twist(input: &mut Candidate, twist: Option<Twist>) -> bool {
    let Some(twist) = twist else { return false };
    input.recipe.twists.push(twist);
    true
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
