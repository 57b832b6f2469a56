//! Snapshots of any code: a copy of this process, the *snapshot process*, runs it, and can return to earlier
//! images of its memory.
//!
//! [`Process::start`] forks. The child keeps one thread, and answers requests. Each request runs in an
//! [`Image`], and may leave a new one. An image has all that the handler can have written:
//!
//! - the blocks that it got from `malloc`, which come from a heap of their own;
//! - the older pages that it wrote to, such as statics and the counts of an `Arc`;
//! - its thread-locals;
//! - the stacks of nodes' threads, which are fibers there.
//!
//! # Why this is sound
//! The parent only copies the top of a new thread's stack, forks, and exchanges bytes with the child. Its
//! allocator stays as it was, and the child reaches none of its memory but shared mappings. So tests on other
//! threads notice nothing. All else that is `unsafe` runs in the child. An image is put back between two
//! requests, when no frame of the handler is alive but those of suspended fibers. It is a state that the
//! handler was once in, whole and at the same addresses.
//!
//! An image lacks other threads, descriptors, and memory that the handler maps itself. A lock that another
//! thread held at the fork stays held. So the child may crash, stall, or answer wrongly. The first two are a
//! [`ProcessError`]. Against the third, a caller must check each answer that matters without snapshots.

#[cfg_attr(
    not(all(
        target_os = "linux",
        target_env = "gnu",
        not(target_feature = "crt-static"),
        not(misrule_portable)
    )),
    path = "portable.rs"
)]
mod linux;

pub use linux::*;

use std::ffi::CStr;
use std::fmt;

/// The child's name in a list of processes.
pub const NAME: &CStr = c"snapshots";

/// Answers a request. It runs in the child.
pub type Handler<'a> = Box<dyn FnMut(&[u8]) -> Vec<u8> + 'a>;

/// Names an image. The caller picks the numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Image(pub u64);

impl Image {
    /// The memory before the first request.
    pub const FIRST: Self = Self(0);
}

/// The images that a request starts from and leaves behind.
#[derive(Clone, Copy, Debug)]
pub struct Call {
    /// The image that it starts from.
    pub from: Image,
    /// Whether it gets the thread-locals of a new thread, in place of the image's.
    pub is_new_thread: bool,
    /// The name of the image that it leaves, if that is kept.
    pub keep: Option<Image>,
}

/// Why there is no answer. The child is gone, and all its images with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessError {
    /// This is not Linux with glibc as a shared library.
    Platform,
    /// The program's allocator does not get its memory from libc's `malloc`.
    Allocator,
    /// The handler started a thread.
    Thread,
    /// The system refused something that the child needs.
    System(String),
    /// The child has no more room for a heap.
    Memory,
    /// The child panicked, or a signal ended it.
    Crashed,
    /// It has not called [`heartbeat`] for two seconds.
    Stalled,
    /// The caller did not want to wait any longer.
    Canceled,
}

impl fmt::Display for ProcessError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Platform => f.write_str("the snapshot process needs Linux with glibc"),
            Self::Allocator => f.write_str("the program's global allocator does not use `malloc`"),
            Self::Thread => f.write_str("the target starts a thread that a snapshot cannot hold"),
            Self::System(cause) => write!(f, "the snapshot process cannot start: {cause}"),
            Self::Memory => f.write_str("the snapshot process runs out of memory; raise `--memory`"),
            Self::Crashed => f.write_str("the snapshot process keeps crashing"),
            Self::Stalled => f.write_str("the snapshot process keeps stalling"),
            Self::Canceled => f.write_str("the snapshot process was stopped"),
        }
    }
}
