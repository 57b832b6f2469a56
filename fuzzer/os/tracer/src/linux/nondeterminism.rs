//! Deterministic results for random bytes, clocks, counters, and the processor that a thread is on.

use super::clock::SCRATCH;
use super::layout::bytes_of;
use super::processor;
use super::signals::Masks;
use super::sys::{Registers, Tid, number};
use super::thread::{CORES, Id};
use super::timeouts::Unit;
use super::tracer::Tracer;
use rand_xoshiro::rand_core::Rng;
use std::arch::x86_64::CpuidResult;
use std::io;

/// Linux gives at most this many random bytes in one call.
const RANDOM_MAX: u64 = (32 << 20) - 1;
/// The memory that a program sees, whatever the real machine has.
const MEMORY: u64 = 16 << 30;

/// The instructions that trap. `rdtscp` has a third byte.
const RDTSC: [u8; 2] = [0x0f, 0x31];
const RDTSCP_START: [u8; 2] = [0x0f, 0x01];
const RDTSCP_END: [u8; 1] = [0xf9];
const CPUID: [u8; 2] = [0x0f, 0xa2];

impl Tracer {
    pub(super) fn fill_randomly(&mut self, tid: Tid, address: u64, length: u64) -> io::Result<i64> {
        let mut bytes = vec![0; length.min(RANDOM_MAX) as usize];
        self.random.fill_bytes(&mut bytes);
        tid.write(address, &bytes).map(|()| (bytes.len() as u64).cast_signed())
    }

    /// Answers a call whose real result would vary between runs. Returns false for any other call.
    pub(super) fn answer_nondeterministic(&mut self, id: Id) -> bool {
        let thread = self.thread(id);
        let Registers { rdi, rsi, rdx, .. } = thread.call;
        let tid = thread.tid;
        let put =
            |address: u64, bytes: &[u8]| (address == 0 || tid.write(address, bytes).is_ok()).then_some(0);
        let result = match number(&thread.call) {
            libc::SYS_getrandom => self.fill_randomly(tid, rdi, rsi).ok(),
            libc::SYS_clock_gettime => put(rsi, &Unit::Nanoseconds.bytes(self.clock.read(rdi as i32))),
            // The second argument is the time zone, which is obsolete.
            libc::SYS_gettimeofday => {
                put(rdi, &Unit::Microseconds.bytes(self.clock.read(libc::CLOCK_REALTIME)))
                    .and(put(rsi, &[0; 8]))
            }
            libc::SYS_time => {
                let seconds = self.clock.read(libc::CLOCK_REALTIME).as_secs();
                put(rdi, &seconds.to_le_bytes()).and(Some(seconds.cast_signed()))
            }
            libc::SYS_times => {
                let ticks = self.clock.now().as_millis() as u64 / 10;
                put(rdi, &bytes_of!(libc::tms { tms_utime: ticks })).and(Some(ticks.cast_signed()))
            }
            libc::SYS_getrusage => {
                let used = self.clock.now();
                let usage = bytes_of!(libc::rusage {
                    ru_utime.tv_sec: used.as_secs(),
                    ru_utime.tv_usec: used.subsec_micros(),
                });
                put(rsi, &usage)
            }
            libc::SYS_sysinfo => {
                let machine = bytes_of!(libc::sysinfo {
                    uptime: self.clock.read(libc::CLOCK_BOOTTIME).as_secs(),
                    totalram: MEMORY,
                    freeram: MEMORY / 2,
                    procs: 1,
                    mem_unit: 1
                });
                put(rdi, &machine)
            }
            libc::SYS_getcpu => put(rdi, &[0; 4]).and(put(rsi, &[0; 4])),
            libc::SYS_sched_getaffinity => put(rdx, &u64::from(CORES).to_le_bytes()).and(Some(8)),
            libc::SYS_sched_setaffinity => Some(0),
            _ => return false,
        };
        self.answer(id, result.unwrap_or(-i64::from(libc::EFAULT)));
        true
    }

    /// Emulates `rdtsc`, `rdtscp` and `cpuid`, which raise `SIGSEGV`. Returns false if the signal has another
    /// cause.
    pub(super) fn answer_instruction(&mut self, id: Id) -> io::Result<bool> {
        let tid = self.thread(id).tid;
        if tid.signal_info()?.code != libc::SI_KERNEL {
            return Ok(false);
        }
        let own = tid.registers()?;
        let Ok(code) = tid.read::<2>(own.rip) else { return Ok(false) };
        if code != CPUID && self.thread(id).inherited.forbids_counter {
            return Ok(false);
        }
        let counter = |length: u64, rcx| {
            let count = self.clock.read_counter();
            Registers { rax: count & 0xffff_ffff, rdx: count >> 32, rcx, rip: own.rip + length, ..own }
        };
        tid.set_registers(&match code {
            RDTSC => counter(2, own.rcx),
            RDTSCP_START if tid.read(own.rip + 2).is_ok_and(|last| last == RDTSCP_END) => counter(3, 0),
            CPUID => {
                let cpuid = if self.server.is_some() { processor::fixed } else { processor::masked };
                let CpuidResult { eax, ebx, ecx, edx } = cpuid(own.rax as u32, own.rcx as u32);
                Registers {
                    rax: eax.into(),
                    rbx: ebx.into(),
                    rcx: ecx.into(),
                    rdx: edx.into(),
                    rip: own.rip + 2,
                    ..own
                }
            }
            _ => return Ok(false),
        })?;
        let fault = 1 << (libc::SIGSEGV - 1);
        if let Some(action) = self.process_of(id).on_fault
            && Masks::of(tid)?.caught & fault == 0
        {
            tid.write(SCRATCH, &action)?;
            self.inject(id, libc::SYS_rt_sigaction, &[libc::SIGSEGV as u64, SCRATCH, 0, 8])?;
            tid.set_mask(tid.mask()? | fault)?;
        }
        Ok(true)
    }
}
