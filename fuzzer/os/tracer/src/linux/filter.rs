//! The seccomp filter: which system calls stop for the tracer, and which fail.

use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W, c_int, c_long};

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

/// A handler never sees these calls, unless the first filter stops them: they concern only the process
/// itself.
#[rustfmt::skip]
const PROCESS_LOCAL: &[c_long] = &[
    libc::SYS_brk, libc::SYS_munmap, libc::SYS_mprotect, libc::SYS_mremap, libc::SYS_madvise,
    libc::SYS_mincore, libc::SYS_membarrier, libc::SYS_get_mempolicy, libc::SYS_pkey_alloc,
    libc::SYS_pkey_free, libc::SYS_pkey_mprotect, libc::SYS_rt_sigaction, libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn, libc::SYS_rt_sigpending, libc::SYS_sigaltstack, libc::SYS_signalfd,
    libc::SYS_signalfd4, libc::SYS_restart_syscall, libc::SYS_clone, libc::SYS_fork, libc::SYS_vfork,
    libc::SYS_exit_group, libc::SYS_set_robust_list, libc::SYS_get_robust_list, libc::SYS_arch_prctl,
    libc::SYS_prctl, libc::SYS_pipe, libc::SYS_pipe2, libc::SYS_eventfd, libc::SYS_eventfd2,
    libc::SYS_memfd_create, libc::SYS_umask, libc::SYS_clock_getres, libc::SYS_capget,
    libc::SYS_sched_get_priority_max, libc::SYS_sched_get_priority_min, libc::SYS_ioprio_get,
];

/// Advice for `madvise` that would keep memory out of an image, and the error that it gets. V8 gives the
/// first only for speed.
const ADVICE: [(c_int, c_int); 2] = [(libc::MADV_DONTFORK, 0), (libc::MADV_WIPEONFORK, libc::EINVAL)];

/// These stop if the argument at this position has one of these values.
const STOPPED_FOR: [(c_long, u32, &[c_int]); 3] = [
    (libc::SYS_fcntl, 1, &[libc::F_SETLKW, libc::F_OFD_SETLKW, libc::F_SETOWN]),
    (libc::SYS_prctl, 0, &[libc::PR_SET_CHILD_SUBREAPER]),
    (libc::SYS_rt_sigaction, 0, &[libc::SIGSEGV]),
];

/// These fail as on an older kernel, and libraries then use calls that the tracer knows.
const MISSING: [c_long; 10] = [
    libc::SYS_io_uring_setup,
    libc::SYS_rseq,
    libc::SYS_clone3,
    libc::SYS_futex_waitv,
    libc::SYS_splice,
    libc::SYS_vmsplice,
    libc::SYS_tee,
    libc::SYS_sendfile,
    libc::SYS_preadv2,
    libc::SYS_pwritev2,
];

/// `AUDIT_ARCH_X86_64`
const ARCHITECTURE: u32 = 0xc000_003e;

/// A `sock_filter`. A jump skips `yes` or `no` instructions.
fn instruction(code: u32, value: u32, yes: u8, no: u8) -> [u8; 8] {
    (u64::from(code) | u64::from(yes) << 16 | u64::from(no) << 24 | u64::from(value) << 32).to_le_bytes()
}

/// Offsets are those of `seccomp_data`: the call's number, the architecture, the instruction pointer, the
/// arguments.
fn load(offset: u32) -> [u8; 8] {
    instruction(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0)
}

fn load_argument(at: u32) -> [u8; 8] {
    load(16 + 8 * at)
}

fn equals(value: u32, yes: u8, no: u8) -> [u8; 8] {
    instruction(BPF_JMP | BPF_JEQ, value, yes, no)
}

/// The instructions that stop a call, and that allow it.
fn verdicts() -> [[u8; 8]; 2] {
    [libc::SECCOMP_RET_TRACE, libc::SECCOMP_RET_ALLOW].map(|verdict| instruction(BPF_RET, verdict, 0, 0))
}

/// Whether the tracer has rules for the call.
pub(super) fn is_stopped(call: c_long) -> bool {
    STOPPED.contains(&call) || PROCESS_LOCAL.contains(&call)
}

/// A second filter, which stops all calls but the [`PROCESS_LOCAL`] ones.
pub(super) fn for_handler(address: u64) -> Vec<u8> {
    let [stop, allow] = verdicts();
    let mut all = vec![load(0)];
    all.extend(PROCESS_LOCAL.iter().flat_map(|call| [equals(*call as u32, 0, 1), allow]));
    let is_anonymous = instruction(BPF_JMP | BPF_JSET, libc::MAP_ANONYMOUS as u32, 0, 1);
    all.extend([equals(libc::SYS_mmap as u32, 0, 3), load_argument(3), is_anonymous, allow, stop]);
    placed(all, address)
}

/// The filter of every program.
pub(super) fn program(address: u64) -> Vec<u8> {
    let [stop, allow] = verdicts();
    let fail = |error: c_int| instruction(BPF_RET, libc::SECCOMP_RET_ERRNO | error as u32, 0, 0);
    let mut all = vec![load(4), equals(ARCHITECTURE, 1, 0), allow, load(0)];
    let mut add = |call: c_long, test: &[[u8; 8]]| {
        all.push(equals(call as u32, 0, test.len() as u8));
        all.extend(test);
    };
    for call in STOPPED.iter().chain(PREVENTS_SNAPSHOT) {
        add(*call, &[stop]);
    }
    for call in MISSING {
        add(call, &[fail(libc::ENOSYS)]);
    }
    for (call, at, values) in STOPPED_FOR {
        let tests = values.iter().flat_map(|value| [equals(*value as u32, 0, 1), stop]);
        add(call, &[load_argument(at)].into_iter().chain(tests).chain([allow]).collect::<Vec<_>>());
    }
    // Only the limits of another process need its ID.
    add(libc::SYS_prlimit64, &[load_argument(0), equals(0, 1, 0), stop, allow]);
    // Older kernels do not show that an eventfd is a semaphore.
    let is_semaphore = instruction(BPF_JMP | BPF_JSET, libc::EFD_SEMAPHORE as u32, 0, 1);
    add(libc::SYS_eventfd2, &[load_argument(1), is_semaphore, stop, allow]);
    let tests = ADVICE.map(|(advice, error)| [equals(advice as u32, 0, 1), fail(error)]);
    add(libc::SYS_madvise, &[&[load_argument(2)], tests.as_flattened(), &[allow]].concat());
    all.push(allow);
    placed(all, address)
}

/// A `sock_fprog` that lies at `address`, with its instructions behind it.
fn placed(all: Vec<[u8; 8]>, address: u64) -> Vec<u8> {
    [(all.len() as u64).to_le_bytes(), (address + 16).to_le_bytes()]
        .into_iter()
        .chain(all)
        .flatten()
        .collect()
}
