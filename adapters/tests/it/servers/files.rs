//! The files of a node.

use super::{ROOT, Store};
use crate::common::{Folder, text};
use serde_json::json;
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;

const RUN: &str = "request 1 run; timer 1 3s";

/// Runs a script of `tests/servers` on Linux and in a node, which must print the same.
fn compare_with_linux(script: &str, arguments: &[&str]) {
    let program = format!("{ROOT}/tests/servers/{script}");
    // `/tmp` may be in memory, and then lacks some features of a disk.
    let folder =
        format!("{}/{script}-{}-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id(), arguments.concat());
    fs::create_dir_all(&folder).unwrap();
    let output = Command::new("python3").arg(&program).args(arguments).current_dir(&folder).output().unwrap();
    Command::new("chmod").args(["-R", "u+rwx", &folder]).status().unwrap();
    fs::remove_dir_all(&folder).unwrap();
    let real = text(&output.stdout);
    assert!(real.ends_with("done\n"), "{}", text(&output.stderr));
    let store = Store::new("syncs");
    let operators = json!({ "run": format!("{} {program} {}", store.python, arguments.join(" ")) });
    let simulated = store.with("operators", &operators).printed(RUN);
    for (at, line) in real.lines().enumerate() {
        let around = || simulated[at.saturating_sub(15)..simulated.len().min(at + 8)].join("\n");
        assert_eq!(simulated.get(at).map(String::as_str), Some(line), "line {at} of the node:\n{}", around());
    }
}

/// A store whose operators `one` and `other` run these programs.
fn with_two(one: &str, other: &str) -> Store {
    let store = Store::new("syncs");
    let start =
        "import ctypes, fcntl, mmap, os\ndef file(name): return os.open(name, os.O_RDWR | os.O_CREAT)\n";
    let files = json!({ "one.py": format!("{start}{one}"), "other.py": format!("{start}{other}") });
    let [one, other] = ["one", "other"].map(|name| format!("{} {name}.py", store.python));
    store.with("files", &files).with("operators", &json!({ "one": one, "other": other }))
}

fn around(crash: &str) -> String {
    format!("request 1 one; timer 1 1s; {crash}; restart 1; request 1 other; timer 1 1s")
}

#[test]
#[ignore = "slow"]
fn random_calls_return_what_they_return_on_linux() {
    compare_with_linux("random_files.py", &["1", "30"]);
}

#[test]
#[ignore = "slow"]
fn nightly_many_random_calls_return_what_they_return_on_linux() {
    compare_with_linux("random_files.py", &["2", "200"]);
}

#[test]
#[ignore = "slow"]
fn pipes_locks_copies_and_mappings_work_as_on_linux() {
    compare_with_linux("files.py", &[]);
}

#[test]
#[ignore = "slow"]
fn a_power_loss_keeps_synced_attributes_and_the_order_of_names_and_empties_shared_memory() {
    let show = "print(*os.listdir('d')); assert os.getxattr('d', 'user.a') == b'b'
print([(*os.lstat(it), it.stat(follow_symlinks=False).st_mtime_ns) for it in os.scandir('d')])
print(os.readlink('d/4'), os.listdir('/dev/shm'), os.listdir('/var/tmp'), os.listdir('/tmp'))";
    let make = "os.makedirs('d/6', 0o750); os.mkfifo('d/5'); os.symlink('3', 'd/4')
os.setxattr('d', 'user.a', b'b')
os.write(file('d/3'), b'x'); os.link('d/3', 'd/2'); os.chmod('d/2', 0o604); os.utime('d/6', (1, 2))
os.mknod('d/1', 0o140700); file('/dev/shm/s'); file('/var/tmp/v'); os.sync()";
    let lines = with_two(&format!("{make}\n{show}\nos.chmod('d/2', 0)"), show).printed(&around("crash 1"));
    assert_eq!(lines[..2], lines[3..5]);
    assert!(!lines[0].split(' ').is_sorted(), "{lines:?}");
    assert_eq!([&lines[2], &lines[5]], ["3 ['s'] ['v'] []", "3 [] ['v'] []"]);
}

#[test]
#[ignore = "slow"]
fn exchanges_holes_and_stores_outside_a_synced_range_can_be_lost() {
    let change =
        "os.write(file('a'), b'a' * 9000); os.mkdir('b'); os.write(file('m'), b'.' * 9000); os.sync()
memory = mmap.mmap(file('m'), 0); memory[0] = memory[4096] = ord('!'); memory.flush(4096, 1)
libc = ctypes.CDLL(None); libc.fallocate(file('a'), 3, 0, 1); libc.renameat2(-100, b'a', -100, b'b', 2)";
    let show = "name = 'b' if os.path.isdir('a') else 'a'
print(name, os.read(file(name), 1)[0], open('m').read()[::4096])";
    let store = with_two(change, show);
    assert_eq!(store.printed(&around("crash 1")), ["a 97 .!."]);
    assert_eq!(store.printed(&around("crash 1 keep=all")), ["b 0 !!."]);
}

#[test]
#[ignore = "slow"]
fn an_operator_waits_for_the_locks_of_the_server_until_that_is_killed() {
    let server = format!(
        "if not os.path.exists('l'): fcntl.lockf(file('l'), fcntl.LOCK_EX, 5); fcntl.flock(file('l'), 2)
exec(open('{ROOT}/tests/servers/store.py').read())"
    );
    let operator = "fcntl.lockf(file('l'), fcntl.LOCK_EX, 5, 5); print('beside', flush=True)
if os.fork(): fcntl.lockf(file('l'), fcntl.LOCK_EX); os.wait()
else: fcntl.flock(file('l'), fcntl.LOCK_EX)
print('locked')";
    let store = with_two(&server, operator);
    let node = format!("{} one.py syncs", store.python);
    let store = store.with("node", &node);
    assert_eq!(store.printed("request 1 other; timer 1 1s"), ["beside"]);
    assert_eq!(
        store.printed("request 1 other; timer 1 1s; kill 1; timer 1 1s"),
        ["beside", "locked", "locked"]
    );
}

#[test]
#[ignore = "slow"]
fn a_node_finds_code_in_the_real_tmp_but_no_data() {
    let [code, data] = ["code", "data"].map(Folder::new);
    let left = data.path().join("left");
    fs::write(&left, "old data").unwrap();
    fs::set_permissions(&left, fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(code.path().join("sibling.py"), "").unwrap();
    fs::write(code.path().join("main.py"), "import sibling, sys; open(sys.argv[1])").unwrap();
    let store = Store::new("syncs");
    let node = format!("{} {}/main.py {}", store.python, code.path().display(), left.display());
    let error = text(&store.with("node", &node).on_steps("replay", "").stderr);
    let is_hidden = error.contains("FileNotFoundError") && error.contains("the host's /tmp/");
    assert_eq!(is_hidden, left.starts_with("/tmp"), "{error}");
}

#[test]
#[ignore = "slow"]
fn a_node_finds_a_directory_of_code_in_the_real_tmp() {
    let folders = ["entered", "named", "flagged", "linked"].map(|name| {
        let folder = Folder::new(name);
        fs::create_dir(folder.path().join("bin")).unwrap();
        fs::write(folder.path().join("bin/run"), format!("#!/bin/sh\necho {name}")).unwrap();
        folder
    });
    let links = Folder::new("links");
    let link = links.path().join("run");
    symlink(folders[3].path().join("bin/run"), &link).unwrap();
    let [entered, named, flagged, _] = folders.each_ref().map(|folder| folder.path().display());
    let script = format!(
        "cd {entered} && sh bin/run\nsh $(find {named} -type f)
sh -c 'test -d ${{0#-I}} && echo flagged' -I{flagged}\nsh $(realpath -e {})",
        link.display()
    );
    let store = Store::new("syncs").with("files", &json!({ "run.sh": script }));
    let lines = store.with("operators", &json!({ "run": "sh run.sh" })).printed(RUN);
    assert_eq!(lines, ["entered", "named", "flagged", "linked"]);
}

/// A call that misrule lacks would excuse the failures of the server that such a script starts.
#[test]
#[ignore = "slow"]
fn the_usual_commands_of_a_start_script_lack_nothing() {
    let script = "mkdir d; echo a >d/f; chmod 651 d/f; sed -i s/a/b/ d/f; cp -a d e; mv e /dev/shm; \
                  install d/f g; tar cf t d; tar xf t; cat g; ls -l /dev/shm/e; exit 1";
    let store = Store::new("syncs").with("node", &format!("sh -ec '{script}'"));
    let error = text(&store.on_steps("replay", "").stderr);
    assert!(error.contains("-rw-r-x--x") && !error.contains("lacks"), "{error}");
}
