//! The threads of nodes, in the child. An image cannot hold a real thread, so each is a *fiber*: a stack and
//! thread-locals, to which the child's only thread switches.
//!
//! Nodes' threads take turns anyway, and all are suspended between two requests. An image then holds the part
//! of each stack that is in use. Above that part lie the fiber's thread-locals and libc's record of it, as in
//! a real thread. They begin as a copy of those of a real one that has just started. So `pthread_getattr_np`
//! fails in a fiber, and mutexes of C code take all fibers for one owner. Destructors of `pthread_key_create`
//! do not run.

use super::heap::{self, REGION};
use super::pages::map;
use super::wire::ExitReason;
use crate::snapshots::NAME;
use libc::{c_void, pthread_attr_t};
use std::ops::Range;
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

pub(crate) type Start = extern "C" fn(*mut c_void) -> *mut c_void;

const FIBERS_MAX: usize = 256;
/// The stack size that the standard library asks for. With another size, a thread would overflow at a
/// different point than in a replay.
const STACK: usize = 2 << 20;
/// Each fiber has this many addresses. Those below its stack are not mapped, so an overflow ends the child.
const SLOT: usize = 2 * STACK;
const START: usize = heap::END + 2 * REGION;

/// A fiber's bookkeeping. It lives in a static, so images include it.
struct Fiber {
    /// Its stack pointer while it is suspended; 0 once it has ended.
    stack: AtomicUsize,
    /// Whether somebody may still join it.
    is_held: AtomicBool,
}

static FIBERS: [Fiber; FIBERS_MAX] =
    [const { Fiber { stack: AtomicUsize::new(0), is_held: AtomicBool::new(false) } }; FIBERS_MAX];
/// The running fiber, if there is one, and the saved stack pointer of the real thread.
static RUNNING: AtomicUsize = AtomicUsize::new(0);
static OWN_STACK: AtomicUsize = AtomicUsize::new(0);
/// Set only in the child, and only if it can have fibers.
static TEMPLATE: OnceLock<ThreadTemplate> = OnceLock::new();

/// A copy of the top of a new thread's stack: its thread-locals and libc's thread control block.
pub(super) struct ThreadTemplate {
    words: Vec<usize>,
    /// The addresses that `words` were copied from.
    range: Range<usize>,
    /// The distance from the thread pointer to the end of `range`.
    above: usize,
    /// Runs the destructors of the current thread-locals.
    drop_locals: unsafe extern "C" fn(),
}

impl ThreadTemplate {
    /// Call this before the fork, on a thread with this stack and these blocks of thread-locals. No block may
    /// be aligned to more than a page. Returns `None` if this system cannot run fibers.
    pub(super) fn find(stack: &Range<usize>, locals: &[Range<usize>]) -> Option<Self> {
        extern "C" fn copy(template: *mut c_void) -> *mut c_void {
            // SAFETY: `find` waits for this thread. With that alignment each stack ends alike, so the range
            // is this one's top.
            unsafe {
                let template = &mut *template.cast::<ThreadTemplate>();
                let end = libc::pthread_self() as usize + template.above;
                template.range = end - size_of_val(&*template.words)..end;
                let top = ptr::with_exposed_provenance(template.range.start);
                copy_bits(top, &mut template.words);
            }
            ptr::null_mut()
        }
        const HAS_FSGSBASE: libc::c_ulong = 1 << 1;
        let lowest = locals.iter().map(|block| block.start).filter(|start| stack.contains(start)).min()?;
        let mut thread = 0;
        // SAFETY: glibc's function has this type. `template` outlives the thread, which is joined.
        unsafe {
            (cfg!(target_arch = "x86_64") && libc::getauxval(libc::AT_HWCAP2) & HAS_FSGSBASE != 0)
                .then_some(())?;
            let mut template = Self {
                words: vec![0; (stack.end - lowest).next_multiple_of(16) / size_of::<usize>()],
                range: 0..0,
                above: stack.end - libc::pthread_self() as usize,
                drop_locals: std::mem::transmute::<*mut c_void, Option<unsafe extern "C" fn()>>(
                    libc::dlsym(libc::RTLD_DEFAULT, c"__call_tls_dtors".as_ptr()),
                )?,
            };
            let error = libc::pthread_create(&raw mut thread, ptr::null(), copy, (&raw mut template).cast());
            (error == 0 && libc::pthread_join(thread, ptr::null_mut()) == 0).then_some(template)
        }
    }

    /// Lets the child have fibers.
    pub(super) fn install(self) {
        let _ = TEMPLATE.set(self);
    }
}

/// Fills `words` with the bits that the machine holds at `from`.
///
/// Thread-locals have padding and unset parts. Rust's own copy would leave those words uninitialized, and
/// [`spawn`] compares each word. A volatile read hides which function is called, so the compiler cannot put
/// its own copy in place of libc's machine code.
///
/// # Safety
/// That many bytes must be readable at `from`, and must not overlap `words`.
unsafe fn copy_bits(from: *const c_void, words: &mut [usize]) {
    static MEMCPY: unsafe extern "C" fn(*mut c_void, *const c_void, usize) -> *mut c_void = libc::memcpy;
    let size = size_of_val(words);
    // SAFETY: the static never changes, and the caller vouches for `from`.
    unsafe { (&raw const MEMCPY).read_volatile()(words.as_mut_ptr().cast(), from, size) };
}

fn top(fiber: usize) -> usize {
    START + (fiber + 1) * SLOT
}

/// The number of the fiber whose memory has this address, such as its `pthread_t`.
pub(crate) fn number(id: usize) -> Option<usize> {
    TEMPLATE.get().and(Some(id.wrapping_sub(START) / SLOT)).filter(|fiber| *fiber < FIBERS_MAX)
}

/// The memory of the fibers that have not ended.
pub(super) fn in_use() -> impl Iterator<Item = Range<usize>> {
    let stacks = FIBERS.iter().map(|fiber| fiber.stack.load(Relaxed)).enumerate();
    stacks.filter(|(_, stack)| *stack != 0).map(|(fiber, stack)| stack..top(fiber))
}

/// Makes a fiber that begins at its first [`run`], and returns its `pthread_t`. If it cannot, the child ends.
///
/// # Safety
/// As for `pthread_create`. This must be the child.
pub(crate) unsafe fn spawn(attributes: *const pthread_attr_t, start: Start, argument: *mut c_void) -> usize {
    let mut size = STACK;
    if !attributes.is_null() {
        // SAFETY: the caller passes attributes.
        unsafe { libc::pthread_attr_getstacksize(attributes, &raw mut size) };
    }
    let free = FIBERS.iter().position(|fiber| fiber.stack.load(Relaxed) == 0 && !fiber.is_held.load(Relaxed));
    let Some((template, fiber)) = TEMPLATE.get().zip(free).filter(|_| size == STACK) else {
        ExitReason::Thread.exit()
    };
    let top = top(fiber);
    // An earlier fiber may have mapped it, in any image.
    if map(&(top - STACK..top)).is_none()
        && std::io::Error::last_os_error().raw_os_error() != Some(libc::EEXIST)
    {
        ExitReason::Memory.exit();
    }
    let id = top - template.above;
    // Libc's record points to itself, and so may thread-locals.
    let moved =
        |word: &usize| if template.range.contains(word) { top - (template.range.end - word) } else { *word };
    // The frame that `switch` pops: the thread pointer, six registers and the return address. `enter` reads
    // two of the registers.
    let frame = [id, 0, 0, 0, start as usize, argument.expose_provenance(), 0, (enter as *const ()).addr()];
    let stack = top - template.range.len() - size_of_val(&frame);
    // SAFETY: the slot is mapped, and no fiber uses it. The second word of libc's record points to the table
    // of thread-locals of libraries. The copied thread's is gone, so all fibers share this thread's.
    unsafe {
        for (at, word) in frame.into_iter().chain(template.words.iter().map(moved)).enumerate() {
            ptr::with_exposed_provenance_mut::<usize>(stack).add(at).write(word);
        }
        let table = |record: usize| ptr::with_exposed_provenance_mut::<usize>(record).add(1);
        table(id).write(table(libc::pthread_self() as usize).read());
    }
    FIBERS[fiber].stack.store(stack, Relaxed);
    FIBERS[fiber].is_held.store(true, Relaxed);
    id
}

/// Runs a fiber until it [pauses](pause) or ends.
pub(crate) fn run(id: usize) {
    let fiber = number(id).expect("only fibers are run");
    assert!(FIBERS[fiber].stack.load(Relaxed) != 0, "the fiber has not ended");
    assert!(number((&raw const fiber).addr()).is_none(), "no fiber runs another");
    RUNNING.store(fiber, Relaxed);
    // SAFETY: `spawn` or `pause` has left a frame there. The name ends with a null byte.
    unsafe {
        switch(OWN_STACK.as_ptr(), FIBERS[fiber].stack.load(Relaxed));
        // A fiber that names itself renames the child, whose CPU time is found by that name.
        libc::prctl(libc::PR_SET_NAME, NAME.as_ptr());
    }
}

/// Makes [`run`] return, and continues when the fiber is run again.
///
/// # Safety
/// A fiber must call it.
pub(crate) unsafe fn pause() {
    // SAFETY: `run` has left a frame there.
    unsafe { switch(FIBERS[RUNNING.load(Relaxed)].stack.as_ptr(), OWN_STACK.load(Relaxed)) };
}

/// Lets the fiber's slot be reused once it has ended. A joined fiber must have ended already, since nothing
/// could run during the wait.
pub(crate) fn release(fiber: usize, is_joined: bool) {
    if is_joined && FIBERS[fiber].stack.load(Relaxed) != 0 {
        ExitReason::Thread.exit();
    }
    FIBERS[fiber].is_held.store(false, Relaxed);
}

/// The body of a fiber.
extern "C" fn fiber_main(start: Start, argument: *mut c_void) -> ! {
    start(argument);
    // SAFETY: a real thread calls it at its end too. `run` has left a frame, and this stack is never used
    // again.
    unsafe {
        (TEMPLATE.get().expect("there is a fiber").drop_locals)();
        FIBERS[RUNNING.load(Relaxed)].stack.store(0, Relaxed);
        switch(&mut 0, OWN_STACK.load(Relaxed));
    }
    unreachable!("a fiber that has ended is not run")
}

/// Calls [`fiber_main`] with the registers from `spawn`. Backtraces end here.
#[cfg(target_arch = "x86_64")]
#[unsafe(naked)]
unsafe extern "C" fn enter() {
    std::arch::naked_asm!(
        ".cfi_startproc; .cfi_undefined rip",
        "mov rdi, r12; mov rsi, rbx; call {fiber_main}",
        ".cfi_endproc",
        fiber_main = sym fiber_main,
    )
}

/// Pushes the callee-saved registers and the thread pointer, saves the stack pointer, and pops the same
/// values from another stack.
#[cfg(target_arch = "x86_64")]
#[unsafe(naked)]
unsafe extern "C" fn switch(saved: *mut usize, stack: usize) {
    std::arch::naked_asm!(
        "push rbp; push rbx; push r12; push r13; push r14; push r15; rdfsbase rax; push rax",
        "mov [rdi], rsp; mov rsp, rsi",
        "pop rax; wrfsbase rax; pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp; ret",
    )
}

#[cfg(not(target_arch = "x86_64"))]
use fiber_main as enter;

#[cfg(not(target_arch = "x86_64"))]
unsafe extern "C" fn switch(_saved: *mut usize, _stack: usize) {
    unreachable!("only x86-64 has fibers")
}
