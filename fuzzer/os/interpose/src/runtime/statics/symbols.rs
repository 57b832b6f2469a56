//! Reads the program's symbol table. A stripped program has none.

use super::{Group, Static, Statics};
use object::read::elf::ElfFile64;
use object::{Endianness, Object, ObjectSection, ObjectSegment, ObjectSymbol, SymbolKind};
use std::fs::File;
use std::os::fd::AsRawFd;
use std::ptr;

/// None of the wanted statics has more bytes, so the names of most symbols need not be read.
const SIZE_MAX: u64 = 128;

pub(super) fn statics() -> Option<Statics> {
    with_program(search)
}

/// Maps the program's file, since only a small part of it is read.
fn with_program<R>(read: impl FnOnce(&[u8]) -> Option<R>) -> Option<R> {
    let file = File::open("/proc/self/exe").ok().filter(|_| crate::IS_ACTIVE)?;
    let len = usize::try_from(file.metadata().ok()?.len()).ok()?;
    // SAFETY: a new mapping replaces nothing, Linux lets nobody write to a running program, and the result
    // borrows nothing.
    unsafe {
        let start = libc::mmap(ptr::null_mut(), len, libc::PROT_READ, libc::MAP_PRIVATE, file.as_raw_fd(), 0);
        let result =
            (start != libc::MAP_FAILED).then(|| read(std::slice::from_raw_parts(start.cast(), len)))?;
        libc::munmap(start, len);
        result
    }
}

fn search(program: &[u8]) -> Option<Statics> {
    let elf = ElfFile64::<Endianness>::parse(program).ok()?;
    let first = elf.segments().map(|segment| segment.address()).min()?;
    let is_small = |size: u64| (1..=SIZE_MAX).contains(&size);
    let small = elf.symbols().filter(|it| is_small(it.size()) && it.kind() == SymbolKind::Data);
    let small: Vec<_> = small.filter_map(|it| Some((it.name().ok()?, it))).collect();
    // Both of Rust's manglings have each name of a path after its length.
    let named = |names: &[&str]| -> Vec<Static> {
        let fitting = small.iter().filter(|(path, _)| names.iter().all(|name| path.contains(name)));
        let found = fitting.filter_map(|(_, symbol)| {
            let section = elf.section_by_index(symbol.section_index()?).ok()?;
            let stored = section.data_range(symbol.address(), symbol.size()).ok()?.unwrap_or_default();
            let address = crate::kernel::points::program().start + (symbol.address() - first) as usize;
            matches!(section.name(), Ok(".data" | ".bss")).then(|| Static {
                // SAFETY: these bytes of the program are writable, and stay where they are.
                bytes: unsafe {
                    std::slice::from_raw_parts(ptr::with_exposed_provenance(address), symbol.size() as usize)
                },
                initial: (0..symbol.size() as usize).map(|at| stored.get(at).copied().unwrap_or(0)).collect(),
            })
        });
        found.collect()
    };
    let mut counters = named(&["10rayon_core8registry", "14XorShift64Star", "7COUNTER"]);
    if crate::runtime::untested_tokio().is_none() {
        counters.extend(named(&["5tokio4loom3std4rand7COUNTER"]));
    }
    let mut pool = named(&["10rayon_core8registry12THE_REGISTRY"]);
    pool.extend(named(&["10rayon_core8registry16THE_REGISTRY_SET"]));
    if pool.iter().map(|it| it.bytes.len()).ne([size_of::<usize>(), size_of::<std::sync::Once>()]) {
        pool.clear();
    }
    let mut budgets = named(&["18aws_smithy_runtime", "8standard12TOKEN_BUCKET"]);
    budgets.extend(named(&["18aws_smithy_runtime", "8standard19CLIENT_RATE_LIMITER"]));
    let [pool, budgets] = [pool, budgets].map(|statics| Group { statics, ..Group::default() });
    Some(Statics { counters, pool, budgets })
}
