//! Checks what linters do not: pages, manifests, and the boundaries of ARCHITECTURE.md.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::PROGRAM;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Folders that are not ours to check.
const SKIPPED: [&str; 4] = ["target", "runs", ".git", "node_modules"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// What git ignores, such as the sources that a benchmark generates. Outside a repository, there is nothing.
fn ignored() -> Vec<PathBuf> {
    let arguments = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
    let listed = Command::new("git").args(arguments).current_dir(root()).output();
    let listed = listed.map_or_default(|output| output.stdout);
    String::from_utf8_lossy(&listed).split_terminator('\0').map(|path| root().join(path)).collect()
}

/// All files with one of these endings: path from the root, and text.
fn files(endings: &[&str]) -> BTreeMap<String, String> {
    let ignored = ignored();
    let mut found = BTreeMap::new();
    let mut folders = vec![root().to_owned()];
    while let Some(folder) = folders.pop() {
        for path in crate::common::entries(folder) {
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if ignored.contains(&path) {
                continue;
            }
            if path.is_dir() {
                if !SKIPPED.contains(&name.as_str()) {
                    folders.push(path);
                }
            } else if path.extension().is_some_and(|ending| endings.iter().any(|known| ending == *known)) {
                let from_root = path.strip_prefix(root()).unwrap().to_string_lossy().into_owned();
                found.insert(from_root, std::fs::read_to_string(&path).unwrap());
            }
        }
    }
    found
}

/// Whether only tests compile this file.
fn is_test(path: &str) -> bool {
    path.contains("/tests/") || path.ends_with("tests.rs") || path.ends_with("/fixtures.rs")
}

/// Fails with one line for each problem.
fn none(problems: &[String]) {
    assert!(problems.is_empty(), "{} problems\n{}", problems.len(), problems.join("\n"));
}

/// The lines of a page that are not inside a fenced block.
fn prose(page: &str) -> impl Iterator<Item = &str> {
    let mut inside = false;
    page.lines().filter(move |line| {
        let fence = line.trim_start().starts_with("```");
        inside ^= fence;
        !inside && !fence
    })
}

#[test]
fn pages_have_one_title_and_links_that_resolve() {
    let pages = files(&["md"]);
    let mut problems = Vec::new();
    // rustdoc checks the pages among the sources.
    for (path, text) in pages.iter().filter(|(path, _)| !path.ends_with("/src/first_page.md")) {
        let titles = prose(text).filter(|line| line.starts_with("# ")).count();
        // mdBook takes the further titles of the table of contents as those of its parts.
        if titles != 1 && path != "docs/SUMMARY.md" {
            problems.push(format!("{path}: {titles} titles"));
        }
        for link in prose(text).flat_map(|line| line.split("](").skip(1)) {
            let Some((link, _)) = link.split_once(')') else { continue };
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            if link.contains("://") {
                continue;
            }
            let folder = Path::new(path).parent().unwrap();
            let file = if file.is_empty() { PathBuf::from(path) } else { folder.join(file) };
            let file = root().join(file);
            let has = |anchor| anchors(&std::fs::read_to_string(&file).unwrap()).any(|found| found == anchor);
            if !file.exists() {
                problems.push(format!("{path}: link to {link}, which is not there"));
            } else if !anchor.is_empty() && !has(anchor) {
                problems.push(format!("{path}: link to {link}: no such heading"));
            }
        }
    }
    none(&problems);
}

/// Indentation and blank lines aside, each Rust example is a copy of code that the build compiles.
#[test]
fn rust_on_the_pages_is_in_the_sources() {
    let bare = |text: &str| text.lines().map(str::trim).collect::<String>();
    let sources: Vec<String> = files(&["rs"]).values().map(|text| bare(text)).collect();
    let mut checked = 0;
    let mut problems = Vec::new();
    for (path, page) in &manual() {
        for block in crate::sessions::blocks(page, "rust") {
            checked += 1;
            let code = bare(block);
            if !sources.iter().any(|source| source.contains(&code)) {
                problems.push(format!("{path}: no source file has\n{block}"));
            }
        }
    }
    assert!(checked >= 9, "only {checked} examples found");
    none(&problems);
}

/// The pages in `docs/` and at the root.
pub(crate) fn manual() -> BTreeMap<String, String> {
    let mut pages = files(&["md"]);
    pages.retain(|path, _| path.starts_with("docs/") || !path.contains('/'));
    pages
}

/// The book leaves out a page that its table of contents lacks.
#[test]
fn the_table_of_contents_has_each_page_under_its_title() {
    let mut pages = manual();
    let contents = pages.remove("docs/SUMMARY.md").unwrap();
    let mut problems = Vec::new();
    for (path, text) in &pages {
        let Some(path) = path.strip_prefix("docs/") else { continue };
        let title = text.lines().next().unwrap().trim_start_matches("# ");
        let entry = format!("[{title}]({path})");
        if !contents.contains(&entry) {
            problems.push(format!("docs/SUMMARY.md lacks {entry}"));
        }
    }
    none(&problems);
}

/// The anchors that headings get.
fn anchors(page: &str) -> impl Iterator<Item = String> {
    prose(page).filter(|line| line.starts_with('#')).map(|line| {
        let heading = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        heading.chars().filter(|c| c.is_alphanumeric() || *c == '-' || *c == '_').collect()
    })
}

#[test]
fn manifests_name_the_licence() {
    let manifests = files(&["toml"]).into_iter().filter(|(path, _)| path.ends_with("Cargo.toml"));
    let lacking = manifests.filter(|(_, text)| {
        text.contains("[package]")
            && !text.contains("license.workspace = true")
            && !text.contains("license = \"MIT OR Apache-2.0\"")
    });
    none(&lacking.map(|(path, _)| format!("{path}: no licence")).collect::<Vec<_>>());
}

/// rustfmt leaves comments, strings and macros as they are.
#[test]
fn lines_of_rust_fit_the_width_of_rustfmt() {
    const WIDTH: usize = 110;
    let mut problems = Vec::new();
    for (path, text) in files(&["rs"]).iter().filter(|(path, _)| !path.contains("/exported/")) {
        for (number, line) in (1..).zip(text.lines()) {
            let is_table = line.trim_start().starts_with("//") && line.ends_with('|');
            if line.chars().count() > WIDTH && !is_table {
                problems.push(format!("{path}:{number} has more than {WIDTH} columns"));
            }
        }
    }
    none(&problems);
}

#[test]
fn no_paths_of_one_machine() {
    let mut problems = Vec::new();
    let private = ["/home/", "/root/", "/Users/", "/work/", "C:\\"];
    for (path, text) in files(&["rs", "md", "toml", "schedule", "json", "jsonl", "html", "csv", "txt", "py"])
    {
        for (at, line) in text.lines().enumerate() {
            // A test of how paths are normalized needs one.
            let example = line.contains("/home/x/") || path.ends_with("tests/it/tidy.rs");
            if !example && private.iter().any(|private| line.contains(private)) {
                problems.push(format!("{path}:{}: {line}", at + 1));
            }
        }
    }
    none(&problems);
}

#[test]
fn models_say_what_they_leave_out() {
    let mut models = 0;
    let mut problems = Vec::new();
    for (path, text) in files(&["rs"]) {
        let names_model = |line: &str| line.contains(" Model for ") || line.contains("::Model for ");
        let is_model = text.lines().any(|line| line.starts_with("impl") && names_model(line));
        if is_model && path.contains("src/") && !is_test(&path) {
            models += 1;
            let said =
                text.lines().any(|line| line.starts_with("//! #") && line.contains("this model leaves out"));
            if !said {
                problems.push(format!("{path}: no section `What this model leaves out`"));
            }
        }
    }
    assert!(models >= 3, "only {models} models found");
    none(&problems);
}

#[test]
fn boundaries_hold() {
    let mut problems = Vec::new();
    let pure = [
        "fuzzer/core/world/src/",
        "fuzzer/attach/checks/src/",
        "fuzzer/executor/src/",
        "fuzzer/core/engine/src/",
        "fuzzer/core/search/src/",
        "fuzzer/run/report/src/",
        "fuzzer/checkers/history/src/",
        "fuzzer/checkers/tla/src/",
        "fuzzer/attach/spec/src/",
        "fuzzer/attach/workloads/src/",
        "fuzzer/run/files/src/counterexample/formats/",
        "fuzzer/run/lab/src/statistics/",
        "models/src/",
    ];
    let outside = ["std::fs", "std::net", "std::process", "std::env", "Instant::now", "SystemTime::now"];
    for (path, text) in files(&["rs"]) {
        let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
        for line in code {
            if pure.iter().any(|start| path.starts_with(start))
                && !is_test(&path)
                && outside.iter().any(|word| line.contains(word))
            {
                problems.push(format!("{path}: does input or output, or reads the clock: {line}"));
            }
            let libafl = line.contains("libafl::") || line.contains("libafl_bolts::");
            if libafl
                && !path.starts_with("fuzzer/core/search/src/afl/")
                && !path.ends_with("tests/it/tidy.rs")
            {
                problems.push(format!("{path}: names LibAFL: {line}"));
            }
        }
    }
    none(&problems);
}

/// What only servers need belongs into their `Tactics`, or into the world's modules that are named for them.
#[test]
fn the_core_does_not_ask_whether_a_target_is_a_server() {
    let questions = ["is_of_servers", ".cluster()", "Cluster::", "ServerFault::", "failpoint::"];
    let in_world = ["is_of_servers()", "cluster().is_", ".is_of_servers &", ".is_of_servers {"];
    let mut problems = Vec::new();
    for (path, text) in files(&["rs"]) {
        let words: &[&str] = match path.strip_prefix("fuzzer/core/") {
            _ if is_test(&path) || path.contains("server") => continue,
            Some(path) if path.starts_with("world/") => &in_world,
            Some(_) => &questions,
            None => continue,
        };
        let asks = text.lines().filter(|line| words.iter().any(|word| line.contains(word)));
        problems.extend(asks.map(|line| format!("{path}: {line}")));
    }
    none(&problems);
}

/// Only the engine's root reads the capabilities, to find the target's `Tactics`.
#[test]
fn the_engine_learns_the_kind_of_a_target_only_from_its_tactics() {
    let questions =
        ["has_processes", ".processes", "capabilities()", "starts_programs", "has_waits", ".is_wait("];
    let mut problems = Vec::new();
    for (path, text) in files(&["rs"]) {
        let Some(module) = path.strip_prefix("fuzzer/core/engine/src/") else { continue };
        if module == "lib.rs" || is_test(&path) {
            continue;
        }
        let asks = text.lines().filter(|line| questions.iter().any(|word| line.contains(word)));
        problems.extend(asks.map(|line| format!("{path}: {line}")));
    }
    none(&problems);
}

#[test]
fn only_the_readers_of_stored_files_know_the_rules_of_earlier_releases() {
    let mut problems = Vec::new();
    for (path, text) in files(&["rs"]) {
        if path.starts_with("fuzzer/") && !path.contains("/migrate") && !is_test(&path) {
            let names_them =
                |line: &&str| ["\"rules\"", "tokio-rules", "rules="].iter().any(|it| line.contains(it));
            problems.extend(text.lines().filter(names_them).map(|line| format!("{path}: {line}")));
        }
    }
    none(&problems);
}

#[test]
fn crates_depend_only_on_those_below_them_in_the_architecture() {
    let page = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let table = page.split_once("| directory | job |").unwrap().1.split_once("\n\n").unwrap().0;
    let mut rows = BTreeMap::new();
    for (row, line) in table.lines().enumerate() {
        let directories = line.split('|').nth(1).unwrap_or_default().split('`').skip(1).step_by(2);
        rows.extend(directories.map(|directory| (directory.rsplit('/').next().unwrap(), (row, directory))));
    }
    let manifests = files(&["toml"]);
    let crates = manifests.keys().filter(|path| path.starts_with("fuzzer/") && path.ends_with("/Cargo.toml"));
    assert_eq!(rows.len(), crates.count() + 1, "the table has each crate of fuzzer/, and models/");
    // These may depend on less than their row allows.
    let only = BTreeMap::from([
        ("world", "goals history interpose models"),
        ("checks", "history models world"),
        ("engine", "history interpose models world"),
        ("search", "edges engine interpose models world"),
        ("kernel", "abi interpose world"),
        ("models", ""),
        ("report", ""),
        ("protocols", ""),
        ("history", ""),
        ("tla", ""),
        ("interpose", "abi"),
        ("abi", ""),
    ]);
    let mut problems = Vec::new();
    for (name, (row, directory)) in &rows {
        let manifest =
            std::fs::read_to_string(root().join("fuzzer").join(directory).join("Cargo.toml")).unwrap();
        let dependencies = manifest
            .split("\n[")
            .filter(|section| section.starts_with("dependencies]") || section.contains(".dependencies]"));
        for line in dependencies.flat_map(str::lines).filter_map(|line| line.strip_prefix("misrule-")) {
            let other = line.split(['.', ' ']).next().unwrap();
            let is_excluded = only.get(name).is_some_and(|only| only.split(' ').all(|name| name != other));
            if rows[other].0 <= *row || is_excluded {
                problems.push(format!("{directory} depends on {other}"));
            }
        }
    }
    none(&problems);
}

#[test]
fn the_architecture_names_paths_that_exist() {
    let page = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let table = page.split_once("## Where to change what").unwrap().1.split_once("\n## ").unwrap().0;
    let mut paths = Vec::new();
    for path in table.split('`').skip(1).step_by(2).filter(|path| path.contains("/src/")) {
        let (start, rest) = path.split_once('{').unwrap_or((path, "}"));
        let (names, end) = rest.split_once('}').unwrap();
        paths.extend(names.split(',').map(|name| format!("fuzzer/{start}{name}{end}")));
    }
    assert!(paths.len() > 15, "{paths:?}");
    paths.retain(|path| !root().join(path).exists());
    none(&paths);
}

/// What `misrule WORDS --help` prints, or nothing where it refuses.
fn help(words: &[&str]) -> Option<String> {
    let output = Command::new(PROGRAM).args(words).arg("--help").output().unwrap();
    output.status.success().then(|| String::from_utf8(output.stdout).unwrap())
}

/// The lines of a page's shell blocks.
fn shell(page: &str) -> impl Iterator<Item = &str> {
    let mut inside = false;
    page.lines().filter(move |line| {
        let fence = line.trim_start().starts_with("```");
        if fence {
            inside = line.ends_with("```sh") || line.ends_with("```console");
        }
        inside && !fence
    })
}

/// The commands of ours that stand on a page, each as words behind the program's name.
fn commands(page: &str) -> Vec<Vec<&str>> {
    let spans = prose(page).flat_map(|line| line.split('`').skip(1).step_by(2));
    let lines = shell(page).map(|line| line.trim().trim_start_matches("$ "));
    let all = spans.chain(lines).filter_map(|text| {
        let text = text.split(" #").next().unwrap_or(text);
        let behind_dashes = || text.strip_prefix("cargo run").and_then(|text| text.split_once(" -- "));
        text.strip_prefix("misrule ").or_else(|| behind_dashes().map(|(_, text)| text))
    });
    // What stands in quotes is a value, such as a node's own command.
    all.map(|text| text.split('"').step_by(2).flat_map(str::split_whitespace).collect()).collect()
}

#[test]
#[ignore = "slow"]
fn commands_on_the_pages_exist() {
    let mut problems = Vec::new();
    let mut checked = 0;
    for (path, text) in files(&["md"]) {
        for words in commands(&text) {
            // A line of output, such as the program's version.
            if words[0].starts_with(|c: char| c.is_ascii_digit()) || words[0] == "schedule" {
                continue;
            }
            let depth = if ["model", "corpus", "spec", "maelstrom"].contains(&words[0]) { 2 } else { 1 };
            let Some(help) = help(&words[..depth.min(words.len())]) else {
                problems.push(format!("{path}: no command `{}`", words.join(" ")));
                continue;
            };
            checked += 1;
            for option in words.iter().take_while(|word| **word != "--").filter(|word| word.starts_with("--"))
            {
                let option = option.split('=').next().unwrap_or(option);
                if !help.split(|c: char| c.is_whitespace() || c == ',').any(|word| word == option) {
                    problems.push(format!("{path}: `{}` has no option {option}", words.join(" ")));
                }
            }
        }
    }
    assert!(checked >= 15, "only {checked} commands found");
    none(&problems);
}

#[test]
fn the_schedule_on_the_page_about_formats_is_canonical() {
    use misrule_world::{Argument, DrawName, KeyedValues, Operation, Vocabulary, text};
    let page = std::fs::read_to_string(root().join("docs/reference/formats.md")).unwrap();
    let (_, block) = page.split_once("```schedule\n").expect("an example");
    let (block, _) = block.split_once("```").unwrap();
    let operation = Operation::new;
    let vocabulary = Vocabulary {
        nodes: 3,
        kinds: vec!["HeartbeatRequest", "AcceptSync", "Prepare", "Promise"],
        timers: vec!["tick"],
        locals: vec!["flush"],
        operations: vec![
            operation("append", Argument::Fresh),
            operation("read", Argument::None),
            operation("transfer", Argument::Peer),
            operation("put", Argument::Keyed { keys: 2, values: KeyedValues::Fresh }),
            operation("cas", Argument::Keyed { keys: 2, values: KeyedValues::FromTo }),
        ],
        draws: vec![DrawName { name: "backoff", below: 10 }],
        clients: 2,
        ..Vocabulary::default()
    };
    let (header, body) = text::parse_header(block).unwrap();
    let file = text::parse_body(header, body, &vocabulary).unwrap();
    assert_eq!(text::print(&file, &vocabulary), block);
}
