//! Snapshots hold the threads of a node, wherever they wait.

#![expect(clippy::disallowed_methods, reason = "the threads of a node are simulated")]

use misrule_search::{Campaign, Options, RecoveryWhen, SnapshotUse};
use misrule_testing::campaign;
use misrule_tokio::{Answer, Node, Request, Service};
use std::cell::Cell;
use std::io::{self, Write};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;

thread_local! {
    static COUNT: Cell<u8> = const { Cell::new(0) };
}

/// Counts on its stack and in a thread-local. The channel has no room, so a sender writes to this stack too.
fn count(requests: &Receiver<oneshot::Sender<u8>>) -> io::Result<()> {
    let mut file = std::fs::File::create("log")?;
    for (own, reply) in (1..=u8::MAX).cycle().zip(requests) {
        COUNT.set(COUNT.get() % u8::MAX + 1);
        assert_eq!(COUNT.get(), own);
        file.write_all(&[own])?;
        file.sync_data()?;
        let _ = reply.send(own);
    }
    Ok(())
}

async fn answer(mut stream: TcpStream, requests: SyncSender<oneshot::Sender<u8>>) -> io::Result<()> {
    let (reply, replied) = oneshot::channel();
    tokio::task::spawn_blocking(move || {
        assert_eq!(COUNT.get(), 0, "each thread has its own");
        // Threads that end, by a join, a detach and a panic that is caught.
        std::thread::scope(|scope| {
            scope.spawn(|| std::thread::sleep(Duration::from_millis(1))).join().unwrap();
        });
        drop(std::thread::spawn(|| COUNT.set(7)));
        assert!(std::thread::spawn(|| std::panic::resume_unwind(Box::new(()))).join().is_err());
        drop(requests.send(reply));
    });
    let count = replied.await.map_err(io::Error::other)?;
    tokio::fs::write("last", [count]).await?;
    stream.write_u8(count).await
}

async fn serve(_: Node) -> io::Result<()> {
    let (requests, asked) = sync_channel(0);
    std::thread::spawn(move || count(&asked));
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        tokio::spawn(answer(listener.accept().await?.0, requests.clone()));
    }
}

#[test]
#[ignore = "slow"]
fn nightly_branches_of_a_service_with_threads_equal_their_replays() {
    let ask = |request: Request| async move {
        TcpStream::connect((&*request.node, 7000)).await?.read_u8().await.map(|_| Answer::Nothing)
    };
    let target = Service::new("threads", 2, serve).clients(2, &["get"], ask).target();
    let setup = target.setup(&[], "", &["shape"]).unwrap();
    let [compared, off] = [SnapshotUse::Compared, SnapshotUse::Off].map(|snapshots| {
        let options = Options {
            guidance: "frontier".to_owned(),
            snapshots,
            stop_after_steps: Some(1_500),
            steps_max: 80,
            recovery: RecoveryWhen::Never,
            ..Options::default()
        };
        campaign(&Campaign { target: &target, setup: &setup, options: &options, corpus: &[] }, &mut ())
            .unwrap()
    });
    assert!(compared.failures.is_empty(), "{:?}", compared.failures[0].violation);
    let (snapshots, calls) = (&compared.summary.snapshots, compared.summary.calls);
    assert!(snapshots.off.is_none() && snapshots.compared > 10, "{snapshots:?}");
    assert!(calls.succeeded() > 10, "{calls:?}");
    assert_eq!(compared.summary.corpus_digest, off.summary.corpus_digest);
}
