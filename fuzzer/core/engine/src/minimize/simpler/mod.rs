//! Simpler forms of choices, and what simpler means.

use super::item::Item;
use misrule_world::{
    Argument, Choice, DrawName, Enabled, Keep, KeepShape, Keyed, MessageId, NO_CLIENT, bits,
};
use std::collections::BTreeSet;

/// Whether `candidate` is simpler than `best`: shorter, or with fewer failpoints, or cheaper at the first
/// choice whose cost differs. This order has no infinite descending chain, so a search that takes only
/// simpler schedules ends.
pub(super) fn is_simpler(candidate: &[Item], best: &[Item]) -> bool {
    fn costs(items: &[Item]) -> impl Iterator<Item = (u8, [u32; 3])> {
        items.iter().map(|item| cost(item.choice))
    }
    fn failpoints(items: &[Item]) -> usize {
        items.iter().filter_map(|item| item.choice.failpoint()).count()
    }
    let order = candidate.len().cmp(&best.len()).then_with(|| failpoints(candidate).cmp(&failpoints(best)));
    order.then_with(|| costs(candidate).cmp(costs(best))).is_lt()
}

/// How hard a choice is to read: first a rank for its kind, then its numbers, the most important first.
/// Different kinds may share a rank, because no simpler form replaces one of them by another.
fn cost(choice: Choice) -> (u8, [u32; 3]) {
    match choice {
        Choice::Deliver(id) => (0, [id.count(), 0, 0]),
        Choice::Drop(id) | Choice::Duplicate(id) => (1, [id.count(), 0, 0]),
        // A keyed argument has the key in its high bits, so the key counts before the values.
        Choice::Request { argument, client, .. } => (0, [u32::from(client), argument, 0]),
        Choice::Retry { client, .. } | Choice::Abandon { client } => (0, [u32::from(client), 0, 0]),
        Choice::Crash { keep, .. } => (0, keep_cost(keep, 0)),
        Choice::CrashAt { keep, at, .. } => (1, keep_cost(keep, at)),
        Choice::Disk { at, .. } => (0, [u32::from(at), 0, 0]),
        Choice::Failpoint { then, hold, call, .. } => (0, [then as u32, hold, call.into()]),
        Choice::Draw { value, .. } => (0, [value, 0, 0]),
        Choice::Jump { ticks, .. } => (0, [ticks.unsigned_abs(), 0, 0]),
        // A stall is more informative if more nodes took part in the recovery.
        Choice::Recover { core } => (0, [core.count_zeros(), 0, 0]),
        _ => (0, [choice.fault_value().map_or(0, i32::unsigned_abs), 0, 0]),
    }
}

/// The cost of what a crash keeps, and then of its crash point. Shapes with a name are cheapest; the others
/// cost by the units that they list.
fn keep_cost(keep: Keep, at: u16) -> [u32; 3] {
    let (rank, listed) = match keep.shape() {
        KeepShape::Prefix(0) => (0, 0),
        KeepShape::Prefix(_) | KeepShape::All => (1, 0),
        KeepShape::AllBut(_) | KeepShape::Only(_) | KeepShape::TornLast => (2, 0),
        KeepShape::Bits(bits) => (3, bits.count_ones()),
        KeepShape::AllButLast(lost) => (3, lost.count_ones()),
    };
    [rank, listed, u32::from(at)]
}

/// The operations of the workload: weight and argument.
pub(super) type Operations = [(u16, Argument)];

/// Simpler forms of the choice at `at`, simplest first; none when it is simple already.
pub(super) fn simpler(items: &[Item], at: usize, operations: &Operations) -> Vec<Choice> {
    let choice = items[at].choice;
    match choice {
        Choice::Request { node, operation, argument, client } => {
            let with = |argument, client| Choice::Request { node, operation, argument, client };
            let arguments = simpler_arguments(items, operation, argument, operations);
            // If the first client waits, the repair puts the first free one in its place.
            let first = (client != NO_CLIENT && client > 0).then(|| with(argument, 0));
            arguments.into_iter().map(|argument| with(argument, client)).chain(first).collect()
        }
        Choice::Crash { node, keep } => {
            simpler_keeps(keep).into_iter().map(|keep| Choice::Crash { node, keep }).collect()
        }
        Choice::CrashAt { node, at, keep } => {
            // A crash between two calls is easier to follow than one inside a call.
            let now = [Keep::NONE, keep].map(|keep| Choice::Crash { node, keep });
            let keeps = simpler_keeps(keep).into_iter().map(|keep| Choice::CrashAt { node, at, keep });
            let earlier = [0, at / 2, at.saturating_sub(1)].into_iter().filter(|earlier| *earlier < at);
            now.into_iter().chain(keeps).chain(earlier.map(|at| Choice::CrashAt { node, at, keep })).collect()
        }
        Choice::Disk { node, outcome, at } if at > 1 => vec![Choice::Disk { node, outcome, at: 1 }],
        Choice::Draw { node, name, value } if value > 0 => vec![Choice::Draw { node, name, value: 0 }],
        Choice::Jump { node, ticks } => smaller_numbers(ticks.unsigned_abs().into())
            .skip(1)
            .map(|by| Choice::Jump { node, ticks: (by as u32).cast_signed() * ticks.signum() })
            .collect(),
        Choice::Drop(id) | Choice::Duplicate(id) => vec![Choice::Deliver(id)],
        Choice::Deliver(id) if overtakes(&items[..at], id) => {
            vec![Choice::Deliver(MessageId::new(id.from, id.to, id.kind, FIRST))]
        }
        _ => choice.simpler_faults(),
    }
}

/// A draw that preempts threads, without each of its preemptions in turn.
pub(super) fn fewer_preemptions(choice: Choice, enabled: &Enabled) -> Vec<Choice> {
    let Choice::Draw { node, name, value } = choice else { return Vec::new() };
    let on = bits(value % (1 << DrawName::PREEMPTIONS));
    let on = on.filter(|_| enabled.preempting_draw() == Some(name));
    on.map(|bit| Choice::Draw { node, name, value: value ^ 1 << bit }).collect()
}

/// No message has this count, so [a choice with it](misrule_world::Enabled::fitted) means the first waiting
/// message of its kind.
pub(super) const FIRST: u32 = 0;

/// Whether an earlier message of the kind may still wait on the link.
fn overtakes(before: &[Item], id: MessageId) -> bool {
    let taken = before.iter().filter(|item| match item.choice {
        Choice::Deliver(it) | Choice::Drop(it) => (it.from, it.to, it.kind) == (id.from, id.to, id.kind),
        _ => false,
    });
    taken.count() as u32 + 1 < id.count()
}

/// Simpler arguments for a request, simplest first. Values that no other request may use are renumbered in
/// the order of their size; other arguments, such as sizes, go down to 0. Keys and their values are left to
/// [`renamed`].
fn simpler_arguments(items: &[Item], operation: u8, argument: u32, operations: &Operations) -> Vec<u32> {
    let smaller: BTreeSet<u32> = items
        .iter()
        .filter_map(|item| match item.choice {
            Choice::Request { argument: other, .. } if other < argument => Some(other),
            _ => None,
        })
        .collect();
    let rank = smaller.len() as u32 + 1;
    let simpler = match operations.get(usize::from(operation)) {
        Some((_, Argument::Keyed { .. })) => Vec::new(),
        Some((_, Argument::Fresh)) => vec![rank],
        Some((_, kind)) if let Some(shape) = kind.shape() => shape.simpler(argument),
        _ => smaller_numbers(argument.into()).map(|smaller| smaller as u32).collect(),
    };
    simpler.into_iter().filter(|simple| *simple < argument).collect()
}

/// 0, 1, and then numbers ever closer to `number`: taking the first that still fails is a binary search.
pub(super) fn smaller_numbers(number: u64) -> impl Iterator<Item = u64> {
    let closer = (1..u64::BITS).map(move |shift| number - (number >> shift)).filter(|closer| *closer > 1);
    [0, 1].into_iter().chain(closer).filter(move |smaller| *smaller < number)
}

/// The same items with all requests on the first key.
pub(super) fn on_one_key(items: &[Item], operations: &Operations) -> Vec<Item> {
    let mut items = items.to_vec();
    for item in &mut items {
        if let Choice::Request { operation, argument, .. } = &mut item.choice
            && let Some((_, Argument::Keyed { .. })) = operations.get(usize::from(*operation))
        {
            *argument = Keyed { key: 0, ..Keyed::of(*argument) }.argument();
        }
    }
    items
}

/// The same items with clients and keys numbered in the order in which they appear, and values in the order
/// of their size. All change at once, because a compare-and-set must keep expecting the value that was
/// written.
pub(super) fn renamed(items: &[Item], operations: &Operations) -> Vec<Item> {
    let mut clients = Vec::new();
    let mut keys = Vec::new();
    let mut values = BTreeSet::new();
    let keyed =
        |operation: u8| matches!(operations.get(usize::from(operation)), Some((_, Argument::Keyed { .. })));
    for item in items {
        if let Some(client) = client(item.choice) {
            rank(&mut clients, client);
        }
        if let Choice::Request { operation, argument, .. } = item.choice
            && keyed(operation)
        {
            let Keyed { key, from, value } = Keyed::of(argument);
            rank(&mut keys, key);
            values.extend([from, value]);
        }
    }
    // 0 stands for no value, and must stay 0.
    values.remove(&0);
    let number = |value: u16| values.range(..=value).count() as u16;
    let mut renamed = items.to_vec();
    for item in &mut renamed {
        match &mut item.choice {
            Choice::Request { operation, argument, client, .. } => {
                if *client != NO_CLIENT {
                    *client = rank(&mut clients, *client);
                }
                if keyed(*operation) {
                    let Keyed { key, from, value } = Keyed::of(*argument);
                    let key = rank(&mut keys, key);
                    *argument = Keyed { key, from: number(from), value: number(value) }.argument();
                }
            }
            Choice::Retry { client, .. } | Choice::Abandon { client } => {
                *client = rank(&mut clients, *client);
            }
            _ => {}
        }
    }
    rank_fields(&mut renamed, operations);
    renamed
}

/// Numbers the values of each field of typed requests in the order of their size, and keeps 0. Requests that
/// must have the same key or timestamp cannot shrink one by one.
fn rank_fields(items: &mut [Item], operations: &Operations) {
    let mut map_all = |lower: &mut dyn FnMut(&'static str, u32) -> u32| {
        for item in &mut *items {
            if let Choice::Request { operation, argument, .. } = &mut item.choice
                && let Some(shape) = operations.get(usize::from(*operation)).and_then(|(_, it)| it.shape())
            {
                *argument = shape.map_numbers(*argument, lower);
            }
        }
    };
    let mut used = BTreeSet::new();
    map_all(&mut |field, number| {
        used.extend([(field, 0), (field, number)]);
        number
    });
    map_all(&mut |field, number| used.range((field, 0)..(field, number)).count() as u32);
}

/// The client that makes a choice, if one does.
fn client(choice: Choice) -> Option<u8> {
    match choice {
        Choice::Request { client, .. } => Some(client).filter(|client| *client != NO_CLIENT),
        Choice::Retry { client, .. } | Choice::Abandon { client } => Some(client),
        _ => None,
    }
}

/// The position of `number` in `known`. A new number is appended first.
fn rank(known: &mut Vec<u8>, number: u8) -> u8 {
    let at = known.iter().position(|known| *known == number).unwrap_or_else(|| {
        known.push(number);
        known.len() - 1
    });
    at as u8
}

/// Simpler sets of units that survive a crash: none, all, half of the listed ones, or one fewer.
fn simpler_keeps(keep: Keep) -> Vec<Keep> {
    let listed: fn(u32) -> Keep;
    let bits = match keep.shape() {
        KeepShape::Prefix(0) => return Vec::new(),
        KeepShape::Prefix(_) | KeepShape::All => return vec![Keep::NONE],
        KeepShape::AllBut(_) | KeepShape::Only(_) | KeepShape::TornLast => {
            return vec![Keep::NONE, Keep::ALL];
        }
        KeepShape::Bits(bits) => {
            listed = Keep::bits;
            bits
        }
        KeepShape::AllButLast(lost) => {
            listed = |lost| Keep::all_but_last(lost as u16);
            u32::from(lost)
        }
    };
    let numbers = || (0..u32::BITS).filter(|at| bits & (1 << at) != 0);
    let count = bits.count_ones() as usize;
    let low = numbers().take(count / 2).fold(0, |half, at| half | 1 << at);
    let halves = [low, bits & !low].into_iter().filter(|_| count > 2);
    let without = numbers().map(|at| bits & !(1 << at));
    [Keep::NONE, Keep::ALL].into_iter().chain(halves.chain(without).map(listed)).collect()
}

#[cfg(test)]
mod tests;
