//! The clock: two pages that every traced process maps, one of code and one of data.

use super::sys::{Words, own_path};
use crate::step::Reading;
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// The address of the pages. It is below 2 GiB, so that it fits in an instruction, and in a range that
/// sanitizers leave to the program.
pub(super) const START: u64 = 0x6fff_0000;
const LENGTH: u64 = 0x2000;

/// The code that takes the place of `clock_gettime`.
pub(super) const GET_TIME: u64 = START;
/// The instruction `syscall`.
pub(super) const SYSCALL: u64 = START + 0x100;
/// The code that can take the place of `gettimeofday`, and of `time`.
pub(super) const TIME_OF_DAY: u64 = START + 0x200;
pub(super) const SECONDS: u64 = START + 0x280;
/// Nanoseconds that the caller has let pass.
const PASSED: u64 = START + 0x1000;
/// Nanoseconds that readings have added.
const TICKS: u64 = PASSED + 8;
/// For each clock ID, the nanoseconds that it shows at the start.
const ORIGINS: u64 = TICKS + 8;
/// Room for the arguments of one call. Only one thread runs at a time.
pub(super) const SCRATCH: u64 = PASSED + 0x100;
pub(super) const SCRATCH_BYTES: usize = (START + LENGTH - SCRATCH) as usize;
const _: () = assert!(ORIGINS + 8 * CLOCKS as u64 <= SCRATCH);

/// The nanoseconds that each reading adds, about its real cost. So no two readings are equal, and a busy wait
/// for a deadline ends.
const TICK: u8 = 32;
/// One reading in this many stops for the tracer, so a loop that watches the clock is paused at the same
/// place every time.
const READINGS: u64 = 256;
/// The value of monotonic clocks at the start. It is not 0, because programs subtract from it.
const UPTIME: Duration = Duration::from_hours(24);
/// Their value after a reboot. It is lower, so that readings from before the reboot lie in the future.
const UPTIME_AFTER_REBOOT: Duration = Duration::from_hours(1);
/// The earliest date, 2030-01-01. Programs count from dates of their own, which must lie in the past.
const DATE: Duration = Duration::from_hours(525_960);
const YEAR_SECONDS: u64 = 365 * 86_400;
/// Clock IDs are below this.
const CLOCKS: u8 = 12;

/// Simulated time, common to all processes that are traced with it. Copies share it.
#[derive(Clone, Debug)]
pub struct Clock(Arc<Pages>);

#[derive(Debug)]
struct Pages {
    file: File,
    /// The counters at [`PASSED`] and [`TICKS`].
    words: Words,
    /// The wall-clock time at the start, in nanoseconds.
    date: AtomicU64,
    /// What monotonic clocks and the processor's counter add to the time, in nanoseconds. It wraps if the
    /// machine has booted late.
    uptime: u64,
}

/// A change of the time of day.
#[derive(Clone, Copy)]
pub(super) struct Jump {
    pub(super) from: Duration,
    pub(super) to: Duration,
}

impl Jump {
    /// When the clock now shows the time of day that it would have shown at `deadline`.
    pub(super) fn moved(self, deadline: Duration) -> Duration {
        deadline.saturating_add(self.from).saturating_sub(self.to)
    }
}

impl Clock {
    /// A clock at 0. The seed picks the second of 2030 that programs see as the start date.
    ///
    /// # Errors
    /// The system has no memory or file descriptor for it.
    pub fn new(seed: u64) -> io::Result<Self> {
        Self::with_uptime(seed, nanoseconds(UPTIME))
    }

    /// The clock of a machine that boots again at the time `now`. Its monotonic clocks start over, and so
    /// does the processor's counter, from which Go seeds its scheduler.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub fn rebooted(seed: u64, now: Duration) -> io::Result<Self> {
        let uptime = nanoseconds(UPTIME_AFTER_REBOOT).wrapping_sub(nanoseconds(now));
        let clock = Self::with_uptime(seed, uptime)?;
        clock.advance_to(now);
        Ok(clock)
    }

    /// A clock that shows the same, and runs on its own.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub fn copy(&self) -> io::Result<Self> {
        let copy = Self::with_uptime(0, self.0.uptime)?;
        copy.0.date.store(self.0.date.load(Relaxed), Relaxed);
        copy.set(self.reading());
        copy.shift_date(0).map(|()| copy)
    }

    fn with_uptime(seed: u64, uptime: u64) -> io::Result<Self> {
        let date = DATE + Duration::from_secs(seed % YEAR_SECONDS);
        let file = File::from(memfd_create("misrule-clock", MemfdFlags::CLOEXEC)?);
        file.set_len(LENGTH)?;
        let words = Words::map(&file, PASSED - START)?;
        let clock = Self(Arc::new(Pages { file, words, date: nanoseconds(date).into(), uptime }));
        for (address, bytes) in [
            (GET_TIME, get_time()),
            (SYSCALL, vec![0x0f, 0x05]),
            (TIME_OF_DAY, time_of_day()),
            (SECONDS, seconds()),
        ] {
            clock.0.file.write_all_at(&bytes, address - START)?;
        }
        clock.shift_date(0).map(|()| clock)
    }

    /// Moves the wall clock forward by `by` nanoseconds. Sleeps until a time of day follow in their next
    /// step.
    ///
    /// # Errors
    /// The system has no memory for it.
    pub fn shift_date(&self, by: i64) -> io::Result<()> {
        self.0.date.fetch_add(by as u64, Relaxed);
        let origins = (0..CLOCKS.into()).flat_map(|id| self.origin(id).to_le_bytes());
        self.0.file.write_all_at(&origins.collect::<Vec<_>>(), ORIGINS - START)
    }

    /// What monotonic clocks show.
    pub fn uptime(&self) -> Duration {
        self.shown(libc::CLOCK_MONOTONIC, self.now())
    }

    /// The wall-clock time at the start, with all jumps since.
    pub fn date(&self) -> Duration {
        Duration::from_nanos(self.0.date.load(Relaxed))
    }

    /// The time since the start.
    pub fn now(&self) -> Duration {
        let [passed, ticks] = self.0.words.get();
        Duration::from_nanos(passed.load(Relaxed).wrapping_add(ticks.load(Relaxed)))
    }

    /// Sets the time, unless it is later already. This wakes no sleeping thread.
    pub fn advance_to(&self, time: Duration) {
        let [passed, ticks] = self.0.words.get();
        passed.fetch_max(nanoseconds(time).saturating_sub(ticks.load(Relaxed)), Relaxed);
    }

    /// The clock's whole state, which determines what programs read next.
    pub fn reading(&self) -> Reading {
        Reading { words: self.0.words.get().each_ref().map(|word| word.load(Relaxed)), date: self.date() }
    }

    /// Counts readings that nobody has made, so that another one is the next to stop.
    pub(super) fn skip_readings(&self, count: u32) {
        let [_, ticks] = self.0.words.get();
        ticks.fetch_add(u64::from(count) * u64::from(TICK), Relaxed);
    }

    pub(super) fn set(&self, reading: Reading) {
        debug_assert_eq!(reading.date, self.date());
        self.0.words.get().iter().zip(reading.words).for_each(|(word, value)| word.store(value, Relaxed));
    }

    /// The nanoseconds that a clock shows at the start. Clocks of CPU time show the time since then.
    fn origin(&self, id: i32) -> u64 {
        match id {
            _ if Self::shows_date(id) => nanoseconds(self.date()),
            _ if Self::shows_cpu_time(id) => 0,
            _ => self.0.uptime,
        }
    }

    /// Reads the clock with this ID for a program.
    pub(super) fn read(&self, id: i32) -> Duration {
        let now = self.now() + Duration::from_nanos(TICK.into());
        self.advance_to(now);
        self.shown(id, now)
    }

    /// Reads the processor's counter for a program. It counts nanoseconds.
    pub(super) fn read_counter(&self) -> u64 {
        nanoseconds(self.read(libc::CLOCK_PROCESS_CPUTIME_ID)).wrapping_add(self.0.uptime)
    }

    fn shown(&self, id: i32, time: Duration) -> Duration {
        Duration::from_nanos(self.origin(id).wrapping_add(nanoseconds(time)))
    }

    /// Whether the clock with this ID shows the time of day.
    pub(super) fn shows_date(id: i32) -> bool {
        matches!(
            id,
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_REALTIME_ALARM | libc::CLOCK_TAI
        )
    }

    /// Whether it shows the CPU time of a process or a thread.
    pub(super) fn shows_cpu_time(id: i32) -> bool {
        matches!(id, ..0 | libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID)
    }

    /// Whether the deadline of a timer is a time of day. Monotonic time is always far smaller.
    pub(super) fn is_dated(&self, shown: Duration) -> bool {
        shown > self.date() / 2
    }

    /// The time since the start at which a program's clock shows `shown`.
    pub(super) fn when(&self, shown: Duration, is_dated: bool) -> Duration {
        if is_dated {
            return shown.saturating_sub(self.date());
        }
        (shown + self.now()).saturating_sub(self.uptime())
    }

    /// Where another process can open the pages.
    pub(super) fn path(&self) -> String {
        own_path(&self.0.file)
    }
}

/// Maps the pages in a tracee. `call` makes a system call there, and `path` is the address of their
/// [path](Clock::path) in its memory.
pub(super) fn map(
    path: u64,
    placement: libc::c_int,
    mut call: impl FnMut(libc::c_long, &[u64]) -> io::Result<u64>,
) -> io::Result<()> {
    let file = call(libc::SYS_open, &[path, libc::O_RDWR as u64])?;
    let access = (libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC) as u64;
    let mapped = call(libc::SYS_mmap, &[START, LENGTH, access, (libc::MAP_SHARED | placement) as u64, file])?;
    call(libc::SYS_close, &[file])?;
    if mapped == START { Ok(()) } else { Err(io::ErrorKind::AddrInUse.into()) }
}

fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

/// The machine code of `clock_gettime(edi, rsi)`.
fn get_time() -> Vec<u8> {
    let at = |instruction: &[u8], address: u64| [instruction, &(address as u32).to_le_bytes()].concat();
    let tick = [
        vec![0x89, 0xff],                                 // mov edi, edi
        vec![0xb8, TICK, 0, 0, 0],                        // mov eax, TICK
        at(&[0xf0, 0x48, 0x0f, 0xc1, 0x04, 0x25], TICKS), // lock xadd [TICKS], rax
        at(&[0xa9], (READINGS - 1) * u64::from(TICK)),    // test eax, (READINGS - 1) * TICK
    ]
    .concat();
    let read = [
        at(&[0x48, 0x03, 0x04, 0x25], PASSED),  // add rax, [PASSED]
        at(&[0x48, 0x03, 0x04, 0xfd], ORIGINS), // add rax, [ORIGINS + 8 * rdi]
        at(&[0xb9], 1_000_000_000),             // mov ecx, 1e9
        vec![0x31, 0xd2],                       // xor edx, edx
        vec![0x48, 0xf7, 0xf1],                 // div rcx
        vec![0x48, 0x89, 0x06],                 // mov [rsi], rax
        vec![0x48, 0x89, 0x56, 0x08],           // mov [rsi + 8], rdx
        vec![0x31, 0xc0, 0xc3],                 // xor eax, eax; ret
    ]
    .concat();
    let skip = read.len() as u8;
    [
        vec![0x83, 0xff, CLOCKS, 0x73, tick.len() as u8 + 2 + skip], // cmp edi, CLOCKS; jae stop
        tick,
        vec![0x74, skip], // jz stop
        read,
        system_call(libc::SYS_clock_gettime).to_vec(), // stop:
    ]
    .concat()
}

/// The machine code that calls `clock_gettime(CLOCK_REALTIME, rsi)`.
fn get_date() -> Vec<u8> {
    // xor edi, edi; mov eax, GET_TIME; call rax
    [&[0x31, 0xff, 0xb8][..], &(GET_TIME as u32).to_le_bytes(), &[0xff, 0xd0]].concat()
}

/// The machine code of `gettimeofday(rdi, rsi)`. It leaves the obsolete time zone to the tracer.
fn time_of_day() -> Vec<u8> {
    let read = [
        vec![0x57, 0x48, 0x89, 0xfe], // push rdi; mov rsi, rdi
        get_date(),
        vec![0x5e, 0x8b, 0x46, 0x08], // pop rsi; mov eax, [rsi + 8]
        vec![0xb9, 0xe8, 0x03, 0, 0], // mov ecx, 1000
        vec![0x31, 0xd2, 0xf7, 0xf1], // xor edx, edx; div ecx
        vec![0x48, 0x89, 0x46, 0x08], // mov [rsi + 8], rax
        vec![0x31, 0xc0, 0xc3],       // xor eax, eax; ret
    ]
    .concat();
    let skip = read.len() as u8;
    [
        vec![0x48, 0x85, 0xff, 0x74, 5 + skip], // test rdi, rdi; jz stop
        vec![0x48, 0x85, 0xf6, 0x75, skip],     // test rsi, rsi; jnz stop
        read,
        system_call(libc::SYS_gettimeofday).to_vec(), // stop:
    ]
    .concat()
}

/// The machine code of `time(rdi)`.
fn seconds() -> Vec<u8> {
    [
        vec![0x57, 0x50, 0x50, 0x48, 0x89, 0xe6], // push rdi; push rax; push rax; mov rsi, rsp
        get_date(),
        vec![0x58, 0x5f, 0x5f],             // pop rax; pop rdi; pop rdi
        vec![0x48, 0x85, 0xff, 0x74, 0x03], // test rdi, rdi; jz done
        vec![0x48, 0x89, 0x07, 0xc3],       // mov [rdi], rax; done: ret
    ]
    .concat()
}

/// The machine code of `mov eax, number; syscall; ret`.
pub(super) fn system_call(number: libc::c_long) -> [u8; 8] {
    let [low, high, ..] = number.to_le_bytes();
    [0xb8, low, high, 0, 0, 0x0f, 0x05, 0xc3]
}
