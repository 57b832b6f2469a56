//! Behavior that simulators get wrong. Each case is a file with a `server`, a `client`, and what is `RIGHT`
//! on Linux. It runs on the real kernel, and in two nodes: with tokio's own types and with those of this
//! crate.

#![allow(clippy::unused_async, clippy::wildcard_imports, reason = "all cases have one form")]

use crate::world::watched;
use misrule_interpose::IS_ACTIVE;
use std::time::Duration;

macro_rules! on {
    ($module:ident, $runtime:ident, $($case:ident)*) => {
        mod $module {
            use $runtime as rt;
            use rt::io::{AsyncReadExt, AsyncWriteExt};
            use rt::net::{TcpListener, TcpStream, UdpSocket};
            use rt::{fs, time::{sleep, timeout}};
            use std::io;
            use std::path::PathBuf;

            fn ms(count: u64) -> std::time::Duration {
                std::time::Duration::from_millis(count)
            }

            fn show<T: std::fmt::Debug>(result: io::Result<T>) -> String {
                format!("{:?}", result.map_err(|error| error.kind()))
            }

            /// Where the server is, and a second connection over which both sides wait for each other.
            struct Env {
                host: &'static str,
                port: u16,
                line: TcpStream,
                directory: PathBuf,
            }

            impl Env {
                fn path(&self, name: &str) -> PathBuf {
                    self.directory.join(name)
                }

                async fn meet(&mut self) -> io::Result<()> {
                    self.line.write_u8(0).await?;
                    self.line.read_u8().await.map(drop)
                }

                async fn listen(&mut self) -> io::Result<TcpListener> {
                    let listener = TcpListener::bind((self.host, self.port)).await?;
                    self.meet().await.map(|()| listener)
                }

                async fn connect(&mut self) -> io::Result<TcpStream> {
                    self.meet().await?;
                    TcpStream::connect((self.host, self.port)).await
                }
            }

            $(mod $case {
                use super::*;
                include!(concat!(stringify!($case), ".rs"));
            })*

            pub(super) async fn server(
                case: &str,
                host: &'static str,
                [meets, port]: [u16; 2],
            ) -> io::Result<()> {
                let (line, _) = TcpListener::bind((host, meets)).await?.accept().await?;
                line.set_nodelay(true)?;
                let env = Env { host, port, line, directory: PathBuf::new() };
                match case {
                    $(stringify!($case) => $case::server(env).await,)*
                    _ => unreachable!(),
                }
            }

            /// What the client has seen, and what is right.
            pub(super) async fn client(
                case: &str,
                host: &'static str,
                [meets, port]: [u16; 2],
                directory: PathBuf,
            ) -> [String; 2] {
                let line = TcpStream::connect((host, meets)).await.unwrap();
                line.set_nodelay(true).unwrap();
                let env = Env { host, port, line, directory };
                match case {
                    $(stringify!($case) => [$case::client(env).await.unwrap(), $case::RIGHT.to_owned()],)*
                    _ => unreachable!(),
                }
            }
        }
    };
}

macro_rules! cases {
    ($($case:ident)*) => {
        on!(own, tokio, $($case)*);
        on!(ours, misrule_tokio, $($case)*);
        $(#[test]
        fn $case() {
            #[cfg(target_os = "linux")]
            on_linux(stringify!($case));
            in_nodes(stringify!($case), false);
            if IS_ACTIVE {
                in_nodes(stringify!($case), true);
            }
        })*
    };
}

cases!(
    abort_ready_task answer_survives_reset folders full_send_buffer local_address loopback_is_private
    sleep_zero_loop udp_connected write_to_closed_peer yield_loop
);

#[cfg(target_os = "linux")]
fn on_linux(case: &'static str) {
    // As a node's address is, this one is another than 127.0.0.1.
    let host = "127.0.0.2";
    let ports = [(); 2]
        .map(|()| std::net::TcpListener::bind((host, 0)).unwrap())
        .map(|it| it.local_addr().unwrap().port());
    let directory = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.spawn(own::server(case, host, ports));
    let [seen, right] = runtime.block_on(async {
        tokio::task::yield_now().await;
        let client = own::client(case, host, ports, directory.path().to_owned());
        tokio::time::timeout(Duration::from_mins(1), client).await.unwrap()
    });
    assert_eq!(seen, right, "on Linux");
}

fn in_nodes(case: &'static str, is_unmodified: bool) {
    const PORTS: [u16; 2] = [7001, 7000];
    let (mut world, seen) = watched(2, move |node, seen| async move {
        match (node.number(), is_unmodified) {
            (0, true) => drop(own::server(case, "10.0.0.1", PORTS).await),
            (0, false) => drop(ours::server(case, "n1", PORTS).await),
            (_, true) => seen.add_all(own::client(case, "n1", PORTS, "".into()).await),
            (_, false) => seen.add_all(ours::client(case, "n1", PORTS, "".into()).await),
        }
        std::future::pending::<()>().await;
    });
    // Spinning tasks and large writes take long.
    let seeds = if case.ends_with("_loop") || case.ends_with("_buffer") { 1 } else { 20 };
    for seed in 0..seeds {
        world.reset(seed);
        let outcome = (0..10).find_map(|_| {
            world.settle();
            Some(seen.take()).filter(|lines| !lines.is_empty()).or_else(|| (world.tick(1), None).1)
        });
        let outcome =
            outcome.unwrap_or_else(|| panic!("seed {seed}, unmodified {is_unmodified}: {}", world.said()));
        assert_eq!(outcome[0], outcome[1], "seed {seed}, unmodified {is_unmodified}");
    }
}
