//! The program has its target. The test `sessions` runs the README's command with it.

use std::process::Command;

#[test]
fn it_has_omnipaxos_and_nothing_else() {
    let output = Command::new(env!("CARGO_BIN_EXE_demo")).arg("list").output().unwrap();
    let listed = String::from_utf8(output.stdout).unwrap();
    assert!(listed.contains("omnipaxos") && listed.lines().last() == Some("targets=1"), "{listed}");
}
