//! Lists the real files that a program runs or reads, and tells those of the service from those of its start
//! scripts.

use super::descriptors::File;
use super::streams::Stream;
use super::sys::{Tid, number};
use super::thread::{Id, Thread};
use super::tracer::Tracer;
use crate::step::Source;
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

/// What one `execve` has started. The children of a process share it until they load another program.
#[derive(Clone, Debug, Default)]
struct Loaded {
    files: BTreeSet<PathBuf>,
    is_service: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Sources {
    loaded: Vec<Loaded>,
    /// For each process, a position in `loaded`.
    positions: BTreeMap<Id, usize>,
    /// What the current step reports.
    pub(super) new: Vec<Source>,
}

impl Sources {
    pub(super) fn forked(&mut self, parent: Id, child: Id) {
        let position = self.positions.get(&parent).copied();
        self.positions.extend(position.map(|position| (child, position)));
    }

    pub(super) fn loaded(&mut self, process: Id, tid: Tid) {
        self.positions.insert(process, self.loaded.len());
        self.loaded.push(Loaded::default());
        self.note(process, fs::read_link(format!("/proc/{}/exe", tid.0)).ok(), false);
    }

    fn note(&mut self, process: Id, file: Option<PathBuf>, serves: bool) {
        let Some(position) = self.positions.get(&process) else { return };
        let Loaded { files, is_service } = &mut self.loaded[*position];
        if serves && !std::mem::replace(is_service, true) {
            self.new.extend(files.iter().map(|path| Source { path: path.clone(), is_of_service: true }));
        }
        // The link of a pipe, a socket or a simulated file is no path.
        if let Some(path) = file.filter(|path| path.is_absolute() && files.insert(path.clone())) {
            self.new.push(Source { path, is_of_service: *is_service });
        }
    }
}

impl Tracer {
    /// Looks at the call that the thread is about to make. It goes by descriptors, for which Linux has
    /// followed all links and mounts.
    pub(super) fn note_sources(&mut self, id: Id) {
        if self.findings.sources.is_none() {
            return;
        }
        let Thread { call, tid, process, .. } = *self.thread(id);
        let serves = match number(&call) {
            libc::SYS_listen => true,
            libc::SYS_socket => matches!(call.rdi as c_int, libc::AF_INET | libc::AF_INET6),
            libc::SYS_read | libc::SYS_readv | libc::SYS_write | libc::SYS_writev
                if self.server.is_none() =>
            {
                matches!(self.file(id, call.rdi), File::Own(Stream::Input | Stream::Output))
            }
            _ => false,
        };
        let uses_file = matches!(number(&call), libc::SYS_read | libc::SYS_close);
        let file = uses_file.then(|| fs::read_link(tid.path_of(call.rdi)).ok()).flatten();
        if let Some(sources) = &mut self.findings.sources {
            sources.note(process, file, serves);
        }
    }
}
