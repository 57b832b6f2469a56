//! Experiments through the binary, and what their tests share.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod budgets;
mod endings;
mod finds;
mod measures;
mod plans;
mod reports;
mod runs;

use crate::common::{Folder, PROGRAM};
use serde_json::Value;

const TINY: &str = "question = \"Which is sooner?\"\nseed = 7\ncampaigns = 3\nbudget = \"20s\"\n\n\
    [[bug]]\ntarget = \"canary-fails\"\nuntil = \"count-bounded\"\n\n\
    [[bug]]\ntarget = \"two-phase-commit\"\nset = { bug = \"commit-on-first-yes\" }\ntier = \"seconds\"\n\n\
    [[arm]]\nguidance = \"random\"\n\n[[arm]]\nguidance = \"frontier\"\n";

fn write(folder: &Folder, name: &str, text: &str) {
    folder.write(name, text);
}

fn lines(folder: &Folder, name: &str) -> Vec<Value> {
    folder.read(name).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Names of the cell and number of a campaign.
fn key(row: &Value) -> (String, String, u64) {
    let text = |field: &str| row[field].as_str().unwrap().to_owned();
    (text("bug"), text("arm"), row["campaign"].as_u64().unwrap())
}

/// Writes a program that understands everything, and runs `script` as soon as it has work to do.
#[cfg(unix)]
fn stand_in(folder: &Folder, name: &str, script: &str) {
    let probe = format!("case \"$*\" in *\"--executions 1 \"*) exec {PROGRAM} \"$@\";; esac");
    folder.write_script(name, &format!("{probe}\n{script}"));
}
