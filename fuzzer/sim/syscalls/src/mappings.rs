//! Mappings of the node's files. A program maps the kernel's copy of a file, and the kernel finds its stores
//! by comparing the pages in its page table. So the kernel must hear of each change to a writable mapping.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::mapping_filter::{self, Stops};
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_abi::OnDescriptor;
use misrule_kernel::files::{FileType, Mapper, Region};
use misrule_tracer::{Mapping, Outcome};
use misrule_world::PAGE;
use std::fs::{self, File};
use std::ops::Range;
use syscalls::Sysno as S;

/// A process's page table is emptied after the kernel has looked at it this often, so that pages which were
/// touched long ago cost nothing.
const LOOKS_MAX: u32 = 8;
/// A smaller mapping costs less to compare than to empty.
const TRIMMED_MIN: u64 = 256 << 10;

fn pages_at(start: Address, length: u64) -> Range<u64> {
    start..start.saturating_add(length).checked_next_multiple_of(PAGE.into()).unwrap_or(u64::MAX)
}

fn overlap(one: &Range<u64>, other: &Range<u64>) -> Range<u64> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// The caller's shared mappings of files in memory, or only the writable ones.
fn regions(call: &Call<'_>, only_writable: bool) -> Result<Vec<Region>> {
    let maps = fs::read(call.memory.entry("maps")).map_err(Error::Lost)?;
    let maps = String::from_utf8_lossy(&maps);
    let copies =
        maps.lines().filter(|line| line.ends_with("/memfd:mapped (deleted)")).filter_map(Mapping::parse);
    let shared = copies.filter(|it| it.has('s') && (!only_writable || it.has('w')));
    Ok(shared.map(|it| Region { addresses: it.range, offset: it.offset, copy: it.inode }).collect())
}

impl SimulatedSyscalls {
    pub(crate) fn mmap(
        &mut self,
        call: &mut Call<'_>,
        address: Address,
        length: u64,
        access: c_int,
        flags: c_int,
        number: c_int,
        offset: u64,
    ) -> Result {
        let replaces = flags & libc::MAP_FIXED != 0 && self.is_watched(call, address, length);
        let file = if flags & libc::MAP_ANONYMOUS == 0 { self.usable_file(call, number)? } else { None };
        let Some(file) = file else { return self.pass_or_watch(call, replaces) };
        if file.file_type != FileType::Regular {
            return fail(libc::ENODEV);
        }
        let is_shared = flags & libc::MAP_SHARED != 0;
        let is_writable = is_shared && access & libc::PROT_WRITE != 0;
        let may_write = is_shared && file.mode.writes;
        let is_on_disk = self.is_on_disk(file);
        // As ext4 on a disk that is no persistent memory.
        if is_on_disk && flags & libc::MAP_SYNC != 0 {
            return fail(libc::EOPNOTSUPP);
        }
        let copy = self.on(file.fd, OnDescriptor::Map { is_writable })?;
        if may_write && is_on_disk && !is_writable {
            self.require_stops(call, Stops::ForProtection)?;
        }
        let map = |call: &mut Call<'_>| {
            let number =
                call.open_ours(copy as c_int, if may_write { libc::O_RDWR } else { libc::O_RDONLY })? as u64;
            let mapped = call.real(S::mmap, &[address, length, access as u64, flags as u64, number, offset]);
            call.real(S::close, &[number]).and(mapped)
        };
        if replaces || is_writable && is_on_disk { self.watch(call, map) } else { map(call).map(count) }
    }

    pub(crate) fn mprotect(&mut self, call: &mut Call<'_>, address: Address, length: u64) -> Result {
        let pages = pages_at(address, length);
        let is_of_file =
            regions(call, false)?.iter().any(|region| !overlap(&region.addresses, &pages).is_empty());
        self.pass_or_watch(call, is_of_file)
    }

    pub(crate) fn munmap(&mut self, call: &mut Call<'_>, address: Address, length: u64) -> Result {
        self.pass_or_watch(call, self.is_watched(call, address, length))
    }

    pub(crate) fn mremap(
        &mut self,
        call: &mut Call<'_>,
        address: Address,
        length: u64,
        new_length: u64,
        flags: c_int,
        new_address: Address,
    ) -> Result {
        let replaces = flags & libc::MREMAP_FIXED != 0 && self.is_watched(call, new_address, new_length);
        // The length 0 asks for a second mapping.
        self.pass_or_watch(call, replaces || self.is_watched(call, address, length.max(1)))
    }

    pub(crate) fn madvise(
        &mut self,
        call: &mut Call<'_>,
        address: Address,
        length: u64,
        advice: c_int,
    ) -> Result {
        let is_watched = self.is_watched(call, address, length);
        if is_watched && advice == libc::MADV_REMOVE {
            return self.fail_as_unavailable("MADV_REMOVE".to_owned(), libc::EOPNOTSUPP);
        }
        self.pass_or_watch(call, is_watched)
    }

    pub(crate) fn msync(
        &mut self,
        call: &mut Call<'_>,
        address: Address,
        length: u64,
        flags: c_int,
    ) -> Result {
        // Linux checks the arguments, and has nothing to do for a file in memory.
        if flags & !libc::MS_INVALIDATE != libc::MS_SYNC || !address.is_multiple_of(PAGE.into()) {
            return Ok(Outcome::Pass);
        }
        if let Some(wait) = self.stall(call) {
            return Ok(wait);
        }
        for region in regions(call, false)? {
            let part = overlap(&region.addresses, &pages_at(address, length));
            if !part.is_empty() {
                let in_file = |address| region.offset + (address - region.addresses.start);
                self.on_files(|state| {
                    state.sync_mapped_range(region.copy, in_file(part.start)..in_file(part.end))
                })?;
            }
        }
        call.real_with(&[]).and(DONE)
    }

    /// Whether the kernel looks for the caller's stores at any of these addresses.
    fn is_watched(&self, call: &Call<'_>, address: Address, length: u64) -> bool {
        let has_part = |region: &Region| !overlap(&region.addresses, &pages_at(address, length)).is_empty();
        self.machine
            .with(|state| state.mapper(call.process).is_some_and(|it| it.regions.iter().any(has_part)))
    }

    fn pass_or_watch(&mut self, call: &mut Call<'_>, concerns_file: bool) -> Result {
        if concerns_file { self.watch(call, |call| call.real_with(&[])) } else { Ok(Outcome::Pass) }
    }

    /// Changes the caller's mappings without losing a store.
    fn watch(&mut self, call: &mut Call<'_>, change: impl FnOnce(&mut Call<'_>) -> Result<usize>) -> Result {
        self.require_stops(call, Stops::ForUnmapping)?;
        self.on_files(|state| state.remove_mapper(call.process))?;
        let result = change(call);
        self.report_mappings(call).and(result).map(count)
    }

    fn report_mappings(&self, call: &Call<'_>) -> Result<()> {
        // Without it, the kernel compares all pages, which only takes longer.
        let page_table = File::open(call.memory.entry("pagemap")).ok().map(Into::into);
        let mapper = Mapper { page_table, regions: regions(call, true)?, looks: 0 };
        self.on_files(|state| state.set_mapper(call.process, mapper))
    }

    fn require_stops(&mut self, call: &mut Call<'_>, wanted: Stops) -> Result<()> {
        let stops = &mut self.process(call.process).inherited.stops;
        if *stops < wanted {
            mapping_filter::install(call, wanted)?;
            *stops = wanted;
        }
        Ok(())
    }

    /// The page table of a new process is unknown until its first call.
    pub(crate) fn inherit_mappings(&mut self, parent: u32, child: u32) {
        if let Some(regions) = self.machine.with(|state| Some(state.mapper(parent)?.regions.clone())) {
            // The kernel has noted the shortage, if there is one.
            _ = self
                .on_files(|state| state.set_mapper(child, Mapper { page_table: None, regions, looks: 0 }));
            self.files.unwatched.insert(child);
        }
    }

    pub(crate) fn watch_new_process(&mut self, call: &Call<'_>) -> Result<()> {
        if self.files.unwatched.remove(&call.process) { self.report_mappings(call) } else { Ok(()) }
    }

    /// Takes the pages of large mappings out of the caller's page table, if that is due. They keep their
    /// bytes.
    pub(crate) fn trim_page_table(&mut self, call: &mut Call<'_>) -> Result<()> {
        let is_large = |region: &Region| region.addresses.end - region.addresses.start >= TRIMMED_MIN;
        let is_due = |mapper: &Mapper| mapper.looks >= LOOKS_MAX && mapper.regions.iter().any(is_large);
        if self.machine.with(|state| state.mapper(call.process).is_some_and(is_due)) {
            self.watch(call, |call| {
                for Region { addresses, .. } in regions(call, true)?.into_iter().filter(is_large) {
                    // It fails for locked pages, which then stay in the table.
                    call.try_real(
                        S::madvise,
                        &[addresses.start, addresses.end - addresses.start, libc::MADV_DONTNEED as u64],
                    )?;
                }
                Ok(0)
            })?;
        }
        Ok(())
    }
}
