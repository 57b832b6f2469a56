//! Three servers of omnipaxos, on the storage in memory that the project publishes.

use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::collections::BTreeSet;

/// A server with entries of type `T`.
pub type Server<T> = OmniPaxos<T, MemoryStorage<T>>;

/// An entry that adds a letter to a [`Set`].
#[derive(Clone, Debug)]
pub struct Add(pub char);

/// A snapshot.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Set(pub BTreeSet<char>);

impl Entry for Add {
    type Snapshot = Set;
}

impl Snapshot<Add> for Set {
    fn create(entries: &[Add]) -> Self {
        Self(entries.iter().map(|add| add.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

/// The configuration with this number.
pub fn cluster(configuration_id: u32) -> ClusterConfig {
    ClusterConfig { configuration_id, nodes: vec![1, 2, 3], flexible_quorum: None }
}

/// The servers, once the first one leads.
pub fn start<T: Entry>() -> [Server<T>; 3] {
    let mut servers = [1, 2, 3].map(|pid| {
        let config = ServerConfig { pid, ..ServerConfig::default() };
        cluster(1).build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
    });
    servers[0].try_become_leader();
    settle(&mut servers);
    servers
}

/// Delivers all messages among these servers, in order. Those to others are lost.
pub fn settle<T: Entry>(servers: &mut [Server<T>]) {
    loop {
        let mut messages = Vec::new();
        for server in servers.iter_mut() {
            server.take_outgoing_messages(&mut messages);
        }
        if messages.is_empty() {
            return;
        }
        for message in messages {
            if let Some(server) = servers.iter_mut().find(|it| it.get_pid() == message.get_receiver()) {
                server.handle_incoming(message);
            }
        }
    }
}
