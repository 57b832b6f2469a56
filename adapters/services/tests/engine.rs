//! The commands on a storage engine.

use std::fs;
use std::process::Command;

/// The exit code and the output of `crash-states` on a write that fjall persists.
fn crash_states(contract: &str) -> (Option<i32>, String) {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("crash-states");
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    let header = format!("misrule schedule 7\ntarget fjall 0.0.0\ncontract {contract}\n");
    let steps = "seed 1\nexpect pass\nrequest 1 Insert 0 7 client=1\nrequest 1 Persist client=1\n";
    fs::write(folder.join("a.schedule"), header + steps).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_fjall"));
    let ran =
        command.args(["crash-states", "--schedule", "a.schedule"]).current_dir(folder).output().unwrap();
    (ran.status.code(), String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap())
}

#[test]
fn crash_states_finds_the_directory_that_fjall_does_not_sync() {
    let (code, text) = crash_states("tcp,names=journalled");
    assert!(code == Some(0) && text.contains("complete=true"), "{text}");
    let (code, text) = crash_states("tcp,names=dir-sync");
    assert_eq!(code, Some(1), "{text}");
}
