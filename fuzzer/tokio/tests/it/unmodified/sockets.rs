//! Sockets between nodes.

use crate::world::{CLOCK, start, watched};
use std::future::pending;
use std::io::{self, Read, Write};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket, lookup_host};
use tokio::task::spawn_blocking;

/// Echoes one connection at port 7, for IPv4 and IPv6.
async fn echo() -> io::Result<()> {
    let (mut reader, mut writer) = TcpListener::bind("[::]:7").await?.accept().await?.0.into_split();
    tokio::io::copy(&mut reader, &mut writer).await?;
    drop(writer);
    pending().await
}

#[test]
fn more_bytes_than_the_buffers_hold_go_both_ways() {
    let (mut world, seen) = watched(2, |node, seen| async move {
        if node.number() == 0 {
            return echo().await;
        }
        let socket = TcpSocket::new_v6()?;
        socket.set_send_buffer_size(4096)?;
        let (mut reader, mut writer) = socket.connect("[fd00::1]:7".parse().unwrap()).await?.into_split();
        let (sent, mut got): (Vec<u8>, _) =
            ((0..300_000_u32).map(|at| (at % 251) as u8).collect(), Vec::new());
        let write = async { writer.write_all(&sent).await.and(writer.shutdown().await) };
        tokio::try_join!(write, reader.read_to_end(&mut got))?;
        seen.add((got == sent).to_string());
        Ok(())
    });
    for seed in 0..5 {
        world.reset(seed);
        world.settle();
        assert_eq!(seen.take(), ["true"], "seed {seed}: {}", world.said());
    }
}

#[test]
fn a_blocking_socket_works_on_a_thread() {
    let (mut world, seen) = watched(2, |node, seen| async move {
        if node.number() == 0 {
            return echo().await;
        }
        spawn_blocking(move || {
            let (mut stream, mut got) = (std::net::TcpStream::connect("n1:7")?, [0; 2]);
            stream.write_all(b"hi")?;
            stream.read_exact(&mut got)?;
            stream.set_read_timeout(Some(Duration::from_millis(50)))?;
            seen.add(format!(
                "{} {:?}",
                got.escape_ascii(),
                stream.read(&mut [0]).map_err(|error| error.kind())
            ));
            Ok(())
        })
        .await?
    });
    world.settle();
    assert_eq!(seen.take(), [""; 0]);
    world.tick(1);
    assert_eq!(seen.take(), ["hi Err(WouldBlock)"]);
}

#[test]
fn nothing_outside_the_world_can_be_reached() {
    let real = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let at = real.local_addr().unwrap();
    let (mut world, seen) = watched(1, move |_, seen| async move {
        use rustix::net::{AddressFamily, SocketType, connect, socket};
        seen.add(TcpStream::connect(at).await.unwrap_err().kind().to_string());
        seen.add(std::net::TcpStream::connect(at).unwrap_err().kind().to_string());
        if cfg!(target_arch = "x86_64") {
            let raw = socket(AddressFamily::INET, SocketType::STREAM, None).unwrap();
            assert_eq!(connect(raw, &at), Err(rustix::io::Errno::CONNREFUSED));
        }
        seen.add(TcpStream::connect("10.0.0.9:7").await.unwrap_err().kind().to_string());
        seen.add(lookup_host("n9:7").await.is_ok().to_string());
        seen.add(format!("{:?}", lookup_host("N1:7").await.unwrap().collect::<Vec<_>>()));
    });
    world.settle();
    assert_eq!(
        seen.take(),
        ["connection refused", "connection refused", "host unreachable", "false", "[10.0.0.1:7]"]
    );
    real.set_nonblocking(true).unwrap();
    assert_eq!(real.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
}

#[test]
fn a_socket_from_outside_the_node_is_an_error() {
    let real = std::sync::Arc::new(std::net::UdpSocket::bind("127.0.0.1:0").unwrap());
    real.connect(real.local_addr().unwrap()).unwrap();
    let sends: [fn(&std::net::UdpSocket) -> io::Result<usize>; 3] = [
        |real| real.send(b"escaped"),
        |real| real.send_to(b"escaped", real.local_addr()?),
        |real| (&*socket2::SockRef::from(real)).write_vectored(&[io::IoSlice::new(b"escaped")]),
    ];
    for send in sends {
        let shared = real.clone();
        let world = start(1, move |_| std::future::ready(send(&shared).map(drop)));
        assert!(super::error(&world).ends_with("made outside the node"), "{}", super::error(&world));
    }
    real.set_nonblocking(true).unwrap();
    assert_eq!(real.recv(&mut []).unwrap_err().kind(), io::ErrorKind::WouldBlock);
}

#[test]
fn a_connect_that_nobody_answers_times_out() {
    let mut world = start(2, |node| async move {
        let began = tokio::time::Instant::now();
        let error = TcpStream::connect((node.peers().remove(0), 7)).await.unwrap_err();
        panic!("{} after {} s", error.kind(), began.elapsed().as_secs());
    });
    for _ in 0..200 {
        if world.report.violation.is_none() {
            world.step(CLOCK);
        }
    }
    assert_eq!(world.said(), "timed out after 127 s");
}

#[test]
fn keepalive_finds_a_peer_that_has_started_again() {
    for (keeps_alive, said) in [(true, "connection reset"), (false, "nothing")] {
        let mut world = start(2, move |node| async move {
            if node.number() == 0 {
                return echo().await;
            }
            let socket = TcpSocket::new_v4()?;
            socket.set_keepalive(keeps_alive)?;
            let mut stream = socket.connect("10.0.0.1:7".parse().unwrap()).await?;
            panic!("{}", stream.read_u8().await.unwrap_err().kind());
        });
        world.settle();
        world.restart(0);
        world.settle();
        assert_eq!(world.said(), said);
    }
}

#[test]
fn keepalive_ends_a_connection_to_a_peer_that_stays_down() {
    let mut world = start(2, |node| async move {
        if node.number() == 0 {
            return echo().await;
        }
        let (mut stream, began) = (TcpStream::connect("n1:7").await?, tokio::time::Instant::now());
        let (idle, interval) = (Duration::from_secs(5), Duration::from_secs(2));
        let keepalive = socket2::TcpKeepalive::new().with_time(idle).with_interval(interval).with_retries(3);
        socket2::SockRef::from(&stream).set_tcp_keepalive(&keepalive)?;
        panic!("{} after {} s", stream.read_u8().await.unwrap_err().kind(), began.elapsed().as_secs());
    });
    world.settle();
    world.step(misrule_world::Choice::Crash { node: 0, keep: misrule_world::Keep::NONE });
    while world.report.violation.is_none() {
        world.tick(1);
    }
    assert_eq!(world.said(), "timed out after 11 s");
}

#[test]
fn a_broadcast_reaches_every_node() {
    let (mut world, seen) = watched(3, |node, seen| async move {
        let socket = UdpSocket::bind("0.0.0.0:9").await?;
        socket.set_broadcast(true)?;
        if node.number() == 0 {
            // Some get lost.
            for _ in 0..5 {
                socket.send_to(b"", "255.255.255.255:9").await?;
            }
        }
        seen.add(format!("{} from {}", node.name(), socket.recv_from(&mut []).await?.1));
        io::Result::Ok(())
    });
    world.settle();
    assert_eq!(seen.take(), ["n1 from 10.0.0.1:9", "n2 from 10.0.0.1:9", "n3 from 10.0.0.1:9"]);
}
