//! Runs the sessions in the Markdown pages: each command behind a `$` in a `console` block must print
//! what follows it.
//!
//! A line `...` stands for any lines, `…` inside a line for any text, and numbers stand for any numbers:
//! figures and hashes on a page are real, but the next build may show others. White space is not compared,
//! since columns move with the figures.
//!
//! A block with a name, such as `toml misrule.toml`, is a file that the sessions of its page find. So are
//! `adapters/` and the node of the page about TLA+.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// The name and the text of each page that has a `console` block.
fn pages() -> BTreeMap<String, String> {
    let has_tracer = cfg!(all(target_os = "linux", target_arch = "x86_64"));
    let needs_tracer = ["docs/tutorials/server.md", "docs/tutorials/maelstrom.md"];
    let mut pages = crate::tidy::manual();
    pages.retain(|path, _| has_tracer || !needs_tracer.contains(&path.as_str()));
    pages.retain(|_, text| blocks(text, "console").next().is_some());
    pages
}

/// A command and the lines that it must print.
struct Session<'a> {
    command: &'a str,
    expected: Vec<&'a str>,
}

/// The sessions of a page, in their order.
fn sessions(page: &str) -> Vec<Session<'_>> {
    let mut sessions: Vec<Session<'_>> = Vec::new();
    let mut inside = false;
    for line in page.lines() {
        if line.starts_with("```") {
            inside = line == "```console";
        } else if let Some(command) = line.strip_prefix("$ ").filter(|_| inside) {
            // The tests' own build of the package stands in for cargo's.
            let command = command.strip_prefix("cargo run --release -p ").unwrap_or(command);
            sessions.push(Session { command, expected: Vec::new() });
        } else if let Some(session) = sessions.last_mut().filter(|_| inside) {
            session.expected.push(line);
        }
    }
    sessions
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

/// The line with numbers and hashes replaced, and its white space made single.
fn normal(line: &str) -> String {
    let mut out = String::new();
    let mut run = String::new();
    for c in line.split_whitespace().collect::<Vec<_>>().join(" ").chars().chain(['\n']) {
        if c.is_ascii_digit() || matches!(c, 'a'..='f' | ',' | '.') {
            run.push(c);
            continue;
        }
        if run.contains(|c: char| c.is_ascii_digit()) {
            out.push('#');
            out.push_str(&run[run.trim_end_matches([',', '.']).len()..]);
        } else {
            out.push_str(&run);
        }
        run.clear();
        out.push(c);
    }
    out.trim_end().to_owned()
}

/// Whether `line` fits `pattern`, in which `…` stands for any text.
fn fits(pattern: &str, line: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('…') else { return pattern == line };
    let Some(line) = line.strip_prefix(start) else { return false };
    (0..=line.len()).filter(|at| line.is_char_boundary(*at)).any(|at| fits(rest, &line[at..]))
}

/// Whether all of `lines` fit `patterns`, in which `...` stands for any lines.
fn all_fit(patterns: &[String], lines: &[String]) -> bool {
    match patterns.split_first() {
        None => lines.is_empty(),
        Some((first, rest)) if first == "..." => (0..=lines.len()).any(|at| all_fit(rest, &lines[at..])),
        Some((first, rest)) => {
            lines.split_first().is_some_and(|(line, lines)| fits(first, line) && all_fit(rest, lines))
        }
    }
}

/// Normal forms, without blank lines.
fn normal_lines<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    lines.map(normal).filter(|line| !line.is_empty()).collect()
}

/// A search path on which our programs come first. The examples are packages of their own, which
/// `--workspace` builds.
fn search_path() -> std::ffi::OsString {
    let program = Path::new(env!("CARGO_BIN_EXE_misrule"));
    let folder = program.parent().unwrap();
    let others = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths([folder.to_owned()].into_iter().chain(std::env::split_paths(&others))).unwrap()
}

#[test]
#[ignore = "needs redis-server"]
fn sessions_print_what_the_pages_show() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let mut problems = Vec::new();
    let pages = pages();
    assert!(pages.contains_key("README.md") && pages.len() > 15, "{:?}", pages.keys());
    for (page, text) in pages {
        let name = format!("misrule-sessions-{}-{}", std::process::id(), page.replace('/', "-"));
        let folder = std::env::temp_dir().join(name);
        std::fs::create_dir_all(&folder).unwrap();
        std::os::unix::fs::symlink(root.join("adapters"), folder.join("adapters")).unwrap();
        std::fs::copy(root.join("adapters/process/tla/counter.py"), folder.join("counter.py")).unwrap();
        let sessions = sessions(&text);
        assert!(!sessions.is_empty(), "{page} has no session");
        for (name, text) in files(&text) {
            std::fs::write(folder.join(name), text).unwrap();
        }
        for Session { command, expected } in sessions {
            let mut shell = Command::new("sh");
            let command = command.replacen("demo -- ", "demo ", 1);
            shell.args(["-c", &command]).env("PATH", search_path()).current_dir(&folder);
            let output = shell.env_remove("CLICOLOR_FORCE").output().unwrap();
            let printed = String::from_utf8(output.stdout).unwrap();
            let errors = String::from_utf8_lossy(&output.stderr);
            if !all_fit(&normal_lines(expected.iter().copied()), &normal_lines(printed.lines())) {
                let expected = expected.join("\n");
                problems.push(format!(
                    "{page}: `{command}` should print\n{expected}\nand printed\n{printed}\n{errors}"
                ));
            }
        }
        std::fs::remove_dir_all(&folder).unwrap();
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

#[test]
fn numbers_and_ellipses_stand_for_others() {
    assert_eq!(normal("from 4,414 to 29 steps,  run-1f3a."), "from # to # steps, run-#.");
    assert!(fits("replay misrule … x", "replay misrule replay a/b x") && !fits("a…", "ba"));
    let lines = |text: &str| normal_lines(text.lines());
    assert!(all_fit(&lines("a\n...\nc"), &lines("a\nb\n\nb\nc")));
    assert!(!all_fit(&lines("a\n...\nc"), &lines("a\nb\nc\nd")));
}
