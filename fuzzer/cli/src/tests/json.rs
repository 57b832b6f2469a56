//! `--json`: every command has it, and prints one object.

use super::Sandbox;
use crate::commands::Cli;
use clap::{Command, CommandFactory};
use serde_json::{Value, json};

/// The commands at or below `command` that can be run and lack the flag.
fn lacking(command: &Command, path: &str) -> Vec<String> {
    let has_flag = command.get_arguments().any(|arg| arg.get_long() == Some("json"));
    let mut found: Vec<String> = command
        .get_subcommands()
        .flat_map(|sub| lacking(sub, &format!("{path} {}", sub.get_name())))
        .collect();
    if !has_flag && !command.is_subcommand_required_set() {
        found.push(path.to_owned());
    }
    found
}

#[test]
fn every_command_takes_json() {
    let program = Cli::command();
    assert!(program.find_subcommand("fuzz").is_some());
    assert_eq!(lacking(&program, "misrule"), [""; 0]);
}

#[test]
fn show_prints_the_steps_of_the_recorded_trace() {
    let sandbox = Sandbox::new();
    let path = sandbox.found();
    let recorded = sandbox.read(&path.replace("minimized.schedule", "trace.jsonl"));
    let recorded: Value = recorded.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()).collect();
    let shown = sandbox.run(&format!("show {path} --json")).json();
    assert_eq!((&shown["trace"], &shown["verdict"]), (&recorded, &json!("fail")));
    assert!(
        shown["violation"]["property"] == "count-bounded" && shown["violation"]["step"] == shown["steps"]
    );
    let why = sandbox.run(&format!("show {path} --why 1 --json")).json();
    assert_eq!((&why["shown"], why["trace"].as_array().unwrap().last()), (&json!(1), Some(&recorded[1])));
}

#[test]
fn compare_prints_the_first_steps_that_differ() {
    let sandbox = Sandbox::new();
    let path = sandbox.found();
    assert_eq!(sandbox.run(&format!("compare {path} {path} --json")).json()["difference"], Value::Null);
    let text = sandbox.read(&path);
    sandbox.write("short.schedule", &format!("{}\n", text.trim_end().rsplit_once('\n').unwrap().0));
    let object = sandbox.run(&format!("compare {path} short.schedule --json")).json();
    let difference = &object["difference"];
    assert_eq!(json!([object["steps_same"], difference["a"]["step"], difference["b"]]), json!([4, 5, null]));
    sandbox.write("empty.jsonl", "\r\n");
    assert_eq!(sandbox.run(&format!("compare {path} empty.jsonl --json")).json()["code"], 65);
}

#[test]
fn export_and_plot_name_what_they_wrote() {
    let sandbox = Sandbox::new();
    let line = format!("export {} --as Mermaid", sandbox.found());
    let (text, printed) = (sandbox.run(&line).out, sandbox.run(&format!("{line} --json")).json());
    assert_eq!(json!([printed["format"], printed["out"], printed["text"]]), json!(["mermaid", null, text]));
    let written = sandbox.run(&format!("{line} --json --out x.txt")).json();
    assert_eq!(json!([written["out"], written["text"], sandbox.read("x.txt")]), json!(["x.txt", null, text]));
    assert_eq!(sandbox.run("plot found --json").json(), json!({ "page": "found/report.html" }));
}
