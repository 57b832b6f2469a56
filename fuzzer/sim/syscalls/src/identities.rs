//! The process IDs and users that calls on descriptors take or give, which Linux knows by other numbers.

use crate::call::{Address, Call, DONE, Error, Result, fail};
use crate::layout::{NOBODY, field, record};
use crate::state::{Kind, Owner, SimulatedSyscalls};
use libc::{EINVAL, EPERM, ESRCH, c_int, msghdr, ucred};
use misrule_abi::Fd;
use misrule_kernel::net::control::{self, Message, Name};
use misrule_tracer::{Namespace, Outcome, Reason};

pub(crate) const F_SETOWN_EX: c_int = 15;
pub(crate) const F_GETOWN_EX: c_int = 16;
const F_OWNER_PID: u32 = 1;
const F_OWNER_PGRP: u32 = 2;
/// The offset of the ID in a `struct f_owner_ex`, and that of the value in a `siginfo_t`.
const OWNER_ID: u64 = 4;
const SIGNAL_VALUE: u64 = 24;
const CREDENTIALS: Name = (libc::SOL_SOCKET, libc::SCM_CREDENTIALS);

/// What `F_GETOWN` returns.
fn as_result(Owner { kind, id }: Owner) -> Outcome {
    Outcome::Return(if kind == F_OWNER_PGRP { -i64::from(id) } else { id.into() })
}

/// Takes the credentials out of the control messages of a sender, and returns whether there were any. It may
/// only give its own, and Linux adds those anyway for a receiver that has asked for them.
pub(crate) fn strip_credentials(call: &Call<'_>, messages: &mut Vec<Message>) -> Result<bool> {
    let given: Vec<_> = messages.extract_if(.., |(name, _)| *name == CREDENTIALS).collect();
    let own = record!(ucred { pid: call.process, uid: NOBODY, gid: NOBODY });
    match given.iter().find(|(_, data)| *data != own) {
        Some((_, data)) => fail(if data.len() == own.len() { EPERM } else { EINVAL }),
        None => Ok(!given.is_empty()),
    }
}

impl SimulatedSyscalls {
    /// Translates the credentials among the control messages that Linux has written to a `msghdr`.
    pub(crate) fn show_credentials(&self, call: &Call<'_>, header: Address) -> Result<()> {
        let mut messages = crate::control::messages_in(call, header)?;
        let is_whole = |(name, data): &&mut Message| *name == CREDENTIALS && data.len() == size_of::<ucred>();
        let Some((_, data)) = messages.iter_mut().find(is_whole) else { return Ok(()) };
        let sender = self.namespace().virtual_id(field!(data, ucred, pid)).unwrap_or(0);
        *data = record!(ucred { pid: sender, uid: NOBODY, gid: NOBODY });
        let header = call.record::<msghdr>(header)?;
        let (bytes, _) = control::print(&messages, field!(header, msghdr, msg_controllen));
        call.write(field!(header, msghdr, msg_control), &bytes)
    }

    /// `F_GETOWN`, `F_GETOWN_EX` and `F_SETOWN_EX`, for a real descriptor.
    pub(crate) fn control_owner(&self, call: &mut Call<'_>, command: c_int, owner: Address) -> Result {
        if command == F_SETOWN_EX {
            let kind: [u8; 4] = call.array(owner)?;
            let real = match u32::from_le_bytes(call.array(owner + OWNER_ID)?) {
                0 => 0,
                id => self.namespace().real_id(id).ok_or(Error::Code(ESRCH))?,
            };
            let translated = call.put([kind, real.to_le_bytes()].as_flattened())?;
            return call.real_with(&[(2, translated)]).and(DONE);
        }
        let owner = if command == F_GETOWN_EX { owner } else { call.put(&[])? };
        call.real_with(&[(1, F_GETOWN_EX as u64), (2, owner)])?;
        let id =
            self.namespace().virtual_id(c_int::from_le_bytes(call.array(owner + OWNER_ID)?)).unwrap_or(0);
        if command == F_GETOWN_EX {
            return call.write(owner + OWNER_ID, &id.to_le_bytes()).and(DONE);
        }
        Ok(as_result(Owner { kind: u32::from_le_bytes(call.array(owner)?), id }))
    }

    /// The same and `F_SETOWN`, for a simulated descriptor. Its stand-in cannot keep the owner, since
    /// snapshots share that.
    pub(crate) fn control_own_owner(
        &mut self,
        call: &Call<'_>,
        fd: Fd,
        command: c_int,
        at: Address,
    ) -> Result {
        let old = self.open[&fd].owner;
        let new = match command {
            libc::F_GETOWN => return Ok(as_result(old)),
            F_GETOWN_EX => {
                return call.write(at, [old.kind, old.id].map(u32::to_le_bytes).as_flattened()).and(DONE);
            }
            F_SETOWN_EX => {
                let [kind, id] = [call.array(at)?, call.array(at + OWNER_ID)?].map(u32::from_le_bytes);
                Owner { kind, id }
            }
            _ => {
                let id = at as c_int;
                Owner { kind: if id < 0 { F_OWNER_PGRP } else { F_OWNER_PID }, id: id.unsigned_abs() }
            }
        };
        if new.kind > F_OWNER_PGRP {
            return fail(EINVAL);
        }
        // A group outlives its leader.
        if new.id != 0 && new.kind != F_OWNER_PGRP && self.namespace().real_id(new.id).is_none() {
            return fail(ESRCH);
        }
        self.opened(fd).owner = new;
        DONE
    }

    /// A process's directory in `/proc` serves as a pidfd. The tracer takes the real ones.
    pub(crate) fn pidfd_send_signal(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        signal: c_int,
        info: Address,
        flags: u32,
    ) -> Result {
        let Some((fd, Kind::Synthetic)) = self.find(call, number) else {
            return Ok(Outcome::Unhandled);
        };
        let name = self.open[&fd].listing.path.strip_prefix("/proc").ok().and_then(|name| name.to_str());
        let receiver = name.and_then(|name| name.parse().ok()).ok_or(Error::Code(libc::EBADF))?;
        if flags != 0 || !(0..=64).contains(&signal) || info != 0 && call.array(info)? != signal.to_le_bytes()
        {
            return fail(EINVAL);
        }
        if matches!(receiver, Namespace::INIT | Namespace::MANAGER) {
            return fail(EPERM);
        }
        let receiver = self.namespace().member(receiver).ok_or(Error::Code(ESRCH))?.id;
        let value = (info != 0).then(|| call.array(info + SIGNAL_VALUE)).transpose()?;
        if signal != 0 {
            let reason = value.map_or(Reason::Kill, |value| Reason::Queue(u64::from_le_bytes(value)));
            call.tracee.send(receiver, signal, reason).map_err(Error::Lost)?;
        }
        DONE
    }
}
