//! hyper between two nodes, over HTTP/1 and over HTTP/2, which gRPC uses.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response, client, server};
use hyper_util::rt::{TokioExecutor, TokioIo};
use misrule_testing::open;
use misrule_tokio::net::{TcpListener, TcpStream};
use misrule_tokio::{Node, Service, spawn};
use misrule_world::{Choice, Report, Watch};
use std::convert::Infallible;
use std::io;

async fn serve(http2: bool) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let stream = TokioIo::new(listener.accept().await?.0);
        let answer = service_fn(async |request: Request<Incoming>| {
            let body = request.into_body().collect().await?.to_bytes();
            hyper::Result::Ok(Response::new(format!("{} bytes", body.len())))
        });
        if http2 {
            spawn(server::conn::http2::Builder::new(TokioExecutor::new()).serve_connection(stream, answer));
        } else {
            spawn(server::conn::http1::Builder::new().serve_connection(stream, answer));
        }
    }
}

/// Asks the other node, and panics with its answer.
async fn ask(http2: bool) -> hyper::Result<Infallible> {
    let stream = TokioIo::new(TcpStream::connect("n1:80").await.expect("n1 listens"));
    let request = Request::post("http://n1/").body("x".repeat(100_000)).expect("a request");
    let response = if http2 {
        let (mut sender, connection) = client::conn::http2::handshake(TokioExecutor::new(), stream).await?;
        spawn(connection);
        sender.send_request(request).await?
    } else {
        let (mut sender, connection) = client::conn::http1::handshake(stream).await?;
        spawn(connection);
        sender.send_request(request).await?
    };
    let body = response.into_body().collect().await?.to_bytes();
    panic!("{}", String::from_utf8_lossy(&body));
}

#[test]
fn hyper_runs_on_our_sockets() {
    for http2 in [false, true] {
        let main = move |node: Node| async move {
            if node.number() == 0 {
                serve(http2).await
            } else {
                ask(http2).await.map(drop).map_err(io::Error::other)
            }
        };
        let mut run = open(&Service::new("test", 2, main).target(), &[], "", &[]);
        let mut report = Report::default();
        run.reset(1, Watch::default(), &mut report);
        for _ in 0..10_000 {
            let enabled = run.enabled();
            let message =
                [(0, 1), (1, 0)].into_iter().find_map(|(from, to)| enabled.links.message(from, to, 0));
            let late = (0..2).find(|node| enabled.locals[usize::from(*node)] & 1 != 0);
            let choice = match (message, late) {
                (Some(id), _) => Choice::Deliver(id),
                (None, Some(node)) => Choice::Local { node, step: 0 },
                (None, None) => break,
            };
            run.step(choice, &mut report);
            if report.violation.is_some() {
                break;
            }
        }
        let said = report.violation.expect("the client panics with the answer").message;
        assert!(said.ends_with(": 100000 bytes"), "http2={http2}: {said}");
    }
}
