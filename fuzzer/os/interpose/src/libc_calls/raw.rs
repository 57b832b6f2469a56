//! System calls by number. Those of a node go to the functions that replace libc's.

use super::{machine, refuse, set_error, threads};
use crate::context::ThreadContext;
use crate::kernel;
use libc::c_long;

replace! {
    fn syscall(
        number: c_long,
        first: c_long, second: c_long, third: c_long, fourth: c_long, fifth: c_long, sixth: c_long
    ) -> c_long, |here, next| {
        // SAFETY: the caller passes what this system call requires.
        unsafe { by_number(here, number, [first, second, third, fourth, fifth, sixth]) }.unwrap_or_else(next)
    };
}

/// Calls the libc function for a system call, with the arguments at the listed positions. A position after
/// `;` is passed as a variadic argument.
macro_rules! forward {
    (
        $number:ident, $arguments:ident;
        $($(#[$only:meta])* $call:ident => $function:ident($($at:literal)* $(; $last:literal)?),)*
    ) => {
        match $number {
            $($(#[$only])* libc::$call => {
                return Some(libc::$function($($arguments[$at] as _),* $(, $arguments[$last])?) as c_long);
            })*
            _ => {}
        }
    };
}

/// Answers a system call; `None` leaves it to Linux.
///
/// # Safety
/// The arguments must be what the call requires.
#[allow(clippy::pedantic, clippy::unnecessary_cast, reason = "registers become arguments of any type")]
unsafe fn by_number(here: &ThreadContext, number: c_long, all: [c_long; 6]) -> Option<c_long> {
    // SAFETY: as the caller says; each function takes the arguments of its system call.
    unsafe {
        if number == libc::SYS_getrandom {
            return machine::fill(here, "getrandom", all[0] as _, all[1] as _).then_some(all[1]);
        }
        if !here.is_inside() {
            return None;
        }
        if number == libc::SYS_futex {
            return threads::futex(here, all[0] as _, all[1] as _, all[2] as _, all[3] as _);
        }
        if here.is_node() {
            forward! { number, all; SYS_socket => socket(0 1 2), }
        }
        if !kernel::is_present() {
            return None;
        }
        // Unlike libc's function, the system call returns the size of the mask.
        if number == libc::SYS_sched_getaffinity {
            libc::sched_getaffinity(all[0] as _, all[1] as _, all[2] as _);
            return Some(all[1]);
        }
        forward! { number, all;
            SYS_uname => uname(0), SYS_gettimeofday => gettimeofday(0 1), SYS_getpid => getpid(),
            SYS_getrusage => getrusage(0 1), SYS_prlimit64 => prlimit64(0 1 2 3), SYS_msync => msync(0 1 2),
            SYS_nanosleep => nanosleep(0 1), SYS_readlinkat => readlinkat(0 1 2 3), SYS_read => read(0 1 2),
            SYS_pread64 => pread(0 1 2 3), SYS_readv => readv(0 1 2), SYS_write => write(0 1 2),
            SYS_pwrite64 => pwrite(0 1 2 3), SYS_writev => writev(0 1 2), SYS_close => close(0),
            SYS_fcntl => fcntl(0 1; 2), SYS_ioctl => ioctl(0 1; 2), SYS_lseek => lseek(0 1 2),
            SYS_fsync => fsync(0), SYS_fdatasync => fdatasync(0), SYS_ftruncate => ftruncate(0 1),
            SYS_fallocate => fallocate(0 1 2 3), SYS_flock => flock(0 1), SYS_fchmod => fchmod(0 1),
            SYS_mmap => mmap(0 1 2 3 4 5), SYS_clock_gettime => clock_gettime(0 1),
            SYS_openat => openat(0 1 2; 3), SYS_statx => statx(0 1 2 3 4), SYS_newfstatat => fstatat(0 1 2 3),
            SYS_fstat => fstat(0 1), SYS_mkdirat => mkdirat(0 1 2), SYS_unlinkat => unlinkat(0 1 2),
            SYS_renameat2 => renameat2(0 1 2 3 4), SYS_linkat => linkat(0 1 2 3 4),
            SYS_symlinkat => symlinkat(0 1 2), SYS_bind => bind(0 1 2), SYS_listen => listen(0 1),
            SYS_accept4 => accept4(0 1 2 3), SYS_connect => connect(0 1 2),
            SYS_getsockname => getsockname(0 1 2), SYS_getpeername => getpeername(0 1 2),
            SYS_setsockopt => setsockopt(0 1 2 3 4), SYS_getsockopt => getsockopt(0 1 2 3 4),
            SYS_shutdown => shutdown(0 1), SYS_sendto => sendto(0 1 2 3 4 5),
            SYS_sendmsg => sendmsg(0 1 2), SYS_recvmsg => recvmsg(0 1 2),
            SYS_sendmmsg => sendmmsg(0 1 2 3), SYS_recvmmsg => recvmmsg(0 1 2 3 4),
            SYS_recvfrom => recvfrom(0 1 2 3 4 5), SYS_socketpair => socketpair(0 1 2 3),
            SYS_eventfd2 => eventfd(0 1), SYS_epoll_create1 => epoll_create1(0),
            SYS_epoll_ctl => epoll_ctl(0 1 2 3), SYS_epoll_pwait => epoll_pwait(0 1 2 3 4),
            SYS_timerfd_create => timerfd_create(0 1), SYS_pipe2 => pipe2(0 1),
            #[cfg(target_arch = "x86_64")] SYS_time => time(0),
            #[cfg(target_arch = "x86_64")] SYS_open => open(0 1; 2),
            #[cfg(target_arch = "x86_64")] SYS_renameat => renameat(0 1 2 3),
        }
    }
    // These concern only the thread or its memory.
    let is_harmless = [
        libc::SYS_gettid,
        libc::SYS_getuid,
        libc::SYS_geteuid,
        libc::SYS_getgid,
        libc::SYS_getegid,
        libc::SYS_getcpu,
        libc::SYS_prctl,
        libc::SYS_sysinfo,
        libc::SYS_sched_yield,
        libc::SYS_rt_sigprocmask,
        libc::SYS_clock_getres,
        libc::SYS_membarrier,
        libc::SYS_munmap,
        libc::SYS_mremap,
        libc::SYS_mprotect,
        libc::SYS_madvise,
        libc::SYS_brk,
        libc::SYS_mbind,
        libc::SYS_exit_group,
        libc::SYS_tgkill,
    ];
    if is_harmless.contains(&number) {
        return None;
    }
    refuse(&format!("syscall {number}"), "this system call");
    set_error(libc::ENOSYS);
    Some(-1)
}
