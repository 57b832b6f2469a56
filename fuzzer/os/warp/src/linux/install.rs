//! Prepares a process that has just loaded a program, before its first instruction.

use super::clock;
use super::sys::{Registers, SET_CPUID, Tid, succeeded};
use super::thread::Id;
use super::tracer::Tracer;
use object::{Object, ObjectSymbol};
use rustix::process::{Resource, getrlimit};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// The code segment of 64-bit programs.
const LONG_MODE: u64 = 0x33;

/// The stack, the heap and later mappings of a process each start at one of so many places.
const PLACES: u64 = 1 << 13;
const PAGE: u64 = 4_096;
/// glibc aligns the heap of each thread to this.
const ARENA: u64 = 64 << 20;

impl Tracer {
    /// Maps the clock, redirects the vDSO, and installs the filter unless the process has inherited it. The thread stays stopped.
    pub(super) fn install(&mut self, id: Id) -> io::Result<()> {
        // Out of `execve`, which would overwrite the registers.
        self.finish_call(id)?;
        let tid = self.thread(id).tid;
        let entry = tid.registers()?;
        if entry.cs != LONG_MODE {
            return Err(io::Error::other("it is no 64-bit program"));
        }
        let first = tid.read(entry.rip)?;
        tid.patch(entry.rip, [0x0f, 0x05, 0, 0, 0, 0, 0, 0])?;
        self.map_clock(id, entry.rip, entry.rsp)?;
        tid.patch(entry.rip, first)?;
        let vector = fs::read(format!("/proc/{}/auxv", tid.0))?;
        for pair in vector.as_chunks().0.iter().map(|pair| u128::from_le_bytes(*pair)) {
            match (pair as u64, (pair >> 64) as u64) {
                (libc::AT_SYSINFO_EHDR, start) => redirect(tid, start)?,
                (libc::AT_RANDOM, address) => _ = self.fill_randomly(tid, address, 16),
                _ => {}
            }
        }
        self.shift_addresses(id, entry, vector.len())?;
        if !std::mem::replace(&mut self.has_filter, true) {
            succeeded(self.inject(id, libc::SYS_prctl, &[libc::PR_SET_NO_NEW_PRIVS as u64, 1])?)?;
            succeeded(self.inject(
                id,
                libc::SYS_seccomp,
                &[libc::SECCOMP_SET_MODE_FILTER.into(), 0, clock::FILTER],
            )?)?;
            self.inject(id, libc::SYS_prctl, &[libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64])?;
        }
        // Not every processor can trap it.
        self.inject(id, libc::SYS_arch_prctl, &[SET_CPUID, 0]).map(drop)
    }

    /// Programs make seeds and IDs of addresses, so those of two processes must differ, as they do without the tracer.
    fn shift_addresses(&mut self, id: Id, entry: Registers, vector_length: usize) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let place = u64::from(id) % PLACES;
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE) as u64;
        let stride = if getrlimit(Resource::As).current.is_none() { ARENA + PAGE } else { PAGE };
        self.inject(id, libc::SYS_mmap, &[0, place * stride, libc::PROT_NONE as u64, flags, u64::MAX])?;
        let heap = succeeded(self.inject(id, libc::SYS_brk, &[])?)?;
        self.inject(id, libc::SYS_brk, &[heap + place * PAGE])?;
        // The stack has a count, the arguments and the variables, each list with a zero at its end, and the auxiliary vector.
        let word = |at: u64| tid.read(entry.rsp + 8 * at).map(u64::from_le_bytes);
        let mut last = word(0)? + 2;
        while word(last)? != 0 {
            last += 1;
        }
        let mut lists = vec![0; 8 * (last as usize + 1) + vector_length];
        tid.read_into(entry.rsp, &mut lists)?;
        // Rounded, so that the size of the environment seldom matters.
        let rsp = (entry.rsp - lists.len() as u64) / (16 * PAGE) * (16 * PAGE) - 16 * place;
        // Only the process itself can make its stack grow.
        if self.inject(id, libc::SYS_sigaltstack, &[0, rsp])? == 0 {
            tid.write(rsp, &lists)?;
            tid.set_registers(&Registers { rsp, ..entry })?;
        }
        Ok(())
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

/// Overwrites the first bytes of the vDSO's functions. Without a vDSO, a program makes calls that the filter stops.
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

/// An offset in the vDSO, and what to write there.
type Patch = (u64, [u8; 8]);

fn patches(image: &[u8]) -> Option<Vec<Patch>> {
    let elf = object::read::elf::ElfFile64::<object::Endianness>::parse(image).ok()?;
    // mov eax, GET_TIME; jmp rax
    let [a, b, c, d, ..] = clock::GET_TIME.to_le_bytes();
    let functions = [
        ("__vdso_clock_gettime", [0xb8, a, b, c, d, 0xff, 0xe0, 0x90]),
        ("__vdso_gettimeofday", clock::system_call(libc::SYS_gettimeofday)),
        ("__vdso_time", clock::system_call(libc::SYS_time)),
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
