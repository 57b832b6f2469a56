//! Campaigns at a Redis server that hangs or is a cluster, and machines that are replaced.

use crate::common::{Folder, Server, free_port, json, signal, text, until};
use rustix::process::Signal;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

fn wait_for(server: &Server, command: &[&str], part: &str) {
    assert!(until(|| server.ask(command).contains(part)), "{command:?} never says `{part}`");
}

#[test]
#[ignore = "needs redis-server"]
fn results_reach_a_server_that_hung_until_the_end() {
    let folder = Folder::new("hung");
    let server = Server::start(&folder);

    let line = "fuzz canary-fails --seed 1 --stop-after 0 --workers 1 --json --join";
    let mut machine =
        folder.spawn(&format!("{line} {}", server.url("night")), Stdio::piped(), Stdio::piped());
    wait_for(&server, &["keys", "*"], "joined");
    signal(&server.process, Signal::STOP);
    // After this warning it leaves the server alone for longer than it runs.
    let mut unsaid = vec!["does not answer", "count-bounded fails"];
    let mut lines = BufReader::new(machine.stderr.take().unwrap()).lines();
    while !unsaid.is_empty() {
        let line = lines.next().unwrap().unwrap();
        unsaid.retain(|words| !line.contains(words));
    }
    signal(&server.process, Signal::CONT);
    wait_for(&server, &["ping"], "PONG");
    signal(&machine, Signal::INT);
    machine.wait_with_output().unwrap();
    assert_eq!(server.ask(&["hlen", "misrule:{night}:left"]).trim(), "1");
    let pulled = folder.json(&format!("pull {} --json", server.url("night")));
    assert_eq!(pulled["failures"][0]["property"], "count-bounded", "{pulled}");
}

#[test]
#[ignore = "needs redis-server"]
fn a_new_machine_does_the_rest_of_the_time_and_pull_misses_a_killed_one_until_it_is_resumed() {
    let folder = Folder::new("replaced");
    let server = Server::start(&folder);
    let line = format!("fuzz canary-passes --seed 1 --workers 1 --json --join {}", server.url("night"));
    assert_eq!(folder.json(&format!("{line} --time 1s"))["verdict"], "pass");
    let late = folder.run(&format!("{line} --time 1s"));
    assert!(text(&late.stderr).contains("--time counts the whole campaign"), "{late:?}");
    let pull = || folder.run(&format!("pull {} --json", server.url("night")));
    assert_eq!(pull().status.code(), Some(0));
    // A machine that ends before its first task owes no results.
    let full = std::fs::File::create("/dev/full").unwrap();
    let unstarted = folder.command(&line.replace("--json", "--time 2s")).stdout(full).output().unwrap();
    assert_eq!(unstarted.status.code(), Some(74), "{unstarted:?}");
    assert_eq!(pull().status.code(), Some(0));
    let mut killed = folder.spawn(&format!("{line} --out killed"), Stdio::piped(), Stdio::piped());
    wait_for(&server, &["hlen", "misrule:{night}:joined"], "3");
    killed.kill().unwrap();
    killed.wait().unwrap();
    let pulled = pull();
    assert_eq!((pulled.status.code(), &json(&pulled)["verdict"]), (Some(2), &"unknown".into()), "{pulled:?}");
    folder.expect(&format!("fuzz --resume killed --workers 1 --time 2s --join {}", server.url("night")), 0);
    let pulled = pull();
    assert_eq!(pulled.status.code(), Some(0), "{pulled:?}");
}

#[test]
#[ignore = "needs redis-server"]
fn pull_does_not_pass_a_campaign_that_checked_nothing() {
    let folder = Folder::new("unchecked");
    let server = Server::start(&folder);
    // No request is answered in three steps.
    let line = "fuzz kv --seed 1 --strategy random --executions 50 --steps-max 3 --liveness never \
        --workers 1 --join";
    for line in [line, "pull"] {
        folder.expect_err(&format!("{line} {}", server.url("night")), 2, "ever succeeded");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn status_works_on_a_cluster() {
    let folder = Folder::new("cluster");
    let port = free_port().to_string();
    let server = Server::start_with(&folder, &["--cluster-enabled", "yes", "--cluster-port", &port]);
    server.ask(&["cluster", "addslotsrange", "0", "16383"]);
    wait_for(&server, &["cluster", "info"], "cluster_state:ok");
    let url = server.url("night");
    folder.expect(&format!("fuzz canary-passes --executions 300 --workers 1 --join {url}"), 0);
    let status = folder.run(&format!("status {url}"));
    assert!(text(&status.stdout).contains("supervisors=1"), "{status:?}");
}
