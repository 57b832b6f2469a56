//! The passes of the minimizer that only servers have.

use crate::waits::{self, THREE_SECONDS};
use misrule_engine::{Item, Minimizer};
use misrule_world::{Choice, ClientEvent, Cluster, Keep};

/// Any number of a message may equal that of a call by chance, so only the first few are tried.
const NAMED_MAX: usize = 2;

/// The wait that ends at the clients' replies, if the item is another wait of servers.
fn shorter_wait(item: &Item) -> Option<Item> {
    let Choice::Timer { node, timer } = item.choice else { return None };
    (timer != Cluster::REPLIES).then(|| Item::new(Choice::Timer { node, timer: Cluster::REPLIES }))
}

/// The steps with a shorter wait just before `place`. A failpoint strikes inside a wait, and a server may
/// sync its data in the rest of it.
fn with_shorter_wait(items: &[Item], place: usize) -> Option<Vec<Item>> {
    let at = place.checked_sub(1)?;
    let mut shorter = items.to_vec();
    shorter[at] = shorter_wait(&items[at])?;
    Some(shorter)
}

/// The positions of the requests that the failure's message seems to name, such as by the ID of a lost order.
/// A `unique` field holds the number of its call.
fn named_requests(minimizer: &Minimizer<'_>) -> Vec<usize> {
    let (Some(violation), Some(trace)) = (minimizer.violation(), minimizer.trace()) else {
        return Vec::new();
    };
    let words = violation.message.split(|sign: char| !sign.is_ascii_alphanumeric());
    let position = |number: u32| {
        let is_named =
            |event: &ClientEvent| matches!(event, ClientEvent::Asked { call, .. } if call.number() == number);
        let mut steps = trace.steps.iter().filter(|step| !step.recovery && step.choice.is_some());
        let at = steps.position(|step| step.details.clients.iter().any(is_named))?;
        matches!(minimizer.items().get(at)?.choice, Choice::Request { .. }).then_some(at)
    };
    words.filter_map(|word| position(word.parse().ok()?)).take(NAMED_MAX).collect()
}

/// Keeps only the steps around a request that the failure names. Those candidates are short, and the others
/// would have to find that place by halving.
pub(super) fn keep_named_request(minimizer: &mut Minimizer<'_>) {
    let items = minimizer.items().to_vec();
    let recovery = items.last().filter(|item| matches!(item.choice, Choice::Recover { .. }));
    let steps = &items[..items.len() - usize::from(recovery.is_some())];
    let named = named_requests(minimizer);
    for reach in [4, 12].into_iter().filter(|reach| 4 * reach < steps.len()) {
        for at in &named {
            let near = &steps[at.saturating_sub(reach)..steps.len().min(at + 1 + reach)];
            let candidate: Vec<Item> = near.iter().chain(recovery).copied().collect();
            if minimizer.exhausted() || minimizer.propose(&candidate) {
                return;
            }
        }
    }
}

/// Deletes halves and quarters of the schedule, and then the requests of each operation. A candidate of
/// servers runs for most of a second, so saving time comes before saving steps.
pub(super) fn delete_episodes(minimizer: &mut Minimizer<'_>) {
    for parts in [2, 4] {
        if minimizer.is_short() {
            return;
        }
        minimizer.sweep(
            &|choice| !matches!(choice, Choice::Recover { .. }),
            minimizer.items().len().div_ceil(parts).max(1),
        );
    }
    for operation in 0..minimizer.enabled().operations.len() as u8 {
        let is_meant = |choice| matches!(choice, Choice::Request { operation: own, .. } if own == operation);
        minimizer.delete(is_meant, minimizer.selected(&is_meant) / 3);
    }
}

/// Replaces each failpoint or crash point that ends a server by a plain kill or crash, if the failure
/// does not depend on the place. Such a schedule is easier to follow, and replays on other builds.
pub(super) fn replace_inner_faults(minimizer: &mut Minimizer<'_>) {
    for at in (0..minimizer.items().len()).rev() {
        let ending = match minimizer.items().get(at).map(|item| item.choice) {
            Some(Choice::CrashAt { node, .. }) => Some(Choice::Crash { node, keep: Keep::NONE }),
            choice => choice.as_ref().and_then(Choice::ending),
        };
        let Some(ending) = ending else { continue };
        let mut others = minimizer.items().to_vec();
        others.remove(at);
        let is_back = |item: &Item| match item.choice {
            Choice::Restart { .. } => item.choice.node() == ending.node(),
            choice => matches!(choice, Choice::Recover { .. }),
        };
        // The place was reached before the node started again, and most often just before.
        let last = others[at..].iter().position(is_back).map_or(others.len(), |steps| at + steps);
        for place in (at..=last).rev() {
            let mut candidate = others.clone();
            candidate.insert(place, Item::new(ending));
            let sooner = with_shorter_wait(&candidate, place);
            let mut both = [candidate].into_iter().chain(sooner);
            if both.any(|candidate| minimizer.exhausted() || minimizer.propose(&candidate)) {
                break;
            }
        }
    }
}

/// Deletes the failpoints that only hold a thread, and shortens all waits. A hold may do no more than
/// delay a request until late in a wait, and then neither can go alone.
pub(super) fn drop_holds(minimizer: &mut Minimizer<'_>) {
    let only_holds = |item: &Item| item.choice.failpoint().is_some() && item.choice.ending().is_none();
    if !minimizer.exhausted() && minimizer.items().iter().any(only_holds) {
        let others = minimizer.items().iter().filter(|item| !only_holds(item));
        let candidate: Vec<Item> = others.map(|item| shorter_wait(item).unwrap_or(*item)).collect();
        minimizer.propose(&candidate);
    }
}

/// Makes each long wait as short as the failure allows, which tells the reader which timeout has expired.
pub(super) fn shorten_long_waits(minimizer: &mut Minimizer<'_>) {
    for at in (0..minimizer.items().len()).rev() {
        let Some(Choice::Timer { node, timer }) = minimizer.items().get(at).map(|item| item.choice) else {
            continue;
        };
        for shorter in (THREE_SECONDS..timer).filter(|_| waits::long().contains(&timer)) {
            let mut candidate = minimizer.items().to_vec();
            candidate[at] = Item::new(Choice::Timer { node, timer: shorter });
            if minimizer.exhausted() || minimizer.propose(&candidate) {
                break;
            }
        }
    }
}

/// The current schedule, in which each request of a load has a step of its own and waits for its reply.
/// `None` if it has no load.
pub(super) fn without_loads(minimizer: &Minimizer<'_>) -> Option<Vec<Choice>> {
    let load = minimizer.enabled().cluster()?.load?;
    let is_load = |choice| matches!(choice, Choice::Request { operation, .. } if operation == load);
    if !minimizer.items().iter().any(|item| is_load(item.choice)) {
        return None;
    }
    let steps = minimizer.trace()?.steps.iter().filter(|step| !step.recovery);
    let mut choices = Vec::new();
    for step in steps {
        let Some(choice) = step.choice.filter(|choice| !is_load(*choice)) else { continue };
        // A request of the schedule is a step, so those inside a wait belong to a load.
        for event in step.details.clients.iter().filter(|_| matches!(choice, Choice::Timer { .. })) {
            if let ClientEvent::Asked { call, node, operation, argument } = *event {
                choices.push(Choice::Request { node, operation, argument, client: call.client() });
                choices.push(Choice::Timer { node, timer: Cluster::REPLIES });
            }
        }
        choices.push(choice);
    }
    Some(choices)
}
