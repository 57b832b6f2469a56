//! Closing, copying and the flags of descriptors.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::identities::{F_GETOWN_EX, F_SETOWN_EX};
use crate::sockets::SIOCATMARK;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{O_NONBLOCK, c_int};
use misrule_abi::{Fd, OnDescriptor};
use misrule_tracer::Outcome;

/// The second byte of the requests of `ioctl` that concern the network.
const SOCK_IOC_TYPE: u32 = 0x89;
const F_DUPFD_QUERY: c_int = 1_027;
const F_CREATED_QUERY: c_int = 1_028;

/// Whether two real descriptors share their status flags, which any kernel can tell.
fn are_duplicates(call: &mut Call<'_>, one: c_int, other: c_int) -> Result<bool> {
    let flags = call.status_flags(one)?;
    if call.status_flags(other)? != flags {
        return Ok(false);
    }
    // The flags of such a descriptor cannot change, and it has no other state than its file.
    if flags & libc::O_PATH != 0 {
        let [first, second] = [one, other].map(|number| std::fs::read_link(call.real_path(number)).ok());
        return Ok(first == second);
    }
    call.set_status_flags(one, flags ^ O_NONBLOCK)?;
    let seen = call.status_flags(other);
    call.set_status_flags(one, flags)?;
    Ok(seen? != flags)
}

impl SimulatedSyscalls {
    pub(crate) fn close(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        if self.find(call, number).is_none() {
            return Ok(Outcome::Unhandled);
        }
        if let Some(fd) = self.process(call.process).descriptors.remove(&number) {
            self.release(call.process, fd);
        }
        Ok(Outcome::Pass)
    }

    pub(crate) fn close_range(&mut self, call: &mut Call<'_>, first: u32, last: u32, flags: u32) -> Result {
        if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
            self.forget(call.process, |number| (first..=last).contains(&(number as u32)));
        }
        Ok(Outcome::Unhandled)
    }

    pub(crate) fn dup(&mut self, call: &mut Call<'_>, old: c_int) -> Result {
        let Some((fd, _)) = self.find(call, old) else { return Ok(Outcome::Pass) };
        self.duplicate(call, fd)
    }

    pub(crate) fn dup2(&mut self, call: &mut Call<'_>, old: c_int, new: c_int) -> Result {
        match (self.find(call, old), self.find(call, new)) {
            (Some(_), _) if old == new => Ok(Outcome::Pass),
            (Some((fd, _)), _) => self.duplicate(call, fd),
            (None, Some(_)) => {
                let number = call.real_with(&[])?;
                self.forget(call.process, |closed| closed == new);
                Ok(count(number))
            }
            (None, None) => Ok(Outcome::Unhandled),
        }
    }

    /// Lets Linux copy the stand-in, with the caller's own call.
    fn duplicate(&mut self, call: &mut Call<'_>, fd: Fd) -> Result {
        let number = call.real_with(&[])?;
        self.copy(call.process, number as c_int, fd);
        // It may have replaced a pipe.
        call.tracee.notify_change();
        Ok(count(number))
    }

    pub(crate) fn fcntl(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        command: c_int,
        argument: u64,
    ) -> Result {
        if matches!(command, F_DUPFD_QUERY | F_CREATED_QUERY) {
            return self.query(call, number, command, argument as c_int);
        }
        let Some((fd, _)) = self.find(call, number) else {
            if matches!(command, libc::F_GETOWN | F_GETOWN_EX | F_SETOWN_EX) {
                return self.control_owner(call, command, argument);
            }
            let is_for_tracer = matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW | libc::F_SETOWN);
            return Ok(if is_for_tracer { Outcome::Unhandled } else { Outcome::Pass });
        };
        if matches!(command, libc::F_GETOWN | libc::F_SETOWN | F_GETOWN_EX | F_SETOWN_EX) {
            return self.control_own_owner(call, fd, command, argument);
        }
        let value = argument as c_int;
        let is_for_stand_in =
            matches!(command, libc::F_DUPFD | libc::F_DUPFD_CLOEXEC | libc::F_GETFD | libc::F_SETFD);
        if let Some(file) = self.open_file(fd).filter(|_| !is_for_stand_in) {
            return self.control_file(call, file, command, argument);
        }
        match command {
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => self.duplicate(call, fd),
            libc::F_GETFL => {
                let flags = self.on(fd, OnDescriptor::Control { command, value })? as c_int & !O_NONBLOCK;
                let end = self.node.shared().terminals.ends.get(&fd).copied();
                let flags = end.map_or(flags, |end| flags & !libc::O_ACCMODE | end.access);
                Ok(Outcome::Return((flags | if self.opened(fd).blocks { 0 } else { O_NONBLOCK }).into()))
            }
            libc::F_SETFL if value & libc::O_ASYNC != 0 => Err(Error::Unsupported("`O_ASYNC`")),
            libc::F_SETFL => {
                self.opened(fd).blocks = value & O_NONBLOCK == 0;
                self.on(fd, OnDescriptor::Control { command, value: value | O_NONBLOCK }).map(count)
            }
            libc::F_GETFD | libc::F_SETFD | libc::F_GETOWN | libc::F_SETOWN => Ok(Outcome::Pass),
            libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ => fail(libc::EBADF),
            _ => self.fail_as_unavailable(format!("fcntl(_, {command})"), libc::EINVAL),
        }
    }

    /// The commands of `fcntl` that the real kernel may be too old for.
    fn query(&self, call: &mut Call<'_>, number: c_int, command: c_int, other: c_int) -> Result {
        let own = self.find(call, number);
        call.check_open(number)?;
        if command == F_DUPFD_QUERY {
            call.check_open(other)?;
        }
        let holds = match own.and_then(|(fd, _)| self.open_file(fd)) {
            _ if command == F_DUPFD_QUERY => {
                self.find(call, other) == own && (own.is_some() || are_duplicates(call, number, other)?)
            }
            Some(file) => self.on_files(|state| state.has_created(file.id))?,
            None => false,
        };
        Ok(count(holds.into()))
    }

    pub(crate) fn ioctl(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        request: u32,
        argument: Address,
    ) -> Result {
        let asks_for_mark = u64::from(request) == SIOCATMARK;
        if request >> 8 == SOCK_IOC_TYPE && !asks_for_mark {
            return self.control_network(call, request, argument);
        }
        let Some((fd, kind)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        match (request.into(), kind) {
            (libc::FIONBIO, _) => {
                self.opened(fd).blocks = call.array(argument)? == [0; 4];
                DONE
            }
            (libc::FIOCLEX | libc::FIONCLEX, _) => Ok(Outcome::Pass),
            (_, Kind::Socket) => self.control_socket(call, fd, request, argument),
            (_, Kind::File) => self.control_file_system(call, number, request, argument),
            (request, Kind::Terminal) => self.control_terminal(call, fd, request, argument),
            (libc::FIONREAD, Kind::Watcher) => {
                let size = self.on_files(|state| state.size_of_events(fd))?;
                call.write(argument, &(size as u32).to_le_bytes()).and(DONE)
            }
            _ => fail(libc::ENOTTY),
        }
    }
}
