//! Bad input, as a whole program meets it: mutated files in every reader, and wrong command lines. Each ends
//! with an exit code that says whose fault it is, in one clear error with a position, and never by a panic, a
//! hang, all memory, or an escape sequence on the terminal.
//!
//! `MISRULE_MUTANTS=10000 cargo nextest run -p misrule-adapters --run-ignored all hostile` tries 10,000 files
//! and not some hundred.

#![cfg(unix)]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, ROOT, entries, text};
use misrule_world::Rng;
use std::path::Path;
use std::process::{Command, Output};

/// Seconds that a command may take with a file of some kilobytes, on a busy machine.
const SECONDS_MAX: u32 = 20;
/// Memory that it may take, in KiB: 1 GiB.
const MEMORY_MAX: u32 = 1 << 20;

/// Runs a command line within the limits of time and memory.
fn run<'a>(folder: &Folder, words: impl IntoIterator<Item = &'a str>) -> Output {
    let mut command = Command::new("sh");
    let script = format!("ulimit -v {MEMORY_MAX}; exec timeout -s KILL {SECONDS_MAX} \"$0\" \"$@\"");
    command.args(["-c", &script, PROGRAM]).args(words).current_dir(folder.path());
    command.env_remove("CLICOLOR_FORCE").output().unwrap()
}

/// What is wrong with the end of a command; `codes` are those that it may exit with.
fn problem(output: &Output, codes: &[i32]) -> Option<String> {
    let (out, err) = (text(&output.stdout), text(&output.stderr));
    let code = output.status.code().filter(|code| codes.contains(code));
    let is_plain = |text: &str| !text.contains(|c: char| c.is_control() && c != '\n');
    // A file that cannot be opened has no position.
    let has_place = err.contains("os error")
        || err.contains("line ")
        || err.split(':').skip(1).any(|part| part.parse::<u32>().is_ok());
    let what = match code {
        None => "it ends badly",
        Some(_) if !is_plain(&out) || !is_plain(&err) => "control characters reach the terminal",
        Some(64 | 65) if err.matches("error: ").count() != 1 && !err.contains("Usage: ") => "not one error",
        Some(65) if !has_place => "no position",
        Some(_) if err.len() > 4_000 => "a long error",
        Some(_) => return None,
    };
    let end = |text: &str| text.chars().take(600).collect::<String>();
    Some(format!("{what}: {}\n{}\n{}", output.status, end(&err), end(&out)))
}

/// What nobody expects in a file.
const SNIPPETS: [&[u8]; 12] = [
    b"\x1b[2J\x1b[31m",
    b"\0",
    b"\xff\xfe",
    "\u{9b}2J".as_bytes(),
    "é\u{202e}".as_bytes(),
    b"\r",
    b"\"",
    b"#",
    b"-1",
    b"{",
    b"]",
    b"\n\n",
];
/// Numbers that become work or memory where nobody bounds them.
const NUMBERS: [&[u8]; 9] =
    [b"0", b"1", b"255", b"65536", b"4294967295", b"4294967296", b"18446744073709551615", b"1e999", b"-7"];

/// Changes a file in up to three places.
fn mutate(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..=rng.below(3) {
        let at = rng.below(bytes.len() as u32 + 1) as usize;
        let end = (at + 1 + rng.below(40) as usize).min(bytes.len());
        match rng.below(8) {
            0 if at < bytes.len() => bytes[at] ^= 1 << rng.below(8),
            1 => drop(bytes.drain(at..end)),
            2 => {
                let part = bytes[at..end].to_vec();
                bytes.splice(at..at, part);
            }
            3 => drop(bytes.splice(at..at, SNIPPETS[rng.below(SNIPPETS.len() as u32) as usize].to_vec())),
            4 => bytes.truncate(at),
            // Names beyond 16 bits, and nesting beyond any stack.
            5 if rng.chance(1, 4) => {
                let letter = b"a[9 "[rng.below(4) as usize];
                bytes.splice(at..at, vec![letter; 70_000]);
            }
            _ => {
                let Some(start) = bytes[at..].iter().position(u8::is_ascii_digit).map(|from| at + from)
                else {
                    continue;
                };
                let digits = bytes[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
                bytes.splice(
                    start..start + digits,
                    NUMBERS[rng.below(NUMBERS.len() as u32) as usize].to_vec(),
                );
            }
        }
    }
}

/// Writes mutants of `files` to `place` and gives each to the command; seven readers share the mutants.
fn all_are_survived(folder: &Folder, files: &[Vec<u8>], place: &str, lines: &[&str]) {
    let asked = std::env::var("MISRULE_MUTANTS").map_or(280, |count| count.parse().unwrap());
    let mut problems = Vec::new();
    for number in 0..u64::div_ceil(asked, 7) {
        let mut rng = Rng::new(number);
        let mut bytes = files[number as usize % files.len()].clone();
        mutate(&mut bytes, &mut rng);
        folder.write(place, &bytes);
        let line = lines[number as usize % lines.len()];
        let output = run(folder, line.split(' '));
        if let Some(problem) = problem(&output, &[0, 1, 2, 3, 64, 65]) {
            let kept =
                std::env::temp_dir().join(format!("misrule-hostile-{}-{number}", place.replace('/', "-")));
            std::fs::write(&kept, &bytes).unwrap();
            problems.push(format!("`{line}` with {}: {problem}", kept.display()));
        }
    }
    assert!(problems.is_empty(), "{} problems\n{}", problems.len(), problems.join("\n"));
}

/// The committed schedules of a folder below the root.
fn schedules(folder: &str) -> Vec<Vec<u8>> {
    let mut found = Vec::new();
    let mut folders = vec![Path::new(ROOT).join(folder)];
    while let Some(folder) = folders.pop() {
        for path in entries(folder) {
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "schedule") {
                found.push(std::fs::read(path).unwrap());
            }
        }
    }
    found
}

#[test]
#[ignore = "slow"]
fn mutated_schedules() {
    let folder = Folder::new("hostile-schedules");
    let mut files = schedules("corpus");
    files.extend(schedules("adapters/tests/checkers"));
    let tail = b"\ntail seed=7 steps=300 faults=drop=40,crash=3\n";
    files.extend(files.clone().into_iter().map(|file| [&file[..], tail].concat()));
    all_are_survived(&folder, &files, "x.schedule", &["replay x.schedule", "show x.schedule --full"]);
}

#[test]
#[ignore = "slow"]
fn mutated_corpora() {
    let folder = Folder::new("hostile-corpora");
    let line = "fuzz canary-passes --seed 1 --executions 1 --quiet";
    all_are_survived(&folder, &schedules("corpus/canary-passes"), "corpus/canary-passes/x.schedule", &[line]);
}

#[test]
#[ignore = "slow"]
fn mutated_fault_profiles() {
    let folder = Folder::new("hostile-profiles");
    let file = b"# why\n[calm]\ndrop = 40\ncrash=0\n[rough]\nswizzle = 300\ncrash = 10000\n".to_vec();
    let line = "audit canary-passes --executions 1 --steps 20 --disks immediate --faults x.faults:rough";
    all_are_survived(&folder, &[file], "x.faults", &[line]);
}

#[test]
#[ignore = "slow"]
fn mutated_histories() {
    let folder = Folder::new("hostile-histories");
    let fuzz = "fuzz kv --seed 1 --set bug=stale-read --executions 2000 --quiet --out r";
    let output = run(&folder, fuzz.split(' '));
    let mut files = vec![
        br#"{"process":0,"type":"invoke","f":"put","key":1,"value":[1,"a",null]}
{"process":1,"type":"invoke","f":"get","key":1}
{"process":0,"type":"ok","f":"put"}
{"process":1,"type":"ok","f":"get","value":[1,"a",null]}
"#
        .to_vec(),
    ];
    assert!(output.status.code().is_some(), "{output:?}");
    for entry in std::fs::read_dir(folder.at("r/failures")).into_iter().flatten() {
        files.extend(std::fs::read(entry.unwrap().path().join("history.jsonl")));
    }
    all_are_survived(&folder, &files, "x.jsonl", &["history x.jsonl --spec kv --time 1s"]);
}

const EXPERIMENT: &str = "question = \"Which is sooner?\"\nseed = 7\ncampaigns = 2\nexecutions = 20\n\n\
    [[bug]]\ntarget = \"canary-fails\"\nuntil = \"count-bounded\"\nset = {}\n\n\
    [[arm]]\nguidance = [\"random\", \"frontier\"]\n";

#[test]
#[ignore = "slow"]
fn mutated_experiments() {
    let folder = Folder::new("hostile-experiments");
    let line = "experiment x.toml --dry-run --workers 1";
    all_are_survived(&folder, &[EXPERIMENT.into()], "x.toml", &[line]);
}

#[test]
#[ignore = "slow"]
fn mutated_results_of_experiments() {
    let folder = Folder::new("hostile-results");
    folder.write("x.toml", EXPERIMENT);
    let output = run(&folder, "experiment x.toml --workers 1 --out r".split(' '));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    for file in ["r/results.jsonl", "r/environment.jsonl"] {
        let good = std::fs::read(folder.at(file)).unwrap();
        all_are_survived(&folder, std::slice::from_ref(&good), file, &["report r"]);
        folder.write(file, good);
    }
}

#[test]
#[ignore = "slow"]
fn mutated_records_of_lenses() {
    let folder = Folder::new("hostile-lenses");
    run(&folder, "fuzz two-phase-commit --seed 1 --executions 300 --quiet --out r".split(' '));
    let file = std::fs::read(folder.at("r/lenses.jsonl")).unwrap();
    all_are_survived(&folder, &[file], "r/lenses.jsonl", &["lens r"]);
}

/// The commands with what they need besides options.
const COMMANDS: [(&str, &str); 13] = [
    ("list", ""),
    ("fuzz", "canary-passes"),
    ("replay", "x.schedule"),
    ("minimize", "x.schedule"),
    ("show", "x.schedule"),
    ("check", "canary-passes"),
    ("crash-states", "canary-passes --schedule x.schedule"),
    ("audit", "canary-passes"),
    ("model check", "two-phase-commit"),
    ("model graph", "two-phase-commit"),
    ("history", "x.jsonl --spec kv"),
    ("experiment", "x.toml"),
    ("lens", "r"),
];

/// Values that no option of this kind takes.
fn wrong_values(option: &str, kind: &str) -> &'static [&'static str] {
    match (option, kind) {
        ("--out" | "--corpus", _) => &["", "x.schedule", "x.schedule/y"],
        ("--schedule" | "--junit", _) => &[""],
        ("--seed" | "--stop-after" | "--workers", _) => &["", "x", "-1", "1.5", "99999999999999999999"],
        (_, "N") => &["", "x", "-1", "1.5", "0", "99999999999999999999"],
        (_, "TIME") => &["", "soon", "-1s", "0", "0ms", "99999999999999999999h"],
        (_, "STEP") => &["", "x", "-1", "999999"],
        (_, "KEY=VALUE") => &["", "nodes", "=3", "nobody=3"],
        ("--contract", _) => {
            &["", ",", "nobody", "fifo,nobody", "fifo,reorder", "capacity=0", "capacity=1,capacity=2"]
        }
        ("--faults", _) => &["", "nobody", "drop=99999", "drop=1,drop=2", "missing/file"],
        _ => &["", "nobody", "\u{1b}[31m"],
    }
}

/// Each command with each of its options and values that it cannot take, and with what is wrong for any
/// command.
fn wrong_lines(folder: &Folder) -> Vec<Vec<String>> {
    let mut lines = Vec::new();
    for (command, needed) in COMMANDS {
        let mut words: Vec<&str> = command.split(' ').collect();
        let help = text(&run(folder, command.split(' ').chain(["--help"])).stdout);
        words.extend(needed.split(' ').filter(|word| !word.is_empty()));
        let mut add =
            |more: &[&str]| lines.push(words.iter().chain(more).map(|word| (*word).to_owned()).collect());
        add(&["--nobody"]);
        add(&["one", "two", "--three"]);
        for line in help.lines().map(str::trim_start).filter(|line| line.starts_with("--")) {
            let (option, kind) = line.split_once(" <").unwrap_or((line, ""));
            let (option, kind) = (option.trim_end(), kind.split('>').next().unwrap());
            if kind.is_empty() {
                add(&[option, option]);
            } else {
                add(&[option]);
                for value in wrong_values(option, kind).iter().filter(|_| !needed.contains(option)) {
                    add(&[option, value]);
                }
            }
        }
    }
    lines
}

#[test]
#[ignore = "slow"]
fn nightly_wrong_command_lines() {
    let folder = Folder::new("hostile-lines");
    let schedule = schedules("corpus/canary-passes").remove(0);
    folder.write("x.schedule", schedule);
    folder.write("x.toml", EXPERIMENT);
    folder.write("x.jsonl", "");
    let mut lines = wrong_lines(&folder);
    for line in [
        "",
        "nobody",
        "fuzz",
        "fuzz nobody",
        "fuzz canary-passes kv",
        "fuzz canary-passes --conformance always",
        "fuzz kv --until linearisable",
        "fuzz kv --until linearizable --stop-after 0",
        "fuzz canary-passes --liveness always",
        "fuzz kv --set nodes=3 --set nodes=5",
        "fuzz kv --lens pairs,nobody",
        "fuzz kv --strategy frontier --lens none",
        "check",
        "audit",
        "audit kv --disks ordered,ordered",
        "model",
        "model check nobody",
        "lens",
        "replay",
        "minimize",
        "replay x.schedule --until 3 --json",
        "show x.schedule --why 999999",
        "history x.jsonl",
    ] {
        lines.push(line.split_whitespace().map(str::to_owned).collect());
    }
    assert!(lines.len() >= 150, "{}", lines.len());
    let mut problems = Vec::new();
    for line in &lines {
        let output = run(&folder, line.iter().map(String::as_str));
        if let Some(problem) = problem(&output, &[64, 65]) {
            problems.push(format!("{line:?}: {problem}"));
        }
    }
    assert!(problems.is_empty(), "{} of {} lines\n{}", problems.len(), lines.len(), problems.join("\n"));
}
