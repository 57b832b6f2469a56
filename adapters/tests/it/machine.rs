//! Trouble of the machine is an error that names its cause, and never a failure of a sound target.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, text};
use std::process::{Command, Output};

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/maelstrom/echoes-unless-broken.py");

/// Runs a command on the sound node, after this shell code.
fn run_after(folder: &Folder, setup: &str, line: &str) -> Output {
    let script = format!("{setup}; exec \"$0\" {line}");
    let mut command = Command::new("sh");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_misrule")]).current_dir(folder.path()).output().unwrap()
}

fn fuzz(workers: u32) -> String {
    format!(
        "fuzz echo --set 'node=python3 {NODE}' --set nodes=1 --seed 1 --executions 2 --steps-max 20 --workers {workers}"
    )
}

#[test]
fn a_bad_temporary_directory_is_named() {
    let folder = Folder::new("bad-tmpdir");
    let header =
        format!("misrule schedule 2\ntarget echo 0.2.0\nset node=python3 {NODE}\ncontract reorder\nseed 1\n");
    std::fs::write(folder.path().join("a.schedule"), header).unwrap();
    for line in [&fuzz(0), &fuzz(1), "replay a.schedule", "minimize a.schedule", "show a.schedule --trust"] {
        for place in ["missing", "a.schedule"] {
            let output = run_after(&folder, &format!("export TMPDIR=$PWD/{place}"), line);
            assert_eq!(output.status.code(), Some(74), "{line}: {output:?}");
            assert!(text(&output.stderr).contains("TMPDIR"), "{line}: {output:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_limit_on_descriptors_fails_no_sound_target() {
    let folder = Folder::new("descriptors");
    // As a version manager's shim does, it waits for a child that must be watched too.
    std::fs::write(folder.path().join("shim"), "sh -c 'sleep 0; :'; exec \"$@\"\n").unwrap();
    let mut codes = std::collections::BTreeSet::new();
    for limit in (8..32).chain([64]) {
        let workers = limit % 2;
        let time = if limit % 3 == 0 { "real" } else { "simulated" };
        let line = fuzz(workers).replace("node=", "node=sh shim ") + " --set time=" + time;
        let output = run_after(&folder, &format!("ulimit -n {limit}"), &line);
        let code = output.status.code();
        let is_named = code == Some(74) && text(&output.stderr).contains("Too many open files");
        assert!(
            code == Some(0) || is_named,
            "{limit} descriptors, {workers} workers, {time} time: {output:?}"
        );
        codes.insert(code);
    }
    assert_eq!(codes, [Some(0), Some(74)].into());
}

#[test]
fn a_start_script_that_waits_for_an_orphan_does_not_hang() {
    let folder = Folder::new("orphan");
    let script = "( (i=0; while [ $i -lt 20000 ]; do i=$((i + 1)); done) & ) | cat; exec \"$@\"";
    std::fs::write(folder.path().join("shim"), script).unwrap();
    let output = run_after(&folder, ":", &fuzz(0).replace("node=", "node=sh shim "));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

#[test]
fn a_campaign_in_which_every_request_is_refused_is_inconclusive() {
    let folder = Folder::new("refusals");
    let output = run_after(&folder, "export BROKEN=1", &fuzz(0).replace("--steps-max 20", "--steps-max 200"));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(text(&output.stderr).contains("ever succeeded"), "{output:?}");
}
