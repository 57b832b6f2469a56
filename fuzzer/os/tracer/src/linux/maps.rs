//! The mappings of a process.

use super::sys::Tid;
use std::ops::Range;
use std::{fs, io};

/// The addresses of a line of `/proc/PID/maps`.
pub(super) fn range_of(line: &str) -> Option<Range<u64>> {
    let (start, end) = line.split(' ').next()?.split_once('-')?;
    Some(u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?)
}

/// A line of `/proc/PID/maps`.
#[derive(Debug)]
pub struct Mapping {
    /// Its addresses.
    pub range: Range<u64>,
    access: String,
    /// Where it starts in its file.
    pub offset: u64,
    /// The number of that file, or 0.
    pub inode: u64,
    pub(super) name: String,
}

impl Mapping {
    pub(super) fn all_of(tid: Tid) -> io::Result<Vec<Self>> {
        let text = fs::read(format!("/proc/{}/maps", tid.0))?;
        Ok(String::from_utf8_lossy(&text).lines().filter_map(Self::parse).collect())
    }

    /// The inode and the offset that an address shows, if it is in shared memory.
    pub(super) fn shared_place(tid: Tid, address: u64) -> Option<(u64, u64)> {
        let all = Self::all_of(tid).ok()?;
        let mapping = all.iter().find(|it| it.range.contains(&address) && it.has('s'))?;
        Some((mapping.inode, mapping.offset + (address - mapping.range.start)))
    }

    /// `None` if the line has another form.
    pub fn parse(line: &str) -> Option<Self> {
        let [_range, access, offset, _device, inode, name] = line.splitn(6, ' ').collect::<Vec<_>>()[..]
        else {
            return None;
        };
        Some(Self {
            range: range_of(line)?,
            access: access.to_owned(),
            offset: u64::from_str_radix(offset, 16).ok()?,
            inode: inode.parse().ok()?,
            name: name.trim_start().to_owned(),
        })
    }

    /// Whether its permissions, such as `rw-p`, have this letter.
    pub fn has(&self, access: char) -> bool {
        self.access.contains(access)
    }

    /// Whether it shows a file that others can open by its name.
    pub(super) fn is_of_file(&self) -> bool {
        self.name.starts_with('/') && !self.name.ends_with(" (deleted)")
    }
}
