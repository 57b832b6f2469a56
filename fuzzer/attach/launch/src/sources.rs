//! Reports the real files that programs run or read, if another misrule has asked for them.

use misrule_tracer::{Source, Usage};
use misrule_world::programs::SOURCES_FILE;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::LazyLock;

/// The group of the nodes that need no group of their own.
pub const ALL_NODES: &str = "*";

static REPORT: LazyLock<Option<File>> =
    LazyLock::new(|| File::options().append(true).open(std::env::var_os(SOURCES_FILE)?).ok());

/// Whether programs must list their sources.
pub fn wants_sources() -> bool {
    REPORT.is_some()
}

/// `group` names the nodes that run the same code under test. It is `None` for any other program.
pub fn report_sources(group: Option<&str>, sources: &[Source]) {
    let Some(mut report) = REPORT.as_ref() else { return };
    for Source { path, usage } in sources {
        let (sign, group) = match (usage, group) {
            (Usage::Service, Some(group)) => ("", group),
            (Usage::Withdrawn, Some(group)) => ("-", group),
            _ => ("", ""),
        };
        // Without its sources, a base build excuses nothing.
        _ = report
            .write_all(&[sign.as_bytes(), group.as_bytes(), path.as_os_str().as_bytes(), b"\0"].concat());
    }
}

/// Does the same for a node without a tracer, as far as `/proc` shows its files. A process with children
/// counts as a start script.
pub fn report_untraced(process: u32) {
    if !wants_sources() {
        return;
    }
    let read = |name: &str| fs::read(format!("/proc/{process}/{name}")).unwrap_or_default();
    let children = String::from_utf8_lossy(&read(&format!("task/{process}/children"))).into_owned();
    children.split_whitespace().filter_map(|child| child.parse().ok()).for_each(report_untraced);
    let directory = PathBuf::from(format!("/proc/{process}/cwd"));
    let line = read("cmdline");
    let named = line.split(|byte| *byte == 0).map(|word| directory.join(OsStr::from_bytes(word)));
    let paths = named.chain([directory.with_file_name("exe")]).filter_map(|path| path.canonicalize().ok());
    let usage = if children.is_empty() { Usage::Service } else { Usage::Other };
    let sources: Vec<_> = paths.map(|path| Source { path, usage }).collect();
    report_sources(Some(ALL_NODES), &sources);
}
