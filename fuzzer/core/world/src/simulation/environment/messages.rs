//! Moves messages from a node onto a link and from a link to a node. Cuts and clogs links.

use super::{Contents, Environment};
use crate::adapter::context::Context;
use crate::report::{Effect, Report, Violation};
use crate::scenario::marks;
use crate::schedule::choice::{ChoiceKind, MessageId};
use crate::schedule::contract::LinkOrder;
use misrule_models::NodeId;

/// In a recovery, a link holds at least this many messages.
const CAPACITY_IN_RECOVERY: u16 = 1_000;

const GONE: Effect = Effect::Skipped("no such message waits");

/// A message that a node has sent.
#[derive(Clone, Copy)]
pub(crate) struct Outgoing {
    pub(crate) from: NodeId,
    /// The node chose this, so it may not exist.
    pub(crate) to: NodeId,
    pub(crate) kind: u8,
    /// The number of its content.
    pub(crate) number: u32,
}

impl Environment {
    /// Puts a message onto its link, or loses it.
    pub(crate) fn send(&mut self, message: Outgoing, contents: &mut dyn Contents, report: &mut Report) {
        let Outgoing { from, to, kind, number } = message;
        self.enabled.totals.outputs += 1;
        self.current_step.sent |= 1 << (kind & 63);
        if to >= self.nodes() {
            return self.sent_to_nobody(message, contents, report);
        }
        if self.watching.is_some() {
            marks::send(self.vocabulary.kind_name(kind).unwrap_or_default(), from, to);
        }
        if self.traces_io() {
            self.trace_sent(message, contents);
        }
        let link = self.enabled.links.get(from, to);
        let is_cut = link.cut.on;
        let is_clogged = link.clog.on;
        // A connection retransmits, so a cut only delays its messages. Any other link loses them.
        if is_cut && !self.enabled.contract.connections {
            self.count_blocked(ChoiceKind::Cut, from, to);
            return contents.discard(number);
        }
        let capacity = self.capacity();
        let Some(id) = self.enabled.links.push(from, to, number, kind, capacity) else {
            contents.discard(number);
            self.overflow += 1;
            return;
        };
        report.sent.push(id);
        self.touched |= 1 << to;
        if let Some(clock) = &mut self.clock {
            clock.sent(id);
        }
        if is_clogged {
            self.count_blocked(ChoiceKind::Clog, from, to);
        } else if is_cut {
            self.count_blocked(ChoiceKind::Cut, from, to);
        } else if self.enabled.is_up(to) {
            self.enabled.add_deliverable(self.enabled.link(from, to));
        }
    }

    /// The most messages that may wait on one link. A full link loses further ones.
    fn capacity(&self) -> u16 {
        let contract = &self.enabled.contract;
        if contract.connections {
            // A full connection would block its sender, and lose nothing.
            u16::MAX
        } else if self.recovery.is_some() {
            // Losing a message is a fault, and faults have stopped. Only a storm of messages fills this.
            CAPACITY_IN_RECOVERY.max(contract.capacity)
        } else {
            contract.capacity
        }
    }

    #[cold]
    fn sent_to_nobody(&self, message: Outgoing, contents: &mut dyn Contents, report: &mut Report) {
        let name = self.vocabulary.kind_name(message.kind).unwrap_or("message");
        let sender = self.vocabulary.numbering.name(message.from);
        let content = contents.show(message.number);
        let address = if message.to == Context::<()>::NOBODY {
            String::new()
        } else {
            format!(" (number {}, of 0 to {})", message.to, self.vocabulary.nodes - 1)
        };
        let text = format!("{sender} sent {name} to a node that does not exist{address}: {content:?}");
        let mut violation = Violation::new("unknown-receiver", "receiver-exists", text);
        name.clone_into(&mut violation.detail);
        report.violation.get_or_insert(violation);
        contents.discard(message.number);
    }

    /// Traces a message before it is put onto its link, or lost.
    #[cold]
    pub(super) fn trace_sent(&mut self, message: Outgoing, contents: &dyn Contents) {
        let link = self.enabled.links.get(message.from, message.to);
        let lost = if link.cut.on && !self.enabled.contract.connections {
            " (lost: link is cut)"
        } else if link.len() >= usize::from(self.capacity()) {
            " (lost: link is full)"
        } else {
            ""
        };
        let link = self.vocabulary.numbering.link(message.from, message.to);
        let content = contents.show(message.number);
        self.trace_effect(format!("sent {link} {content:?}{lost}"));
    }

    #[cold]
    fn trace_taken(&mut self, verb: &str, id: MessageId, number: u32, contents: &dyn Contents) {
        let link = self.vocabulary.numbering.link(id.from, id.to);
        let content = contents.show(number);
        self.trace_effect(format!("{verb} {link} {content:?}"));
    }

    /// Takes a message off its link for its receiver. Returns the number of its content.
    #[inline]
    pub(super) fn deliver(
        &mut self,
        id: MessageId,
        contents: &dyn Contents,
        report: &mut Report,
    ) -> Result<u32, Effect> {
        let at = self.find(id)?;
        let link = self.enabled.link(id.from, id.to);
        let deliverable = self.enabled.deliverable[link];
        if deliverable == 0 {
            return Err(Effect::Skipped(self.why_not_deliverable(id)));
        }
        let number = self.take(id, at, report)?;
        self.enabled.set_deliverable(link, deliverable - 1);
        if self.traces_io() {
            self.trace_taken("got", id, number, contents);
        }
        Ok(number)
    }

    /// The message exists, so only the receiver or the link can be in the way.
    #[cold]
    fn why_not_deliverable(&self, id: MessageId) -> &'static str {
        let link = self.enabled.links.get(id.from, id.to);
        if !self.enabled.is_up(id.to) {
            "the receiver is down"
        } else if link.cut.on {
            "the link is cut"
        } else {
            debug_assert!(link.clog.on, "a message on an open link can be delivered");
            "the link is clogged"
        }
    }

    pub(super) fn lose(
        &mut self,
        id: MessageId,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Result<(), Effect> {
        let at = self.find(id)?;
        let number = self.take(id, at, report)?;
        self.refresh(id.from, id.to);
        self.discard(id, number, contents);
        Ok(())
    }

    /// Drops the content of a message that was taken off its link and reaches nobody.
    fn discard(&mut self, id: MessageId, number: u32, contents: &mut dyn Contents) {
        self.touched |= 1 << id.to;
        if self.watch.trace {
            self.trace_taken("lost", id, number, contents);
        }
        contents.discard(number);
    }

    pub(super) fn duplicate(
        &mut self,
        id: MessageId,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Result<(), Effect> {
        let at = self.find(id)?;
        if self.enabled.links.get(id.from, id.to).len() >= usize::from(self.capacity()) {
            return Err(Effect::Skipped("the link is full"));
        }
        let (number, sent_at) = self.enabled.links.peek(id, at).ok_or(GONE)?;
        let copy = contents.duplicate(number);
        let within = self.enabled.contract.duplicate_within;
        let copy_id = self.enabled.links.push_copy(id, at, copy, within).ok_or(GONE)?;
        self.touched |= 1 << id.to;
        report.sent_at = Some(sent_at);
        report.sent.push(copy_id);
        if let Some(clock) = &mut self.clock {
            clock.sent(copy_id);
        }
        self.refresh(id.from, id.to);
        Ok(())
    }

    /// Loses the messages that do not outlive a node's stop or start.
    pub(super) fn disconnect(&mut self, node: NodeId, contents: &mut dyn Contents) {
        // A message to itself never left the node's memory. Messages in the network are not affected.
        if !self.enabled.contract.connections {
            return self.reset_link(node, node, contents);
        }
        // A connection ends with either of its processes, in both directions.
        for other in 0..self.nodes() {
            self.reset_link(node, other, contents);
            self.reset_link(other, node, contents);
        }
    }

    pub(super) fn reset_link(&mut self, from: NodeId, to: NodeId, contents: &mut dyn Contents) {
        while !self.enabled.links.get(from, to).is_empty() {
            self.lose_first(from, to, contents);
        }
    }

    pub(super) fn lose_first(&mut self, from: NodeId, to: NodeId, contents: &mut dyn Contents) {
        let id = self.enabled.links.message(from, to, 0).expect("a message waits");
        let (number, _) = self.enabled.links.take(id, 0).expect("a message waits");
        if let Some(clock) = &mut self.clock {
            clock.taken(id);
        }
        self.refresh(from, to);
        self.discard(id, number, contents);
    }

    /// The position of a message on its link, if the contract lets it go next. A message that is missing is
    /// never replaced by a similar one: a replay must do exactly what its schedule says.
    #[inline]
    fn find(&self, id: MessageId) -> Result<usize, Effect> {
        self.check_exists(id.from).map_err(Effect::Skipped)?;
        self.check_exists(id.to).map_err(Effect::Skipped)?;
        let at = self.enabled.links.position(id).ok_or(GONE)?;
        if at > 0 && at >= usize::from(self.enabled.contract.reach()) {
            return Err(Effect::Skipped(match self.enabled.contract.order {
                LinkOrder::Fifo => "the contract keeps the order of links",
                LinkOrder::Reorder => "the contract does not let a message overtake so many",
            }));
        }
        Ok(at)
    }

    /// Takes the message at position `at` off its link. Returns the number of its content.
    #[inline]
    fn take(&mut self, id: MessageId, at: usize, report: &mut Report) -> Result<u32, Effect> {
        let (number, sent_at) = self.enabled.links.take(id, at).ok_or(GONE)?;
        report.sent_at = Some(sent_at);
        if let Some(clock) = &mut self.clock {
            clock.taken(id);
        }
        Ok(number)
    }

    /// Updates the enabled choices after a link's queue, cut, clog or receiver has changed.
    pub(super) fn refresh(&mut self, from: NodeId, to: NodeId) {
        let count = self.enabled.count_deliverable(from, to);
        self.enabled.set_deliverable(self.enabled.link(from, to), count);
    }

    /// Cuts, heals, clogs or unclogs a link. Messages that already wait stay on it.
    pub(super) fn block(&mut self, kind: ChoiceKind, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get_mut(from, to);
        let has_messages = !link.is_empty();
        let is_about_cut = matches!(kind, ChoiceKind::Cut | ChoiceKind::Heal);
        let blocked = if is_about_cut { &mut link.cut } else { &mut link.clog };
        let count = if is_about_cut { &mut self.enabled.cuts } else { &mut self.enabled.clogs };
        let blocks = matches!(kind, ChoiceKind::Cut | ChoiceKind::Clog);
        debug_assert_ne!(blocked.on, blocks, "the choice was checked");
        blocked.on = blocks;
        if blocks {
            *count += 1;
            blocked.met = has_messages;
        } else {
            *count -= 1;
        }
        // A cut or clog counts as applied only if it has blocked a message. The same holds for its end.
        self.faults[kind as usize].applied += u64::from(blocked.met);
        self.refresh(from, to);
    }

    /// Counts a cut or clog as applied, the first time that it loses or holds a message.
    pub(super) fn count_blocked(&mut self, kind: ChoiceKind, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get_mut(from, to);
        let blocked = if kind == ChoiceKind::Cut { &mut link.cut } else { &mut link.clog };
        debug_assert!(blocked.on, "only a blocked link stops a message");
        if !blocked.met {
            blocked.met = true;
            self.faults[kind as usize].applied += 1;
        }
    }
}
