//! The tools that are compared, and the command that starts each.

use crate::meter::cap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// What the other tools do not check.
const WITHOUT: &str = "without=restart-forgets-nothing+promises-are-durable+one-vote-per-term+\
    one-leader-per-term+logs-match+commit-never-shrinks+commit-has-quorum+election-keeps-committed+\
    applied-states-agree+applied-is-committed+snapshots-match-state+snapshot-never-shrinks+\
    answers-match-sessions+restart-keeps-committed+voters-campaign";

/// `fuzz` has no limit of CPU time, and one of wall time would depend on the machine's load. So misrule gets
/// this many steps for each CPU second, which is more than it can take.
const STEPS_PER_SECOND_MAX: f64 = 4e6;

/// A tool with small-raft attached to it.
pub struct Tool {
    pub name: &'static str,
    /// The source files that attach it.
    harness: &'static [&'static str],
    /// Its command for a bug and a seed.
    pub command: fn(&str, u64) -> Command,
}

const ADAPTER: &[&str] = &[
    include_str!("../../../adapters/small-raft/src/lib.rs"),
    include_str!("../../../adapters/small-raft/src/system.rs"),
    include_str!("../../../adapters/small-raft/src/view.rs"),
];

pub const TOOLS: [Tool; 6] = [
    Tool {
        name: "stateright",
        harness: &[include_str!("stateright.rs"), include_str!("keys.rs"), include_str!("node.rs")],
        command: |bug, seed| peer("stateright", bug, seed),
    },
    Tool {
        name: "shuttle-random",
        harness: &[include_str!("shuttle.rs"), include_str!("node.rs")],
        command: |bug, seed| peer("shuttle-random", bug, seed),
    },
    Tool {
        name: "shuttle-pct",
        harness: &[include_str!("shuttle.rs"), include_str!("node.rs")],
        command: |bug, seed| peer("shuttle-pct", bug, seed),
    },
    Tool {
        name: "turmoil",
        harness: &[include_str!("turmoil.rs"), include_str!("node.rs")],
        command: |bug, seed| peer("turmoil", bug, seed),
    },
    Tool { name: "misrule-same-checks", harness: ADAPTER, command: misrule_with_same_checks },
    Tool { name: "misrule", harness: ADAPTER, command: misrule },
];

impl Tool {
    /// The lines of its harness, without blank lines and comments.
    pub fn lines(&self) -> usize {
        let lines = self.harness.iter().flat_map(|text| text.lines()).map(str::trim);
        lines.filter(|line| !line.is_empty() && !line.starts_with("//")).count()
    }
}

/// The program that `MISRULE` names, or the release build of this repository.
pub fn program() -> PathBuf {
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/release/misrule");
    std::env::var_os("MISRULE").map_or(ours, PathBuf::from)
}

/// This program with another tool.
fn peer(tool: &str, bug: &str, seed: u64) -> Command {
    let mut command = Command::new(std::env::current_exe().expect("this program has a path"));
    command.args([tool, bug, &seed.to_string()]);
    command
}

fn misrule(bug: &str, seed: u64) -> Command {
    let out = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("target/runs/{bug}"));
    if out.exists() {
        std::fs::remove_dir_all(&out).expect("misrule needs a new directory");
    }
    let steps = (cap() * STEPS_PER_SECOND_MAX).ceil();
    let mut command = Command::new(program());
    command.args(["fuzz", "small-raft", "--json", "--quiet", "--workers", "0", "--no-explain"]);
    command.args(["--steps", &steps.to_string(), "--seed", &seed.to_string()]);
    command.args(["--set", &format!("bug={bug}"), "--out"]).arg(out);
    command
}

fn misrule_with_same_checks(bug: &str, seed: u64) -> Command {
    let mut command = misrule(bug, seed);
    command.args(["--liveness", "never", "--set", "reads=off", "--set", WITHOUT]);
    // The model's verdict would be one more check.
    command.args(["--set", "model=guide"]);
    command
}
