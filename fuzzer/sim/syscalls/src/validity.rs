//! The arguments that Linux refuses before it looks at any state. Programs pass such values to learn what a
//! kernel supports, and the code that answers a call may assume that it gets none.

use crate::call::{Call, Result, fail};
use libc::c_int;
use syscalls::Sysno as S;

/// Linux refuses to poll more descriptors than a process may have, and no process may have more than this.
pub(crate) const DESCRIPTORS_MAX: u32 = 1 << 20;
/// More events than this would overflow the ring of `io_setup`.
const RING_EVENTS_MAX: u32 = 1 << 23;

fn has_others(flags: u64, known: u32) -> bool {
    flags as u32 & !known != 0
}

fn has_all(flags: u64, wanted: u32) -> bool {
    flags as u32 & wanted == wanted
}

pub(crate) fn check(call: &Call<'_>) -> Result<()> {
    let [first, second, third, fourth, fifth, _] = call.arguments;
    let is_negative = |argument: u64| (argument as c_int).is_negative();
    let is_invalid = match call.name {
        S::epoll_create1 => has_others(first, libc::EPOLL_CLOEXEC as u32),
        S::poll | S::ppoll => second as u32 > DESCRIPTORS_MAX,
        S::select | S::pselect6 => is_negative(first),
        S::mmap if fourth as c_int & libc::MAP_ANONYMOUS == 0 && is_negative(fifth) => {
            return fail(libc::EBADF);
        }
        S::mmap => second == 0 || fourth as c_int & libc::MAP_TYPE == 0,
        S::mlockall => first as u32 == 0 || has_others(first, 0b111),
        S::mlock2 => has_others(third, libc::MLOCK_ONFAULT),
        S::socket => has_others(second, (0xf | libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) as u32),
        S::bind | S::connect => third as u32 as usize > size_of::<libc::sockaddr_storage>(),
        S::io_cancel if call.array::<1>(second).is_err() => return fail(libc::EFAULT),
        S::statx => {
            has_all(third, libc::AT_STATX_SYNC_TYPE as u32) || has_all(fourth, libc::STATX__RESERVED as u32)
        }
        S::sync_file_range => (second | third).cast_signed() < 0 || has_others(fourth, 0b111),
        S::fadvise64 => third.cast_signed() < 0 || fourth as u32 > libc::POSIX_FADV_NOREUSE as u32,
        S::io_setup => first as u32 > RING_EVENTS_MAX,
        S::getrandom => {
            let sources = libc::GRND_RANDOM | libc::GRND_INSECURE;
            has_others(third, sources | libc::GRND_NONBLOCK) || has_all(third, sources)
        }
        S::getrusage => !(libc::RUSAGE_CHILDREN..=libc::RUSAGE_THREAD).contains(&(first as c_int)),
        S::getpriority | S::setpriority if first as u32 <= 2 && is_negative(second) => {
            return fail(libc::ESRCH);
        }
        S::getpriority | S::setpriority => first as u32 > 2,
        S::sched_getparam | S::sched_setparam | S::sched_getscheduler | S::sched_setscheduler => {
            is_negative(first)
        }
        S::sched_getaffinity => second as u32 == 0 || !second.is_multiple_of(8),
        S::setpgid => is_negative(second),
        S::tgkill => first as c_int <= 0 || second as c_int <= 0,
        S::futex => {
            let is_requeue = matches!(second as c_int & 0x7f, libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE);
            !first.is_multiple_of(4) || is_requeue && is_negative(third | fourth)
        }
        S::timerfd_create => !matches!(
            first as c_int,
            libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME..=libc::CLOCK_BOOTTIME_ALARM
        ),
        S::timerfd_settime => {
            has_others(second, (libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET) as u32)
        }
        _ => false,
    };
    if is_invalid { fail(libc::EINVAL) } else { Ok(()) }
}
