//! Decides what a node sees of the real machine's temporary directories.
//!
//! A native run of a server may have left data there, which a node must not find. But projects, interpreters
//! and libraries lie there too. So `/tmp/NAME` shows only if it holds something of the second kind.

use crate::call::Call;
use misrule_tracer::Memory;
use misrule_world::programs::{INHERITED, search_path};
use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use syscalls::Sysno;

pub(crate) const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];

/// How many files of a directory are searched for code, nearest first.
const SEARCHED_MAX: usize = 1_000;
/// The extensions of code that its first bytes may not give away.
const CODE: [&str; 12] = ["sh", "py", "js", "mjs", "ts", "rb", "pl", "lua", "php", "jar", "class", "so"];
/// The extensions of what a server is given, and does not write.
const INPUTS: [&str; 16] = [
    "conf",
    "config",
    "cfg",
    "cnf",
    "ini",
    "toml",
    "yaml",
    "yml",
    "xml",
    "properties",
    "pem",
    "crt",
    "key",
    "sql",
    "tar",
    "gz",
];
/// The variables and flags by which programs find their code, besides those that they inherit.
const SEARCH_PATHS: [&str; 4] = ["HOME", "-cp", "-classpath", "--class-path"];

/// `/tmp/a` for `/tmp/a/b`. `None` for a path that is not below a temporary directory.
pub(crate) fn top(path: &Path) -> Option<&Path> {
    path.ancestors().find(|above| TEMPORARY.iter().any(|known| above.parent() == Some(known.as_ref())))
}

fn has_extension(path: &Path, known: &[&str]) -> bool {
    path.extension().and_then(OsStr::to_str).is_some_and(|extension| known.contains(&extension))
}

/// The mode does not tell, because many servers make their data files executable.
pub(crate) fn is_code(path: &Path) -> bool {
    let starts_as_program = || {
        let mut start = [0; 4];
        File::open(path).and_then(|file| file.read_exact_at(&mut start, 0)).is_ok()
            && matches!(&start, b"\x7fELF" | b"#! /" | [b'#', b'!', b'/', _])
    };
    path.is_file() && (has_extension(path, &CODE) || starts_as_program())
}

/// Whether the path is code, or a directory with some.
pub(crate) fn holds_code(path: &Path) -> bool {
    let mut open = VecDeque::from([path.to_owned()]);
    for _ in 0..SEARCHED_MAX {
        let Some(next) = open.pop_front() else { break };
        if is_code(&next) {
            return true;
        }
        if open.len() < SEARCHED_MAX {
            let entries = fs::read_dir(next).into_iter().flatten().flatten();
            open.extend(entries.map(|entry| entry.path()).collect::<BTreeSet<_>>());
        }
    }
    false
}

/// The temporary paths in a text such as `--config=/tmp/a`, `-I/tmp/b` or `PATH=/bin:/tmp/c`.
fn paths_in(text: &[u8]) -> impl Iterator<Item = &Path> {
    let text = if let [b'-', _, rest @ ..] = text { rest } else { text };
    let parts = text.split(|byte| b"=:,".contains(byte)).map(|part| Path::new(OsStr::from_bytes(part)));
    parts.filter(|path| top(path).is_some())
}

#[derive(Clone, Default)]
pub(crate) struct HostTmp {
    /// The project and code. Everything with the same [`top`] shows.
    anchors: BTreeSet<PathBuf>,
    /// Files that show alone.
    inputs: BTreeSet<PathBuf>,
    /// The paths that were searched for code.
    searched: BTreeSet<PathBuf>,
}

impl HostTmp {
    /// Whether the caller sees the real file at a path. `own` is the last directory of the path that the node
    /// has.
    pub(crate) fn shows(&mut self, path: &Path, own: &Path, call: &Call<'_>) -> bool {
        if self.is_known(path, own) {
            return true;
        }
        // A mere look at a directory does not count: `mkdir -p` looks at all those above a server's data.
        if call.name == Sysno::chdir || path.is_file() {
            self.search(path);
        }
        self.learn(call.memory);
        self.is_known(path, own)
    }

    /// Interpreters look for libraries beside the target of a symbolic link.
    fn anchor(&mut self, path: &Path) {
        self.anchors.extend(path.canonicalize());
        self.anchors.insert(path.to_owned());
    }

    fn search(&mut self, path: &Path) {
        if self.searched.insert(path.to_owned()) && holds_code(path) {
            self.anchor(path);
        }
    }

    fn is_known(&self, path: &Path, own: &Path) -> bool {
        // A directory that the node has made beside the code is for its data.
        self.anchors.iter().any(|anchor| top(anchor) == top(path) && anchor.starts_with(own))
            || self.inputs.iter().any(|input| input.starts_with(path))
    }

    /// Takes the paths of the project, and those that the caller was started with.
    fn learn(&mut self, caller: Memory) {
        self.anchors.extend(std::env::current_dir());
        let project = search_path();
        project.before.iter().chain(&project.after).for_each(|directory| self.anchor(directory));
        drop(project);
        self.anchors.extend(fs::read_link(caller.entry("exe")));
        let words =
            ["cmdline", "environ"].map(|name| fs::read(caller.entry(name)).unwrap_or_default()).concat();
        let mut before: &[u8] = &[];
        for word in words.split(|byte| *byte == 0) {
            let name = word.split(|byte| *byte == b'=').next().unwrap_or_default();
            let is_search_path =
                INHERITED.iter().chain(&SEARCH_PATHS).any(|known| [name, before].contains(&known.as_bytes()));
            for path in paths_in(word) {
                if is_search_path {
                    self.anchor(path);
                } else if has_extension(path, &INPUTS) && path.is_file() {
                    self.inputs.insert(path.to_owned());
                } else {
                    self.search(path);
                }
            }
            before = word;
        }
    }
}
