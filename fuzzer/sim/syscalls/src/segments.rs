//! System V's shared memory. A real segment would outlast misrule, so these are files in memory that end with
//! their program.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::layout::{NOBODY, record};
use crate::state::{Segment, SimulatedSyscalls};
use libc::{EINVAL, IPC_CREAT, IPC_EXCL, IPC_PRIVATE};
use misrule_kernel::files::memory_file;
use std::os::fd::AsRawFd;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    pub(crate) fn find_segment(&mut self, call: &Call<'_>) -> Result {
        let key = call.int(0);
        let flags = call.int(2);
        match self.segments.iter().position(|segment| segment.key == key && key != IPC_PRIVATE) {
            Some(_) if flags & (IPC_CREAT | IPC_EXCL) == IPC_CREAT | IPC_EXCL => fail(libc::EEXIST),
            Some(id) => Ok(count(id)),
            None if flags & IPC_CREAT == 0 && key != IPC_PRIVATE => fail(libc::ENOENT),
            None => {
                let size = call.arguments[1];
                let memory = memory_file().map_err(Error::Lost)?;
                memory.set_len(size).or(fail(EINVAL))?;
                self.segments.push(Segment { key, size, memory, places: Vec::new() });
                Ok(count(self.segments.len() - 1))
            }
        }
    }

    pub(crate) fn on_segment(&mut self, call: &mut Call<'_>) -> Result {
        let [first, second, third, ..] = call.arguments;
        let segment = match call.name {
            S::shmdt => self.segments.iter_mut().rfind(|segment| segment.places.contains(&first)),
            _ => self.segments.get_mut(first as u32 as usize),
        };
        let segment = segment.ok_or(Error::Code(EINVAL))?;
        match (call.name, call.int(1)) {
            (S::shmat, _) => {
                let number = call.open_ours(segment.memory.as_raw_fd(), libc::O_RDWR)? as u64;
                let access = (libc::PROT_READ | libc::PROT_WRITE) as u64;
                let mapped =
                    call.real(S::mmap, &[second, segment.size, access, libc::MAP_SHARED as u64, number]);
                let place = call.real(S::close, &[number]).and(mapped)?;
                segment.places.push(place as u64);
                Ok(count(place))
            }
            (S::shmdt, _) => call.real(S::munmap, &[first, segment.size]).map(count),
            (_, libc::IPC_RMID) => {
                segment.key = IPC_PRIVATE;
                DONE
            }
            // A `shmid_ds`, with its owner, its mode and its size. Nobody counts who has it attached.
            (_, libc::IPC_STAT) => call
                .write(third, &record(112, &[(4, 4, NOBODY.into()), (20, 2, 0o600), (48, 8, segment.size)]))
                .and(DONE),
            _ => Err(Error::Unsupported("this command")),
        }
    }
}
