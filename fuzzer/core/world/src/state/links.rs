//! The queues of messages between nodes.

use crate::schedule::choice::MessageId;
use crate::support::slab::Slab;
use misrule_models::NodeId;
use std::collections::VecDeque;

/// A message on its link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Waiting {
    /// The number of its content.
    number: u32,
    /// See [`MessageId::count`].
    count: u32,
    /// The step that sent it.
    sent_at: u32,
    kind: u8,
}

/// Whether a link is cut, or clogged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Blocked {
    /// Whether the link is blocked now.
    pub on: bool,
    /// Whether the block has lost or held a message.
    pub(crate) met: bool,
}

/// One direction between two nodes.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Link {
    waiting: VecDeque<Waiting>,
    /// For each kind, how many messages the link has taken, and how many copies. Counting each separately
    /// keeps a message's name stable when the minimizer removes others.
    counts: Vec<[u32; 2]>,
    /// A cut link delivers nothing, and loses new messages unless it is a connection.
    pub cut: Blocked,
    /// A clogged link holds its messages. It may be cut too.
    pub clog: Blocked,
}
crate::clone_in_place!(Link { waiting, counts, cut, clog });

impl Link {
    /// How many messages wait.
    #[inline]
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Whether nothing waits.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// The count of the next message of that kind, or of the next copy. `None` after two billion of them.
    #[inline]
    fn count(&mut self, kind: u8, copy: bool) -> Option<u32> {
        // Kinds without a name share a place.
        let at = usize::from(kind).min(self.counts.len() - 1);
        let count = &mut self.counts[at][usize::from(copy)];
        if *count >= MessageId::COPY - 1 {
            return None;
        }
        *count += 1;
        Some(if copy { MessageId::COPY + *count } else { *count })
    }
}

/// All links of a world.
#[derive(Debug, PartialEq, Eq)]
pub struct Links {
    nodes: NodeId,
    /// Indexed by `from * nodes + to`.
    all: Vec<Link>,
    /// The number of the step that runs or comes next; 0 is the start.
    step: u32,
    /// For each receiver, bit set of the kinds that this step added or took away.
    changed: Vec<u64>,
    /// Bit set of receivers whose entry in `changed` is not 0. Most steps have at most one to clear.
    receivers: u64,
}
crate::clone_in_place!(Links { nodes, all, step, changed, receivers });

impl Links {
    pub(crate) fn new(nodes: NodeId, kinds: usize) -> Self {
        let link = Link { counts: vec![[0; 2]; kinds + 1], ..Link::default() };
        let all = vec![link; usize::from(nodes) * usize::from(nodes)];
        Self { nodes, all, step: 0, changed: vec![0; usize::from(nodes)], receivers: 0 }
    }

    pub(crate) fn clear(&mut self) {
        self.step = 0;
        for link in &mut self.all {
            link.waiting.clear();
            link.counts.fill([0; 2]);
            link.cut = Blocked::default();
            link.clog = Blocked::default();
        }
    }

    /// The link from one node to another.
    #[inline]
    pub fn get(&self, from: NodeId, to: NodeId) -> &Link {
        &self.all[usize::from(from) * usize::from(self.nodes) + usize::from(to)]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, from: NodeId, to: NodeId) -> &mut Link {
        &mut self.all[usize::from(from) * usize::from(self.nodes) + usize::from(to)]
    }

    /// All links, sender by sender.
    pub fn all(&self) -> &[Link] {
        &self.all
    }

    /// The messages on a link, in order, each with the step that sent it; step 0 is the start.
    pub fn waiting(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = (MessageId, u32)> {
        let named =
            move |message: &Waiting| (MessageId::new(from, to, message.kind, message.count), message.sent_at);
        self.get(from, to).waiting.iter().map(named)
    }

    /// The name of the message at a position on a link, counted from 0.
    #[inline]
    pub fn message(&self, from: NodeId, to: NodeId, at: usize) -> Option<MessageId> {
        let message = self.get(from, to).waiting.get(at)?;
        Some(MessageId::new(from, to, message.kind, message.count))
    }

    /// The number of the content of a link's first message.
    pub(crate) fn first_content(&self, from: NodeId, to: NodeId) -> Option<u32> {
        Some(self.get(from, to).waiting.front()?.number)
    }

    /// Where a message stands on its link, counted from 0.
    #[inline]
    pub fn position(&self, id: MessageId) -> Option<usize> {
        let waiting = &self.get(id.from, id.to).waiting;
        let is_it = |message: &Waiting| message.count == id.count() && message.kind == id.kind;
        // Most messages are delivered from the front.
        if waiting.front().is_some_and(is_it) { Some(0) } else { waiting.iter().position(is_it) }
    }

    #[inline]
    pub(crate) fn start_step(&mut self) {
        while self.receivers != 0 {
            self.changed[self.receivers.trailing_zeros() as usize] = 0;
            self.receivers &= self.receivers - 1;
        }
    }

    /// The number of the step that runs or comes next; 0 is the start.
    #[inline]
    pub(crate) fn step(&self) -> u32 {
        self.step
    }

    /// A skipped choice does not call this, so it takes no step number.
    #[inline]
    pub(crate) fn end_step(&mut self) {
        self.step += 1;
    }

    #[inline]
    fn change(&mut self, to: NodeId, kind: u8) {
        self.changed[usize::from(to)] |= 1 << kind.min(63);
        self.receivers |= 1 << to;
    }

    /// Appends the message with this content number, and names it. `None` if the link is full.
    #[inline]
    pub(crate) fn push(
        &mut self,
        from: NodeId,
        to: NodeId,
        number: u32,
        kind: u8,
        capacity: u16,
    ) -> Option<MessageId> {
        let sent_at = self.step;
        let link = self.get_mut(from, to);
        if link.len() >= usize::from(capacity) {
            return None;
        }
        let count = link.count(kind, false)?;
        link.waiting.push_back(Waiting { number, count, sent_at, kind });
        self.change(to, kind);
        Some(MessageId::new(from, to, kind, count))
    }

    /// Inserts a copy `within` places behind the message at position `at`, or at the end of a shorter link.
    pub(crate) fn push_copy(
        &mut self,
        id: MessageId,
        at: usize,
        number: u32,
        within: u16,
    ) -> Option<MessageId> {
        let sent_at = self.step;
        let link = self.get_mut(id.from, id.to);
        let count = link.count(id.kind, true)?;
        let at = link.len().min(at + usize::from(within));
        link.waiting.insert(at, Waiting { number, count, sent_at, kind: id.kind });
        self.change(id.to, id.kind);
        Some(MessageId::new(id.from, id.to, id.kind, count))
    }

    /// Takes the message at a position off its link. Returns its number and the step that sent it.
    #[inline]
    pub(crate) fn take(&mut self, id: MessageId, at: usize) -> Option<(u32, u32)> {
        let waiting = &mut self.get_mut(id.from, id.to).waiting;
        let taken = if at == 0 { waiting.pop_front() } else { take_within(waiting, at) }?;
        debug_assert!(
            taken.kind == id.kind && taken.count == id.count(),
            "never another message than the named one"
        );
        self.change(id.to, id.kind);
        Some((taken.number, taken.sent_at))
    }

    /// The number of the message at a position, and the step that sent it.
    pub(crate) fn peek(&self, id: MessageId, at: usize) -> Option<(u32, u32)> {
        self.get(id.from, id.to).waiting.get(at).map(|message| (message.number, message.sent_at))
    }
}

/// Takes a message out of the middle of a link.
#[inline(never)]
fn take_within(waiting: &mut VecDeque<Waiting>, at: usize) -> Option<Waiting> {
    waiting.remove(at)
}

/// The waiting messages with their contents, as checkers see them.
#[derive(Debug)]
pub struct Messages<'a, M> {
    pub(crate) links: &'a Links,
    pub(crate) contents: &'a Slab<M>,
}

impl<M> Clone for Messages<'_, M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M> Copy for Messages<'_, M> {}

impl<'a, M> Messages<'a, M> {
    /// The messages waiting on the link, in order, with their kinds.
    pub fn waiting(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = (&'a M, u8)> + use<'a, M> {
        let contents = self.contents;
        self.links.get(from, to).waiting.iter().map(|message| (contents.get(message.number), message.kind))
    }

    /// The content of a waiting message. The search starts at the newest message on the link.
    pub fn get(&self, id: MessageId) -> Option<&'a M> {
        let mut waiting = self.links.get(id.from, id.to).waiting.iter().rev();
        let message = waiting.find(|it| it.count == id.count() && it.kind == id.kind)?;
        Some(self.contents.get(message.number))
    }

    /// Bit set of the message kinds that this step added to the links to `to`, or took from them. Bit 63
    /// stands for all kinds from 63 on.
    pub fn changed_kinds(&self, to: NodeId) -> u64 {
        self.links.changed[usize::from(to)]
    }

    /// Whether a link is neither cut nor clogged.
    #[doc(hidden)]
    pub fn is_open(&self, from: NodeId, to: NodeId) -> bool {
        let link = self.links.get(from, to);
        !link.cut.on && !link.clog.on
    }
}
