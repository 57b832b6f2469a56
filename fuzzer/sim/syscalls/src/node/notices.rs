//! The leases and the requests of `F_NOTIFY` that the open files of a node have.

use crate::call::{Call, Error, Result};
use libc::c_int;
use misrule_abi::Fd;
use misrule_kernel::files::{FileId, Inode};
use misrule_tracer::Reason;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, Copy)]
pub(crate) struct Lease {
    pub(crate) inode: Inode,
    pub(crate) kind: c_int,
    /// While another process waits: what the lease must become, and by when.
    pub(crate) demand: Option<(c_int, Duration)>,
}

/// What one open file has asked for.
#[derive(Clone, Copy, Default)]
pub(crate) struct Notice {
    pub(crate) process: u32,
    /// The descriptor by which that process has asked.
    pub(crate) number: c_int,
    /// 0 stands for `SIGIO`.
    pub(crate) signal: c_int,
    pub(crate) lease: Option<Lease>,
    /// The kernel's instance of inotify that watches the directory, and the argument of `F_NOTIFY`.
    pub(crate) watcher: Option<(Fd, c_int)>,
}

pub(crate) type Notices = BTreeMap<FileId, Notice>;

impl Notice {
    pub(crate) fn send(self, call: &mut Call<'_>) -> Result<()> {
        let signal = if self.signal == 0 { libc::SIGIO } else { self.signal };
        call.tracee.send(self.process, signal, Reason::Descriptor(self.number)).map_err(Error::Lost)
    }
}
