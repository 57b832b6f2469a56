//! openraft's requests and responses. Each travels as a separate message.

use crate::request::{RequestId, RequestInfo};
use crate::types::{LogId, Snapshot, Types, Vote};
use misrule_checks::Promise;
use openraft::LogIdOptionExt;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The kinds of messages, in the order of [`Body::kind`].
pub(crate) const KINDS: [&str; 11] = [
    "Append",
    "Appended",
    "Vote",
    "Voted",
    "Install",
    "Installed",
    "Heartbeat",
    "PreVote",
    "PreVoted",
    "Transfer",
    "Transferred",
];

pub(crate) const HEARTBEAT: u8 = 6;

/// The place of an append in a pipeline, which must keep its order.
#[derive(Clone)]
pub(crate) struct Place {
    /// How many requests of the pipeline have arrived.
    pub(crate) arrived: Arc<AtomicU64>,
    pub(crate) number: u64,
}

impl Place {
    /// Whether the request is the next one. Any other is dropped, and runs into its timeout.
    pub(crate) fn arrives(&self) -> bool {
        self.arrived.compare_exchange(self.number, self.number + 1, Relaxed, Relaxed).is_ok()
    }
}

/// What a message says.
#[derive(Clone)]
pub(crate) enum Body {
    Append(AppendEntriesRequest<Types>, Option<Place>),
    Appended(AppendResult<Types>),
    Vote(VoteRequest<Types>),
    Voted(VoteResponse<Types>),
    Install(Vote, Snapshot),
    /// With the vote of the node that answers.
    Installed(Vote),
    PreVote(VoteRequest<Types>),
    PreVoted(VoteResponse<Types>),
    Transfer(TransferLeaderRequest<Types>),
    Transferred(TransferLeaderResponse<Types>),
}

/// A message between nodes.
#[derive(Clone)]
pub(crate) struct Wire {
    pub(crate) request_id: RequestId,
    pub(crate) asked: RequestInfo,
    pub(crate) body: Body,
}

impl Body {
    pub(crate) fn kind(&self) -> u8 {
        match self {
            Self::Append(request, _) if request.entries.is_empty() => HEARTBEAT,
            Self::Append(..) => 0,
            Self::Appended(_) => 1,
            Self::Vote(_) => 2,
            Self::Voted(_) => 3,
            Self::Install(..) => 4,
            Self::Installed(_) => 5,
            Self::PreVote(_) => 7,
            Self::PreVoted(_) => 8,
            Self::Transfer(_) => 9,
            Self::Transferred(_) => 10,
        }
    }

    /// The vote and last entry of a request.
    pub(crate) fn request_info(&self) -> RequestInfo {
        let (vote, upto) = match self {
            Self::Append(request, _) => (request.vote, request.last_log_id()),
            Self::Install(vote, snapshot) => (*vote, snapshot.meta.last_log_id),
            Self::Vote(request) | Self::PreVote(request) => (request.vote, request.last_log_id),
            Self::Transfer(request) => (*request.from_leader(), request.last_log_id().copied()),
            _ => return RequestInfo::default(),
        };
        RequestInfo { vote: Some(vote), upto, ..RequestInfo::default() }
    }

    pub(crate) fn is_answer(&self) -> bool {
        self.request_info().vote.is_none()
    }
}

impl Wire {
    /// The sender's vote, and what it promises.
    pub(crate) fn promise(&self) -> (Option<Vote>, Promise) {
        let RequestInfo { vote: asked, upto, .. } = self.asked;
        match &self.body {
            Body::Vote(_) => (asked, Promise::Term),
            Body::Voted(response) if response.vote_granted => (Some(response.vote), Promise::Vote),
            Body::Appended(Ok(last)) => (asked, Promise::Stored(last.next_index())),
            Body::Installed(vote) if asked == Some(*vote) => (asked, Promise::Stored(upto.next_index())),
            Body::Voted(VoteResponse { vote, .. })
            | Body::Appended(Err(AppendError::HigherVote(vote)))
            | Body::Installed(vote) => (Some(*vote), Promise::Nothing),
            Body::PreVote(_) | Body::PreVoted(_) => (None, Promise::Nothing),
            _ => (asked, Promise::Nothing),
        }
    }
}

fn id(id: Option<LogId>) -> String {
    id.map_or_else(|| "none".to_owned(), |id| id.to_string())
}

impl fmt::Debug for Wire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{} ", KINDS[usize::from(self.body.kind())], self.request_id.0)?;
        match &self.body {
            Body::Append(request, _) => {
                write!(
                    f,
                    "vote {} after {} commit {}",
                    request.vote,
                    id(request.prev_log_id),
                    id(request.leader_commit)
                )?;
                request.entries.iter().try_for_each(|entry| write!(f, " {entry}"))
            }
            Body::Appended(Ok(last)) => write!(f, "up to {}", id(*last)),
            Body::Appended(Err(refusal)) => write!(f, "{refusal}"),
            Body::Vote(request) | Body::PreVote(request) => write!(f, "{request}"),
            Body::Voted(response) | Body::PreVoted(response) => {
                write!(f, "{response} granted {}", response.vote_granted)
            }
            Body::Install(vote, snapshot) => write!(f, "vote {vote} up to {}", id(snapshot.meta.last_log_id)),
            Body::Installed(vote) => write!(f, "vote {vote}"),
            Body::Transfer(request) => write!(f, "{request}"),
            Body::Transferred(Ok(())) => f.write_str("taken"),
            Body::Transferred(Err(refusal)) => write!(f, "{refusal}"),
        }
    }
}
