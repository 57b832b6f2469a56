//! Services that use tokio and the standard library as they are.

#![expect(clippy::disallowed_methods, reason = "services have clocks and threads")]

mod crashes;
mod engines;
mod files;
mod links;
mod machine;
mod mappings;
mod panics;
mod partitions;
mod quic;
mod sockets;
mod tasks;
mod workers;

use crate::world::{World, start};
use misrule_world::Watch;
use misrule_world::observe::error_of;

/// The error with which a command would end.
fn error(world: &World) -> &str {
    world.report.violation.as_ref().and_then(error_of).unwrap_or("no error")
}

#[test]
fn a_call_that_is_not_simulated_is_an_error_with_its_name_and_caller() {
    /// A function that the backtrace shows without debug information too.
    macro_rules! call {
        ($body:expr) => {{
            #[inline(never)]
            fn caller() -> bool {
                std::hint::black_box($body.is_ok())
            }
            caller
        }};
    }
    type Call = fn() -> bool;
    let calls: [(Call, &str, &str); 4] = [
        (call!(std::os::unix::net::UnixStream::connect("socket")), "`socket`", "Unix sockets"),
        (call!(std::io::pipe()), "`pipe2`", "pipes"),
        (call!(std::process::Command::new("true").spawn()), "`posix_spawnp`", "processes"),
        (call!(std::net::TcpStream::connect("n2:7")), "`connect`", "`spawn_blocking`"),
    ];
    for (call, name, what) in calls {
        // Whether the service ignores the error or panics makes no difference.
        for panics in [false, true] {
            let world = start(2, move |_| async move { assert!(call() || !panics) });
            let text = error(&world);
            assert!(text.starts_with(&format!("n1 calls {name} in ")) && text.ends_with(what), "{text}");
            assert!(text.contains("unmodified"), "{text}");
        }
    }
}

#[test]
fn tracing_and_standard_output_are_in_the_log() {
    let service = misrule_tokio::Service::new("test", 1, |_| async {
        tracing::info!(target: "store", key = 3, "stored");
        tracing::debug!("too much");
        log::error!(target: "tree", "table {}", 4);
        log::debug!("too much");
        tokio::task::spawn_blocking(|| tracing::warn!(target: "disk", "slow")).await.unwrap();
        std::io::Write::write_all(&mut std::io::stdout(), b"two\nlines\n").unwrap();
    });
    let mut world = World::of(service.takes_log(), "");
    world.run.reset(1, Watch { trace: true, ..Watch::default() }, &mut world.report);
    assert_eq!(
        world.report.trace.unwrap().log,
        ["INFO store: stored key=3", "ERROR tree: table 4", "WARN disk: slow", "two", "lines"]
    );
}

#[test]
fn block_in_place_runs_its_closure_in_each_step_and_task() {
    let mut world = start(1, |_| async {
        let blocks = || tokio::task::block_in_place(|| std::thread::spawn(|| 3).join().unwrap());
        let first = blocks();
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        let handle = tokio::runtime::Handle::current();
        let nested = tokio::task::block_in_place(|| handle.block_on(async { 1 }));
        Err::<(), _>(first + nested + tokio::spawn(async move { blocks() }).await.unwrap())
    });
    world.tick(0);
    assert_eq!(world.said(), "7");
}

/// Each wait ends its process, so the test starts itself once for each.
#[test]
fn a_wait_for_a_task_inside_block_in_place_is_no_failure() {
    use std::time::Duration;
    let waits: [fn(); 4] = [
        || tokio::runtime::Handle::current().block_on(tokio::time::sleep(Duration::from_secs(1))),
        std::thread::park,
        || std::thread::park_timeout(Duration::from_secs(1)),
        || loop {
            std::thread::sleep(Duration::from_millis(1));
        },
    ];
    if let Ok(at) = std::env::var("WAIT") {
        let wait = waits[at.parse::<usize>().unwrap()];
        return drop(start(1, move |_| async move { tokio::task::block_in_place(wait) }));
    }
    for at in 0..waits.len() {
        let mut own = std::process::Command::new(std::env::current_exe().unwrap());
        let ended = own.arg("a_wait_for_a_task_inside").env("WAIT", at.to_string()).output().unwrap();
        let limit = misrule_world::machine::limit_in(&String::from_utf8_lossy(&ended.stderr));
        assert_eq!(
            (ended.status.code(), limit),
            (Some(65), Some(misrule_world::machine::WAITS_IN_PLACE)),
            "{at}"
        );
    }
}

#[test]
fn the_ids_of_threads_differ_and_repeat_with_the_schedule() {
    let execution = || {
        let (mut world, seen) = crate::world::watched(2, |_, seen| async move {
            let own = || std::thread::current().id();
            let spawned = std::thread::spawn(own);
            assert_eq!(spawned.thread().id(), spawned.join().unwrap());
            seen.add(format!("{:?}", std::thread::spawn(own).join().unwrap()));
            seen.add(format!("{:?}", tokio::task::spawn_blocking(own).await.unwrap()));
        });
        world.settle();
        seen.take()
    };
    let [first, second] = [(); 2].map(|()| std::thread::spawn(execution).join().unwrap());
    assert_eq!(first.iter().collect::<std::collections::BTreeSet<_>>().len(), 4, "{first:?}");
    assert_eq!(first, second);
}

#[test]
fn the_clocks_start_on_the_day_that_the_adapter_names() {
    let today = |_| async { Err::<(), _>(humantime::format_rfc3339_seconds(std::time::SystemTime::now())) };
    let mut world = World::of(misrule_tokio::Service::new("test", 1, today).starts_on("2027-03-01"), "");
    assert_eq!(world.said(), "2027-03-01T00:00:00Z");
    world.reset(2);
    assert_eq!(world.said(), "2027-03-01T00:00:00Z");
}

/// tokio keeps the sockets for signals in a `static`.
#[test]
fn a_service_may_wait_for_a_signal() {
    let mut world = start(2, |_| tokio::signal::ctrl_c());
    world.restart(0);
    world.tick(0);
    assert_eq!(world.said(), "nothing");
}

#[test]
fn the_error_of_a_client_is_in_the_log() {
    let ask = |_| async {
        tokio::net::TcpStream::connect("127.0.0.1:7").await.map(|_| misrule_tokio::Answer::Nothing)
    };
    let service =
        misrule_tokio::Service::new("test", 1, |_| std::future::pending::<()>()).clients(1, &["get"], ask);
    let mut world = World::of(service, "");
    world.run.reset(1, Watch { trace: true, ..Watch::default() }, &mut world.report);
    world.step(misrule_world::Choice::Request { node: 0, operation: 0, argument: 0, client: 0 });
    assert_eq!(
        world.report.trace.unwrap().log,
        ["a client's `get` fails: Connection refused (os error 111)"]
    );
}
