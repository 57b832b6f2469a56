//! Decides what a node sees of the real machine's temporary directories.
//!
//! A native run of a server may have left data there, which a node must not find. But projects, interpreters
//! and libraries lie there too. So `/tmp/NAME` shows only if it holds something of the second kind.

use misrule_tracer::Memory;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

pub(crate) const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];

/// The extensions of code that need not be executable.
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
/// The variables and flags by which programs find their code.
const SEARCH_PATHS: [&str; 15] = [
    "PATH",
    "HOME",
    "LD_LIBRARY_PATH",
    "PYTHONPATH",
    "PYTHONHOME",
    "NODE_PATH",
    "GEM_HOME",
    "GEM_PATH",
    "PERL5LIB",
    "ERL_LIBS",
    "JAVA_HOME",
    "CLASSPATH",
    "-cp",
    "-classpath",
    "--class-path",
];

/// `/tmp/a` for `/tmp/a/b`. `None` for a path that is not below a temporary directory.
pub(crate) fn top(path: &Path) -> Option<&Path> {
    path.ancestors().find(|above| TEMPORARY.iter().any(|known| above.parent() == Some(known.as_ref())))
}

fn has_extension(path: &Path, known: &[&str]) -> bool {
    path.extension().and_then(OsStr::to_str).is_some_and(|extension| known.contains(&extension))
}

fn is_code(path: &Path) -> bool {
    let is_library = path.file_name().is_some_and(|name| name.to_string_lossy().contains(".so."));
    path.metadata().is_ok_and(|file| {
        file.is_file() && (is_library || has_extension(path, &CODE) || file.permissions().mode() & 0o111 != 0)
    })
}

/// The temporary paths in a text such as `--config=/tmp/a` or `PATH=/bin:/tmp/b`.
fn paths_in(text: &[u8]) -> impl Iterator<Item = &Path> {
    let parts = text.split(|byte| b"=:,".contains(byte)).map(|part| Path::new(OsStr::from_bytes(part)));
    parts.filter(|path| top(path).is_some())
}

#[derive(Default)]
pub(crate) struct HostTmp {
    /// The project and code. Everything with the same [`top`] shows.
    anchors: BTreeSet<PathBuf>,
    /// Files that show alone.
    inputs: BTreeSet<PathBuf>,
}

impl HostTmp {
    /// Whether the caller sees the real file at a path. `own` is the last directory of the path that the node
    /// has.
    pub(crate) fn shows(&mut self, path: &Path, own: &Path, caller: Memory) -> bool {
        if self.is_known(path, own) {
            return true;
        }
        if is_code(path) {
            self.anchors.insert(path.to_owned());
        }
        self.learn(caller);
        self.is_known(path, own)
    }

    fn is_known(&self, path: &Path, own: &Path) -> bool {
        // A directory that the node has made beside the code is for its data.
        self.anchors.iter().any(|anchor| top(anchor) == top(path) && anchor.starts_with(own))
            || self.inputs.iter().any(|input| input.starts_with(path))
    }

    /// Takes the paths of the project, and those that the caller was started with.
    fn learn(&mut self, caller: Memory) {
        self.anchors.extend(std::env::current_dir());
        self.anchors.extend(fs::read_link(caller.entry("exe")));
        let words =
            ["cmdline", "environ"].map(|name| fs::read(caller.entry(name)).unwrap_or_default()).concat();
        let mut before: &[u8] = &[];
        for word in words.split(|byte| *byte == 0) {
            let name = word.split(|byte| *byte == b'=').next().unwrap_or_default();
            let is_search_path = SEARCH_PATHS.iter().any(|known| [name, before].contains(&known.as_bytes()));
            for path in paths_in(word) {
                if is_search_path || is_code(path) {
                    self.anchors.insert(path.to_owned());
                } else if has_extension(path, &INPUTS) && path.is_file() {
                    self.inputs.insert(path.to_owned());
                }
            }
            before = word;
        }
    }
}
