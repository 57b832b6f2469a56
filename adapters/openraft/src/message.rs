//! openraft's requests and responses. Each travels as a separate message.

use crate::request::{RequestId, RequestInfo};
use crate::types::{Types, Vote};
use misrule_checks::Promise;
use openraft::error::InstallSnapshotError;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, VoteRequest, VoteResponse,
};
use openraft::{EntryPayload, LogIdOptionExt, MessageSummary};
use std::fmt;
use std::sync::Arc;

/// The kinds of messages, in the order of [`Body::kind`].
pub(crate) const KINDS: [&str; 7] =
    ["Append", "Appended", "Vote", "Voted", "Install", "Installed", "Heartbeat"];

pub(crate) const APPEND: u8 = 0;
pub(crate) const HEARTBEAT: u8 = 6;

/// What a message says.
#[derive(Clone)]
pub(crate) enum Body {
    Append(AppendEntriesRequest<Types>),
    Appended(Arc<AppendEntriesResponse<u64>>),
    Vote(VoteRequest<u64>),
    Voted(VoteResponse<u64>),
    Install(InstallSnapshotRequest<Types>),
    /// With the vote of the node that answers.
    Installed(Result<Vote, InstallSnapshotError>),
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
            Self::Append(request) if request.entries.is_empty() => HEARTBEAT,
            Self::Append(_) => APPEND,
            Self::Appended(_) => 1,
            Self::Vote(_) => 2,
            Self::Voted(_) => 3,
            Self::Install(_) => 4,
            Self::Installed(_) => 5,
        }
    }

    /// The vote and last entry of a request.
    pub(crate) fn request_info(&self) -> RequestInfo {
        match self {
            Self::Append(request) => {
                let last = request.entries.last().map(|entry| entry.log_id);
                RequestInfo {
                    vote: Some(request.vote),
                    upto: last.or(request.prev_log_id),
                    ..RequestInfo::default()
                }
            }
            Self::Install(request) => RequestInfo {
                vote: Some(request.vote),
                upto: request.meta.last_log_id,
                done: request.done,
                ..RequestInfo::default()
            },
            Self::Vote(request) => {
                RequestInfo { vote: Some(request.vote), upto: request.last_log_id, ..RequestInfo::default() }
            }
            Self::Appended(_) | Self::Voted(_) | Self::Installed(_) => RequestInfo::default(),
        }
    }

    /// Whether it answers a request.
    pub(crate) fn is_answer(&self) -> bool {
        matches!(self, Self::Appended(_) | Self::Voted(_) | Self::Installed(_))
    }
}

impl Wire {
    /// The sender's vote, and what it promises.
    pub(crate) fn promise(&self) -> (Option<Vote>, Promise) {
        let asked = self.asked;
        let nothing = |vote| (Some(vote), Promise::Nothing);
        match &self.body {
            Body::Vote(_) => (asked.vote, Promise::Term),
            Body::Voted(response) if response.vote_granted => (Some(response.vote), Promise::Vote),
            Body::Voted(response) => nothing(response.vote),
            Body::Appended(response) => match **response {
                AppendEntriesResponse::Success => (asked.vote, Promise::Stored(asked.upto.next_index())),
                AppendEntriesResponse::PartialSuccess(last) => {
                    (asked.vote, Promise::Stored(last.next_index()))
                }
                AppendEntriesResponse::HigherVote(vote) => nothing(vote),
                AppendEntriesResponse::Conflict => (asked.vote, Promise::Nothing),
            },
            Body::Installed(Ok(vote)) if asked.done && asked.vote == Some(*vote) => {
                (asked.vote, Promise::Stored(asked.upto.next_index()))
            }
            Body::Installed(Ok(vote)) => nothing(*vote),
            _ => (asked.vote, Promise::Nothing),
        }
    }
}

impl fmt::Debug for Wire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{} ", KINDS[usize::from(self.body.kind())], self.request_id.0)?;
        match &self.body {
            Body::Append(request) => {
                let (previous, commit) = (request.prev_log_id.summary(), request.leader_commit.summary());
                write!(f, "vote {} after {previous} commit {commit}", request.vote)?;
                for entry in &request.entries {
                    let id = entry.log_id;
                    match &entry.payload {
                        EntryPayload::Normal(value) => write!(f, " {id}={value:?}")?,
                        EntryPayload::Blank => write!(f, " {id}=blank")?,
                        EntryPayload::Membership(members) => {
                            write!(f, " {id}={:?}", members.get_joint_config())?;
                        }
                    }
                }
                Ok(())
            }
            Body::Appended(response) => write!(f, "{response}"),
            Body::Vote(request) => write!(f, "{request}"),
            Body::Voted(response) => write!(f, "{response} granted {}", response.vote_granted),
            Body::Install(request) => write!(f, "{request}"),
            Body::Installed(Ok(vote)) => write!(f, "vote {vote}"),
            Body::Installed(Err(refusal)) => write!(f, "{refusal}"),
        }
    }
}
