//! quinn with rustls, on its own UDP socket. Two nodes echo each other's streams.

use misrule_tokio::{Answer, Node, Service, per_node};
use quinn::rustls::{RootCertStore, pki_types::PrivatePkcs8KeyDer};
use quinn::{ClientConfig, Connection, ConnectionError, Endpoint, ServerConfig, TransportConfig};
use std::sync::Arc;

type Shared = Arc<tokio::sync::Mutex<Option<Connection>>>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The client sends 4, 8 or 12 kB. It reads the echo, or the server stops the stream, or the client resets
/// it.
#[derive(Clone, Copy, PartialEq, serde::Deserialize)]
enum Stream {
    Echo(misrule::Below<3>),
    Stop(misrule::Below<3>),
    Reset(misrule::Below<3>),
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
fn check(error: &ConnectionError) {
    assert!(!matches!(error, ConnectionError::TransportError(_)), "{error}");
}

async fn echo(connection: quinn::Incoming) -> Result<()> {
    // After a restart, the rest of an old handshake fails authentication, so this is not checked.
    let connection = connection.await?;
    loop {
        let (mut send, mut receive) = connection.accept_bi().await.inspect_err(check)?;
        tokio::spawn(async move {
            let mut start = [0; 3_500];
            receive.read_exact(&mut start).await?;
            if start[0] == 1 {
                return Ok(receive.stop(0_u8.into())?);
            }
            let rest = receive.read_to_end(1 << 20).await?;
            Result::Ok(send.write_all(&[&start[..], &rest].concat()).await?)
        });
    }
}

async fn serve(_: Node) -> Result<()> {
    let mut config =
        ServerConfig::with_single_cert(vec![CERTIFICATE.into()], PrivatePkcs8KeyDer::from(KEY).into())?;
    config.transport_config(transport());
    let endpoint = Endpoint::server(config, ([0; 4], 4433).into())?;
    loop {
        tokio::spawn(echo(endpoint.accept().await.ok_or("closed")?));
    }
}

async fn connection(node: Node) -> Result<Connection> {
    let mut slot = per_node(Shared::default).lock_owned().await;
    if let Some(open) = slot.as_ref().filter(|it| it.close_reason().inspect(check).is_none()) {
        return Ok(open.clone());
    }
    let mut roots = RootCertStore::empty();
    roots.add(CERTIFICATE.into())?;
    let mut config = ClientConfig::with_root_certificates(roots.into())?;
    config.transport_config(transport());
    let peer = ([10, 0, 0, 2 - node.number() as u8], 4433).into();
    let connecting = Endpoint::client(([0; 4], 0).into())?.connect_with(config, peer, "n1")?;
    Ok(slot.insert(connecting.await.inspect_err(check)?).clone())
}

async fn ask(node: Node, stream: Stream) -> Result<Answer> {
    let (Stream::Echo(size) | Stream::Stop(size) | Stream::Reset(size)) = stream;
    let first = u32::from(stream == Stream::Stop(size));
    let bytes: Vec<u8> = (first..4_000 * (1 + size.0)).map(|at| (at % 251) as u8).collect();
    let (mut send, mut receive) = connection(node).await?.open_bi().await.inspect_err(check)?;
    let written = send.write_all(&bytes).await;
    if stream == Stream::Echo(size) {
        written?;
        send.finish()?;
        assert!(receive.read_to_end(1 << 20).await? == bytes, "the echo differs");
    } else if stream == Stream::Reset(size) {
        let _ = send.reset(0_u8.into());
    }
    Ok(Answer::Nothing)
}

/// How many packets the node's client has lost, and which frames it has seen.
async fn view() -> [u64; 4] {
    let it = per_node(Shared::default).lock().await.as_ref().map(Connection::stats).unwrap_or_default();
    [it.path.lost_packets, it.frame_tx.reset_stream, it.frame_rx.stop_sending, it.frame_rx.max_stream_data]
}

fn main() -> std::process::ExitCode {
    let target = Service::new("quinn", 2, serve)
        .on_request(3, |node, stream| async move { ask(node, stream).await.map_err(std::io::Error::other) })
        .starts_on("2040-01-01")
        .view(view)
        .cover("counts", |counts| counts.map(|count| count.min(3)))
        .cover("kinds", |counts| counts.map(|count| count > 0))
        .cover("losses", |counts| counts[0].min(8));
    misrule::main(vec![target.target().steps_max(300)])
}
