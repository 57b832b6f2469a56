//! Shifts the memory layout of each process by its ID. Programs derive seeds and IDs from addresses, so two
//! processes must get different addresses, as they do without the tracer.

use super::maps::range_of;
use super::sys::{Registers, Tid, succeeded};
use super::thread::Id;
use super::tracer::Tracer;
use object::read::elf::{FileHeader, ProgramHeader};
use object::{LittleEndian, ReadRef, elf};
use rustix::process::{Resource, getrlimit};
use std::fs::{self, File};
use std::io::{self, Read};
use std::ops::Range;

/// The number of different offsets for the program, the stack, the heap and later mappings of a process.
const PLACES: u64 = 1 << 13;
const PAGE: u64 = 4_096;
/// glibc aligns the heap of each thread to this.
const ARENA: u64 = 64 << 20;
/// The number of different offsets for those heaps in a server, which is enough to tell all nodes apart.
const ARENA_PLACES: u64 = 16;
const UNUSED: u64 = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE) as u64;

/// The address range and the alignment of a program with this entry point. `None` unless it is
/// position-independent.
fn extent<'a>(file: impl ReadRef<'a>, entry: u64) -> Option<(Range<u64>, u64)> {
    let header = elf::FileHeader64::<LittleEndian>::parse(file).ok()?;
    let base = entry.checked_sub(header.e_entry(LittleEndian)).filter(|base| *base != 0)?;
    let all = header.program_headers(LittleEndian, file).ok()?;
    let loaded = || all.iter().filter(|part| part.p_type(LittleEndian) == elf::PT_LOAD);
    let start = loaded().map(|part| part.p_vaddr(LittleEndian)).min()? / PAGE * PAGE;
    let end = loaded().map(|part| part.p_vaddr(LittleEndian) + part.p_memsz(LittleEndian)).max()?;
    let alignment = loaded().map(|part| part.p_align(LittleEndian)).max()?.clamp(PAGE, ARENA);
    Some((base + start..base + end.next_multiple_of(PAGE), alignment))
}

fn head_of_program(tid: Tid) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    File::open(format!("/proc/{}/exe", tid.0))?.take(PAGE).read_to_end(&mut head)?;
    Ok(head)
}

impl Tracer {
    /// The thread must be stopped before its first instruction. `vector` is its auxiliary vector.
    pub(super) fn shift_addresses(&mut self, id: Id, mut vector: Vec<[u64; 2]>) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let place = u64::from(id) % PLACES;
        self.move_program(id, place, &mut vector)?;
        self.shift_mappings(id, place)?;
        let heap = succeeded(self.inject(id, libc::SYS_brk, &[])?)?;
        self.inject(id, libc::SYS_brk, &[heap + place * PAGE])?;
        // The stack has a count, the arguments and the variables, each list with a zero at its end, and the
        // auxiliary vector.
        let entry = tid.registers()?;
        let word = |at: u64| tid.read(entry.rsp + 8 * at).map(u64::from_le_bytes);
        let mut last = word(0)? + 2;
        while word(last)? != 0 {
            last += 1;
        }
        let mut lists = vec![0; 8 * (last as usize + 1)];
        tid.read_into(entry.rsp, &mut lists)?;
        lists.extend(vector.as_flattened().iter().flat_map(|word| word.to_le_bytes()));
        self.process_of(id).vector = vector;
        // Rounded, so that the size of the environment seldom matters.
        let lower = (entry.rsp - lists.len() as u64) / (16 * PAGE) * (16 * PAGE) - 16 * place;
        // Only the process itself can make its stack grow.
        let rsp = if self.inject(id, libc::SYS_sigaltstack, &[0, lower])? == 0 { lower } else { entry.rsp };
        tid.write(rsp, &lists)?;
        tid.set_registers(&Registers { rsp, ..entry })
    }

    /// Reserves the addresses at which Linux would put the next mappings.
    fn shift_mappings(&mut self, id: Id, place: u64) -> io::Result<()> {
        let is_server = self.server.is_some();
        let mut reserve = |address, length| {
            self.inject(id, libc::SYS_mmap, &[address, length, libc::PROT_NONE as u64, UNUSED, u64::MAX])
        };
        if !is_server {
            let stride = if getrlimit(Resource::As).current.is_none() { ARENA + PAGE } else { PAGE };
            return reserve(0, place * stride).map(drop);
        }
        // A server's addresses must not depend on `ulimit -v`. Single pages keep an arena out as well as a
        // huge reservation does, and fit under any limit.
        let top = succeeded(reserve(0, (place + 1) * PAGE)?)?;
        (1..=place % ARENA_PLACES).try_for_each(|count| reserve(top - count * ARENA, PAGE).map(drop))
    }

    /// Nothing is relocated yet, so only the vector and the registers know where the program is.
    fn move_program(&mut self, id: Id, place: u64, vector: &mut [[u64; 2]]) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let entry = vector.iter().find(|[key, _]| *key == libc::AT_ENTRY).map_or(0, |[_, value]| *value);
        let head = match head_of_program(tid) {
            // An unreadable program stays in its place in each execution, which a shortage would not repeat.
            Err(error) if !crate::is_shortage(&error) => return Ok(()),
            head => head?,
        };
        let Some((old, alignment)) = extent(head.as_slice(), entry) else { return Ok(()) };
        let maps = fs::read_to_string(format!("/proc/{}/maps", tid.0))?;
        let all = || maps.lines().filter_map(range_of);
        // The vDSO may lie just below.
        let distance = (old.end - old.start + 16 * PAGE).next_multiple_of(alignment) + place * alignment;
        let Some(start) = old.start.checked_sub(distance) else { return Ok(()) };
        if all().any(|other| other.start < old.end - distance && start < other.end) {
            return Ok(());
        }
        for Range { start, end } in all().filter(|part| old.contains(&part.start)) {
            let moves = (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64;
            let length = end - start;
            succeeded(self.inject(
                id,
                libc::SYS_mremap,
                &[start, length, length, moves, start - distance],
            )?)?;
        }
        // Reserve the vacated range, or the first mappings of a static program would land there in every
        // process.
        let between = all().filter(|other| (old.end - distance..old.start).contains(&other.start));
        let edges = between.flat_map(|other| [other.start, other.end]);
        let edges: Vec<u64> = [old.end - distance].into_iter().chain(edges).chain([old.end]).collect();
        for [start, end] in edges.as_chunks().0.iter().filter(|[start, end]| start < end) {
            let flags = UNUSED | libc::MAP_FIXED as u64;
            self.inject(id, libc::SYS_mmap, &[*start, end - start, libc::PROT_NONE as u64, flags, u64::MAX])?;
        }
        let mut registers = tid.registers()?;
        let own = vector.iter_mut().filter(|[key, _]| matches!(*key, libc::AT_PHDR | libc::AT_ENTRY));
        for address in own.map(|[_, value]| value).chain([&mut registers.rip]).filter(|it| old.contains(it)) {
            *address -= distance;
        }
        tid.set_registers(&registers)
    }
}
