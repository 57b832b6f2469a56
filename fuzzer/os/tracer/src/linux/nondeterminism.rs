//! Deterministic results for random bytes, clocks, counters, and the processor that a thread is on.

use super::clock::SCRATCH;
use super::signals::Masks;
use super::sys::{Registers, Tid, allow_cpuid, number};
use super::thread::Id;
use super::timeouts::Unit;
use super::tracer::Tracer;
use rand_xoshiro::rand_core::Rng;
use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};

/// Linux gives at most this many random bytes in one call.
const RANDOM_MAX: u64 = (32 << 20) - 1;
/// The machine that a program sees, whatever the real one is: two processors, and this much memory.
const PROCESSORS: u64 = 0b11;
const MEMORY: u64 = 16 << 30;

/// Makes `cpuid` trap on the tracer's thread too. Linux writes a register at each switch between threads that
/// differ in this, and under a hypervisor that takes four times as long as the rest of a stop.
pub(super) fn trap_cpuid() {
    // The standard library caches the result of `cpuid`. Fill that cache while the instruction still works.
    std::hint::black_box(is_x86_feature_detected!("tbm"));
    allow_cpuid(false);
}

/// The result of `cpuid`, without the processor's ID and without the features `rdrand`, `rdseed` and `rdpid`.
fn cpuid(leaf: u32, part: u32) -> CpuidResult {
    // Cached, because `cpuid` is slow under a hypervisor.
    static KNOWN: Mutex<BTreeMap<(u32, u32), CpuidResult>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let real = *known.entry((leaf, part)).or_insert_with(|| {
        allow_cpuid(true);
        let real = __cpuid_count(leaf, part);
        trap_cpuid();
        real
    });
    match (leaf, part) {
        (1, _) => CpuidResult { ebx: real.ebx & 0x00ff_ffff, ecx: real.ecx & !(1 << 30), ..real },
        (7, 0) => CpuidResult { ebx: real.ebx & !(1 << 18), ecx: real.ecx & !(1 << 22), ..real },
        (0xb | 0x1f, _) => CpuidResult { edx: 0, ..real },
        _ => real,
    }
}

fn words(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

impl Tracer {
    pub(super) fn fill_randomly(&mut self, tid: Tid, address: u64, length: u64) -> Option<i64> {
        let mut bytes = vec![0; length.min(RANDOM_MAX) as usize];
        self.random.fill_bytes(&mut bytes);
        tid.write(address, &bytes).ok()?;
        bytes.len().try_into().ok()
    }

    /// Answers a call whose real result would vary between runs. Returns false for any other call.
    pub(super) fn answer_nondeterministic(&mut self, id: Id) -> bool {
        let thread = self.thread(id);
        let Registers { rdi, rsi, rdx, .. } = thread.call;
        let tid = thread.tid;
        let put =
            |address: u64, bytes: &[u8]| (address == 0 || tid.write(address, bytes).is_ok()).then_some(0);
        let result = match number(&thread.call) {
            libc::SYS_getrandom => self.fill_randomly(tid, rdi, rsi),
            libc::SYS_clock_gettime => put(rsi, &Unit::Nanoseconds.bytes(self.clock.read(rdi as i32))),
            // The second argument is the time zone, which is obsolete.
            libc::SYS_gettimeofday => {
                put(rdi, &Unit::Microseconds.bytes(self.clock.read(0))).and(put(rsi, &[0; 8]))
            }
            libc::SYS_time => {
                let seconds = self.clock.read(0).as_secs();
                put(rdi, &seconds.to_le_bytes()).and(Some(seconds.cast_signed()))
            }
            libc::SYS_times => {
                let ticks = self.clock.now().as_millis() as u64 / 10;
                put(rdi, &words(&[ticks, 0, 0, 0])).and(Some(ticks.cast_signed()))
            }
            libc::SYS_getrusage => {
                put(rsi, &[&Unit::Microseconds.bytes(self.clock.now())[..], &[0; 128]].concat())
            }
            libc::SYS_sysinfo => {
                let uptime = self.clock.read(libc::CLOCK_BOOTTIME).as_secs();
                put(rdi, &words(&[uptime, 0, 0, 0, MEMORY, MEMORY / 2, 0, 0, 0, 0, 1, 0, 0, 1]))
            }
            libc::SYS_getcpu => put(rdi, &[0; 4]).and(put(rsi, &[0; 4])),
            libc::SYS_sched_getaffinity => put(rdx, &PROCESSORS.to_le_bytes()).and(Some(8)),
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
        let counter = |length: u64, rcx| {
            let count = self.clock.read(libc::CLOCK_MONOTONIC).as_nanos() as u64;
            Registers { rax: count & 0xffff_ffff, rdx: count >> 32, rcx, rip: own.rip + length, ..own }
        };
        tid.set_registers(&match code {
            [0x0f, 0x31] => counter(2, own.rcx),
            [0x0f, 0x01] if tid.read(own.rip + 2).is_ok_and(|last| last == [0xf9]) => counter(3, 0),
            [0x0f, 0xa2] => {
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
