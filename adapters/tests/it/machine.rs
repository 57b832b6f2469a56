//! Trouble of the machine is an error that names its cause, and never a failure of a sound target.

use crate::common::{Folder, text};
use std::process::Output;

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/maelstrom/echoes-unless-broken.py");

/// Runs a command on the sound node, after this shell code.
fn run_after(folder: &Folder, setup: &str, line: &str) -> Output {
    folder.shell(&format!("{setup}; exec \"$0\" {line}"))
}

fn fuzz(workers: u32) -> String {
    format!(
        "fuzz echo --set 'node=python3 {NODE}' --set nodes=1 --seed 1 --executions 2 --steps-max 20 \
         --workers {workers}"
    )
}

#[test]
fn a_bad_temporary_directory_is_named() {
    let folder = Folder::new("bad-tmpdir");
    let header =
        format!("misrule schedule 2\ntarget echo 0.2.0\nset node=python3 {NODE}\ncontract reorder\nseed 1\n");
    for file in ["a.schedule", "seeds/a.schedule"] {
        folder.write(file, &header);
    }
    for line in [
        &fuzz(0),
        &fuzz(1),
        "maelstrom test -w echo --bin /bin/cat --node-count 1 --time-limit 1",
        "replay a.schedule",
        "minimize a.schedule",
        "show a.schedule --trust",
        "export a.schedule --trust --as text",
        "regress a.schedule",
        "regress a.schedule --repair --update --workers 0",
        "corpus coverage seeds",
        "corpus minimize seeds",
    ] {
        for place in ["missing", "a.schedule"] {
            let output = run_after(&folder, &format!("export TMPDIR=$PWD/{place}"), line);
            assert_eq!(output.status.code(), Some(74), "{line}: {output:?}");
            assert!(text(&output.stderr).contains("TMPDIR"), "{line}: {output:?}");
            assert!(!text(&output.stdout).contains("verdict=fail"), "{line}: {output:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_node_that_the_machine_cannot_start_is_no_failure() {
    let folder = Folder::new("unstarted");
    for (script, code, says) in [
        ("exec python9", 74, "python9"),
        ("exec ./shim", 74, "Permission denied"),
        (
            r#"ulimit -n 300; exec python3 -c '[open("/dev/null") for _ in range(999)]'"#,
            74,
            "Too many open files",
        ),
        ("ulimit -v 300000; exec python3 -c 'bytes(10**9)'", 74, "MemoryError"),
        ("echo HeapDumpOnOutOfMemoryError >&2; exit 3", 1, ""),
    ] {
        let shim = folder.at("shim");
        std::fs::write(&shim, script.replace("./shim", shim.to_str().unwrap())).unwrap();
        let output = run_after(&folder, ":", &fuzz(0).replace("node=", "node=sh shim "));
        assert_eq!(output.status.code(), Some(code), "{script}: {output:?}");
        assert!(text(&output.stderr).contains(says), "{script}: {output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_target_is_blamed_for_its_memory_only_if_it_got_what_it_was_promised() {
    let folder = Folder::new("memory");
    let line = "fuzz canary-passes --set misbehaves=exhausts-memory --seed 1 --workers 1 --no-minimize";
    for limit in ["ulimit -v", "ulimit -d"] {
        let output = run_after(&folder, &format!("{limit} 600000"), line);
        assert_eq!(output.status.code(), Some(74), "{output:?}");
        assert!(text(&output.stderr).contains(limit), "{output:?}");
    }
    let output = run_after(&folder, "ulimit -v 600000", &format!("{line} --memory 512"));
    assert!(text(&output.stdout).contains("memory-bounded"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_a_limit_on_descriptors_fails_no_sound_target() {
    let folder = Folder::new("descriptors");
    // As a version manager's shim does, it waits for a child that must be watched too.
    folder.write("shim", "sh -c 'sleep 0; :'; exec \"$@\"\n");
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
    folder.write("shim", script);
    let output = run_after(&folder, ":", &fuzz(0).replace("node=", "node=sh shim "));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}

#[test]
fn a_campaign_in_which_every_request_is_refused_is_inconclusive() {
    let folder = Folder::new("refusals");
    let output = run_after(&folder, ":", &(fuzz(0) + " --set env.BROKEN=1"));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(text(&output.stderr).contains("ever succeeded"), "{output:?}");
}
