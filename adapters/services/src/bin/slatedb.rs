//! slatedb over its S3 client. Each node opens a writer, which fences the other one.

use misrule_tokio::{Answer, Request, Service, per_node, s3};
use slatedb::config::{GarbageCollectorDirectoryOptions, GarbageCollectorOptions, Settings, WriteOptions};
use slatedb::object_store::aws::AmazonS3Builder;
use std::sync::Arc;
use std::time::Duration;

type Shared = Arc<tokio::sync::Mutex<Option<slatedb::Db>>>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Tables are tiny and the log is collected early, so that both happen within a schedule.
async fn open() -> Result<slatedb::Db> {
    let store = AmazonS3Builder::new()
        .with_endpoint(s3::ENDPOINT)
        .with_allow_http(true)
        .with_bucket_name("test")
        .with_access_key_id("test")
        .with_secret_access_key(s3::SECRET);
    let second = Duration::from_secs(1);
    let wal =
        GarbageCollectorDirectoryOptions { interval: Some(second), min_age: second, ..Default::default() };
    let collector = GarbageCollectorOptions {
        wal_options: Some(wal),
        manifest_options: None,
        compacted_options: None,
        compactions_options: None,
        detach_options: None,
        ..Default::default()
    };
    let settings = Settings {
        l0_sst_size_bytes: 40,
        l0_max_ssts: 1_000,
        l0_max_ssts_per_key: 1_000,
        flush_interval: None,
        manifest_poll_interval: 5 * second,
        compactor_options: None,
        garbage_collector_options: Some(collector),
        ..Settings::default()
    };
    Ok(slatedb::Db::builder("db", Arc::new(store.build()?)).with_settings(settings).build().await?)
}

/// A read also writes, since a fenced writer may serve stale reads. After an error, the node opens a new
/// writer.
async fn ask(Request { operation, key, value, .. }: Request) -> Result<Answer> {
    let mut slot = per_node(Shared::default).lock_owned().await;
    let db = if let Some(db) = slot.take() { db } else { open().await? };
    let options = WriteOptions {
        #[cfg(feature = "older")]
        await_durable: false,
        ..Default::default()
    };
    let written = if operation == "put" { &key } else { "read" };
    db.put_with_options(written, value.to_le_bytes(), &Default::default(), &options).await?;
    db.flush().await?;
    let found = if operation == "get" { db.get(&key).await? } else { None };
    *slot = Some(db);
    let number = found.map(|bytes| bytes[..].try_into().map(u32::from_le_bytes)).transpose()?;
    Ok(number.map_or(Answer::Nothing, Answer::Number))
}

/// The durable sequence number of the node's writer, and whether a request is under way.
async fn view() -> (Option<u64>, bool) {
    let shared = per_node(Shared::default);
    shared.try_lock().map_or((None, true), |slot| (slot.as_ref().map(|db| db.status().durable_seq), false))
}

fn main() -> std::process::ExitCode {
    let target = Service::new("slatedb", 2, |_| std::future::pending::<()>())
        .host(s3::host())
        .takes_log()
        .clients(2, &["get", "put"], |request| async { ask(request).await.map_err(std::io::Error::other) })
        .view(view)
        .cover_pairs("lead", |a, b| (a.0.cmp(&b.0), a.1, b.1))
        .cover("open", |node| (node.0.is_some(), node.1))
        .cover_pairs("distance", |a, b| a.0.zip(b.0).map(|(a, b)| a.abs_diff(b).min(8)));
    misrule::main(vec![target.target().steps_max(800)])
}
