//! Explains the complaints with which a program often refuses to start on a node, but not natively.

use crate::config::Config;
use misrule_world::NodeId;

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
