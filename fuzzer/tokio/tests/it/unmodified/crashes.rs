//! A crash stops a node, although misrule still has to run its destructors and end its threads.

use crate::world::{Seen, World, start, watched};
use misrule_tokio::{Answer, Service, per_execution};
use misrule_world::{Choice, Keep};
use std::fs::{self, File};
use std::future::pending;
use std::io::Write;
use std::sync::{Condvar, Mutex, mpsc};
use std::thread;
use std::time::Duration;

const CRASH: Choice = Choice::Crash { node: 0, keep: Keep::NONE };

#[test]
fn no_call_succeeds_after_a_crash() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        let mut file = File::create("a").unwrap();
        let socket = std::net::UdpSocket::bind("0.0.0.0:0").unwrap();
        thread::spawn(move || {
            let calls = [
                file.sync_all(),
                file.write_all(b"x"),
                file.sync_data(),
                file.set_len(9),
                fs::rename("a", "b"),
                fs::remove_file("a"),
                socket.send_to(b"x", "10.0.0.1:7").map(drop),
            ];
            seen.add_all(calls.map(|call| call.is_ok().to_string()));
        });
        pending::<()>().await;
    });
    assert!(seen.take().is_empty(), "the sync waits for its step");
    world.step(CRASH);
    assert_eq!(seen.take(), ["false"; 7]);
}

#[test]
fn a_service_may_hide_its_crash_from_a_thread_that_would_exit() {
    let results = Seen::default();
    let shared = results.clone();
    let main = move |_| {
        let seen = shared.clone();
        async move {
            let file = File::create("a").unwrap();
            thread::spawn(move || seen.add(file.sync_all().is_ok().to_string()));
            pending::<()>().await;
        }
    };
    let mut world = World::of(Service::new("test", 1, main).hides_crashes(), "tcp");
    assert!(results.take().is_empty(), "the sync waits for its step");
    world.step(CRASH);
    assert_eq!(results.take(), ["true"]);
}

struct OnDrop(fn());

impl Drop for OnDrop {
    fn drop(&mut self) {
        self.0();
    }
}

#[test]
fn a_destructor_that_waits_for_ever_does_not_hang_the_crash() {
    let waits: [fn(); 5] = [
        || loop {
            thread::sleep(Duration::from_millis(1));
        },
        || loop {
            thread::yield_now();
        },
        || loop {
            thread::park_timeout(Duration::from_secs(1));
        },
        || drop(Condvar::new().wait_while(Mutex::new(()).lock().unwrap(), |()| true)),
        || {
            let (_sender, receiver) = mpsc::channel::<()>();
            receiver.recv().unwrap();
        },
    ];
    for wait in waits {
        let (mut world, seen) = watched(1, move |_, seen| async move {
            let _waits = OnDrop(wait);
            seen.add(tokio::task::spawn_blocking(|| "runs").await.unwrap());
            pending::<()>().await;
        });
        world.restart(0);
        assert_eq!((world.said(), seen.take().len()), ("nothing", 2));
    }
}

#[test]
fn workers_that_panic_at_their_last_write_do_not_abort_the_process() {
    struct Worker(Option<(mpsc::Sender<()>, thread::JoinHandle<()>)>);
    impl Drop for Worker {
        fn drop(&mut self) {
            let (stop, thread) = self.0.take().unwrap();
            drop(stop);
            thread.join().unwrap();
        }
    }
    let worker = |name| {
        let (stop, stops) = mpsc::channel();
        let mut file = File::create(name).unwrap();
        Worker(Some((stop, thread::spawn(move || stops.recv().or_else(|_| file.write_all(b"x")).unwrap()))))
    };
    let mut world = start(1, move |_| async move {
        let _workers = (worker("a"), worker("b"));
        pending::<()>().await;
    });
    world.restart(0);
    assert_eq!(world.said(), "nothing");
}

#[test]
fn a_thread_that_aborts_when_its_sync_fails_does_not_end_the_other_nodes() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        let file = File::create("a").unwrap();
        thread::spawn(move || {
            if file.sync_all().is_err() {
                seen.add("aborts");
                std::process::abort();
            }
        });
        pending::<()>().await;
    });
    world.restart(0);
    assert_eq!((world.said(), seen.take()), ("nothing", vec!["aborts".to_owned()]));
}

#[test]
fn a_view_that_blocks_is_refused() {
    let lock = || misrule_tokio::per_node(std::sync::Arc::<Mutex<u8>>::default);
    let main = move |_| async move {
        thread::spawn(move || {
            let lock = lock();
            let _held = lock.lock();
            File::create("a")?.sync_all()
        });
        pending::<()>().await;
    };
    let target = Service::new("test", 1, main).view(move || async move { *lock().lock().unwrap() }).target();
    let mut world = crate::world::World {
        run: misrule_testing::open(&target, &[], "", &[]),
        report: misrule_world::Report::default(),
    };
    world.reset(1);
    assert!(super::error(&world).contains("try_lock"), "{}", super::error(&world));
}

#[test]
fn the_memory_of_an_execution_outlives_crashes_and_ignores_dead_nodes() {
    let (mut world, seen) = watched(2, |_, seen| async move {
        let _late = OnDrop(|| _ = per_execution(|starts: &mut u32| *starts += 100));
        per_execution(|starts: &mut u32| *starts += 1);
        seen.add_all(per_execution(|starts: &mut u32| starts.to_string()));
        pending::<()>().await;
    });
    world.restart(0);
    world.reset(2);
    assert_eq!(seen.take(), ["1", "2", "3", "1", "2"]);
}

#[test]
fn a_service_that_gives_up_during_the_liveness_phase_is_started_again() {
    let main = |_| async {
        let written = tokio::fs::write("state", "x").await;
        for _ in 0..if written.is_err() { 20 } else { 0 } {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        written?;
        let listener = tokio::net::TcpListener::bind("0.0.0.0:1").await?;
        while listener.accept().await.is_ok() {}
        std::io::Result::Ok(())
    };
    let ask = |_| async { tokio::net::TcpStream::connect("127.0.0.1:1").await.map(|_| Answer::Nothing) };
    let target = Service::new("test", 1, main).clients(1, &["put"], ask).target();
    misrule_test::Campaign::new(target.contract("tcp,media=write-error").steps_max(50))
        .faults("disk=2000,crash=200")
        .recovery(misrule_test::RecoveryWhen::Always)
        .seed(1)
        .executions(60)
        .run()
        .assert_ok();
}

#[test]
fn background_writes_are_limited_only_if_the_service_says_so() {
    let job = || {
        let mut file = File::options().append(true).create(true).open("table")?;
        for _ in 0..10 {
            file.write_all(&[1; 10_000])?;
            thread::sleep(Duration::from_millis(10));
        }
        std::io::Result::Ok(())
    };
    let service = || {
        Service::new("test", 1, |_| pending::<()>()).clients(1, &["put"], move |_| async move {
            thread::spawn(job);
            Ok(Answer::Nothing)
        })
    };
    let campaign = |service: Service| {
        let campaign = misrule_test::Campaign::new(service.target().steps_max(10));
        campaign.recovery(misrule_test::RecoveryWhen::Always).seed(1).executions(5)
    };
    campaign(service()).run().assert_ok();
    assert_eq!(crate::views::first_failure(campaign(service().disk_growth_max(1 << 10))), "disk-bounded");
}

#[test]
fn an_unwinding_that_never_ends_after_a_crash_does_not_reach_the_next_start() {
    let seconds: [fn(); 2] = [
        || panic!("a second panic aborts"),
        || loop {
            thread::park();
        },
    ];
    for second in seconds {
        let (mut world, seen) = watched(1, move |_, seen| async move {
            misrule_tokio::per_node(|| std::sync::Arc::new((OnDrop(|| panic!("the first")), OnDrop(second))));
            seen.add(thread::panicking().to_string());
            pending::<()>().await;
        });
        world.restart(0);
        assert_eq!((world.said(), seen.take()), ("nothing", vec!["false".to_owned(); 2]));
    }
}
