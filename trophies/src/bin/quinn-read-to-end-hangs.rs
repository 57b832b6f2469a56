//! quinn 0.11.12 with quinn-proto 0.11.19: `read_to_end` never ends after `read_exact`, if a packet was late
//! and has been sent twice. A relay between the two peers delays one datagram.

use quinn::rustls::{RootCertStore, pki_types::PrivatePkcs8KeyDer};
use quinn::{ClientConfig, Endpoint, ServerConfig};
use std::net::{SocketAddr, UdpSocket};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

const CERTIFICATE: &[u8] = include_bytes!("../../../adapters/services/tls/certificate.der");
const KEY: &[u8] = include_bytes!("../../../adapters/services/tls/key.der");
const PAUSE: Duration = Duration::from_millis(500);

static DELAYS_NEXT: AtomicBool = AtomicBool::new(false);

fn relay(socket: UdpSocket, [client, server]: [SocketAddr; 2]) -> std::io::Result<()> {
    loop {
        let mut bytes = [0; 2_000];
        let (count, from) = socket.recv_from(&mut bytes)?;
        if from == client && count > 1_000 && DELAYS_NEXT.swap(false, SeqCst) {
            let socket = socket.try_clone()?;
            std::thread::spawn(move || (std::thread::sleep(PAUSE), socket.send_to(&bytes[..count], server)));
        } else {
            socket.send_to(&bytes[..count], if from == client { server } else { client })?;
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let config =
        ServerConfig::with_single_cert(vec![CERTIFICATE.into()], PrivatePkcs8KeyDer::from(KEY).into())?;
    let (server, client) = (Endpoint::server(config, any)?, Endpoint::client(any)?);
    let (socket, ends) = (UdpSocket::bind(any)?, [client.local_addr()?, server.local_addr()?]);
    let mut roots = RootCertStore::empty();
    roots.add(CERTIFICATE.into())?;
    let config = ClientConfig::with_root_certificates(roots.into())?;
    let connecting = client.connect_with(config, socket.local_addr()?, "n1")?;
    std::thread::spawn(move || relay(socket, ends));
    let accepting = server.accept().await.ok_or("closed")?;
    let (sender, receiver) = tokio::try_join!(connecting, accepting.into_future())?;
    tokio::time::sleep(PAUSE).await;
    DELAYS_NEXT.store(true, SeqCst);
    let mut send = sender.open_uni().await?;
    send.write_all(&[7; 10_000]).await?;
    send.finish()?;
    tokio::time::sleep(2 * PAUSE).await;
    let mut receive = receiver.accept_uni().await?;
    receive.read_exact(&mut [0; 100]).await?;
    let hangs = tokio::time::timeout(10 * PAUSE, receive.read_to_end(1 << 20)).await.is_err();
    println!("{}", if hangs { "Bug: the stream has arrived, but does not end." } else { "No bug." });
    Ok(u8::from(!hangs).into())
}
