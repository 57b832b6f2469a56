//! Prepares a process that has just loaded a program, before its first instruction.

use super::clock;
use super::filter;
use super::maps::range_of;
use super::server_state::NOBODY;
use super::sys::{SET_CPUID, Tid, succeeded};
use super::thread::Id;
use super::tracer::Tracer;
use object::{Object, ObjectSymbol};
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// The code segment of 64-bit programs.
const LONG_MODE: u64 = 0x33;

impl Tracer {
    /// Maps the clock and redirects the vDSO. The thread stays stopped.
    pub(super) fn install(&mut self, id: Id) -> io::Result<()> {
        // Leave `execve` first, since its return would overwrite the registers.
        self.finish_call(id)?;
        let tid = self.thread(id).tid;
        let entry = tid.registers()?;
        if entry.cs != LONG_MODE {
            return Err(io::Error::other("it is not a 64-bit program"));
        }
        let first = tid.read(entry.rip)?;
        tid.patch(entry.rip, [0x0f, 0x05, 0, 0, 0, 0, 0, 0])?;
        self.map_clock(id, entry.rip, entry.rsp)?;
        tid.patch(entry.rip, first)?;
        let vector = fs::read(format!("/proc/{}/auxv", tid.0))?;
        let pairs = vector.as_chunks().0.iter().map(|pair| u128::from_le_bytes(*pair));
        let mut vector: Vec<_> = pairs.map(|pair| [pair as u64, (pair >> 64) as u64]).collect();
        for pair in &mut vector {
            match *pair {
                [libc::AT_SYSINFO_EHDR, start] => redirect(tid, start)?,
                // Otherwise the program would start with real entropy.
                [libc::AT_RANDOM, address] => _ = self.fill_randomly(tid, address, 16)?,
                [libc::AT_UID..=libc::AT_EGID, _] if self.server.is_some() => pair[1] = NOBODY.into(),
                _ => {}
            }
        }
        self.shift_addresses(id, vector)?;
        // Not every processor can trap `cpuid`, so the result is ignored.
        self.inject(id, libc::SYS_arch_prctl, &[SET_CPUID, 0]).map(drop)
    }

    /// Installs the filter and the trap for `rdtsc` in the first process. All others inherit them.
    pub(super) fn confine(&mut self, id: Id) -> io::Result<()> {
        let filter = match &self.server {
            Some(server) => filter::for_server(clock::SCRATCH, server.watches_allocations),
            None => filter::for_program(clock::SCRATCH),
        };
        assert!(filter.len() <= clock::SCRATCH_BYTES, "the filter fits in the scratch memory");
        self.reset_inherited(id)?;
        self.thread(id).tid.write(clock::SCRATCH, &filter)?;
        succeeded(self.inject(id, libc::SYS_prctl, &[libc::PR_SET_NO_NEW_PRIVS as u64, 1])?)?;
        let mode = libc::SECCOMP_SET_MODE_FILTER.into();
        succeeded(self.inject(id, libc::SYS_seccomp, &[mode, 0, clock::SCRATCH])?)?;
        self.inject(id, libc::SYS_prctl, &[libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64]).map(drop)
    }

    fn map_clock(&mut self, id: Id, entry: u64, stack: u64) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let mut path = self.clock.path().into_bytes();
        path.resize(64, 0);
        let address = stack - path.len() as u64;
        tid.write(address, &path)?;
        clock::map(address, libc::MAP_FIXED_NOREPLACE, |call, arguments| {
            succeeded(self.inject_at(id, entry, call, arguments)?)
        })?;
        // The path differs from run to run, and a program may read its stack before it writes it.
        tid.write(address, &[0; 64])
    }
}

/// Overwrites the first bytes of the vDSO's functions. Without a vDSO, a program makes calls that the filter
/// stops.
fn redirect(tid: Tid, start: u64) -> io::Result<()> {
    static PATCHES: OnceLock<Option<Vec<Patch>>> = OnceLock::new();
    let patches = if let Some(patches) = PATCHES.get() {
        patches
    } else {
        let image = own_vdso()?;
        PATCHES.get_or_init(|| patches(&image))
    };
    let patches = patches.as_ref().ok_or(io::ErrorKind::Unsupported)?;
    patches.iter().try_for_each(|(offset, code)| tid.patch(start + offset, *code))
}

/// The vDSO, which is the same in all processes.
fn own_vdso() -> io::Result<Vec<u8>> {
    let maps = fs::read_to_string("/proc/self/maps")?;
    let line = maps.lines().find(|line| line.ends_with("[vdso]"));
    let Range { start, end } = line.and_then(range_of).ok_or(io::ErrorKind::Unsupported)?;
    let mut image = vec![0; (end - start) as usize];
    File::open("/proc/self/mem")?.read_exact_at(&mut image, start)?;
    Ok(image)
}

/// An offset in the vDSO, and what to write there.
type Patch = (u64, [u8; 8]);

fn patches(image: &[u8]) -> Option<Vec<Patch>> {
    let elf = object::read::elf::ElfFile64::<object::Endianness>::parse(image).ok()?;
    let jump = |address: u64| {
        let [a, b, c, d, ..] = address.to_le_bytes();
        // mov eax, address; jmp rax
        [0xb8, a, b, c, d, 0xff, 0xe0, 0x90]
    };
    let functions = [
        ("__vdso_clock_gettime", jump(clock::GET_TIME)),
        ("__vdso_gettimeofday", jump(clock::TIME_OF_DAY)),
        ("__vdso_time", jump(clock::SECONDS)),
        ("__vdso_getcpu", clock::system_call(libc::SYS_getcpu)),
    ];
    // mov rax, -ENOSYS; ret. Only newer kernels have it.
    let random = ("__vdso_getrandom", [0x48, 0xc7, 0xc0, 0xda, 0xff, 0xff, 0xff, 0xc3]);
    let patch = |(name, code)| {
        let symbol = elf.dynamic_symbols().find(|symbol| symbol.name() == Ok(name))?;
        Some((symbol.address(), code))
    };
    functions.into_iter().map(patch).chain(patch(random).map(Some)).collect()
}
