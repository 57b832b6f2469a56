//! Logs a line for each call that Linux answers. The first line that differs shows where two runs diverge.

use super::sys::{Registers, Tid, argument, number};
use super::thread::Id;
use super::tracer::Tracer;
use libc::c_long;
use rustix::fs::Statx;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::mem::offset_of;

/// What a call is about: the file with this descriptor, or the path at this argument.
#[derive(Clone, Copy)]
enum About {
    Nothing,
    Descriptor,
    Path(usize),
}

/// The output that a call writes to the memory that one of its arguments points to.
#[derive(Clone, Copy)]
enum Fills {
    Nothing,
    /// As many bytes as it returns.
    Bytes(usize),
    /// Some fields of a struct.
    Part(usize, Fields),
}

/// A range of offsets.
#[derive(Clone, Copy)]
struct Fields {
    from: usize,
    to: usize,
}

const MODIFIED: Fields =
    Fields { from: offset_of!(libc::stat, st_mtime), to: offset_of!(libc::stat, st_ctime) };
const MODIFIED_X: Fields = Fields {
    from: offset_of!(Statx, stx_mtime),
    to: offset_of!(Statx, stx_mtime.tv_nsec) + size_of::<u32>(),
};
const COUNTS: Fields =
    Fields { from: offset_of!(libc::statfs, f_blocks), to: offset_of!(libc::statfs, f_fsid) };
const ADDRESS: Fields = Fields { from: 0, to: offset_of!(libc::sockaddr_in, sin_zero) };

/// The calls whose results most often depend on the machine. Of a file's status, only the modification time
/// is hashed: inodes differ in every run, and few programs use them.
const KNOWN: [(c_long, &str, About, Fills); 18] = [
    (libc::SYS_read, "read", About::Descriptor, Fills::Bytes(1)),
    (libc::SYS_pread64, "pread64", About::Descriptor, Fills::Bytes(1)),
    (libc::SYS_recvfrom, "recvfrom", About::Descriptor, Fills::Bytes(1)),
    (libc::SYS_getdents64, "getdents64", About::Descriptor, Fills::Bytes(1)),
    (libc::SYS_getcwd, "getcwd", About::Nothing, Fills::Bytes(0)),
    (libc::SYS_readlink, "readlink", About::Path(0), Fills::Bytes(1)),
    (libc::SYS_readlinkat, "readlinkat", About::Path(1), Fills::Bytes(2)),
    (libc::SYS_fstat, "fstat", About::Descriptor, Fills::Part(1, MODIFIED)),
    (libc::SYS_stat, "stat", About::Path(0), Fills::Part(1, MODIFIED)),
    (libc::SYS_lstat, "lstat", About::Path(0), Fills::Part(1, MODIFIED)),
    (libc::SYS_newfstatat, "newfstatat", About::Path(1), Fills::Part(2, MODIFIED)),
    (libc::SYS_statx, "statx", About::Path(1), Fills::Part(4, MODIFIED_X)),
    (libc::SYS_statfs, "statfs", About::Path(0), Fills::Part(1, COUNTS)),
    (libc::SYS_getsockname, "getsockname", About::Nothing, Fills::Part(1, ADDRESS)),
    (libc::SYS_open, "open", About::Path(0), Fills::Nothing),
    (libc::SYS_openat, "openat", About::Path(1), Fills::Nothing),
    (libc::SYS_mmap, "mmap", About::Nothing, Fills::Nothing),
    (libc::SYS_brk, "brk", About::Nothing, Fills::Nothing),
];

/// The last component of the file's path, since a node's directory differs between runs. `None` for a pipe or
/// a socket.
fn name_of(tid: Tid, about: About, call: &Registers) -> Option<String> {
    let of_descriptor = || Some(fs::read_link(tid.path_of(call.rdi)).ok()?.to_str()?.to_owned());
    let path = match about {
        About::Nothing => return Some(String::new()),
        About::Descriptor => of_descriptor().filter(|path| path.starts_with('/'))?,
        About::Path(at) => match tid.read_text(*argument(&mut { *call }, at))? {
            path if path.is_empty() => of_descriptor().filter(|path| path.starts_with('/'))?,
            path => path,
        },
    };
    path.rsplit('/').next().map(str::to_owned)
}

impl Tracer {
    /// Logs a call that has returned, if the journal is on.
    pub(super) fn record(&mut self, id: Id, call: &Registers, result: i64) {
        let tid = self.thread(id).tid;
        let Some(lines) = self.findings.journal.as_mut() else { return };
        let Some(&(_, name, about, fills)) = KNOWN.iter().find(|(known, ..)| *known == number(call)) else {
            return lines.push(format!("call {} = {result}", number(call)));
        };
        let file = name_of(tid, about, call);
        let (at, from, to) = match fills {
            Fills::Bytes(at) if result > 0 => (at, 0, result as u64),
            Fills::Part(at, Fields { from, to }) if result == 0 && file.is_some() => {
                (at, from as u64, to as u64)
            }
            _ => (0, 0, 0),
        };
        let mut bytes = vec![0; (to - from) as usize];
        // The journal must not change the execution, so what cannot be read counts as zeros.
        _ = tid.read_into(argument(&mut { *call }, at).wrapping_add(from), &mut bytes);
        let mut hasher = DefaultHasher::new();
        bytes.hash(&mut hasher);
        let data =
            if bytes.is_empty() { String::new() } else { format!(", data {:08x}", hasher.finish() as u32) };
        lines.push(format!("{name}({}) = {result}{data}", file.unwrap_or_default()));
    }
}
