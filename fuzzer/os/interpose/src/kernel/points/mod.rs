//! The points at which a node's thread can be preempted: its atomic operations.
//!
//! Threads without a data race interact only through those, since every lock and channel is built on them.
//! `fuzzer/tokio/preempting-rustc` makes a crate report each one. This module counts them, and calls the
//! [`Kernel`](super::Kernel) at the point that it has asked for, or if a thread runs too long.
//!
//! A schedule names a point by its number in the step, so the count must not depend on earlier executions.
//! Operations that often do are no points; see `Operation::is_point`.

#[cfg_attr(not(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64")), path = "no_spins.rs")]
pub(super) mod spins;

use crate::record::caller;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A thread's time slice: this many points, or this many other operations in a row.
const SLICE: u32 = 2_000;

/// C's numbers for the orderings with which a lock is taken and released.
const ACQUIRE: c_int = 2;
const RELEASE: c_int = 3;

static IS_INSTRUMENTED: AtomicBool = AtomicBool::new(false);

/// An atomic operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// `load`.
    Load,
    /// `store`.
    Store,
    /// `swap` and `compare_exchange`.
    Swap,
    /// `fetch_add`.
    Add,
    /// `fetch_sub`.
    Sub,
    /// `fetch_or` and the like.
    Bits,
}

impl Operation {
    /// A `static` is often initialized by its first user, or is a counter of an allocator, so only its locks
    /// count. A subtraction mostly drops an `Arc`, which a collector such as crossbeam's may have put off
    /// from an earlier execution. It counts if the thread has just looked at the same value.
    fn is_point(self, is_static: bool, follows_load: bool) -> bool {
        match self {
            Self::Swap => true,
            Self::Sub => !is_static && follows_load,
            Self::Load | Self::Store | Self::Add | Self::Bits => !is_static,
        }
    }
}

/// The points of a step. The thread that has the turn holds this.
#[derive(Clone, Copy, Default)]
pub(crate) struct Count {
    passed: u32,
    /// The number of the point at which to call the kernel; 0 for none.
    wanted: u32,
}

/// What each thread counts for itself.
struct Own {
    step: Cell<Count>,
    /// The points of its slice so far, and the other operations since the last point.
    points: Cell<u32>,
    others: Cell<u32>,
    /// The address of its last operation, if that was a load.
    loaded: Cell<usize>,
    /// How many locks in statics it seems to hold. A failed attempt counts too, so each slice starts at 0.
    static_locks: Cell<u32>,
    /// How many [`Unpreempted`] it holds.
    guards: Cell<u32>,
}

thread_local! {
    static OWN: Own = const {
        Own {
            step: Cell::new(Count { passed: 0, wanted: 0 }),
            points: Cell::new(0),
            others: Cell::new(0),
            loaded: Cell::new(0),
            static_locks: Cell::new(0),
            guards: Cell::new(0),
        }
    };
}

/// While it lives, this thread's operations are no points. misrule's generic code is compiled into
/// instrumented crates, and must not be preempted while it holds a lock.
pub struct Unpreempted(PhantomData<*const ()>);

impl Unpreempted {
    /// Begins such a section.
    #[inline]
    pub fn begin() -> Self {
        OWN.with(|own| own.guards.set(own.guards.get() + 1));
        Self(PhantomData)
    }
}

impl Drop for Unpreempted {
    #[inline]
    fn drop(&mut self) {
        OWN.with(|own| own.guards.set(own.guards.get().saturating_sub(1)));
    }
}

/// Whether some crate of this program reports its atomic operations.
pub fn is_instrumented() -> bool {
    // The reference from C is weak, and alone would not make the linker keep the function.
    std::hint::black_box(misrule_atomic_1 as extern "C" fn(_, _, _));
    crate::IS_ACTIVE && IS_INSTRUMENTED.load(Relaxed)
}

/// Begins a step on the main thread. Code that was abandoned in an earlier one may have left guards.
pub fn begin_step() {
    OWN.with(|own| {
        own.step.take();
        own.loaded.set(0);
        own.guards.set(0);
    });
    begin_slice();
}

/// Asks for a call of [`Kernel::preempt`](super::Kernel::preempt) at the step's point with this number. The
/// first has the number 1.
pub fn stop_at(point: Option<u32>) {
    OWN.with(|own| own.step.set(Count { wanted: point.unwrap_or(0), ..own.step.get() }));
}

/// How many points the step has passed.
pub fn passed() -> u32 {
    OWN.with(|own| own.step.get().passed)
}

/// Whether this thread holds an [`Unpreempted`].
#[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
pub(super) fn is_unpreempted() -> bool {
    OWN.with(|own| own.guards.get() > 0)
}

/// The place in the code of the point at which the kernel has been called.
pub fn place() -> String {
    caller("misrule_atomic_1")
}

fn begin_slice() {
    spins::begin_turn();
    OWN.with(|own| {
        own.points.set(0);
        own.others.set(0);
        own.static_locks.set(0);
    });
}

/// Exchanges the step's count at a thread switch.
pub(crate) fn swap(count: Count) -> Count {
    begin_slice();
    OWN.with(|own| own.step.replace(count))
}

/// Whether an address is that of a `static`.
pub fn is_static(address: usize) -> bool {
    program().contains(&address)
}

/// The addresses of the program's code and statics.
pub(crate) fn program() -> Range<usize> {
    #[cfg(target_os = "linux")]
    {
        unsafe extern "C" {
            static __executable_start: u8;
            static _end: u8;
        }
        (&raw const __executable_start).expose_provenance()..(&raw const _end).addr()
    }
    #[cfg(not(target_os = "linux"))]
    Range::default()
}

/// Instrumented code calls this before each atomic operation, and with the operation 0 before `main`.
/// Projects keep a copy of the wrapper, so the name and the numbers must stay.
#[unsafe(no_mangle)]
#[inline(never)]
pub extern "C" fn misrule_atomic_1(address: *const c_void, operation: c_int, order: c_int) {
    use Operation::{Add, Bits, Load, Store, Sub, Swap};
    let operation = match operation {
        0 => return IS_INSTRUMENTED.store(true, Relaxed),
        1 => Load,
        2 => Store,
        3 => Swap,
        4 => Add,
        5 => Sub,
        _ => Bits,
    };
    if super::is_present() {
        OWN.with(|own| own.count(address.addr(), operation, order));
    }
    // After a tail call, `place` would not find this frame.
    std::hint::black_box(());
}

impl Own {
    #[inline]
    fn count(&self, address: usize, operation: Operation, order: c_int) {
        if self.guards.get() > 0 {
            return;
        }
        let is_static = is_static(address);
        let loaded = self.loaded.replace(if operation == Operation::Load { address } else { 0 });
        if operation.is_point(is_static, loaded == address) {
            let before = self.step.get();
            let step = Count { passed: before.passed.saturating_add(1), ..before };
            self.step.set(step);
            self.points.set(self.points.get() + 1);
            self.others.set(0);
            if step.passed == step.wanted {
                // Another node may wait for such a lock, and so may a thread outside the simulation.
                let may_switch = self.static_locks.get() == 0;
                super::current(|kernel| kernel.preempt(may_switch));
            }
        } else {
            self.others.set(self.others.get() + 1);
        }
        if self.points.get().max(self.others.get()) >= SLICE {
            begin_slice();
            super::current(|kernel| kernel.end_slice());
        }
        if is_static {
            let change =
                i32::from(operation == Operation::Swap && order == ACQUIRE) - i32::from(order == RELEASE);
            self.static_locks.set(self.static_locks.get().saturating_add_signed(change));
        }
    }
}
