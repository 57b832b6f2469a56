//! A cluster of openraft 0.10 in one process. The log is durable, and the state machine is not. Nodes reach
//! each other only within a group, and no clock starts elections.

use futures_util::{Stream, TryStreamExt};
use openraft10::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft10::network::RPCOption;
use openraft10::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft10::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft10::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft10::{
    AnyError, Config, EntryPayload, LogIdOptionExt, LogState, RaftLogReader, RaftNetworkFactory,
};
use openraft10::{RaftNetworkV2, RaftSnapshotBuilder};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::{io, ops::RangeBounds, time::Duration};

openraft10::declare_raft_types!(
    /// Commands are strings.
    pub Types: R = (), Node = (),
);

/// A running node.
pub type Raft = openraft10::Raft<Types, Machine>;
type Snapshot = SnapshotOf<Types, ()>;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("nobody has panicked")
}

#[derive(Default)]
struct Disk {
    vote: Option<VoteOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    entries: BTreeMap<u64, EntryOf<Types>>,
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Disk>>);

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(lock(&self.0).entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(lock(&self.0).vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let disk = lock(&self.0);
        let last = disk.entries.values().last().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: disk.purged, last_log_id: last.or(disk.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        lock(&self.0).vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>>>(
        &mut self,
        new: I,
        done: IOFlushed<Types>,
    ) -> io::Result<()> {
        lock(&self.0).entries.extend(new.into_iter().map(|entry| (entry.log_id.index, entry)));
        done.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        lock(&self.0).entries.retain(|index, _| *index < last.next_index());
        Ok(())
    }

    async fn purge(&mut self, upto: LogIdOf<Types>) -> io::Result<()> {
        let mut disk = lock(&self.0);
        disk.entries.retain(|index, _| *index > upto.index);
        disk.purged = Some(upto);
        Ok(())
    }
}

/// A state machine without data. It takes forever to install a snapshot.
#[derive(Clone, Default)]
pub struct Machine {
    state: SnapshotMetaOf<Types>,
    snapshot: Arc<Mutex<Option<Snapshot>>>,
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = ();
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok((self.state.last_log_id, self.state.last_membership.clone()))
    }

    async fn apply<S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        mut all: S,
    ) -> io::Result<()> {
        while let Some((entry, responder)) = all.try_next().await? {
            self.state.last_log_id = Some(entry.log_id);
            if let EntryPayload::Membership(members) = entry.payload {
                self.state.last_membership = StoredMembershipOf::<Types>::new(Some(entry.log_id), members);
            }
            responder.into_iter().for_each(|responder| responder.send(()));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        std::future::pending().await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(lock(&self.snapshot).clone())
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        Ok(lock(&self.snapshot).insert(Snapshot { meta: self.state.clone(), snapshot: () }).clone())
    }
}

#[derive(Default)]
struct Nodes {
    running: BTreeMap<u64, Raft>,
    logs: BTreeMap<u64, Log>,
    groups: Vec<Vec<u64>>,
}

/// The nodes, and who reaches whom.
#[derive(Clone, Default)]
pub struct Cluster(Arc<Mutex<Nodes>>);

impl Cluster {
    /// Starts a node from its log. If it runs, it crashes first.
    ///
    /// # Errors
    ///
    /// The library's, if it does not start.
    pub async fn start(&self, id: u64) -> Result<Raft, Box<dyn std::error::Error>> {
        let old = lock(&self.0).running.remove(&id);
        if let Some(old) = old {
            // An installation that hangs keeps only the state machine's task.
            let _ = tokio::time::timeout(Duration::from_secs(1), old.shutdown()).await;
        }
        let log = lock(&self.0).logs.entry(id).or_default().clone();
        let usual = Config { max_in_snapshot_log_to_keep: 0, ..Config::default() };
        let config = Config { enable_elect: false, enable_leader_restore: Some(false), ..usual };
        let link = Link { cluster: self.clone(), from: id, to: 0 };
        let raft = Raft::new(id, Arc::new(config), link, log, Machine::default()).await?;
        lock(&self.0).running.insert(id, raft.clone());
        Ok(raft)
    }

    /// Partitions the network. A node in no group reaches nobody.
    pub fn split(&self, groups: &[&[u64]]) {
        lock(&self.0).groups = groups.iter().map(|group| group.to_vec()).collect();
    }

    /// The number of entries in a node's log.
    pub fn entries(&self, id: u64) -> usize {
        lock(&lock(&self.0).logs[&id].0).entries.len()
    }
}

struct Link {
    cluster: Cluster,
    from: u64,
    to: u64,
}

fn lost(why: impl ToString) -> Unreachable<Types> {
    Unreachable::new(&AnyError::error(why))
}

impl Link {
    fn peer(&self) -> Result<Raft, Unreachable<Types>> {
        let nodes = lock(&self.cluster.0);
        let reaches = nodes.groups.iter().any(|group| group.contains(&self.from) && group.contains(&self.to));
        nodes.running.get(&self.to).filter(|_| reaches).cloned().ok_or_else(|| lost("no route"))
    }
}

impl RaftNetworkFactory<Types> for Link {
    type Network = Self;

    async fn new_client(&mut self, to: u64, (): &()) -> Self {
        Self { cluster: self.cluster.clone(), to, ..*self }
    }
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        Ok(self.peer()?.append_entries(request).await.map_err(lost)?)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.peer()?.vote(request).await.map_err(lost)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.peer()?.install_full_snapshot(vote, snapshot).await.map_err(lost)?)
    }
}
