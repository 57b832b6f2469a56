//! The errors that Linux gives for a bad address, ID or value in a call that the tracer answers itself.

use crate::linux::sys::{Registers, Tid, number};
use crate::linux::tasks::{CALLER, INIT, OUTER_GROUP};
use crate::linux::thread::Id;
use crate::linux::timeouts::Unit;
use crate::linux::tracer::Tracer;
use libc::{EFAULT, EINVAL, EPERM, ESRCH, c_int};

/// A mode of `adjtimex` that only the C library sets, together with `ADJ_OFFSET`.
const ADJ_ADJTIME: c_int = 0x8000;
/// The offset of the process ID in the header of `capget` and `capset`.
const HEADER_PID: u64 = 4;

fn require(holds: bool, error: c_int) -> Result<(), c_int> {
    if holds { Ok(()) } else { Err(error) }
}

fn int_at(tid: Tid, address: u64) -> Result<c_int, c_int> {
    tid.read(address).map(c_int::from_le_bytes).or(Err(EFAULT))
}

fn check_time(tid: Tid, address: u64, unit: Unit) -> Result<(), c_int> {
    let fraction = u128::from_le_bytes(tid.read(address).or(Err(EFAULT))?) >> 64;
    let second = if unit == Unit::Microseconds { 1_000_000 } else { 1_000_000_000 };
    require(fraction < second && unit.read(tid, address).is_some(), EINVAL)
}

fn check_adjustment(tid: Tid, address: u64) -> Result<(), c_int> {
    let modes = int_at(tid, address)?;
    require(modes & ADJ_ADJTIME == 0 || modes & libc::ADJ_OFFSET.cast_signed() != 0, EINVAL)
}

fn check_policy(policy: c_int, priority: c_int) -> Result<(), c_int> {
    match policy & !libc::SCHED_RESET_ON_FORK {
        libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE => require(priority == 0, EINVAL),
        libc::SCHED_FIFO | libc::SCHED_RR => require((1..=99).contains(&priority), EINVAL),
        _ => Err(EINVAL),
    }
}

impl Tracer {
    /// The ID 0 stands for the caller.
    fn check_exists(&mut self, id: Id) -> Result<(), c_int> {
        require(matches!(id, 0 | INIT | CALLER) || self.server().namespace.member(id).is_some(), ESRCH)
    }

    fn check_group(&mut self, group: Id) -> Result<(), c_int> {
        let namespace = &self.server().namespace;
        let has_it =
            || namespace.members().iter().any(|it| it.id == group || namespace.group_of(it) == group);
        require(matches!(group, 0 | OUTER_GROUP) || has_it(), EPERM)
    }

    pub(super) fn check_call(&mut self, id: Id, tid: Tid, call: &Registers) -> Result<(), c_int> {
        let Registers { rdi, rsi, rdx, .. } = *call;
        match number(call) {
            libc::SYS_clock_nanosleep => match rdi as c_int {
                libc::CLOCK_THREAD_CPUTIME_ID..=libc::CLOCK_MONOTONIC_COARSE => Err(libc::EOPNOTSUPP),
                clock if clock > libc::CLOCK_TAI => Err(EINVAL),
                _ => Ok(()),
            },
            libc::SYS_settimeofday if rdi != 0 => check_time(tid, rdi, Unit::Microseconds),
            libc::SYS_clock_settime => check_time(tid, rsi, Unit::Nanoseconds),
            libc::SYS_adjtimex => check_adjustment(tid, rdi),
            libc::SYS_clock_adjtime => check_adjustment(tid, rsi),
            libc::SYS_timer_gettime if self.process_of(id).timers.posix(rdi as c_int).is_some() => {
                require(rsi != 0, EFAULT)
            }
            libc::SYS_capget if rsi != 0 => {
                let named = int_at(tid, rdi.wrapping_add(HEADER_PID))?;
                self.check_exists(named.try_into().or(Err(EINVAL))?)
            }
            libc::SYS_capset => {
                require([0, id].contains(&int_at(tid, rdi.wrapping_add(HEADER_PID))?.cast_unsigned()), EPERM)
            }
            libc::SYS_sched_getscheduler | libc::SYS_sched_getaffinity | libc::SYS_sched_setaffinity => {
                self.check_exists(rdi as Id)
            }
            libc::SYS_sched_setscheduler => {
                require(rdx != 0, EINVAL)?;
                let priority = int_at(tid, rdx)?;
                self.check_exists(rdi as Id).and(check_policy(rsi as c_int, priority))
            }
            libc::SYS_setpgid => self.check_exists(rdi as Id).and_then(|()| self.check_group(rsi as Id)),
            libc::SYS_rt_sigqueueinfo => require(rdi as c_int > 0, ESRCH),
            _ => Ok(()),
        }
    }
}
