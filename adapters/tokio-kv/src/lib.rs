//! A replicated key-value service on tokio as a target. `service.rs` is the service, as one would write it
//! without misrule; this file is its adapter.

// The service uses these in place of tokio's own.
use misrule_tokio::{fs, net, select, spawn};

mod service;

use misrule_tokio::{Answer, Service};
use misrule_world::Target;
use service::{Bug, Config, ask, serve};
use std::io::{Error, ErrorKind};
use std::path::Path;

async fn sync_folder(folder: &Path) -> std::io::Result<()> {
    fs::File::open(folder).await?.sync_all().await
}

/// The bugs that can be planted, with one sentence each.
pub const BUGS: [(&str, &str); 6] = [
    ("acknowledges-early", "the first node acknowledges a write before the others have it"),
    ("forgets-sync", "writes are not synced"),
    ("trusts-read", "what one read returns is taken for a whole line"),
    // https://github.com/yugabyte/yugabyte-db/issues/32875, adapted
    (
        "greeting-counts-unsynced",
        "on a new connection, the last node acknowledges a write that it is still syncing",
    ),
    // https://github.com/redpanda-data/redpanda/issues/5090, adapted
    ("start-takes-log-for-replicated", "a node that starts takes all writes in its file for acknowledged"),
    // https://github.com/naver/nbase-arc/pull/119, adapted
    ("greeting-has-no-deadline", "a node waits for the next one's first line without a timeout"),
];

/// The target `tokio-kv`.
pub fn tokio_kv() -> Target {
    Service::new("tokio-kv", 3, |node| {
        let bug = match node.setting("bug") {
            "acknowledges-early" => Bug::AcknowledgesEarly,
            "forgets-sync" => Bug::ForgetsSync,
            "trusts-read" => Bug::TrustsRead,
            "greeting-counts-unsynced" => Bug::GreetingCountsUnsynced,
            "start-takes-log-for-replicated" => Bug::StartTakesLogForReplicated,
            "greeting-has-no-deadline" => Bug::GreetingHasNoDeadline,
            _ => Bug::None,
        };
        let (me, nodes) = (node.number(), node.names());
        async move {
            // Create the data directory, as an installer would.
            fs::create_dir_all("data").await?;
            sync_folder(".".as_ref()).await?;
            serve(Config { me, nodes, listen: "0.0.0.0".into(), folder: "data".into(), bug }).await
        }
    })
    .clients(3, &["get", "put"], |request| async move {
        let line = match request.operation {
            "get" => format!("GET {}", request.key),
            _ => format!("PUT {} {}", request.key, request.value),
        };
        let reply = ask(&request.node, &line).await?;
        match reply.strip_prefix("VALUE ") {
            Some(value) => value.parse().map(Answer::Number).map_err(|_| Error::from(ErrorKind::InvalidData)),
            None => Ok(Answer::Nothing),
        }
    })
    .target()
    .version(env!("CARGO_PKG_VERSION"))
    .description("a key-value service on tokio, replicated by a chain of nodes")
    .bugs(&BUGS)
}
