//! Explains the complaints with which a program often refuses to start on a node, but not natively.

use crate::config::Config;
use misrule_launch::located;
use misrule_syscalls::{DATA, SimulatedSyscalls};
use misrule_world::NodeId;
use std::path::PathBuf;

/// How many missing files an error names. Programs also look for files that they do not need.
const MISSED_MAX: usize = 3;

/// The clauses to append to an error about a program that has missed files which a native run would find.
pub(crate) fn for_missed(syscalls: &SimulatedSyscalls) -> String {
    let overlays = &syscalls.site.overlays;
    let hint = |missed: &PathBuf| {
        if let Some(path) = overlays.hidden_of_home(missed) {
            let path = path.display();
            return Some(format!(
                "; it has looked for ~/{path}, which shows only if the setting `home` names it"
            ));
        }
        let path = missed.strip_prefix(DATA).ok().filter(|_| overlays.project().is_none())?.to_str()?;
        located(path).exists().then(|| {
            format!(
                "; it has looked for the project's {path} in its working directory {DATA}, so set \
                 `kind = \"app\"`, `files` or `mounts`"
            )
        })
    };
    syscalls.missed.iter().filter_map(hint).take(MISSED_MAX).collect()
}

/// The sentences to append to an error of step 0 that quotes a program on this node.
pub(crate) fn for_error(error: &str, config: &Config, node: NodeId) -> String {
    let error = error.to_ascii_lowercase();
    let all: [(bool, &[&str], &str); 3] = [
        (
            config.node(node).site.overlays.project().is_none(),
            &["no module named", "cannot find module", "could not import"],
            "The working directory is /node. With `kind = \"app\"`, it is the project's.",
        ),
        (
            config.date.is_none(),
            &["expired"],
            "Nodes boot in the year 2030. The setting `date` chooses another day.",
        ),
        (
            config.has_breakpoints(node),
            &["checksum", "integrity", "in memory"],
            "If the program checks its own code, `--contract no-failpoint` removes misrule's breakpoints.",
        ),
    ];
    let fitting =
        all.iter().filter(|(applies, words, _)| *applies && words.iter().any(|it| error.contains(it)));
    fitting.map(|(.., hint)| format!("\n{hint}")).collect::<Vec<_>>().concat()
}
