//! Puts the clock into a process that has just loaded a program, before its first instruction.

use super::clock::{self, Clock};
use super::sys::{Registers, Stop, Tid, argument, next_stop};
use libc::{c_int, c_long};
use object::{Object, ObjectSymbol};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// The code segment of 64-bit programs.
const LONG_MODE: u64 = 0x33;

/// Maps the clock, redirects the vDSO, and installs the filter unless the process has inherited it. The thread stays stopped.
pub(super) fn install(tid: Tid, clock: &Clock, has_filter: bool) -> io::Result<()> {
    let mut caller = Caller { tid, signals: Vec::new() };
    // Out of `execve`, which would overwrite the registers.
    caller.run_to_call()?;
    let entry = tid.registers()?;
    if entry.cs != LONG_MODE {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let first = tid.read(entry.rip)?;
    tid.write(entry.rip, u64::from_le_bytes([0x0f, 0x05, 0, 0, 0, 0, 0, 0]))?;
    let result = caller.map(&entry, clock).and_then(|()| redirect(tid)).and_then(|()| {
        if !has_filter {
            caller.call(&entry, libc::SYS_prctl, &[number(libc::PR_SET_NO_NEW_PRIVS), 1])?;
            caller.call(
                &entry,
                libc::SYS_seccomp,
                &[libc::SECCOMP_SET_MODE_FILTER.into(), 0, clock::FILTER],
            )?;
        }
        Ok(())
    });
    tid.write(entry.rip, first)?;
    tid.set_registers(&entry)?;
    caller.signals.into_iter().for_each(|signal| tid.signal(signal));
    result
}

fn number(value: c_int) -> u64 {
    value.unsigned_abs().into()
}

/// Makes system calls in a stopped thread.
struct Caller {
    tid: Tid,
    /// Those that it should have got meanwhile.
    signals: Vec<c_int>,
}

impl Caller {
    fn run_to_call(&mut self) -> io::Result<()> {
        loop {
            self.tid.resume_to_call()?;
            match next_stop(Some(self.tid))?.1 {
                Stop::Call => return Ok(()),
                Stop::Ended(_) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Stop::Signal(signal) => self.signals.push(signal),
                Stop::Filtered | Stop::Exec | Stop::Other => {}
            }
        }
    }

    /// `entry` points at a `syscall` instruction.
    fn call(&mut self, entry: &Registers, call: c_long, arguments: &[u64]) -> io::Result<u64> {
        let mut registers = Registers { rax: call.unsigned_abs(), ..*entry };
        for at in 0..6 {
            *argument(&mut registers, at) = arguments.get(at).copied().unwrap_or(0);
        }
        self.tid.set_registers(&registers)?;
        self.run_to_call()?;
        self.run_to_call()?;
        let result = self.tid.registers()?.rax.cast_signed();
        u64::try_from(result).map_err(|_| io::Error::from_raw_os_error(-result as i32))
    }

    fn map(&mut self, entry: &Registers, clock: &Clock) -> io::Result<()> {
        let mut path = clock.path().into_bytes();
        path.resize(64, 0);
        let address = entry.rsp - path.len() as u64;
        for (word, at) in path.as_chunks().0.iter().zip((address..).step_by(8)) {
            self.tid.write(at, u64::from_le_bytes(*word))?;
        }
        let file = self.call(entry, libc::SYS_open, &[address, number(libc::O_RDWR)])?;
        let access = number(libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC);
        let flags = number(libc::MAP_SHARED | libc::MAP_FIXED_NOREPLACE);
        let mapped = self.call(entry, libc::SYS_mmap, &[clock::START, clock::LENGTH, access, flags, file]);
        self.call(entry, libc::SYS_close, &[file])?;
        if mapped? == clock::START { Ok(()) } else { Err(io::ErrorKind::AddrInUse.into()) }
    }
}

/// Overwrites the first bytes of the vDSO's clock functions. Without a vDSO, a program makes calls that the filter stops.
fn redirect(tid: Tid) -> io::Result<()> {
    static PATCHES: OnceLock<Option<Vec<(u64, u64)>>> = OnceLock::new();
    let vector = fs::read(format!("/proc/{}/auxv", tid.0))?;
    let mut pairs = vector.as_chunks().0.iter().map(|pair| u128::from_le_bytes(*pair));
    let Some(start) =
        pairs.find(|pair| *pair as u64 == libc::AT_SYSINFO_EHDR).map(|pair| (pair >> 64) as u64)
    else {
        return Ok(());
    };
    let patches = if let Some(patches) = PATCHES.get() {
        patches
    } else {
        let image = own_vdso()?;
        PATCHES.get_or_init(|| patches(&image))
    };
    let patches = patches.as_ref().ok_or(io::ErrorKind::Unsupported)?;
    patches.iter().try_for_each(|(offset, code)| tid.write(start + offset, *code))
}

/// The vDSO, which is the same in all processes.
fn own_vdso() -> io::Result<Vec<u8>> {
    let maps = fs::read_to_string("/proc/self/maps")?;
    let (start, end) = vdso_in(&maps).ok_or(io::ErrorKind::Unsupported)?;
    let mut image = vec![0; (end - start) as usize];
    File::open("/proc/self/mem")?.read_exact_at(&mut image, start)?;
    Ok(image)
}

/// Where the vDSO starts and ends.
fn vdso_in(maps: &str) -> Option<(u64, u64)> {
    let line = maps.lines().find(|line| line.ends_with("[vdso]"))?;
    let (start, end) = line.split(' ').next()?.split_once('-')?;
    Some((u64::from_str_radix(start, 16).ok()?, u64::from_str_radix(end, 16).ok()?))
}

/// Offsets in the vDSO, and what to write there.
fn patches(image: &[u8]) -> Option<Vec<(u64, u64)>> {
    let elf = object::read::elf::ElfFile64::<object::Endianness>::parse(image).ok()?;
    // mov eax, GET_TIME; jmp rax
    let [a, b, c, d, ..] = clock::GET_TIME.to_le_bytes();
    let functions = [
        ("__vdso_clock_gettime", [0xb8, a, b, c, d, 0xff, 0xe0, 0x90]),
        ("__vdso_gettimeofday", clock::system_call(libc::SYS_gettimeofday)),
        ("__vdso_time", clock::system_call(libc::SYS_time)),
    ];
    let patch = |(name, code)| {
        let symbol = elf.dynamic_symbols().find(|symbol| symbol.name() == Ok(name))?;
        Some((symbol.address(), u64::from_le_bytes(code)))
    };
    functions.into_iter().map(patch).collect()
}
