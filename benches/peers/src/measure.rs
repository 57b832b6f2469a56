//! Runs every tool as a process of its own, and prints how long each took.

use crate::meter::cap;
use crate::{BUGS, NO_BUG};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::thread;

/// What the other tools do not check.
const WITHOUT: &str = "without=restart-forgets-nothing+promises-are-durable+one-vote-per-term+\
    one-leader-per-term+logs-match+commit-never-shrinks+commit-has-quorum+election-keeps-committed+\
    applied-states-agree+applied-is-committed+snapshots-match-state+snapshot-never-shrinks+\
    answers-match-sessions+restart-keeps-committed+voters-campaign";

/// How a run ended.
#[derive(Clone, Copy, Default)]
struct Run {
    found: bool,
    seconds: f64,
    steps: f64,
}

/// A tool with a system attached to it.
struct Tool {
    name: &'static str,
    /// Lines of code that attach it.
    lines: usize,
    /// Its command for a bug and a seed.
    command: fn(&str, &str, u64) -> Command,
}

/// What is compared.
pub struct Contest {
    bugs: &'static [&'static str],
    tools: Vec<Tool>,
}

/// The servers of small-raft, which do no I/O, under every tool.
pub fn library() -> Contest {
    let shuttle = lines(&[include_str!("shuttle.rs")]);
    let adapter = lines(&[
        include_str!("../../../adapters/small-raft/src/lib.rs"),
        include_str!("../../../adapters/small-raft/src/system.rs"),
        include_str!("../../../adapters/small-raft/src/view.rs"),
    ]);
    let tools = vec![
        Tool { name: "stateright", lines: lines(&[include_str!("stateright.rs")]), command: peer },
        Tool { name: "shuttle-random", lines: shuttle, command: peer },
        Tool { name: "shuttle-pct", lines: shuttle, command: peer },
        Tool { name: "turmoil", lines: lines(&[include_str!("turmoil.rs")]), command: peer },
        Tool { name: "misrule", lines: adapter, command: small_raft },
        Tool { name: "misrule-two-properties", lines: adapter, command: small_raft },
    ];
    Contest { bugs: &BUGS, tools }
}

fn lines(files: &[&str]) -> usize {
    files.iter().flat_map(|text| text.lines()).filter(|line| is_code(line)).count()
}

fn is_code(line: &str) -> bool {
    let line = line.trim();
    !line.is_empty() && !line.starts_with("//")
}

/// The program under `MISRULE`, or that of this repository.
fn program() -> PathBuf {
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/release/misrule");
    std::env::var_os("MISRULE").map_or(ours, PathBuf::from)
}

/// This program with another tool.
fn peer(tool: &str, bug: &str, seed: u64) -> Command {
    let mut command = Command::new(std::env::current_exe().expect("this program has a path"));
    command.args([tool, bug, &seed.to_string()]);
    command
}

fn misrule(tool: &str, target: &str, bug: &str, seed: u64) -> Command {
    let out = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("target/runs/{tool}-{bug}-{seed}"));
    // misrule wants a new folder.
    let _ = std::fs::remove_dir_all(&out);
    let mut command = Command::new(program());
    command.args(["fuzz", target, "--json", "--quiet", "--workers", "0", "--no-explain"]);
    // This limits wall time, so on a busy machine misrule gets less processor time than the other tools.
    command.args(["--time", &format!("{}s", cap().ceil()), "--seed", &seed.to_string()]);
    command.args(["--set", &format!("bug={bug}"), "--out"]).arg(out);
    command
}

fn small_raft(tool: &str, bug: &str, seed: u64) -> Command {
    let mut command = misrule(tool, "small-raft", bug, seed);
    if tool != "misrule" {
        command.args(["--recovery", "never", "--set", "reads=off", "--set", WITHOUT]);
        // The model's verdict would be one more check.
        command.args(["--set", "model=guide"]);
    }
    command
}

fn run(tool: &Tool, bug: &str, seed: u64) -> Run {
    let mut command = (tool.command)(tool.name, bug, seed);
    let output = command.stderr(Stdio::null()).output().expect("the tool starts");
    assert!(output.status.code() != Some(64), "{} does not have this target", tool.name);
    let text = String::from_utf8_lossy(&output.stdout);
    let number = |key: &str| {
        // misrule's parts count their own `steps`; the total comes last.
        let (_, rest) = text.rsplit_once(&format!("\"{key}\": "))?;
        rest.split([',', '\n', '}']).next()?.parse::<f64>().ok()
    };
    let found = number("cpu_seconds_found").filter(|seconds| *seconds <= cap());
    let steps = ["steps_found", "steps"].into_iter().find_map(number).unwrap_or(0.0);
    // A harness that crashes must not count as one that missed the bug.
    let seconds = number("cpu_seconds_found").or_else(|| number("cpu_seconds"));
    let seconds = seconds.unwrap_or_else(|| panic!("{command:?} gave no result: {}", output.status));
    let found = found.is_some();
    eprintln!("{},{bug},{seed},{found},{seconds},{steps}", tool.name);
    Run { found, seconds, steps }
}

/// Runs with all seeds, but no more once most have not found the bug.
fn runs(tool: &Tool, bug: &str, seeds: usize) -> Vec<Run> {
    let mut runs = Vec::new();
    for seed in 1..=seeds as u64 {
        runs.push(run(tool, bug, seed));
        if runs.iter().filter(|run| !run.found).count() > seeds / 2 {
            break;
        }
    }
    runs
}

/// The median seconds and steps until the bug is found.
fn medians(runs: &[Run], seeds: usize) -> String {
    let median = |of: fn(&Run) -> f64| {
        let mut values: Vec<f64> = runs.iter().filter(|run| run.found).map(of).collect();
        values.sort_by(f64::total_cmp);
        values.get(seeds / 2).copied()
    };
    match median(|run| run.seconds).zip(median(|run| run.steps)) {
        Some((seconds, steps)) => format!("{seconds:.*} ({steps})", if seconds < 0.1 { 4 } else { 2 }),
        None => "not found".to_owned(),
    }
}

/// Runs every tool on every bug with so many seeds, and prints one row a tool. Each run goes to standard
/// error, as CSV.
pub fn table(contest: &Contest, seeds: usize) {
    let bugs = contest.bugs;
    eprintln!("tool,bug,seed,found,cpu_seconds,steps");
    println!("Medians until the bug is found: processor seconds (steps)\n");
    println!("| tool | {} | steps a second | lines |", bugs.join(" | "));
    println!("|{}", " --- |".repeat(bugs.len() + 3));
    for tool in &contest.tools {
        // Two bugs at a time.
        let (left, right) = bugs.split_at(bugs.len() / 2);
        let half = |bugs: &[&str]| bugs.iter().map(|bug| runs(tool, bug, seeds)).collect::<Vec<_>>();
        let cells = thread::scope(|scope| {
            let left = scope.spawn(|| half(left));
            let right = half(right);
            [left.join().expect("runs do not panic"), right].concat()
        });
        // Runs that end within milliseconds would measure startup, so the rate comes from a run without a
        // bug.
        let sound = run(tool, NO_BUG, 1);
        assert!(!sound.found, "{} reports a failure without a bug", tool.name);
        let medians: Vec<String> = cells.iter().map(|runs| medians(runs, seeds)).collect();
        let rate = sound.steps / sound.seconds;
        println!("| {} | {} | {rate:.0} | {} |", tool.name, medians.join(" | "), tool.lines);
    }
}

/// Looks for one easy bug with each tool; whether all find it.
pub fn quick() -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    let contest = library();
    for tool in &contest.tools {
        let name = tool.name;
        if name.starts_with("misrule") && !program().exists() {
            println!("{name}: skipped, since {} is not built", program().display());
            continue;
        }
        let run = run(tool, BUGS[1], 1);
        let found = if run.found { "found" } else { "not found" };
        println!("{name}: {} {found} after {:.3} s", BUGS[1], run.seconds);
        if !run.found {
            code = ExitCode::FAILURE;
        }
    }
    code
}
