//! Runtimes with threads of their own.

use crate::world::{World, start};
use misrule_test::{Campaign, RecoveryWhen, SnapshotUse};
use misrule_tokio::{Answer, Node, Request, Service};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Handle};
use tokio::task::block_in_place;

async fn echo(_: Node) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        tokio::spawn(async move {
            let byte = stream.read_u8().await?;
            stream.write_u8(byte).await
        });
    }
}

/// A task that waits in place for a timer, and for a task of n1.
async fn ask(_: Request) -> io::Result<Answer> {
    let call = async {
        tokio::time::sleep(Duration::from_millis(20)).await;
        let mut stream = TcpStream::connect("n1:7").await?;
        stream.write_u8(3).await?;
        assert_eq!(stream.read_u8().await?, 3);
        Ok(Answer::Nothing)
    };
    tokio::spawn(async { block_in_place(|| Handle::current().block_on(call)) }).await?
}

#[test]
fn on_workers_a_task_may_wait_in_place_for_timers_and_other_nodes() {
    for workers in [1, 2] {
        let service = Service::new("echo", 2, echo).worker_threads(workers).clients(2, &["put"], ask);
        let campaign = Campaign::new(service.target().steps_max(60)).seed(1).executions(20);
        let result = campaign.recovery(RecoveryWhen::Always).snapshots(SnapshotUse::Compared).run();
        result.assert_ok();
        assert!(result.warnings().iter().all(|it| it.contains("preemption")), "{:?}", result.warnings());
    }
}

#[test]
fn a_crash_ends_the_workers() {
    let before = misrule_world::machine::left_behind();
    let service = Service::new("echo", 1, echo).worker_threads(2).clients(1, &["put"], ask);
    let mut world = World::of(service, "");
    let argument = misrule_world::Keyed { key: 0, from: 0, value: 1 }.argument();
    world.step(misrule_world::Choice::Request { node: 0, operation: 0, argument, client: 0 });
    world.restart(0);
    assert_eq!((world.said(), misrule_world::machine::left_behind()), ("nothing", before));
}

#[test]
fn the_error_of_main_and_the_panic_of_a_task_come_back_from_the_workers() {
    let fails = Service::new("test", 1, |_| async { Err::<(), _>("broken") }).worker_threads(1);
    assert_eq!(World::of(fails, "").said(), "broken");
    let panics = |_| async { tokio::spawn(async { panic!("in a task") }).await };
    let world = World::of(Service::new("test", 1, panics).worker_threads(1), "");
    assert_eq!(world.report.violation.unwrap().property, "no-panic");
}

#[test]
fn a_runtime_that_a_service_builds_draws_the_same_numbers_in_each_execution() {
    let draw = || {
        let runtime = Builder::new_current_thread().build().unwrap();
        runtime.block_on(async { tokio::macros::support::thread_rng_n(u32::MAX) })
    };
    let execution = move || {
        start(1, move |_| async move { Err::<(), _>(std::thread::spawn(draw).join().unwrap()) })
            .said()
            .to_owned()
    };
    let [first, second] = [(); 2].map(|()| std::thread::spawn(execution).join().unwrap());
    assert!(first.parse::<u32>().is_ok() && first == second, "{first}, {second}");
}

#[test]
#[cfg(target_arch = "x86_64")]
fn a_task_that_spins_lets_a_thread_run() {
    use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
    let world = start(1, |_| async {
        let is_done = AtomicBool::new(false);
        std::thread::scope(|scope| {
            scope.spawn(|| is_done.store(true, SeqCst));
            while !is_done.load(SeqCst) {
                std::hint::spin_loop();
            }
        });
        Err::<(), _>(Node::current().unwrap().name())
    });
    assert_eq!(world.said(), "n1");
}

/// The SDK is too large for this workspace, so a static of ours has the name of its budget.
#[test]
fn each_start_of_a_node_has_its_own_budget_of_the_aws_sdk() {
    mod aws_smithy_runtime {
        pub(super) mod standard {
            pub(in super::super) static TOKEN_BUCKET: std::sync::Mutex<u32> = std::sync::Mutex::new(5);
        }
    }
    let spend = |_| async {
        let mut left = aws_smithy_runtime::standard::TOKEN_BUCKET.lock().unwrap();
        *left -= 1;
        Err::<(), _>(*left)
    };
    let host = misrule_tokio::Host::new("s3", |_| std::future::pending::<()>());
    let mut world = World::of(Service::new("test", 2, spend).host(host), "");
    world.reset(2);
    assert_eq!(world.said(), "4");
    assert_eq!(*aws_smithy_runtime::standard::TOKEN_BUCKET.lock().unwrap(), 5);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn a_thread_that_spins_lets_tasks_and_snapshots_go_on() {
    use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
    let main = |_| async {
        let is_done = std::sync::Arc::new(AtomicBool::new(false));
        let flag = is_done.clone();
        let (sender, receiver) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || {
            sender.send(()).unwrap();
            while !flag.load(SeqCst) {
                std::hint::spin_loop();
            }
        });
        receiver.await.unwrap();
        is_done.store(true, SeqCst);
        std::future::pending::<()>().await;
    };
    let campaign =
        Campaign::new(Service::new("spins", 1, main).target().steps_max(10)).seed(1).executions(12);
    let result =
        campaign.contract("tcp,no-crash").strategy("frontier").snapshots(SnapshotUse::Compared).run();
    result.assert_ok();
    assert!(result.warnings().iter().all(|it| !it.contains("snapshot")), "{:?}", result.warnings());
}
