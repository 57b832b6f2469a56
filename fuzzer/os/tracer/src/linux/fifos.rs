//! Opening a named pipe waits until its other end is being opened too. But only one thread is in the kernel
//! at a time, so the tracer stands in for the other.

use super::sys::{Registers, Tid, number};
use super::thread::{Fifo, Id};
use super::tracer::Tracer;
use libc::c_int;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The path that a call opens, and whether it will write there.
fn opened(tid: Tid, call: &Registers) -> Option<(PathBuf, bool)> {
    let own = format!("/proc/{}/cwd", tid.0);
    let (directory, path, flags) = match number(call) {
        libc::SYS_open => (own, call.rdi, call.rsi),
        libc::SYS_openat if call.rdi as c_int == libc::AT_FDCWD => (own, call.rsi, call.rdx),
        libc::SYS_openat => (tid.path_of(call.rdi), call.rsi, call.rdx),
        _ => return None,
    };
    Some((Path::new(&directory).join(tid.read_text(path)?), flags as c_int & libc::O_WRONLY != 0))
}

impl Tracer {
    /// The thread has blocked in this call, and will retry it. If it opens a named pipe whose other end is
    /// awaited too, the tracer opens both ends, so that both retries succeed.
    pub(super) fn wait_for_fifo(&mut self, id: Id, call: &Registers) -> io::Result<()> {
        let Some((path, writes)) = opened(self.thread(id).tid, call) else { return Ok(()) };
        let Some(file) = fs::metadata(&path).ok().filter(|file| file.file_type().is_fifo()) else {
            return Ok(());
        };
        let name = (file.dev(), file.ino());
        self.thread(id).fifo = Some(Fifo { name, writes, both_ends: None });
        let all = self.tasks.threads.values_mut().filter_map(|thread| thread.fifo.as_mut());
        let same: Vec<_> = all.filter(|fifo| fifo.name == name).collect();
        if same.iter().any(|fifo| fifo.writes != writes) {
            let both_ends = match File::options().read(true).write(true).open(path) {
                // The threads would stay blocked, which looks like a hang of the program.
                Err(error) if crate::is_shortage(&error) => return Err(error),
                // The program may have taken away one of the two permissions.
                opened => opened.ok().map(Rc::new),
            };
            for fifo in same {
                fifo.both_ends.clone_from(&both_ends);
            }
        }
        Ok(())
    }

    /// Handles an `open` of a named pipe whose ends the tracer holds open. Returns false for any other file.
    pub(super) fn open_fifo(&mut self, id: Id) -> io::Result<bool> {
        let thread = self.thread(id);
        let call = thread.call;
        let Some(both_ends) = thread.fifo.take().and_then(|fifo| fifo.both_ends) else { return Ok(false) };
        self.attempt(id, &call)?;
        drop(both_ends);
        self.notify_change();
        Ok(true)
    }
}
