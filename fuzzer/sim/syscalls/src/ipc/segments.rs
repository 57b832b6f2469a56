//! Shared memory. Its segments are files in memory that end with their program.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::layout::record;
use crate::node::ipc::segments::Segment;
use crate::node::ipc::{OWNERS, Object};
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, c_int, shmid_ds};
use misrule_kernel::files::memory_file;
use std::os::fd::AsRawFd;
use syscalls::Sysno as S;

/// The defaults of `kernel.shmmni`, and of both `kernel.shmmax` and `kernel.shmall`.
const SEGMENTS_MAX: usize = 4_096;
const SIZE_MAX: u64 = u64::MAX - (1 << 24);
// These commands and bits of the mode are from linux/shm.h.
const SHM_STAT: c_int = 13;
const SHM_INFO: c_int = 14;
const SHM_STAT_ANY: c_int = 15;
const REMOVED: u32 = 0o1000;
const LOCKED: u32 = 0o2000;

impl SimulatedSyscalls {
    pub(crate) fn shmget(&mut self, call: &mut Call<'_>, key: c_int, size: u64, flags: c_int) -> Result {
        let id = match self.segments.find(key, flags)? {
            Some(id) if size > self.segments.get(id)?.body.size => return fail(EINVAL),
            Some(id) => id,
            None if size == 0 || i64::try_from(size).is_err() => return fail(EINVAL),
            None => {
                let segment = Segment { size, creator: call.process, ..Segment::default() };
                self.segments.add(key, flags, self.date_in_seconds(call), SEGMENTS_MAX, segment)?
            }
        };
        Ok(count(id as usize))
    }

    pub(crate) fn shmat(&mut self, call: &mut Call<'_>, id: c_int, address: Address, flags: c_int) -> Result {
        let date = self.date_in_seconds(call);
        let only_reads = flags & libc::SHM_RDONLY != 0;
        let segment = &mut self.segments.get(id)?.body;
        if segment.memory.is_none() {
            let memory = memory_file().map_err(Error::Lost)?;
            memory.set_len(segment.size).or(fail(EINVAL))?;
            segment.memory = Some(memory.into());
        }
        let memory = segment.memory.as_ref().expect("it was just made");
        let number = call.open_ours(memory.as_raw_fd(), libc::O_RDWR)? as u64;
        let access = (libc::PROT_READ | if only_reads { 0 } else { libc::PROT_WRITE }) as u64;
        let mapped = call.real(S::mmap, &[address, segment.size, access, libc::MAP_SHARED as u64, number, 0]);
        let place = call.real(S::close, &[number]).and(mapped)?;
        segment.last_user = call.process;
        segment.attached = date;
        self.process(call.process).attachments.insert(place as u64, id);
        Ok(count(place))
    }

    pub(crate) fn shmdt(&mut self, call: &mut Call<'_>, address: Address) -> Result {
        let id = self.process(call.process).attachments.remove(&address).ok_or(Error::Code(EINVAL))?;
        let date = self.date_in_seconds(call);
        let segment = &mut self.segments.get(id)?.body;
        segment.last_user = call.process;
        segment.detached = date;
        let size = segment.size;
        self.free_segments();
        call.real(S::munmap, &[address, size]).map(count)
    }

    pub(crate) fn list_segments(&self) -> String {
        let heading = "key shmid perms size cpid lpid nattch uid gid cuid cgid atime dtime ctime rss swap";
        self.segments.listing(heading, |id, Object { changed, body: it, .. }| {
            let users = [it.creator.into(), it.last_user.into(), self.attachments_of(id) as u64];
            [&[it.size][..], &users, &OWNERS, &[it.attached, it.detached, *changed, 0, 0]].concat()
        })
    }

    fn attachments_of(&self, id: c_int) -> usize {
        self.processes.values().flat_map(|it| it.attachments.values()).filter(|it| **it == id).count()
    }

    /// A process has ended, or has loaded a program.
    pub(crate) fn detach_segments(&mut self, process: u32) {
        if !std::mem::take(&mut self.process(process).attachments).is_empty() {
            self.free_segments();
        }
    }

    /// A removed segment lasts as long as a process has it attached.
    fn free_segments(&mut self) {
        let mut segments = std::mem::take(&mut self.segments);
        segments.objects.retain(|id, it| it.mode & REMOVED == 0 || self.attachments_of(*id) > 0);
        self.segments = segments;
    }

    pub(crate) fn shmctl(&mut self, call: &mut Call<'_>, id: c_int, command: c_int, out: Address) -> Result {
        let date = self.date_in_seconds(call);
        match command {
            libc::IPC_INFO | SHM_INFO => return self.describe_segments(call, command, out),
            // The index of a segment is its ID.
            SHM_STAT | SHM_STAT_ANY => {
                return self.describe_segment(call, id, out).and(Ok(count(id as usize)));
            }
            libc::IPC_STAT => self.describe_segment(call, id, out)?,
            libc::IPC_SET => self.segments.get(id)?.set_mode(call, out, date)?,
            libc::SHM_LOCK => self.segments.get(id)?.mode |= LOCKED,
            libc::SHM_UNLOCK => self.segments.get(id)?.mode &= !LOCKED,
            libc::IPC_RMID => {
                self.segments.hide(id)?;
                self.segments.get(id)?.mode |= REMOVED;
                self.free_segments();
            }
            _ => return fail(EINVAL),
        }
        DONE
    }

    fn describe_segment(&mut self, call: &Call<'_>, id: c_int, out: Address) -> Result<()> {
        let attachments = self.attachments_of(id);
        let object @ Object { changed, body: segment, .. } = &*self.segments.get(id)?;
        let status = record!(shmid_ds {
            shm_segsz: segment.size,
            shm_atime: segment.attached,
            shm_dtime: segment.detached,
            shm_ctime: *changed,
            shm_cpid: segment.creator,
            shm_lpid: segment.last_user,
            shm_nattch: attachments,
        });
        call.write(out, &object.status(status))
    }

    /// Writes a `shminfo` or a `shm_info`, and returns the highest index.
    fn describe_segments(&self, call: &Call<'_>, command: c_int, out: Address) -> Result {
        let all = &self.segments.objects;
        let pages = all.values().map(|it| it.body.size.div_ceil(4_096)).fold(0, u64::saturating_add);
        let words: &[u64] = if command == SHM_INFO {
            &[all.len() as u64, pages, 0, 0, 0, 0]
        } else {
            &[SIZE_MAX, 1, SEGMENTS_MAX as u64, SEGMENTS_MAX as u64, SIZE_MAX, 0, 0, 0, 0]
        };
        call.write(out, &words.iter().flat_map(|word| word.to_le_bytes()).collect::<Vec<_>>())?;
        Ok(count(all.keys().next_back().map_or(0, |id| *id as usize)))
    }
}
