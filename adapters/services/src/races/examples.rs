//! Ten races that the tests of Shuttle and loom describe, and that need no weak memory. The parent module
//! supplies `sync` and `thread`: those of `std`, or Shuttle's.

#![allow(clippy::disallowed_methods, reason = "the races are between threads, which misrule schedules")]

use super::sync::atomic::Ordering::SeqCst;
use super::sync::atomic::{AtomicBool, AtomicU32};
use super::sync::{Condvar, Mutex, RwLock, mpsc};
use super::thread;

/// Each race, by the name of the test that describes it. Those that begin with `loom` are loom's.
pub const ALL: [(&str, fn()); 10] = [
    ("concurrent-increment-buggy", increment_in_two_sections),
    ("loom-checks-fail", increment_by_load_and_store),
    ("loom-non-commutative-senders", order_of_senders),
    ("loom-two-mutexes-deadlock", mutexes_in_two_orders),
    ("rwlock-deadlock", readers_and_writers_in_two_orders),
    ("figure1b", value_gone_after_check),
    ("last-sender-drop-after-store", flag_before_disconnect),
    ("producer-consumer-broken1", wait_without_loop),
    ("producer-consumer-broken2", || one_condition_for_both_sides(1)),
    ("bounded-buffer-minimal", || one_condition_for_both_sides(5)),
];

fn together(bodies: &[&(dyn Fn() + Sync)]) {
    thread::scope(|scope| bodies.iter().for_each(|body| _ = scope.spawn(body)));
}

fn increment_in_two_sections() {
    let total = Mutex::new(0);
    let add = || {
        let seen = *total.lock().unwrap();
        *total.lock().unwrap() = seen + 1;
    };
    together(&[&add, &add]);
    assert_eq!(*total.lock().unwrap(), 2);
}

fn increment_by_load_and_store() {
    let total = AtomicU32::new(0);
    let add = || total.store(total.load(SeqCst) + 1, SeqCst);
    together(&[&add, &add]);
    assert_eq!(total.load(SeqCst), 2);
}

fn order_of_senders() {
    let (sender, receiver) = mpsc::channel();
    for number in [1, 2] {
        let sender = sender.clone();
        thread::spawn(move || _ = sender.send(number));
    }
    assert_eq!(receiver.recv(), Ok(1));
}

fn mutexes_in_two_orders() {
    let locks = [(); 2].map(Mutex::new);
    let take = |first: usize| drop((locks[first].lock(), locks[1 - first].lock()));
    together(&[&|| take(0), &|| take(1)]);
}

fn readers_and_writers_in_two_orders() {
    let locks = [(); 2].map(RwLock::new);
    together(&[&|| drop((locks[0].read(), locks[1].read())), &|| drop((locks[1].write(), locks[0].write()))]);
}

fn value_gone_after_check() {
    let slot = Mutex::new(Some(1));
    let read = || {
        let is_there = slot.lock().unwrap().is_some();
        assert!(!is_there || slot.lock().unwrap().is_some());
    };
    together(&[&|| *slot.lock().unwrap() = None, &read]);
}

fn flag_before_disconnect() {
    let is_done = &AtomicBool::new(false);
    let (sender, receiver) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            assert!(!is_done.load(SeqCst) || receiver.try_recv() != Err(mpsc::TryRecvError::Empty))
        });
        is_done.store(true, SeqCst);
        drop(sender);
    });
}

/// A buffer for one item. Both sides wait on one condition, and wake one thread.
#[derive(Default)]
struct Buffer {
    is_full: Mutex<bool>,
    changed: Condvar,
}

impl Buffer {
    fn set(&self, wanted: bool, waits_max: usize) {
        let mut is_full = self.is_full.lock().unwrap();
        for _ in 0..waits_max {
            if *is_full != wanted {
                break;
            }
            is_full = self.changed.wait(is_full).unwrap();
        }
        assert_ne!(std::mem::replace(&mut *is_full, wanted), wanted);
        self.changed.notify_one();
    }

    fn pass(&self, each: usize, waits_max: usize) {
        let take = || (0..each).for_each(|_| self.set(false, waits_max));
        together(&[&|| (0..2 * each).for_each(|_| self.set(true, waits_max)), &take, &take]);
    }
}

fn wait_without_loop() {
    Buffer::default().pass(1, 1);
}

fn one_condition_for_both_sides(items_for_each: usize) {
    Buffer::default().pass(items_for_each, usize::MAX);
}
