//! The mutations that do several things to one node, in a row. `benches/cliffs` shows which moves are missing.
//!
//! None knows a protocol. A node *leads* if it acts on requests, and a request *writes* if its argument is fresh.

use super::context::Context;
use super::input::{Candidate, Place, Plot};
use crate::recipe::{Cue, Hold, Kick, Twist, Wish};
use crate::strategy::Part;
use misrule_world::{Choice, Rng};

/// A branch with a story ends soon after its last act, and after this many steps at the latest.
const STEPS_MAX: u32 = 600;
/// How many steps follow the last act.
const TAILS: [u32; 4] = [8, 16, 32, 96];

const NOW: Cue = Cue::Steps(0);

type Acts = Vec<(Cue, Kick)>;

/// Draws a plot that suits the cell's step. `None` leaves the branch to the other mutators.
pub(super) fn draw_plot(input: &Candidate, cx: &mut Context<'_>) -> Option<Plot> {
    use Plot::{CrashTwice, Hold, Probe, Stir, Swing};
    // Out of 16, in the order below.
    let shares = match input.place {
        Place::Onward => return None,
        _ if cx.lacks(Part::Mutants) => return None,
        Place::After if has_crashed(input, cx) => [1, 1, 3, 6, 2],
        Place::JustBefore if has_crashed(input, cx) => [1, 2, 0, 4, 0],
        Place::After | Place::JustBefore => [5, 3, 2, 1, 2],
        Place::Earlier => [4, 3, 1, 2, 1],
    };
    let plots = [Hold, Swing, Probe, CrashTwice, Stir].into_iter().zip(shares);
    plots.flat_map(|(plot, share)| std::iter::repeat_n(plot, share)).nth(cx.rng.below(16) as usize)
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
    tell(input, cx, Plot::Hold, |rng| {
        let wanted = [own, own, own, Hold::Arriving, Hold::Arriving, Hold::Kind, Hold::Kind, Hold::Locals];
        let mut acts = vec![(NOW, Kick::Hold(pick(&wanted, rng)))];
        acts.extend(rng.chance(7, 8).then_some((pick(&[NOW, Cue::Caught], rng), Kick::Hush)));
        acts.push((Cue::Caught, Kick::Nothing));
        add_chapters(&mut acts, rng);
        add_probe(&mut acts, rng);
        acts
    })
}

/// Lets a node lose and win the lead, fall behind and run ahead, without other faults.
pub(super) fn swing(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Swing, |rng| {
        let mut acts = Acts::from_iter(rng.chance(3, 4).then_some((NOW, Kick::Hush)));
        add_chapters(&mut acts, rng);
        add_chapters(&mut acts, rng);
        match rng.below(4) {
            0 => add_probe(&mut acts, rng),
            1 => acts.extend([(NOW, Kick::Promote), (Cue::Acknowledged, Kick::Retry)]),
            _ => acts.push((NOW, Kick::Promote)),
        }
        acts
    })
}

/// Adds one or more changes around the subject. Most end with writes.
fn add_chapters(acts: &mut Acts, rng: &mut Rng) {
    loop {
        let mut writes = pick(&[1, 1, 1, 1, 2, 3, 8], rng);
        let soon = Cue::Steps(rng.below(14) as u8);
        match rng.below(10) {
            0..=2 => acts.push((NOW, Kick::Isolate)),
            // Requests that get only part of the way.
            3 | 4 => {
                let wish = pick(&[Wish::Write, Wish::Write, Wish::Other], rng);
                acts.extend(vec![(NOW, Kick::Ask(wish)); pick(&[1, 1, 2, 4], rng)]);
                acts.push((pick(&[NOW, soon], rng), Kick::Isolate));
            }
            5 => acts.extend([(NOW, Kick::Reboot), (NOW, Kick::Isolate)]),
            6 => acts.push((NOW, Kick::Reboot)),
            7 => acts.push((NOW, Kick::Promote)),
            8 => acts.extend([(NOW, Kick::Promote), (Cue::Acknowledged, Kick::Ask(Wish::Other))]),
            // A campaign that gets only part of the way.
            _ => {
                acts.extend([(NOW, Kick::Promote), (soon, Kick::Nothing)]);
                writes = 0;
            }
        }
        acts.extend(vec![(Cue::Acknowledged, Kick::Nothing); writes]);
        if rng.chance(2, 3) {
            return;
        }
    }
}

/// Asks a node, and gives it what has long waited for it.
pub(super) fn probe(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Probe, |rng| {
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
    tell(input, cx, Plot::CrashTwice, |rng| {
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

/// Does a few arbitrary things to a node.
pub(super) fn stir(input: &mut Candidate, cx: &mut Context<'_>) -> bool {
    tell(input, cx, Plot::Stir, |rng| vec![(NOW, Kick::Stir); 2 + rng.below(8) as usize])
}

/// Adds a story if the branch has drawn this plot. It is mostly about the cell's node.
fn tell(
    input: &mut Candidate,
    cx: &mut Context<'_>,
    plot: Plot,
    acts: impl FnOnce(&mut Rng) -> Acts,
) -> bool {
    if input.plot != Some(plot) {
        return false;
    }
    // Only the branch's world knows how many nodes it has.
    let any = cx.rng.below(u8::MAX.into()) as u8;
    let subject = cx.turn.exemplar.event.node.filter(|_| cx.rng.chance(7, 8)).unwrap_or(any);
    input.recipe.twists.push(Twist::Story(subject, acts(&mut cx.rng)));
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
