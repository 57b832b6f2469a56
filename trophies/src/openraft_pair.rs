//! Two nodes of openraft with their default configuration, which call each other directly.

use openraft::error::{Fatal, InstallSnapshotError, RPCError, RaftError, Unreachable};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest};
use openraft::raft::{InstallSnapshotResponse, VoteRequest, VoteResponse};
use openraft::{Raft, storage::Adaptor};
use openraft_memstore::{MemStore, TypeConfig};
use std::io;
use std::sync::{Arc, Mutex, OnceLock};

/// The nodes, and as a network the way to one of them.
#[derive(Clone, Default)]
pub struct Pair {
    nodes: Arc<OnceLock<[Raft<TypeConfig>; 2]>>,
    cut_from: Arc<Mutex<Option<u64>>>,
    to: usize,
}

impl Pair {
    /// Starts nodes 1 and 2.
    ///
    /// # Errors
    ///
    /// The library's, if one does not start.
    pub async fn start() -> Result<Self, Fatal<u64>> {
        let pair = Self::default();
        let start = |id| {
            let (log, machine) = Adaptor::new(Arc::new(MemStore::new()));
            Raft::new(id, Arc::default(), pair.clone(), log, machine)
        };
        let nodes = [start(1).await?, start(2).await?];
        pair.nodes.get_or_init(|| nodes);
        Ok(pair)
    }

    /// Both nodes.
    pub fn nodes(&self) -> &[Raft<TypeConfig>; 2] {
        self.nodes.get().expect("the nodes have started")
    }

    /// Loses all requests to append from when node 1 has this entry. `None` mends the link.
    pub fn cut_from_entry(&self, index: Option<u64>) {
        *self.cut_from.lock().expect("no panic") = index;
    }
}

fn lost<E: std::error::Error>() -> RPCError<u64, (), E> {
    RPCError::Unreachable(Unreachable::new(&io::Error::other("lost")))
}

impl RaftNetworkFactory<TypeConfig> for Pair {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &()) -> Self {
        Self { to: to as usize - 1, ..self.clone() }
    }
}

impl RaftNetwork<TypeConfig> for Pair {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        let sent = request.entries.last().map(|entry| entry.log_id.index);
        let last = sent.max(self.nodes()[0].metrics().borrow().last_log_index);
        if self.cut_from.lock().expect("no panic").is_some_and(|index| last >= Some(index)) {
            return Err(lost());
        }
        Ok(self.nodes()[self.to].append_entries(request).await.expect("the node runs"))
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, (), RaftError<u64, InstallSnapshotError>>> {
        unreachable!("the log is too short for a snapshot")
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        Ok(self.nodes()[self.to].vote(request).await.expect("the node runs"))
    }
}
