//! The network interface of openraft 0.9, over a node's [RPC endpoint](crate::rpc).

use crate::image::{SharedImage, lock};
use crate::message::Body;
use crate::rpc::SharedEndpoint;
use crate::types::{LogId, Types};
use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{AnyError, CommittedLeaderId, EmptyNode, LogIdOptionExt, RaftNetwork, RaftNetworkFactory};

/// Makes clients.
pub(crate) struct Network {
    pub(crate) rpc: SharedEndpoint,
    pub(crate) image: SharedImage,
    /// Whether to drop an append that [is stale](is_stale) or [has a hole](Client::has_hole).
    pub(crate) drops_stale: bool,
}

/// A node's connection to a peer.
pub(crate) struct Client {
    rpc: SharedEndpoint,
    image: SharedImage,
    to: u64,
    /// The membership entry for which this client was made. The library drops responses for older
    /// memberships.
    members: Option<LogId>,
    drops_stale: bool,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, to: u64, _: &EmptyNode) -> Client {
        let members = lock(&self.image).members.id;
        Client {
            rpc: self.rpc.clone(),
            image: self.image.clone(),
            to,
            members,
            drops_stale: self.drops_stale,
        }
    }
}

/// A request that has failed.
type Failed<E = openraft::error::Infallible> = RPCError<u64, EmptyNode, RaftError<u64, E>>;

fn no_answer<E: std::error::Error>() -> Failed<E> {
    RPCError::Network(NetworkError::new(&AnyError::error("the connection was closed")))
}

/// Whether a former leader sends entries that it cannot have had while it led. A replication task outlives
/// the leadership, and may read a later leader's entries from the log.
fn is_stale(request: &AppendEntriesRequest<Types>) -> bool {
    let prev = request.prev_log_id.iter().map(|id| id.leader_id);
    let leaders = || prev.clone().chain(request.entries.iter().map(|entry| entry.log_id.leader_id));
    let vote = request.vote.leader_id;
    let last = CommittedLeaderId::new(vote.term, vote.node_id);
    leaders().zip(leaders().skip(1).chain([last])).any(|(one, next)| one > next)
}

impl Client {
    /// Whether a former leader skips entries before those that it sends. It has purged them, and its
    /// replication task mistakes the remaining entries for the whole range.
    fn has_hole(&self, request: &AppendEntriesRequest<Types>) -> bool {
        let next = request.prev_log_id.next_index();
        request.entries.first().is_some_and(|first| first.log_id.index != next)
            && lock(&self.image).vote != Some(request.vote)
    }
}

impl RaftNetwork<Types> for Client {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed> {
        if self.drops_stale && (is_stale(&request) || self.has_hole(&request)) {
            return Err(no_answer());
        }
        match self.rpc.ask(self.to, self.members, Body::Append(request)).await {
            Ok(Body::Appended(response)) => Ok(match &*response {
                AppendEntriesResponse::Success => AppendEntriesResponse::Success,
                AppendEntriesResponse::PartialSuccess(last) => AppendEntriesResponse::PartialSuccess(*last),
                AppendEntriesResponse::Conflict => AppendEntriesResponse::Conflict,
                AppendEntriesResponse::HigherVote(vote) => AppendEntriesResponse::HigherVote(*vote),
            }),
            _ => Err(no_answer()),
        }
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failed<InstallSnapshotError>> {
        match self.rpc.ask(self.to, self.members, Body::Install(request)).await {
            Ok(Body::Installed(answer)) => {
                let answer = answer.map(|vote| InstallSnapshotResponse { vote });
                answer.map_err(|refusal| RemoteError::new(self.to, RaftError::APIError(refusal)).into())
            }
            _ => Err(no_answer()),
        }
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Result<VoteResponse<u64>, Failed> {
        match self.rpc.ask(self.to, self.members, Body::Vote(request)).await {
            Ok(Body::Voted(response)) => Ok(response),
            _ => Err(no_answer()),
        }
    }
}
