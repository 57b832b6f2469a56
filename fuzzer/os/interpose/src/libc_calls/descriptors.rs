//! Calls on descriptors of any kind, and waiting for several.

use super::parts::{gather, read_into, scatter};
use super::sockets::{check_own, is_intercepted};
use super::times::new_times;
use super::{Returned, answer, ask, bytes, is_simulated, room};
use crate::context::ThreadContext;
use crate::kernel;
use libc::{c_int, c_long, c_uint, c_ulong, c_void, epoll_event, iovec, off_t, size_t, ssize_t};
use misrule_abi::{Call, Error, Event, OnDescriptor, Polled, Status};
use std::mem::MaybeUninit;
use std::time::Duration;

simulate! {
    read: (fd: c_int, out: *mut c_void, count: size_t) -> ssize_t, {
        if is_intercepted(fd) => read_into(out, count, |out| on(fd, OnDescriptor::Read { out, at: None }))
    }
    pread | pread64: (fd: c_int, out: *mut c_void, count: size_t, at: off_t) -> ssize_t, {
        if is_simulated(fd) => {
            read_into(out, count, |out| on(fd, OnDescriptor::Read { out, at: Some(offset(at)?) }))
        }
    }
    readv: (fd: c_int, parts: *const iovec, count: c_int) -> ssize_t, {
        if is_intercepted(fd) => {
            scatter(parts, offset(count.into())?, |out| on(fd, OnDescriptor::Read { out, at: None }))
        }
    }
    preadv | preadv64: (fd: c_int, parts: *const iovec, count: c_int, at: off_t) -> ssize_t, {
        if is_simulated(fd) => scatter(parts, offset(count.into())?, |out| {
            on(fd, OnDescriptor::Read { out, at: Some(offset(at)?) })
        })
    }
    write: (fd: c_int, from: *const c_void, count: size_t) -> ssize_t, {
        if is_intercepted(fd) || is_output(fd) => {
            on(fd, OnDescriptor::Write { bytes: bytes(from, count), at: None })
        }
    }
    pwrite | pwrite64: (fd: c_int, from: *const c_void, count: size_t, at: off_t) -> ssize_t, {
        if is_simulated(fd) => {
            on(fd, OnDescriptor::Write { bytes: bytes(from, count), at: Some(offset(at)?) })
        }
    }
    writev: (fd: c_int, parts: *const iovec, count: c_int) -> ssize_t, {
        if is_intercepted(fd) || is_output(fd) => {
            on(fd, OnDescriptor::Write { bytes: &gather(parts, offset(count.into())?), at: None })
        }
    }
    pwritev | pwritev64: (fd: c_int, parts: *const iovec, count: c_int, at: off_t) -> ssize_t, {
        if is_simulated(fd) => {
            let bytes = &gather(parts, offset(count.into())?);
            on(fd, OnDescriptor::Write { bytes, at: Some(offset(at)?) })
        }
    }
    // Rust aborts if these two say that a descriptor is not open, and a `static` may hold one of a node that
    // is gone.
    close: (fd: c_int) -> c_int, { if is_simulated(fd) => on(fd, OnDescriptor::Close).or(Ok(0)) }
    fcntl | fcntl64: (fd: c_int, command: c_int, value: c_long) -> c_int, {
        if is_simulated(fd) => match command {
            libc::F_GETFD => Ok(libc::FD_CLOEXEC as usize),
            libc::F_GETLK => {
                on(fd, OnDescriptor::Control { command, value: 0 })?;
                // Only another process could hold a conflicting lock, and a node is a single process.
                let lock =
                    std::ptr::with_exposed_provenance_mut::<libc::flock>(value.cast_unsigned() as usize);
                (*lock).l_type = libc::F_UNLCK as _;
                Ok(0)
            }
            _ => on(fd, OnDescriptor::Control { command, value: value as c_int }),
        }
    }
    dup: (fd: c_int) -> c_int, {
        if is_simulated(fd) => on(fd, OnDescriptor::Control { command: libc::F_DUPFD, value: 0 })
    }
    ioctl: (fd: c_int, request: c_ulong, value: *mut c_int) -> c_int, {
        if is_simulated(fd) => match request {
            libc::FIONBIO => on(fd, OnDescriptor::SetNonblocking(value.read() != 0)),
            libc::FIOCLEX | libc::FIONCLEX => Ok(0),
            libc::TCGETS | libc::TIOCGWINSZ => Err(Error::Code(libc::ENOTTY)),
            libc::FICLONE => Err(Error::Code(libc::EOPNOTSUPP)),
            _ => Err(Error::Unsupported("this request of `ioctl`")),
        }
    }
    lseek | lseek64: (fd: c_int, by: off_t, from: c_int) -> off_t, {
        if is_simulated(fd) => on(fd, OnDescriptor::Seek { by, from })
    }
    fsync: (fd: c_int) -> c_int, { if is_simulated(fd) => on(fd, OnDescriptor::Sync { with_metadata: true }) }
    fdatasync: (fd: c_int) -> c_int, {
        if is_simulated(fd) => on(fd, OnDescriptor::Sync { with_metadata: false })
    }
    ftruncate | ftruncate64: (fd: c_int, len: off_t) -> c_int, {
        if is_simulated(fd) => on(fd, OnDescriptor::SetLen(offset(len)?))
    }
    fallocate | fallocate64: (fd: c_int, mode: c_int, at: off_t, len: off_t) -> c_int, {
        if is_simulated(fd) => match mode {
            0 => on(fd, OnDescriptor::Extend(offset(at)? + offset(len)?)),
            libc::FALLOC_FL_KEEP_SIZE => Ok(0),
            _ => Err(Error::Code(libc::EOPNOTSUPP)),
        }
    }
    posix_fallocate | posix_fallocate64: (fd: c_int, at: off_t, len: off_t) -> c_int, {
        if is_simulated(fd) => {
            Ok(if fallocate(fd, 0, at, len) == 0 { 0 } else { super::error().unsigned_abs() as usize })
        }
    }
    flock: (fd: c_int, operation: c_int) -> c_int, {
        if is_simulated(fd) => on(fd, OnDescriptor::Lock(operation))
    }
    // Hints, and metadata that the simulated disk does not keep.
    posix_fadvise | posix_fadvise64 | sync_file_range: (
        fd: c_int, at: off_t, len: off_t, how: c_int
    ) -> c_int, {
        if is_simulated(fd) => Ok(0)
    }
    futimens: (fd: c_int, given: *const libc::timespec) -> c_int, {
        if is_simulated(fd) || kernel::is_present() => {
            let own = if is_simulated(fd) { new_times(given) } else { Err(Error::Code(libc::EROFS)) };
            own.and_then(|times| on(fd, OnDescriptor::SetTimes(times)))
        }
    }
    fchmod | fchown | futimes: (fd: c_int, first: size_t, second: size_t) -> c_int, {
        if is_simulated(fd) || kernel::is_present() => {
            if is_simulated(fd) { Ok(0) } else { Err(Error::Code(libc::EROFS)) }
        }
    }
    // These errors make callers fall back to reading and writing.
    copy_file_range: (
        from: c_int, at: *mut off_t, to: c_int, place: *mut off_t, count: size_t, flags: c_uint
    ) -> ssize_t, {
        else libc::syscall(libc::SYS_copy_file_range, from, at, to, place, count, flags) as ssize_t,
        if is_simulated(from.max(to)) => Err(Error::Code(libc::EXDEV))
    }
    splice: (
        from: c_int, at: *mut off_t, to: c_int, place: *mut off_t, count: size_t, flags: c_uint
    ) -> ssize_t, {
        if is_simulated(from.max(to)) => Err(Error::Code(libc::EINVAL))
    }
    sendfile | sendfile64: (to: c_int, from: c_int, at: *mut off_t, count: size_t) -> ssize_t, {
        if is_simulated(from.max(to)) => Err(Error::Code(libc::EINVAL))
    }

    eventfd: (count: c_uint, flags: c_int) -> c_int, {
        if kernel::is_present() => ask(Call::NewCounter { count, flags })
    }
    epoll_create | epoll_create1: (flags: c_int) -> c_int, { if kernel::is_present() => ask(Call::NewEpoll) }
    epoll_ctl: (epoll: c_int, operation: c_int, fd: c_int, event: *mut epoll_event) -> c_int, {
        if is_simulated(epoll) => {
            let given = event.as_ref().filter(|_| operation != libc::EPOLL_CTL_DEL);
            let event =
                given.map_or_default(|event| Event { events: event.events, data: event.u64 });
            ask(Call::Watch { epoll, operation, fd, event })
        }
    }
    epoll_pwait: (
        epoll: c_int, out: *mut epoll_event, count: c_int, timeout: c_int, signals: *const c_void
    ) -> c_int, {
        if is_simulated(epoll) => events(epoll, room(out.cast(), offset(count.into())? as usize), timeout)
    }

    // Its result is a number here, since it fails with -1 and not with null.
    mmap | mmap64: (
        at: *mut c_void, len: size_t, protection: c_int, flags: c_int, fd: c_int, offset: off_t
    ) -> ssize_t, {
        if is_simulated(fd) && flags & libc::MAP_ANONYMOUS == 0 => {
            let is_writable = protection & libc::PROT_WRITE != 0 && flags & libc::MAP_SHARED != 0;
            let copy = c_int::of(on(fd, OnDescriptor::Map { is_writable })?);
            match mmap(at, len, protection, flags, copy, offset) {
                -1 => Err(Error::Code(super::error())),
                mapped => Ok(mapped.cast_unsigned()),
            }
        }
    }
    msync: (at: *mut c_void, len: size_t, flags: c_int) -> c_int, {
        if kernel::is_present() && flags & libc::MS_SYNC != 0 => {
            ask(Call::SyncMappings(at.addr()..at.addr().saturating_add(len)))
        }
    }
}

replace! {
    fn epoll_wait(epoll: c_int, out: *mut c_void, count: c_int, timeout: c_int) -> c_int, |here, next| {
        if !is_simulated(epoll) {
            return polled(here, next(), timeout);
        }
        // SAFETY: the caller says that there is room for this many.
        let out = unsafe { room(out, count.try_into().unwrap_or(0)) };
        answer("epoll_wait", || events(epoll, out, timeout)).unwrap_or(-1)
    };
    fn poll(files: *mut c_void, count: c_ulong, timeout: c_int) -> c_int, |here, next| {
        // SAFETY: the caller passes this many, and `Polled` has their layout. Only `found` may be unset, and
        // `poll` overwrites that anyway.
        let files = unsafe {
            let files = room::<Polled>(files, count as usize);
            for file in &mut *files {
                (*file.as_mut_ptr()).found = 0;
            }
            files.assume_init_mut()
        };
        if !files.iter().any(|file| is_simulated(file.fd)) {
            return polled(here, next(), timeout);
        }
        answer("poll", || ask(Call::Poll { files, timeout: milliseconds(timeout) })).unwrap_or(-1)
    };
}

pub(super) fn on(fd: c_int, call: OnDescriptor<'_>) -> Result<usize, Error> {
    check_own(fd)?;
    ask(Call::Descriptor(fd, call))
}

pub(super) fn status(fd: c_int) -> Result<Status, Error> {
    let mut status = Status::default();
    on(fd, OnDescriptor::Status(&mut status))?;
    Ok(status)
}

/// Standard error stays real, so that the message of an aborting process is visible.
fn is_output(fd: c_int) -> bool {
    fd == libc::STDOUT_FILENO && kernel::is_present()
}

pub(super) fn offset(number: off_t) -> Result<u64, Error> {
    number.try_into().map_err(|_| Error::Code(libc::EINVAL))
}

/// A negative timeout means none.
fn milliseconds(timeout: c_int) -> Option<Duration> {
    timeout.try_into().ok().map(Duration::from_millis)
}

fn events(epoll: c_int, out: &mut [MaybeUninit<epoll_event>], timeout: c_int) -> Result<usize, Error> {
    let mut events = Vec::new();
    ask(Call::Events { epoll, out: &mut events, room: out.len(), timeout: milliseconds(timeout) })?;
    for (out, event) in out.iter_mut().zip(&events) {
        out.write(epoll_event { events: event.events, u64: event.data });
    }
    Ok(events.len())
}

/// Lets a node's clocks show that it has waited for real files until the timeout.
fn polled(here: &ThreadContext, ready: c_int, timeout: c_int) -> c_int {
    if ready == 0 && here.is_inside() {
        here.wait(milliseconds(timeout).unwrap_or_default());
    }
    ready
}
