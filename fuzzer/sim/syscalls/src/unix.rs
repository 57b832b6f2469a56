//! Unix sockets are real, but have abstract names that only the processes of one program know.

use crate::call::{Address, Call, DONE, Error, Result, fail};
use crate::layout::{NOBODY, field, record};
use crate::lookup::plain;
use crate::sockets::value_at;
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_tracer::Outcome;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const FAMILY: [u8; 2] = [libc::AF_UNIX as u8, 0];

/// The path in a `sockaddr_un`. `None` for an abstract name.
fn path_in(address: &[u8]) -> Result<Option<&Path>> {
    let name = address.strip_prefix(&FAMILY).ok_or(Error::Code(libc::EAFNOSUPPORT))?;
    let text = name.split(|byte| *byte == 0).next().filter(|text| !text.is_empty());
    Ok(text.map(|text| Path::new(OsStr::from_bytes(text))))
}

impl SimulatedSyscalls {
    pub(crate) fn bind_unix(&mut self, call: &mut Call<'_>, number: c_int, address: &[u8]) -> Result {
        // Programs look for the file, and remove it.
        if let Some(path) = path_in(address)? {
            self.make_socket_file(call, path)?;
        }
        self.call_with_abstract_name(call, number, address)
    }

    pub(crate) fn connect_unix(&mut self, call: &mut Call<'_>, number: c_int, address: &[u8]) -> Result {
        if let Some(path) = path_in(address)? {
            self.find_socket_file(call, path)?;
        }
        self.call_with_abstract_name(call, number, address)
    }

    fn call_with_abstract_name(&mut self, call: &mut Call<'_>, number: c_int, address: &[u8]) -> Result {
        let name = match path_in(address)? {
            Some(path) => {
                [plain(&self.working_directory(call.process).join(path)).as_os_str().as_bytes(), &[0]]
                    .concat()
            }
            None => address[FAMILY.len()..].to_vec(),
        };
        let address = [&FAMILY, self.prefix.as_bytes(), &name].concat();
        call.real(call.name, &[number as u64, call.put(&address)?, address.len() as u64])?;
        call.tracee.notify_change();
        DONE
    }

    /// The address that the caller's `getsockname` or `getpeername` finds.
    pub(crate) fn unix_name(&self, call: &mut Call<'_>, number: c_int) -> Result<Vec<u8>> {
        let length_at = call.put(&size_of::<libc::sockaddr_un>().to_le_bytes())?;
        let name_at = length_at + size_of::<usize>() as u64;
        call.real(call.name, &[number as u64, name_at, length_at])?;
        let name = value_at(call, name_at, u32::from_le_bytes(call.array(length_at)?))?;
        Ok([&FAMILY, name.get(FAMILY.len() + self.prefix.len()..).unwrap_or_default()].concat())
    }

    /// `SO_PEERCRED`. The peer is a process of the same program.
    pub(crate) fn unix_peer(&self) -> Vec<u8> {
        record!(libc::ucred { pid: self.first.unwrap_or_default(), uid: NOBODY, gid: NOBODY })
    }

    pub(crate) fn send_unix(&self, call: &Call<'_>, to: Address, control: &[u8]) -> Result {
        // Programs send to a named socket to reach the real machine's logger or service manager.
        if to != 0 {
            return fail(libc::ENOENT);
        }
        if self.passes_simulated(call, control) {
            return Err(Error::Unsupported("passing a socket or a file to another process"));
        }
        Ok(Outcome::Unhandled)
    }

    /// Whether a control message passes a simulated descriptor.
    fn passes_simulated(&self, call: &Call<'_>, control: &[u8]) -> bool {
        let Some((header, data)) = control.split_at_checked(size_of::<libc::cmsghdr>()) else { return false };
        let mut numbers = data.as_chunks().0.iter().copied().map(c_int::from_le_bytes);
        field!(header, libc::cmsghdr, cmsg_type) == libc::SCM_RIGHTS
            && numbers.any(|number| self.find(call, number).is_some())
    }
}
