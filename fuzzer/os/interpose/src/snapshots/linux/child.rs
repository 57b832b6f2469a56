//! The child: cuts itself off from its parent's descriptors and signals, then answers requests.

use super::fibers::ThreadTemplate;
use super::heap::{self, Heap, Installed};
use super::images::Images;
use super::pages::PAGE;
use super::wire::{Counters, Envelope, ExitReason, Frames};
use super::written::{self, Written};
use crate::snapshots::{Handler, NAME};
use libc::{c_int, c_void};
use std::convert::Infallible;
use std::ffi::CStr;
use std::hint::black_box;
use std::io;
use std::mem::MaybeUninit;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{self, NonNull};
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};
use std::time::Duration;

/// Null in every process but a child.
static COUNTERS: AtomicPtr<Counters> = AtomicPtr::new(ptr::null_mut());

/// Whether this process is the snapshot process. It has no supervisor; its parent watches for timeouts.
#[inline]
pub fn is_inside() -> bool {
    !COUNTERS.load(Relaxed).is_null()
}

/// In a child, shows that the handler makes progress. It must call this at least every two seconds.
#[inline]
pub fn heartbeat() {
    // SAFETY: a child never unmaps its counters.
    if let Some(counters) = unsafe { COUNTERS.load(Relaxed).as_ref() } {
        counters.heartbeats.store(counters.heartbeats.load(Relaxed) + 1, Relaxed);
    }
}

/// Where a child keeps a stack for reuse. An image would bring back an old value of a `static`, and a stack
/// from before the fork is read-only, so it could not even take the signal that makes it writable.
pub(crate) fn spare_stack() -> Option<&'static AtomicPtr<c_void>> {
    // SAFETY: a child never unmaps its counters.
    unsafe { COUNTERS.load(Relaxed).as_ref() }.map(|counters| &counters.spare_stack)
}

/// Ends a child that is about to start a real thread, which no image could hold.
pub(crate) fn refuse_thread() {
    if is_inside() {
        ExitReason::Thread.exit();
    }
}

/// Where things are in memory. It is found before the fork, since the loader takes a lock.
#[derive(Default)]
struct Layout {
    /// The initialized data of each loaded object.
    tables: Vec<Range<usize>>,
    /// This thread's block of thread-locals, for each object that has one.
    locals: Vec<Range<usize>>,
    /// The largest alignment among them.
    alignment: usize,
    /// This thread's stack, including libc's thread control block at its top.
    stack: Range<usize>,
}

impl Layout {
    fn find() -> io::Result<Self> {
        unsafe extern "C" fn add(object: *mut libc::dl_phdr_info, _: usize, layout: *mut c_void) -> c_int {
            // SAFETY: the loader passes an object with its headers, and `find` its own value.
            let (object, layout) = unsafe { (&*object, &mut *layout.cast::<Layout>()) };
            // SAFETY: the object has this many headers.
            for header in unsafe { std::slice::from_raw_parts(object.dlpi_phdr, object.dlpi_phnum.into()) } {
                let range = |start: usize, size| start..start + size as usize;
                if header.p_type == libc::PT_LOAD && header.p_flags & libc::PF_W != 0 {
                    layout
                        .tables
                        .push(range(object.dlpi_addr.wrapping_add(header.p_vaddr) as usize, header.p_filesz));
                } else if header.p_type == libc::PT_TLS && !object.dlpi_tls_data.is_null() {
                    layout.alignment = layout.alignment.max(header.p_align as usize);
                    layout.locals.push(range(object.dlpi_tls_data.expose_provenance(), header.p_memsz));
                }
            }
            0
        }
        let mut layout = Self::default();
        let mut attributes = MaybeUninit::uninit();
        let mut start = ptr::null_mut();
        let mut size = 0;
        // SAFETY: each pointer is to a value of the type that the function fills in. The attributes are used
        // only if they were filled in.
        unsafe {
            if libc::sysconf(libc::_SC_PAGESIZE).unsigned_abs() as usize != PAGE {
                return Err(io::Error::other("pages are not of 4 KiB"));
            }
            libc::dl_iterate_phdr(Some(add), (&raw mut layout).cast());
            let error = libc::pthread_getattr_np(libc::pthread_self(), attributes.as_mut_ptr());
            if error != 0 {
                return Err(io::Error::from_raw_os_error(error));
            }
            libc::pthread_attr_getstack(attributes.as_ptr(), &raw mut start, &raw mut size);
            libc::pthread_attr_destroy(attributes.as_mut_ptr());
        }
        Ok(Self { stack: start.addr()..start.addr() + size, ..layout })
    }
}

/// Returns the child's id in the parent, and never in the child.
pub(super) fn fork<'a>(
    socket: &UnixStream,
    counters: &Counters,
    make: &dyn Fn() -> Handler<'a>,
) -> io::Result<libc::pid_t> {
    let layout = Layout::find()?;
    let template =
        (layout.alignment <= PAGE).then(|| ThreadTemplate::find(&layout.stack, &layout.locals)).flatten();
    let parent = std::process::id();
    // SAFETY: glibc keeps `malloc` usable in the child. Any other lock can only make it stall.
    match unsafe { libc::fork() } {
        -1 => Err(io::Error::last_os_error()),
        0 => {
            COUNTERS.store(ptr::from_ref(counters).cast_mut(), Relaxed);
            template.into_iter().for_each(ThreadTemplate::install);
            let live = || {
                detach(socket, parent).ok_or(ExitReason::System)?;
                let (heaps, written) = prepare(&layout)?;
                // All requests are parts of one execution, so none asks for a thread of its own.
                crate::thread::here(|| serve(socket, counters, &layout, heaps, written, make))
                    .ok_or(ExitReason::Crashed)
            };
            let Err(ended) = catch_unwind(AssertUnwindSafe(live)).unwrap_or(Err(ExitReason::Crashed));
            ended.exit()
        }
        child => Ok(child),
    }
}

/// Points all descriptors but the socket to `/dev/null`. A copy of a pipe would keep its reader waiting, even
/// in another test.
///
/// This uses only glibc's allocator. The program's own may have been locked at the fork.
fn redirect_descriptors(socket: &UnixStream) -> Option<()> {
    // SAFETY: the calls get valid pointers, and an entry is read before the next one. Each descriptor stays
    // open.
    unsafe {
        let null = libc::open(c"/dev/null".as_ptr(), libc::O_RDWR);
        let directory = NonNull::new(libc::opendir(c"/proc/self/fd".as_ptr()))?.as_ptr();
        let kept = [socket.as_raw_fd(), libc::dirfd(directory)];
        while let Some(entry) = NonNull::new(libc::readdir(directory)) {
            let name = CStr::from_ptr((&raw const (*entry.as_ptr()).d_name).cast());
            if let Some(descriptor) = name.to_str().ok()?.parse().ok().filter(|it| !kept.contains(it)) {
                (libc::dup2(null, descriptor) >= 0).then_some(())?;
            }
        }
        libc::closedir(directory);
    }
    Some(())
}

/// Makes the child die with its parent, and detaches it from the descriptors and signals that they would
/// share.
fn detach(socket: &UnixStream, parent: u32) -> Option<()> {
    redirect_descriptors(socket)?;
    let mut signals = MaybeUninit::uninit();
    // SAFETY: these calls change only this process, and get valid pointers.
    unsafe {
        // Ctrl-C is for the parent. Faults must still arrive.
        libc::sigfillset(signals.as_mut_ptr());
        libc::sigdelset(signals.as_mut_ptr(), libc::SIGSEGV);
        libc::sigdelset(signals.as_mut_ptr(), libc::SIGSYS);
        libc::sigdelset(signals.as_mut_ptr(), libc::SIGVTALRM);
        libc::pthread_sigmask(libc::SIG_SETMASK, signals.as_ptr(), ptr::null_mut());
        // The parent reruns any request that crashes here, so the child needs no core file.
        libc::setrlimit(libc::RLIMIT_CORE, &libc::rlimit { rlim_cur: 0, rlim_max: 0 });
        libc::prctl(libc::PR_SET_NAME, NAME.as_ptr());
        libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
    }
    (std::os::unix::process::parent_id() == parent).then_some(())
}

fn prepare(layout: &Layout) -> Result<(Installed, &'static Written), ExitReason> {
    // SAFETY: this is the child, and the loader has named the tables.
    let heaps = unsafe { heap::install(&layout.tables) }.ok_or(ExitReason::System)?;
    let block = Heap::Images.serve(heaps, || Box::new(0_u8));
    Heap::of((&raw const *block).addr()).ok_or(ExitReason::Allocator)?;
    // SAFETY: the heaps are installed.
    let written = unsafe { written::watch(layout.stack.clone()) }.ok_or(ExitReason::System)?;
    Ok((heaps, written))
}

/// Answers requests until something fails, such as the socket.
#[inline(never)]
fn serve<'a>(
    socket: &UnixStream,
    counters: &Counters,
    layout: &Layout,
    heaps: Installed,
    written: &'static Written,
    make: &dyn Fn() -> Handler<'a>,
) -> Option<Infallible> {
    let mut frames = Frames::new(socket.try_clone().ok()?);
    // A raw pointer, since restoring an image changes the memory that it points to.
    let handler = Box::into_raw(Heap::Handler.serve(heaps, make));
    let mut images = Images::new(heaps, written, layout.locals.clone());
    loop {
        frames.receive().ok()?;
        let Envelope { call, forgotten, request } = Envelope::decode(frames.received())?;
        for image in forgotten {
            images.forget(image);
        }
        // SAFETY: the handler has returned, and this loop uses no static and no thread-local.
        unsafe { images.restore(call) }?;
        // SAFETY: every image has the handler at this address, and nothing else refers to it.
        let answer = Heap::Handler.serve(heaps, || unsafe { (*black_box(handler))(request) });
        counters.cpu_time.store(cpu_time().as_nanos() as u64, Relaxed);
        frames.send(&answer).ok()?;
        drop(answer);
        if let Some(name) = call.keep {
            images.take(name, call.from);
        }
        counters.bytes.store(images.bytes() as u64, Relaxed);
    }
}

fn cpu_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the time is writable.
    unsafe { libc::clock_gettime(libc::CLOCK_PROCESS_CPUTIME_ID, &raw mut time) };
    Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec.unsigned_abs() as u32)
}
