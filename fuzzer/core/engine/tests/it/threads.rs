//! Executions on threads of their own: values of the target never outlive the thread-locals that they point
//! into, and worlds in parallel threads do not affect each other.

#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    not(target_feature = "crt-static"),
    not(misrule_portable)
))]
#![expect(clippy::disallowed_types, reason = "a hash map makes executions take new threads")]

use crate::toy::{Toy, names};
use misrule_engine::{Replay, replay};
use misrule_world::{Checker, Choice, Report, Run, Schedule, Seen, Watch, target};
use std::collections::HashSet;
use std::rc::{Rc, Weak};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Barrier};

thread_local! {
    static LOCAL: Rc<()> = Rc::new(());
}

#[derive(Debug, Default)]
struct Counts {
    dropped: AtomicU32,
    dangling: AtomicU32,
}

/// Stands for a raw pointer into a thread-local, and counts where that would dangle.
#[derive(Clone)]
struct Pointer(Weak<()>, Arc<Counts>);

impl Pointer {
    fn new(counts: &Arc<Counts>) -> Self {
        Self(LOCAL.with(Rc::downgrade), Arc::clone(counts))
    }

    /// A pointer into the running thread, with the same counts.
    fn another(&self) -> Self {
        Self::new(&self.1)
    }
}

impl Drop for Pointer {
    fn drop(&mut self) {
        self.1.dropped.fetch_add(1, Ordering::Relaxed);
        self.1.dangling.fetch_add(u32::from(self.0.strong_count() == 0), Ordering::Relaxed);
    }
}

/// Traces show it, so it must not show the counts.
impl std::fmt::Debug for Pointer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pointer")
    }
}

#[derive(Clone, Debug, Default)]
struct Node {
    order: Vec<u32>,
    pointer: Option<Pointer>,
    ticks: u32,
}

type Points = Toy<Node, Pointer>;

fn order() -> Vec<u32> {
    (0..20).collect::<HashSet<u32>>().into_iter().collect()
}

/// Puts pointers into itself, nodes, messages and views. Its second tick panics.
fn points(counts: Arc<Counts>, is_random: bool) -> Points {
    let own = Pointer::new(&counts);
    let points = Points::new(names(2, &["Pointer"], &["tick"], &[]), move |node, _, cx| {
        node.ticks += 1;
        assert!(node.ticks < 2, "{:?}", node.order);
        cx.send(1, Pointer::new(&counts));
        cx.set_timer(0);
    });
    points.booting(move |cx| {
        cx.set_timer(0);
        let order = if is_random { order() } else { Vec::new() };
        Ok(Node { order, pointer: Some(own.another()), ticks: 0 })
    })
}

/// Keeps a pointer until the next execution.
struct Keeps(Option<Pointer>);

impl Checker<Points> for Keeps {
    fn reset(&mut self, seen: &Seen<'_, Points>, _: &mut Report) {
        self.0.clone_from(&seen.views[0].0.pointer);
    }

    fn after(&mut self, _: &Seen<'_, Points>, _: &mut Report) {}
}

fn open(counts: &Arc<Counts>, is_random: bool) -> Box<dyn Run> {
    let counts = Arc::clone(counts);
    let target = target("points", move |_| Ok((points(Arc::clone(&counts), is_random), Keeps(None))));
    target.open(&target.setup(&[], "", &[]).expect("a setup")).expect("a world")
}

fn replayed(run: &mut dyn Run, seed: u64, ticks: usize) -> Replay {
    let schedule = Schedule { choices: vec![Choice::Timer { node: 0, timer: 0 }; ticks], tail: None };
    replay(run, seed, &schedule, Watch::default(), false, &mut |_, _| {})
}

#[test]
fn no_value_outlives_the_thread_locals_that_it_points_into() {
    // From here on, this thread lends its worlds to new ones.
    order();
    for is_random in [false, true] {
        let counts = Arc::default();
        let mut run = open(&counts, is_random);
        for seed in 0..5 {
            assert_eq!(replayed(&mut *run, seed, 1).violation, None);
        }
        drop(run);
        assert_eq!(Arc::strong_count(&counts), 1, "every pointer is dropped");
        assert!(counts.dropped.load(Ordering::Relaxed) > 25);
        assert_eq!(counts.dangling.load(Ordering::Relaxed), 0, "random: {is_random}");
    }
}

#[test]
fn threads_end_once_nothing_points_into_them() {
    order();
    let mut run = open(&Arc::default(), true);
    let locals: Vec<Arc<()>> = (0..10).map(|_| Arc::default()).collect();
    for local in &locals {
        misrule_engine::apart(&mut *run, |run| {
            thread_local! {
                static HELD: std::cell::Cell<Option<Arc<()>>> = const { std::cell::Cell::new(None) };
            }
            HELD.set(Some(Arc::clone(local)));
            run.reset(1, Watch::default(), &mut Report::default());
        });
    }
    let alive = || locals.iter().filter(|local| Arc::strong_count(local) > 1).count();
    assert_eq!(alive(), 2);
    drop(run);
    assert_eq!(alive(), 0);
}

#[test]
fn worlds_in_parallel_threads_give_what_they_give_alone() {
    let campaign = |seed: u64| {
        let mut run = open(&Arc::default(), true);
        (0..20).map(|at| replayed(&mut *run, seed * 100 + at, 2)).collect::<Vec<_>>()
    };
    let alone: Vec<_> = (0..4).map(campaign).collect();
    assert_ne!(alone[0][0].violation, alone[1][0].violation, "each panics with its own hash order");
    let start = Barrier::new(4);
    let together: Vec<_> = std::thread::scope(|threads| {
        let start = &start;
        let running: Vec<_> =
            (0..4).map(|seed| threads.spawn(move || (start.wait(), campaign(seed)).1)).collect();
        running.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    assert_eq!(together, alone);
}
