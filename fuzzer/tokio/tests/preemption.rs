//! Preemption. It is a program of its own, because instrumentation holds for a whole process.
//!
//! These tests call misrule's hook by hand, since this workspace is not instrumented. The last one checks
//! that the wrapper makes those calls, and `adapters/services` tests both together.

#![cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
#![expect(clippy::disallowed_methods, reason = "services have threads")]

use misrule_interpose::kernel::points::misrule_atomic_1;
use misrule_test::{Campaign, RecoveryWhen, SnapshotUse};
use misrule_tokio::{Answer, Service};
use std::process::Command;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, LazyLock, Mutex};
use std::thread;

const LOAD: i32 = 1;
const SWAP: i32 = 3;
const ACQUIRE: i32 = 2;
const RELEASE: i32 = 3;

fn tell<T>(value: &T, operation: i32, order: i32) -> &T {
    misrule_atomic_1(std::ptr::from_ref(value).cast(), operation, order);
    value
}

#[derive(serde::Deserialize)]
enum Request {
    Work,
}

/// Each request runs `work`, on a thread or else in a task.
fn campaign(nodes: u8, work: fn()) -> Campaign {
    misrule_atomic_1(std::ptr::null(), 0, 0);
    let ask = move |node: misrule_tokio::Node, Request::Work| async move {
        if node.number() == 0 {
            tokio::task::spawn_blocking(work).await?;
        } else {
            work();
        }
        Ok(Answer::Nothing)
    };
    let service = Service::new("threads", nodes, |_| std::future::pending::<()>()).on_request(2, ask);
    Campaign::new(service.target().steps_max(40)).seed(1).executions(100)
}

#[test]
fn a_lost_update_is_found_with_one_preemption_and_its_place() {
    #[inline(never)]
    fn add(total: &AtomicU32) {
        let seen = tell(total, LOAD, 0).load(SeqCst);
        tell(total, SWAP, 0).store(seen + 1, SeqCst);
    }
    let result = campaign(1, || {
        let total = AtomicU32::new(0);
        thread::scope(|scope| _ = [(); 2].map(|()| scope.spawn(|| add(&total))));
        assert_eq!(total.into_inner(), 2);
    })
    .run();
    let failure = &result.failures()[0];
    assert_eq!(failure.schedule.matches("\ndraw 1 preempt ").count(), 1, "{}", failure.schedule);
    assert_eq!(failure.report.matches("a thread is preempted").count(), 1, "{}", failure.report);
    assert!(failure.report.contains("a preemption (n1)"), "{}", failure.report);
    let place = failure.report.split("a thread is preempted").nth(1).unwrap();
    let place: String = place.lines().take(4).flat_map(str::split_whitespace).collect();
    assert!(place.contains("preemption.rs:") || place.contains("preemption::tell"), "{}", failure.report);
}

#[test]
fn a_thread_that_spins_lets_others_and_the_clock_go_on() {
    let spins = || {
        let is_done = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| (thread::sleep(std::time::Duration::from_millis(3)), is_done.store(true, SeqCst)));
            while !tell(&is_done, LOAD, 0).load(SeqCst) {}
        });
    };
    campaign(2, spins)
        .contract("tcp,no-crash")
        .executions(4)
        .recovery(RecoveryWhen::Always)
        .run()
        .assert_ok();
}

#[test]
fn a_thread_that_yields_does_not_starve_a_preempted_one() {
    static WAS_PREEMPTED: AtomicBool = AtomicBool::new(false);
    let backs_off = || {
        let [has_begun, is_written] = [false; 2].map(AtomicBool::new);
        thread::scope(|scope| {
            scope.spawn(|| {
                has_begun.store(true, SeqCst);
                tell(&is_written, SWAP, 0).store(true, SeqCst);
            });
            scope.spawn(|| {
                while !is_written.load(SeqCst) {
                    WAS_PREEMPTED.fetch_or(has_begun.load(SeqCst), SeqCst);
                    thread::yield_now();
                }
            });
        });
    };
    campaign(2, backs_off)
        .contract("tcp,no-crash")
        .snapshots(SnapshotUse::Off)
        .executions(30)
        .run()
        .assert_ok();
    assert!(WAS_PREEMPTED.load(SeqCst));
}

#[test]
fn no_thread_is_preempted_while_it_holds_a_lock_in_a_static() {
    static IS_HELD: AtomicBool = AtomicBool::new(false);
    fn locks(order: i32) {
        let was_held = tell(&IS_HELD, SWAP, order).swap(true, SeqCst);
        (0..8).for_each(|local| _ = tell(&local, LOAD, 0));
        tell(&IS_HELD, SWAP, RELEASE).store(false, SeqCst);
        assert!(!was_held);
    }
    campaign(2, || locks(ACQUIRE)).run().assert_ok();
    // With another ordering, the swap is not taken for a lock.
    assert_eq!(campaign(2, || locks(0)).minimize(false).run().failures()[0].property, "no-panic");
}

#[test]
fn a_campaign_warns_if_only_other_code_than_that_of_the_threads_is_instrumented() {
    let warns = |work: fn()| {
        misrule_atomic_1(std::ptr::null(), 0, 0);
        let main = move |_| async move {
            thread::spawn(work).join().unwrap();
            tokio::task::spawn_blocking(|| _ = tell(&Box::new(0), LOAD, 0)).await
        };
        let result =
            Campaign::new(Service::new("threads", 1, main).target().steps_max(5)).executions(3).run();
        result.warnings().iter().any(|warning| warning.contains("not instrumented"))
    };
    assert!(warns(|| ()));
    assert!(!warns(|| _ = tell(&Box::new(0), LOAD, 0)));
}

#[test]
fn nodes_that_share_a_lock_on_the_heap_do_not_stall_each_other() {
    static SHARED: LazyLock<Arc<Mutex<u32>>> = LazyLock::new(Arc::default);
    static WAS_CONTENDED: AtomicBool = AtomicBool::new(false);
    let locks = || {
        WAS_CONTENDED.fetch_or(SHARED.try_lock().is_err(), SeqCst);
        let held = SHARED.lock().unwrap();
        (0..8).for_each(|_| _ = tell(&*held, LOAD, 0));
    };
    let campaign = campaign(2, locks).snapshots(SnapshotUse::Off);
    campaign.recovery(RecoveryWhen::Always).run().assert_ok();
    assert!(WAS_CONTENDED.load(SeqCst));
}

#[test]
#[ignore = "slow"]
fn the_wrapper_reports_each_operation_and_needs_no_misrule() {
    const LIBRARY: &str = "pub fn add(total: &std::sync::Mutex<u32>) { *total.lock().unwrap() += 1; } \
        pub const PROGRAM: &str = env!(\"CARGO_BIN_EXE_a-b\");";
    const MAIN: &str = "fn main() { let total = 1.into(); counter::add(&total); \
        print!(\"{} {}\", total.into_inner().unwrap(), cfg!(debug_assertions)); }";
    const HOOK: &str = "#[unsafe(no_mangle)] extern \"C\" \
        fn misrule_atomic_1(_: usize, operation: i32, order: i32) \
        { if operation == 3 { print!(\"swap {order}, \"); } }";
    let scratch = tempfile::tempdir().unwrap();
    let compile = |is_wrapped: bool, name: &str, source: &str, kind: &str| {
        std::fs::write(scratch.path().join("source.rs"), source).unwrap();
        let wrapper = concat!(env!("CARGO_MANIFEST_DIR"), "/preempting-rustc");
        let mut command = Command::new(if is_wrapped { wrapper } else { "env" });
        command.args(["rustc", "--edition=2024", "--emit=link", "--crate-name", name, "--crate-type", kind]);
        command.arg(scratch.path().join("source.rs")).arg("--out-dir").arg(scratch.path());
        command.arg("-L").arg(scratch.path()).args((kind == "bin").then_some("--extern=counter"));
        assert!(command.env("CARGO_BIN_EXE_a-b", "a").status().unwrap().success());
    };
    let output = || Command::new(scratch.path().join("main")).output().unwrap().stdout;
    compile(true, "counter", LIBRARY, "lib");
    compile(true, "main", MAIN, "bin");
    assert_eq!(output(), b"2 true");
    compile(false, "main", &format!("{MAIN}{HOOK}"), "bin");
    assert_eq!(String::from_utf8(output()).unwrap(), "swap 2, swap 3, 2 true");
}

/// Only the holder of the lock is instrumented, as where a crate's generic code is compiled into another.
#[test]
#[cfg(target_arch = "x86_64")]
fn a_thread_that_spins_without_instrumentation_lets_the_preempted_holder_go_on() {
    static HAS_SPUN: AtomicBool = AtomicBool::new(false);
    let spins = || {
        let is_held = AtomicBool::new(false);
        let wait = || {
            HAS_SPUN.fetch_or(is_held.load(SeqCst), SeqCst);
            while is_held.load(SeqCst) {
                std::hint::spin_loop();
            }
        };
        thread::scope(|scope| {
            scope.spawn(|| {
                is_held.store(true, SeqCst);
                tell(&is_held, SWAP, RELEASE).store(false, SeqCst);
            });
            scope.spawn(wait);
        });
    };
    campaign(2, spins).snapshots(SnapshotUse::Off).executions(60).run().assert_ok();
    assert!(HAS_SPUN.load(SeqCst));
}
