//! Campaigns get answers to most calls: checkers of histories learn little from the others.

use misrule_search::{Campaign, Options, RecoveryWhen};
use misrule_testing::campaign;
use misrule_tokio::net::{TcpListener, TcpStream};
use misrule_tokio::{Answer, Node, Service, spawn};
use misrule_world::{Report, Watch};
use std::io::{self, ErrorKind};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

const CLIENT: u8 = 0;
const PEER: u8 = 1;

/// One call on a connection of its own.
async fn call(node: &str, who: u8) -> io::Result<u8> {
    let mut stream = TcpStream::connect((node, 7000)).await?;
    stream.write_u8(who).await?;
    stream.read_u8().await
}

/// All that makes calls fail: only n1 serves clients, it needs every peer twice, and it waits only for a
/// second.
async fn answer(node: Node, mut stream: TcpStream) -> io::Result<()> {
    if stream.read_u8().await? == CLIENT {
        if node.number() > 0 {
            return Err(ErrorKind::PermissionDenied.into());
        }
        for peer in [node.peers(), node.peers()].concat() {
            timeout(Duration::from_secs(1), call(&peer, PEER)).await??;
        }
    }
    stream.write_u8(0).await
}

async fn serve(node: Node) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        spawn(answer(node.clone(), listener.accept().await?.0));
    }
}

#[test]
#[ignore = "slow"]
fn nightly_at_least_half_of_all_calls_are_answered() {
    let ask = |request: misrule_tokio::Request| async move {
        call(&request.node, CLIENT).await.map(|_| Answer::Nothing)
    };
    let target = Service::new("leader", 3, serve).clients(3, &["get"], ask).target();
    let setup = target.setup(&[], "", &["shape"]).unwrap();
    let options =
        Options { stop_after_steps: Some(20_000), recovery: RecoveryWhen::Never, ..Options::default() };
    let outcome =
        campaign(&Campaign { target: &target, setup: &setup, options: &options, corpus: &[] }, &mut ());
    let calls = outcome.unwrap().summary.calls;
    assert!(calls.asked > 200 && 2 * calls.succeeded() >= calls.asked, "{calls:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_an_error_finishes_its_own_request_and_no_other() {
    // A `cas` errs everywhere but on n1, where it waits forever. So does a `get` on every node, if it
    // `hangs`.
    for (hangs, expected) in [(false, None), (true, Some("get"))] {
        let ask = move |request: misrule_tokio::Request| async move {
            match request.operation {
                "cas" if request.node != "n1" => Err(ErrorKind::InvalidInput.into()),
                "cas" => std::future::pending().await,
                "get" if hangs => std::future::pending().await,
                "get" => Ok(Answer::Failed),
                _ => Ok(Answer::Nothing),
            }
        };
        let target = Service::new("errs", 3, serve).clients(1, &["put", "cas", "get"], ask).target();
        let setup = target.setup(&[], "no-crash", &[]).unwrap();
        let options = Options {
            stop_after_executions: Some(3),
            steps_max: 20,
            recovery: RecoveryWhen::Always,
            ..Options::default()
        };
        let outcome =
            campaign(&Campaign { target: &target, setup: &setup, options: &options, corpus: &[] }, &mut ());
        let failures = outcome.unwrap().failures;
        assert_eq!(failures.first().map(|failure| &*failure.violation.detail), expected);
    }
}

/// A second trial with timeouts that do not grow would let the clocks outrun the messages.
#[test]
#[ignore = "slow"]
fn a_service_keeps_pace_with_growing_timeouts() {
    let ask = |_: misrule_tokio::Request| async { Ok(Answer::Nothing) };
    let target = Service::new("leader", 3, serve).clients(1, &["get"], ask).target();
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let mut report = Report::default();
    run.reset(1, Watch::default(), &mut report);
    run.recover(0b111, &mut report);
    assert!(run.keeps_pace());
}

#[test]
fn a_liveness_phase_reads_each_key_before_it_writes_one() {
    let asked = std::sync::Arc::new(std::sync::Mutex::new(Vec::new()));
    let log = asked.clone();
    let ask = move |request: misrule_tokio::Request| {
        if request.key != "k3" {
            log.lock().unwrap().push(format!("{} {}", request.operation, request.key));
        }
        async { Ok(Answer::Nothing) }
    };
    let target = Service::new("store", 1, serve).clients(1, &["put", "get"], ask).target().steps_max(1);
    let campaign = misrule_test::Campaign::new(target).seed(1).executions(1);
    let _ = campaign.recovery(RecoveryWhen::Always).minimize(false).run();
    let asked = asked.lock().unwrap();
    assert_eq!(asked[..3], ["get k0", "get k1", "get k2"], "{asked:?}");
}
