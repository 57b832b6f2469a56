//! The order of tasks, and threads.

use super::error;
use crate::world::{CLOCK, Seen, start, watched};
use misrule_tokio::{Ending, Node};
use std::collections::BTreeSet;
use std::future::pending;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};
use tokio::task::spawn_blocking;

/// What a service sees with each of a hundred seeds, the same twice.
fn outcomes<M: Future<Output: Ending> + 'static>(main: fn(Node, Seen) -> M) -> BTreeSet<String> {
    let run = move |seed| {
        let (mut world, seen) = watched(1, main);
        seen.take();
        world.reset(seed);
        world.settle();
        seen.take().concat()
    };
    // As in a campaign, each execution has a new thread.
    let outcome = |seed| std::thread::spawn(move || run(seed)).join().unwrap();
    let first: Vec<_> = (0..100).map(outcome).collect();
    assert_eq!(first, (0..100).map(outcome).collect::<Vec<_>>());
    first.into_iter().collect()
}

#[test]
fn tokios_own_tasks_run_in_any_order() {
    let seen = outcomes(|_, seen| async move {
        for name in ["a", "b", "c"] {
            let seen = seen.clone();
            tokio::spawn(async move { seen.add(name) });
        }
        pending::<()>().await;
    });
    assert_eq!(seen, ["abc", "acb", "bac", "bca", "cab", "cba"].map(String::from).into());
}

#[test]
fn blocking_closures_run_in_any_order() {
    let seen = outcomes(|_, seen| async move {
        for name in ["a", "b"] {
            let seen = seen.clone();
            spawn_blocking(move || seen.add(name));
        }
        pending::<()>().await;
    });
    assert_eq!(seen, ["ab", "ba"].map(String::from).into());
}

#[test]
fn tokios_own_select_follows_the_seed() {
    let seen = outcomes(|_, seen| async move {
        for _ in 0..2 {
            tokio::select! {
                () = async {} => seen.add("a"),
                () = async {} => seen.add("b"),
            }
        }
    });
    assert_eq!(seen, ["aa", "ab", "ba", "bb"].map(String::from).into());
}

#[test]
fn the_select_of_futures_follows_the_seed() {
    let seen = outcomes(|_, seen| async move {
        let pick = || async {
            futures_util::select! {
                () = futures_util::future::ready(()) => "a",
                () = futures_util::future::ready(()) => "b",
            }
        };
        seen.add(pick().await);
        seen.add(spawn_blocking(move || tokio::runtime::Handle::current().block_on(pick())).await.unwrap());
    });
    assert_eq!(seen, ["aa", "ab", "ba", "bb"].map(String::from).into());
}

#[test]
fn two_closures_may_race_between_a_read_and_a_write() {
    let seen = outcomes(|_, seen| async move {
        std::fs::write("count", "0")?;
        let add = || {
            let count: u8 = std::fs::read_to_string("count")?.parse().unwrap_or(0);
            std::fs::write("count", (count + 1).to_string())
        };
        for added in [spawn_blocking(add), spawn_blocking(add)] {
            added.await??;
        }
        seen.add(std::fs::read_to_string("count")?);
        std::io::Result::Ok(())
    });
    assert_eq!(seen, ["1", "2"].map(String::from).into());
}

#[test]
fn a_thread_sleeps_on_the_clock_of_its_node() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        let (began, other) = (Instant::now(), seen.clone());
        let slow = spawn_blocking(move || {
            std::thread::sleep(Duration::from_millis(300));
            other.add(format!("thread {}", began.elapsed().as_millis()));
        });
        tokio::time::sleep(Duration::from_millis(100)).await;
        seen.add(format!("task {}", began.elapsed().as_millis()));
        slow.await.unwrap();
    });
    assert_eq!(seen.take(), [""; 0]);
    world.step(CLOCK);
    world.step(CLOCK);
    assert_eq!(seen.take(), ["task 100", "thread 300"]);
}

#[test]
fn threads_and_tasks_talk_over_channels() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        let (ask, asked) = mpsc::channel::<tokio::sync::oneshot::Sender<u8>>();
        let worker =
            std::thread::spawn(move || asked.into_iter().filter_map(|answer| answer.send(7).ok()).count());
        let (answer, answered) = tokio::sync::oneshot::channel();
        ask.send(answer).unwrap();
        seen.add(answered.await.unwrap().to_string());
        drop(ask);
        seen.add(worker.join().unwrap().to_string());
    });
    world.settle();
    assert_eq!(seen.take(), ["7", "1"]);
}

#[test]
fn a_panic_on_a_thread_fails() {
    let world = start(1, |_| async {
        spawn_blocking(|| panic!("broken"));
        pending::<()>().await;
    });
    assert_eq!(world.said(), "broken");
}

#[test]
fn a_crash_ends_all_threads() {
    let alive = Arc::new(());
    let held = Arc::downgrade(&alive);
    let mut world = start(1, move |_| {
        let [first, second, third] = [(); 3].map(|()| held.upgrade());
        async move {
            let (_keeps, waits) = mpsc::channel::<()>();
            spawn_blocking(move || (waits.recv(), first));
            std::thread::spawn(move || {
                (std::net::TcpListener::bind("0.0.0.0:7").unwrap().accept().is_ok(), second)
            });
            std::thread::spawn(move || {
                while third.is_some() {
                    std::thread::sleep(Duration::from_secs(1));
                }
            });
            pending::<()>().await;
        }
    });
    for _ in 0..3 {
        world.restart(0);
        world.step(CLOCK);
        assert_eq!((Arc::strong_count(&alive), world.said()), (4, "nothing"));
    }
    drop(world);
    assert_eq!(Arc::strong_count(&alive), 1);
}

#[test]
fn a_thread_in_a_static_is_an_error() {
    static JOBS: std::sync::LazyLock<mpsc::Sender<()>> = std::sync::LazyLock::new(|| {
        let (jobs, taken) = mpsc::channel();
        std::thread::spawn(move || taken.into_iter().count());
        jobs
    });
    let mut world = start(1, |_| async {
        JOBS.send(()).unwrap();
        pending::<()>().await;
    });
    world.restart(0);
    assert!(error(&world).contains("threads that outlive their node"), "{}", error(&world));
}

#[test]
fn blocking_the_runtime_on_the_network_is_an_error_and_no_hang() {
    let world = start(2, |_| async {
        let (answer, answered) = mpsc::channel();
        std::thread::spawn(move || answer.send(std::net::TcpStream::connect("n2:7").is_ok()));
        answered.recv().map(drop)
    });
    assert!(error(&world).ends_with("that waits for the network"), "{}", error(&world));
}

#[test]
fn the_main_thread_may_wait_beside_threads_that_never_end() {
    let world = start(1, |_| async {
        let (began, ticks) = (Instant::now(), Arc::new(AtomicU32::new(0)));
        let counted = Arc::clone(&ticks);
        std::thread::spawn(|| std::net::TcpListener::bind("0.0.0.0:7").unwrap().accept().is_ok());
        std::thread::spawn(move || {
            while counted.fetch_add(1, Relaxed) < u32::MAX {
                std::thread::sleep(Duration::from_millis(10));
            }
        });
        while ticks.load(Relaxed) < 3 {
            std::thread::sleep(Duration::from_millis(1));
        }
        while ticks.load(Relaxed) < 6 {
            std::thread::yield_now();
        }
        let (_keeps, waits) = mpsc::channel::<()>();
        assert!(waits.recv_timeout(Duration::from_millis(95)).is_err());
        panic!("{} ticks in {} ms", ticks.load(Relaxed), began.elapsed().as_millis());
    });
    assert_eq!(world.said(), "15 ticks in 145 ms");
}

#[test]
fn a_crash_survives_destructors_that_join_threads_and_moves_no_clock() {
    struct Worker(Arc<AtomicU32>, Option<std::thread::JoinHandle<()>>);
    impl Drop for Worker {
        fn drop(&mut self) {
            self.0.store(1, Relaxed);
            self.1.take().unwrap().join().unwrap();
        }
    }
    let worker = || {
        let stop = Arc::new(AtomicU32::new(0));
        let stops = Arc::clone(&stop);
        let work = move || {
            while stops.load(Relaxed) == 0 {
                std::thread::sleep(Duration::from_mins(1));
            }
        };
        Worker(stop, Some(std::thread::spawn(work)))
    };
    let (mut world, seen) = watched(1, move |_, seen| async move {
        seen.add(std::time::UNIX_EPOCH.elapsed().unwrap().as_secs().to_string());
        // The sender is dropped only after the thread is joined.
        let (sender, waits) = mpsc::channel::<()>();
        let stuck = Worker(Arc::default(), Some(std::thread::spawn(move || _ = waits.recv())));
        misrule_tokio::per_node(|| Arc::new((stuck, sender)));
        let _workers = [worker(), worker()];
        pending::<()>().await;
    });
    world.restart(0);
    let times = seen.take();
    assert_eq!((&times[0], world.said()), (&times[1], "nothing"));
}

#[test]
fn long_work_goes_on_in_later_steps_while_the_clock_stands_still() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        let began = tokio::time::Instant::now();
        for _ in 0..7_000 {
            std::fs::write("log", "").unwrap();
            tokio::task::yield_now().await;
        }
        seen.add(format!("{:?}", began.elapsed()));
    });
    assert_eq!(seen.take(), [""; 0]);
    world.settle();
    assert_eq!(seen.take(), ["0ns"]);
}
