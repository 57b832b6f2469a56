//! Messages: from a node onto a link, from a link to a node; and what stops links.

use super::World;
use crate::checker::Checker;
use crate::choice::{ChoiceKind, MessageId};
use crate::contract::{Contract, LinkOrder};
use crate::report::{Effect, Report, Violation};
use crate::system::{Input, System};
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> World<S, J> {
    /// Moves what the node sent onto the links.
    pub(super) fn flush(&mut self, from: NodeId, report: &mut Report) {
        let mut outbox = std::mem::take(&mut self.cx.outbox);
        let capacity = self.capacity();
        self.enabled.totals.outputs += outbox.len() as u64;
        for (to, number) in outbox.drain(..) {
            let message = self.cx.contents.get(number);
            let kind = self.system.kind(message);
            self.doing.sent |= 1 << (kind & 63);
            if self.keeps_messages {
                self.sends.push((to, message.clone()));
            }
            if to >= self.vocabulary.nodes {
                self.sent_to_nobody(from, kind, number, report);
                continue;
            }
            if self.watch.trace {
                self.tell_sent(from, to, number);
            }
            let connections = self.enabled.contract.connections;
            if !connections && self.enabled.links.get(from, to).cut.on {
                self.meet(ChoiceKind::Cut, from, to);
                self.cx.contents.take(number);
                continue;
            }
            let Some(id) = self.enabled.links.push((from, to), (number, kind), capacity) else {
                self.cx.contents.take(number);
                self.overflow += 1;
                continue;
            };
            report.sent.push(id);
            self.touched |= 1 << to;
            if let Some(clock) = &mut self.clock {
                clock.sent(id);
            }
            if self.enabled.clogs > 0 && self.enabled.links.get(from, to).clog.on {
                self.meet(ChoiceKind::Clog, from, to);
            } else if connections && self.enabled.links.get(from, to).cut.on {
                self.meet(ChoiceKind::Cut, from, to);
            } else if self.enabled.is_up(to) {
                self.enabled.add_deliverable(self.enabled.link(from, to));
            }
        }
        self.cx.outbox = outbox;
    }

    /// Messages that wait on one link at most. A full link loses messages, which is a fault: in a recovery a link holds so
    /// many that only a storm fills it. A sender waits where a connection is full.
    fn capacity(&self) -> u16 {
        const RECOVERING: u16 = 1_000;
        match &self.enabled.contract {
            Contract { connections: true, .. } => u16::MAX,
            Contract { capacity, .. } if self.recovery.is_some() => RECOVERING.max(*capacity),
            Contract { capacity, .. } => *capacity,
        }
    }

    #[cold]
    fn sent_to_nobody(&mut self, from: NodeId, kind: u8, number: u32, report: &mut Report) {
        let message = self.cx.contents.take(number);
        let name = self.vocabulary.kind_name(kind).unwrap_or("message");
        let sender = self.vocabulary.numbering().name(from);
        let text = format!("{sender} sent {name} to a node that does not exist: {message:?}");
        let mut violation = Violation::new("unknown-receiver", "receiver-exists", text);
        name.clone_into(&mut violation.detail);
        report.violation.get_or_insert(violation);
    }

    /// Tells of a message that is about to be put onto its link, or lost.
    #[cold]
    fn tell_sent(&mut self, from: NodeId, to: NodeId, number: u32) {
        let link = self.enabled.links.get(from, to);
        let lost = if link.cut.on && !self.enabled.contract.connections {
            " (lost: link is cut)"
        } else if link.len() >= usize::from(self.capacity()) {
            " (lost: link is full)"
        } else {
            ""
        };
        let message = self.cx.contents.get(number);
        self.recorder
            .effect(format!("sent {} {message:?}{lost}", self.vocabulary.numbering().link(from, to)));
    }

    /// Takes a message off its link for its receiver; the input has its number.
    #[inline]
    pub(super) fn deliver(
        &mut self,
        id: MessageId,
        report: &mut Report,
    ) -> Result<(NodeId, Input<u32>), Effect> {
        let at = self.find(id)?;
        let link = self.enabled.link(id.from, id.to);
        // The message is there: only the receiver or the link can be in the way.
        if self.enabled.deliverable[link] == 0 {
            return Err(Effect::Skipped(self.in_the_way(id)));
        }
        let number = self.take(id, at, report)?;
        self.enabled.set_deliverable(link, self.enabled.deliverable[link] - 1);
        if self.watch.trace {
            self.tell_taken("got", id, number);
        }
        Ok((id.to, Input::Message { from: id.from, message: number }))
    }

    #[cold]
    fn in_the_way(&self, id: MessageId) -> &'static str {
        if !self.enabled.is_up(id.to) {
            "the receiver is down"
        } else if self.enabled.links.get(id.from, id.to).cut.on {
            "the link is cut"
        } else {
            "the link is clogged"
        }
    }

    #[cold]
    fn tell_taken(&mut self, verb: &str, id: MessageId, number: u32) {
        let message = self.cx.contents.get(number);
        self.recorder
            .effect(format!("{verb} {} {message:?}", self.vocabulary.numbering().link(id.from, id.to)));
    }

    pub(super) fn lose(&mut self, id: MessageId, report: &mut Report) -> Result<Option<NodeId>, Effect> {
        let at = self.find(id)?;
        let number = self.take(id, at, report)?;
        self.touched |= 1 << id.to;
        self.refresh(id.from, id.to);
        if self.watch.trace {
            self.tell_taken("lost", id, number);
        }
        self.cx.contents.take(number);
        Ok(None)
    }

    pub(super) fn duplicate(&mut self, id: MessageId, report: &mut Report) -> Result<Option<NodeId>, Effect> {
        let at = self.find(id)?;
        if self.enabled.links.get(id.from, id.to).len() >= usize::from(self.capacity()) {
            return Err(Effect::Skipped("the link is full"));
        }
        let (number, sent_at) = self.enabled.links.look(id, at).ok_or(GONE)?;
        let copy = self.cx.contents.insert(self.cx.contents.get(number).clone());
        let within = self.enabled.contract.duplicate_within;
        let copied = self.enabled.links.push_copy(id, at, copy, within).ok_or(GONE)?;
        self.touched |= 1 << id.to;
        report.sent_at = Some(sent_at);
        report.sent.push(copied);
        if let Some(clock) = &mut self.clock {
            clock.sent(copied);
        }
        self.refresh(id.from, id.to);
        Ok(None)
    }

    /// A node stops or starts: what it has sent to itself is lost, and where links are connections, all that is on
    /// its way from and to it.
    pub(super) fn disconnect(&mut self, node: NodeId) {
        if !self.enabled.contract.connections {
            return self.reset_link(node, node);
        }
        for other in 0..self.vocabulary.nodes {
            self.reset_link(node, other);
            self.reset_link(other, node);
        }
    }

    fn reset_link(&mut self, from: NodeId, to: NodeId) {
        while let Some(id) = self.enabled.links.message(from, to, 0) {
            let Some((number, _)) = self.enabled.links.take(id, 0) else { break };
            if let Some(clock) = &mut self.clock {
                clock.taken(id);
            }
            if self.watch.trace {
                self.tell_taken("lost", id, number);
            }
            self.cx.contents.take(number);
            self.touched |= 1 << to;
        }
        self.refresh(from, to);
    }

    /// Where the message stands on its link, if the contract lets it be the next one.
    #[inline]
    fn find(&self, id: MessageId) -> Result<usize, Effect> {
        if id.from >= self.vocabulary.nodes || id.to >= self.vocabulary.nodes {
            return Err(Effect::Skipped("no such node"));
        }
        let at = self.enabled.links.position(id).ok_or(GONE)?;
        if at > 0 && at >= usize::from(self.enabled.contract.reach()) {
            return Err(Effect::Skipped(match self.enabled.contract.order {
                LinkOrder::Fifo => "the contract keeps the order of links",
                LinkOrder::Reorder => "the contract does not let a message overtake so many",
            }));
        }
        Ok(at)
    }

    /// Takes the message that stands there off its link and returns its number.
    #[inline]
    fn take(&mut self, id: MessageId, at: usize, report: &mut Report) -> Result<u32, Effect> {
        let (number, sent_at) = self.enabled.links.take(id, at).ok_or(GONE)?;
        report.sent_at = Some(sent_at);
        if let Some(clock) = &mut self.clock {
            clock.taken(id);
        }
        Ok(number)
    }

    /// Updates the enabled choices for a link whose queue, cut, clog or receiver changed.
    pub(super) fn refresh(&mut self, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get(from, to);
        let open = self.enabled.is_up(to) && !link.cut.on && !link.clog.on;
        let count = if open { link.len() as u16 } else { 0 };
        self.enabled.set_deliverable(self.enabled.link(from, to), count);
    }

    /// Cuts or clogs a link, or undoes it. A cut loses what is sent, unless links are connections; a clog holds it.
    pub(super) fn block(&mut self, kind: ChoiceKind, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get_mut(from, to);
        let waits = !link.is_empty();
        let (blocked, count) = match kind {
            ChoiceKind::Cut | ChoiceKind::Heal => (&mut link.cut, &mut self.enabled.cuts),
            _ => (&mut link.clog, &mut self.enabled.clogs),
        };
        blocked.on = !blocked.on;
        if blocked.on {
            *count += 1;
            blocked.met = waits;
        } else {
            *count -= 1;
        }
        self.faults[kind as usize].applied += u64::from(blocked.met);
        self.refresh(from, to);
    }

    /// A cut has lost a message, or a clog has held one: from then on it counts as applied.
    fn meet(&mut self, kind: ChoiceKind, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get_mut(from, to);
        let blocked = if kind == ChoiceKind::Cut { &mut link.cut } else { &mut link.clog };
        if !std::mem::replace(&mut blocked.met, true) {
            self.faults[kind as usize].applied += 1;
        }
    }
}

const GONE: Effect = Effect::Skipped("no such message waits");
