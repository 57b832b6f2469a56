//! Campaigns as processes: their result survives kills, and targets that end their process do not end them.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, Server, signal, text, until};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::collections::BTreeSet;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// Starts a program whose standard output is kept.
fn start(command: &mut Command) -> Child {
    command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
}

/// The results of tasks in a run directory.
fn results(run: &Path) -> BTreeSet<PathBuf> {
    let below =
        |path: &Path| std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    let groups = below(&run.join("state"));
    let groups = groups.filter(|group| group.file_name().unwrap().to_string_lossy().starts_with("results"));
    groups.flat_map(|group| below(&group)).collect()
}

/// Waits until a campaign has saved a result that was not there `before`.
fn advances(run: &Path, before: &BTreeSet<PathBuf>) {
    assert!(until(|| !results(run).is_subset(before)), "the campaign is over, or stuck");
}

/// Kills one of the workers, if there is one.
fn kill_worker(supervisor: &Child) -> bool {
    let threads = std::fs::read_dir(format!("/proc/{}/task", supervisor.id())).unwrap().flatten();
    let children: String =
        threads.filter_map(|thread| std::fs::read_to_string(thread.path().join("children")).ok()).collect();
    let worker = children.split_whitespace().next().and_then(|id| Pid::from_raw(id.parse().unwrap()));
    worker.is_some_and(|worker| kill_process(worker, Signal::KILL).is_ok())
}

#[test]
#[ignore = "slow"]
fn nightly_a_target_that_ends_its_process_is_a_failure_and_the_campaign_goes_on() {
    let folder = Folder::new("misdeeds");
    for (misdeed, property, hang_after) in [
        ("aborts", "process-survives", "20s"),
        ("overflows-stack", "stack-bounded", "20s"),
        ("exhausts-memory", "memory-bounded", "20s"),
        ("hangs", "execution-ends", "500ms"),
        ("starts-thread", "no-panic", "20s"),
    ] {
        let line = format!(
            "fuzz canary-passes --set misbehaves={misdeed} --seed 1 --executions 24 --stop-after 0 \
             --no-minimize --workers 2 \
             --memory 300 --hang-after {hang_after} --json"
        );
        let told = folder.json(&line);
        let failures = told["failures"].as_array().unwrap();
        assert_eq!(failures.len(), 1, "{misdeed}: {failures:?}");
        assert_eq!(failures[0]["property"], property, "{misdeed}: {failures:?}");
        assert_eq!(told["executions"], 24, "{misdeed}");
        let schedule = folder.at(failures[0]["path"].as_str().unwrap());
        assert!(schedule.exists(), "{}", schedule.display());
        if misdeed == "aborts" {
            let file = schedule.display();
            let told = folder.json(&format!("minimize {file} --out small.schedule --json"));
            let [before, after] = ["steps_before", "steps_minimized"].map(|key| told[key].as_u64().unwrap());
            assert!(after > 0 && after * 3 < before * 2 && told["minimal"] == true, "{told}");
            assert_eq!(folder.json("replay small.schedule --json")["verdict"], "fail");
        }
    }
}

const CAMPAIGN: &str = "fuzz small-raft --set bug=vote-not-durable --seed 7 --executions 20000 \
    --stop-after 0 --no-minimize --json";

#[test]
#[ignore = "needs /proc"]
fn kills_do_not_change_the_result() {
    let folder = Folder::new("kills");
    let alone = folder.json(&format!("{CAMPAIGN} --workers 0"));
    assert!(!alone["failures"].as_array().unwrap().is_empty());
    let run = folder.at("killed");
    let mut line = format!("{CAMPAIGN} --workers 2 --out killed");
    // Each kill is followed by new results, so none hits a finished campaign.
    for round in 0..4 {
        let before = results(&run);
        let mut supervisor = start(&mut folder.command(&line));
        advances(&run, &before);
        if round % 2 == 1 {
            assert!(until(|| kill_worker(&supervisor)), "no worker");
            advances(&run, &results(&run));
        }
        supervisor.kill().unwrap();
        assert_eq!(supervisor.wait().unwrap().signal(), Some(Signal::KILL.as_raw()), "round {round}");
        "fuzz --resume killed --workers 2 --json".clone_into(&mut line);
    }
    let before = results(&run);
    let mut last = start(&mut folder.command(&line));
    advances(&run, &before);
    let killed: Value = serde_json::from_reader(last.stdout.take().unwrap()).unwrap();
    last.wait().unwrap();
    for part in ["corpus_digest", "executions", "steps"] {
        assert_eq!(killed[part], alone[part], "{part}");
    }
    let names = |told: &Value| -> Vec<(Value, Value)> {
        let failures = told["failures"].as_array().unwrap().iter();
        failures.map(|one| (one["fingerprint"].clone(), one["count"].clone())).collect()
    };
    assert_eq!(names(&killed), names(&alone));
}

#[test]
#[ignore = "needs redis-server"]
fn two_machines_get_the_result_of_one_though_the_server_forgets_everything() {
    let folder = Folder::new("machines");
    let server = Server::start(&folder);
    let alone = folder.json(&format!("{CAMPAIGN} --workers 0"));
    let url = server.url("both");
    let names = ["one", "two"];
    let machines = names
        .map(|name| start(&mut folder.command(&format!("{CAMPAIGN} --workers 1 --join {url} --out {name}"))));
    let runs = names.map(|name| folder.at(name));
    for run in &runs {
        advances(run, &BTreeSet::new());
    }
    assert!(until(|| server.ask(&["keys", "*results*"]).contains("results")), "nothing to forget");
    assert_eq!(server.ask(&["flushall"]).trim(), "OK");
    for run in &runs {
        advances(run, &results(run));
    }
    for machine in machines {
        let output = machine.wait_with_output().unwrap();
        let told: Value = serde_json::from_slice(&output.stdout).unwrap();
        for part in ["corpus_digest", "executions", "steps"] {
            assert_eq!(told[part], alone[part], "{part}");
        }
        assert_eq!(told["failures"].as_array().unwrap().len(), alone["failures"].as_array().unwrap().len());
    }
    let pulled = folder.json(&format!("pull {url} --json"));
    assert_eq!(pulled["failures"].as_array().unwrap().len(), alone["failures"].as_array().unwrap().len());
    let late = folder.run(&format!("{CAMPAIGN} --workers 1 --join {url} --out late"));
    assert!(text(&late.stderr).contains("had ended before this run began"), "{late:?}");
    assert!(!late.status.success(), "a run that has searched nothing must not pass");
    folder.expect_err(&format!("{CAMPAIGN} --contract fifo --join {url}"), 64, "contract");
}

#[test]
#[ignore = "needs redis-server"]
fn pull_counts_what_the_campaign_has_counted() {
    let folder = Folder::new("pull-counts");
    let server = Server::start(&folder);
    for (name, flags) in [("budget", "--steps 300000"), ("failure", "--set bug=stale-vote-counted")] {
        let url = server.url(name);
        let ran =
            folder.json(&format!("fuzz two-phase-commit --seed 3 --workers 2 --join {url} {flags} --json"));
        let pulled = folder.json(&format!("pull {url} --json"));
        for part in ["corpus_digest", "executions", "steps", "verdict"] {
            assert_eq!(pulled[part], ran[part], "{name}: {part}");
        }
    }
}

/// Runs the script of a cluster job until it has results, and ends it as the cluster does.
fn saves_its_results_on_sigterm(shell: &str, script: &str) {
    let folder = Folder::new(shell);
    let server = Server::start(&folder);
    let url = server.url("nightly");
    let ours = Path::new(PROGRAM).parent().unwrap();
    let path = format!("{}:{}", ours.display(), std::env::var("PATH").unwrap());
    let mut command = Command::new(shell);
    // A script that drops the signal must not leave a campaign of hours behind.
    assert!(script.contains("--time 8h"), "{script}");
    command.args(["-c", &script.replace("--time 8h", "--time 1m --no-minimize --steps-max 100")]);
    let job = start(command.env("PATH", path).env("MISRULE_REDIS", &url).current_dir(folder.path()));
    assert!(until(|| server.ask(&["keys", "*results*"]).contains("results")), "the job does not work");
    // A result counts only once those of all earlier tasks are there.
    assert!(until(|| folder.json(&format!("pull {url} --json"))["executions"].as_u64() > Some(0)));
    signal(&job, Signal::TERM);
    let output = job.wait_with_output().unwrap();
    let summary = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.code() == Some(130) && summary.contains("interrupted"), "{output:?}");
    // It is `unknown` if a machine has vanished with results.
    let pulled = folder.json(&format!("pull {url} --json"));
    assert!(matches!(pulled["verdict"].as_str(), Some("pass" | "fail")), "{pulled}");
}

/// The shell script in the manifest.
fn kubernetes_script() -> String {
    let (_, script) = include_str!("../../../docs/assets/campaign-job.yaml").split_once("- |\n").unwrap();
    script.split_once("env:").unwrap().0.to_owned()
}

#[test]
#[ignore = "needs redis-server"]
fn the_kubernetes_job_saves_its_results_on_sigterm() {
    saves_its_results_on_sigterm("sh", &kubernetes_script());
}

#[test]
#[ignore = "needs redis-server"]
fn the_slurm_job_saves_its_results_on_sigterm() {
    saves_its_results_on_sigterm("bash", include_str!("../../../docs/assets/campaign.sbatch"));
}

#[test]
#[ignore = "slow"]
fn kubernetes_retries_a_pod_only_if_its_campaign_did_not_finish() {
    for (code, is_done) in [(0, true), (1, true), (70, false), (130, false)] {
        let script = format!("misrule() {{ return {code}; }}\n{}", kubernetes_script());
        assert_eq!(Command::new("sh").args(["-c", &script]).status().unwrap().success(), is_done, "{code}");
    }
}

#[test]
#[ignore = "slow"]
fn a_folder_is_for_one_campaign() {
    let folder = Folder::new("refused");
    folder.json("fuzz canary-passes --seed 1 --executions 500 --workers 1 --out run --json");
    let refused = |line: &str, part: &str| {
        let output = folder.run(line);
        assert!(!output.status.success() && text(&output.stderr).contains(part), "{line}: {output:?}");
    };
    refused("fuzz --resume run --seed 2", "seed");
    refused("fuzz small-raft --resume run", "small-raft");
    refused("fuzz --resume nowhere", "nowhere");
    let state = folder.at("run/campaign.toml");
    std::fs::write(&state, "[campaign]\ntarget = \"canary-passes\"\nsede = 1\n").unwrap();
    refused("fuzz --resume run", "campaign.toml:3:1");
    assert!(Path::new(&state).exists());
}
