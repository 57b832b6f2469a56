//! Programs that must print the same natively and in a node.

use super::{ROOT, Store};
use crate::common::text;
use serde_json::json;
use std::process::Command;

/// Runs a program of `tests/servers` natively and in a node, and compares the output.
fn agrees_with_linux(name: &str) {
    let program = format!("{ROOT}/tests/servers/{name}");
    let store = Store::new("syncs");
    let real = Command::new("python3").arg(&program).current_dir(store.folder.path()).output().unwrap();
    assert!(real.status.success(), "{real:?}");
    let operators = json!({ "run": format!("{} {program}", store.python) });
    let simulated = store.with("operators", &operators).printed("request 1 run; timer 1 3s");
    let real = text(&real.stdout);
    for (simulated, real) in simulated.iter().zip(real.lines()) {
        assert_eq!(simulated, real);
    }
    assert_eq!(simulated.len(), real.lines().count());
}

#[test]
#[ignore = "slow"]
fn processes_clocks_and_sockets_behave_as_on_linux() {
    agrees_with_linux("machine.py");
}

#[test]
#[ignore = "slow"]
fn invalid_and_rare_calls_behave_as_on_linux() {
    agrees_with_linux("corners.py");
}

#[test]
#[ignore = "slow"]
fn watches_and_leases_behave_as_on_linux() {
    agrees_with_linux("watches.py");
}

#[test]
#[ignore = "slow"]
fn pipes_terminals_datagrams_and_system_v_behave_as_on_linux() {
    agrees_with_linux("channels.py");
}

#[test]
#[ignore = "slow"]
fn signals_children_and_restricted_paths_behave_as_on_linux() {
    agrees_with_linux("family.py");
}
