//! Gives the threads of a node IDs that repeat with the schedule.
//!
//! Rust numbers threads with a counter of the whole process, and `fastrand` hashes that number. No API sets
//! it, so this module overwrites it in a thread's handle, before the thread starts. It assumes no layout: it
//! finds the handle and the ID in a trial thread, and tests the result. If that fails, IDs stay as they are.
//!
//! Two executions of one schedule have the same IDs, so IDs are unique only within an execution. The lock
//! of standard output takes such threads for one owner, which matters if one process runs a schedule twice at
//! once.

use crate::memory::{Memory, WORD};
use crate::outside;
use std::cell::Cell;
use std::ffi::c_void;
use std::ptr;
use std::sync::OnceLock;
use std::thread::{self, Builder, ThreadId};

/// How many words of the argument of `pthread_create`, and of a handle, are searched.
const REACH: usize = 8;

/// Rust's counter never gets this far.
const FIRST: u64 = 1 << 62;

/// The offset of the handle in the argument of `pthread_create`, and that of the ID in the handle.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Layout {
    handle: usize,
    id: usize,
}

/// What happens to the next thread that this one starts outside of nodes.
#[derive(Clone, Copy)]
enum Trial {
    None,
    Read,
    HasRead([usize; REACH]),
    Write(Layout),
}

thread_local! {
    static TRIAL: Cell<Trial> = const { Cell::new(Trial::None) };
}

/// Lets a trial see the argument of a thread that is about to start outside of nodes.
///
/// # Safety
/// The argument must be that of `pthread_create`.
pub(crate) unsafe fn observe(argument: *mut c_void) {
    match TRIAL.get() {
        Trial::Read => {
            let words = Memory::open().map(|memory| memory.words(argument.addr(), REACH));
            TRIAL.set(words.and_then(|words| words.try_into().ok()).map_or(Trial::None, Trial::HasRead));
        }
        // SAFETY: the trial thread is one of Rust's, and has not started.
        Trial::Write(layout) => unsafe { layout.write(argument, FIRST) },
        Trial::None | Trial::HasRead(_) => {}
    }
}

/// Gives a thread an ID that depends only on `entropy`.
///
/// # Safety
/// The argument must be that with which Rust's standard library calls `pthread_create`, before that call.
pub(crate) unsafe fn assign(argument: *mut c_void, entropy: u64) {
    if let Some(layout) = found() {
        // SAFETY: as the caller says.
        unsafe { layout.write(argument, FIRST | (1 + entropy % (FIRST - 1))) };
    }
}

/// Whether threads can get such IDs. The first call starts a few trial threads.
pub fn can_repeat_thread_ids() -> bool {
    found().is_some()
}

fn found() -> Option<Layout> {
    static FOUND: OnceLock<Option<Layout>> = OnceLock::new();
    let find = || {
        let layout = guess().filter(|layout| guess() == Some(*layout))?;
        TRIAL.set(Trial::Write(layout));
        let spawned = Builder::new().spawn(|| thread::current().id());
        TRIAL.set(Trial::None);
        (number(spawned.ok()?.join().ok()?) == Some(FIRST)).then_some(layout)
    };
    outside(|| *FOUND.get_or_init(find))
}

fn number(id: ThreadId) -> Option<u64> {
    format!("{id:?}").trim_matches(|sign: char| !sign.is_ascii_digit()).parse().ok()
}

fn guess() -> Option<Layout> {
    // The counts of a handle's references are small, and must not be taken for the ID.
    let skipped = std::iter::repeat_with(|| Builder::new().spawn(|| ()).ok()?.join().ok());
    skipped.take(4).collect::<Option<()>>()?;
    TRIAL.set(Trial::Read);
    let spawned = Builder::new().spawn(|| ());
    let Trial::HasRead(argument) = TRIAL.replace(Trial::None) else { return None };
    let spawned = spawned.ok()?;
    let thread = spawned.thread().clone();
    spawned.join().ok()?;
    let memory = Memory::open()?;
    let [pointer] = memory.of(&thread)[..] else { return None };
    let id = number(thread.id())?;
    Some(Layout {
        handle: WORD * argument.iter().position(|word| *word == pointer)?,
        id: WORD * memory.words(pointer, REACH).iter().position(|word| *word as u64 == id)?,
    })
}

impl Layout {
    /// # Safety
    /// As for [`assign`].
    unsafe fn write(self, argument: *mut c_void, id: u64) {
        // SAFETY: each such argument holds a handle there, which holds its ID there. The new thread does not
        // exist yet, and this one is in `spawn`, which has not returned the handle. An ID may be anything
        // but 0.
        unsafe {
            let handle = argument.byte_add(self.handle).cast::<usize>().read();
            ptr::with_exposed_provenance_mut::<u64>(handle + self.id).write_volatile(id);
        }
    }
}
