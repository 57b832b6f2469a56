//! `export` of a server's disks and cores.

use super::debugging::export;
use super::machine::after;
use super::{PUT, Store, WRITTEN};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::process::Command;

#[test]
#[ignore = "slow"]
fn a_disk_has_unsynced_writes_until_a_crash_loses_them() {
    let store = Store::new("lazy");
    for (step, crash, expected) in
        [(2, "crash 1", "   7"), (3, "crash 1", "\0\0\0\0"), (3, "crash 1 keep=all", "   7")]
    {
        export(&store, &format!("--as disk --step {step} --out disk"), &format!("{WRITTEN}; {crash}"));
        let disk = store.folder.path().join("disk");
        assert_eq!(fs::read_to_string(disk.join("n1/node/0")).unwrap(), expected, "step {step}, {crash}");
        fs::remove_dir_all(disk).unwrap();
    }
}

const TREE: &str = "
import os
os.mkdir('a b', 0o700)
os.pwrite(os.open('a b/sparse', os.O_RDWR | os.O_CREAT, 0o4700), b'x', 1 << 30)
os.link('a b/sparse', '/tmp/hard')
os.mkfifo('fifo')
os.symlink('/tmp/hard', 'absolute')
os.symlink('..', 'a b/up')
os.symlink('up/../tmp', 'a b/chain')
os.symlink('loop/..', 'loop')
os.symlink('../../../steps.schedule', 'above')
";

#[test]
#[ignore = "slow"]
fn a_disk_keeps_holes_and_links_and_none_leads_out_of_it() {
    let store = Store::new("syncs").running(TREE);
    let warnings = export(&store, "--as disk --node n1 --out disk", "request 1 run; timer 1 1s");
    let root = store.folder.path().join("disk/n1").canonicalize().unwrap();
    let sparse = root.join("node/a b/sparse").metadata().unwrap();
    assert_eq!((sparse.len(), sparse.nlink(), sparse.mode() & 0o7777), ((1 << 30) + 1, 2, 0o700));
    assert!(sparse.blocks() < 1_000);
    for (link, target) in [("absolute", "tmp/hard"), ("a b/up", "node"), ("a b/chain", "tmp")] {
        assert_eq!(root.join("node").join(link).canonicalize().unwrap(), root.join(target));
    }
    for name in ["node/above", "node/loop", "node/fifo"] {
        assert!(root.join(name).symlink_metadata().is_err());
        assert!(warnings.contains(&format!("on n1, /{name} is left out")), "{warnings}");
    }
}

/// What gdb prints for a command on one of the `cores` of `export --json`.
fn gdb(store: &Store, core: &Value, command: &str) -> String {
    let mut gdb = Command::new("gdb");
    gdb.args(["-batch", "-nx", "-iex", "set debuginfod enabled off", "-ex", command]);
    gdb.args(["program", "file"].map(|field| core[field].as_str().unwrap()));
    let shown = gdb.current_dir(store.folder.path()).output().expect("this test needs gdb");
    text(&shown.stdout) + &text(&shown.stderr)
}

#[test]
#[ignore = "needs gdb"]
fn gdb_shows_where_a_server_waits_at_a_step() {
    let store = Store::new("dawdles");
    for (flags, call) in [("--step 2 --out early", "sleep"), ("--out late", "accept")] {
        let output = store.on_steps(
            &format!("export --trust --json --as core {flags}"),
            &format!("{PUT}; timer 1 10ms; timer 1 1s"),
        );
        let told = json(&output);
        assert_eq!(told["verdict"], "pass", "{output:?}");
        let shown = gdb(&store, &told["cores"][0], "backtrace 3");
        assert!(shown.contains(call), "{shown}");
    }
}

#[test]
#[ignore = "needs gdb"]
fn gdb_opens_on_the_thread_that_has_crashed() {
    let store = after(Store::new(""), "import threading\nthreading.Timer(2, os.abort).start()");
    let output = store.on_steps("export --trust --json --as core --out cores", "timer 1 3s");
    let told = json(&output);
    let core = &told["cores"][0];
    assert_eq!(
        json!([told["verdict"], core["file"], core["crashed"], told["cores"][1]]),
        json!(["fail", "cores/n1-crash-1.core", true, null]),
        "{output:?}"
    );
    let shown = gdb(&store, core, "backtrace 6");
    assert!(shown.contains("signal SIGABRT") && shown.contains("abort ("), "{shown}");
}

#[test]
#[ignore = "slow"]
fn only_the_step_of_a_crash_has_its_core() {
    let program = "import threading\nif not again: threading.Timer(2, os.abort).start()";
    let store = after(Store::new(""), program).with("may-exit", &"listens");
    for (step, has_crash) in [(0, false), (1, true), (2, false)] {
        export(&store, &format!("--as core --step {step} --out {step}"), "timer 1 3s; timer 1 3s");
        let core = store.folder.path().join(format!("{step}/n1-crash-1.core"));
        assert_eq!(core.exists(), has_crash, "step {step}");
    }
}

#[test]
#[ignore = "slow"]
fn the_export_of_a_failed_startup_has_its_warnings_and_commands() {
    let store = after(Store::new(""), "os.mkfifo('fifo')\nos.abort()");
    for (format, file, words) in [
        ("disk", "n1/node/node.py", "/node/fifo is left out"),
        ("core", "n1-crash-1.core", "core/n1-crash-1.core"),
    ] {
        let output = store.on_steps(&format!("export --trust --as {format} --out {format}"), "");
        assert!(output.status.code() == Some(65) && text(&output.stderr).contains(words), "{output:?}");
        assert!(store.folder.path().join(format).join(file).exists(), "{format}");
    }
}

/// The server writes the first page of shared memory, and its child the last.
const SHARES: &str = "
import mmap
shared = mmap.mmap(-1, 1 << 24)
shared[:3] = b'own'
if os.fork() == 0:
    shared[-8:-3] = b'other'
    os._exit(0)
os.wait()
print('shared at', ctypes.addressof(ctypes.c_char.from_buffer(shared)), flush=True)
";

#[test]
#[ignore = "needs gdb"]
fn a_core_has_no_zeros_in_place_of_what_another_process_wrote() {
    let store = after(Store::new(""), SHARES);
    let log = text(&store.on_steps("replay --log", "").stdout);
    let start = log.lines().find_map(|line| line.split_once("shared at ")?.1.parse::<u64>().ok()).unwrap();
    let told = json(&store.on_steps("export --trust --json --as core --out cores", ""));
    for (offset, words) in [(0, "\"own\""), ((1 << 24) - 8, "Cannot access memory")] {
        let shown = gdb(&store, &told["cores"][0], &format!("x/s {}", start + offset));
        assert!(shown.contains(words), "{shown}");
    }
}

#[test]
#[ignore = "slow"]
fn an_interrupted_export_leaves_nothing() {
    let store = after(Store::new(""), "while True: time.sleep(0.01)").with("patience", &3600);
    // This only writes the schedule.
    assert_eq!(store.on_steps("export --as disk", "").status.code(), Some(64));
    let entries = || std::fs::read_dir(store.folder.path()).unwrap().flatten();
    let files = || entries().count();
    let before = files();
    assert!(entries().all(|entry| !entry.path().is_dir()));
    let mut export = store.folder.command("export --trust --as disk --out d steps.schedule").spawn().unwrap();
    // The export is a directory. The file with which the command first tries its output comes before its
    // handler of signals.
    let has_begun = crate::common::until(|| entries().any(|entry| entry.path().is_dir()));
    Command::new("sh").args(["-c", &format!("kill {}", export.id())]).status().unwrap();
    assert_eq!((has_begun, export.wait().unwrap().code(), files()), (true, Some(130), before));
}
