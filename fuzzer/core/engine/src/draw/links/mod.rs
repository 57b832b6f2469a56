//! Draws link faults: cuts, clogs, swizzles and slow links.

use crate::draw::clients::peer;
use misrule_world::{Choice, ChoiceKind, Enabled, FaultKind, FaultWeights, Link, NodeId, Rng};

/// The remaining choices of the [macros](crate::ChoiceGenerator) that have begun.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pending {
    /// The last entry comes next. Its number says how many other choices go before it.
    stack: Vec<(u32, Choice)>,
    /// The nodes or links of a swizzle. The buffer is kept so that a step allocates nothing.
    units: Vec<u16>,
}

impl Pending {
    pub(crate) fn clear(&mut self) {
        self.stack.clear();
    }

    /// Puts a choice in front of the others.
    pub(crate) fn push(&mut self, choice: Choice) {
        self.stack.push((0, choice));
    }

    /// The next choice, if it is due. Skips choices that are no longer enabled.
    pub(crate) fn next(&mut self, enabled: &Enabled) -> Option<Choice> {
        while let Some((wait, choice)) = self.stack.last_mut() {
            if *wait > 0 {
                *wait -= 1;
                return None;
            }
            let choice = *choice;
            self.stack.pop();
            if still_applies(enabled, choice) {
                return Some(choice);
            }
        }
        None
    }
}

/// Whether a choice that a macro has planned is enabled.
pub(crate) fn still_applies(enabled: &Enabled, choice: Choice) -> bool {
    match choice {
        _ if enabled.exclusion_of(choice).is_some() => false,
        Choice::Cut { from, to } => !enabled.links.get(from, to).cut.on,
        Choice::Heal { from, to } => enabled.links.get(from, to).cut.on,
        Choice::Clog { from, to } => !enabled.links.get(from, to).clog.on,
        Choice::Unclog { from, to } => enabled.links.get(from, to).clog.on,
        Choice::Crash { node, .. } => enabled.may_crash(node),
        Choice::Restart { node } => !enabled.is_up(node),
        Choice::Local { node, step } => enabled.locals[usize::from(node)] & (1 << step) != 0,
        _ => true,
    }
}

/// Cuts one direction of one link, or all links of one node.
pub(crate) fn cut(
    faults: &FaultWeights,
    enabled: &Enabled,
    rng: &mut Rng,
    pending: &mut Pending,
) -> Option<Choice> {
    let node = rng.below(u32::from(enabled.nodes)) as NodeId;
    let isolate = faults.of(FaultKind::Isolate);
    let cut = faults.of(FaultKind::One(ChoiceKind::Cut));
    if rng.below(isolate + cut) < cut {
        let choice = Choice::Cut { from: node, to: peer(enabled, node, rng) };
        return Some(choice).filter(|choice| still_applies(enabled, *choice));
    }
    for other in (0..enabled.nodes).filter(|other| *other != node) {
        pending.push(Choice::Cut { from: node, to: other });
        pending.push(Choice::Cut { from: other, to: node });
    }
    pending.next(enabled)
}

/// Heals one cut, or all of them.
pub(crate) fn heal(enabled: &Enabled, rng: &mut Rng, pending: &mut Pending) -> Option<Choice> {
    restore(|link| link.cut.on, enabled.cuts, |from, to| Choice::Heal { from, to }, enabled, rng, pending)
}

/// Clogs one direction of one link, or begins a swizzle where no other macro is under way.
pub(crate) fn clog(
    faults: &FaultWeights,
    enabled: &Enabled,
    rng: &mut Rng,
    pending: &mut Pending,
) -> Option<Choice> {
    let swizzles = faults.of(FaultKind::Swizzle);
    let clog = faults.of(FaultKind::One(ChoiceKind::Clog));
    if rng.below(swizzles + clog) < clog {
        let from = rng.below(u32::from(enabled.nodes)) as NodeId;
        let choice = Choice::Clog { from, to: peer(enabled, from, rng) };
        return Some(choice).filter(|choice| still_applies(enabled, *choice));
    }
    // Swizzles take many steps. If they could nest, the links might never be restored.
    if pending.stack.is_empty() {
        swizzle(enabled, rng, pending);
    }
    pending.next(enabled)
}

/// Undoes one clog, or all of them.
pub(crate) fn unclog(enabled: &Enabled, rng: &mut Rng, pending: &mut Pending) -> Option<Choice> {
    restore(|link| link.clog.on, enabled.clogs, |from, to| Choice::Unclog { from, to }, enabled, rng, pending)
}

/// Undoes one of `count` faults of links, or all of them.
fn restore(
    is_faulty: fn(&Link) -> bool,
    count: u32,
    undo: fn(NodeId, NodeId) -> Choice,
    enabled: &Enabled,
    rng: &mut Rng,
    pending: &mut Pending,
) -> Option<Choice> {
    let undo = |at: usize| {
        let (from, to) = enabled.ends(at);
        undo(from, to)
    };
    let mut faulty = enabled.links.all().iter().enumerate().filter(|(_, link)| is_faulty(link));
    // Undoing one fault at a time would seldom restore the whole network.
    if rng.chance(1, 2) {
        return faulty.nth(rng.below(count) as usize).map(|(at, _)| undo(at));
    }
    for (at, _) in faulty {
        pending.push(undo(at));
    }
    pending.next(enabled)
}

/// A swizzle clogs at most this many nodes or links.
const UNITS_MAX: u32 = 8;

/// Clogs some nodes or links one by one, and then restores them in another order, with other choices in
/// between. After FoundationDB's simulator ("swizzle-clogging").
fn swizzle(enabled: &Enabled, rng: &mut Rng, pending: &mut Pending) {
    let nodes = u16::from(enabled.nodes);
    let mut units = std::mem::take(&mut pending.units);
    let of_links = rng.chance(1, 2);
    units.clear();
    if of_links {
        units.extend((0..nodes * nodes).filter(|link| link / nodes != link % nodes));
    } else {
        units.extend(0..nodes);
    }
    shuffle(&mut units, rng);
    let most = UNITS_MAX.min(units.len() as u32);
    units.truncate(2 + rng.below(most.saturating_sub(1)) as usize);
    // The mean number of choices between two units. It varies because no one scale fits all targets.
    let interval = 1 << rng.below(7);
    // The stack reverses the order, so the choices that restore are pushed first.
    for clog in [false, true] {
        let choice = |from, to| if clog { Choice::Clog { from, to } } else { Choice::Unclog { from, to } };
        for unit in &units {
            if of_links {
                let (from, to) = enabled.ends(usize::from(*unit));
                pending.push(choice(from, to));
            } else {
                let node = *unit as NodeId;
                for other in (0..enabled.nodes).filter(|other| *other != node) {
                    pending.push(choice(node, other));
                    pending.push(choice(other, node));
                }
            }
            if let Some((wait, _)) = pending.stack.last_mut() {
                *wait = rng.below(2 * interval + 1);
            }
        }
        shuffle(&mut units, rng);
    }
    // The macro begins with this choice.
    if let Some((wait, _)) = pending.stack.last_mut() {
        *wait = 0;
    }
    pending.units = units;
}

fn shuffle(units: &mut [u16], rng: &mut Rng) {
    for at in (1..units.len()).rev() {
        units.swap(at, rng.below(at as u32 + 1) as usize);
    }
}

/// Draws for each link whether it is slow in this execution. Leaves `slow` empty if the profile has no slow
/// links.
pub(crate) fn slow_links(faults: &FaultWeights, enabled: &Enabled, rng: &mut Rng, slow: &mut Vec<bool>) {
    slow.clear();
    let part = faults.of(FaultKind::Slow);
    if part > 0 {
        let links = usize::from(enabled.nodes) * usize::from(enabled.nodes);
        slow.extend((0..links).map(|_| rng.chance(part, u32::from(FaultWeights::MAX))));
    }
}

#[cfg(test)]
mod tests;
