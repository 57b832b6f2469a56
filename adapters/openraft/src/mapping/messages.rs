//! Converts the crate's messages and entries to the model's.

use crate::image::Image;
use crate::members::value;
use crate::message::{Body, Wire};
use crate::types::{Entry, LogId, Vote, node};
use misrule_models::raft::{LogEntry, Message, owned_term};
use openraft::CommittedLeaderId;
use openraft::raft::AppendEntriesResponse;

/// Term and node of a leader as a term of the model.
pub(super) fn rank(leader: CommittedLeaderId<u64>) -> u32 {
    owned_term(leader.term as u32, node(leader.node_id))
}

pub(super) fn rank_of(vote: &Vote) -> u32 {
    rank(vote.leader_id)
}

/// The index of the last entry that a node knows to be committed.
pub(super) fn commit_of(image: &Image) -> u32 {
    image.commit().saturating_sub(1) as u32
}

/// The index of an entry. Both entry 0 and `None` stand for the beginning of the log.
pub(super) fn upto(id: Option<&LogId>) -> u32 {
    id.map_or(0, |id| id.index as u32)
}

/// Index and term of an entry.
fn place(id: Option<&LogId>) -> (u32, u32) {
    id.map_or((0, 0), |id| (id.index as u32, rank(id.leader_id)))
}

pub(super) fn to_entry(entry: &Entry) -> LogEntry {
    LogEntry { term: place(Some(&entry.log_id)).1, value: value(entry) }
}

/// Converts a message. Returns `None` for an error response, which the model lacks.
pub(super) fn to_model(wire: &Wire) -> Option<Message> {
    let asked = wire.asked;
    let asked_term = asked.vote.as_ref().map_or(0, rank_of);
    Some(match &wire.body {
        Body::Append(request) => Message::Append {
            term: rank_of(&request.vote),
            previous: place(request.prev_log_id.as_ref()),
            entries: request.entries.iter().filter(|entry| entry.log_id.index > 0).map(to_entry).collect(),
            commit: upto(request.leader_commit.as_ref()),
        },
        Body::Appended(response) => {
            let (term, matched) = match &**response {
                AppendEntriesResponse::Success => (asked_term, Some(upto(asked.upto.as_ref()))),
                AppendEntriesResponse::PartialSuccess(last) => (asked_term, Some(upto(last.as_ref()))),
                AppendEntriesResponse::Conflict => (asked_term, None),
                AppendEntriesResponse::HigherVote(vote) => (rank_of(vote), None),
            };
            Message::AppendReply { term, matched, hint: (0, 0) }
        }
        Body::Vote(request) => {
            Message::Vote { term: rank_of(&request.vote), last: place(request.last_log_id.as_ref()) }
        }
        Body::Voted(response) => {
            Message::VoteReply { term: rank_of(&response.vote), granted: response.vote_granted }
        }
        Body::Install(request) => {
            Message::Snapshot { term: rank_of(&request.vote), last: place(request.meta.last_log_id.as_ref()) }
        }
        Body::Installed(Ok(vote)) => {
            let term = rank_of(vote);
            // Only the response to a snapshot's last chunk acknowledges entries.
            if asked.done && term == asked_term {
                Message::AppendReply { term, matched: Some(upto(asked.upto.as_ref())), hint: (0, 0) }
            } else {
                Message::Note { term }
            }
        }
        Body::Installed(Err(_)) => return None,
    })
}
