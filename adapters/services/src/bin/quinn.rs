//! quinn with rustls, on its own UDP socket. n1 echoes streams, and a client checks the echo.

use misrule::Below;
use misrule_tokio::{Answer, Node, Service, per_node};
use quinn::rustls::{RootCertStore, pki_types::PrivatePkcs8KeyDer};
use quinn::{ClientConfig, Connection, ConnectionError, Endpoint, ServerConfig, TransportConfig};
use std::io::{Error, Result};
use std::sync::Arc;

type Shared = Arc<tokio::sync::Mutex<Option<Connection>>>;

/// The client sends 4, 8 or 12 kB. Then it reads the echo, or the server stops the stream, or the client
/// resets it.
#[derive(Clone, Copy, PartialEq, serde::Deserialize)]
enum Stream {
    Echo(Below<3>),
    Stop(Below<3>),
    Reset(Below<3>),
}

const CERTIFICATE: &[u8] = include_bytes!("../../tls/certificate.der");
const KEY: &[u8] = include_bytes!("../../tls/key.der");

fn transport() -> Arc<TransportConfig> {
    let mut config = TransportConfig::default();
    config.stream_receive_window(4_000_u32.into()).max_concurrent_bidi_streams(2_u8.into());
    // Otherwise an idle timeout would end a stream that is stuck.
    config.keep_alive_interval(Some(std::time::Duration::from_secs(5)));
    Arc::new(config)
}

/// Between two correct peers, neither may find a violation of the protocol.
fn checked(error: ConnectionError) -> Error {
    assert!(!matches!(error, ConnectionError::TransportError(_)), "{error}");
    error.into()
}

async fn echo(connection: quinn::Incoming) -> Result<()> {
    // After a restart, the rest of an old handshake fails authentication, so this is not checked.
    let connection = connection.await?;
    loop {
        let (mut send, mut receive) = connection.accept_bi().await.map_err(checked)?;
        tokio::spawn(async move {
            let mut start = [0; 3_500];
            receive.read_exact(&mut start).await.map_err(Error::other)?;
            if start[0] == 1 {
                return Ok(receive.stop(0_u8.into())?);
            }
            let rest = receive.read_to_end(1 << 20).await.map_err(Error::other)?;
            Result::Ok(send.write_all(&[&start[..], &rest].concat()).await?)
        });
    }
}

async fn serve(_: Node) -> Result<()> {
    let key = PrivatePkcs8KeyDer::from(KEY).into();
    let mut config = ServerConfig::with_single_cert(vec![CERTIFICATE.into()], key).map_err(Error::other)?;
    config.transport_config(transport());
    let endpoint = Endpoint::server(config, ([0; 4], 4433).into())?;
    while let Some(connection) = endpoint.accept().await {
        tokio::spawn(echo(connection));
    }
    Ok(())
}

async fn connection() -> Result<Connection> {
    let mut slot = per_node(Shared::default).lock_owned().await;
    if let Some(open) = slot.as_ref().filter(|it| it.close_reason().map(checked).is_none()) {
        return Ok(open.clone());
    }
    let mut roots = RootCertStore::empty();
    roots.add(CERTIFICATE.into()).map_err(Error::other)?;
    let mut config = ClientConfig::with_root_certificates(roots.into()).map_err(Error::other)?;
    config.transport_config(transport());
    let connecting =
        Endpoint::client(([0; 4], 0).into())?.connect_with(config, ([10, 0, 0, 1], 4433).into(), "n1");
    Ok(slot.insert(connecting.map_err(Error::other)?.await.map_err(checked)?).clone())
}

async fn ask(_: Node, stream: Stream) -> Result<Answer> {
    let (Stream::Echo(size) | Stream::Stop(size) | Stream::Reset(size)) = stream;
    let first = u32::from(stream == Stream::Stop(size));
    let bytes: Vec<u8> = (first..4_000 * (1 + size.0)).map(|at| (at % 251) as u8).collect();
    let (mut send, mut receive) = connection().await?.open_bi().await.map_err(checked)?;
    let written = send.write_all(&bytes).await;
    if stream == Stream::Echo(size) {
        written?;
        send.finish()?;
        assert!(receive.read_to_end(1 << 20).await.map_err(Error::other)? == bytes, "the echo differs");
    } else if stream == Stream::Reset(size) {
        let _ = send.reset(0_u8.into());
    }
    Ok(Answer::Nothing)
}

/// Which frames the node's client has sent, and how many packets it has lost.
async fn view() -> [u64; 4] {
    let stats = per_node(Shared::default).lock().await.as_ref().map(Connection::stats).unwrap_or_default();
    [
        stats.path.lost_packets,
        stats.frame_tx.reset_stream,
        stats.frame_rx.stop_sending,
        stats.frame_rx.max_stream_data,
    ]
}

fn main() -> std::process::ExitCode {
    let target = Service::new("quinn", 2, serve)
        .on_request(3, ask)
        .starts_on("2040-01-01")
        .view(view)
        .cover("counts", |counts| counts.map(|count| count.min(3)))
        .cover("kinds", |counts| counts.map(|count| count > 0))
        .cover("losses", |counts| counts[0].min(8));
    misrule::main(vec![target.target().steps_max(300)])
}
