//! What the programs over openraft share: a node on the store in memory that the project publishes, and a
//! network that hands each request for entries to the program, which delivers and answers it. Everybody votes
//! for everybody.

pub mod omnipaxos_servers;
pub mod openraft_10;
pub mod openraft_pair;
pub mod raft_nodes;
pub mod raftbare_nodes;
pub mod redb_handles;

use openraft::error::{Fatal, InstallSnapshotError, NetworkError, RPCError, RaftError};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest};
use openraft::raft::{InstallSnapshotResponse, VoteRequest, VoteResponse};
use openraft::{Config, Raft, storage::Adaptor};
use openraft_memstore::{ClientRequest, MemStore, TypeConfig};
use std::{io, sync::Arc};
use tokio::sync::{mpsc, oneshot};

/// A request that waits for its answer. It fails if it is dropped.
pub struct Append {
    /// What is sent.
    pub request: AppendEntriesRequest<TypeConfig>,
    answer: oneshot::Sender<AppendEntriesResponse<u64>>,
}

impl Append {
    /// Answers the request. It may have run into its timeout.
    pub fn answer(self, answer: AppendEntriesResponse<u64>) {
        let _ = self.answer.send(answer);
    }
}

/// What a node sends, by receiver.
pub type Sent = [mpsc::UnboundedReceiver<Append>; 6];

/// Starts a node on what `store` holds. No clock starts elections or heartbeats.
///
/// # Errors
///
/// The library's, if it does not start.
pub async fn node(id: u64, store: &Arc<MemStore>) -> Result<(Raft<TypeConfig>, Sent), Fatal<u64>> {
    let config = Config { enable_tick: false, max_in_snapshot_log_to_keep: 0, ..Config::default() };
    let (senders, sent): (Vec<_>, Vec<_>) = (0..6).map(|_| mpsc::unbounded_channel()).unzip();
    let (log, machine) = Adaptor::new(Arc::clone(store));
    let raft = Raft::new(id, Arc::new(config), Network(senders), log, machine).await?;
    Ok((raft, sent.try_into().unwrap_or_else(|_| unreachable!("six channels"))))
}

/// Answers heartbeats until a request with entries comes.
pub async fn entries(sent: &mut mpsc::UnboundedReceiver<Append>) -> Append {
    loop {
        let append = sent.recv().await.expect("the node runs");
        if !append.request.entries.is_empty() {
            return append;
        }
        append.answer(AppendEntriesResponse::Success);
    }
}

/// A client's request.
pub fn write(value: &str) -> ClientRequest {
    ClientRequest { client: "client".to_owned(), serial: 0, status: value.to_owned() }
}

struct Network(Vec<mpsc::UnboundedSender<Append>>);

struct Link(mpsc::UnboundedSender<Append>);

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Link;

    async fn new_client(&mut self, to: u64, _: &()) -> Link {
        Link(self.0[to as usize].clone())
    }
}

impl RaftNetwork<TypeConfig> for Link {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        let (answer, answered) = oneshot::channel();
        // A request that nobody takes fails below.
        let _ = self.0.send(Append { request, answer });
        answered.await.map_err(|lost| RPCError::Network(NetworkError::new(&lost)))
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, (), RaftError<u64, InstallSnapshotError>>> {
        Err(RPCError::Network(NetworkError::new(&io::Error::other("this network sends no snapshots"))))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        Ok(VoteResponse::new(request.vote, None, true))
    }
}
