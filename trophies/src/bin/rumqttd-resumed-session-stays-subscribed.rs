//! rumqttd 0.20.0: a client that resumes its session cannot unsubscribe. It gets no UNSUBACK, and still gets
//! the topic's messages.

use rumqttd::{Broker, Config, ConnectionSettings, RouterConfig, ServerSettings};
use std::io::{Read, Result, Write};
use std::net::{TcpListener, TcpStream};
use std::process::ExitCode;
use std::time::Duration;

// Packets of MQTT 3.1.1, for the client `a` with a persistent session, and the topic `t`.
const CONNECT: &[u8] = b"\x10\x0d\0\x04MQTT\x04\0\0\x3c\0\x01a";
const SUBSCRIBE: &[u8] = b"\x82\x06\0\x01\0\x01t\x01";
const UNSUBSCRIBE: &[u8] = b"\xa2\x05\0\x02\0\x01t";
const PUBLISH: &[u8] = b"\x30\x04\0\x01tx";

/// Sends a packet, and returns what comes within a second.
fn exchange(stream: &mut TcpStream, packet: &[u8]) -> Result<Vec<u8>> {
    stream.write_all(packet)?;
    stream.set_read_timeout(Some(Duration::from_secs(1)))?;
    let mut bytes = [0; 64];
    let count = stream.read(&mut bytes).unwrap_or(0);
    Ok(bytes[..count].to_vec())
}

fn main() -> Result<ExitCode> {
    let listen = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
    let connections = ConnectionSettings {
        connection_timeout_ms: 5_000,
        max_payload_size: 1_024,
        max_inflight_count: 100,
        auth: None,
        external_auth: None,
        dynamic_filters: false,
    };
    let server =
        ServerSettings { name: "v4".into(), listen, tls: None, next_connection_delay_ms: 0, connections };
    let router = RouterConfig {
        max_connections: 9,
        max_segment_size: 1_024,
        max_segment_count: 9,
        ..Default::default()
    };
    let config = Config { router, v4: Some([("v4".into(), server)].into()), ..Default::default() };
    std::thread::spawn(|| Broker::new(config).start().expect("the broker runs"));
    let mut stream = None;
    for packets in [&[CONNECT, SUBSCRIBE][..], &[CONNECT]] {
        drop(stream.take());
        std::thread::sleep(Duration::from_secs(1));
        let stream = stream.insert(TcpStream::connect(listen)?);
        for packet in packets {
            assert!(!exchange(stream, packet)?.is_empty(), "the broker answers");
        }
    }
    let stream = &mut stream.expect("it has connected");
    let stays = exchange(stream, UNSUBSCRIBE)?.is_empty() && exchange(stream, PUBLISH)?.ends_with(b"x");
    println!("{}", if stays { "Bug: no UNSUBACK comes, but the next message does." } else { "No bug." });
    Ok(u8::from(!stays).into())
}
