//! Unix sockets are real, but have abstract names that only the programs of one node know. A socket's file
//! leads to that name by its inode, so it can be renamed, linked and removed as on Linux.

use crate::arguments::{Input, Output};
use crate::boot::{Binding, UnixName};
use crate::call::{Address, Call, DONE, Error, Result, WAIT, fail};
use crate::control::{messages_in, receiver_in, sender_in};
use crate::identities::strip_credentials;
use crate::layout::{NOBODY, address_of, field, record};
use crate::passing::has_control;
use crate::state::SimulatedSyscalls;
use libc::{c_int, msghdr, sockaddr_un};
use misrule_abi::Status;
use misrule_kernel::net::control;
use misrule_tracer::Outcome;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use syscalls::Sysno;

const FAMILY: [u8; 2] = [libc::AF_UNIX as u8, 0];

/// The path in a `sockaddr_un`. `None` for an abstract name.
fn path_in(address: &[u8]) -> Result<Option<&Path>> {
    let name = address.strip_prefix(&FAMILY).filter(|_| address.len() <= size_of::<sockaddr_un>());
    let text = name.ok_or(Error::Code(libc::EINVAL))?.split(|byte| *byte == 0).next();
    Ok(text.filter(|text| !text.is_empty()).map(|text| Path::new(OsStr::from_bytes(text))))
}

fn name_of(file: Status) -> UnixName {
    UnixName::File { device: file.device, inode: file.inode }
}

/// Fails as Linux does for an address of another family, which checks the descriptor first.
fn check_family(call: &mut Call<'_>, socket: c_int, address: &[u8]) -> Result<()> {
    // No socket has this mode of `shutdown`, so the call fails with `EBADF`, `ENOTSOCK` or `EINVAL`.
    if address.starts_with(&FAMILY) {
        Ok(())
    } else {
        call.real(Sysno::shutdown, &[socket as u64, u64::MAX]).map(drop)
    }
}

/// Makes the caller's own call with these arguments. If it would block, it waits for the next change.
fn attempt(call: &mut Call<'_>, arguments: &[u64]) -> Result {
    match call.tracee.attempt(call.syscall.number, arguments).map_err(Error::Lost)? {
        None => Ok(WAIT),
        Some(error @ ..0) => fail(-error as c_int),
        Some(result) => {
            call.tracee.notify_change();
            Ok(Outcome::Attempted(result.cast_unsigned()))
        }
    }
}

/// Makes the caller's own call, whose last two arguments are a buffer and the address of its size.
fn fetch(call: &mut Call<'_>, arguments: &[u64]) -> Result<Vec<u8>> {
    let length_at = call.put(&size_of::<sockaddr_un>().to_le_bytes())?;
    let buffer = length_at + size_of::<usize>() as u64;
    call.real(call.name, &[arguments, &[buffer, length_at]].concat())?;
    Input { address: buffer, length: u32::from_le_bytes(call.array(length_at)?) }.read(call)
}

/// Whether a socket of this type still has the real name. A connection would disturb it, and `bind` does not.
fn is_bound(call: &mut Call<'_>, kind: c_int, name: &[u8]) -> Result<bool> {
    let address = call.put(name)?;
    let probe = call.real(Sysno::socket, &[libc::AF_UNIX as u64, kind as u64, 0])? as u64;
    let is_free = call.try_real(Sysno::bind, &[probe, address, name.len() as u64])?;
    call.real(Sysno::close, &[probe]).and(Ok(!is_free))
}

/// `SO_TYPE`
pub(crate) fn type_of(call: &mut Call<'_>, socket: c_int) -> Result<c_int> {
    let length_at = call.put(&size_of::<c_int>().to_le_bytes())?;
    let out = length_at + size_of::<usize>() as u64;
    call.real(
        Sysno::getsockopt,
        &[socket as u64, libc::SOL_SOCKET as u64, libc::SO_TYPE as u64, out, length_at],
    )?;
    call.array(out).map(c_int::from_le_bytes)
}

impl SimulatedSyscalls {
    fn real_address(&self, number: u32) -> Vec<u8> {
        [&FAMILY, self.node.shared().boot.unix.prefix.as_bytes(), &number.to_le_bytes()].concat()
    }

    /// The address that a program has given for a real one.
    fn shown_address(&self, real: &[u8]) -> Vec<u8> {
        let names = &self.node.shared().boot.unix;
        let number = real.get(FAMILY.len() + names.prefix.len()..).and_then(<[u8]>::first_chunk);
        match number.and_then(|number| names.bindings.get(&u32::from_le_bytes(*number))) {
            Some(binding) => binding.address.clone(),
            None => real[..real.len().min(FAMILY.len())].to_vec(),
        }
    }

    pub(crate) fn bind_unix(&mut self, call: &mut Call<'_>, socket: c_int, given: &[u8]) -> Result {
        check_family(call, socket, given)?;
        let mut number = self.node.shared().boot.unix.bindings.len() as u32;
        let mut address = given.to_vec();
        let name = if let Some(path) = path_in(given)? {
            address = [&FAMILY, path.as_os_str().as_bytes(), &[0]].concat();
            name_of(self.make_socket_file(call, path)?)
        } else {
            if given == FAMILY {
                // Without a name, Linux picks five hexadecimal digits.
                address.extend(format!("\0{number:05x}").bytes());
            }
            let name = UnixName::Abstract(address.clone());
            // Only Linux knows whether the last socket with this name is still open.
            number = self.node.shared().boot.unix.numbers.get(&name).copied().unwrap_or(number);
            name
        };
        let real = self.real_address(number);
        let bound = call.real(call.name, &[socket as u64, call.put(&real)?, real.len() as u64]);
        if let Some(path) = path_in(given)?.filter(|_| bound.is_err()) {
            self.remove_socket_file(call, path)?;
        }
        bound?;
        let kind = type_of(call, socket)?;
        let names = &mut self.node.shared().boot.unix;
        names.numbers.insert(name, number);
        names.bindings.insert(number, Binding { address, program: self.program(), kind });
        DONE
    }

    /// The real address of a peer. Its program and this one wake each other from now on.
    fn reach(&mut self, call: &Call<'_>, address: &[u8]) -> Result<Vec<u8>> {
        let name = match path_in(address)? {
            Some(path) => name_of(self.find_socket_file(call, path)?),
            None => UnixName::Abstract(address.to_vec()),
        };
        let shared = self.node.shared();
        let number = *shared.boot.unix.numbers.get(&name).ok_or(Error::Code(libc::ECONNREFUSED))?;
        shared.boot.namespace.link(self.program(), shared.boot.unix.bindings[&number].program);
        drop(shared);
        Ok(self.real_address(number))
    }

    pub(crate) fn connect_unix(&mut self, call: &mut Call<'_>, socket: c_int, address: &[u8]) -> Result {
        check_family(call, socket, address)?;
        let real = self.reach(call, address)?;
        let result = attempt(call, &[socket as u64, call.put(&real)?, real.len() as u64]);
        // Each type of socket has abstract names of its own, but all share the files.
        if matches!(result, Err(Error::Code(libc::ECONNREFUSED))) && path_in(address)?.is_some() {
            let number = u32::from_le_bytes(*real.last_chunk().expect("a real name ends in a number"));
            let kind = self.node.shared().boot.unix.bindings[&number].kind;
            if kind != type_of(call, socket)? && is_bound(call, kind, &real)? {
                return fail(libc::EPROTOTYPE);
            }
        }
        result
    }

    /// The address that the caller's `getsockname` or `getpeername` finds.
    pub(crate) fn unix_name(&self, call: &mut Call<'_>, socket: c_int) -> Result<Vec<u8>> {
        Ok(self.shown_address(&fetch(call, &[socket as u64])?))
    }

    /// `SO_PEERCRED`
    pub(crate) fn unix_peer(&self, call: &mut Call<'_>, socket: c_int) -> Result<Vec<u8>> {
        let real = fetch(call, &[socket as u64, libc::SOL_SOCKET as u64, libc::SO_PEERCRED as u64])?;
        let peer = self.namespace().virtual_id(field!(real, libc::ucred, pid));
        Ok(peer.map_or(real, |peer| record!(libc::ucred { pid: peer, uid: NOBODY, gid: NOBODY })))
    }

    /// A call that may wait, and that writes its peer's address if the caller wants it.
    pub(crate) fn receive_unix(&self, call: &mut Call<'_>, peer: Output) -> Result {
        if peer.address == 0 || self.node.shared().boot.unix.bindings.is_empty() {
            return Ok(Outcome::Unhandled);
        }
        let room = peer.length(call)?;
        let outcome = attempt(call, &{ call.arguments })?;
        if let Outcome::Attempted(_) = outcome {
            let real = Input { address: peer.address, length: room.min(peer.length(call)?) }.read(call)?;
            call.write(peer.address, &vec![0; real.len()])?;
            call.write(peer.length_at, &room.to_le_bytes())?;
            peer.write(call, &self.shown_address(&real))?;
        }
        Ok(outcome)
    }

    pub(crate) fn sendto_unix(&mut self, call: &mut Call<'_>, to: Input) -> Result {
        if to.is_absent() {
            return Ok(Outcome::Unhandled);
        }
        check_family(call, call.arguments[0] as c_int, &to.read(call)?)?;
        let real = self.reach(call, &to.read(call)?)?;
        let [socket, bytes, size, flags, ..] = call.arguments;
        attempt(call, &[socket, bytes, size, flags, call.put(&real)?, real.len() as u64])
    }

    /// Makes the copy of a `msghdr` that Linux gets. `None` if it can have the caller's own.
    pub(crate) fn outgoing(&mut self, call: &Call<'_>, header: Address) -> Result<Option<Address>> {
        let record = call.record::<msghdr>(header)?;
        let to = receiver_in(&record);
        let real = if to.is_absent() { Vec::new() } else { self.reach(call, &to.read(call)?)? };
        let may_have_credentials = field!(record, msghdr, msg_controllen) != 0;
        let mut messages = if may_have_credentials { messages_in(call, header)? } else { Vec::new() };
        let control =
            strip_credentials(call, &mut messages)?.then(|| control::print(&messages, usize::MAX).0);
        if to.is_absent() && control.is_none() {
            return Ok(None);
        }
        let copy = call.put(&[&record[..], &real, control.as_deref().unwrap_or_default()].concat())?;
        let name_at = copy + record.len() as u64;
        call.write(address_of!(copy, msghdr, msg_name), &name_at.to_le_bytes())?;
        call.write(address_of!(copy, msghdr, msg_namelen), &(real.len() as u32).to_le_bytes())?;
        if let Some(control) = control {
            call.write(address_of!(copy, msghdr, msg_control), &(name_at + real.len() as u64).to_le_bytes())?;
            call.write(address_of!(copy, msghdr, msg_controllen), &control.len().to_le_bytes())?;
        }
        Ok(Some(copy))
    }

    pub(crate) fn sendmsg_unix(
        &mut self,
        call: &mut Call<'_>,
        socket: c_int,
        header: Address,
        flags: c_int,
    ) -> Result {
        let translated = match self.outgoing(call, header)? {
            Some(copy) => copy,
            None if has_control(call, header)? => header,
            None => return Ok(Outcome::Unhandled),
        };
        let outcome = attempt(call, &[socket as u64, translated, flags as u64])?;
        if let Outcome::Attempted(_) = outcome {
            self.hold_sent(call, header)?;
        }
        Ok(outcome)
    }

    pub(crate) fn recvmsg_unix(&mut self, call: &mut Call<'_>, header: Address, flags: c_int) -> Result {
        let from = sender_in(header, &call.record::<msghdr>(header)?);
        let outcome = match self.receive_unix(call, from)? {
            Outcome::Unhandled if has_control(call, header)? => attempt(call, &{ call.arguments })?,
            outcome => outcome,
        };
        if let Outcome::Attempted(_) = outcome {
            self.adopt_received(call, header, flags)?;
            self.show_credentials(call, header)?;
        }
        Ok(outcome)
    }
}
