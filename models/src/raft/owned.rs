//! Rules in which the crate `openraft` 0.9 differs from the paper: [`Rules::owned_terms`] and
//! [`Rules::leads_again`].
//!
//! In `openraft`, votes are ordered by term and then by node. Of two candidates in one term, the one with the
//! higher ID wins, unless the other has already become leader. This equals the paper's protocol with finer
//! terms: each term has one owner that may campaign in it, and a node that enters the term can vote only for
//! that owner.

use super::state::{NodeState, Role, State};
use super::{Raft, Rules};
use crate::NodeId;

/// Model terms per implementation term: one for each possible node, and one without an owner.
const TERMS: u32 = Raft::NODES_MAX as u32 + 1;

/// The model term in which `node` campaigns during the implementation's `term`. Term 0 without a node maps to
/// 0.
pub fn owned_term(term: u32, node: Option<NodeId>) -> u32 {
    term * TERMS + node.map_or(0, |node| u32::from(node) + 1)
}

impl Rules {
    /// The rules of the crate `openraft` 0.9. Membership changes are off, because they are a setting of the
    /// target. Heartbeats are `Append`s.
    ///
    /// A leader may change the configuration before it commits an entry of its term. Each configuration
    /// shares a voter set with its predecessor, so only one of two competing changes can get a majority.
    pub const fn openraft_0_9() -> Self {
        Self {
            empty_entry: true,
            batch: u32::MAX,
            check_quorum: true,
            snapshots: true,
            learns_commit: true,
            commit_kept: true,
            commit_unsynced: true,
            owned_terms: true,
            cuts_refused: true,
            leads_again: true,
            whole_configurations: true,
            change_in_own_term: false,
            ..Self::lagging()
        }
    }
}

impl Raft {
    /// The term that a node begins when it asks for votes.
    pub(super) fn next_term(&self, node: &NodeState, me: NodeId) -> u32 {
        if self.rules.owned_terms { owned_term(node.term / TERMS + 1, Some(me)) } else { node.term + 1 }
    }

    /// With owned terms, a term implies the vote for its owner, so the vote is durable if the term is.
    pub(super) fn own_vote(&self, node: &mut NodeState) {
        if self.rules.owned_terms && node.disk.term == node.term {
            node.disk.vote = node.vote;
        }
    }

    /// Whether the node led its current term before a restart, and may resume.
    pub(super) fn may_lead_again(&self, node: &NodeState) -> bool {
        self.rules.leads_again && node.role == Role::Follower && node.term > 0 && node.disk.led == node.term
    }
}

impl State {
    /// Clears the acknowledgments that a restarted leader has from its followers, which
    /// [`resync_node`](State::resync_node) assumes.
    pub fn forget_acknowledged(&mut self, node: NodeId) {
        let it = self.node_mut(node);
        if it.role == Role::Leader {
            it.matched.fill(0);
            it.matched[usize::from(node)] = it.disk.log.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::owned_term;
    use crate::raft::tests::{Script, model, sound};
    use crate::raft::{Action, Envelope, Message, Role, Rules};

    #[test]
    #[ignore = "slow"]
    fn rules_are_safe_and_their_states_are_counted() {
        let (paper, crate_0_9) = (Rules::paper(), Rules { batch: 1, ..Rules::openraft_0_9() });
        let one = (owned_term(1, Some(1)), 0, 0);
        let crash = (owned_term(1, Some(0)), 0, 1);
        for (name, rules, bounds, states) in [
            ("owned terms", Rules { owned_terms: true, ..paper }, one, 26),
            ("refusals that cut", Rules { cuts_refused: true, ..paper }, (2, 1, 0), 6_465),
            ("leads again", Rules { leads_again: true, ..paper }, (1, 1, 1), 1_150),
            ("commit unsynced", Rules { commit_kept: true, commit_unsynced: true, ..paper }, (1, 1, 1), 862),
            ("openraft", crate_0_9, one, 7_922),
            ("openraft with a crash", crate_0_9, crash, 5_576),
        ] {
            assert_eq!(sound(name, &model(2, rules, bounds)).states, states, "{name}");
        }
    }

    /// Two of three nodes elect the first one, as an implementation does it.
    fn elected(rules: Rules) -> Script {
        let mut script = Script::open(rules);
        let term = owned_term(1, Some(0));
        let vote = Message::Vote { term, last: (0, 0) };
        let granted = Message::VoteReply { term, granted: true };
        for action in [
            Action::Timeout { node: 0 },
            Action::Persist { node: 0 },
            Action::Deliver(Envelope { from: 0, to: 1, message: vote }),
            Action::Persist { node: 1 },
            Action::Deliver(Envelope { from: 1, to: 0, message: granted }),
            Action::BecomeLeader { node: 0 },
        ] {
            script.take(&action);
        }
        script
    }

    #[test]
    fn who_led_leads_again_if_its_disk_says_so() {
        for is_kept in [true, false] {
            let mut script = elected(Rules::openraft_0_9());
            if is_kept {
                script.take(&Action::Persist { node: 0 });
            }
            script.take(&Action::Crash { node: 0 });
            script.take(&Action::Restart { node: 0, commit: 0 });
            assert_eq!(script.takes(&Action::BecomeLeader { node: 0 }), is_kept);
            // Its empty entry is there already.
            let expected = if is_kept { (Role::Leader, 1) } else { (Role::Follower, 0) };
            assert_eq!((script.1.node(0).role, script.1.node(0).length()), expected);
        }
    }

    #[test]
    fn a_refusal_cuts_off_what_conflicts() {
        for cuts_refused in [true, false] {
            let mut script = elected(Rules { cuts_refused, ..Rules::openraft_0_9() });
            let term = owned_term(2, Some(1));
            let message = Message::Append { term, previous: (1, term), entries: Vec::new(), commit: 0 };
            script.take(&Action::Deliver(Envelope { from: 1, to: 0, message }));
            assert_eq!(script.1.node(0).length(), u32::from(!cuts_refused));
        }
    }
}
