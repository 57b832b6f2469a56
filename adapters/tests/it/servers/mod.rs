//! The target `server`, mostly on the programs of `tests/servers`.

#![cfg(target_arch = "x86_64")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod antithesis;
mod applications;
mod debugging;
mod differential;
mod evidence;
mod examples;
mod exports;
mod failpoints;
mod faults;
mod files;
mod guards;
mod machine;
mod obligations;
mod overtime;
mod own_checkers;
mod passes;
mod roles;
mod scenarios;
mod setup_errors;
mod snapshots;
mod workloads;

use crate::common::{Folder, json, text};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::process::{Command, Output};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const PUT: &str = "request 1 put k0=7 client=1";
/// A client takes a moment to send its request, so a fault right after [`PUT`] meets no write.
const WRITTEN: &str = "request 1 put k0=7 client=1; timer 1 replies";

/// One node of `store.py`.
struct Store {
    folder: Folder,
    /// The interpreter itself: a shim takes far longer.
    python: String,
    settings: BTreeMap<&'static str, String>,
    contract: String,
}

impl Store {
    fn new(how: &str) -> Self {
        let python =
            Command::new("python3").args(["-c", "import sys; print(sys.executable, end=' -S')"]).output();
        let python = text(&python.unwrap().stdout);
        let node = format!("{python} {ROOT}/tests/servers/store.py {how}");
        let requests = json!({ "get": { "send": "GET /{key}" }, "put": { "send": "PUT /{key}/{value}" } });
        let contract = "tcp,ordered,media=no-space".to_owned();
        let store = Self { folder: Folder::new("store"), python, settings: BTreeMap::new(), contract };
        store.with("nodes", &1).with("node", &node).with("client", &"http:80").with("requests", &requests)
    }

    /// One node of `moody.py`.
    fn moody(habits: &str) -> Self {
        let store = Self::new(habits);
        let node = store.settings["node"].replace("store.py", "moody.py");
        store.with("node", &node).with("patience", &2)
    }

    /// One node of Redis, which syncs each write.
    fn redis(workload: &str, requests: &Value) -> Self {
        let store = Self::moody("").with("node", &"redis-server --appendonly yes --appendfsync always");
        store.with("client", &"resp:6379").with("workload", &workload).with("requests", requests)
    }

    /// An empty value removes the setting.
    fn with(mut self, name: &'static str, value: &dyn ToString) -> Self {
        self.settings.insert(name, value.to_string());
        self.settings.retain(|_, value| !value.is_empty());
        self
    }

    /// The operator `run` runs this program.
    fn running(self, program: &str) -> Self {
        let command = format!("{} run.py", self.python);
        self.with("files", &json!({ "run.py": program })).with("operators", &json!({ "run": command }))
    }

    fn on_steps(&self, command: &str, steps: &str) -> Output {
        let mut schedule = "misrule schedule 7\ntarget server 0.1.0\n".to_owned();
        for (name, value) in &self.settings {
            writeln!(schedule, "set {name}={value}").unwrap();
        }
        writeln!(schedule, "contract {}\nseed 1\n\n{}", self.contract, steps.replace("; ", "\n")).unwrap();
        fs::write(self.folder.path().join("steps.schedule"), schedule).unwrap();
        self.folder.run(&format!("{command} steps.schedule"))
    }

    /// The property that fails, or the verdict.
    fn verdict(&self, steps: &str) -> String {
        let told = json(&self.on_steps("replay --json", steps));
        told["property"].as_str().or(told["verdict"].as_str()).map_or_else(|| told.to_string(), str::to_owned)
    }

    /// Replays the steps, and wants this exit code and these words in the log, the report or the error.
    #[track_caller]
    fn expect(&self, steps: &str, code: i32, words: &[&str]) {
        let output = self.on_steps("replay --log", steps);
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{steps}: {printed}");
        for word in words {
            assert!(printed.contains(word), "{steps}: no `{word}` in {printed}");
        }
    }

    /// What operators have printed.
    fn printed(&self, steps: &str) -> Vec<String> {
        let output = self.on_steps("replay --log", steps);
        assert!(output.status.success(), "{output:?}");
        text(&output.stdout)
            .lines()
            .filter_map(|line| Some(line.split_once(" command: ")?.1.to_owned()))
            .collect()
    }

    fn fuzz(&self, flags: &str) -> Output {
        let settings = self.settings.iter().map(|(name, value)| format!("--set={name}={value}"));
        self.folder.command(&format!("fuzz server --seed 1 --json {flags}")).args(settings).output().unwrap()
    }
}

#[test]
#[ignore = "slow"]
fn calls_return_what_they_return_on_linux() {
    let program = format!("{ROOT}/tests/servers/calls.py");
    let store = Store::new("syncs");
    let real = text(
        &Command::new("python3").arg(&program).current_dir(store.folder.path()).output().unwrap().stdout,
    );
    assert!(real.ends_with("= polls None\n") && real.contains("= streams None"), "{real}");
    let operators = json!({ "run": format!("{} {program}", store.python) });
    let simulated = store.with("operators", &operators).printed("request 1 run; timer 1 3s");
    for (at, line) in real.lines().enumerate() {
        assert_eq!(
            simulated.get(at).map(String::as_str),
            Some(line),
            "{:#?}",
            simulated.get(at.saturating_sub(3)..)
        );
    }
}

#[test]
#[ignore = "slow"]
fn nightly_each_fault_that_the_fault_model_allows_happens() {
    let requests = json!({ "generate": { "send": "GET /0" } });
    let store =
        Store::new("draws").with("nodes", &2).with("workload", &"unique-ids").with("requests", &requests);
    for strategy in ["mixed", "rounds"] {
        let summary = json(
            &store.fuzz(&format!("--strategy {strategy} --contract media=no-space --steps 6000 --workers 0")),
        );
        // An interpreter gets no failpoints, which the line `functions` says.
        assert_eq!(summary["faults_untested"], json!([]), "{summary}");
        // These nodes send each other nothing, so faults of links have no effect to count.
        for kind in ["cut", "clog"] {
            let mut faults = summary["faults"].as_array().unwrap().iter();
            assert!(
                faults.any(|it| it["kind"] == kind && it["drawn"].as_u64() > Some(0)),
                "{kind}: {summary}"
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_node_reaches_other_nodes_and_nothing_of_the_machine() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let store = Store::new("syncs").with("nodes", &2);
    let real = store.folder.path().join("comm");
    // A program may write to the file of this name in `/proc`.
    fs::write(&real, "kept").unwrap();
    let unix = store.folder.path().join("unix");
    let _listens = std::os::unix::net::UnixListener::bind(&unix).unwrap();
    let program = format!(
        "import os, socket
real = '{}'
def ask():
    peer = socket.create_connection(('n2', 80))
    peer.send(b'GET /0\\r\\n\\r\\n')
    return peer.recv(4)
for act in (ask, lambda: open(real).read(), lambda: open(real, 'w'), lambda: os.unlink(real), lambda: \
         os.rename('0', real),
        lambda: open('/proc/self/root' + real, 'w'), lambda: os.fchmod(os.open(real, 0), 0), lambda: \
         os.kill({}, 0),
        lambda: socket.create_connection(('127.0.0.1', {})), lambda: \
         socket.socket(socket.AF_UNIX).connect('{}')):
    try: print(act())
    except OSError: print('no')",
        real.display(),
        std::process::id(),
        listener.local_addr().unwrap().port(),
        unix.display()
    );
    let store = store.running(&program);
    assert_eq!(
        store.printed("request 1 run; timer 1 1s").join(" "),
        format!("b'HTTP' kept{}", " no".repeat(8))
    );
    assert_eq!(fs::read_to_string(real).unwrap(), "kept");
    for fault in ["cut 1->2", "pause 2"] {
        assert!(store.printed(&format!("{fault}; request 1 run; timer 1 3s")).is_empty(), "{fault}");
    }
}

#[test]
#[ignore = "slow"]
fn only_a_power_loss_takes_what_is_not_synced() {
    for (how, faults, verdict) in [
        ("lazy", "kill 1", "pass"),
        ("lazy", "kill 1; crash 1", "linearizable"),
        ("lazy", "crash 1 keep=all", "pass"),
        ("syncs", "crash 1", "pass"),
        ("maps", "crash 1", "pass"),
    ] {
        assert_eq!(
            Store::new(how).verdict(&format!("{WRITTEN}; {faults}; recover 1")),
            verdict,
            "{how}: {faults}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn nothing_is_acknowledged_after_a_crash_point_or_before_a_stall_ends() {
    for (how, steps, is_answered) in [
        ("lazy", format!("crash 1 at=1; timer 1 1s; {PUT}; timer 1 1s"), false),
        ("syncs", format!("stall 1 500; {PUT}; timer 1 100ms"), false),
        ("syncs", format!("stall 1 500; {PUT}; timer 1 replies"), true),
    ] {
        let trace = text(&Store::new(how).on_steps("replay --full", &steps).stdout);
        assert_eq!(
            (trace.contains("verdict=pass"), trace.contains("answered")),
            (true, is_answered),
            "{trace}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_recovery_waits_for_the_node_that_has_crashed() {
    let store = Store::new("sleeps").with("nodes", &2);
    let steps =
        format!("timer 1 1s; {WRITTEN}; request 2 put k0=7 client=1; timer 1 replies; crash 2; recover 1,2");
    assert_eq!(store.verdict(&steps), "linearizable");
    // The node needs three seconds to start, so only the overtime waits for it.
    assert_eq!(store.with("patience", &1).verdict(&steps), "linearizable");
}

#[test]
#[ignore = "slow"]
fn the_writes_of_a_recovery_do_not_overlap() {
    let program = "import json, sys, time
for line in sys.stdin:
    time.sleep(1)
    print(json.dumps(dict(type='generate_ok', id=int(time.monotonic()), \
        in_reply_to=json.loads(line)['msg_id'])), flush=True)";
    let store = Store::new("syncs").with("nodes", &3).with("workload", &"unique-ids").running(program);
    let client = format!("{} run.py", store.python);
    let store = store.with("requests", &"{}").with("client", &client);
    let at_once = "request 1 generate client=1; request 2 generate client=2; timer 1 3s";
    assert_eq!([store.verdict(at_once), store.verdict("recover 1,2,3")], ["ids-are-unique", "pass"]);
}

#[test]
#[ignore = "slow"]
fn servers_that_start_together_read_different_times() {
    let store = Store::new("syncs").with("nodes", &2);
    let node = format!("sh -c 'date +began=%s%3N; exec {}'", store.settings["node"]);
    let steps = "crash 1; crash 2; restart 1; restart 2; kill 1; kill 2";
    let log = text(&store.with("node", &node).on_steps("replay --log", steps).stdout);
    let times: BTreeSet<_> = log.split_whitespace().filter(|word| word.starts_with("began=")).collect();
    assert_eq!(times.len(), 6, "{log}");
}

#[test]
#[ignore = "slow"]
fn a_jump_moves_only_the_time_of_day() {
    let program = "import time\nbefore = time.time(), time.monotonic()\ntime.sleep(2)\n\
        print(round(time.time() - before[0]), round(time.monotonic() - before[1]))";
    let store = Store::new("syncs").with("jumps", &60).running(program);
    assert_eq!(store.printed("request 1 run; clock-jump 1 -60; timer 1 3s"), ["-58 2"]);
}

#[test]
#[ignore = "slow"]
fn a_clog_of_a_servers_own_link_does_not_pass_for_a_pause() {
    assert_eq!(Store::new("syncs").verdict("clog 1->1"), "drift");
}

#[test]
#[ignore = "slow"]
fn a_server_may_end_only_with_a_reason() {
    let unlucky = "request 1 put k0=13 client=1; recover 1";
    assert_eq!(Store::new("syncs").verdict(unlucky), "node-runs");
    assert_eq!(Store::new("syncs").verdict(&format!("disk 1 no-space at=30; {unlucky}")), "node-runs");
    assert_eq!(Store::new("syncs").with("may-exit", &"unlucky").verdict(unlucky), "pass");
    assert_eq!(Store::new("syncs").verdict(&format!("disk 1 no-space; {WRITTEN}; recover 1")), "pass");
    assert_eq!(
        Store::new("syncs").with("never", &json!({ "seven": "stored 7" })).verdict(WRITTEN),
        "log-is-clean"
    );
}

#[test]
#[ignore = "slow"]
fn a_damaged_value_fails_and_a_reply_that_a_kill_has_cut_does_not() {
    let damaged = Store::new("syncs").running("open('0', 'w').write('x')");
    assert_eq!(damaged.verdict("request 1 run; recover 1"), "replies-are-well-formed");
    let steps = format!("{PUT}; timer 1 1s; request 1 get k0 client=1; timer 1 10ms; kill 1; recover 1");
    assert_eq!(Store::new("dawdles").verdict(&steps), "pass");
}

#[test]
#[ignore = "slow"]
fn a_template_that_would_give_false_failures_is_an_error() {
    for (how, cas, words) in [
        ("misses", json!({ "send": "GET /{key}" }), "`get` of a missing key gets 404"),
        ("syncs", json!({ "send": "GET /{key}", "value": "/typo" }), "has not matched"),
        ("syncs", json!({ "send": "PUT /{key}/{to}" }), "from a wrong value succeeds"),
    ] {
        let store = Store::new(how).with("patience", &1);
        let mut requests: Value = store.settings["requests"].parse().unwrap();
        requests["cas"] = cas;
        let output = store.with("requests", &requests).on_steps("replay", "recover 1");
        assert!(output.status.code() == Some(65) && text(&output.stderr).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_full_disk_and_an_endless_loop_leave_the_execution_undecided() {
    let fills = "import os\nf = os.open('f', os.O_CREAT | os.O_RDWR | os.O_SYNC)\n\
        while True: os.write(f, bytes(1 << 20))";
    for program in [fills, "while True: pass"] {
        let steps = "request 1 run; timer 1 3s; timer 1 3s; recover 1";
        assert_eq!(Store::new("syncs").running(program).verdict(steps), "unknown", "{program}");
    }
    let store = Store::new("syncs").running(fills);
    let setup = format!("{} run.py", store.python);
    let output = store.with("setup", &setup).on_steps("replay", "");
    assert!(output.status.code() == Some(65) && text(&output.stderr).contains("4 GiB"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn a_node_gets_no_descriptor_of_the_shell() {
    let store = Store::new("syncs").running("import os\nos.write(7, b'leaked')");
    assert_eq!(store.verdict("request 1 run"), "pass");
    let line = ["-c", "\"$0\" replay --log steps.schedule 7>real", env!("CARGO_BIN_EXE_misrule")];
    let output = Command::new("sh").args(line).current_dir(store.folder.path()).output().unwrap();
    assert!(text(&output.stdout).contains("Bad file descriptor"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn reports_have_words_for_stalls_pauses_and_replies() {
    let store = Store::new("syncs").with("never", &json!({ "eight": "stored 8" }));
    let steps = format!(
        "stall 1 5; {WRITTEN}; request 1 get k0 client=1; timer 1 replies; pause 1; \
         request 1 put k0=8 client=1; resume 1; timer 1 1s"
    );
    let shown = text(&store.on_steps("show --trust", &steps).stdout);
    assert!(shown.contains("c1#2 is answered 7"), "{shown}");
    let replay = store.on_steps("replay", &steps);
    let report = text(&replay.stdout);
    assert!(report.contains("syncs hang for 5ms") && report.contains("a pause (n1)"), "{report}");
    let announced = text(&replay.stderr);
    assert!(announced.contains("store.py") && !announced.contains("stored 8"), "{announced}");
}

#[test]
#[ignore = "slow"]
fn lines_of_the_log_are_events_of_a_specification() {
    let store = Store::new("syncs").with("events", &json!({ "Store": r"stored (\d+)" }));
    let module = "---- MODULE Grows ----\nEXTENDS Naturals\nVARIABLE x\nInit == x = 0\n\
        Store(n, v) == n = 1 /\\ v > x /\\ x' = v\nNext == \\E v \\in 1..9 : Store(1, v)\n====\n";
    fs::write(store.folder.path().join("Grows.tla"), module).unwrap();
    fs::write(store.folder.path().join("Grows.cfg"), "INIT Init\nNEXT Next\n").unwrap();
    for (value, code) in [(8, 0), (6, 1)] {
        let steps = format!("{WRITTEN}; stall 1 50; request 1 put k0={value} client=1; timer 1 1s");
        let output = store.on_steps("replay --spec Grows.tla", &steps);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_crash_states_cover_the_operations_inside_a_wait() {
    let steps = format!("stall 1 50; {PUT}; request 1 put k0=8 client=2; timer 1 replies; recover 1");
    for (how, code) in [("syncs", 0), ("empties", 1)] {
        let output = Store::new(how).on_steps("crash-states server --schedule", &steps);
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_campaign_finds_a_missing_sync_with_any_strategy_and_any_number_of_workers() {
    let store = Store::new("lazy")
        .with("may-exit", &"unlucky")
        .with("goals", &json!({ "stores": "stored", "sings": "la la" }));
    let [one, two] = [1, 2]
        .map(|workers| json(&store.fuzz(&format!("--executions 16 --steps-max 30 --workers {workers}"))));
    assert_eq!(
        (&one["failures"][0]["minimal"], &one["unreached"]),
        (&json!(true), &json!(["sings"])),
        "{one:#}"
    );
    assert_eq!((&one["steps"], &one["corpus_digest"]), (&two["steps"], &two["corpus_digest"]));
    for strategy in ["mallory", "modelfuzz"] {
        let told = json(&store.fuzz(&format!(
            "--executions 200 --no-minimize --workers 1 --faults heavy --strategy {strategy}"
        )));
        assert_eq!(told["failures"][0]["property"], "linearizable", "{told:#}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn nightly_power_goes_before_the_next_sync_makes_up_for_one_that_lied() {
    let requests = json!({ "get": { "send": "GET {key}" }, "put": { "send": "SET {key} {value}" } });
    let redis = Store::new("")
        .with("node", &"redis-server --appendonly yes --appendfsync always")
        .with("client", &"resp:6379")
        .with("requests", &requests);
    // Redis also refuses to start from a log that such a disk has garbled.
    let flags = "--contract lying-disk,names=journalled,no-failpoint --strategy rounds --until linearizable";
    let told = json(&redis.fuzz(&format!("{flags} --executions 200 --no-minimize --workers 1")));
    let loss = told["failures"].as_array().unwrap().iter().find(|it| it["property"] == "linearizable");

    // The contract permits other losses too.
    let found = redis.folder.path().join(loss.expect("a write is lost")["path"].as_str().unwrap());
    let found = fs::read_to_string(found).unwrap();
    let honest: Vec<_> = found.lines().filter(|line| !line.starts_with("disk 1 sync-lies")).collect();
    fs::write(redis.folder.path().join("honest.schedule"), honest.join("\n")).unwrap();
    assert_eq!(json(&redis.folder.run("replay --json honest.schedule"))["verdict"], "pass", "{found}");
}
