//! A small random driver: choices that the enabled choices offers, weights that suit most protocols, a ladder
//! of lengths.

#![allow(dead_code, reason = "each test binary uses a part")]
#![allow(clippy::unwrap_used, reason = "a module of tests")]

use misrule_two_phase_commit::two_phase_commit;
use misrule_world::{
    Choice, Effect, Enabled, Keep, LinkOrder, MessageId, Report, Rng, Run, Violation, Watch, nth_bit,
};

/// Everything on but the trace.
pub(crate) const ALL: Watch = Watch { keys: true, model: true, conformance: true, trace: false };
/// The checkers of the target, and the model with conformance.
pub(crate) const MODEL: Watch = Watch { keys: false, model: true, conformance: true, trace: false };
/// Properties of the target only.
pub(crate) const ORACLES: Watch = Watch { keys: false, model: false, conformance: false, trace: false };

/// Lengths of executions; each gets as many steps as the next.
const LADDER: [u32; 5] = [30, 100, 300, 1_000, 3_000];

/// The target with the given settings and contract words over its own.
pub(crate) fn open(given: &[(&str, &str)], contract: &str, lenses: &[&str]) -> Box<dyn Run> {
    let target = two_phase_commit();
    target.open(&target.setup(given, contract, lenses).unwrap()).unwrap()
}

/// A choice that brings things forward, no fault and no new work; `None` when there is none left.
pub(crate) fn onward(enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let (messages, locals) = (enabled.waiting, enabled.locals_enabled);
    let timers = u32::from(enabled.timers_set > 0);
    match rng.below(messages + locals + timers) {
        _ if messages + locals + timers == 0 => None,
        at if at < messages => Some(Choice::Deliver(message(enabled, rng))),
        at if at < messages + locals => {
            let (node, step) = bit(&enabled.locals, rng.below(locals));
            Some(Choice::Local { node, step })
        }
        _ => {
            let (node, timer) = bit(&enabled.timers, rng.below(enabled.timers_set));
            Some(Choice::Timer { node, timer })
        }
    }
}

/// One enabled choice.
pub(crate) fn pick(enabled: &Enabled, rng: &mut Rng) -> Choice {
    let weights = [
        if enabled.waiting > 0 { 60 } else { 0 },
        if enabled.locals_enabled > 0 { 20 } else { 0 },
        if enabled.timers_set > 0 { 6 } else { 0 },
        if enabled.up != 0 { 4 } else { 0 },
        u32::from(enabled.up != 0),
        if enabled.up.count_ones() < u32::from(enabled.nodes) { 5 } else { 0 },
        if enabled.waiting > 0 && enabled.contract.loss { 2 } else { 0 },
        if enabled.waiting > 0 && enabled.contract.duplication { 2 } else { 0 },
        u32::from(enabled.contract.loss),
        if enabled.cuts > 0 { 4 } else { 0 },
        1,
    ];
    let mut left = rng.below(weights.iter().sum());
    let mut kind = 0;
    while left >= weights[kind] {
        left -= weights[kind];
        kind += 1;
    }
    let up = |rng: &mut Rng| rng.bit_of(enabled.up).unwrap();
    match kind {
        0 => Choice::Deliver(message(enabled, rng)),
        1 => {
            let (node, step) = bit(&enabled.locals, rng.below(enabled.locals_enabled));
            Choice::Local { node, step }
        }
        2 => {
            let (node, timer) = bit(&enabled.timers, rng.below(enabled.timers_set));
            Choice::Timer { node, timer }
        }
        3 => Choice::Request { node: up(rng), operation: 0, argument: 0, client: misrule_world::NO_CLIENT },
        4 => {
            let node = up(rng);
            let unsynced = u32::from(enabled.unsynced[usize::from(node)]);
            Choice::Crash { node, keep: Keep::prefix(rng.below(unsynced + 1) as u16) }
        }
        5 => {
            let down = !enabled.up & ((1 << enabled.nodes) - 1);
            Choice::Restart { node: nth_bit(down, rng.below(down.count_ones())).unwrap() }
        }
        6 => Choice::Drop(message(enabled, rng)),
        7 => Choice::Duplicate(message(enabled, rng)),
        8 | 9 => link(enabled, rng, kind == 9),
        _ => {
            let node = rng.below(u32::from(enabled.nodes)) as u8;
            Choice::Draw { node, name: 0, value: rng.below(enabled.draws[0]) }
        }
    }
}

fn message(enabled: &Enabled, rng: &mut Rng) -> MessageId {
    let mut left = rng.below(enabled.waiting);
    let link = enabled.deliverable.iter().position(|count| {
        let here = left < u32::from(*count);
        left = if here { left } else { left - u32::from(*count) };
        here
    });
    let (from, to) = enabled.ends(link.unwrap());
    let at = if enabled.contract.order == LinkOrder::Fifo { 0 } else { left as usize };
    enabled.links.message(from, to, at).unwrap()
}

fn bit(sets: &[u32], mut number: u32) -> (u8, u8) {
    for (node, set) in (0..).zip(sets) {
        if number < set.count_ones() {
            return (node, nth_bit(u64::from(*set), number).unwrap());
        }
        number -= set.count_ones();
    }
    unreachable!("fewer bits than counted")
}

/// A link to cut or to heal.
fn link(enabled: &Enabled, rng: &mut Rng, heal: bool) -> Choice {
    let nodes = enabled.nodes;
    loop {
        let (from, to) = (rng.below(u32::from(nodes)) as u8, rng.below(u32::from(nodes)) as u8);
        let cut = enabled.links.get(from, to).cut.on;
        match (heal, cut) {
            (true, true) => return Choice::Heal { from, to },
            (false, false) => return Choice::Cut { from, to },
            // Every link is cut.
            (false, true) if enabled.cuts == u32::from(nodes) * u32::from(nodes) => {
                return Choice::Heal { from, to };
            }
            _ => {}
        }
    }
}

/// Runs executions until one fails or `steps_max` steps are done; the number of steps and what failed.
pub(crate) fn random(run: &mut dyn Run, seed: u64, steps_max: u64, watch: Watch) -> (u64, Option<Violation>) {
    random_into(run, seed, steps_max, watch, &mut Report::default())
}

/// The same with a report whose buffers have grown.
pub(crate) fn random_into(
    run: &mut dyn Run,
    seed: u64,
    steps_max: u64,
    watch: Watch,
    report: &mut Report,
) -> (u64, Option<Violation>) {
    let mut rng = Rng::new(seed);
    report.keys.reserve(1_000);
    let mut steps = 0;
    while steps < steps_max {
        // The chance of a length is inverse to it.
        let length = LADDER[ladder(&mut rng)];
        run.reset(rng.next(), watch, report);
        for _ in 0..length {
            if report.violation.is_some() {
                return (steps, report.violation.take());
            }
            let choice = pick(run.enabled(), &mut rng);
            run.step(choice, report);
            let full = matches!(choice, Choice::Duplicate(_));
            assert!(report.effect == Effect::Applied || full, "{choice:?}: {:?}", report.effect);
            steps += 1;
        }
        if report.violation.is_some() {
            return (steps, report.violation.take());
        }
    }
    (steps, None)
}

fn ladder(rng: &mut Rng) -> usize {
    let whole: u32 = LADDER.iter().map(|length| 3_000 / length).sum();
    let mut left = rng.below(whole);
    let mut at = 0;
    while left >= 3_000 / LADDER[at] {
        left -= 3_000 / LADDER[at];
        at += 1;
    }
    at
}
