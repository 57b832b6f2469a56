//! An object store that speaks S3's protocol, for the real clients of `object_store` and of AWS. It needs the
//! feature `s3`.
//!
//! Add [`host`] to a service, and point your client at [`ENDPOINT`], with path-style addresses and the secret
//! key [`SECRET`]. Every bucket exists. `docs/guides/services.md` lists the faults.
//!
//! The store can get, head, put, copy, delete and list objects, with ranges, conditions and multipart
//! uploads. Other operations get `501 NotImplemented`. It has no versions, object tags, permissions or
//! checksums. It has its own clock, so bound the drift with a contract such as `tcp,clock=within-10%` if your
//! system compares an object's time with its own.

mod contents;
mod fault;
mod listing;
mod objects;
mod operations;

pub use fault::Fault;

use crate::{Host, fault_strikes};
use fault::DELAY;
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use s3s::access::{S3Access, S3AccessContext};
use s3s::auth::{S3Auth, SecretKey};
use s3s::config::{S3Config, StaticConfigProvider};
use s3s::service::{S3Service, S3ServiceBuilder};
use s3s::{Body, HttpResponse, S3Error, S3ErrorCode, S3Result};
use std::io;
use std::sync::Arc;
use tokio::net::TcpListener;

/// The address of [`host`].
pub const ENDPOINT: &str = "http://s3:9000";
/// The secret key of every access key. Requests without a signature are accepted too.
pub const SECRET: &str = "misrule";

/// The largest body of a request. All objects are in memory, and a schedule runs many times.
const BODY_BYTES_MAX: usize = 256 << 20;

/// The store as the host `s3`. It is empty at the start of each execution, and has all its faults.
pub fn host() -> Host {
    let main = |_| async {
        let listener = TcpListener::bind("0.0.0.0:9000").await?;
        // S3 loses nothing, even if the adapter lets the host crash.
        let store = crate::per_execution(|contents: &mut contents::Shared| contents.clone());
        serve_store(store.unwrap_or_default(), listener, |fault| fault_strikes(fault.name())).await
    };
    Host::new("s3", main).own_faults(&Fault::ALL.map(Fault::name))
}

/// Serves an empty store. `strikes` is asked wherever a fault could hit a request.
///
/// # Errors
/// If the listener fails.
pub async fn serve(listener: TcpListener, strikes: fn(Fault) -> bool) -> io::Result<()> {
    serve_store(contents::Shared::default(), listener, strikes).await
}

async fn serve_store(
    contents: contents::Shared,
    listener: TcpListener,
    strikes: fn(Fault) -> bool,
) -> io::Result<()> {
    let mut config = S3Config::default();
    // The clocks of nodes drift apart without a bound.
    config.presigned_url_max_skew_time_secs = u32::MAX;
    let mut builder = S3ServiceBuilder::new(operations::Store { contents, strikes });
    builder.set_config(Arc::new(StaticConfigProvider::new(Arc::new(config))));
    builder.set_auth(Anyone);
    builder.set_access(Anyone);
    let service = builder.build();
    loop {
        let (stream, _) = listener.accept().await?;
        let service = service.clone();
        let handler = service_fn(move |request| answer(service.clone(), request, strikes));
        // Hyper keeps the date in a thread-local, which would carry another node's time.
        let connection =
            http1::Builder::new().auto_date_header(false).serve_connection(TokioIo::new(stream), handler);
        tokio::spawn(connection);
    }
}

type Answered = Result<HttpResponse, Box<dyn std::error::Error + Send + Sync>>;

async fn answer(service: S3Service, request: Request<Incoming>, strikes: fn(Fault) -> bool) -> Answered {
    let (head, body) = request.into_parts();
    let Ok(bytes) = Body::from(body).store_all_limited(BODY_BYTES_MAX).await else {
        return error(S3ErrorCode::IncompleteBody);
    };
    if strikes(Fault::Throttle) {
        return error(S3ErrorCode::SlowDown);
    }
    if answers_early(&head) && strikes(Fault::ErrorInBody) {
        let mut response = error(S3ErrorCode::InternalError)?;
        *response.status_mut() = StatusCode::OK;
        return Ok(response);
    }
    let is_write = ![Method::GET, Method::HEAD].contains(&head.method);
    // Hyper drops this function's future if the client hangs up, but S3 carries a request out.
    let carried_out = tokio::spawn(async move {
        if strikes(Fault::Delay) {
            tokio::time::sleep(DELAY).await;
        }
        service.call(Request::from_parts(head, bytes.into())).await
    });
    let mut response = carried_out.await??;
    if is_write && response.status().is_success() && strikes(Fault::ErrorAfterWrite) {
        return error(S3ErrorCode::InternalError);
    }
    if response.status() == StatusCode::NOT_MODIFIED {
        *response.body_mut() = Body::empty();
    }
    Ok(response)
}

/// S3 sends the status of a copy, or of an upload's completion, before it does the work.
fn answers_early(head: &Parts) -> bool {
    let names_upload = head.uri.query().unwrap_or_default().split('&').any(|it| it.starts_with("uploadId="));
    head.headers.contains_key("x-amz-copy-source") || head.method == Method::POST && names_upload
}

fn error(code: S3ErrorCode) -> Answered {
    Ok(S3Error::new(code).to_http_response()?)
}

struct Anyone;

#[async_trait::async_trait]
impl S3Auth for Anyone {
    async fn get_secret_key(&self, _: &str) -> S3Result<SecretKey> {
        Ok(SECRET.into())
    }
}

#[async_trait::async_trait]
impl S3Access for Anyone {
    async fn check(&self, _: &mut S3AccessContext<'_>) -> S3Result<()> {
        Ok(())
    }
}
