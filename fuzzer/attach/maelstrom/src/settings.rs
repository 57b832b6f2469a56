//! The settings that all workloads have.

use misrule_launch::{Program, check_variable, with_variables};
use misrule_world::{Setting, SetupError};
use std::collections::BTreeMap;

pub(crate) const NODES_MAX: u32 = 32;

pub(crate) fn common() -> Vec<Setting> {
    vec![
        Setting::text("node", "command that starts a node, e.g. \"python3 node.py\""),
        Setting::text("env", "table of environment variables; {env:NAME} takes one from your shell"),
        Setting::text("home", "paths in your home directory that nodes need, separated by commas"),
        Setting::integer("nodes", 1, NODES_MAX.into(), 3, "how many nodes"),
        Setting::integer("clients", 1, 64, 3, "how many clients"),
        Setting::words("overlap", vec!["on", "off"], "on", "with off, a node gets one request at a time"),
        Setting::words("names", vec!["n1", "n0"], "n1", "name of the first node; Maelstrom's is n0"),
        Setting::words(
            "time",
            vec!["simulated", "real"],
            "simulated",
            "the clock that nodes read and sleep on",
        ),
        Setting::integer(
            "wait",
            1,
            60_000,
            100,
            "milliseconds that pass in one step while messages are in flight",
        ),
        Setting::integer(
            "delay",
            0,
            600_000,
            0,
            "longest delay of a message in milliseconds; 0 for no limit",
        ),
        Setting::words("availability", vec!["any", "total"], "any", "with total, every request must succeed"),
        Setting::integer("load", 0, 86_400, 0, "seconds of steady requests when a liveness phase begins"),
        Setting::integer("interval", 1, 3_600_000_000, 200_000, "mean microseconds between those requests"),
        Setting::integer(
            "latency",
            0,
            60_000,
            0,
            "mean delay of a message in a liveness phase, in milliseconds",
        ),
        Setting::words(
            "latency-dist",
            vec!["constant", "uniform", "exponential"],
            "constant",
            "distribution of that delay",
        ),
        Setting::words(
            "calls",
            vec!["quiet", "log"],
            "quiet",
            "with log, a node's log lists its system calls",
        ),
        Setting::words(
            "start",
            vec!["copy", "fresh"],
            "copy",
            "with fresh, each execution starts the nodes' program again",
        ),
    ]
}

/// Parses the value of the setting `node`.
pub(crate) fn program(command: &str) -> Result<Program, SetupError> {
    if shlex::split(command).is_some_and(|words| words.is_empty()) {
        let text = "which program is a node? Say so, e.g. --set node=\"python3 node.py\"";
        return Err(SetupError(text.to_owned()));
    }
    Program::parse(command, &|_| false).map_err(|why| SetupError::of_setting("node", why))
}

/// Parses the value of the setting `env`.
pub(crate) fn variables(table: &str) -> Result<Vec<(String, String)>, SetupError> {
    let wrong = |why| SetupError::of_setting("env", format!("it must be a table of strings: {why}"));
    let table: BTreeMap<String, String> =
        if table.is_empty() { BTreeMap::new() } else { serde_json::from_str(table).map_err(wrong)? };
    let read = |(name, text): (String, String)| {
        check_variable(&name).map_err(|why| SetupError::of_setting("env", why))?;
        let value = with_variables(&text, |value| value)
            .map_err(|why| SetupError::of_setting(&format!("env.{name}"), why))?;
        Ok((name, value))
    };
    table.into_iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bad_command_is_reported_before_anything_runs() {
        for (command, text) in [
            ("", "which program is a node?"),
            ("sh 'x", "a quote is not closed"),
            ("no-such-program x", "there is no executable program `no-such-program`"),
            ("sh -u nothing.py", "there is no file `nothing.py`"),
            ("./Cargo.toml", "there is no executable program `./Cargo.toml`"),
        ] {
            let error = super::program(command).err().unwrap().to_string();
            assert!(error.contains(text), "{error}");
        }
    }
}
