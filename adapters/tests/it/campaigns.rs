//! Campaigns as processes: their result survives kills, and targets that end their process do not end them.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// A working folder that goes away.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("misrule-{name}-{}", std::process::id()));
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn misrule(folder: &Folder, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_misrule"));
    command.args(line.split_whitespace()).current_dir(&folder.0);
    command
}

fn json(folder: &Folder, line: &str) -> Value {
    let output = misrule(folder, line).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{line}: {error}: {output:?}"))
}

/// Kills a process of the campaign: the supervisor, or one of its workers.
fn kill(supervisor: &mut Child, worker: bool) {
    let id = supervisor.id();
    let children = std::fs::read_to_string(format!("/proc/{id}/task/{id}/children")).unwrap_or_default();
    match children.split_whitespace().next().filter(|_| worker) {
        Some(child) => drop(Command::new("kill").args(["-9", child]).status().unwrap()),
        None => drop(supervisor.kill()),
    }
}

#[test]
fn a_target_that_ends_its_process_is_a_failure_and_the_campaign_goes_on() {
    let folder = Folder::new("misdeeds");
    for (misdeed, property, hang_after) in [
        ("aborts", "process-survives", "20s"),
        ("overflows-stack", "stack-bounded", "20s"),
        ("exhausts-memory", "memory-bounded", "20s"),
        ("hangs", "execution-ends", "500ms"),
        ("starts-thread", "no-panic", "20s"),
    ] {
        let line = format!(
            "fuzz canary-passes --set misbehaves={misdeed} --seed 1 --executions 24 --stop-after 0 --no-minimize --workers 2 \
             --memory 300 --hang-after {hang_after} --json"
        );
        let told = json(&folder, &line);
        let failures = told["failures"].as_array().unwrap();
        assert_eq!(failures.len(), 1, "{misdeed}: {failures:?}");
        assert_eq!(failures[0]["property"], property, "{misdeed}: {failures:?}");
        assert_eq!(told["executions"], 24, "{misdeed}");
        let schedule = folder.0.join(failures[0]["path"].as_str().unwrap());
        assert!(schedule.exists(), "{}", schedule.display());
        if misdeed == "aborts" {
            let file = schedule.display();
            let told = json(&folder, &format!("minimize {file} --out small.schedule --json"));
            let [before, after] = ["steps_before", "steps_minimized"].map(|key| told[key].as_u64().unwrap());
            assert!(after > 0 && after * 3 < before * 2 && told["minimal"] == true, "{told}");
            assert_eq!(json(&folder, "replay small.schedule --json")["verdict"], "fail");
        }
    }
}

#[test]
fn kills_do_not_change_the_result() {
    let folder = Folder::new("kills");
    let line = "fuzz small-raft --set bug=vote-not-durable --seed 7 --executions 20000 --stop-after 0 --json";
    let alone = json(&folder, &format!("{line} --workers 0"));
    assert!(!alone["failures"].as_array().unwrap().is_empty());
    let mut start = format!("{line} --workers 2 --out killed");
    for round in 0..6 {
        let mut command = misrule(&folder, &start);
        let mut supervisor = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        // A campaign folder appears before anything can be lost.
        while !folder.0.join("killed/campaign.toml").exists() {
            std::thread::yield_now();
        }
        wait(50 + 70 * round);
        kill(&mut supervisor, round % 3 == 1);
        // A campaign that has lost a worker goes on to its end.
        supervisor.wait().unwrap();
        "fuzz --resume killed --workers 2 --json".clone_into(&mut start);
    }
    let killed = json(&folder, "fuzz --resume killed --json");
    for part in ["corpus_digest", "executions", "steps"] {
        assert_eq!(killed[part], alone[part], "{part}");
    }
    let names = |told: &Value| -> Vec<(Value, Value)> {
        let failures = told["failures"].as_array().unwrap().iter();
        failures.map(|one| (one["fingerprint"].clone(), one["count"].clone())).collect()
    };
    assert_eq!(names(&killed), names(&alone));
}

#[expect(clippy::disallowed_methods, reason = "the moment of a kill")]
fn wait(milliseconds: u64) {
    std::thread::sleep(std::time::Duration::from_millis(milliseconds));
}

/// A Redis server on a port of its own.
struct Server(Child, u16);

impl Server {
    /// `None` where none is installed: then nothing is tested. CI has one.
    fn start(folder: &Folder) -> Option<Self> {
        let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let mut command = Command::new("redis-server");
        command.args(["--port", &port.to_string(), "--save", "", "--appendonly", "no", "--dir"]);
        let started = command.arg(&folder.0).stdout(Stdio::null()).spawn();
        assert!(started.is_ok() || std::env::var_os("CI").is_none(), "install redis-server");
        let server = Self(started.ok()?, port);
        while std::net::TcpStream::connect(("127.0.0.1", port)).is_err() {
            wait(10);
        }
        Some(server)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn two_machines_get_the_result_of_one_though_the_server_forgets_everything() {
    let folder = Folder::new("machines");
    let Some(server) = Server::start(&folder) else { return };
    let line = "fuzz small-raft --set bug=vote-not-durable --seed 7 --executions 20000 --stop-after 0 --json";
    let alone = json(&folder, &format!("{line} --workers 0"));
    let url = format!("redis://127.0.0.1:{}/both", server.1);
    let machines = ["one", "two"].map(|name| {
        let line = format!("{line} --workers 1 --join {url} --out {name}");
        misrule(&folder, &line).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
    });
    wait(300);
    let flushed = Command::new("redis-cli").args(["-p", &server.1.to_string(), "flushall"]).output().unwrap();
    assert!(flushed.status.success(), "{flushed:?}");
    for machine in machines {
        let output = machine.wait_with_output().unwrap();
        let told: Value = serde_json::from_slice(&output.stdout).unwrap();
        for part in ["corpus_digest", "executions", "steps"] {
            assert_eq!(told[part], alone[part], "{part}");
        }
        assert_eq!(told["failures"].as_array().unwrap().len(), alone["failures"].as_array().unwrap().len());
    }
    let pulled = json(&folder, &format!("pull {url} --json"));
    assert_eq!(pulled["failures"].as_array().unwrap().len(), alone["failures"].as_array().unwrap().len());
    let other = format!("{line} --contract fifo --join {url}");
    let refused = misrule(&folder, &other).output().unwrap();
    let text = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(refused.status.code() == Some(64) && text.contains("contract"), "{text}");
}

#[test]
fn a_folder_is_for_one_campaign() {
    let folder = Folder::new("refused");
    json(&folder, "fuzz canary-passes --seed 1 --executions 500 --workers 1 --out run --json");
    let refused = |line: &str, part: &str| {
        let output = misrule(&folder, line).output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && text.contains(part), "{line}: {text}");
    };
    refused("fuzz --resume run --seed 2", "seed");
    refused("fuzz small-raft --resume run", "small-raft");
    refused("fuzz --resume nowhere", "nowhere");
    let state = folder.0.join("run/campaign.toml");
    std::fs::write(&state, "[campaign]\ntarget = \"canary-passes\"\nsede = 1\n").unwrap();
    refused("fuzz --resume run", "campaign.toml:3:1");
    assert!(Path::new(&state).exists());
}
