//! `export` of a server's disks and cores.

use super::debugging::export;
use super::{PUT, Store};
use crate::common::{json, text};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::process::Command;

#[test]
#[ignore = "slow"]
fn a_disk_has_unsynced_writes_until_a_crash_loses_them() {
    let store = Store::new("lazy");
    for (step, crash, expected) in
        [(1, "crash 1", "   7"), (2, "crash 1", "\0\0\0\0"), (2, "crash 1 keep=all", "   7")]
    {
        export(&store, &format!("--as disk --step {step} --out disk"), &format!("{PUT}; {crash}"));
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
os.symlink('up/../..', 'a b/chain')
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
    for (link, target) in [("absolute", "tmp/hard"), ("a b/up", "node"), ("a b/chain", "node")] {
        assert_eq!(root.join("node").join(link).canonicalize().unwrap(), root.join(target));
    }
    for name in ["node/above", "node/fifo"] {
        assert!(root.join(name).symlink_metadata().is_err());
        assert!(warnings.contains(&format!("on n1, /{name} is left out")), "{warnings}");
    }
}

#[test]
#[ignore = "needs gdb"]
fn gdb_shows_where_a_server_waits_at_a_step() {
    let store = Store::new("dawdles");
    for (flags, call) in [("--step 1 --out early", "sleep"), ("--out late", "accept")] {
        let output = store
            .on_steps(&format!("export --trust --json --as core {flags}"), &format!("{PUT}; timer 1 1s"));
        let told = json(&output);
        assert_eq!(told["verdict"], "pass", "{output:?}");
        let mut gdb = Command::new("gdb");
        gdb.args(["-batch", "-nx", "-readnever", "-iex", "set debuginfod enabled off", "-ex", "backtrace 3"]);
        gdb.args(["program", "file"].map(|field| told["cores"][0][field].as_str().unwrap()));
        let shown = gdb.current_dir(store.folder.path()).output().expect("this test needs gdb");
        assert!(text(&shown.stdout).contains(call), "{shown:?}");
    }
}
