//! What a partition does to a connection between nodes that both run.

use crate::world::{Seen, World, watched};
use misrule_testing::open;
use misrule_tokio::{Node, Service};
use misrule_world::{Choice, Report};
use socket2::{SockRef, TcpKeepalive};
use std::future::pending;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep};

const CUT: Choice = Choice::Cut { from: 1, to: 0 };
const HEAL: Choice = Choice::Heal { from: 1, to: 0 };

/// What n1 does with its end.
#[derive(Clone, Copy)]
enum Server {
    Waits,
    KeepsAlive,
    WritesLater,
}

/// n2 gives a write 10 s to arrive. Both tell how their connection ends.
async fn serve(node: Node, server: Server, seen: Seen) -> io::Result<()> {
    let began = Instant::now();
    let mut stream;
    if node.number() == 0 {
        stream = TcpListener::bind("0.0.0.0:7").await?.accept().await?.0;
        match server {
            Server::Waits => {}
            Server::KeepsAlive => SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new())?,
            Server::WritesLater => {
                sleep(Duration::from_millis(500)).await;
                stream.write_all(b"late").await?;
            }
        }
    } else {
        stream = TcpStream::connect("n1:7").await?;
        SockRef::from(&stream).set_tcp_user_timeout(Some(Duration::from_secs(10)))?;
        sleep(Duration::from_millis(500)).await;
        stream.write_all(b"x").await?;
    }
    let error = stream.read_to_end(&mut Vec::new()).await.unwrap_err().kind();
    seen.add(format!("{}: {error} after {} s", node.name(), began.elapsed().as_secs()));
    pending().await
}

/// The nodes are connected, and n2 has written into a cut link.
fn partitioned(server: Server) -> (World, Seen) {
    let seen = Seen::default();
    let shared = seen.clone();
    let target = Service::new("test", 2, move |node| serve(node, server, shared.clone())).target();
    let run = open(&target, &[], "", &[]);
    let mut world = World { run, report: Report::default() };
    world.reset(1);
    world.settle();
    world.step(CUT);
    world.tick(1);
    (world, seen)
}

fn wait_long(world: &mut World) {
    (0..30).for_each(|_| world.tick(1));
}

#[test]
fn a_long_partition_times_a_connection_out() {
    let (mut world, seen) = partitioned(Server::Waits);
    wait_long(&mut world);
    assert_eq!(seen.take(), ["n2: timed out after 10 s"]);
    // A peer that sends nothing never finds out.
    world.step(HEAL);
    world.settle();
    assert_eq!(seen.take(), [""; 0]);
}

#[test]
fn a_short_partition_breaks_nothing() {
    let (mut world, seen) = partitioned(Server::Waits);
    world.tick(1);
    world.step(HEAL);
    world.settle();
    wait_long(&mut world);
    assert_eq!(seen.take(), [""; 0]);
}

#[test]
fn a_peer_that_sends_or_probes_is_reset_after_the_partition() {
    for server in [Server::KeepsAlive, Server::WritesLater] {
        let (mut world, seen) = partitioned(server);
        wait_long(&mut world);
        assert_eq!(seen.take().len(), 1);
        world.step(HEAL);
        world.tick(0);
        world.settle();
        let said = seen.take();
        assert!(said.len() == 1 && said[0].starts_with("n1: connection reset"), "{said:?}");
    }
}

#[test]
fn short_partitions_do_not_add_up() {
    let (mut world, seen) = watched(2, |node, seen| async move {
        if node.number() == 0 {
            let _stream = TcpListener::bind("0.0.0.0:7").await.unwrap().accept().await;
            return pending().await;
        }
        let mut stream = TcpStream::connect("n1:7").await.unwrap();
        SockRef::from(&stream).set_tcp_user_timeout(Some(Duration::from_secs(10))).unwrap();
        SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new()).unwrap();
        for _ in 0..40 {
            stream.write_all(b"x").await.unwrap();
            sleep(Duration::from_millis(500)).await;
        }
        seen.add("done");
    });
    world.settle();
    // Time passes only while the link is cut.
    for _ in 0..40 {
        world.step(CUT);
        world.tick(1);
        world.tick(1);
        world.step(HEAL);
        world.settle();
    }
    assert_eq!((world.said(), seen.take()), ("nothing", vec!["done".to_owned()]));
}
