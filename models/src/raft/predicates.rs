//! The model's own predicates, beyond those of any replicated log: risky states, guards that barely hold, and
//! the branches of actions.

use super::membership::change_in;
use super::{Action, Envelope, LogEntry, Message, NodeState, Raft, Role, State};
use crate::tracking::bit_set;
use crate::{NodeId, Predicates};
use std::cmp::Ordering;

pub(super) fn add(table: Predicates<Raft>) -> Predicates<Raft> {
    table
        .of_log()
        .state("old-entry-on-quorum", "protocol", old_entry_on_quorum)
        .state("change-pending", "protocol", change_pending)
        .state("read-pending", "protocol", |state, node| !state.node(node).reads.is_empty())
        .state("disk-has-dropped-entries", "protocol", |state, node| {
            let it = state.node(node);
            !it.log.shares(&it.disk.log, it.disk.log.len())
        })
        .action("bare-election", "guard", bare_election)
        .action("bare-commit", "guard", bare_commit)
        .action("bare-read", "guard", |state, action| match *action {
            Action::ConfirmRead { node, .. } => {
                state.nodes.iter().any(|peer| peer.term > state.node(node).term)
            }
            _ => false,
        })
        .action("close-vote", "guard", close_vote)
        .action("conflict-at-commit", "guard", |state, action| match delivered(state, action) {
            Some((it, _, Message::Append { term, previous, entries, .. })) if *term >= it.term => {
                it.term_at(previous.0) == Some(previous.1)
                    && conflict(it, previous.0, entries) == Some(it.commit + 1)
            }
            _ => false,
        })
        .branch(branch)
}

/// The receiver, the sender and the message of a delivery.
fn delivered<'a>(state: &'a State, action: &'a Action) -> Option<(&'a NodeState, NodeId, &'a Message)> {
    let Action::Deliver(Envelope { from, to, message }) = action else { return None };
    Some((state.nodes.get(usize::from(*to))?, *from, message))
}

/// Bit set of the nodes that pass a test.
fn nodes_where(state: &State, test: impl Fn(&NodeState) -> bool) -> u64 {
    bit_set(state.nodes.iter().map(test))
}

/// Whether a set of nodes is a quorum that cannot spare one of them.
fn is_bare(node: &NodeState, set: u64) -> bool {
    let decides = |set| node.configuration.is_quorum(set);
    decides(set) && (0..Raft::NODES_MAX).any(|peer| !decides(set & !(1 << peer)))
}

/// Orders logs as elections do.
fn end(last: (u32, u32)) -> (u32, u32) {
    (last.1, last.0)
}

/// A leader knows that a quorum has an entry of an earlier term, and may not commit it yet (Figure 8).
fn old_entry_on_quorum(state: &State, node: NodeId) -> bool {
    let it = state.node(node);
    let copies = || bit_set(it.matched.iter().map(|matched| *matched > it.commit));
    it.role == Role::Leader
        && it.term_at(it.commit + 1).is_some_and(|term| term < it.term)
        && it.configuration.is_quorum(copies())
}

/// The log has an uncommitted change of the configuration. Only its end is searched, to bound the cost.
fn change_pending(state: &State, node: NodeId) -> bool {
    const SEARCHED: u32 = 16;
    let it = state.node(node);
    change_in(it.log.entries(), it.commit.max(it.length().saturating_sub(SEARCHED))).is_some()
}

/// A candidate wins although the nodes with newer logs leave it only a bare quorum.
fn bare_election(state: &State, action: &Action) -> bool {
    let Action::BecomeLeader { node } = *action else { return false };
    let Some(it) = state.nodes.get(usize::from(node)) else { return false };
    let willing = nodes_where(state, |peer| end(peer.last()) <= end(it.last()));
    willing.count_ones() < u32::from(state.count()) && is_bare(it, willing)
}

/// A leader commits an entry that only a bare quorum has on disk, while a node without it is in a newer term
/// or campaigns.
fn bare_commit(state: &State, action: &Action) -> bool {
    let Action::AdvanceCommit { node } = *action else { return false };
    let Some(it) = state.nodes.get(usize::from(node)) else { return false };
    let rivals = nodes_where(state, |peer| {
        peer.term > it.term || matches!(peer.role, Role::Candidate | Role::PreCandidate)
    });
    rivals != 0 && {
        let stored = nodes_where(state, |peer| peer.disk.log.shares(&it.log, it.commit + 1));
        rivals & !stored != 0 && is_bare(it, stored)
    }
}

/// The comparison of logs decides a vote narrowly: the candidate is one entry short, or its last term and its
/// length disagree.
fn close_vote(state: &State, action: &Action) -> bool {
    let Some((it, _, &Message::Vote { term, last })) = delivered(state, action) else { return false };
    let own = it.last();
    term >= it.term
        && match last.1.cmp(&own.1) {
            Ordering::Less => last.0 >= own.0,
            Ordering::Equal => own.0.checked_sub(1) == Some(last.0),
            Ordering::Greater => last.0 < own.0,
        }
}

/// The index of the first entry that these entries replace.
fn conflict(node: &NodeState, previous: u32, entries: &[LogEntry]) -> Option<u32> {
    let at = node.log.suffix(previous).iter().zip(entries).position(|(own, new)| own.term != new.term)?;
    Some(previous + at as u32 + 1)
}

fn branch(state: &State, action: &Action) -> &'static str {
    let Some(it) = state.nodes.get(usize::from(action.node())) else { return "" };
    let role = match it.role {
        Role::Follower => "as a follower",
        Role::PreCandidate => "as a pre-candidate",
        Role::Candidate => "as a candidate",
        Role::Leader => "as a leader",
    };
    match action {
        Action::Deliver(envelope) | Action::Hear(envelope) if envelope.message.term() < it.term => {
            "older term"
        }
        Action::Deliver(Envelope { message, .. })
            if it.role == Role::Leader && message.term() > it.term && message.begins_term() =>
        {
            "deposes the leader"
        }
        Action::Deliver(Envelope { from, message, .. }) => delivery(it, *from, message),
        Action::Crash { .. } if it.waits_for_disk() => "loses unsynced state",
        Action::Timeout { .. }
        | Action::StepDown { .. }
        | Action::Crash { .. }
        | Action::Hear(_)
        | Action::Reconfigure { .. }
        | Action::LearnCommit { .. } => role,
        Action::BecomeLeader { .. } if it.commit < it.length() => "with uncommitted entries",
        Action::BecomeLeader { .. } => "with all committed",
        Action::AdvanceCommit { .. } if it.term_at(it.commit + 1) != Some(it.term) => {
            "entries of an earlier term"
        }
        _ => "",
    }
}

/// The branch of a message whose term is not older than the receiver's.
fn delivery(it: &NodeState, from: NodeId, message: &Message) -> &'static str {
    let same_term = message.term() == it.term;
    let matched = it.matched.get(usize::from(from)).copied().unwrap_or(0);
    match *message {
        Message::Vote { last, .. } | Message::PreVote { last, .. } => match end(last).cmp(&end(it.last())) {
            _ if same_term && it.vote.is_some_and(|vote| vote != from) => "refused: voted for another",
            Ordering::Less if last.1 < it.last().1 => "refused: older log",
            Ordering::Less => "refused: shorter log",
            _ if same_term && it.vote.is_some() => "granted again",
            Ordering::Equal => "granted: equal log",
            Ordering::Greater => "granted: newer log",
        },
        Message::VoteReply { granted, .. } | Message::PreVoteReply { granted, .. } => match it.role {
            Role::Follower | Role::Leader => "too late",
            _ if !granted => "refusal",
            _ if it.votes.checked_shr(from.into()).is_some_and(|votes| votes & 1 != 0) => "duplicate",
            _ => "counted",
        },
        Message::Append { previous, ref entries, .. } => match it.term_at(previous.0) {
            None => "refused: gap",
            Some(term) if term != previous.1 => "refused: other term",
            Some(_) if conflict(it, previous.0, entries).is_some() => "truncates",
            Some(_) if previous.0 + (entries.len() as u32) < it.length() => "ends before the log",
            Some(_) if previous.0 < it.length() => "overlaps",
            Some(_) => "appends",
        },
        Message::AppendReply { matched: index, .. } => match index {
            _ if it.role != Role::Leader => "too late",
            None => "refusal",
            Some(index) if index < matched => "overtaken",
            Some(_) => "counted",
        },
        Message::Snapshot { last, .. } if last.0 <= it.commit => "already committed",
        Message::Snapshot { last, .. } if it.term_at(last.0) == Some(last.1) => "already in the log",
        Message::Snapshot { last, .. } if last.0 <= it.length() => "replaces a conflict",
        Message::Snapshot { .. } => "replaces the log",
        Message::HeartbeatReply { read, .. } if it.has_read(read) => "counts for a read",
        Message::TimeoutNow { .. } if it.role == Role::Follower => "campaigns",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::{bare_commit, bare_election, branch, close_vote, old_entry_on_quorum};
    use crate::raft::tests::Script;
    use crate::raft::{Action, Envelope, LogEntry, Message, Rules};

    /// n1 leads term 1. It has two entries, n2 has the first, and n3 has none.
    fn uneven() -> Script {
        let mut script = Script::new(Rules::paper());
        script.elect(0, 1);
        script.take(&Action::Propose { node: 0, value: 1 });
        script.replicate(0, 1);
        script.take(&Action::Propose { node: 0, value: 2 });
        script
    }

    fn at_n2(from: u8, message: Message) -> Action {
        Action::Deliver(Envelope { from, to: 1, message })
    }

    #[test]
    fn a_vote_has_its_reason() {
        let script = uneven();
        for (term, last, reason, is_close) in [
            (0, (1, 1), "older term", false),
            (1, (1, 1), "refused: voted for another", false),
            (2, (0, 0), "refused: older log", false),
            (2, (5, 0), "refused: older log", true),
            (2, (0, 1), "refused: shorter log", true),
            (2, (1, 1), "granted: equal log", false),
            (2, (2, 1), "granted: newer log", false),
        ] {
            let action = at_n2(2, Message::Vote { term, last });
            assert_eq!((branch(&script.1, &action), close_vote(&script.1, &action)), (reason, is_close));
        }
    }

    #[test]
    fn an_append_has_its_outcome() {
        let script = uneven();
        for (previous, terms, outcome) in [
            ((2, 1), &[1][..], "refused: gap"),
            ((1, 2), &[2], "refused: other term"),
            ((0, 0), &[2], "truncates"),
            ((0, 0), &[], "ends before the log"),
            ((0, 0), &[1, 1], "overlaps"),
            ((1, 1), &[1], "appends"),
        ] {
            let entries = terms.iter().map(|term| LogEntry { term: *term, value: 1 }).collect();
            let action = at_n2(0, Message::Append { term: 2, previous, entries, commit: 0 });
            assert_eq!(branch(&script.1, &action), outcome);
        }
    }

    #[test]
    fn quorums_are_bare_only_against_opposition() {
        let mut script = uneven();
        let commit = Action::AdvanceCommit { node: 0 };
        assert!(!bare_commit(&script.1, &commit));
        script.take(&Action::Timeout { node: 2 });
        assert!(bare_commit(&script.1, &commit));
        let wins = [0, 1, 2].map(|node| bare_election(&script.1, &Action::BecomeLeader { node }));
        assert_eq!(wins, [false, true, false]);
    }

    #[test]
    fn figure_8_begins_when_an_old_entry_reaches_a_quorum() {
        let mut script = uneven();
        assert!(!old_entry_on_quorum(&script.1, 0), "the entry is of its own term");
        script.elect(1, 2);
        for _ in 0..2 {
            assert!(!old_entry_on_quorum(&script.1, 1));
            script.replicate(1, 2);
        }
        assert!(old_entry_on_quorum(&script.1, 1));
    }
}
