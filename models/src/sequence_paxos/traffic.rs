//! The messages in flight, for networks that are part of the model's state.

use super::message::{Envelope, Message};
use super::{Network, NodeId};
use std::collections::{BTreeSet, VecDeque};

/// The messages of a bounded network.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Traffic {
    /// No messages are stored. The caller guarantees that only sent messages arrive.
    Open,
    /// One queue for each ordered pair of nodes, at `from * nodes + to`.
    Fifo(Vec<VecDeque<Message>>),
    /// Every message ever sent.
    Tracked(BTreeSet<Envelope>),
}

impl Traffic {
    pub(super) fn new(network: Network, nodes: NodeId) -> Self {
        match network {
            Network::Open => Self::Open,
            Network::Fifo => Self::Fifo(vec![VecDeque::new(); usize::from(nodes) * usize::from(nodes)]),
            Network::Tracked => Self::Tracked(BTreeSet::new()),
        }
    }

    fn link(&self, from: NodeId, to: NodeId) -> Option<&VecDeque<Message>> {
        let Self::Fifo(links) = self else { return None };
        let nodes = links.len().isqrt();
        links.get(usize::from(from) * nodes + usize::from(to))
    }

    fn link_mut(&mut self, from: NodeId, to: NodeId) -> Option<&mut VecDeque<Message>> {
        let Self::Fifo(links) = self else { return None };
        let nodes = links.len().isqrt();
        links.get_mut(usize::from(from) * nodes + usize::from(to))
    }

    /// Whether `message` can arrive now.
    pub(super) fn can_arrive(&self, from: NodeId, to: NodeId, message: &Message) -> bool {
        match self {
            Self::Open => true,
            Self::Fifo(_) => self.link(from, to).and_then(VecDeque::front) == Some(message),
            Self::Tracked(ever) => {
                // The lookup needs a clone, which is acceptable because only the explorer gets here.
                ever.contains(&Envelope { from, to, message: message.clone() })
            }
        }
    }

    /// Removes the first message of a FIFO link. Does nothing in other networks.
    pub(super) fn arrived(&mut self, from: NodeId, to: NodeId) {
        if let Some(link) = self.link_mut(from, to) {
            link.pop_front();
        }
    }

    /// Loses everything between two nodes.
    pub(super) fn cut(&mut self, a: NodeId, b: NodeId) {
        for (from, to) in [(a, b), (b, a)] {
            if let Some(link) = self.link_mut(from, to) {
                link.clear();
            }
        }
    }

    pub(super) fn send(&mut self, sent: &[Envelope]) {
        match self {
            Self::Open => {}
            Self::Fifo(_) => {
                for envelope in sent {
                    if let Some(link) = self.link_mut(envelope.from, envelope.to) {
                        link.push_back(envelope.message.clone());
                    }
                }
            }
            Self::Tracked(ever) => ever.extend(sent.iter().cloned()),
        }
    }

    /// Appends the messages that can arrive now.
    pub(super) fn arrivals(&self, out: &mut Vec<Envelope>) {
        match self {
            Self::Open => {}
            Self::Fifo(links) => out.extend(queued(links, 1)),
            Self::Tracked(ever) => out.extend(ever.iter().cloned()),
        }
    }

    /// Calls `visit` for every message.
    pub(super) fn each(&self, visit: &mut dyn FnMut(&Envelope)) {
        match self {
            Self::Open => {}
            Self::Fifo(links) => queued(links, usize::MAX).for_each(|envelope| visit(&envelope)),
            Self::Tracked(ever) => ever.iter().for_each(visit),
        }
    }
}

/// The messages of all links, at most `depth` from the front of each.
fn queued(links: &[VecDeque<Message>], depth: usize) -> impl Iterator<Item = Envelope> {
    let nodes = links.len().isqrt();
    links.iter().enumerate().flat_map(move |(at, link)| {
        let from = (at / nodes) as NodeId;
        let to = (at % nodes) as NodeId;
        link.iter().take(depth).map(move |message| Envelope { from, to, message: message.clone() })
    })
}
