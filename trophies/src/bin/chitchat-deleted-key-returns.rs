//! chitchat 0.13.0: a deleted key comes back at a node that joins while another one is cut off, and stays
//! there.
use chitchat::transport::ChannelTransport;
use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, ProtocolVersion, spawn_chitchat};
use std::{net::SocketAddr, process::ExitCode, time::Duration};
use tokio::time::sleep;

const MINUTE: Duration = Duration::from_secs(60);

fn address(node: u16) -> SocketAddr {
    ([10, 0, 0, 1], node).into()
}

async fn start(network: &ChannelTransport, node: u16) -> ChitchatHandle {
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(node.to_string(), 0, address(node)),
        cluster_id: "cluster".to_owned(),
        gossip_interval: Duration::from_secs(1),
        listen_addr: address(node),
        seed_nodes: (1..=node).map(|seed| address(seed).to_string()).collect(),
        failure_detector_config: Default::default(),
        marked_for_deletion_grace_period: MINUTE,
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V1,
    };
    spawn_chitchat(config, Vec::new(), network).await.unwrap()
}

/// Whether the third node has a key of the first one that is deleted.
async fn returns() -> bool {
    let network = ChannelTransport::default();
    let (one, _two) = (start(&network, 1).await, start(&network, 2).await);
    one.with_chitchat(|node| ["other", "key"].map(|key| node.self_node_state().set(key, 1))).await;
    sleep(MINUTE).await;
    // Node 2 does not hear that the key is deleted until all others have forgotten that there was one.
    network.remove_link(address(1), address(2)).await;
    one.with_chitchat(|node| node.self_node_state().delete("key")).await;
    sleep(2 * MINUTE).await;
    let three = start(&network, 3).await;
    sleep(2 * MINUTE).await;
    network.add_link(address(1), address(2)).await;
    sleep(60 * MINUTE).await;
    let id = one.chitchat_id().clone();
    three.with_chitchat(|node| node.node_state(&id).is_some_and(|state| state.get("key").is_some())).await
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> ExitCode {
    // Whom a node talks to is random.
    for attempt in 1..=30 {
        if returns().await {
            println!(
                "Attempt {attempt}: an hour after all links are back, node 3 still has the deleted key."
            );
            return ExitCode::SUCCESS;
        }
    }
    ExitCode::FAILURE
}
