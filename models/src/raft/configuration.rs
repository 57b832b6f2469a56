//! Cluster configurations, and the log entries that change them.

use crate::NodeId;
use crate::presets::Members;
use std::fmt;

/// A cluster configuration. Each set of nodes is a bit set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Configuration {
    /// The voting members.
    pub voters: u8,
    /// The old voters of a joint configuration, which still vote. Empty if the configuration is not joint.
    pub outgoing: u8,
    /// The members that receive entries but do not vote.
    pub learners: u8,
    /// The outgoing voters that become learners when the joint configuration ends.
    pub learners_next: u8,
    /// Whether the leader leaves the joint configuration without being asked. The model lets it do so at any
    /// time.
    pub leaves_itself: bool,
}

impl Configuration {
    /// A configuration in which the first `count` nodes vote, up to 8.
    pub const fn of_voters(count: NodeId) -> Self {
        let voters = ((1_u16 << count) - 1) as u8;
        Self { voters, outgoing: 0, learners: 0, learners_next: 0, leaves_itself: false }
    }

    /// The configuration as lenses and checkers see it.
    pub fn members(self) -> Members {
        let [voters, outgoing, learners] = [self.voters, self.outgoing, self.learners].map(u64::from);
        Members { voters, outgoing, learners }
    }

    /// Whether it is joint.
    pub fn is_joint(self) -> bool {
        self.outgoing != 0
    }

    /// Whether a node votes.
    pub fn has_voter(self, node: NodeId) -> bool {
        (self.voters | self.outgoing) & bit(node) != 0
    }

    /// Whether a node is a voter or a learner.
    pub fn has_member(self, node: NodeId) -> bool {
        (self.voters | self.outgoing | self.learners) & bit(node) != 0
    }

    /// Whether the bit set contains a majority of the voters and, in a joint configuration, a majority of the
    /// outgoing voters (paper, section 6). If there are no voters, any set is a quorum.
    pub fn is_quorum(self, set: u64) -> bool {
        self.members().is_quorum(set)
    }

    /// Whether two configurations have a voter set in common, so that their quorums intersect. For example, a
    /// joint configuration shares a set with both its predecessor and its successor (Ongaro and Ousterhout,
    /// section 6).
    fn shares(self, other: Self) -> bool {
        let sets = |of: Self| [of.voters, of.outgoing].into_iter().filter(|set| *set != 0);
        sets(self).any(|set| sets(other).any(|its| its == set))
    }

    /// The configuration after a change, or `None` if the change is invalid:
    /// - no voter would be left;
    /// - a simple change would add or remove more than one voter;
    /// - the change is `Simple` or `Enter` in a joint configuration, or `Leave` outside one;
    /// - a whole configuration shares no voter set with this one.
    pub fn after(self, change: Change) -> Option<Self> {
        if change.kind != ChangeKind::Whole && self.is_joint() != (change.kind == ChangeKind::Leave) {
            return None;
        }
        let mut new = self;
        match change.kind {
            ChangeKind::Whole => {
                let Change { voters, learners, removed: outgoing, .. } = change;
                let whole = Self { voters, outgoing, learners, ..Self::default() };
                return (voters != 0 && self.shares(whole)).then_some(whole);
            }
            ChangeKind::Leave => {
                new.learners |= new.learners_next;
                new.outgoing = 0;
                new.learners_next = 0;
                new.leaves_itself = false;
                return Some(new);
            }
            ChangeKind::Simple => {}
            ChangeKind::Enter { leaves_itself } => {
                new.outgoing = self.voters;
                new.leaves_itself = leaves_itself;
            }
        }
        let touched = change.voters | change.learners | change.removed;
        new.voters = new.voters & !touched | change.voters;
        // An outgoing voter becomes a learner only when the joint configuration ends.
        let listening = change.learners & !new.outgoing;
        new.learners = new.learners & !touched | listening;
        new.learners_next = new.learners_next & !touched | change.learners & new.outgoing;
        let is_simple = change.kind == ChangeKind::Simple;
        let too_many = is_simple && (new.voters ^ self.voters).count_ones() > 1;
        (new.voters != 0 && !too_many).then_some(new)
    }
}

impl fmt::Display for Configuration {
    /// `1,2,3`, with `&1,2` for the voters before a joint configuration, `+4` for learners, `-1` for those
    /// that become learners.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts =
            [("", self.voters), ("&", self.outgoing), ("+", self.learners), ("-", self.learners_next)];
        for (mark, set) in parts.into_iter().filter(|(_, set)| *set != 0) {
            let members = (0..8).filter(|node| set & bit(*node) != 0);
            for (at, node) in members.enumerate() {
                write!(f, "{}{}", if at > 0 { "," } else { mark }, node + 1)?;
            }
        }
        Ok(())
    }
}

/// How a change is made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChangeKind {
    /// At once (thesis, section 4.1).
    #[default]
    Simple,
    /// By a joint configuration (paper, section 6).
    Enter {
        /// Whether the leader leaves it without being asked.
        leaves_itself: bool,
    },
    /// The joint configuration is left.
    Leave,
    /// The entry holds the entire new configuration, which may be joint.
    Whole,
}

/// A configuration change. Its bit sets of nodes are disjoint, except with [`ChangeKind::Whole`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// The nodes that become voters.
    pub voters: u8,
    /// The nodes that become learners.
    pub learners: u8,
    /// The nodes that leave the cluster. With [`ChangeKind::Whole`], the outgoing voters instead.
    pub removed: u8,
    /// How it is made.
    pub kind: ChangeKind,
}

/// An entry whose number has the highest bit set and the lowest clear is a change.
const MARK: u32 = 1 << 31;

impl Change {
    /// A change that makes `node` a voter.
    pub fn adds(node: NodeId) -> Self {
        Self { voters: bit(node), ..Self::default() }
    }

    /// A change that removes `node`.
    pub fn removes(node: NodeId) -> Self {
        Self { removed: bit(node), ..Self::default() }
    }

    /// A change that leaves the joint configuration.
    pub fn leaves() -> Self {
        Self { kind: ChangeKind::Leave, ..Self::default() }
    }

    /// A change that replaces the voters, the outgoing voters and the learners.
    pub fn whole(configuration: Configuration) -> Self {
        let Configuration { voters, outgoing, learners, .. } = configuration;
        Self { voters, learners, removed: outgoing, kind: ChangeKind::Whole }
    }

    /// Whether it needs joint configurations.
    pub(super) fn is_joint(self) -> bool {
        match self.kind {
            ChangeKind::Simple => false,
            ChangeKind::Whole => self.removed != 0,
            ChangeKind::Enter { .. } | ChangeKind::Leave => true,
        }
    }

    /// Encodes the change as the value of a log entry. In a model with membership changes, all other entries
    /// need values that are odd or below 2^31.
    pub fn value(self) -> u32 {
        let kind = match self.kind {
            ChangeKind::Simple => 0,
            ChangeKind::Enter { leaves_itself } => 1 + u32::from(leaves_itself),
            ChangeKind::Leave => 3,
            ChangeKind::Whole => 4,
        };
        let sets = u32::from_le_bytes([self.voters, self.learners, self.removed, kind as u8]);
        MARK | sets << 1
    }

    /// Decodes the value of a log entry. Returns `None` if the entry is not a change.
    pub fn of(value: u32) -> Option<Self> {
        if value & (MARK | 1) != MARK {
            return None;
        }
        let [voters, learners, removed, kind] = ((value & !MARK) >> 1).to_le_bytes();
        let kind = match kind {
            0 => ChangeKind::Simple,
            1 | 2 => ChangeKind::Enter { leaves_itself: kind == 2 },
            3 => ChangeKind::Leave,
            _ => ChangeKind::Whole,
        };
        Some(Self { voters, learners, removed, kind })
    }
}

fn bit(node: NodeId) -> u8 {
    1_u8.checked_shl(u32::from(node)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::{Change, ChangeKind, Configuration};

    #[test]
    fn changes_are_read_back_and_other_numbers_are_none() {
        let enter = |leaves_itself| ChangeKind::Enter { leaves_itself };
        for kind in [ChangeKind::Simple, enter(false), enter(true), ChangeKind::Leave, ChangeKind::Whole] {
            let change = Change { voters: 0xa5, learners: 0x5a, removed: 0x80, kind };
            assert_eq!(Change::of(change.value()), Some(change));
        }
        for value in [0, 1, 2, u32::MAX, 1 << 31 | 1, (1 << 31) - 1] {
            assert_eq!(Change::of(value), None, "{value:x}");
        }
    }

    #[test]
    fn a_change_takes_effect_where_it_is_allowed() {
        let three = Configuration::of_voters(3);
        let four = three.after(Change::adds(3)).unwrap();
        assert_eq!((four.voters, four.after(Change::removes(0)).unwrap().voters), (0b1111, 0b1110));
        assert_eq!(four.after(Change { voters: 0b11_0000, ..Change::default() }), None, "two at once");
        assert_eq!(Configuration::of_voters(1).after(Change::removes(0)), None, "nobody is left");
        assert_eq!(three.after(Change::leaves()), None);
        let listens = Change { learners: 0b1, ..Change::default() };
        let joint = Change { voters: 0b1000, kind: ChangeKind::Enter { leaves_itself: true }, ..listens };
        let entered = three.after(joint).unwrap();
        assert_eq!((entered.voters, entered.outgoing, entered.learners_next), (0b1110, 0b111, 0b1));
        assert!(entered.has_voter(0) && entered.learners == 0 && entered.leaves_itself);
        assert_eq!((entered.after(listens), entered.after(joint)), (None, None));
        assert_eq!(entered.to_string(), "2,3,4&1,2,3-1");
        let left = entered.after(Change::leaves()).unwrap();
        assert_eq!((left.voters, left.outgoing, left.learners), (0b1110, 0, 0b1));
        assert!(!left.has_voter(0) && left.has_member(0) && !left.leaves_itself);
    }

    #[test]
    fn a_whole_configuration_shares_a_set_of_voters() {
        let whole = |voters, outgoing| Configuration {
            voters,
            outgoing,
            learners: 0b1000,
            ..Configuration::default()
        };
        let after = |before: Configuration, to| before.after(Change::whole(to));
        let (three, joint) = (Configuration::of_voters(3), whole(0b1, 0b111));
        for (before, to, is_allowed) in [
            (three, whole(0b111, 0), true),
            (three, joint, true),
            (three, whole(0b11, 0), false),
            (three, whole(0b1, 0b11), false),
            (joint, whole(0b1, 0), true),
            (joint, whole(0b111, 0), true),
            (joint, whole(0b110, 0b1), true),
            (joint, whole(0b110, 0), false),
            (three, whole(0, 0), false),
        ] {
            assert_eq!(after(before, to), is_allowed.then_some(to), "{before} {to}");
        }
    }
}
