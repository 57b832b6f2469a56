//! What a pseudoterminal does with the bytes that pass through it, as in `termios(3)`.

use crate::call::{Result, fail};
use libc::{EAGAIN, ECHO, ICANON, c_int};
use std::collections::VecDeque;
use std::time::Duration;

/// The size of the kernel's `struct termios`: four words of flags, the discipline, and the special
/// characters.
pub(crate) const SETTINGS: usize = 36;
const CHARACTERS_AT: usize = 17;
/// How many bytes can wait in each direction, and in one line.
const CAPACITY: usize = 64 << 10;
const LINE_MAX: usize = 4_095;
const SIGNALS: [(usize, c_int); 3] =
    [(libc::VINTR, libc::SIGINT), (libc::VQUIT, libc::SIGQUIT), (libc::VSUSP, libc::SIGTSTP)];

#[derive(Clone, Copy)]
enum Flags {
    Input = 0,
    Output = 1,
    Local = 3,
}

#[derive(Clone)]
pub(crate) struct Line {
    pub(crate) settings: [u8; SETTINGS],
    /// The line that is being typed.
    typed: Vec<u8>,
    /// Whether `VLNEXT` has taken the special meaning from the next key.
    is_quoting: bool,
    /// When the last byte was typed.
    typed_at: Duration,
    /// What the terminal's program can read. In canonical mode each part is a line, and an empty one is the
    /// end of the input.
    input: VecDeque<Vec<u8>>,
    pub(crate) output: VecDeque<u8>,
}

impl Default for Line {
    /// The settings of a new pseudoterminal on Linux.
    fn default() -> Self {
        let flags = [0x500_u32, 0x5, 0xbf, 0x8a3b].map(u32::to_le_bytes);
        let characters = b"\x03\x1c\x7f\x15\x04\0\x01\0\x11\x13\x1a\0\x12\x0f\x17\x16\0\0\0";
        let settings =
            [flags.as_flattened(), &[0], characters].concat().try_into().expect("it has that size");
        Self {
            settings,
            typed: Vec::new(),
            is_quoting: false,
            typed_at: Duration::ZERO,
            input: VecDeque::new(),
            output: VecDeque::new(),
        }
    }
}

impl Line {
    fn has(&self, word: Flags, flags: u32) -> bool {
        u32::from_le_bytes(self.settings.as_chunks().0[word as usize]) & flags == flags
    }

    fn character(&self, position: usize) -> u8 {
        self.settings[CHARACTERS_AT + position]
    }

    /// A special character that is 0 is switched off.
    fn is_special(&self, byte: u8, position: usize) -> bool {
        byte != 0 && self.character(position) == byte
    }

    pub(crate) fn configure(&mut self, settings: [u8; SETTINGS]) {
        self.settings = settings;
        if !self.has(Flags::Local, ICANON) {
            self.is_quoting = false;
            // Linux stores the end of the input as a null byte.
            self.input.iter_mut().filter(|part| part.is_empty()).for_each(|part| part.push(0));
            self.input.extend(Some(std::mem::take(&mut self.typed)).filter(|part| !part.is_empty()));
        }
    }

    pub(crate) fn discard_input(&mut self) {
        self.typed.clear();
        self.input.clear();
    }

    /// What `poll` finds. It waits for `VMIN` bytes only if no timer runs.
    pub(crate) fn is_readable(&self) -> bool {
        !self.input.is_empty() && (self.character(libc::VTIME) > 0 || !self.lacks_minimum(usize::MAX))
    }

    /// Whether a read of up to `room` bytes waits for more, because of `VMIN`.
    pub(crate) fn lacks_minimum(&self, room: usize) -> bool {
        !self.has(Flags::Local, ICANON) && self.input_size() < room.min(self.character(libc::VMIN).into())
    }

    pub(crate) fn input_size(&self) -> usize {
        self.input.iter().map(Vec::len).sum()
    }

    pub(crate) fn has_room_for_output(&self) -> bool {
        self.output.len() < CAPACITY
    }

    /// When a read that has begun at this time gives up, if it does. With a `VMIN`, `VTIME` limits only the
    /// pause after a byte.
    pub(crate) fn deadline(&self, begun: Duration) -> Option<Duration> {
        let patience = Duration::from_millis(100) * self.character(libc::VTIME).into();
        match self.character(libc::VMIN) {
            _ if self.has(Flags::Local, ICANON) => None,
            0 => Some(begun + patience),
            _ if patience.is_zero() || self.input.is_empty() => None,
            _ => Some(begun.max(self.typed_at) + patience),
        }
    }

    /// As on Linux, an echo is lost if nobody reads the output.
    fn echoes(&self) -> bool {
        self.has(Flags::Local, ECHO) && self.has_room_for_output()
    }

    fn show(&mut self, byte: u8) {
        if byte == b'\n' && self.has(Flags::Output, libc::OPOST | libc::ONLCR) {
            self.output.push_back(b'\r');
        }
        self.output.push_back(byte);
    }

    /// Whether its echo has two characters, such as `^C`.
    fn is_spelled(&self, byte: u8) -> bool {
        byte.is_ascii_control() && !b"\t\n".contains(&byte) && self.has(Flags::Local, libc::ECHOCTL)
    }

    fn echo(&mut self, byte: u8) {
        match (self.echoes(), self.is_spelled(byte)) {
            (true, true) => self.output.extend([b'^', byte ^ 0x40]),
            (true, false) => self.show(byte),
            (false, _) => {}
        }
    }

    /// Erases characters from the end of the line, as long as `is_erased` accepts their first byte.
    fn erase_while(&mut self, mut is_erased: impl FnMut(u8) -> bool) {
        let has_utf8 = self.has(Flags::Input, libc::IUTF8);
        let is_first = |byte: &u8| !has_utf8 || byte & 0xc0 != 0x80;
        while let Some(at) = self.typed.iter().rposition(is_first).filter(|at| is_erased(self.typed[*at])) {
            let columns = usize::from(self.echoes()) * (1 + usize::from(self.is_spelled(self.typed[at])));
            self.output.extend(b"\x08 \x08".repeat(columns));
            self.typed.truncate(at);
        }
    }

    /// Erases the last word, and what follows it.
    fn erase_word(&mut self) {
        let is_of_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii();
        self.erase_while(|byte| !is_of_word(byte));
        self.erase_while(is_of_word);
    }

    /// The terminal's program writes.
    pub(crate) fn print(&mut self, bytes: &[u8]) -> Result<usize> {
        let taken = bytes.len().min(CAPACITY.saturating_sub(self.output.len()));
        bytes[..taken].iter().for_each(|byte| self.show(*byte));
        if taken == 0 { fail(EAGAIN) } else { Ok(taken) }
    }

    /// The other end writes. That may cause signals.
    pub(crate) fn type_in(&mut self, bytes: &[u8], now: Duration, signals: &mut Vec<c_int>) -> Result<usize> {
        let taken = bytes.len().min(self.room_for_input());
        self.typed_at = now;
        signals.extend(bytes[..taken].iter().filter_map(|byte| self.take_key(*byte)));
        if taken == 0 { fail(EAGAIN) } else { Ok(taken) }
    }

    pub(crate) fn has_room_for_input(&self) -> bool {
        self.room_for_input() > 0
    }

    /// An end of the input takes room too.
    fn room_for_input(&self) -> usize {
        CAPACITY.saturating_sub(self.input.iter().map(|part| part.len().max(1)).sum())
    }

    fn take_key(&mut self, key: u8) -> Option<c_int> {
        if std::mem::take(&mut self.is_quoting) {
            self.append(key);
            return None;
        }
        let signal = SIGNALS.into_iter().find(|(position, _)| self.is_special(key, *position));
        if let Some((_, signal)) = signal.filter(|_| self.has(Flags::Local, libc::ISIG)) {
            if !self.has(Flags::Local, libc::NOFLSH) {
                self.discard_input();
            }
            self.echo(key);
            return Some(signal);
        }
        let key = match key {
            b'\r' if self.has(Flags::Input, libc::IGNCR) => return None,
            b'\r' if self.has(Flags::Input, libc::ICRNL) => b'\n',
            b'\n' if self.has(Flags::Input, libc::INLCR) => b'\r',
            _ => key,
        };
        if self.has(Flags::Local, ICANON) {
            self.edit(key);
            return None;
        }
        self.echo(key);
        match self.input.back_mut() {
            Some(last) => last.push(key),
            None => self.input.push_back(vec![key]),
        }
        None
    }

    /// Takes a key in canonical mode.
    fn edit(&mut self, key: u8) {
        let is = |position| self.is_special(key, position);
        let is_extended = |position| is(position) && self.has(Flags::Local, libc::IEXTEN);
        if is(libc::VERASE) {
            let mut is_first = true;
            self.erase_while(|_| std::mem::take(&mut is_first));
        } else if is(libc::VKILL) {
            self.erase_while(|_| true);
        } else if is_extended(libc::VWERASE) {
            self.erase_word();
        } else if is_extended(libc::VLNEXT) {
            self.is_quoting = true;
            if self.echoes() && self.has(Flags::Local, libc::ECHOCTL) {
                self.output.extend(b"^\x08");
            }
        } else if is_extended(libc::VREPRINT) && self.has(Flags::Local, ECHO) {
            [&[key, b'\n'], &self.typed[..]].concat().into_iter().for_each(|byte| self.echo(byte));
        } else if is(libc::VEOF) {
            self.input.push_back(std::mem::take(&mut self.typed));
        } else if key == b'\n' || is(libc::VEOL) || is_extended(libc::VEOL2) {
            self.end_line(key);
        } else {
            self.append(key);
        }
    }

    /// A line that is full drops the key, but still echoes it.
    fn append(&mut self, key: u8) {
        self.echo(key);
        self.typed.extend((self.typed.len() < LINE_MAX).then_some(key));
    }

    fn end_line(&mut self, key: u8) {
        if key == b'\n' && self.has(Flags::Local, libc::ECHONL) && self.has_room_for_output() {
            self.show(key);
        } else {
            self.echo(key);
        }
        self.typed.push(key);
        self.input.push_back(std::mem::take(&mut self.typed));
    }

    /// The terminal's program reads.
    pub(crate) fn read_input(&mut self, room: usize) -> Result<Vec<u8>> {
        let Some(mut part) = self.input.pop_front() else { return fail(EAGAIN) };
        // These lines were typed before canonical mode ended.
        if !self.has(Flags::Local, ICANON) {
            part.extend(self.input.drain(..).flatten());
        }
        if part.len() > room {
            self.input.push_front(part.split_off(room));
        }
        Ok(part)
    }

    /// The other end reads.
    pub(crate) fn read_output(&mut self, room: usize) -> Result<Vec<u8>> {
        if self.output.is_empty() {
            return fail(EAGAIN);
        }
        Ok(self.output.drain(..room.min(self.output.len())).collect())
    }
}
