//! The seccomp filter: which system calls stop for the tracer, and which fail.

use super::bpf::Action::{Allow, Fail, Stop};
use super::bpf::Rules;
use super::bpf::When::{Always, Equals, HasAll};
use libc::{c_int, c_long};

#[rustfmt::skip]
const STOPPED: &[c_long] = &[
    // They may wait.
    libc::SYS_futex, libc::SYS_read, libc::SYS_write, libc::SYS_readv, libc::SYS_writev, libc::SYS_nanosleep,
    libc::SYS_clock_nanosleep, libc::SYS_sched_yield, libc::SYS_epoll_wait, libc::SYS_epoll_pwait,
    libc::SYS_epoll_pwait2, libc::SYS_poll, libc::SYS_ppoll, libc::SYS_select, libc::SYS_pselect6,
    libc::SYS_recvfrom, libc::SYS_recvmsg, libc::SYS_recvmmsg, libc::SYS_sendto, libc::SYS_sendmsg,
    libc::SYS_sendmmsg, libc::SYS_accept, libc::SYS_accept4, libc::SYS_connect, libc::SYS_flock,
    libc::SYS_pause, libc::SYS_rt_sigsuspend, libc::SYS_rt_sigtimedwait, libc::SYS_wait4, libc::SYS_waitid,
    // They may end a wait.
    libc::SYS_epoll_ctl, libc::SYS_close, libc::SYS_close_range, libc::SYS_dup2, libc::SYS_dup3,
    libc::SYS_shutdown, libc::SYS_exit, libc::SYS_kill, libc::SYS_tkill, libc::SYS_tgkill,
    libc::SYS_rt_sigqueueinfo, libc::SYS_rt_tgsigqueueinfo, libc::SYS_pidfd_send_signal,
    // Time and randomness.
    libc::SYS_clock_gettime, libc::SYS_gettimeofday, libc::SYS_time, libc::SYS_times, libc::SYS_getrusage,
    libc::SYS_sysinfo, libc::SYS_getrandom, libc::SYS_getcpu, libc::SYS_sched_getaffinity,
    libc::SYS_sched_setaffinity, libc::SYS_alarm, libc::SYS_setitimer, libc::SYS_getitimer,
    libc::SYS_timer_create, libc::SYS_timer_delete, libc::SYS_timer_settime, libc::SYS_timer_gettime,
    libc::SYS_timer_getoverrun, libc::SYS_timerfd_create, libc::SYS_timerfd_settime,
    libc::SYS_timerfd_gettime,
    // IDs.
    libc::SYS_getpid, libc::SYS_gettid, libc::SYS_getppid, libc::SYS_set_tid_address, libc::SYS_getpgid,
    libc::SYS_setpgid, libc::SYS_getsid, libc::SYS_setsid, libc::SYS_pidfd_open, libc::SYS_getpriority,
    libc::SYS_setpriority, libc::SYS_sched_getparam, libc::SYS_sched_setparam, libc::SYS_sched_getscheduler,
    libc::SYS_sched_setscheduler, libc::SYS_open, libc::SYS_openat, libc::SYS_readlink, libc::SYS_getpgrp,
    // An image must know which sockets form a pair.
    libc::SYS_socketpair,
];

/// These calls stop too, and rule out an image: they change state outside the process, or state that an image
/// does not keep.
#[rustfmt::skip]
pub(super) const PREVENTS_SNAPSHOT: &[c_long] = &[
    libc::SYS_creat, libc::SYS_openat2, libc::SYS_truncate, libc::SYS_unlink, libc::SYS_unlinkat,
    libc::SYS_rename, libc::SYS_renameat, libc::SYS_renameat2, libc::SYS_mkdir, libc::SYS_mkdirat,
    libc::SYS_rmdir, libc::SYS_link, libc::SYS_linkat, libc::SYS_symlink, libc::SYS_symlinkat,
    libc::SYS_mknod, libc::SYS_mknodat, libc::SYS_bind, libc::SYS_setsockopt, libc::SYS_shmget,
    libc::SYS_semget, libc::SYS_msgget, libc::SYS_mq_open, libc::SYS_io_setup, libc::SYS_unshare,
    libc::SYS_chmod, libc::SYS_fchmod, libc::SYS_fchmodat, libc::SYS_chown, libc::SYS_fchown,
    libc::SYS_fchownat, libc::SYS_utimensat, libc::SYS_setxattr, libc::SYS_fsetxattr,
];

/// These calls of a server do not stop, with few exceptions: they concern only the process itself.
#[rustfmt::skip]
const PROCESS_LOCAL: &[c_long] = &[
    libc::SYS_brk, libc::SYS_munmap, libc::SYS_mprotect, libc::SYS_mremap, libc::SYS_madvise,
    libc::SYS_mincore, libc::SYS_membarrier, libc::SYS_get_mempolicy, libc::SYS_pkey_alloc,
    libc::SYS_pkey_free, libc::SYS_pkey_mprotect, libc::SYS_rt_sigaction, libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn, libc::SYS_rt_sigpending, libc::SYS_sigaltstack, libc::SYS_signalfd,
    libc::SYS_signalfd4, libc::SYS_restart_syscall, libc::SYS_clone, libc::SYS_fork, libc::SYS_vfork,
    libc::SYS_exit_group, libc::SYS_set_robust_list, libc::SYS_get_robust_list, libc::SYS_arch_prctl,
    libc::SYS_prctl, libc::SYS_pipe, libc::SYS_pipe2, libc::SYS_eventfd, libc::SYS_eventfd2,
    libc::SYS_memfd_create, libc::SYS_clock_getres,
    libc::SYS_sched_get_priority_max, libc::SYS_sched_get_priority_min,
];

/// These fail as on an older kernel. Only C libraries call them, and always fall back.
const OPTIONAL: &[c_long] = &[libc::SYS_rseq, libc::SYS_clone3];

/// The tracer cannot tell what these wait for. They fail too, unless a handler can answer them.
#[rustfmt::skip]
const LEFT_TO_HANDLER: &[c_long] = &[
    libc::SYS_io_uring_setup, libc::SYS_futex_waitv, libc::SYS_splice, libc::SYS_vmsplice, libc::SYS_tee,
    libc::SYS_sendfile, libc::SYS_preadv2, libc::SYS_pwritev2,
];

/// The tracer has rules for these calls only if a server makes them.
#[rustfmt::skip]
const OF_SERVERS: &[c_long] = &[
    libc::SYS_getrlimit, libc::SYS_setrlimit, libc::SYS_prlimit64, libc::SYS_adjtimex,
    libc::SYS_clock_adjtime, libc::SYS_settimeofday, libc::SYS_clock_settime, libc::SYS_capget,
    libc::SYS_capset, libc::SYS_ioprio_get,
];

/// The options of `prctl` that stop in a server.
#[rustfmt::skip]
const STOPPED_OPTIONS: [c_int; 9] = [
    libc::PR_GET_TSC, libc::PR_SET_TSC, libc::PR_GET_NO_NEW_PRIVS, libc::PR_SET_NO_NEW_PRIVS,
    libc::PR_SET_DUMPABLE, libc::PR_SET_SECCOMP, libc::PR_SET_SECUREBITS, libc::PR_CAPBSET_DROP,
    libc::PR_SET_PDEATHSIG,
];

/// The flags of `clone` that would make a namespace of the real machine.
#[rustfmt::skip]
const NAMESPACES: [c_int; 7] = [
    libc::CLONE_NEWUSER, libc::CLONE_NEWNS, libc::CLONE_NEWPID, libc::CLONE_NEWNET, libc::CLONE_NEWIPC,
    libc::CLONE_NEWUTS, libc::CLONE_NEWCGROUP,
];

/// Whether the tracer has rules for the call.
pub(super) fn is_known(call: c_long) -> bool {
    STOPPED.contains(&call) || PROCESS_LOCAL.contains(&call) || OF_SERVERS.contains(&call)
}

fn common() -> Rules {
    let mut rules = Rules::default();
    rules.add(OPTIONAL, Always, Fail(libc::ENOSYS));
    rules.add(&[libc::SYS_rt_sigaction], Equals { argument: 0, value: libc::SIGSEGV }, Stop);
    rules
}

/// The filter of a server, which stops nearly all calls. It is to lie at `address`.
pub(super) fn for_server(address: u64, stops_allocations: bool) -> Vec<u8> {
    let mut rules = common();
    for value in STOPPED_OPTIONS {
        rules.add(&[libc::SYS_prctl], Equals { argument: 0, value }, Stop);
    }
    // A breakpoint destroys what these calls set, so the tracer has to see them.
    rules.add(&[libc::SYS_rt_sigaction], Equals { argument: 0, value: libc::SIGTRAP }, Stop);
    rules.add(&[libc::SYS_rt_sigprocmask, libc::SYS_rt_sigreturn], Always, Stop);
    rules.add(&[libc::SYS_clone], HasAll { argument: 0, flags: libc::CLONE_UNTRACED }, Stop);
    for flags in NAMESPACES {
        rules.add(&[libc::SYS_clone], HasAll { argument: 0, flags }, Stop);
    }
    rules.add(PROCESS_LOCAL, Always, Allow);
    // A fixed mapping may replace that of a file. It stops only if the handler's own filter asks for that.
    let flags = libc::MAP_ANONYMOUS | if stops_allocations { libc::MAP_FIXED } else { 0 };
    rules.add(&[libc::SYS_mmap], HasAll { argument: 3, flags }, Allow);
    rules.compile(Stop, address)
}

/// The filter of a program whose files and sockets are real.
pub(super) fn for_program(address: u64) -> Vec<u8> {
    let mut rules = common();
    rules.add(STOPPED, Always, Stop);
    rules.add(PREVENTS_SNAPSHOT, Always, Stop);
    rules.add(LEFT_TO_HANDLER, Always, Fail(libc::ENOSYS));
    for value in [libc::F_SETLKW, libc::F_OFD_SETLKW, libc::F_SETOWN] {
        rules.add(&[libc::SYS_fcntl], Equals { argument: 1, value }, Stop);
    }
    rules.add(&[libc::SYS_prctl], Equals { argument: 0, value: libc::PR_SET_CHILD_SUBREAPER }, Stop);
    // Only the limits of another process need its ID.
    rules.add(&[libc::SYS_prlimit64], Equals { argument: 0, value: 0 }, Allow);
    rules.add(&[libc::SYS_prlimit64], Always, Stop);
    // Older kernels do not show that an eventfd is a semaphore.
    rules.add(&[libc::SYS_eventfd2], HasAll { argument: 1, flags: libc::EFD_SEMAPHORE }, Stop);
    // This advice would keep memory out of an image. V8 gives the first only for speed, so it is skipped.
    rules.add(&[libc::SYS_madvise], Equals { argument: 2, value: libc::MADV_DONTFORK }, Fail(0));
    rules.add(&[libc::SYS_madvise], Equals { argument: 2, value: libc::MADV_WIPEONFORK }, Fail(libc::EINVAL));
    rules.compile(Allow, address)
}

/// A filter that a handler can add to a server's, which is to lie at `address`. It stops the calls that can
/// make a mapping writable, and with `stops_unmapping` also those that take pages out of the page table.
pub fn mapping_filter(address: u64, stops_unmapping: bool) -> Vec<u8> {
    let mut rules = Rules::default();
    let writes = HasAll { argument: 2, flags: libc::PROT_WRITE };
    rules.add(&[libc::SYS_mprotect, libc::SYS_pkey_mprotect], writes, Stop);
    if stops_unmapping {
        rules.add(&[libc::SYS_munmap, libc::SYS_mremap, libc::SYS_madvise], Always, Stop);
        rules.add(&[libc::SYS_mmap], HasAll { argument: 3, flags: libc::MAP_FIXED }, Stop);
    }
    rules.compile(Allow, address)
}
