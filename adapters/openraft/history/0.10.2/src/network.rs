//! The network interface of openraft 0.10, over a node's [RPC endpoint](crate::rpc).

use crate::message::{Body, Place};
use crate::node::TICK;
use crate::rpc::SharedEndpoint;
use crate::types::{Snapshot, Types, Vote};
use futures_util::{Stream, StreamExt};
use misrule_executor::timeout;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{AnyError, EmptyNode, RaftNetworkFactory, RaftNetworkV2};
use std::sync::Arc;

/// Ticks until a request fails. The library leaves timeouts to the transport.
const TIMEOUT_TICKS: u32 = 3;

/// Appends of a pipeline that may wait for their answers.
const WINDOW: usize = 3;

type Answer<T> = Result<T, RPCError<Types>>;

/// A node's connection to a peer. With `to` 0, it only serves as the factory.
#[derive(Clone)]
pub(crate) struct Client {
    pub(crate) rpc: SharedEndpoint,
    pub(crate) pipelines: bool,
    pub(crate) to: u64,
}

impl RaftNetworkFactory<Types> for Client {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &EmptyNode) -> Self {
        Self { to, ..self.clone() }
    }
}

fn no_answer() -> NetworkError<Types> {
    NetworkError::new(&AnyError::error("no answer came"))
}

impl Client {
    /// Sends a request at once. The future gives its answer.
    fn ask(&self, body: Body) -> impl Future<Output = Option<Body>> + use<> {
        let answer = timeout(TICK * TIMEOUT_TICKS, self.rpc.ask(self.to, None, body));
        async { answer.await.ok()?.ok() }
    }
}

fn appended(answer: Option<Body>) -> Answer<AppendResult<Types>> {
    if let Some(Body::Appended(result)) = answer { Ok(result) } else { Err(no_answer().into()) }
}

fn voted(answer: Option<Body>) -> Answer<VoteResponse<Types>> {
    if let Some(Body::Voted(vote) | Body::PreVoted(vote)) = answer {
        Ok(vote)
    } else {
        Err(no_answer().into())
    }
}

impl RaftNetworkV2<Types> for Client {
    type SnapshotData = Vec<u8>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Answer<AppendResult<Types>> {
        appended(self.ask(Body::Append(request, None)).await)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Answer<BoxStream<'s, Answer<AppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        if !self.pipelines {
            return stream_append_sequential(self, input, option);
        }
        let arrived = Arc::default();
        let asked = input.enumerate().map(move |(number, request)| {
            self.ask(Body::Append(
                request,
                Some(Place { arrived: Arc::clone(&arrived), number: number as u64 }),
            ))
        });
        // The stream ends with its first error.
        let answers = asked.buffered(WINDOW).map(appended).scan(false, |has_failed, answer| {
            let is_over = std::mem::replace(has_failed, !matches!(answer, Ok(Ok(_))));
            std::future::ready((!is_over).then_some(answer))
        });
        Box::pin(async { Ok(answers.boxed()) })
    }

    async fn vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Answer<VoteResponse<Types>> {
        voted(self.ask(Body::Vote(request)).await)
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Answer<VoteResponse<Types>> {
        voted(self.ask(Body::PreVote(request)).await)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        match self.ask(Body::Install(vote, snapshot)).await {
            Some(Body::Installed(vote)) => Ok(SnapshotResponse::new(vote)),
            _ => Err(no_answer().into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Answer<TransferLeaderResponse<Types>> {
        match self.ask(Body::Transfer(request)).await {
            Some(Body::Transferred(response)) => Ok(response),
            _ => Err(no_answer().into()),
        }
    }
}
