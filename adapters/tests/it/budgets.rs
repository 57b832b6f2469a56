//! Failures of nodes that are processes are reported from the execution that failed, and commands end when
//! they are told to. The nodes here sleep for an hour where a command without a bound would wait for them.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, entries, json, signal, text, until};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

/// A directory in which commands run `tests/budgets/echo.py`. Its processes leave marks there for each other.
struct Nodes(Folder);

impl Nodes {
    fn new(name: &str) -> Self {
        Self(Folder::new(&format!("budgets-{name}")))
    }

    fn fuzz(&self, plot: &str, flags: &str) -> Command {
        let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/budgets/echo.py");
        let mut command = self
            .0
            .command(&format!("fuzz echo --seed 1 --out r --set nodes=1 --set time=real {flags} --set"));
        command.arg(format!("node=python3 {} {} {plot}", program.display(), self.0.path().display()));
        command
    }

    fn await_mark(&self, mark: &str) {
        assert!(until(|| self.0.at(mark).exists()), "no node has left the mark `{mark}`");
    }

    /// The directory of the only failure.
    fn failure(&self) -> PathBuf {
        let [only] = entries(self.0.at("r/failures")).try_into().unwrap();
        only
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.failure().join(file)).unwrap()
    }

    fn record(&self) -> Value {
        serde_json::from_str(&self.read("failure.json")).unwrap()
    }

    fn assert_none_is_left(&self) {
        let ours = format!("echo.py\0{}\0", self.0.path().display());
        let is_ours = |entry: fs::DirEntry| {
            fs::read(entry.path().join("cmdline"))
                .is_ok_and(|line| String::from_utf8_lossy(&line).contains(&ours))
        };
        assert!(until(|| !fs::read_dir("/proc").unwrap().flatten().any(is_ours)), "a node is left");
    }
}

fn start(mut command: Command) -> Child {
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Waits for a command that prints little, and kills it if it does not end.
fn ended(mut child: Child) -> Output {
    let has_ended = until(|| child.try_wait().unwrap().is_some());
    let _ = child.kill();
    let output = child.wait_with_output().unwrap();
    assert!(has_ended, "it does not end: {output:?}");
    output
}

fn signalled(child: Child, ending: Signal) -> Output {
    signal(&child, ending);
    ended(child)
}

#[test]
#[ignore = "slow"]
fn a_failure_that_never_repeats_is_reported_with_its_own_log() {
    for workers in [0, 2] {
        let nodes = Nodes::new(&format!("once-{workers}"));
        let output = ended(start(nodes.fuzz("lies-once", &format!("--workers {workers} --steps-max 20"))));
        let record = nodes.record();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        assert!(record["class"] == "implementation" && record["replayed"] == 0, "{record}");
        let says_so = record["evidence"].as_str().unwrap().contains("replays do not always fail");
        assert_eq!(says_so, record["replays"] != 0, "{record}");
        for file in ["log.txt", "found-log.txt", "failure.html"] {
            assert!(nodes.read(file).contains("about to lie"), "{file}");
        }
        assert!(text(&output.stdout).contains("\nminimize   misrule minimize "), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_status_counts_states_during_the_first_task() {
    let nodes = Nodes::new("states");
    // Then no node lies.
    fs::create_dir(nodes.0.at("lied")).unwrap();
    let campaign = start(nodes.fuzz("lies-once", "--workers 1 --steps-max 20 --time 5m"));
    let mut status = Value::Null;
    let has_run = until(|| {
        status = serde_json::from_slice(&nodes.0.run("status r --json").stdout).unwrap_or_default();
        status["executions"].as_u64() > Some(0)
    });
    signalled(campaign, Signal::TERM);
    assert!(has_run, "{status}");
    assert_eq!(status["workers"][0]["task"], "generation 1, task 1", "{status}");
    assert!(status["cells"].as_u64() > Some(0), "{status}");
}

#[test]
#[ignore = "slow"]
fn a_crash_shows_its_panic_as_text_wherever_it_is_told() {
    let nodes = Nodes::new("crash");
    let report = text(&ended(start(nodes.fuzz("crashes", "--workers 1 --no-minimize"))).stdout);
    assert!(
        report.contains("\n  panic: THE REASON <b>\\u{1b}[2J") && report.contains("\n      in handler\n"),
        "{report}"
    );
    assert!(!report.contains('\u{1b}') && !nodes.read("failure.html").contains("REASON <b>"));
    assert!(nodes.read("log.txt").contains("THE REASON"));
    let record = nodes.record();
    assert!(record["message"].as_str().unwrap().contains("\npanic: THE REASON"), "{record}");
    // The log has the number of the process, which differs in a replay.
    let path = record["path"].as_str().unwrap();
    let replayed = nodes.0.json(&format!("replay {path} --json"));
    assert_eq!(replayed["fingerprint"], record["fingerprint"]);
    assert_ne!(replayed["message"], record["message"]);
    nodes.0.expect(&format!("keep {path} --name crash"), 0);
    let kept = nodes.0.at("corpus/echo/crash.schedule");
    let schedule = fs::read_to_string(&kept).unwrap();
    assert!(!schedule.contains("in handler"), "{schedule}");
    let expect = schedule.lines().find(|line| line.starts_with("expect ")).unwrap();
    fs::write(&kept, schedule.replace(expect, "expect pass")).unwrap();
    nodes.0.expect("regress --junit junit.xml", 1);
    let junit = nodes.0.read("junit.xml");
    assert!(junit.contains("node-runs") && !junit.contains("<b>"), "{junit}");
}

#[test]
fn no_minimize_runs_nothing_after_the_failure() {
    let nodes = Nodes::new("no-minimize");
    let output = ended(start(nodes.fuzz("lies-then-sleeps", "--workers 1 --no-minimize --json")));
    assert_eq!(json(&output)["failures"][0]["replays"], 0, "{output:?}");
    assert!(!nodes.0.at("sleeps").exists());
}

#[test]
#[ignore = "slow"]
fn minimizing_gives_up_on_slow_nodes() {
    let nodes = Nodes::new("slow");
    let output = ended(start(nodes.fuzz("lies-then-sleeps", "--workers 1 --json")));
    let told = json(&output);
    assert!(told["verdict"] == "fail" && told["failures"][0]["minimal"] == false, "{told}");
    assert!(nodes.read("log.txt").contains("about to lie"));
}

#[test]
#[ignore = "slow"]
fn a_signal_while_minimizing_saves_the_failure_and_leaves_no_node() {
    for (workers, ending) in [(0, Signal::TERM), (1, Signal::INT)] {
        let nodes = Nodes::new(&format!("signal-{workers}"));
        let campaign = start(nodes.fuzz("lies-then-sleeps", &format!("--workers {workers} --stop-after 0")));
        nodes.await_mark("sleeps");
        // `timeout` signals its child, and then the process group.
        for _ in (0..100).filter(|_| ending == Signal::TERM) {
            signal(&campaign, ending);
            std::thread::yield_now();
        }
        let output = signalled(campaign, ending);
        assert_eq!(output.status.code(), Some(130), "{output:?}");
        assert!(
            text(&output.stdout).contains("FAILED") && nodes.read("log.txt").contains("about to lie"),
            "{output:?}"
        );
        nodes.assert_none_is_left();
    }
}

#[test]
#[ignore = "slow"]
fn time_ends_a_step_that_waits_and_blames_nobody() {
    for workers in [0, 1] {
        let nodes = Nodes::new(&format!("time-{workers}"));
        let output = ended(start(nodes.fuzz("sleeps", &format!("--workers {workers} --time 1s --json"))));
        let told = json(&output);
        assert!(told["verdict"] == "unknown" && told["failures"] == Value::from([""; 0]), "{told}");
        nodes.assert_none_is_left();
    }
}

#[test]
#[ignore = "slow"]
fn signals_end_every_command_that_replays() {
    let nodes = Nodes::new("commands");
    ended(start(nodes.fuzz("lies-then-sleeps", "--workers 0 --no-minimize")));
    let path = nodes.record()["path"].as_str().unwrap().to_owned();
    nodes.0.expect(&format!("keep {path}"), 0);
    fs::rename(nodes.0.at("r"), nodes.0.at("before")).unwrap();
    let path = path.replacen("r/", "before/", 1);
    let lines = [format!("replay {path}"), format!("minimize {path}"), "regress".to_owned()];
    let campaign = nodes.fuzz("lies-then-sleeps", "--workers 1");
    for command in lines.iter().map(|line| nodes.0.command(line)).chain([campaign]) {
        let child = start(command);
        nodes.await_mark("sleeps");
        let output = signalled(child, Signal::TERM);
        assert!(matches!(output.status.code(), None | Some(130)), "{output:?}");
        assert!(!text(&output.stdout).contains("FAILED"), "{output:?}");
        nodes.assert_none_is_left();
        fs::remove_file(nodes.0.at("sleeps")).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn an_interrupted_minimize_keeps_the_best_so_far() {
    let nodes = Nodes::new("best");
    ended(start(nodes.fuzz("lies-twice-then-sleeps", "--workers 0 --no-minimize")));
    let (path, found) = (nodes.record()["path"].as_str().unwrap().to_owned(), nodes.read("found-log.txt"));
    let minimize = start(nodes.0.command(&format!("minimize {path} --json")));
    nodes.await_mark("sleeps");
    let told = json(&signalled(minimize, Signal::INT));
    assert_eq!((&told["verdict"], &told["minimal"]), (&"fail".into(), &false.into()), "{told}");
    assert!(nodes.read("log.txt").contains("about to lie") && nodes.read("found-log.txt") == found);
}

/// A campaign on a target inside this program, one of whose steps never returns.
fn time_ends_a_hang(workers: u32) {
    let folder = Folder::new(&format!("budgets-hangs-{workers}"));
    // On a busy machine, a worker takes over a second to start and to reach that step.
    let line = "fuzz canary-passes --set misbehaves=hangs --seed 1 --time 2s --hang-after 1h --json";
    let output = ended(start(folder.command(&format!("{line} --workers {workers}"))));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(json(&output).is_object());
}

#[test]
#[ignore = "slow"]
fn time_ends_a_hang_in_a_worker() {
    time_ends_a_hang(1);
}

#[test]
#[ignore = "slow"]
fn time_ends_a_hang_without_workers() {
    time_ends_a_hang(0);
}

#[test]
#[ignore = "slow"]
fn a_long_search_in_a_step_ends_with_the_time() {
    for workers in [0, 1] {
        let folder = Folder::new(&format!("budgets-searches-{workers}"));
        let line =
            "fuzz canary-passes --set misbehaves=searches-forever --seed 1 --time 1s --executions 24 --json";
        let output = ended(start(folder.command(&format!("{line} --workers {workers}"))));
        let told = json(&output);
        assert!(told["failures"] == Value::Array(Vec::new()), "{output:?}");
        assert!(told["executions"].as_u64().unwrap() < 24, "{told}");
        assert!(!text(&output.stderr).contains("hang"), "{output:?}");
    }
}

/// The same flags give a failure with `misbehaves=hangs`, so these reach the search.
#[test]
#[ignore = "slow"]
fn nightly_a_long_search_in_a_step_is_no_hang() {
    let folder = Folder::new("budgets-searches");
    let schedule = crate::regress::misbehaving("searches", "expect pass");
    folder.write("long.schedule", schedule);
    for line in [
        "fuzz canary-passes --set misbehaves=searches --seed 1 --executions 24 --workers 1",
        "check canary-passes --set misbehaves=searches --faults none --steps 20000 --executions 1",
        "regress long.schedule --workers 1",
    ] {
        folder.expect(&format!("{line} --hang-after 1s"), 0);
    }
}
