//! raft-server 0.1.2: `Put` returns before its entry is committed, and a linearizable `Get` that follows
//! misses it.
//!
//! Three servers run on loopback, without any fault.

use raft_server::proto::kv::{GetRequest, PutRequest, kv_service_client::KvServiceClient};
use raft_server::server::{RaftServer, ServerConfig};
use std::{collections::HashMap, error::Error, net::TcpListener, process::ExitCode, time::Duration};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    let directory = std::env::temp_dir().join(format!("raft-server-{}", std::process::id()));
    let free_ports = [1, 2, 3].map(|id| (id, TcpListener::bind("127.0.0.1:0").unwrap()));
    let addresses = free_ports.map(|(id, listener)| (id, listener.local_addr().unwrap()));
    let cluster = HashMap::from(addresses.map(|(id, address)| (id, format!("http://{address}"))));
    for (node_id, address) in addresses {
        let server = RaftServer::new(ServerConfig {
            node_id,
            cluster: cluster.clone(),
            data_dir: format!("{}/{node_id}", directory.display()),
            listen_addr: address.to_string(),
            http_addr: None,
            election_timeout_min_ms: 300,
            election_timeout_max_ms: 600,
            heartbeat_interval_ms: 50,
        })?;
        tokio::spawn(async { server.run().await.expect("the server runs") });
    }

    // Only the leader accepts a write. The read may wait long enough for the write by chance, so try several
    // keys.
    let mut code = ExitCode::FAILURE;
    for (round, url) in (0..150).zip(cluster.values().cycle()) {
        tokio::time::sleep(Duration::from_millis(70)).await;
        let mut client = KvServiceClient::connect(url.clone()).await?;
        let key = format!("k{round}").into_bytes();
        let put = PutRequest { key: key.clone(), value: b"written".to_vec(), ..PutRequest::default() };
        if client.put(put).await.is_err() {
            continue;
        }
        let Ok(read) = client.get(GetRequest { key, linearizable: true }).await else { continue };
        let value = String::from_utf8(read.into_inner().value)?;
        println!("put k{round}=written has returned; a linearizable get reads {value:?}");
        if value.is_empty() {
            code = ExitCode::SUCCESS;
            break;
        }
    }
    std::fs::remove_dir_all(directory)?;
    Ok(code)
}
