//! The model's own predicates, beyond those of any replicated log: risky states, guards that barely hold, and
//! the branches of actions.

use super::{Action, Message, NodeState, Phase, Promised, Role, Sequence, SequencePaxos, State};
use crate::Predicates;
use std::cmp::Ordering;

pub(super) fn add(table: Predicates<SequencePaxos>) -> Predicates<SequencePaxos> {
    table
        .of_log()
        .state("recovering", "protocol", |state, node| state.node(node).phase == Phase::Recover)
        .state("adopts-log", "protocol", |state, node| state.node(node).leading.max_sync.is_some())
        .state("outbid", "protocol", |state, node| {
            state.node(node).leading.promises.contains(&Promised::Higher)
        })
        .state("holds-entries-back", "protocol", |state, node| {
            let it = state.node(node);
            !it.buffered.is_empty() || !it.batch.is_empty()
        })
        .action("close-promise", "guard", close_promise)
        .action("bare-decision", "guard", bare_decision)
        .action("sync-at-decided", "guard", |state, action| match delivered(state, action) {
            Some((it, Message::AcceptSync { n, sync, .. })) => {
                *n == it.promise
                    && it.phase == Phase::Prepare
                    && sync.at <= it.decided
                    && sync.at < it.log.len()
            }
            _ => false,
        })
        .branch(branch)
}

/// The receiver and the message of a delivery.
fn delivered<'a>(state: &'a State, action: &'a Action) -> Option<(&'a NodeState, &'a Message)> {
    let Action::Deliver { to, message, .. } = action else { return None };
    Some((state.nodes.get(usize::from(*to))?, message))
}

/// A leader picks between two logs, and the one of the newer round is not the longer one.
fn close_promise(state: &State, action: &Action) -> bool {
    let Some((it, &Message::Promise { n, accepted_round, accepted, .. })) = delivered(state, action) else {
        return false;
    };
    let rounds = accepted_round.cmp(&it.leading.max_round);
    n == it.promise
        && it.is(Role::Leader, Phase::Prepare)
        && rounds.is_ne()
        && accepted.cmp(&it.leading.max_accepted) != rounds
}

/// A leader decides by the last needed acknowledgment, while some node has promised a higher ballot.
fn bare_decision(state: &State, action: &Action) -> bool {
    let Some((it, &Message::Accepted { n, accepted })) = delivered(state, action) else { return false };
    n == it.promise && decides(it, accepted) && state.nodes.iter().any(|peer| peer.promise > n)
}

/// Whether one more acknowledgment of this length makes a majority.
fn decides(leader: &NodeState, accepted: u32) -> bool {
    let known = &leader.leading.accepted;
    leader.is(Role::Leader, Phase::Accept)
        && accepted > leader.decided
        && known.iter().filter(|length| **length >= accepted).count() == known.len() / 2
}

fn branch(state: &State, action: &Action) -> &'static str {
    let node = match *action {
        Action::Deliver { to, .. } => to,
        Action::Tick { elected: None, .. } | Action::Restart { .. } | Action::Cut { .. } => return "",
        Action::Elect { node, .. }
        | Action::Append { node, .. }
        | Action::Resend { node }
        | Action::Tick { node, .. }
        | Action::Reconnected { node, .. }
        | Action::Crash { node } => node,
    };
    let Some(it) = state.nodes.get(usize::from(node)) else { return "" };
    let phase = match (it.role, it.phase) {
        (Role::Leader, Phase::Accept) => "at an accepting leader",
        (Role::Leader, _) => "at a preparing leader",
        (Role::Follower, Phase::Accept) => "at an accepting follower",
        (Role::Follower, Phase::Prepare) => "at a preparing follower",
        (Role::Follower, Phase::Recover) => "at a recovering follower",
        (Role::Follower, Phase::None) => "before any ballot",
    };
    delivered(state, action).and_then(|(it, message)| delivery(it, message)).unwrap_or(phase)
}

/// The branch of a message; `None` if the receiver's role and phase decide it.
fn delivery(it: &NodeState, message: &Message) -> Option<&'static str> {
    let ballot = message.ballot().cmp(&it.promise);
    Some(match *message {
        Message::PrepareReq { .. } | Message::ProposalForward { .. } => return None,
        _ if ballot.is_lt() => "older ballot",
        Message::Prepare { .. } if ballot.is_eq() && it.phase != Phase::Recover => "already promised",
        Message::Prepare { accepted_round, accepted, .. } => {
            match (it.accepted_round.cmp(&accepted_round), it.accepted().cmp(&accepted)) {
                (Ordering::Greater, _) => "promises a newer round",
                (Ordering::Less, _) => "promises an older round",
                (_, Ordering::Greater) => "promises a longer log",
                (_, Ordering::Equal) => "promises an equal log",
                (_, Ordering::Less) => "promises a shorter log",
            }
        }
        _ if ballot.is_gt() => "newer ballot",
        Message::Promise { sync: Some(_), .. } if it.is(Role::Leader, Phase::Prepare) => "brings entries",
        Message::AcceptSync { ref sync, .. } if it.is(Role::Follower, Phase::Prepare) => {
            if sync.at < it.log.len() { "replaces a suffix" } else { "extends the log" }
        }
        Message::AcceptDecide { sequence, .. } | Message::Decide { sequence, .. }
            if it.is(Role::Follower, Phase::Accept) && sequence != Sequence::default() =>
        {
            match sequence.cmp(&Sequence { counter: it.sequence.counter + 1, ..it.sequence }) {
                Ordering::Less => "duplicate",
                Ordering::Equal => "in order",
                Ordering::Greater => "after a gap",
            }
        }
        Message::Accepted { accepted, .. } if decides(it, accepted) => "decides",
        _ => return None,
    })
}
