//! The seccomp filter: which system calls stop for the tracer.

use libc::{
    BPF_ABS, BPF_JEQ, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W, SECCOMP_RET_ALLOW, SECCOMP_RET_TRACE, c_long,
};

/// When a call stops.
#[derive(Clone, Copy)]
enum When {
    Always,
    /// The argument at this position is not null.
    Given(u32),
    /// The 32-bit argument at this position is not negative.
    Finite(u32),
    /// It is positive. Event loops often poll with 0, and each stop costs two context switches.
    Positive(u32),
}

const CALLS: [(c_long, When); 20] = [
    (libc::SYS_futex, When::Given(3)),
    (libc::SYS_epoll_pwait, When::Positive(3)),
    (libc::SYS_epoll_wait, When::Positive(3)),
    (libc::SYS_epoll_pwait2, When::Given(3)),
    (libc::SYS_nanosleep, When::Always),
    (libc::SYS_clock_nanosleep, When::Always),
    (libc::SYS_poll, When::Finite(2)),
    (libc::SYS_ppoll, When::Given(2)),
    (libc::SYS_select, When::Given(4)),
    (libc::SYS_pselect6, When::Given(4)),
    (libc::SYS_rt_sigtimedwait, When::Given(2)),
    (libc::SYS_clock_gettime, When::Always),
    (libc::SYS_gettimeofday, When::Always),
    (libc::SYS_time, When::Always),
    (libc::SYS_timerfd_settime, When::Always),
    (libc::SYS_setitimer, When::Always),
    (libc::SYS_alarm, When::Always),
    (libc::SYS_timer_settime, When::Always),
    (libc::SYS_io_uring_setup, When::Always),
    (libc::SYS_connect, When::Always),
];

/// `AUDIT_ARCH_X86_64`
const ARCHITECTURE: u32 = 0xc000_003e;

/// A `sock_filter`. A jump skips `yes` or `no` instructions.
fn instruction(code: u32, value: u32, yes: u8, no: u8) -> [u8; 8] {
    (u64::from(code) | u64::from(yes) << 16 | u64::from(no) << 24 | u64::from(value) << 32).to_le_bytes()
}

/// A `sock_fprog` that lies at `address`, with its instructions behind it.
pub(super) fn program(address: u64) -> Vec<u8> {
    // Offsets are those of `seccomp_data`: the call's number, the architecture, the instruction pointer, the arguments.
    let load = |offset| instruction(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0);
    let low = |at: u32| load(16 + 8 * at);
    let high = |at: u32| load(20 + 8 * at);
    let equals = |value, yes, no| instruction(BPF_JMP | BPF_JEQ, value, yes, no);
    let is_negative = |yes| instruction(BPF_JMP | BPF_JSET, 1 << 31, yes, 0);
    let stop = instruction(BPF_RET, SECCOMP_RET_TRACE, 0, 0);
    let allow = instruction(BPF_RET, SECCOMP_RET_ALLOW, 0, 0);
    let mut all = vec![load(4), equals(ARCHITECTURE, 1, 0), allow, load(0)];
    for (number, when) in CALLS {
        let test = match when {
            When::Always => vec![stop],
            When::Given(at) => vec![low(at), equals(0, 0, 2), high(at), equals(0, 1, 0), stop, allow],
            When::Finite(at) => vec![low(at), is_negative(1), stop, allow],
            When::Positive(at) => vec![low(at), is_negative(2), equals(0, 1, 0), stop, allow],
        };
        all.push(equals(number as u32, 0, test.len() as u8));
        all.extend(test);
    }
    all.push(allow);
    [(all.len() as u64).to_le_bytes(), (address + 16).to_le_bytes()]
        .into_iter()
        .chain(all)
        .flatten()
        .collect()
}
