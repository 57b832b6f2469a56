//! The labels of packets, for the bytes that hyper sends and for garbage.

use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response, client, server};
use hyper_util::rt::{TokioExecutor, TokioIo};
use misrule_protocols::Labels;
use misrule_world::Rng;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex, split};

/// The packets of a connection, each with whether the client sent it.
type Packets = Vec<(bool, Vec<u8>)>;

/// Answers with the status in the path's last part, if that is one: in a trailer for gRPC. Other replies have
/// no stated length.
async fn answer(request: Request<Incoming>) -> hyper::Result<Response<BoxBody<Bytes, Infallible>>> {
    let status = request.uri().path().rsplit('/').next().and_then(|last| last.parse::<u16>().ok());
    let is_grpc = request.headers().contains_key("content-type");
    let body = Full::new(request.into_body().collect().await?.to_bytes());
    let (response, mut trailers) = (Response::builder(), HeaderMap::new());
    trailers.insert("grpc-status", status.unwrap_or(0).into());
    Ok(match status {
        _ if is_grpc => response.body(body.with_trailers(async { Some(Ok(trailers)) }).boxed()),
        Some(status) => response.status(status).body(body.boxed()),
        None => response.body(body.map_frame(|frame| frame).boxed()),
    }
    .unwrap())
}

/// The two ends of a connection whose packets are recorded.
fn tapped(packets: &Arc<Mutex<Packets>>) -> [TokioIo<DuplexStream>; 2] {
    let ((client, near), (server, far)) = (duplex(1 << 20), duplex(1 << 20));
    let (near, far) = (split(near), split(far));
    for (is_client, mut from, mut to) in [(true, near.0, far.1), (false, far.0, near.1)] {
        let packets = Arc::clone(packets);
        tokio::spawn(async move {
            let mut bytes = Vec::with_capacity(1 << 20);
            while from.read_buf(&mut bytes).await.is_ok_and(|count| count > 0) {
                let _ = to.write_all(&bytes).await;
                packets.lock().unwrap().push((is_client, bytes.clone()));
                bytes.clear();
            }
        });
    }
    [client, server].map(TokioIo::new)
}

/// What hyper sends for batches of requests such as `PUT /a`, or `RPC /a` for gRPC. HTTP/2 sends a batch at
/// once.
fn exchange(is_http2: bool, batches: &[&[&str]], body: &str) -> Packets {
    let request = |line: &&str| {
        let request = match line.split_once(' ').unwrap() {
            ("RPC", path) => {
                Request::post(format!("http://n1{path}")).header("content-type", "application/grpc")
            }
            (method, path) if is_http2 => Request::builder().method(method).uri(format!("http://n1{path}")),
            (method, path) => Request::builder().method(method).uri(path),
        };
        // More than a frame holds, if the body is.
        request.header("x-padding", &body[..body.len().min(30_000)]).body(body.to_owned()).unwrap()
    };
    let packets = Arc::default();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.unwrap().block_on(async {
        let ([client, server], rest) = (tapped(&packets), || tokio::time::sleep(Duration::from_millis(1)));
        if is_http2 {
            let mut builder = server::conn::http2::Builder::new(TokioExecutor::new());
            tokio::spawn(builder.max_header_list_size(1 << 20).serve_connection(server, service_fn(answer)));
            let (mut sender, connection) =
                client::conn::http2::handshake(TokioExecutor::new(), client).await.unwrap();
            tokio::spawn(connection);
            for batch in batches {
                rest().await;
                for reply in batch.iter().map(|line| sender.send_request(request(line))).collect::<Vec<_>>() {
                    reply.await.unwrap().into_body().collect().await.unwrap();
                }
            }
        } else {
            tokio::spawn(server::conn::http1::Builder::new().serve_connection(server, service_fn(answer)));
            let (mut sender, connection) = client::conn::http1::handshake(client).await.unwrap();
            tokio::spawn(connection);
            for line in batches.concat() {
                rest().await;
                sender.send_request(request(&line)).await.unwrap().into_body().collect().await.unwrap();
            }
        }
    });
    std::mem::take(&mut *packets.lock().unwrap())
}

fn ends(is_client: bool) -> (SocketAddr, SocketAddr) {
    let (client, server) = (SocketAddr::from(([10, 0, 0, 2], 32_769)), SocketAddr::from(([10, 0, 0, 1], 80)));
    if is_client { (client, server) } else { (server, client) }
}

fn see(labels: &mut Labels, is_client: bool, bytes: &[u8]) -> Option<String> {
    let (from, to) = ends(is_client);
    labels.see(from, to, bytes)
}

/// The labels if packets have at most `size` bytes, without repeats and without those of HTTP/2 itself.
fn calls(packets: &Packets, size: usize) -> Vec<String> {
    let mut labels = Labels::default();
    let parts =
        packets.iter().flat_map(|(is_client, bytes)| bytes.chunks(size).map(|part| (*is_client, part)));
    let mut all: Vec<String> =
        parts.filter_map(|(is_client, part)| see(&mut labels, is_client, part)).collect();
    all.retain(|label| !label.starts_with("HTTP/2"));
    all.dedup();
    all
}

#[test]
fn a_response_names_its_request() {
    let lines = ["PUT /k0?secret=1", "HEAD /200", "GET /404", "DELETE /204", "GET /k1"];
    let expected = [
        "PUT /k0",
        "reply to PUT /k0",
        "HEAD /200",
        "reply to HEAD /200",
        "GET /404",
        "reply 404 to GET /404",
        "DELETE /204",
        "reply to DELETE /204",
        "GET /k1",
        "reply to GET /k1",
    ];
    // A body is not taken for a request.
    let packets = exchange(false, &[&lines], "GET /body HTTP/1.1");
    assert!(packets.iter().any(|(_, bytes)| String::from_utf8_lossy(bytes).contains("chunked")));
    for size in [usize::MAX, 7, 1] {
        assert_eq!(calls(&packets, size), expected, "packets of {size} bytes");
    }
    assert_eq!(calls(&exchange(true, &lines.each_ref().map(std::slice::from_ref), ""), usize::MAX), expected);
}

#[test]
fn grpc_calls_have_their_names_and_statuses() {
    let (put, get) = ("RPC /kv.Store/Put", "RPC /kv.Store/Get");
    // The second `Put` has its path from the table of HPACK.
    let many = ["RPC /a.A/A", "RPC /b.B/B", "RPC /c.C/C", "RPC /d.D/D"];
    let packets = exchange(true, &[&[put], &["RPC /kv.Store/14"], &[put, get], &many], "body");
    let expected = [
        "kv.Store/Put",
        "reply to kv.Store/Put",
        "kv.Store/14",
        "reply UNAVAILABLE to kv.Store/14",
        "kv.Store/Put + kv.Store/Get",
        "reply to kv.Store/Put + reply to kv.Store/Get",
        "a.A/A + b.B/B + c.C/C + 1 more",
        "reply to a.A/A + reply to b.B/B + reply to c.C/C + 1 more",
    ];
    assert_eq!(calls(&packets, usize::MAX), expected);
}

#[test]
fn frames_may_be_split_over_packets_and_fields_over_frames() {
    let put = ["RPC /kv.Store/Put"];
    for (body, size) in [("body".to_owned(), 1), ("~".repeat(40_000), 1_000)] {
        let packets = exchange(true, &[&put, &put], &body);
        assert_eq!(calls(&packets, size), ["kv.Store/Put", "reply to kv.Store/Put"].repeat(2));
    }
}

#[test]
fn frames_of_the_connection_are_named_if_they_are_alone() {
    let mut labels = Labels::default();
    // The server speaks first.
    let mut packets = exchange(true, &[&["GET /"]], "");
    packets.sort_by_key(|(is_client, _)| *is_client);
    assert_eq!(see(&mut labels, false, &packets[0].1).unwrap(), "HTTP/2 settings + HTTP/2 window update");
    let ping = [0, 0, 8, 6, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8];
    assert_eq!(see(&mut labels, false, &ping).unwrap(), "HTTP/2 ping");
    // RFC 7541, C.4.1, in a frame with padding and a priority; then its reset.
    let fields = b"\x82\x86\x84\x41\x8c\xf1\xe3\xc2\xe5\xf2\x3a\x6b\xa0\xab\x90\xf4\xff";
    let head = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\x19\x01\x2c\0\0\0\x01\x02\0\0\0\0\x10";
    assert_eq!(see(&mut labels, true, &[&head[..], fields, &[0, 0], &ping].concat()).unwrap(), "GET /");
    assert_eq!(see(&mut labels, true, &[0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8]).unwrap(), "reset of GET /");
}

#[test]
fn tls_shows_its_records_and_other_protocols_nothing() {
    let mut labels = Labels::default();
    for (bytes, label) in [
        (&b"\x16\x03\x01\0\x06\x01\0"[..], Some("TLS handshake")),
        (b"\x17\x03\x03\0\x14\x03\x03\0\x01\x01\x17\x03", Some("TLS handshake")),
        (b"\x03\0\x02ab", Some("TLS data")),
        (b"\x15\x03\x03\0\x02\x02\x28", Some("TLS alert")),
        (b"GET / HTTP/1.1\r\n\r\n", None),
    ] {
        assert_eq!(see(&mut labels, true, bytes).as_deref(), label);
    }
    for (bytes, label) in [
        (&b"GET k0\n"[..], None),
        (b"*2\r\n$3\r\nGET\r\n$2\r\nk0\r\n", None),
        (b"\0\0\0\x04\0\0\0\0\0\0", Some("HTTP/2 settings + HTTP/2 partial frame")),
        (b"\0\0\0\x05hello", None),
        (b"GET /\"\xc3\xa9 HTTP/1.1\r\n\r\n", Some("GET /???")),
    ] {
        labels.forget(ends(false).0, ends(false).1);
        assert_eq!(see(&mut labels, true, bytes).as_deref(), label, "{}", bytes.escape_ascii());
    }
}

#[test]
fn damaged_bytes_get_short_printable_labels_or_none() {
    let long = format!("RPC /{}/7", "long".repeat(50));
    let lines = ["RPC /kv.Store/Put", "GET /404", &long];
    let real = [false, true].map(|is_http2| exchange(is_http2, &[&lines, &lines], "body"));
    let (mut rng, mut labelled) = (Rng::new(1), 0);
    for round in 0..2_000 {
        let mut labels = Labels::default();
        for (is_client, mut bytes) in real[round % 2].clone() {
            for _ in 0..rng.below(3) {
                let at = rng.below(bytes.len() as u32) as usize;
                bytes[at] = if rng.chance(1, 2) { rng.next() as u8 } else { bytes[at] ^ 1 << rng.below(8) };
            }
            let label = see(&mut labels, is_client, &bytes).unwrap_or_default();
            assert!(
                label.len() < 500 && label.bytes().all(|byte| matches!(byte, b' '..=b'~') && byte != b'"')
            );
            labelled += usize::from(!label.is_empty());
        }
    }
    assert!(labelled > 4_000, "{labelled}");
}

#[test]
fn memory_is_bounded_whatever_never_ends() {
    type Next<'a> = &'a dyn Fn(u32) -> Vec<u8>;
    let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    let request = |count: u32| [&[0, 0, 2, 1, 4][..], &count.to_be_bytes(), b"\x82\x84"].concat();
    let endless: [(&[u8], Next<'_>); 5] = [
        (b"GET /", &|_| vec![b'a'; 4_000]),
        (b"", &|_| b"GET / HTTP/1.1\r\n\r\n".repeat(40)),
        (preface, &|_| [&[0, 4, 0, 9, 0, 0, 0, 0, 1][..], &[0x82; 1_024]].concat()),
        (preface, &|count| (0..20).flat_map(|more| request(20 * count + more)).collect()),
        (b"\0\0\0\x04\0\0\0\0\0\xff\xff\xff\x01\x04\0\0\0\x01", &|_| vec![0x82; 4_000]),
    ];
    for (first, next) in endless {
        let used = allocation_counter::measure(|| {
            let mut labels = Labels::default();
            see(&mut labels, true, first);
            for count in 0..500 {
                see(&mut labels, true, &next(count));
            }
        });
        assert!(used.bytes_max < 300_000, "{}: {used:?}", first.escape_ascii());
    }
}
