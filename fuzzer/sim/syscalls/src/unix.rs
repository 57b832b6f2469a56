//! Unix sockets are real, but have abstract names that only the processes of one program know.

use crate::call::{Call, DONE, Error, Result, fail};
use crate::layout::NOBODY;
use crate::paths::plain;
use crate::sockets::value_at;
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_abi::{Fd, OnDescriptor, OnPath};
use misrule_tracer::Outcome;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use syscalls::Sysno as S;

const FAMILY: [u8; 2] = [libc::AF_UNIX as u8, 0];

impl SimulatedSyscalls {
    pub(crate) fn on_unix_socket(&mut self, call: &mut Call<'_>) -> Result {
        let [_, second, third, _, fifth, _] = call.arguments;
        match call.name {
            S::bind | S::connect => self.name_unix_socket(call),
            S::getsockname | S::getpeername => {
                let size = size_of::<libc::sockaddr_un>() as u32;
                let length = call.put(&size.to_le_bytes())?;
                call.real_with(&[(1, length + 8), (2, length)])?;
                let name = value_at(call, length + 8, u32::from_le_bytes(call.array(length)?).into())?;
                let own = name.get(FAMILY.len() + self.prefix.len()..).unwrap_or_default();
                call.write_sized(second, third, &[&FAMILY, own].concat()).and(DONE)
            }
            // Programs send to a named socket to reach the real machine's logger or service manager.
            S::sendto if fifth != 0 => fail(libc::ENOENT),
            S::sendmsg => match call.words(second, 6)?[..] {
                [name, ..] if name != 0 => fail(libc::ENOENT),
                [.., control, length] if self.passes_simulated(call, &value_at(call, control, length)?) => {
                    Err(Error::Unsupported("passing a socket or a file to another process"))
                }
                _ => Ok(Outcome::Unhandled),
            },
            S::sendmmsg => fail(libc::ENOSYS),
            // The peer is a process of the same program.
            S::getsockopt if [call.int(1), call.int(2)] == [libc::SOL_SOCKET, libc::SO_PEERCRED] => {
                let peer = [self.first.unwrap_or_default(), NOBODY, NOBODY].map(u32::to_le_bytes);
                call.write_sized(call.arguments[3], fifth, peer.as_flattened()).and(DONE)
            }
            S::listen | S::getsockopt | S::setsockopt => Ok(Outcome::Pass),
            _ => Ok(Outcome::Unhandled),
        }
    }

    /// Whether a control message passes a simulated descriptor. It is a `cmsghdr`, whose fourth `int` is its
    /// type.
    fn passes_simulated(&self, call: &Call<'_>, control: &[u8]) -> bool {
        let mut ints = control.as_chunks().0.iter().copied().map(c_int::from_le_bytes);
        ints.nth(3) == Some(libc::SCM_RIGHTS) && ints.any(|number| self.find(call, number).is_some())
    }

    fn name_unix_socket(&mut self, call: &mut Call<'_>) -> Result {
        let given = value_at(call, call.arguments[1], call.arguments[2])?;
        let mut name = given.strip_prefix(&FAMILY).ok_or(Error::Code(libc::EAFNOSUPPORT))?.to_vec();
        if let Some(text) = name.split(|byte| *byte == 0).next().filter(|text| !text.is_empty()) {
            let path = plain(&self.process(call.process).directory.join(OsStr::from_bytes(text)));
            // Programs look for the file, and remove it.
            match (self.own(&path, false), call.name) {
                (Some(own), S::bind) => {
                    let fd = self.at(&own, OnPath::Open(libc::O_CREAT))?;
                    self.on(fd as Fd, OnDescriptor::Close)?;
                }
                (Some(own), _) => _ = self.status_at(&own)?,
                (None, S::bind) => return fail(libc::EROFS),
                (None, _) => return fail(libc::ENOENT),
            }
            name = [path.as_os_str().as_bytes(), &[0]].concat();
        }
        let address = [&FAMILY, self.prefix.as_bytes(), &name].concat();
        call.real_with(&[(1, call.put(&address)?), (2, address.len() as u64)])?;
        call.tracee.notify_change();
        DONE
    }
}
