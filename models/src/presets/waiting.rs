//! `waiting`: for each receiver, which kinds of messages wait, and its role.

use crate::{Key, KeyWriter, Lens, NodeId, Replicas};

/// One waiting message, in relation to its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitingMessage {
    /// Message kind, below 20.
    pub kind: u8,
    /// Whether its term is newer than the receiver's; messages of older terms are left out.
    pub newer: bool,
    /// 0, 1 or 2: its index is less than, equal to or greater than the receiver's log length.
    pub index: u8,
}

/// A set of waiting messages. A projection keeps one for each receiver, so that lenses run again only when
/// the set changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WaitingSet(u128);

impl WaitingSet {
    /// Adds a message; it may be there already. Kinds above 20 count as 20.
    #[inline]
    pub fn insert(&mut self, message: WaitingMessage) {
        let bit = u32::from(message.kind.min(20)) * 6 + u32::from(message.newer) * 3;
        self.0 |= 1 << (bit + u32::from(message.index.min(2)));
    }

    /// Calls `each` for every message, by kind.
    pub fn each(self, each: &mut dyn FnMut(WaitingMessage)) {
        let mut set = self.0;
        while set != 0 {
            let bit = set.trailing_zeros() as u8;
            each(WaitingMessage { kind: bit / 6, newer: bit % 6 >= 3, index: bit % 3 });
            set &= set - 1;
        }
    }
}

/// Messages in flight, as the preset sees them.
pub trait Inbox: Replicas {
    /// Calls `each` for every message waiting for `to`, in any order. Heartbeats and messages of older terms
    /// are left out: they would make every state new.
    fn waiting(&self, to: NodeId, each: &mut dyn FnMut(WaitingMessage));
}

/// The lens `waiting`. It gives one key for each touched receiver, made of its role and the lowest and
/// highest kind of message that waits for it, each with whether its term is newer. A key for the whole set
/// would be finer, but its coverage keeps growing: omnipaxos reaches 10,000 points.
#[derive(Clone, Copy, Debug, Default)]
pub struct Waiting;

impl<V: Inbox + ?Sized> Lens<V> for Waiting {
    fn keys(&self, view: &V, touched: u64, out: &mut Vec<Key>) {
        for to in (0..view.count()).filter(|to| touched & (1 << to) != 0) {
            let mut first = u64::MAX;
            let mut last = 0;
            view.waiting(to, &mut |message| {
                let code = 1 + u64::from(message.kind) * 2 + u64::from(message.newer);
                first = first.min(code);
                last = last.max(code);
            });
            let replica = view.replica(to);
            let mut key = KeyWriter::default();
            key.put(u64::from(replica.up), 1).put(u64::from(replica.role), 3);
            key.put(first.min(last), 6).put(last, 6);
            out.push(Key { lens: 0, facet: 0, code: key.code() });
        }
    }
}
