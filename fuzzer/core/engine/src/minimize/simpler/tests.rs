//! Every simpler form is simpler, whatever the choice.

use super::{Item, Operations, is_simpler, renamed, simpler};
use misrule_world::{
    Argument, Choice, ChoiceKind, DiskOutcome, Keep, Keyed, KeyedValues, MessageId, NO_CLIENT, Rng,
};

const CAS: Argument = Argument::Keyed { keys: 4, values: KeyedValues::FromTo };
const OPERATIONS: &Operations = &[(1, Argument::Fresh), (1, Argument::Below(9)), (1, CAS)];

fn keep(rng: &mut Rng) -> Keep {
    let number = rng.below(40) as u16;
    match rng.below(8) {
        0 => Keep::prefix(number),
        1 => Keep::ALL,
        2 => Keep::TORN_LAST,
        3 => Keep::all_but(number),
        4 => Keep::only(number),
        5 => Keep::all_but_last(rng.next() as u16),
        6 => Keep::bits(1 << number.min(30) | 1 << rng.below(31)),
        _ => Keep::bits(rng.next() as u32),
    }
}

/// A choice of the kind, whatever its numbers.
fn random(kind: ChoiceKind, rng: &mut Rng) -> Choice {
    let node = rng.below(3) as u8;
    let other = rng.below(3) as u8;
    let small = rng.below(4) as u8;
    let at = rng.below(5) as u16;
    let id = MessageId::new(node, other, small, 1 + u32::from(at));
    match kind {
        ChoiceKind::Deliver => Choice::Deliver(id),
        ChoiceKind::Drop => Choice::Drop(id),
        ChoiceKind::Duplicate => Choice::Duplicate(id),
        ChoiceKind::Timer => Choice::Timer { node, timer: small },
        ChoiceKind::Local => Choice::Local { node, step: small },
        ChoiceKind::Request => {
            let operation = rng.below(3) as u8;
            let client = if rng.chance(1, 3) { NO_CLIENT } else { small };
            let from = rng.below(5) as u16;
            let value = rng.below(5) as u16;
            let keyed = Keyed { key: rng.below(4) as u8, from, value }.argument();
            let argument = if operation == 2 { keyed } else { rng.below(9) };
            Choice::Request { node, operation, argument, client }
        }
        ChoiceKind::Crash if rng.chance(1, 2) => Choice::Crash { node, keep: keep(rng) },
        ChoiceKind::Crash => Choice::CrashAt { node, at, keep: keep(rng) },
        ChoiceKind::Restart => Choice::Restart { node },
        ChoiceKind::Cut => Choice::Cut { from: node, to: other },
        ChoiceKind::Heal => Choice::Heal { from: node, to: other },
        ChoiceKind::Clog => Choice::Clog { from: node, to: other },
        ChoiceKind::Unclog => Choice::Unclog { from: node, to: other },
        ChoiceKind::Jump => Choice::Jump { node, ticks: 1 + rng.below(9).cast_signed() },
        ChoiceKind::Draw => Choice::Draw { node, name: small, value: rng.below(4) },
        ChoiceKind::Disk => {
            let outcome = DiskOutcome::ALL[rng.below(DiskOutcome::ALL.len() as u32) as usize].0;
            Choice::Disk { node, outcome, at: 1 + at }
        }
        ChoiceKind::Retry => Choice::Retry { node, client: small },
        ChoiceKind::Abandon => Choice::Abandon { client: small },
        ChoiceKind::Recover => Choice::Recover { core: 1 + rng.below(7) },
        _ => unreachable!("the test draws no {kind:?}"),
    }
}

fn schedule(rng: &mut Rng) -> Vec<Item> {
    let kind = |rng: &mut Rng| ChoiceKind::all().nth(rng.below(ChoiceKind::COUNT as u32) as usize).unwrap();
    (1..13).map(|step| Item { step, ..Item::new(random(kind(rng), rng)) }).collect()
}

/// Every form that is tried is simpler, for every choice of every kind, and so no search goes round in
/// circles.
#[test]
fn every_simpler_form_is_simpler() {
    use ChoiceKind::{Crash, Deliver, Disk, Draw, Drop, Duplicate, Jump, Request};
    let mut rng = Rng::new(3);
    let mut simplified = [0; ChoiceKind::COUNT];
    for _ in 0..3_000 {
        let items = schedule(&mut rng);
        let again = renamed(&items, OPERATIONS);
        assert!(again == items || is_simpler(&again, &items), "{items:?}\nbecame {again:?}");
        assert_eq!(renamed(&again, OPERATIONS), again);
        for at in 0..items.len() {
            for choice in simpler(&items, at, OPERATIONS) {
                let mut candidate = items.clone();
                candidate[at].choice = choice;
                assert!(is_simpler(&candidate, &items), "{:?} became {choice:?}", items[at].choice);
                assert!(!is_simpler(&items, &candidate));
                simplified[items[at].choice.kind() as usize] += 1;
            }
        }
    }
    for kind in [Crash, Deliver, Disk, Draw, Drop, Duplicate, Jump, Request] {
        assert!(simplified[kind as usize] > 500, "{kind:?}: {simplified:?}");
    }
}

/// The longest path down from any set is short: a list goes by halves where it can, one by one where it must.
#[test]
fn sets_are_simple_after_few_steps() {
    let mut rng = Rng::new(5);
    for _ in 0..2_000 {
        let mut steps = 0;
        let mut choice = Choice::CrashAt { node: 0, at: 63, keep: keep(&mut rng) };
        loop {
            let items = [Item::new(choice)];
            // The worst case: of all forms that help, the one that helps least.
            let Some(next) = simpler(&items, 0, OPERATIONS).pop() else { break };
            (steps, choice) = (steps + 1, next);
        }
        assert!(steps <= 100, "{steps}");
        assert_eq!(choice, Choice::Crash { node: 0, keep: Keep::NONE });
    }
}
