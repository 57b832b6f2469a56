//! The processes, clocks and sockets of a node, and what is not blamed on its server.

use super::{PUT, ROOT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const RUN: &str = "request 1 run; timer 1 1s";

/// The store, which first runs this code. `again` is true after a restart.
pub(super) fn after(store: Store, code: &str) -> Store {
    let program = format!(
        "import ctypes, os, signal, socket, time\nagain = os.path.exists('0')\n{code}\n\
         exec(open('{ROOT}/tests/servers/store.py').read())"
    );
    let mut files: Value = store.settings.get("files").map_or(json!({}), |files| files.parse().unwrap());
    files["node.py"] = program.into();
    let node = format!("{} -u node.py lazy", store.python);
    store.with("files", &files).with("node", &node)
}

fn log_of(store: &Store, steps: &str) -> String {
    let output = store.on_steps("replay --log", steps);
    text(&output.stdout) + &text(&output.stderr)
}

/// Replays the last schedule again, from a shell that has run these commands.
fn from_shell(store: &Store, commands: &str) -> Command {
    let mut shell = Command::new("sh");
    let script = format!("{commands}; exec \"$0\" replay --log steps.schedule");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_misrule")]).current_dir(store.folder.path());
    shell
}

#[test]
#[ignore = "slow"]
fn the_dns_server_knows_the_nodes_and_no_other_name() {
    let program = r"import socket
asker = socket.socket(type=socket.SOCK_DGRAM)
asker.connect((open('/etc/resolv.conf').read().split('nameserver')[1].split()[0], 53))
for name in b'\2n2', b'\7nowhere':
    asker.send(b'id\1\0\0\1' + bytes(6) + name + b'\0\0\1\0\1')
    answer = asker.recv(512)
    print(answer[3] & 15, answer[7] and socket.inet_ntoa(answer[-4:]))";
    let store = Store::new("syncs").with("nodes", &2).running(program);
    assert_eq!(store.printed(RUN), ["0 10.0.0.2", "3 0"]);
}

#[test]
#[ignore = "slow"]
fn what_needs_privileges_is_refused_and_the_execution_goes_on() {
    // `userfaultfd`, `unshare` and `clone` with a new namespace of users, and `setuid` to root.
    let program = "import ctypes, errno
libc = ctypes.CDLL(None, use_errno=True)
for call in (323, 0), (272, 0x10000000), (56, 0x10000011, 0), (105, 0):
    print(libc.syscall(*call), errno.errorcode[ctypes.get_errno()])";
    assert_eq!(Store::new("syncs").running(program).printed(RUN), ["-1 EPERM"; 4]);
}

#[test]
#[ignore = "slow"]
fn the_variable_pwd_names_the_working_directory() {
    let program = "import os\nprint(os.getcwd(), [it for it in os.environ.items() if 'PWD' in it[0]])";
    let printed = Store::new("syncs").running(program).printed(RUN);
    assert_eq!(printed, ["/node [('PWD', '/node')]"]);
}

#[test]
#[ignore = "slow"]
fn any_kernel_tells_which_descriptors_are_duplicates() {
    // `F_DUPFD_QUERY`. The real kernel may lack it, so this is not compared with Linux.
    let program = "import fcntl, os
null, other, own = os.open('/dev/null', 0), os.open('/dev/null', 0), os.open('.', 0)
for pair in (null, os.dup(null)), (own, os.dup(own)), (null, other), (null, own), (own, null):
    print(fcntl.fcntl(pair[0], 1027, pair[1]), os.get_blocking(null))";
    let printed = Store::new("syncs").running(program).printed(RUN);
    assert_eq!(printed, ["1 True", "1 True", "0 True", "0 True", "0 True"]);
}

#[test]
#[ignore = "slow"]
fn a_second_detach_fails() {
    let program = "import ctypes
libc = ctypes.CDLL(None)
libc.shmat.restype = ctypes.c_long
address = ctypes.c_long(libc.shmat(libc.shmget(0, 4096, 0o600), None, 0))
print(libc.shmdt(address), libc.shmdt(address))";
    assert_eq!(Store::new("syncs").running(program).printed(RUN), ["0 -1"]);
}

#[test]
#[ignore = "slow"]
fn dots_after_a_real_link_make_no_real_file() {
    // A node has its own `/tmp`, so the link must lie elsewhere.
    let real = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("dots-{}", std::process::id()));
    fs::create_dir_all(real.join("other/inner")).unwrap();
    fs::write(real.join("file"), "").unwrap();
    std::os::unix::fs::symlink("other/inner", real.join("link")).unwrap();
    let program = format!(
        "import os
try: os.open('{}/link/../file', os.O_CREAT)
except OSError: print('refused')",
        real.display()
    );
    let printed = Store::new("syncs").running(&program).printed(RUN);
    let is_made = real.join("other/file").exists();
    fs::remove_dir_all(real).unwrap();
    assert!(!is_made);
    assert_eq!(printed, ["refused"]);
}

#[test]
#[ignore = "slow"]
fn a_path_that_only_reads_like_dev_null_changes_no_real_file() {
    let real = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("sink-{}", std::process::id()));
    // As text, that many dots lead to the root. After the link, they lead back to `real`.
    let depth = real.components().count();
    let deep = "in/".repeat(depth);
    fs::create_dir_all(real.join(&deep)).unwrap();
    fs::create_dir(real.join("dev")).unwrap();
    std::os::unix::fs::symlink(deep, real.join("link")).unwrap();
    let path = real.join("link").join("../".repeat(depth)).join("dev/null");
    fs::write(&path, "kept").unwrap();
    let program = format!("print(open('{}', 'w').write('lost'))", path.display());
    assert_eq!(Store::new("syncs").running(&program).printed(RUN), ["4"]);
    assert_eq!(fs::read_to_string(real.join("dev/null")).unwrap(), "kept");
    fs::remove_dir_all(real).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_signal_from_its_own_terminal_excuses_no_exit_of_a_server() {
    let server = "import _thread, pty
admin = socket.create_server('\\0admin', family=socket.AF_UNIX)
def interrupt_and_exit():
    admin.accept()
    child, master = pty.fork()
    if child == 0: os.execvp('sh', ['sh', '-c', 'echo; exec sleep 9'])
    os.read(master, 9)
    os.write(master, bytes([3]))
    os.wait()
    os._exit(1)
_thread.start_new_thread(interrupt_and_exit, ())";
    let operator = "import socket; socket.socket(socket.AF_UNIX).connect('\\0admin')";
    let store = after(Store::new("").running(operator), server);
    assert_eq!(store.verdict(RUN), "node-runs");
}

#[test]
#[ignore = "slow"]
fn a_sender_that_waits_for_room_learns_of_a_power_loss() {
    // The reader frees some room, but too little for `poll`.
    let server = "import _thread
slow = socket.create_server(('', 81))
def read_little():
    peer = slow.accept()[0]
    time.sleep(0.5)
    peer.recv(40000, socket.MSG_WAITALL)
    time.sleep(999)
_thread.start_new_thread(read_little, ())";
    let operator = "import socket
peer = socket.create_connection(('10.0.0.2', 81), 40)
try: peer.sendall(bytes(8 << 20))
except ConnectionResetError: print('reset')";
    let store = after(Store::new("").with("nodes", &2).running(operator), server);
    assert_eq!(store.printed(&format!("{RUN}; timer 1 1s; crash 2; restart 2; timer 1 3s")), ["reset"]);
}

#[test]
#[ignore = "slow"]
fn the_processor_has_caches() {
    let program = "print(open('/sys/devices/system/cpu/cpu0/cache/index0/coherency_line_size').read())";
    assert_eq!(Store::new("syncs").running(program).printed(RUN), ["64"]);
}

#[test]
#[ignore = "needs user namespaces"]
fn nightly_a_container_does_not_show_in_the_ids() {
    let program = "import os\nprint(os.getpid(), os.getppid(), os.getpgrp(), os.getpgid(0), os.getsid(0))";
    let store = Store::new("syncs").running(program);
    let ids = store.printed(RUN).remove(0);
    let contained = "exec unshare -r --pid --fork --mount-proc \"$0\" replay --log steps.schedule";
    let output = from_shell(&store, contained).output().unwrap();
    assert!(text(&output.stdout).contains(&ids), "{ids}: {output:?}");
}

#[test]
#[ignore = "slow"]
fn an_operator_finds_the_server_talks_to_it_and_may_end_it() {
    let server = "import _thread
if again: os.unlink('admin')
admin = socket.create_server('admin', family=socket.AF_UNIX)
signal.pthread_sigmask(signal.SIG_BLOCK, [1])
_thread.start_new_thread(lambda: admin.accept()[0].send(b'%d' % signal.sigwaitinfo([1]).si_pid), ())";
    let operator = "import os, socket, time
peer = socket.socket(socket.AF_UNIX)
peer.connect('admin')
pid = peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)
os.kill(pid, 1)
print(int(peer.recv(99)) == os.getpid(), 'node.py' in open('/proc/%d/cmdline' % pid).read())
os.kill(pid, 9)
time.sleep(0.01)
print(os.path.exists('/proc/%d' % pid))";
    let store = after(Store::new("syncs").running(operator), server);
    assert_eq!(store.printed(&format!("{RUN}; recover 1")), ["True True", "False"]);
}

#[test]
#[ignore = "slow"]
fn only_a_power_loss_is_a_new_boot_and_a_jump_ends_a_sleep_until_a_date() {
    let server =
        "print('boot', int(time.monotonic() / 3600), open('/proc/sys/kernel/random/boot_id').read())";
    let sleeper = "import ctypes, time
ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(int(time.time()) + 50), None)
print('awake')";
    let store = after(Store::new("").with("jumps", &60).running(sleeper), server);
    let log = log_of(&store, "request 1 run; clock-jump 1 +60; kill 1; crash 1; restart 1");
    let boots: Vec<_> = log.lines().filter_map(|line| line.split_once(" boot ")?.1.split_once(' ')).collect();
    let [("24", first), ("24", killed), ("1", rebooted)] = boots[..] else { panic!("{log}") };
    assert!(first == killed && first != rebooted && log.contains("command: awake"), "{log}");
}

#[test]
#[ignore = "slow"]
fn the_counter_of_the_processor_starts_over_after_a_power_loss() {
    // The code is `rdtsc; mov eax, edx; ret`, and returns the upper half of the nanoseconds.
    let server = "import mmap
code = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, 7)
code.write(bytes.fromhex('0f3189d0c3'))
upper = ctypes.CFUNCTYPE(ctypes.c_uint)(ctypes.addressof(ctypes.c_char.from_buffer(code)))()
print('boot', round(upper * 2**32 / 3600e9), int(time.monotonic() / 3600))";
    let log = log_of(&after(Store::new(""), server), "crash 1; restart 1");
    let hours: Vec<_> = log.lines().filter_map(|line| Some(line.split_once(" boot ")?.1)).collect();
    assert_eq!(hours, ["24 24", "1 1"], "{log}");
}

#[test]
#[ignore = "slow"]
fn the_shell_does_not_show_and_its_hard_limits_are_no_failure() {
    let server = "print(id(os), signal.getsignal(1), os.umask(0), os.nice(0), os.sysconf('SC_OPEN_MAX'))
if again: kept = [socket.socket() for _ in range(200)]";
    let store = after(Store::new(""), server);
    let usual = text(&store.on_steps("replay --log", "kill 1").stdout);
    assert!(usual.contains("verdict=pass"), "{usual}");
    let odd = "ulimit -Sn 99; ulimit -Ss $(ulimit -Hs); ulimit -v 8000000; umask 77; trap '' HUP";
    assert_eq!(text(&from_shell(&store, odd).output().unwrap().stdout), usual);
    let short = from_shell(&store, "ulimit -n 99").output().unwrap();
    assert!(short.status.code() == Some(74) && text(&short.stderr).contains("open files"), "{short:?}");
}

#[test]
#[ignore = "slow"]
fn a_limit_on_memory_loses_no_store_to_a_mapping_that_is_replaced() {
    let program = "import ctypes, mmap, os
file = os.open('mapped', os.O_RDWR | os.O_CREAT)
os.write(file, b'old')
page = (ctypes.c_char * 3).from_buffer(mmap.mmap(file, 3))
page.raw = b'new'
MAP_FIXED = 0x10
ctypes.CDLL(None).mmap(page, 3, 0, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | MAP_FIXED, -1, None)
print(os.pread(file, 3, 0))";
    let store = Store::new("syncs").running(program);
    let usual = text(&store.on_steps("replay --log", RUN).stdout);
    assert!(usual.contains("command: b'new'"), "{usual}");
    assert_eq!(text(&from_shell(&store, "ulimit -v 8000000").output().unwrap().stdout), usual);
}

#[test]
#[ignore = "slow"]
fn a_kill_from_outside_is_an_error_of_the_machine() {
    let store =
        after(Store::new(""), "if again:\n  ctypes.CDLL(None).prctl(15, b'victim')\n  while True: pass");
    assert_eq!(store.verdict(""), "pass");
    for (before, signal) in [("echo kill 1 >>steps.schedule; echo recover 1 >>steps.schedule", 9), (":", 15)]
    {
        let replay = from_shell(&store, before).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let script = format!(
            "for _ in $(seq 600); do for child in $(cat /proc/{}/task/*/children); do \
             grep -qsx victim /proc/$child/comm && kill -{signal} $child && exit; done; sleep 0.1; done",
            replay.id()
        );
        Command::new("sh").args(["-c", &script]).output().unwrap();
        let output = replay.wait_with_output().unwrap();
        assert!(
            output.status.code() == Some(74) && text(&output.stderr).contains("from outside"),
            "{output:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_lacking_call_excuses_a_failure_unless_the_server_is_known_to_do_without() {
    let tries = "ctypes.CDLL(None).syscall(300, 1, 0)";
    let complains = "if again: raise OSError(os.strerror(38))";
    for (server, may_lack, code) in [
        (tries.to_owned(), "none", 1),
        (format!("{tries}\n{complains}"), "none", 65),
        (format!("if again: {tries}"), "none", 65),
        (format!("if again: {tries}"), "fanotify_init", 1),
        (format!("if again: {tries}; signal.pause()"), "none", 65),
    ] {
        let store = after(Store::new("").with("may-lack", &may_lack).with("patience", &1), &server);
        let output = store.on_steps("replay --json", &format!("{PUT}; timer 1 1s; crash 1; recover 1"));
        let is_named = text(&output.stderr).contains("tried fanotify_init");
        assert_eq!((output.status.code(), is_named), (Some(code), code == 65), "{server}: {output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_lacking_call_of_an_operator_excuses_the_server_too() {
    let operator = "import ctypes\nif ctypes.CDLL(None).syscall(300, 1, 0): open('0', 'w').close()";
    let steps = format!("{PUT}; timer 1 replies; {RUN}; recover 1");
    Store::moody("").running(operator).expect(&steps, 65, &["tried fanotify_init"]);
}

#[test]
#[ignore = "slow"]
fn what_another_program_writes_to_the_log_of_an_idle_server_is_read() {
    let server = "import _thread
def lend():
    lender = socket.socket(socket.AF_UNIX)
    lender.bind('lender')
    lender.listen()
    socket.send_fds(lender.accept()[0], [b'x'], [2])
    while True: time.sleep(0.1)
_thread.start_new_thread(lend, ())";
    let operator = "import os, socket, time
lender = socket.socket(socket.AF_UNIX)
lender.connect('lender')
log = socket.recv_fds(lender, 1, 1)[1][0]
time.sleep(0.5)
os.write(log, b'CORRUPT\\n')";
    let store = Store::new("").with("never", &json!({ "corrupt": "CORRUPT" })).running(operator);
    after(store, server).expect("request 1 run; timer 1 3s", 1, &["CORRUPT"]);
}

#[test]
#[ignore = "slow"]
fn a_lacking_call_excuses_a_violated_specification() {
    let server = "if again: time.sleep(0.5); ctypes.CDLL(None).syscall(300, 1, 0); print('lost')";
    for (may_lack, action, code) in
        [("none", "FALSE", 65), ("none", "x' = 1", 65), ("fanotify_init", "x' = 1", 1)]
    {
        let store = Store::new("").with("may-lack", &may_lack).with("events", &json!({ "Lose": "^lost" }));
        let module = format!(
            "---- MODULE S ----\nVARIABLE x\nInit == x = 0\nLose(n) == x' = 1 /\\ {action}\n\
             Next == Lose(1)\nKept == x = 0\n====\n"
        );
        fs::write(store.folder.path().join("S.tla"), module).unwrap();
        fs::write(store.folder.path().join("S.cfg"), "INIT Init\nNEXT Next\nINVARIANT Kept\n").unwrap();
        let output = after(store, server).on_steps("replay --spec S.tla", "kill 1; timer 1 1s");
        let is_named = text(&output.stderr).contains("tried fanotify_init");
        assert_eq!((output.status.code(), is_named), (Some(code), code == 65), "{action}: {output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn an_idle_connection_learns_of_a_power_loss_from_its_next_keepalive() {
    let server = "idle = socket.create_server(('', 81))";
    let operator = "import socket, time
peer = socket.create_connection(('10.0.0.2', 81))
peer.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 5)
begun = time.monotonic()
try: peer.recv(1)
except ConnectionResetError: print(round(time.monotonic() - begun))";
    let store = after(Store::new("").with("nodes", &2).running(operator), server);
    assert_eq!(store.printed(&format!("{RUN}; crash 2; restart 2; timer 1 3s; timer 1 3s")), ["5"]);
}

#[test]
#[ignore = "slow"]
fn a_short_campaign_boots_with_several_seeds() {
    let faces: serde_json::Map<_, _> =
        (0..10).map(|face| (format!("rolls-{face}"), json!(format!("rolls {face}")))).collect();
    let store = Store::new("").with("goals", &json!(faces));
    let store = after(store, "print('rolls', os.urandom(1)[0] % 10)");
    let output = store.fuzz("--executions 60 --steps-max 20 --strategy rounds --faults none --workers 1");
    assert!(json(&output)["unreached"].as_array().unwrap().len() <= faces.len() - 2, "{output:?}");
}

#[test]
#[ignore = "slow"]
fn the_log_keeps_its_order_and_has_the_stack_of_a_crash() {
    let program = "import os
for to, text in zip((1, 2, 1, 1, 2), b'a\\nc b\\n c\\n d\\n e\\n'.split(b' ')):
    os.write(to, text)
os.abort()";
    let log = log_of(&Store::new("syncs").running(program), RUN);
    let lines: Vec<_> = log.lines().filter_map(|line| Some(line.split_once(" command: ")?.1)).collect();
    assert_eq!(lines, ["a", "b", "cc", "d", "e"]);
    assert!(log.contains("abort (libc.so") && log.contains("Py_RunMain"), "{log}");
}

#[test]
#[ignore = "slow"]
fn a_flood_of_lines_is_inconclusive() {
    let store = after(Store::new(""), "while again: os.write(2, b'\\n' * 999999); time.sleep(0.01)");
    assert_eq!(store.verdict("kill 1; timer 1 1s"), "unknown");
}

#[test]
#[ignore = "slow"]
fn nightly_a_loop_of_calls_is_inconclusive() {
    let store = after(Store::new(""), "while again: os.getuid()");
    assert_eq!(store.verdict("kill 1; recover 1"), "unknown");
}

#[test]
#[ignore = "slow"]
fn each_write_and_each_sync_takes_a_microsecond() {
    let program = "import os, time
file = os.open('f', os.O_RDWR | os.O_CREAT)
for act in os.fsync, os.fdatasync, lambda _: os.sync(), lambda _: os.pwrite(file, b'x', 0), os.fstat:
    before = time.time_ns()
    act(file)
    print((time.time_ns() - before) // 1000)";
    let store = Store::moody("").running(program);
    assert_eq!(store.printed(RUN).concat(), "11110");
}

/// An executable for 32-bit x86 that exits with 0.
fn program_of_32_bits() -> Vec<u8> {
    const BASE: u32 = 0x0804_8000;
    // `mov eax, 1; xor ebx, ebx; int 0x80`
    const CODE: [u8; 9] = [0xb8, 1, 0, 0, 0, 0x31, 0xdb, 0xcd, 0x80];
    let identity = [0x464c_457f, 0x0001_0101, 0, 0];
    let header = [0x0003_0002, 1, BASE + 84, 52, 0, 0, 0x0020_0034, 1, 0];
    let segment = [1, 0, BASE, BASE, 93, 93, 5, 0x1000];
    identity.into_iter().chain(header).chain(segment).flat_map(u32::to_le_bytes).chain(CODE).collect()
}

#[test]
#[ignore = "slow"]
fn nightly_a_program_that_the_tracer_cannot_follow_is_inconclusive() {
    use std::os::unix::fs::PermissionsExt;
    let store = Store::new("syncs");
    let path = store.folder.path().join("narrow");
    std::fs::write(&path, program_of_32_bits()).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    let status = std::process::Command::new(&path).status();
    assert!(
        status.is_ok_and(|status| status.success()),
        "this test needs a kernel that runs 32-bit programs"
    );
    let store = store.running(&format!("import os\nos.execv('{}', ['narrow'])", path.display()));
    let words = [
        "misrule has lost track of a program: it is not a 64-bit program",
        "inconclusive: misrule lost track of a program",
    ];
    store.expect("request 1 run; recover 1", 2, &words);
}
