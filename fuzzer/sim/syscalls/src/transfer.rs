//! Reads and writes, of files and of sockets.

use crate::buffer::Buffer;
use crate::call::{Address, Call, Result, count};
use crate::state::{Kind, SimulatedSyscalls};
use libc::c_int;
use misrule_abi::OnDescriptor;

impl SimulatedSyscalls {
    pub(crate) fn read(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: usize,
    ) -> Result {
        self.read_into(call, number, Buffer::at(address, length), None)
    }

    pub(crate) fn readv(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
    ) -> Result {
        self.read_into(call, number, Buffer::of_vectors(call, vectors, count)?, None)
    }

    pub(crate) fn pread64(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: usize,
        position: u64,
    ) -> Result {
        self.read_into(call, number, Buffer::at(address, length), Some(position))
    }

    pub(crate) fn preadv(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
        position: u64,
    ) -> Result {
        self.read_into(call, number, Buffer::of_vectors(call, vectors, count)?, Some(position))
    }

    pub(crate) fn write(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: usize,
    ) -> Result {
        self.write_from(call, number, Buffer::at(address, length), None)
    }

    pub(crate) fn writev(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
    ) -> Result {
        self.write_from(call, number, Buffer::of_vectors(call, vectors, count)?, None)
    }

    pub(crate) fn pwrite64(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        address: Address,
        length: usize,
        position: u64,
    ) -> Result {
        self.write_from(call, number, Buffer::at(address, length), Some(position))
    }

    pub(crate) fn pwritev(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
        position: u64,
    ) -> Result {
        self.write_from(call, number, Buffer::of_vectors(call, vectors, count)?, Some(position))
    }

    fn read_into(&mut self, call: &mut Call<'_>, number: c_int, buffer: Buffer, at: Option<u64>) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return call.leave() };
        if matches!(kind, Kind::Socket | Kind::Netlink) && at.is_none() {
            return self.read_socket(call, fd, buffer);
        }
        let mut out = vec![0; buffer.len()];
        let read = self.on(fd, OnDescriptor::Read { out: &mut out, at })?;
        buffer.scatter(call, &out[..read]).map(|()| count(read))
    }

    fn write_from(&mut self, call: &mut Call<'_>, number: c_int, buffer: Buffer, at: Option<u64>) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return call.leave() };
        if matches!(kind, Kind::Socket | Kind::Netlink) && at.is_none() {
            return self.write_socket(call, fd, buffer);
        }
        match self.stall(call).filter(|_| self.machine.with(|state| state.syncs_writes(fd))) {
            Some(wait) => Ok(wait),
            None => self.on(fd, OnDescriptor::Write { bytes: &buffer.gather(call)?, at }).map(count),
        }
    }
}
