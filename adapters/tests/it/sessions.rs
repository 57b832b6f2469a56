//! Runs the sessions in the Markdown pages: each command behind a `$` in a `console` block must print
//! what follows it.
//!
//! A block with a name, such as `toml misrule.toml`, is a file that the sessions of its page find. So are
//! `adapters/` and the node of the page about TLA+.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, ROOT};
use crate::console::sessions;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// A page that names this directory works in a copy of it.
const FIGURE_8: &str = "benches/counterexamples/small-raft";

/// The name and the text of each page that has a `console` block.
fn pages() -> BTreeMap<String, String> {
    let has_tracer = cfg!(all(target_os = "linux", target_arch = "x86_64"));
    let needs_tracer = [
        "docs/tutorials/server.md",
        "docs/tutorials/maelstrom.md",
        "docs/guides/debug-a-server.md",
        "docs/guides/server-workloads.md",
    ];
    let mut pages = crate::tidy::manual();
    pages.retain(|path, _| has_tracer || !needs_tracer.contains(&path.as_str()));
    pages.retain(|_, text| blocks(text, "console").next().is_some());
    // `adapters/protocols` tests the pages that run its program.
    pages.retain(|_, text| !text.contains("\n$ protocols "));
    pages
}

/// The files that a page shows, with their names.
fn files(page: &str) -> impl Iterator<Item = (&str, &str)> {
    page.split("\n```").filter_map(|block| {
        let (fence, text) = block.split_once('\n')?;
        Some((fence.split_once(' ')?.1, text))
    })
}

/// The text of each block of a page whose fence says `info`.
pub(crate) fn blocks<'a>(page: &'a str, info: &'a str) -> impl Iterator<Item = &'a str> {
    page.split("\n```").filter_map(move |block| block.strip_prefix(info)?.strip_prefix('\n'))
}

/// A search path on which our programs come first. The examples are packages of their own, which
/// `--workspace` builds.
fn search_path() -> std::ffi::OsString {
    let folder = Path::new(PROGRAM).parent().unwrap();
    let others = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths([folder.to_owned()].into_iter().chain(std::env::split_paths(&others))).unwrap()
}

#[test]
#[ignore = "needs redis-server"]
fn sessions_print_what_the_pages_show() {
    let root = Path::new(ROOT);
    let mut problems = Vec::new();
    let pages = pages();
    assert!(pages.contains_key("README.md") && pages.len() > 15, "{:?}", pages.keys());
    for (page, text) in pages {
        let folder = Folder::new(&page.replace('/', "-"));
        std::os::unix::fs::symlink(root.join("adapters"), folder.at("adapters")).unwrap();
        folder.write("counter.py", include_str!("../../process/tla/counter.py"));
        if text.contains(FIGURE_8) {
            folder.copy_from(FIGURE_8);
        }
        let sessions = sessions(&text);
        assert!(!sessions.is_empty(), "{page} has no session");
        for (name, text) in files(&text) {
            folder.write(name, text);
        }
        for session in sessions {
            let mut shell = Command::new("sh");
            let command = session.command.replacen("demo -- ", "demo ", 1);
            shell.args(["-c", &command]).env("PATH", search_path()).current_dir(folder.path());
            let output = shell.env_remove("CLICOLOR_FORCE").output().unwrap();
            problems.extend(session.problem(&output).map(|problem| format!("{page}: {problem}")));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

/// Minimizing that failure takes a minute, so this replays the result.
#[test]
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[ignore = "slow"]
fn the_tutorial_on_tokio_shows_a_real_failure() {
    let shown: Vec<_> = blocks(include_str!("../../../docs/tutorials/tokio-service.md"), "text").collect();
    assert_eq!(shown.len(), 2);
    for (block, words) in shown.into_iter().zip([&["replay"][..], &["show", "--full"]]) {
        let mut command = Command::new("tonic-register");
        command.args(words).arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tokio-tutorial.schedule"));
        let output = command.env("PATH", search_path()).env_remove("CLICOLOR_FORCE").output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        assert!(printed.contains(block), "{printed}");
    }
}

/// `tidy` checks that the block is code which a test runs.
#[test]
fn the_tutorial_shows_all_of_its_code() {
    let first = |page| blocks(page, "rust").next().unwrap();
    let example = first(include_str!("../../../docs/tutorials/rust-protocol.md"));
    assert!(example.starts_with("use misrule::") && example.contains("#[test]"), "{example}");
    assert_eq!(example, first(include_str!("../../../README.md")));
}

#[test]
fn the_page_about_tla_shows_the_files_of_its_example() {
    let page = include_str!("../../../docs/tutorials/tla.md");
    assert!(include_str!("../../process/tla/counter.py").contains(blocks(page, "python").next().unwrap()));
    let shown: Vec<_> = files(page).skip(1).collect();
    assert_eq!(shown.len(), 3);
    for (name, text) in shown {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("process/tla").join(name);
        assert_eq!(std::fs::read_to_string(file).unwrap().trim_end(), text);
    }
}

fn my_target() -> misrule::Target {
    misrule_small_raft::small_raft()
}

/// The test on the page about campaigns.
#[test]
#[ignore = "slow"]
fn survives_crashes() {
    misrule::Campaign::new(my_target()).set("nodes", "5").seed(1).steps(50_000).run().assert_ok();
}
