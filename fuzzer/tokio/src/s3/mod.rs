//! An object store that speaks S3's protocol, for the real clients of `object_store` and of AWS. It needs the
//! feature `s3`.
//!
//! Add [`host`] to a service, and point your client at [`ENDPOINT`], with path-style addresses and the secret
//! key [`SECRET`]. Every bucket exists. `docs/guides/services.md` lists the faults.
//!
//! The store can get, head, put, copy, delete and list objects, with ranges, conditions and multipart
//! uploads. Other operations get `501 NotImplemented`. It has no versions, object tags, permissions,
//! checksums or `409 ConditionalRequestConflict`. It has its own clock, so bound the drift with a contract
//! such as `tcp,clock=within-10%` if your system compares an object's time with its own.

mod listing;
mod objects;
mod operations;

use crate::{Host, fault_strikes};
use hyper::body::Incoming;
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
use std::time::Duration;
use tokio::net::TcpListener;

/// The address of [`host`].
pub const ENDPOINT: &str = "http://s3:9000";
/// The secret key of every access key. Requests without a signature are accepted too.
pub const SECRET: &str = "misrule";

/// How long [`Fault::Delay`] holds a request, on the store's clock.
const DELAY: Duration = Duration::from_secs(1);
/// The largest body of a request. All objects are in memory, and a schedule runs many times.
const BODY_BYTES_MAX: usize = 256 << 20;

/// A fault of the store. Each hits one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// The request has no effect, and gets `503 SlowDown`.
    Throttle,
    /// The request takes effect later, even if its client has given up by then.
    Delay,
    /// A write takes effect, and gets `500 InternalError`.
    ErrorAfterWrite,
}

impl Fault {
    /// Its name in schedules, and for [`Host::own_faults`].
    pub fn name(self) -> &'static str {
        match self {
            Self::Throttle => "throttle",
            Self::Delay => "delay",
            Self::ErrorAfterWrite => "error-after-write",
        }
    }
}

/// The store as the host `s3`. It is empty at the start of each execution, and has all its faults.
pub fn host() -> Host {
    let main = |_| async {
        let listener = TcpListener::bind("0.0.0.0:9000").await?;
        // S3 loses nothing, even if the adapter lets the host crash.
        let store = crate::per_execution(|store: &mut operations::Store| store.clone());
        serve_store(store.unwrap_or_default(), listener, |fault| fault_strikes(fault.name())).await
    };
    Host::new("s3", main)
        .own_faults(&[Fault::Throttle, Fault::Delay, Fault::ErrorAfterWrite].map(Fault::name))
}

/// Serves an empty store. `strikes` is asked wherever a fault could hit a request.
///
/// # Errors
/// If the listener fails.
pub async fn serve(listener: TcpListener, strikes: fn(Fault) -> bool) -> io::Result<()> {
    serve_store(operations::Store::default(), listener, strikes).await
}

async fn serve_store(
    store: operations::Store,
    listener: TcpListener,
    strikes: fn(Fault) -> bool,
) -> io::Result<()> {
    let mut config = S3Config::default();
    // The clocks of nodes drift apart without a bound.
    config.presigned_url_max_skew_time_secs = u32::MAX;
    let mut builder = S3ServiceBuilder::new(store);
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
