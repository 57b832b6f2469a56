//! Campaigns at a Redis server that hangs or is a cluster, and machines that are replaced.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

struct Server {
    child: Child,
    port: String,
}

impl Server {
    fn start(folder: &Folder, more: &[&str]) -> Self {
        let free = || std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let [port, bus] = [free(), free()].map(|listener| listener.local_addr().unwrap().port().to_string());
        let mut command = Command::new("redis-server");
        command
            .args(["--bind", "127.0.0.1", "--port", &port, "--cluster-port", &bus, "--save", ""])
            .args(more);
        let child = command.current_dir(folder.path()).stdout(Stdio::null()).spawn();
        let server = Self { child: child.expect("this test needs redis-server"), port };
        server.wait_for("ping", "PONG");
        server
    }

    fn ask(&self, line: &str) -> String {
        text(
            &Command::new("redis-cli")
                .args(["-p", &self.port])
                .args(line.split(' '))
                .output()
                .unwrap()
                .stdout,
        )
    }

    fn wait_for(&self, line: &str, part: &str) {
        let mut tries = 0..3_000;
        while !self.ask(line).contains(part) {
            assert!(tries.next().is_some(), "`{line}` never says `{part}`");
            pause(Duration::from_millis(10));
        }
    }

    fn signal(&self, name: &str) {
        let script = format!("kill -{name} {}", self.child.id());
        assert!(Command::new("sh").args(["-c", &script]).status().unwrap().success());
    }

    fn url(&self) -> String {
        format!("redis://127.0.0.1:{}/night", self.port)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[expect(clippy::disallowed_methods, reason = "waits for other processes")]
fn pause(time: Duration) {
    std::thread::sleep(time);
}

fn spawn(folder: &Folder, line: &str) -> Child {
    folder.command(line).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

#[test]
#[ignore = "needs redis-server"]
fn results_reach_a_server_that_hung_until_the_end() {
    let folder = Folder::new("hung");
    let server = Server::start(&folder, &[]);

    let line = "fuzz canary-fails --seed 1 --stop-after 0 --workers 1 --time 3s --json --join";
    let machine = spawn(&folder, &format!("{line} {}", server.url()));
    server.wait_for("keys *", "joined");
    server.signal("STOP");
    pause(Duration::from_secs(7));
    server.signal("CONT");
    let output = machine.wait_with_output().unwrap();
    assert!(text(&output.stderr).contains("does not answer"), "{output:?}");
    let pulled = json(&folder.run(&format!("pull {} --json", server.url())));
    assert_eq!(pulled["failures"][0]["property"], "count-bounded", "{pulled}");
}

#[test]
#[ignore = "needs redis-server"]
fn a_new_machine_does_the_rest_of_the_time_and_pull_misses_a_killed_one() {
    let folder = Folder::new("replaced");
    let server = Server::start(&folder, &[]);
    let line = format!("fuzz canary-passes --seed 1 --workers 1 --json --join {}", server.url());
    assert_eq!(json(&folder.run(&format!("{line} --time 1s")))["verdict"], "pass");
    let late = folder.run(&format!("{line} --time 1s"));
    assert!(text(&late.stderr).contains("--time counts the whole campaign"), "{late:?}");
    let pull = || folder.run(&format!("pull {} --json", server.url()));
    assert_eq!(pull().status.code(), Some(0));
    let mut killed = spawn(&folder, &line);
    server.wait_for("hlen misrule:{night}:joined", "3");
    killed.kill().unwrap();
    killed.wait().unwrap();
    let pulled = pull();
    assert_eq!((pulled.status.code(), &json(&pulled)["verdict"]), (Some(2), &"unknown".into()), "{pulled:?}");
}

#[test]
#[ignore = "needs redis-server"]
fn status_works_on_a_cluster() {
    let folder = Folder::new("cluster");
    let server = Server::start(&folder, &["--cluster-enabled", "yes"]);
    server.ask("cluster addslotsrange 0 16383");
    server.wait_for("cluster info", "cluster_state:ok");
    let fuzzed =
        folder.run(&format!("fuzz canary-passes --executions 300 --workers 1 --join {}", server.url()));
    assert_eq!(fuzzed.status.code(), Some(0), "{fuzzed:?}");
    let status = folder.run(&format!("status {}", server.url()));
    assert!(text(&status.stdout).contains("supervisors=1"), "{status:?}");
}
