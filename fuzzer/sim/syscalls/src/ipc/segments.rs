//! System V's shared memory. A real segment would outlast misrule, so these are files in memory that end with
//! their program.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::layout::{NOBODY, record};
use crate::state::{Segment, SimulatedSyscalls};
use libc::{EINVAL, IPC_CREAT, IPC_EXCL, IPC_PRIVATE, c_int};
use misrule_kernel::files::memory_file;
use std::os::fd::AsRawFd;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    pub(crate) fn shmget(&mut self, _: &mut Call<'_>, key: c_int, size: u64, flags: c_int) -> Result {
        match self.segments.iter().position(|segment| segment.key == key && key != IPC_PRIVATE) {
            Some(_) if flags & (IPC_CREAT | IPC_EXCL) == IPC_CREAT | IPC_EXCL => fail(libc::EEXIST),
            Some(id) => Ok(count(id)),
            None if flags & IPC_CREAT == 0 && key != IPC_PRIVATE => fail(libc::ENOENT),
            None => {
                let memory = memory_file().map_err(Error::Lost)?;
                memory.set_len(size).or(fail(EINVAL))?;
                self.segments.push(Segment { key, size, memory: memory.into(), places: Vec::new() });
                Ok(count(self.segments.len() - 1))
            }
        }
    }

    fn segment(&mut self, id: u32) -> Result<&mut Segment> {
        self.segments.get_mut(id as usize).ok_or(Error::Code(EINVAL))
    }

    pub(crate) fn shmat(&mut self, call: &mut Call<'_>, id: u32, address: Address) -> Result {
        let segment = self.segment(id)?;
        let number = call.open_ours(segment.memory.as_raw_fd(), libc::O_RDWR)? as u64;
        let access = (libc::PROT_READ | libc::PROT_WRITE) as u64;
        let mapped = call.real(S::mmap, &[address, segment.size, access, libc::MAP_SHARED as u64, number]);
        let place = call.real(S::close, &[number]).and(mapped)?;
        segment.places.push(place as u64);
        Ok(count(place))
    }

    pub(crate) fn shmdt(&mut self, call: &mut Call<'_>, address: Address) -> Result {
        let segment = self.segments.iter().rfind(|segment| segment.places.contains(&address));
        call.real(S::munmap, &[address, segment.ok_or(Error::Code(EINVAL))?.size]).map(count)
    }

    pub(crate) fn shmctl(&mut self, call: &mut Call<'_>, id: u32, command: c_int, out: Address) -> Result {
        let segment = self.segment(id)?;
        match command {
            libc::IPC_RMID => {
                segment.key = IPC_PRIVATE;
                DONE
            }
            // Nobody counts who has it attached.
            libc::IPC_STAT => {
                let status = record!(libc::shmid_ds {
                    shm_perm.uid: NOBODY,
                    shm_perm.mode: 0o600,
                    shm_segsz: segment.size,
                });
                call.write(out, &status).and(DONE)
            }
            _ => Err(Error::Unsupported("this command")),
        }
    }
}
