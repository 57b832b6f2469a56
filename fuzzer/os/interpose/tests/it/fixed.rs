//! What nodes get is fixed and written down; everybody else gets what the system gives.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "what is random by itself is what these tests are about"
)]

use misrule_interpose::{Kind, execution, has_answered, inside, outside, record, recorded, seed, set_time};
use std::collections::HashSet;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

fn order() -> Vec<u32> {
    (0..20).collect::<HashSet<u32>>().into_iter().collect()
}

#[test]
fn a_hash_set_has_one_order_in_each_execution() {
    let executed = |number| {
        execution(|| {
            seed(number);
            inside(0, || [order(), order()])
        })
    };
    let first = executed(1);
    assert_ne!(first[0], first[1]);
    assert_eq!([executed(1), executed(1)], [first.clone(), first.clone()]);
    assert_ne!(executed(2), first, "another seed");
    let elsewhere = || thread::spawn(order).join().unwrap();
    assert_ne!(elsewhere(), elsewhere(), "no execution");
}

#[test]
fn an_execution_is_on_its_own_thread_only_where_it_must_be() {
    let this = thread::current().id();
    let thread_of = |asks: bool| {
        execution(|| {
            seed(1);
            inside(0, || asks.then(order));
            assert_eq!(has_answered(), asks);
            thread::current().id()
        })
    };
    assert_eq!([thread_of(false), thread_of(false), thread_of(true)], [this; 3]);
    let (next, last) = (thread_of(false), thread_of(false));
    assert!(next != this && last != this && next != last, "this thread has a hash map's keys now");
    let panic = thread::spawn(|| execution(|| execution(|| panic!("inside")))).join().unwrap_err();
    assert_eq!(panic.downcast_ref(), Some(&"inside"));
}

#[test]
fn clocks_show_what_the_node_was_told() {
    let clocks = || (Instant::now(), SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs());
    let (first, later) = inside(3, || {
        let first = clocks();
        set_time(Duration::from_secs(100));
        thread::sleep(Duration::from_hours(1));
        (first, clocks())
    });
    assert_eq!((first.1, later.1), (1_767_225_600, 1_767_229_300));
    assert_eq!(later.0.duration_since(first.0).as_secs(), 3_700);
}

#[test]
fn clocks_of_an_execution_begin_at_its_start() {
    let date = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let second = thread::spawn(move || {
        seed(1);
        set_time(Duration::from_secs(100));
        seed(1);
        inside(0, date)
    });
    assert_eq!(second.join().unwrap(), 1_767_225_600);
}

#[test]
fn waits_with_a_timeout_move_the_clocks() {
    let waited = inside(0, || {
        let start = Instant::now();
        thread::park_timeout(Duration::from_hours(1));
        let (_sender, receiver) = mpsc::channel::<()>();
        assert_eq!(receiver.recv_timeout(Duration::from_hours(1)), Err(mpsc::RecvTimeoutError::Timeout));
        // SAFETY: no files are passed.
        assert_eq!(unsafe { libc::poll(std::ptr::null_mut(), 0, 10) }, 0);
        start.elapsed().as_millis()
    });
    assert_eq!(waited, 7_200_010);
}

#[test]
fn nodes_start_no_threads() {
    let refused = inside(0, || thread::Builder::new().spawn(|| ())).map(drop).unwrap_err();
    assert_eq!(refused.kind(), std::io::ErrorKind::PermissionDenied);
    let adapter = || outside(|| thread::spawn(|| 7)).join().unwrap();
    assert_eq!(inside(0, adapter), 7, "an adapter may");
}

fn asks() -> bool {
    std::env::var("MISRULE_TEST").is_ok() // the line that is named
}

#[test]
fn what_is_asked_for_is_written_down_with_its_place() {
    record();
    assert!(!asks(), "nobody's but a node's");
    for _ in 0..3 {
        assert!(!inside(0, asks));
    }
    let asked = recorded();
    let line = 1 + include_str!("fixed.rs")
        .lines()
        .position(|line| line.contains("the line that is named"))
        .unwrap();
    let named = asked.iter().find(|asked| asked.kind == Kind::Environment).unwrap();
    let place = format!("interpose/tests/it/fixed.rs:{line}");
    assert_eq!(
        (named.call.as_str(), named.place.as_str(), named.count),
        ("env::var", place.as_str(), 3),
        "{asked:#?}"
    );
    assert!(!named.kind.is_fixed());
}

#[test]
fn a_recording_follows_its_executions_and_ignores_other_threads() {
    order();
    record();
    thread::spawn(|| inside(0, std::process::id)).join().unwrap();
    let ran_on = execution(|| (inside(0, asks), thread::current().id()).1);
    assert_ne!(ran_on, thread::current().id());
    let kinds: Vec<Kind> = recorded().iter().map(|asked| asked.kind).collect();
    assert_eq!(kinds, [Kind::Environment]);
}

#[test]
fn ahash_is_fixed_although_other_code_used_it_first() {
    let hash = || ahash::RandomState::new().hash_one(7);
    let before = [hash(), hash()];
    let executed = || execution(|| (seed(1), inside(0, hash)).1);
    assert_eq!(executed(), executed());
    assert_ne!(before[0], before[1]);
    let elsewhere = || thread::spawn(hash).join().unwrap();
    assert_ne!(elsewhere(), elsewhere(), "no execution");
}

#[test]
fn other_threads_see_the_real_system_while_a_node_runs() {
    let ((entered, has_entered), (leave, may_leave)) = (mpsc::channel(), mpsc::channel::<()>());
    let node = thread::spawn(move || {
        execution(move || {
            inside(0, || {
                entered.send(std::process::id()).unwrap();
                may_leave.recv().unwrap_err();
            });
        });
    });
    assert_eq!(has_entered.recv(), Ok(1_000));
    assert_eq!(std::process::id().to_string(), std::fs::read_link("/proc/self").unwrap().to_str().unwrap());
    let elsewhere = || thread::spawn(order).join().unwrap();
    assert_ne!(elsewhere(), elsewhere());
    drop(leave);
    node.join().unwrap();
}
