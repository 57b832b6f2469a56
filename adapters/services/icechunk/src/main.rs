//! icechunk over its native S3 client. Two nodes commit to the branch `main` of one repository, and tag it.

use futures::TryStreamExt;
use icechunk::config::{S3Credentials, S3Options, S3StaticCredentials};
use icechunk::format::{ByteRange, ChunkIndices, Path, SnapshotId, manifest, snapshot::ArrayShape};
use icechunk::session::{SessionErrorKind, get_chunk};
use icechunk::{Repository, new_s3_storage, repository::VersionInfo};
use misrule::always;
use misrule_tokio::{Answer, Service, per_execution, per_node, s3};
use std::sync::Arc;

type Shared = Arc<(tokio::sync::OnceCell<Repository>, tokio::sync::Mutex<()>)>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;
/// Each commit that has ended, and whether it was acknowledged or refused as a conflict.
type Commits = Vec<(String, bool)>;

/// Only `Read` must succeed once faults stop: icechunk refuses a writer whose clock is behind.
#[derive(serde::Deserialize)]
enum Request {
    Read,
    Commit,
    Tag,
}

async fn open() -> Result<Repository> {
    let options = S3Options::default().with_endpoint_url(s3::ENDPOINT).with_region("us-east-1");
    let options = options.with_allow_http(true).with_force_path_style(true);
    let key = Some(S3Credentials::Static(S3StaticCredentials {
        access_key_id: "test".into(),
        secret_access_key: s3::SECRET.into(),
        session_token: None,
        expires_after: None,
    }));
    let storage = new_s3_storage(options, "test".into(), Some("repo".into()), key, vec![], vec![], None)?;
    // An interrupted creation leaves objects behind.
    Ok(Repository::open_or_create(storage).check_clean_root(false).execute().await?)
}

/// Opens the repository again, so that no cache hides a missing object.
async fn read(repository: &Repository) -> Result<()> {
    let ended = per_execution(|all: &mut Commits| all.clone()).unwrap_or_default();
    let repository = Repository::open(repository.storage().clone()).execute().await?;
    let session = repository.readonly_session(&VersionInfo::BranchTipRef("main".into())).await?;
    let ancestry = repository.ancestry(&VersionInfo::SnapshotId(session.snapshot_id().clone())).await?;
    let names: Vec<_> = ancestry.map_ok(|snapshot| snapshot.message).try_collect().await?;
    always!("acknowledged-commit-stays", ended.iter().all(|(name, ok)| !ok || names.contains(name)));
    always!("refused-commit-is-absent", ended.iter().all(|(name, ok)| *ok || !names.contains(name)));
    for name in names.iter().filter(|name| name.starts_with('/')) {
        let (path, first) = (Path::new(name)?, ChunkIndices(vec![0]));
        let chunk = get_chunk(session.get_chunk_reader(&path, &first, &ByteRange::ALL).await?).await?;
        always!("committed-data-stays", chunk.is_some_and(|bytes| bytes == name));
    }
    Ok(())
}

/// One name serves as the commit's message, its array and the bytes of its chunk.
async fn commit(repository: &Repository) -> Result<()> {
    let name = format!("/{}", SnapshotId::random());
    let mut session = repository.writable_session("main").await?;
    session.add_array(Path::new(&name)?, ArrayShape::new([(1, 1)]).unwrap(), None, "".into()).await?;
    let chunk = manifest::ChunkPayload::Inline(name.clone().into());
    session.set_chunk_ref(Path::new(&name)?, ChunkIndices(vec![0]), Some(chunk)).await?;
    let acknowledged = match session.commit(&name).execute().await {
        Err(error) if matches!(error.kind, SessionErrorKind::Conflict { .. }) => false,
        other => other.map(|_| true)?,
    };
    per_execution(|all: &mut Commits| all.push((name, acknowledged)));
    if acknowledged { Ok(()) } else { read(repository).await }
}

async fn tag(repository: &Repository) -> Result<()> {
    let (name, tip) = (SnapshotId::random().to_string(), repository.lookup_branch("main").await?);
    repository.create_tag(&name, &tip).await?;
    always!("tag-names-its-snapshot", repository.lookup_tag(&name).await? == tip);
    Ok(())
}

/// A node makes one write at a time, or those that clients have abandoned would pile up.
async fn ask(request: Request) -> Result<Answer> {
    let (opened, writing) = &*per_node(Shared::default);
    let repository = opened.get_or_try_init(open).await?;
    match request {
        Request::Read => read(repository).await?,
        Request::Commit if let Ok(_turn) = writing.try_lock() => commit(repository).await?,
        Request::Tag if let Ok(_turn) = writing.try_lock() => tag(repository).await?,
        _ => return Ok(Answer::Failed),
    }
    Ok(Answer::Nothing)
}

/// Whether the node has opened the repository, whether it writes, and how the first commits have ended.
async fn view() -> (bool, bool, Vec<bool>) {
    let (opened, writing) = &*per_node(Shared::default);
    let ends = per_execution(|all: &mut Commits| all.iter().take(4).map(|commit| commit.1).collect());
    (opened.initialized(), writing.try_lock().is_err(), ends.unwrap_or_default())
}

fn main() -> std::process::ExitCode {
    let target = Service::new("icechunk", 2, |_| std::future::pending::<()>())
        .host(s3::host())
        .on_request(2, |_, request| async { ask(request).await.map_err(std::io::Error::other) })
        .view(view)
        .cover_pairs("race", |a, b| (a.1, b.1, a.2.len(), b.2.len()))
        .cover_pairs("open", |a, b| (a.0, a.1, b.0, b.1))
        .cover("ends", |node| node.2.clone());
    misrule::main(vec![target.target().steps_max(600)])
}
