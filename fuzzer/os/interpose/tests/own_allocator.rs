//! A program whose allocator does not use `malloc` is told so, and one that blocks holds up nobody else.
//!
//! An allocator is global, so this is a binary of its own.

#![cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]

use misrule_interpose::snapshots::{Call, Image, Process, ProcessError, is_inside};
use std::alloc::{GlobalAlloc, Layout};
use std::io::Read;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Whether a child finds the allocator locked.
static IS_LOCKED: AtomicBool = AtomicBool::new(false);

struct Pages;

// SAFETY: a mapping is large enough, and aligned for all that this program allocates.
unsafe impl GlobalAlloc for Pages {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        while is_inside() && IS_LOCKED.load(Relaxed) {
            std::hint::spin_loop();
        }
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        // SAFETY: a new mapping replaces nothing.
        unsafe {
            libc::mmap(null_mut(), layout.size(), libc::PROT_READ | libc::PROT_WRITE, flags, -1, 0).cast()
        }
    }

    unsafe fn dealloc(&self, _: *mut u8, _: Layout) {}
}

#[global_allocator]
static PAGES: Pages = Pages;

#[test]
fn another_allocator_is_refused_and_a_locked_one_keeps_no_pipe_open() {
    let mut process = Process::start(&|| Box::new(<[u8]>::to_vec)).unwrap();
    let call = Call { from: Image::FIRST, is_new_thread: false, keep: None };
    assert_eq!(process.call(call, b"", &|| false), Err(ProcessError::Allocator));

    IS_LOCKED.store(true, Relaxed);
    let (mut reader, writer) = std::io::pipe().unwrap();
    let _stalled = Process::start(&|| Box::new(<[u8]>::to_vec)).unwrap();
    drop(writer);
    assert_eq!(reader.read(&mut [0]).unwrap(), 0);
}
