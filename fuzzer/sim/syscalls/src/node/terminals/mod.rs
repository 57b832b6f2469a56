//! The pseudoterminals of a node, and their open ends.

pub(crate) mod line;

use crate::call::{Error, Result};
use crate::entry::{Child, Entry};
use libc::{POLLHUP, POLLIN, POLLOUT, c_int};
use line::Line;
use misrule_abi::Fd;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub(crate) const DIRECTORY: &str = "/dev/pts";
pub(crate) const MULTIPLEXER: &str = "/dev/ptmx";

#[derive(Clone, Default)]
pub(crate) struct Terminal {
    pub(crate) line: Line,
    /// A `struct winsize`.
    pub(crate) size: [u8; 8],
    pub(crate) is_unlocked: bool,
    pub(crate) has_had_slave: bool,
    /// The session that it controls, and the group in its foreground.
    pub(crate) session: Option<u32>,
    pub(crate) foreground: u32,
}

#[derive(Clone, Copy)]
pub(crate) struct End {
    pub(crate) terminal: u32,
    pub(crate) is_master: bool,
    /// `O_RDONLY`, `O_WRONLY` or `O_RDWR`.
    pub(crate) access: c_int,
}

/// The pseudoterminals of a node.
#[derive(Clone, Default)]
pub(crate) struct Terminals {
    pub(crate) by_number: BTreeMap<u32, Terminal>,
    /// By the descriptors in the kernel.
    pub(crate) ends: BTreeMap<Fd, End>,
    /// For each leader whose terminal has hung up, the group that was in the foreground.
    pub(crate) last_foregrounds: BTreeMap<u32, u32>,
}

impl Terminals {
    pub(crate) fn has_end(&self, terminal: u32, is_master: bool) -> bool {
        self.ends.values().any(|end| (end.terminal, end.is_master) == (terminal, is_master))
    }

    /// Whether the other end is closed.
    pub(crate) fn has_hung_up(&self, End { terminal, is_master, .. }: End) -> bool {
        !self.has_end(terminal, !is_master) && self.by_number[&terminal].has_had_slave
    }

    pub(crate) fn of(&mut self, fd: Fd) -> &mut Terminal {
        self.by_number.get_mut(&self.ends[&fd].terminal).expect("a terminal outlives its ends")
    }

    pub(crate) fn events_of(&self, end: End) -> i16 {
        let line = &self.by_number[&end.terminal].line;
        let (is_readable, is_writable) = if end.is_master {
            (!line.output.is_empty(), line.has_room_for_input())
        } else {
            (line.is_readable() || self.has_hung_up(end), line.has_room_for_output())
        };
        let all = [(POLLIN, is_readable), (POLLOUT, is_writable), (POLLHUP, self.has_hung_up(end))];
        all.into_iter().filter(|(_, holds)| *holds).map(|(event, _)| event).sum()
    }

    pub(crate) fn path_of(&self, fd: Fd) -> Option<PathBuf> {
        let end = self.ends.get(&fd)?;
        Some(if end.is_master { MULTIPLEXER.into() } else { format!("{DIRECTORY}/{}", end.terminal).into() })
    }

    /// The terminal with this path.
    pub(crate) fn at(&self, path: &Path) -> Result<u32> {
        let number = path.strip_prefix(DIRECTORY).ok().and_then(|name| name.to_str()?.parse().ok());
        number.filter(|number| self.has_end(*number, true)).ok_or(Error::Code(libc::ENOENT))
    }

    /// What is at [`DIRECTORY`], or at a path below it.
    pub(crate) fn entry_at(&self, path: &Path) -> Result<Entry> {
        if path != DIRECTORY {
            return self.at(path).and(Ok(Entry::Terminal));
        }
        let masters = self.ends.values().filter(|end| end.is_master);
        let child = |end: &End| Child { name: end.terminal.to_string(), file_type: libc::S_IFCHR };
        Ok(Entry::Directory(masters.map(child).collect()))
    }
}
