//! The requests of `ioctl_tty(2)`.

use crate::call::{Address, Call, DONE, Result, fail};
use crate::node::terminals::End;
use crate::state::SimulatedSyscalls;
use libc::{ENOTTY, TCIFLUSH, TCIOFLUSH, c_int};
use misrule_abi::Fd;

/// The size of a `struct termio`, and how many special characters it has.
const OLD_SETTINGS: usize = 18;
const OLD_CHARACTERS: usize = 8;
/// The speeds with which a `struct termios2` ends. No pseudoterminal uses them.
const SPEEDS: [[u8; 4]; 2] = [38_400_u32.to_le_bytes(); 2];

/// A `struct termio` has the lower half of each word of flags.
fn old_settings(settings: &[u8]) -> Vec<u8> {
    let (flags, rest) = settings.split_at(16);
    let mut old: Vec<u8> = flags.chunks(4).flat_map(|word| [word[0], word[1]]).collect();
    old.extend(&rest[..=OLD_CHARACTERS]);
    old.resize(OLD_SETTINGS, 0);
    old
}

impl SimulatedSyscalls {
    pub(crate) fn control_terminal(
        &mut self,
        call: &mut Call<'_>,
        fd: Fd,
        request: u64,
        at: Address,
    ) -> Result {
        let end = self.node.shared().terminals.ends[&fd];
        if !end.is_master && self.node.shared().terminals.has_hung_up(end) {
            return fail(if request == libc::TIOCSPGRP { ENOTTY } else { libc::EIO });
        }
        if let Some(value) = self.terminal_value(call, fd, end, request)? {
            return call.write(at, &value).and(DONE);
        }
        match request {
            libc::TIOCGPTPEER if end.is_master => {
                return self.open_end(call, end.terminal, false, at as c_int);
            }
            libc::TIOCSCTTY => self.take_control(call, fd)?,
            libc::TIOCNOTTY => self.give_up_terminal(call, fd)?,
            libc::TIOCSWINSZ => self.resize_terminal(fd, call.array(at)?),
            _ if self.change_terminal(call, fd, end, request, at)? => self.publish_terminal(end.terminal),
            libc::TIOCPKT => return self.fail_as_unavailable("ioctl(_, TIOCPKT)".to_owned(), ENOTTY),
            // The family of the requests for terminals.
            _ if request >> 8 == u64::from(b'T') => {
                return self.fail_as_unavailable(format!("ioctl(_, {request:#x})"), ENOTTY);
            }
            _ => return fail(ENOTTY),
        }
        DONE
    }

    /// `None` unless the request only reads.
    fn terminal_value(&self, call: &Call<'_>, fd: Fd, end: End, request: u64) -> Result<Option<Vec<u8>>> {
        let asks_for_job = matches!(request, libc::TIOCGPGRP | libc::TIOCGSID);
        let session = asks_for_job.then(|| self.place_of(call).0);
        let mut shared = self.node.shared();
        let terminal = shared.terminals.of(fd);
        let line = &terminal.line;
        let number = match request {
            libc::TCGETS => return Ok(Some(line.settings.into())),
            libc::TCGETS2 => return Ok(Some([&line.settings, SPEEDS.as_flattened()].concat())),
            libc::TCGETA => return Ok(Some(old_settings(&line.settings))),
            libc::TIOCGWINSZ => return Ok(Some(terminal.size.into())),
            _ if asks_for_job && !end.is_master && terminal.session != session => return fail(ENOTTY),
            libc::TIOCGPGRP => terminal.foreground,
            libc::TIOCGSID => terminal.session.map_or(fail(ENOTTY), Ok)?,
            libc::TIOCGPTN if end.is_master => end.terminal,
            libc::FIONREAD if end.is_master => line.output.len() as u32,
            libc::FIONREAD => line.input_size() as u32,
            libc::TIOCOUTQ => 0,
            _ => return Ok(None),
        };
        Ok(Some(number.to_le_bytes().into()))
    }

    /// Returns false for a request that it does not know.
    fn change_terminal(&self, call: &Call<'_>, fd: Fd, end: End, request: u64, at: Address) -> Result<bool> {
        let mut shared = self.node.shared();
        let terminal = shared.terminals.of(fd);
        let line = &mut terminal.line;
        match request {
            libc::TCSETS | libc::TCSETSW | libc::TCSETS2 | libc::TCSETSW2 => line.configure(call.array(at)?),
            libc::TCSETSF | libc::TCSETSF2 => {
                line.discard_input();
                line.configure(call.array(at)?);
            }
            libc::TCFLSH if matches!(at as c_int, TCIFLUSH | TCIOFLUSH) && end.is_master => {
                line.output.clear();
            }
            libc::TCFLSH if matches!(at as c_int, TCIFLUSH | TCIOFLUSH) => line.discard_input(),
            // What is written has reached the other end at once.
            libc::TCFLSH | libc::TCSBRK => {}
            libc::TIOCSPTLCK if end.is_master => terminal.is_unlocked = call.array(at)? == [0; 4],
            libc::TIOCSPGRP if terminal.session.is_none() => return fail(ENOTTY),
            libc::TIOCSPGRP => terminal.foreground = u32::from_le_bytes(call.array(at)?),
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn resize_terminal(&self, fd: Fd, size: [u8; 8]) {
        let old = std::mem::replace(&mut self.node.shared().terminals.of(fd).size, size);
        let foreground = self.node.shared().terminals.of(fd).foreground;
        if old != size {
            self.signal_group(foreground, libc::SIGWINCH);
        }
    }
}
