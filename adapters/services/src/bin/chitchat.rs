//! chitchat on UDP. Clients change the keys of a node, and all nodes must learn them in the end.

use chitchat::transport::UdpTransport;
use chitchat::{Chitchat, ChitchatConfig, ChitchatId, FailureDetectorConfig, spawn_chitchat};
use misrule::Below;
use misrule_tokio::{Answer, Node, Service, per_node};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::{Mutex, SetOnce};

type Shared = Arc<SetOnce<Arc<Mutex<Chitchat>>>>;

#[derive(serde::Deserialize)]
enum Change {
    Set(Below<3>, u8),
    Delete(Below<3>),
}

/// For each generation of each node: whether it is live, and its keys.
type View = BTreeMap<(String, u64), (bool, Vec<String>)>;

/// The grace periods are short, so that tombstones and dead nodes are collected within a schedule.
async fn start(node: Node) -> Result<(), Box<dyn std::error::Error>> {
    let seconds = Duration::from_secs;
    let address = ([10, 0, 0, node.number() as u8 + 1], 7280).into();
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(node.name(), UNIX_EPOCH.elapsed()?.as_micros() as u64, address),
        cluster_id: "test".to_owned(),
        gossip_interval: seconds(1),
        listen_addr: address,
        seed_nodes: (1..=3).map(|number| format!("10.0.0.{number}:7280")).collect(),
        failure_detector_config: FailureDetectorConfig::new(4.0, 10, seconds(3), seconds(1), seconds(20)),
        marked_for_deletion_grace_period: seconds(2),
        catchup_callback: None,
        extra_liveness_predicate: None,
        #[cfg(not(feature = "older"))]
        protocol_version: chitchat::ProtocolVersion::V0,
    };
    let handle = spawn_chitchat(config, Vec::new(), &UdpTransport).await?;
    let _ = per_node(Shared::default).set(handle.chitchat());
    std::future::pending().await
}

async fn change(_: Node, change: Change) -> std::io::Result<Answer> {
    let mut chitchat = per_node(Shared::default).wait().await.clone().lock_owned().await;
    match change {
        Change::Set(key, value) => chitchat.self_node_state().set(key.0, value),
        Change::Delete(key) => chitchat.self_node_state().delete(&key.0.to_string()),
    }
    Ok(Answer::Nothing)
}

async fn view() -> View {
    let chitchat = per_node(Shared::default).wait().await.clone().lock_owned().await;
    let known = chitchat.node_states().iter().map(|(id, state)| {
        let keys = state.key_values().map(|(key, value)| format!("{key}={value}")).collect();
        ((id.node_id.to_string(), id.generation_id), (chitchat.live_nodes().any(|live| live == id), keys))
    });
    known.collect()
}

fn main() -> std::process::ExitCode {
    let live = |view: &View| view.clone().into_iter().filter(|(_, it)| it.0).collect::<Vec<_>>();
    let relation = |a: &View, b: &View| {
        a.iter().map(|(id, it)| (it.0, b.get(id).map(|of| of == it))).collect::<Vec<_>>()
    };
    let target = Service::new("chitchat", 3, start)
        .on_request(3, change)
        .view(view)
        .eventually("keys-agree", move |nodes| {
            nodes.all_pairs(|a, b| live(a).len() == 3 && live(a) == live(b))
        })
        .eventually("old-generations-dropped", |nodes| nodes.iter().all(|node| node.len() == 3))
        .within(Duration::from_secs(90))
        .cover_pairs("pairs", move |a, b| relation(a, b))
        .cover("members", move |node| (node.len(), live(node).len()))
        .cover_cluster("cluster", move |all| Vec::from_iter(all.iter().map(|it| (it.len(), live(it).len()))));
    misrule::main(vec![target.target().steps_max(400)])
}
