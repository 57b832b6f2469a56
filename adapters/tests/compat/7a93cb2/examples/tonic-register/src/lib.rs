//! Registers that a majority of nodes keeps (Attiya, Bar-Noy and Dolev 1995), as an ordinary tonic service.
//! It has a planted bug; look for `BUG` in `store.rs`.

mod store;

/// The messages, client and server of `proto/register.proto`.
#[expect(missing_docs, clippy::pedantic, clippy::allow_attributes_without_reason, reason = "generated code")]
pub mod proto {
    tonic::include_proto!("register");
}

use proto::register_client::RegisterClient;
use proto::register_server::{Register, RegisterServer};
use proto::{GetReply, GetRequest, KeepRequest, PutReply, PutRequest, Version};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;
use store::Store;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tonic::transport::{Channel, Endpoint, Server, server::TcpIncoming};
use tonic::{Request, Response, Status};

/// How long a node waits for another.
const TIMEOUT: Duration = Duration::from_secs(1);
/// How often it asks for a majority before it gives up, and how long it pauses in between.
const ATTEMPTS: u32 = 3;
const PAUSE: Duration = Duration::from_millis(100);

/// Why a node has stopped.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// Runs a node. `peers` are the URLs of the other nodes.
///
/// # Errors
/// If a URL is malformed, the address is taken, or the node cannot read `directory`.
pub async fn serve(address: SocketAddr, directory: PathBuf, peers: Vec<String>) -> Result<(), Error> {
    let mut node = Node { store: Store::open(directory).await?, peers: Vec::new() };
    for url in peers {
        let channel = Endpoint::from_shared(url)?.connect_timeout(TIMEOUT).connect_lazy();
        node.peers.push(RegisterClient::new(channel));
    }
    let incoming = TcpIncoming::bind(address)?.with_nodelay(Some(true));
    tracing::info!("listening on {}", incoming.local_addr()?);
    Ok(Server::builder().serve_with_incoming(RegisterServer::new(node), incoming).await?)
}

struct Node {
    store: Store,
    peers: Vec<RegisterClient<Channel>>,
}

#[tonic::async_trait]
impl Register for Node {
    async fn get(&self, request: Request<GetRequest>) -> Result<Response<GetReply>, Status> {
        let GetRequest { key } = request.into_inner();
        let newest = self.tell_majority(&key, Version::default()).await?;
        // Perhaps only one node has it so far. Later reads must not return an older version.
        self.tell_majority(&key, newest).await?;
        Ok(Response::new(GetReply { value: (newest.time > 0).then_some(newest.value) }))
    }

    async fn put(&self, request: Request<PutRequest>) -> Result<Response<PutReply>, Status> {
        let PutRequest { key, value } = request.into_inner();
        let newest = self.tell_majority(&key, Version::default()).await?;
        let time = newest.time.checked_add(1).ok_or_else(|| Status::out_of_range("no later time"))?;
        self.tell_majority(&key, Version { time, value }).await?;
        Ok(Response::new(PutReply {}))
    }

    async fn keep(&self, request: Request<KeepRequest>) -> Result<Response<Version>, Status> {
        let KeepRequest { key, version } = request.into_inner();
        Ok(Response::new(self.store.keep(key, version.unwrap_or_default()).await?))
    }
}

impl Node {
    /// Tells a majority of a version, and returns the newest one that this majority has.
    async fn tell_majority(&self, key: &str, version: Version) -> Result<Version, Status> {
        for attempt in 1..=ATTEMPTS {
            if let Some(newest) = self.try_majority(key, version).await {
                return Ok(newest);
            }
            tracing::warn!(key, attempt, "no majority");
            sleep(PAUSE).await;
        }
        Err(Status::unavailable("no majority"))
    }

    /// One attempt: asks all nodes at once, this one included.
    async fn try_majority(&self, key: &str, version: Version) -> Option<Version> {
        let nodes = self.peers.len() + 1;
        let (sender, mut replies) = mpsc::channel(nodes);
        for mut peer in self.peers.iter().cloned() {
            let (sender, request) = (sender.clone(), KeepRequest { key: key.into(), version: Some(version) });
            tokio::spawn(async move {
                if let Ok(Ok(reply)) = timeout(TIMEOUT, peer.keep(request)).await {
                    _ = sender.send(reply.into_inner()).await;
                }
            });
        }
        let (store, key) = (self.store.clone(), key.to_owned());
        tokio::spawn(async move {
            if let Ok(reply) = store.keep(key, version).await {
                _ = sender.send(reply).await;
            }
        });
        let mut newest = version;
        for _ in 0..=nodes / 2 {
            newest = newest.max(replies.recv().await?);
        }
        Some(newest)
    }
}
