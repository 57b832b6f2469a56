//! What a branch holds back from a node for as long as it likes: messages, or local steps.
//!
//! A late message arrives within a round or two. Many bugs need one that outlasts an election or a restart.

use crate::recipe::Hold;
use misrule_world::{Enabled, MessageId, NodeId, Rng};

/// Messages held at once. One more frees the oldest.
const HELD_MAX: usize = 6;
/// For this many steps after a catch, the like messages of other senders may be held too: the rest of a quorum.
const QUORUM_STEPS: u32 = 12;

/// The messages that are to be held once they are sent.
#[derive(Clone, Copy, Debug)]
struct Trap {
    to: Option<NodeId>,
    kind: Option<u8>,
    /// So many that fit are let through first.
    skips: u32,
    /// The steps for which it stays after its first catch.
    stays: u32,
    /// The step of that catch.
    caught: Option<u32>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Held {
    pub(super) messages: Vec<MessageId>,
    /// A node, and the bit set of its local steps that wait.
    pub(super) locals: Option<(NodeId, u32)>,
    trap: Option<Trap>,
    /// The node whose message the last hold has caught.
    pub(super) receiver: Option<NodeId>,
    /// Bit sets of the kinds of messages and local steps that this execution has seen.
    kinds_seen: u64,
    locals_seen: u32,
}

impl Held {
    /// Whether it waits for its first message.
    pub(super) fn is_catching(&self) -> bool {
        self.trap.is_some_and(|trap| trap.caught.is_none())
    }

    pub(super) fn hold(&mut self, node: NodeId, wanted: Hold, enabled: &Enabled, rng: &mut Rng) {
        self.receiver = None;
        if wanted == Hold::Locals && self.locals_seen != 0 {
            let one = rng.bit_of(self.locals_seen.into()).filter(|_| rng.chance(1, 2));
            self.locals = Some((node, one.map_or(u32::MAX, |step| 1 << step)));
            return;
        }
        // If the contract bounds delays, a waiting message stops all timers.
        if enabled.contract.clock.delay.is_some() {
            return;
        }
        let stays = [0, QUORUM_STEPS, QUORUM_STEPS, u32::MAX][rng.below(4) as usize];
        let mut trap = Trap { to: Some(node), kind: None, skips: 0, stays, caught: None };
        let newest = |(from, to)| enabled.links.waiting(from, to).last();
        let waiting: Vec<_> = match wanted {
            Hold::Message(id) => enabled.links.position(id).map(|_| (id, 0)).into_iter().collect(),
            Hold::Sent => (0..enabled.nodes).filter_map(|to| newest((node, to))).collect(),
            Hold::Waiting => (0..enabled.nodes).filter_map(|from| newest((from, node))).collect(),
            Hold::Arriving | Hold::Kind | Hold::Locals => Vec::new(),
        };
        let latest = waiting.iter().map(|(_, sent)| *sent).max();
        let fits = || waiting.iter().filter(|(_, sent)| wanted == Hold::Waiting || Some(*sent) == latest);
        match fits().nth(rng.below(fits().count() as u32) as usize) {
            Some((id, _)) => self.catch(&mut trap, *id, enabled),
            None if wanted == Hold::Arriving => trap.skips = rng.below(3),
            None => {
                trap = Trap { to: None, kind: rng.bit_of(self.kinds_seen), skips: rng.below(3) / 2, ..trap }
            }
        }
        self.trap = Some(trap);
    }

    /// Call this once after each step.
    pub(super) fn observe(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        let Some(node) = last.node else { return };
        self.kinds_seen |= last.sent;
        self.locals_seen |= enabled.locals[usize::from(node)];
        let is_set = |trap: &Trap| trap.caught.is_none_or(|step| last.number - step <= trap.stays);
        let Some(mut trap) = self.trap.take().filter(is_set) else { return };
        let receivers = (0..enabled.nodes).filter(|_| last.sent != 0);
        for (id, _) in
            receivers.flat_map(|to| enabled.links.waiting(node, to)).filter(|(_, sent)| *sent == last.number)
        {
            let fits =
                trap.to.is_none_or(|to| to == id.to) && trap.kind.is_none_or(|kind| kind == id.kind % 64);
            let is_open = trap.caught.is_none() || trap.stays > 0 && self.messages.len() < HELD_MAX;
            if fits && is_open && trap.skips == 0 {
                self.catch(&mut trap, id, enabled);
            }
            trap.skips = trap.skips.saturating_sub(fits.into());
        }
        self.trap = Some(trap);
    }

    fn catch(&mut self, trap: &mut Trap, id: MessageId, enabled: &Enabled) {
        self.messages.retain(|held| *held != id && enabled.links.position(*held).is_some());
        if self.messages.len() == HELD_MAX {
            self.messages.remove(0);
        }
        self.messages.push(id);
        self.receiver = Some(id.to);
        trap.to = Some(id.to);
        trap.kind = Some(id.kind % 64);
        trap.caught.get_or_insert(enabled.last().number);
    }

    /// Holds nothing more. The messages that it has stay, for any later release.
    pub(super) fn disarm(&mut self) {
        self.trap = None;
        self.locals = None;
    }

    /// The node's messages, and the bit set of its local steps, that were held until now.
    pub(super) fn release(&mut self, node: NodeId) -> (Vec<MessageId>, u32) {
        let locals = self.locals.filter(|(held, _)| *held == node).map_or(0, |(_, steps)| steps);
        self.disarm();
        (self.messages.extract_if(.., |id| id.to == node).collect(), locals)
    }
}

#[cfg(test)]
mod tests {
    use crate::recipe::Hold;
    use crate::strategy::Rounds;
    use misrule_world::{Choice, FaultProfile, Report, Rng, Watch};

    #[test]
    fn no_round_delivers_what_is_held() {
        let target = misrule_small_raft::small_raft();
        let mut steps_holding = 0;
        for (seed, contract) in (0..60).zip(["reorder", "fifo", "reorder=3"].into_iter().cycle()) {
            let mut run = target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap();
            let mut report = Report::default();
            let mut rng = Rng::new(seed);
            let mut rounds = Rounds::new(FaultProfile::Default, u32::MAX);
            run.reset(1, Watch::default(), &mut report);
            rounds.prolong(run.enabled(), &mut rng);
            for step in 0..400 {
                if step % 50 == 49 {
                    let wanted = [Hold::Sent, Hold::Waiting, Hold::Arriving, Hold::Kind, Hold::Locals]
                        [rng.below(5) as usize];
                    rounds.hold(rng.below(3) as u8, wanted, run.enabled(), &mut rng);
                }
                let choice = rounds.next(run.enabled(), &mut rng).unwrap();
                let held = &rounds.messages.held;
                let is_held = match choice {
                    Choice::Deliver(id) => held.messages.contains(&id),
                    Choice::Local { node, step } => {
                        held.locals.is_some_and(|it| it.0 == node && it.1 >> step & 1 != 0)
                    }
                    _ => false,
                };
                assert!(!is_held, "{contract}, seed {seed}: {choice:?}");
                steps_holding +=
                    usize::from(held.messages.iter().any(|id| run.enabled().links.position(*id).is_some()));
                run.step(choice, &mut report);
                rounds.observe_for_branches(run.enabled());
            }
        }
        assert!(steps_holding > 10_000, "{steps_holding}");
    }
}
