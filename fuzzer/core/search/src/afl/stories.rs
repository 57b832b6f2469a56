//! The mutations that do several things to one node, in a row. `benches/cliffs` shows which moves are missing.
//!
//! None knows a protocol. A node *leads* if it acts on requests, and a request *writes* if its argument is fresh.

use super::aiming::{Decision, Dice};
use super::context::Context;
use super::input::{Candidate, Place, Plot};
use crate::recipe::{Cue, Hold, Kick, Recipe, Twist, Wish};
use crate::strategy::Part;
use misrule_world::{Choice, Rng};

/// A branch with a story ends soon after its last act, and after this many steps at the latest.
const STEPS_MAX: u32 = 600;
/// How many steps follow the last act.
const TAILS: [u32; 4] = [8, 16, 32, 96];

/// The most rounds in which a story lets clients only read.
const IDLE_ROUNDS: u8 = 16;

const NOW: Cue = Cue::Steps(0);

type Acts = Vec<(Cue, Kick)>;

/// Draws a plot that suits the cell's step. `None` leaves the branch to the other mutators.
pub(super) fn draw_plot(input: &Candidate, cx: &mut Context<'_>) -> Option<Plot> {
    use Plot::{Audit, CrashTwice, Hold, Probe, Retell, Stir, Swing};
    const PLOTS: [Option<Plot>; 8] =
        [Some(Hold), Some(Swing), Some(Probe), Some(CrashTwice), Some(Stir), Some(Audit), Some(Retell), None];
    let shares = match input.place {
        Place::Onward => return None,
        _ if cx.lacks(Part::Mutants) => return None,
        Place::After if has_crashed(input, cx) => [1, 1, 3, 6, 2, 3, 5, 4],
        Place::JustBefore if has_crashed(input, cx) => [1, 2, 0, 4, 0, 3, 3, 12],
        Place::After | Place::JustBefore => [5, 3, 2, 1, 2, 3, 5, 4],
        Place::Earlier => [4, 3, 1, 2, 1, 3, 4, 6],
    };
    let moves: [_; PLOTS.len()] = std::array::from_fn(|at| (shares[at], PLOTS[at]));
    cx.dice.decide(Decision::Plot, &moves)
}

/// A cue that waits for the node of which the cell's predicates hold. After an earlier start, one of them will do.
pub(super) fn at_cell_node(input: &Candidate, cx: &mut Context<'_>) -> Option<Cue> {
    let holding = cx.turn.aim.holding?;
    let wanted = match input.place {
        Place::After => Some(holding),
        Place::Earlier if cx.rng.chance(1, 2) => {
            holding.each().nth(cx.rng.below(holding.predicates.count_ones()) as usize)
        }
        _ => None,
    };
    wanted.map(Cue::Holds)
}

/// Whether the cell's node has just restarted, or is about to get an aimed fault.
fn has_crashed(input: &Candidate, cx: &Context<'_>) -> bool {
    let is_restart = matches!(cx.turn.exemplar.event.choice, Choice::Restart { .. });
    input.place == Place::After && is_restart || input.is_aimed(cx.turn.exemplar.event)
}

/// Holds something back from a node, lets the others move on, asks the node, and then releases what was held.
pub(super) fn hold(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    // Around the cell's step, its own input and output are the rare messages.
    let own = match (input.place, cx.turn.exemplar.event.choice) {
        (Place::JustBefore, Choice::Deliver(message)) => Hold::Message(message),
        (Place::After, _) => Hold::Sent,
        _ => Hold::Waiting,
    };
    tell(input, cx, Plot::Hold, |dice| {
        let wanted = [(3, own), (2, Hold::Arriving), (2, Hold::Kind), (1, Hold::Locals)];
        let mut acts = vec![(NOW, Kick::Hold(dice.decide(Decision::Hold, &wanted)))];
        let rng = &mut dice.rng;
        acts.push((pick(&[NOW, Cue::Caught], rng), Kick::Hush));
        acts.push((Cue::Caught, Kick::Nothing));
        if rng.chance(1, 4) {
            // Some bugs need two old things at once.
            acts.push((NOW, pick(&[Kick::Nothing, Kick::Retry, Kick::Ask(Wish::Any)], rng)));
            let second = pick(&[Hold::Arriving, Hold::Arriving, Hold::Locals], rng);
            acts.extend([(NOW, Kick::Hold(second)), (Cue::Caught, Kick::Nothing)]);
        }
        if rng.chance(1, 6) {
            // The server does not learn what the old message starts.
            add_idling(&mut acts, rng);
            acts.extend(
                [Kick::TurnToServer, Kick::Isolate, Kick::Turn, Kick::Release].map(|kick| (NOW, kick)),
            );
            acts.push((Cue::Acknowledged, Kick::Nothing));
            return acts;
        }
        add_chapters(&mut acts, dice);
        add_probe(&mut acts, &mut dice.rng);
        acts
    })
}

/// Lets a node lose and win the lead, fall behind and run ahead, without other faults.
pub(super) fn swing(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Swing, |dice| {
        let mut acts = vec![(NOW, Kick::Hush)];
        add_chapters(&mut acts, dice);
        add_chapters(&mut acts, dice);
        let rng = &mut dice.rng;
        match rng.below(4) {
            0 => add_probe(&mut acts, rng),
            1 => acts.extend([(NOW, Kick::Promote), (Cue::Acknowledged, Kick::Retry)]),
            _ => acts.push((NOW, Kick::Promote)),
        }
        acts
    })
}

/// A change around the subject.
#[derive(Clone, Copy)]
enum Chapter {
    Isolate,
    Sever,
    Heal,
    /// Requests that get only part of the way.
    Strand,
    RebootAlone,
    Reboot,
    Lead,
    /// It leads, and gets a request that neither reads nor writes.
    Reconfigure,
    /// A campaign that gets only part of the way.
    Campaign,
    /// Nothing but requests and timers.
    Pass,
}

/// Adds one or more chapters. Most end with writes.
fn add_chapters(acts: &mut Acts, dice: &mut Dice<'_>) {
    use Chapter::{Campaign, Heal, Isolate, Lead, Pass, Reboot, RebootAlone, Reconfigure, Sever, Strand};
    let chapters = [
        (3, Isolate),
        (2, Strand),
        (1, RebootAlone),
        (1, Reboot),
        (1, Lead),
        (1, Reconfigure),
        (1, Campaign),
        (1, Pass),
        (1, Sever),
        (1, Heal),
    ];
    loop {
        let chapter = dice.decide(Decision::Chapter, &chapters);
        let rng = &mut dice.rng;
        let mut writes = pick(&[1, 1, 1, 1, 2, 3, 8], rng);
        let soon = Cue::Steps(rng.below(14) as u8);
        match chapter {
            Isolate => acts.push((NOW, Kick::Isolate)),
            Sever => acts.push((NOW, Kick::Sever)),
            Heal => acts.push((NOW, Kick::Heal)),
            Strand => {
                let wish = pick(&[Wish::Write, Wish::Write, Wish::Other], rng);
                acts.extend(vec![(NOW, Kick::Ask(wish)); pick(&[1, 1, 2, 4], rng)]);
                acts.push((pick(&[NOW, soon], rng), Kick::Isolate));
            }
            RebootAlone => acts.extend([(NOW, Kick::Reboot), (NOW, Kick::Isolate)]),
            Pass => acts.push((Cue::Steps(8 << rng.below(4)), Kick::Nothing)),
            Reboot => acts.push((NOW, Kick::Reboot)),
            Lead => acts.push((NOW, Kick::Promote)),
            Reconfigure => acts.extend([(NOW, Kick::Promote), (Cue::Acknowledged, Kick::Ask(Wish::Other))]),
            Campaign => {
                acts.extend([(NOW, Kick::Promote), (soon, Kick::Nothing)]);
                writes = 0;
            }
        }
        if writes > 0 && rng.chance(1, 6) {
            add_idling(acts, rng);
            let turn = pick(&[Kick::Nothing, Kick::Nothing, Kick::TurnToServer, Kick::TurnAway], rng);
            acts.push((NOW, turn));
            continue;
        }
        acts.extend(vec![(Cue::Acknowledged, Kick::Nothing); writes]);
        if rng.chance(2, 3) {
            return;
        }
    }
}

/// Time passes without writes. Leases get renewed, and no node falls behind.
fn add_idling(acts: &mut Acts, rng: &mut Rng) {
    acts.extend([(NOW, Kick::Idle(IDLE_ROUNDS)), (Cue::Steps(4 + rng.below(64) as u8), Kick::Idle(0))]);
}

/// Asks a node, and gives it what has long waited for it.
pub(super) fn probe(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Probe, |Dice { rng, .. }| {
        let mut acts =
            vec![(pick(&[NOW, Cue::Acknowledged], rng), pick(&[Kick::Turn, Kick::Turn, Kick::Nothing], rng))];
        add_probe(&mut acts, rng);
        acts
    })
}

fn add_probe(acts: &mut Acts, rng: &mut Rng) {
    // A node that has missed a write shows that in a read.
    let requests: &[Kick] = match rng.below(10) {
        0 => &[],
        1 => &[Kick::Retry],
        2 => &[Kick::Ask(Wish::Any)],
        3 => &[Kick::Ask(Wish::Read), Kick::Retry],
        _ => &[Kick::Ask(Wish::Read)],
    };
    acts.extend(requests.iter().map(|kick| (NOW, *kick)));
    let pause = if rng.chance(1, 3) { 1 + rng.below(16) as u8 } else { 0 };
    acts.push((Cue::Steps(pause), Kick::Release));
}

/// Crashes a node in or just after a write, and again at its first write after the restart.
pub(super) fn crash_twice(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    let crashes = if has_crashed(input, cx) { 1 } else { 2 };
    tell(input, cx, Plot::CrashTwice, |Dice { rng, .. }| {
        let mut acts = Acts::from_iter(rng.chance(1, 2).then_some((NOW, Kick::Hush)));
        for _ in 0..crashes + u32::from(rng.chance(1, 4)) {
            // As the actor, the node soon writes.
            acts.extend(rng.chance(1, 2).then_some((NOW, Kick::Promote)));
            acts.extend(rng.chance(2, 3).then_some((NOW, Kick::CrashInWrite)));
            acts.push((Cue::Wrote, Kick::Reboot));
        }
        acts.push((NOW, pick(&[Kick::Nothing, Kick::Promote, Kick::Release], rng)));
        acts
    })
}

/// Shows what a node has lost, before a write covers it up.
pub(super) fn audit(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Audit, |Dice { rng, .. }| {
        let mut acts = vec![(pick(&[NOW, NOW, Cue::Steps(8), Cue::Acknowledged], rng), Kick::Nothing)];
        add_audit(&mut acts, rng);
        acts
    })
}

fn add_audit(acts: &mut Acts, rng: &mut Rng) {
    let crash = pick(&[Kick::Nothing, Kick::Reboot, Kick::Reboot, Kick::RebootAll], rng);
    acts.extend([Kick::Audit, crash, Kick::Promote].map(|kick| (NOW, kick)));
    acts.push((Cue::Steps(pick(&[32, 64], rng)), Kick::Nothing));
}

/// Does a few arbitrary things to a node.
pub(super) fn stir(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Stir, |dice| vec![(NOW, Kick::Stir); 2 + dice.rng.below(8) as usize])
}

/// Borrows the story of a kept schedule that has reached a new cell.
pub(super) fn retell(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    if input.plot != Some(Plot::Retell) {
        return false;
    }
    // With other settings, it may name a node that does not exist here.
    let fits = |other: &&Recipe| !other.ending.is_empty() && other.combination == input.recipe.combination;
    // Most kept schedules have no story or no new cell, so try several.
    let Some(told) = (0..16).find_map(|_| cx.any_kept().filter(fits)?.story()) else { return false };
    let acts = told.iter().copied().filter(|(cue, _)| !matches!(cue, Cue::Holds(_)));
    tell(input, cx, Plot::Retell, |_| acts.collect())
}

/// Adds a story if the branch has drawn this plot. It is mostly about the cell's node.
fn tell(
    input: &mut Candidate,
    cx: &mut Context<'_>,
    plot: Plot,
    draw: impl FnOnce(&mut Dice<'_>) -> Acts,
) -> bool {
    if input.plot != Some(plot) {
        return false;
    }
    // Only the branch's world knows how many nodes it has.
    let any = cx.rng.below(u8::MAX.into()) as u8;
    let own = cx.turn.exemplar.event.node.filter(|_| cx.rng.chance(7, 8));
    let opening = own.and_then(|_| at_cell_node(input, cx)).map(|cue| (cue, Kick::Nothing));
    let mut acts = Acts::from_iter(opening);
    acts.extend(draw(&mut cx.dice));
    if acts.iter().all(|(_, kick)| *kick != Kick::Audit) && cx.rng.chance(1, 4) {
        acts.push((Cue::Steps(cx.rng.below(24) as u8), Kick::Nothing));
        add_audit(&mut acts, &mut cx.rng);
    }
    input.recipe.twists.push(Twist::Story(own.unwrap_or(any), acts));
    // Without snapshots, a short branch would not pay for its way back.
    if cx.settings.has_snapshots {
        input.recipe.twists.push(Twist::EndAfter(pick(&TAILS, &mut cx.rng)));
        input.steps = input.steps.max(STEPS_MAX);
    }
    true
}

fn pick<T: Copy>(values: &[T], rng: &mut Rng) -> T {
    values[rng.below(values.len() as u32) as usize]
}
