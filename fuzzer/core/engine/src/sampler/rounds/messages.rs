//! Which message a round delivers next.
//!
//! A round mostly delivers its own messages. Those left over from earlier rounds are *late*: they wait at the
//! front of their link, and arrive now and then. So the protocol makes progress, and old messages meet nodes
//! that have moved on.

use super::parameters::{MESSAGE_WEIGHT, Parameters};
use crate::draw::ChoiceGenerator;
use crate::sampler::Chance;
use misrule_world::{Choice, ChoiceKind, Enabled, MessageId, NodeId, Rng};

/// A link that reorders keeps at most this many late messages.
const LATE_MAX: u16 = 12;
/// A round draws the slow node anew. So a node stays slow for two rounds on average.
const REDRAW_SLOW_NODE: Chance = Chance::of(1, 2);
/// When only the slow node's local steps are left, they wait until a later stage.
const POSTPONE_SLOW_NODE: Chance = Chance::of(1, 2);

/// Remembers which messages are late.
#[derive(Clone, Debug, Default)]
pub(super) struct Messages {
    /// For each link, how many messages at its front are late. It is a count, so after a drop the next
    /// message moves up.
    late: Vec<u16>,
    /// For each link, how many messages the current draw may take.
    candidates: Vec<u16>,
    /// Whether a round of this execution began with a timer set.
    has_timers: bool,
    /// The slow node. Its local steps wait until nothing else is left, and then half of the time until a
    /// later stage.
    pub(super) slow: Option<NodeId>,
    /// The message that a branch delays, and the step from which it may arrive.
    pub(super) held: Option<(MessageId, u32)>,
}

impl Messages {
    pub(super) fn new(enabled: &Enabled) -> Self {
        let links = enabled.deliverable.len();
        Self { late: vec![0; links], candidates: vec![0; links], ..Self::default() }
    }

    /// A round begins: waiting messages become late, up to [`late_max`] on each link. The slow node may
    /// change.
    pub(super) fn begin_round(&mut self, parameters: &Parameters, enabled: &Enabled, rng: &mut Rng) {
        if REDRAW_SLOW_NODE.hits(rng) {
            self.slow = parameters.slow_node.hits(rng).then(|| rng.below(enabled.nodes.into()) as NodeId);
        }
        self.has_timers |= enabled.timers_set > 0;
        // Without timers nobody sends a message again, so progress depends on the old ones.
        let catches_up = !self.has_timers && parameters.settle.hits(rng);
        let max = if catches_up { 0 } else { late_max(enabled) };
        self.late.clear();
        self.late.extend(enabled.links.all().iter().map(|link| link.len().min(max.into()) as u16));
    }

    /// A delivery on a link that is not broken, or a local step. `None` ends the stage.
    pub(super) fn next(
        &mut self,
        parameters: &Parameters,
        broken: &[bool],
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let postponed = self.slow.map_or(0, |node| enabled.locals[usize::from(node)].count_ones());
        let locals = enabled.locals_enabled - postponed;
        if let Some(due) = self.release(enabled) {
            return Some(Choice::Deliver(due));
        }
        loop {
            // `saturating_sub` counts the messages of a link that are not late.
            let wants_late = parameters.deliver_late.hits(rng);
            let late = if wants_late { self.count_late(broken, enabled) } else { 0 };
            let takes_late = late > 0;
            let messages = if takes_late { late } else { self.count(broken, enabled, u16::saturating_sub) };
            let weights = messages * MESSAGE_WEIGHT + locals * parameters.local_weight;
            // A number past the last message stands for a local step.
            let Some((link, at)) = self.candidate(rng.below(weights) / MESSAGE_WEIGHT) else {
                return self.local(locals, generator, enabled, rng);
            };
            debug_assert!(enabled.deliverable[link] > 0, "a round picks only deliverable messages");
            let first = if takes_late { 0 } else { self.late[link] };
            if takes_late {
                self.late[link] -= 1;
            } else if first < late_max(enabled) && parameters.delay.hits(rng) {
                self.late[link] += 1;
                continue;
            } else if enabled.contract.reach() == 1 && parameters.delay.hits(rng) {
                // Nothing may overtake it, so the whole link is late for the rest of the round.
                self.late[link] = u16::MAX;
                continue;
            }
            let (from, to) = enabled.ends(link);
            // The contract bounds how far a message may overtake.
            let position = (first + at).min(enabled.contract.reach() - 1);
            return enabled.links.message(from, to, position.into()).map(Choice::Deliver);
        }
    }

    /// The held message, once it is due. Until then it is late, and so are the messages before it.
    fn release(&mut self, enabled: &Enabled) -> Option<MessageId> {
        let (id, due) = self.held.take()?;
        let position = enabled.links.position(id)? as u16;
        let late = &mut self.late[enabled.link(id.from, id.to)];
        if enabled.last().number >= due && enabled.reach(id.from, id.to) > 0 {
            *late = position.min(late_max(enabled));
            return (position < enabled.contract.reach()).then_some(id);
        }
        let is_overtaken = position + 1 < enabled.contract.reach();
        *late = if is_overtaken { (*late).max(position + 1) } else { u16::MAX };
        self.held = Some((id, due));
        None
    }

    /// Like [`count`](Self::count), for the late messages of all links but that of the held message.
    fn count_late(&mut self, broken: &[bool], enabled: &Enabled) -> u32 {
        let sum = self.count(broken, enabled, u16::min);
        let held =
            self.held.map(|(id, _)| std::mem::take(&mut self.candidates[enabled.link(id.from, id.to)]));
        sum - held.map_or(0, u32::from)
    }

    /// A local step. `prompt` counts the local steps of all nodes but the slow one, which runs only if that
    /// count is 0.
    fn local(
        &self,
        prompt: u32,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if prompt == 0 && POSTPONE_SLOW_NODE.hits(rng) {
            return None;
        }
        let mut steps = std::iter::from_fn(|| generator.of_kind(ChoiceKind::Local, enabled, rng));
        steps.find(|step| prompt == 0 || step.caller() != self.slow)
    }

    /// Sets the candidates of each link from its deliverable and its late messages, and returns their sum.
    fn count(&mut self, broken: &[bool], enabled: &Enabled, of: impl Fn(u16, u16) -> u16) -> u32 {
        let links = enabled.deliverable.iter().zip(&self.late).zip(broken);
        let mut sum = 0_u32;
        for (candidates, ((deliverable, late), broken)) in self.candidates.iter_mut().zip(links) {
            *candidates = if *broken { 0 } else { of(*deliverable, *late) };
            sum += u32::from(*candidates);
        }
        sum
    }

    /// The link of the `number`-th candidate, and its position among the candidates of that link.
    fn candidate(&self, mut number: u32) -> Option<(usize, u16)> {
        for (link, count) in self.candidates.iter().enumerate() {
            match number.checked_sub((*count).into()) {
                Some(rest) => number = rest,
                None => return Some((link, number as u16)),
            }
        }
        None
    }
}

/// The most late messages on a link. Newer messages must be able to overtake them, and have room on the link.
/// If the contract bounds delays, a late message would stop all timers.
fn late_max(enabled: &Enabled) -> u16 {
    let contract = &enabled.contract;
    if contract.clock.delay.is_some() {
        0
    } else {
        LATE_MAX.min(contract.reach() - 1).min(contract.capacity / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::{ChoiceGenerator, Messages, Parameters};
    use misrule_world::{Choice, FaultProfile, Report, Rng, Watch};
    use std::collections::BTreeSet;

    #[test]
    fn the_slow_node_syncs_last_or_in_a_later_stage() {
        let target = misrule_small_raft::small_raft();
        let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        let mut rng = Rng::new(1);
        run.reset(1, Watch::default(), &mut report);
        let mut messages = Messages::new(run.enabled());
        let mut generator = ChoiceGenerator::new(FaultProfile::Default);
        generator.reset(run.enabled(), &mut rng);
        messages.slow = Some(0);
        let parameters = Parameters { local_weight: 1, ..Parameters::default() };
        // One node after the other campaigns, and waits for its sync.
        for (node, expected) in [(0, BTreeSet::from([None, Some(0)])), (1, BTreeSet::from([Some(1)]))] {
            for _ in 0..4 {
                run.step(Choice::Timer { node, timer: 0 }, &mut report);
            }
            let next = |_| {
                messages.next(&parameters, &[false; 9], &mut generator, run.enabled(), &mut rng)?.caller()
            };
            assert_eq!((0..50).map(next).collect::<BTreeSet<_>>(), expected);
        }
    }
}
