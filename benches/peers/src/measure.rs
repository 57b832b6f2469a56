//! Runs each tool as a process of its own, and prints a row for each run.

use crate::meter::cap;
use crate::tools::{TOOLS, Tool, program};
use crate::{BUGS, NO_BUG, SEEDS};
use serde_json::Value;
use std::process::{ExitCode, Stdio};
use std::thread;

pub const COLUMNS: &str = "tool,bug,seed,found,cpu_seconds,steps";

/// How a run ended.
#[derive(Clone, Copy)]
pub struct Run {
    pub found: bool,
    pub cpu_seconds: f64,
    pub steps: f64,
}

fn run(tool: &Tool, bug: &str, seed: u64) -> Run {
    let mut command = (tool.command)(bug, seed);
    let output = command.stderr(Stdio::null()).output().expect("the tool starts");
    // Stateright prints its counterexample after the result.
    let summary = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>().next();
    let summary = summary.and_then(Result::ok).unwrap_or_default();
    let find = summary["failures"].get(0).unwrap_or(&summary);
    let run = match find["cpu_seconds_found"].as_f64().zip(find["steps_found"].as_f64()) {
        Some((cpu_seconds, steps)) => Run { found: cpu_seconds <= cap(), cpu_seconds, steps },
        None => {
            // A harness that crashes must not count as one that missed the bug.
            let (Some(cpu_seconds), Some(steps)) =
                (summary["cpu_seconds"].as_f64(), summary["steps"].as_f64())
            else {
                panic!("{command:?} gave no result: {}", output.status);
            };
            Run { found: false, cpu_seconds, steps }
        }
    };
    assert!(run.found || run.cpu_seconds >= cap(), "{command:?} stopped before it had used its CPU time");
    assert!(bug != NO_BUG || find["steps_found"].is_null(), "{} fails without a bug", tool.name);
    run
}

/// The tools take turns, so that other jobs on the machine slow them all alike.
fn take_turns(bug: &str, seed: u64) {
    for tool in &TOOLS {
        let Run { found, cpu_seconds, steps } = run(tool, bug, seed);
        println!("{},{bug},{seed},{found},{cpu_seconds},{steps}", tool.name);
    }
}

/// Runs each tool on each bug with each seed, two bugs at a time.
pub fn all() {
    println!("{COLUMNS}");
    thread::scope(|scope| {
        for bugs in BUGS.chunks(BUGS.len() / 2) {
            scope.spawn(move || {
                for seed in 1..=SEEDS {
                    bugs.iter().for_each(|bug| take_turns(bug, seed));
                }
            });
        }
    });
    // A run that ends within milliseconds would measure its startup, so speeds come from the correct code.
    take_turns(NO_BUG, 1);
}

/// Looks for one easy bug with each tool, and fails unless all find it.
pub fn quick() -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for tool in &TOOLS {
        let name = tool.name;
        if name.starts_with("misrule") && !program().exists() {
            println!("{name}: skipped, since {} is not built", program().display());
            continue;
        }
        let run = run(tool, BUGS[1], 1);
        let found = if run.found { "found" } else { "not found" };
        println!("{name}: {} {found} after {:.3} s", BUGS[1], run.cpu_seconds);
        if !run.found {
            code = ExitCode::FAILURE;
        }
    }
    code
}
