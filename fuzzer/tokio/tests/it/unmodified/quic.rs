//! What quinn asks of a UDP socket.

use crate::world::watched;
use quinn_udp::{EcnCodepoint, RecvMeta, Transmit, UdpSocketState};
use std::io::{self, IoSliceMut};
use tokio::io::Interest;
use tokio::net::UdpSocket;

#[test]
fn quinn_opens_its_socket_and_gets_the_congestion_bits() {
    for (any, first) in [("0.0.0.0:7", "10.0.0.1:7"), ("[::]:7", "[fd00::1]:7")] {
        let (mut world, seen) = watched(2, move |node, seen| async move {
            let socket = UdpSocket::bind(any).await?;
            let state = UdpSocketState::new((&socket).into())?;
            for _ in 0..node.number() * 8 {
                let ecn = Some(EcnCodepoint::Ect0);
                let destination = first.parse().unwrap();
                let datagram =
                    Transmit { destination, ecn, contents: b"hi", segment_size: None, src_ip: None };
                state.try_send((&socket).into(), &datagram)?;
            }
            let (mut bytes, mut meta) = ([0; 8], [RecvMeta::default()]);
            let receive = || state.recv((&socket).into(), &mut [IoSliceMut::new(&mut bytes)], &mut meta);
            socket.async_io(Interest::READABLE, receive).await?;
            seen.add(format!("{} {:?}", bytes[..meta[0].len].escape_ascii(), meta[0].ecn));
            std::future::pending::<io::Result<()>>().await
        });
        world.deliver();
        assert_eq!(seen.take(), ["hi Some(Ect0)"], "{:?}", world.report.violation);
    }
}
