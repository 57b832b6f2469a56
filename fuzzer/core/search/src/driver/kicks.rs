//! What each kick does. One that the fault model or the state does not allow becomes a milder one.

use super::Driver;
use crate::disks::draw_failing_operation;
use crate::recipe::{Kick, Wish};
use crate::step::Event;
use misrule_engine::{draw_keep, draw_outcome, draw_power_loss};
use misrule_world::{Choice, ChoiceKind, Enabled, MessageId, NodeId, Rng, bits};

/// A message is old once this many steps have passed it by.
const OLD: u32 = 6;
/// A release without held messages delivers at most this many old ones.
const RELEASED_MAX: usize = 4;

/// The messages that wait for a node, each with the step that sent it.
fn waiting_for(node: NodeId, enabled: &Enabled) -> impl Iterator<Item = (MessageId, u32)> {
    (0..enabled.nodes).flat_map(move |from| enabled.links.waiting(from, node))
}

fn old_for(node: NodeId, enabled: &Enabled) -> impl Iterator<Item = MessageId> {
    waiting_for(node, enabled).filter(|(_, sent)| enabled.last().number - sent > OLD).map(|(id, _)| id)
}

/// A bit set of nodes or of kinds. Kinds above 63 share bits.
fn set_of(members: impl Iterator<Item = u8>) -> u64 {
    members.fold(0, |set, member| set | 1 << (member % 64))
}

/// The messages of one kind. It is drawn first, so that a rare message is not lost among heartbeats.
fn of_one_kind(messages: impl Iterator<Item = MessageId>, rng: &mut Rng) -> Vec<MessageId> {
    let mut messages: Vec<_> = messages.collect();
    let kind = rng.bit_of(set_of(messages.iter().map(|id| id.kind)));
    messages.retain(|id| Some(id.kind % 64) == kind);
    messages
}

impl Driver {
    /// Repeats a call with a disk fault or a crash point. Mostly the node restarts at once, and sometimes
    /// crashes again while it recovers.
    pub(super) fn aim(&mut self, event: Event, enabled: &Enabled) {
        let Self { rounds, rng, script, .. } = self;
        let Some(node) = event.node else { return };
        let writes = u32::from(event.writes);
        let crash_point = |unsynced: u16, rng: &mut Rng| {
            let at = rng.below(writes + 1);
            let keep = draw_keep(u32::from(unsynced) + 1 + rng.below(at + 1), rng);
            Choice::CrashAt { node, at: at as u16, keep }
        };
        let may_crash = rounds.draws(ChoiceKind::Crash) && enabled.contract.down > 0;
        let outcome = draw_outcome(enabled, rng).filter(|_| rounds.draws(ChoiceKind::Disk));
        let fault = match outcome {
            Some(outcome) if !may_crash || rng.chance(1, 4) => {
                Choice::Disk { node, outcome, at: draw_failing_operation(writes, rng) }
            }
            _ if may_crash => crash_point(enabled.unsynced[usize::from(node)], rng),
            _ => return,
        };
        rounds.forget_follow_up();
        // A fault applies to the node's next call, so it comes first.
        script.extend([fault, event.choice]);
        if may_crash && rounds.draws(ChoiceKind::Restart) && rng.chance(3, 4) {
            if rng.chance(1, 3) {
                script.extend([crash_point(0, rng), Choice::Restart { node }]);
            }
            script.push_back(Choice::Restart { node });
        }
        if rng.chance(1, 3) {
            // As the actor, the node passes on to the others what the fault left on its disk.
            rounds.promote(node, enabled, rng);
        }
    }

    pub(super) fn kick(&mut self, node: NodeId, kick: Kick, enabled: &Enabled) {
        let Self { rounds, rng, .. } = self;
        match kick {
            Kick::Nothing => return,
            Kick::Hush => return rounds.hush(rng),
            Kick::Audit => return rounds.audit(rng),
            Kick::Hold(wanted) => return rounds.hold(node, wanted, enabled, rng),
            Kick::CrashInWrite => return rounds.crash_in_write(node),
            Kick::Turn => return self.turn(enabled),
            Kick::TurnToServer => return self.story.subject = rounds.server(),
            Kick::TurnAway => {
                return self.story.subject = rng.bit_of(enabled.all_nodes() & !(1 << node)).unwrap_or(node);
            }
            Kick::Idle(count) => return rounds.idle(count.into()),
            Kick::Reboot => self.reboot(node, enabled),
            Kick::RebootAll => (0..enabled.nodes).for_each(|node| self.reboot(node, enabled)),
            Kick::RebootAndPromote => {
                self.reboot(node, enabled);
                self.rounds.promote(node, enabled, &mut self.rng);
            }
            Kick::Promote => rounds.promote(node, enabled, rng),
            Kick::EndRound => rounds.end_round(),
            Kick::Isolate => rounds.isolate(node, enabled, rng),
            Kick::Sever => rounds.sever(node, enabled, rng),
            Kick::Heal => rounds.heal(enabled, rng),
            Kick::Retry => {
                let node = if rng.chance(3, 4) { node } else { rng.bit_of(enabled.up).unwrap_or(node) };
                self.retry(node, enabled);
                self.rounds.deliver_more(&mut self.rng);
            }
            Kick::Ask(wish) => {
                self.start(node, enabled);
                self.request(node, wish, enabled);
                self.rounds.deliver_more(&mut self.rng);
            }
            Kick::Release => self.release(node, enabled),
            Kick::Stir => self.stir(node, enabled),
        }
        // The kick comes between the sampler's follow-up and the step that it belongs to.
        self.rounds.forget_follow_up();
    }

    /// Picks a subject for which a held message waits, or else an old one. The node that ran last is up to date.
    fn turn(&mut self, enabled: &Enabled) {
        let held = self.rounds.held().iter().filter(|id| enabled.links.position(**id).is_some());
        let held = set_of(held.map(|id| id.to));
        let others = (0..enabled.nodes).filter(|node| Some(*node) != enabled.last().node);
        let old = set_of(others.filter(|node| old_for(*node, enabled).next().is_some()));
        let subject = self.rng.bit_of(if held == 0 { old } else { held });
        self.story.subject = subject.unwrap_or(self.story.subject);
    }

    fn reboot(&mut self, node: NodeId, enabled: &Enabled) {
        let crashes = enabled.may_crash(node) && self.rounds.draws(ChoiceKind::Crash);
        self.script.extend(crashes.then(|| draw_power_loss(node, enabled, &mut self.rng)));
        if crashes || !enabled.is_up(node) {
            self.restart(node);
        }
    }

    fn restart(&mut self, node: NodeId) {
        self.script.extend(self.rounds.draws(ChoiceKind::Restart).then_some(Choice::Restart { node }));
    }

    /// Restarts the node if it is down.
    fn start(&mut self, node: NodeId, enabled: &Enabled) {
        if !enabled.is_up(node) {
            self.restart(node);
        }
    }

    fn retry(&mut self, node: NodeId, enabled: &Enabled) {
        let may_retry = !enabled.asks_once && self.rounds.draws(ChoiceKind::Retry);
        let client = self.rng.bit_of(enabled.clients_waiting).filter(|_| may_retry);
        self.script.extend(client.map(|client| Choice::Retry { node, client }));
    }

    fn request(&mut self, node: NodeId, wish: Wish, enabled: &Enabled) {
        if let Some((abandon, request)) =
            self.rounds.wish(wish, self.writes.acknowledged, node, enabled, &mut self.rng)
        {
            self.script.extend(abandon.into_iter().chain([request]));
        }
    }

    /// Gives the node what was held back from it, or else its old messages of one kind.
    fn release(&mut self, node: NodeId, enabled: &Enabled) {
        let (mut messages, locals) = self.rounds.release(node);
        messages.retain(|id| enabled.links.position(*id).is_some());
        let locals = locals & enabled.locals[usize::from(node)];
        if messages.is_empty() && locals == 0 {
            messages = of_one_kind(old_for(node, enabled), &mut self.rng);
            messages.truncate(RELEASED_MAX);
        }
        self.start(node, enabled);
        for id in messages {
            self.deliver(id, enabled);
        }
        self.script.extend(bits(locals).map(|step| Choice::Local { node, step }));
        self.rounds.deliver_more(&mut self.rng);
    }

    /// Delivers a message, after those that it may not overtake.
    fn deliver(&mut self, id: MessageId, enabled: &Enabled) {
        let Some(position) = enabled.links.position(id) else { return };
        let ahead = (position + 1).saturating_sub(enabled.contract.reach().into());
        let first = enabled.links.waiting(id.from, id.to).take(ahead).map(|(id, _)| id);
        for id in first.chain([id]) {
            if !self.script.contains(&Choice::Deliver(id)) {
                self.rounds.note_delivery(id, enabled);
                self.script.push_back(Choice::Deliver(id));
            }
        }
    }

    /// Does one thing to the node. Each kind of thing is as likely as the others, however rarely `rounds` does it.
    fn stir(&mut self, node: NodeId, enabled: &Enabled) {
        let at = usize::from(node);
        if !enabled.is_up(node) {
            return self.restart(node);
        }
        for _ in 0..8 {
            match self.rng.below(12) {
                0..=3 => self.deliver_any(waiting_for(node, enabled), enabled),
                4 | 5 => {
                    let sent = (0..enabled.nodes).filter_map(|to| enabled.links.waiting(node, to).last());
                    self.deliver_any(sent, enabled);
                }
                6 => self.script.extend(
                    self.rng.bit_of(enabled.locals[at].into()).map(|step| Choice::Local { node, step }),
                ),
                7 if enabled.timers[at] != 0 => return self.rounds.fire(node, enabled, &mut self.rng),
                8 | 9 => self.request(node, Wish::Any, enabled),
                10 => self.retry(node, enabled),
                11 => self.reboot(node, enabled),
                _ => {}
            }
            if !self.script.is_empty() {
                return;
            }
        }
    }

    /// Delivers one of the messages. Sometimes a copy stays.
    fn deliver_any(&mut self, messages: impl Iterator<Item = (MessageId, u32)>, enabled: &Enabled) {
        let alike = of_one_kind(messages.map(|(id, _)| id), &mut self.rng);
        let Some(&id) = alike.get(self.rng.below(alike.len() as u32) as usize) else { return };
        if enabled.contract.allows(ChoiceKind::Duplicate)
            && self.rounds.draws(ChoiceKind::Duplicate)
            && self.rng.chance(1, 4)
        {
            self.script.push_back(Choice::Duplicate(id));
        }
        self.deliver(id, enabled);
    }
}
