//! Reads and writes the addresses and the control messages of a program's `msghdr`.

use crate::arguments::{Input, Output};
use crate::call::{Address, Call, Result, fail};
use crate::layout::{self, address_of, field, record};
use crate::state::SimulatedSyscalls;
use libc::msghdr;
use misrule_abi::Fd;
use misrule_kernel::net::Options;
use misrule_kernel::net::control::{self, Message};
use std::net::SocketAddr;

/// Linux refuses more control data than this (`optmem_max`).
const CONTROL_MAX: usize = 128 << 10;

/// The address to which the bytes of a `msghdr` send their message.
pub(crate) fn receiver_in(bytes: &[u8]) -> Input {
    Input { address: field!(bytes, msghdr, msg_name), length: field!(bytes, msghdr, msg_namelen) }
}

/// Where the `msghdr` with this address and these bytes wants the address of the sender.
pub(crate) fn sender_in(header: Address, bytes: &[u8]) -> Output {
    Output { address: field!(bytes, msghdr, msg_name), length_at: address_of!(header, msghdr, msg_namelen) }
}

/// The control messages of a `msghdr`.
pub(crate) fn messages_in(call: &Call<'_>, header: Address) -> Result<Vec<Message>> {
    let header = call.record::<msghdr>(header)?;
    let length = CONTROL_MAX.min(field!(header, msghdr, msg_controllen) as u32 as usize);
    Ok(control::parse(&call.bytes(field!(header, msghdr, msg_control), length)?))
}

/// Writes as much of the messages as fits into the buffer of a `msghdr`. Returns whether all did.
pub(crate) fn write_messages(call: &Call<'_>, header: Address, messages: &[Message]) -> Result<bool> {
    let (mut written, mut fits) = (Vec::new(), true);
    if !messages.is_empty() {
        let bytes = call.record::<msghdr>(header)?;
        let buffer: Address = field!(bytes, msghdr, msg_control);
        let room = if buffer == 0 { 0 } else { field!(bytes, msghdr, msg_controllen) };
        (written, fits) = control::print(messages, room);
        call.write(buffer, &written)?;
    }
    call.write(address_of!(header, msghdr, msg_controllen), &written.len().to_le_bytes())?;
    Ok(fits)
}

/// The control message for ICMP's report that this port is closed.
pub(crate) fn refusal_by(mut peer: SocketAddr) -> Message {
    let (origin, kind, code) = if peer.ip().to_canonical().is_ipv4() {
        (libc::SO_EE_ORIGIN_ICMP, 3, 3)
    } else {
        (libc::SO_EE_ORIGIN_ICMP6, 1, 4)
    };
    let error = record!(libc::sock_extended_err {
        ee_errno: libc::ECONNREFUSED,
        ee_origin: origin,
        ee_type: kind,
        ee_code: code
    });
    let name = if peer.is_ipv4() {
        (libc::IPPROTO_IP, libc::IP_RECVERR)
    } else {
        (libc::IPPROTO_IPV6, libc::IPV6_RECVERR)
    };
    peer.set_port(0);
    (name, [error, layout::of_address(Some(peer))].concat())
}

impl SimulatedSyscalls {
    pub(crate) fn with_options<R>(&self, fd: Fd, act: impl FnOnce(&mut Options) -> R) -> Option<R> {
        self.machine.with(|state| state.options(state.socket_of(fd)?).ok().map(act))
    }

    /// Calls `send` while the socket has the options that the control messages of a `msghdr` ask for.
    pub(crate) fn with_control<R>(
        &mut self,
        call: &mut Call<'_>,
        fd: Fd,
        header: Address,
        send: impl FnOnce(&mut Self, &mut Call<'_>) -> Result<R>,
    ) -> Result<R> {
        let replaced =
            control::replaced_options(messages_in(call, header)?).or_else(|error| fail(error.0))?;
        let own = self.with_options(fd, |options| options.overridden(replaced));
        let result = send(self, call);
        self.with_options(fd, |options| options.others = own.unwrap_or_default());
        result
    }

    /// The control messages that the socket has asked for, about the datagram that it receives next.
    pub(crate) fn reports_on_next(&self, fd: Fd) -> Vec<Message> {
        self.machine.with(|state| Some(state.reports_on_next(state.socket_of(fd)?))).unwrap_or_default()
    }
}
