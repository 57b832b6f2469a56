use super::*;
use crate::checkpoints::exchange::suite::{behaves, scratch};
use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// A server of one test, which keeps nothing when it ends.
struct Server {
    process: Child,
    port: u16,
    arguments: Vec<String>,
    folder: TempDir,
}

impl Server {
    /// Starts one on a free port.
    fn start(arguments: &[&str]) -> Self {
        let arguments: Vec<String> = arguments.iter().map(|&argument| argument.to_owned()).collect();
        let folder = scratch();
        for _ in 0..10 {
            let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
            // Another process may have taken the port since.
            if let Some(process) = run(port, &arguments, &folder).expect("this test needs redis-server") {
                return Self { process, port, arguments, folder };
            }
        }
        panic!("redis-server ends at once, on ten ports: {arguments:?}");
    }

    fn address(&self, campaign: &str) -> String {
        format!("redis://127.0.0.1:{}/{campaign}", self.port)
    }

    fn connect(&self) -> Redis {
        Redis::connect(&self.address("nightly")).unwrap()
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.process), signal).unwrap();
    }

    fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    /// Starts it again, without what it had.
    fn restart(&mut self) {
        self.process = run(self.port, &self.arguments, &self.folder).unwrap().expect("the port is free");
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A server that accepts connections, or `None` if it has ended at once.
fn run(port: u16, arguments: &[String], folder: &TempDir) -> std::io::Result<Option<Child>> {
    let mut process = Command::new("redis-server")
        .args(["--bind", "127.0.0.1", "--save", "", "--port", &port.to_string(), "--dir"])
        .arg(folder.path())
        .args(arguments)
        .stdout(Stdio::piped())
        .spawn()?;
    let mut lines = BufReader::new(process.stdout.as_mut().unwrap()).lines();
    if lines.any(|line| line.unwrap().contains("Ready to accept connections")) {
        return Ok(Some(process));
    }
    process.wait()?;
    Ok(None)
}

fn error<T>(result: Result<T, ExchangeError>) -> String {
    result.err().expect("an error").text
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_behaves() {
    let server = Server::start(&[]);
    behaves(&mut server.connect());
}

#[test]
#[ignore = "needs redis-server"]
fn supervisors_share_a_campaign_and_respect_claims() {
    let server = Server::start(&[]);
    let (mut one, mut two) = (server.connect(), server.connect());
    let mut other = Redis::connect(&server.address("nightly-2")).unwrap();
    assert_eq!(one.put("results-1", "0", b"value"), Ok(Put::First));
    assert_eq!(two.put("results-1", "0", b"value"), Ok(Put::Same));
    assert_eq!(other.get("results-1", "0"), Ok(None));

    assert_eq!(two.claims(), Ok(BTreeMap::new()));
    assert_eq!(one.claim("1-0", "half done"), Ok(true));
    assert_eq!(two.claim("1-0", "mine"), Ok(false));
    assert_eq!(two.claim("1-1", ""), Ok(true));
    assert_eq!(one.claim("1-0", "nearly done"), Ok(true));
    assert_eq!(other.claim("1-0", "another campaign"), Ok(true));
    let wanted = [("1-0", "nearly done"), ("1-1", "")].map(|(name, note)| (name.to_owned(), note.to_owned()));
    assert_eq!(two.claims(), Ok(wanted.into()));
    // The claim of a supervisor that is gone ends.
    one.ask::<()>(cmd("PEXPIRE").arg("misrule:{nightly}:claim:1-0").arg(0)).unwrap();
    assert_eq!(two.claim("1-0", "mine"), Ok(true));
}

#[test]
#[ignore = "needs redis-server"]
fn whatever_is_stored_expires() {
    let server = Server::start(&[]);
    let mut redis = server.connect();
    redis.put("results-1", "0", b"value").unwrap();
    redis.claim("1-0", "").unwrap();
    let left = |redis: &mut Redis, key: &str| redis.ask::<u64>(cmd("PTTL").arg(key)).unwrap();
    assert!((1..=CLAIM_MILLISECONDS).contains(&left(&mut redis, "misrule:{nightly}:claim:1-0")));
    redis.ask::<()>(cmd("PEXPIRE").arg("misrule:{nightly}:results-1").arg(CLAIM_MILLISECONDS)).unwrap();
    redis.put("results-1", "0", b"value").unwrap();
    let renewed = left(&mut redis, "misrule:{nightly}:results-1");
    assert!((CLAIM_MILLISECONDS + 1..=GROUP_MILLISECONDS).contains(&renewed), "{renewed}");
    assert_eq!(redis.ask::<u64>(&cmd("DBSIZE")), Ok(2));
}

#[test]
#[ignore = "needs redis-server"]
fn a_killed_server_is_used_again_when_it_is_back_and_empty() {
    let mut server = Server::start(&[]);
    let mut redis = server.connect();
    redis.put("results-1", "0", b"value").unwrap();
    // Killed in the middle of a call: the stopped server cannot have answered it.
    server.signal(Signal::STOP);
    std::thread::scope(|scope| {
        let call = scope.spawn(|| redis.put("results-1", "1", &vec![7; 20_000_000]));
        server.kill();
        assert!(error(call.join().unwrap()).starts_with("no connection to Redis at 127.0.0.1:"));
    });
    redis.retry();
    let refused = error(redis.names("results-1"));
    assert!(refused.contains("refused"), "{refused}");

    server.restart();
    // Until the next connection is due, calls fail at once and say why.
    let (until, _) = redis.lost.as_mut().unwrap();
    *until += Duration::from_hours(1);
    assert_eq!(error(redis.names("results-1")), refused);
    redis.retry();
    assert_eq!(redis.names("results-1"), Ok(BTreeSet::new()));
    assert_eq!(redis.put("results-1", "0", b"value"), Ok(Put::First));
}

#[test]
#[ignore = "needs redis-server"]
fn a_frozen_server_fails_calls_and_is_used_again() {
    let server = Server::start(&[]);
    let mut supervisors = [server.connect(), server.connect()];
    for redis in &mut supervisors {
        // Short, since the test waits for it; everything that must succeed has the usual time.
        redis.wait_at_most(Duration::from_millis(50));
    }
    server.signal(Signal::STOP);
    // One waits for the answer, the other until the value is sent, and then both for a new connection.
    for (redis, size) in supervisors.iter_mut().zip([1, 20_000_000]) {
        for _ in 0..2 {
            let error = error(redis.put("results-1", "0", &vec![7; size]));
            assert!(error.ends_with("does not answer within 50ms"), "{error}");
            redis.retry();
        }
    }
    server.signal(Signal::CONT);
    for (redis, name) in supervisors.iter_mut().zip(["1", "2"]) {
        redis.timeout = TIMEOUT;
        assert_eq!(redis.put("results-1", name, b"value"), Ok(Put::First));
        assert_eq!(redis.get("results-1", name), Ok(Some(b"value".to_vec())));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_refused_command_keeps_the_connection() {
    let server = Server::start(&[]);
    let mut redis = server.connect();
    redis.ask::<()>(cmd("SET").arg("misrule:{nightly}:results-1").arg("foreign")).unwrap();
    let error = error(redis.put("results-1", "0", b"value"));
    assert!(error.contains("refuses a command") && error.contains("wrong kind of value"), "{error}");
    assert_eq!(redis.put("results-2", "0", b"value"), Ok(Put::First));
}

#[test]
#[ignore = "needs redis-server"]
fn passwords_are_used_and_never_shown() {
    let server = Server::start(&["--requirepass", "top/secret"]);
    let with = |password: &str| format!("redis://{password}127.0.0.1:{}/nightly", server.port);
    behaves(&mut Redis::connect(&with(":top%2Fsecret@")).unwrap());
    for password in ["", ":secret@", "secret@", "someone:secret@"] {
        let error = error(Redis::connect(&with(password)));
        assert!(error.contains("refuses the password, or wants one"), "{error}");
        assert!(!error.contains("secret"), "{error}");
    }
    // Such a server repeats the command that it does not know, with the password.
    let server = Server::start(&["--rename-command", "AUTH", "x", "--rename-command", "HELLO", "y"]);
    for query in ["", "?protocol=resp3"] {
        let address = format!("redis://:secret@127.0.0.1:{}/nightly{query}", server.port);
        let error = error(Redis::connect(&address));
        assert!(error.contains("refuses the password") && !error.contains("secret"), "{error}");
    }
}

#[test]
fn wrong_addresses_are_refused_with_a_right_one_and_without_the_password() {
    let wrong = [
        "",
        "secret",
        "http://host/secret",
        "redis:secret",
        "redis:///secret",
        "redis://:secret@host",
        "redis://:secret@host/",
        "redis://:secret@host/a/b",
        "redis://:secret@host/a*",
        "redis://:secret@host:port/a",
        "redis://:secret@0.0.0.0/a",
        "redis://:%ffsecret@host/a",
        // The password is `1/secret`, which must be written `1%2Fsecret`.
        "redis://user:1/secret@host/a",
        "unix:///secret",
    ];
    for address in wrong {
        let error = error(Redis::connect(address));
        assert!(error.contains("redis://HOST/CAMPAIGN"), "{address}: {error}");
        assert!(!error.contains("secret"), "{address}: {error}");
    }
    #[cfg(not(feature = "tls"))]
    assert!(error(Redis::connect("rediss://host/a")).contains("--features misrule/tls"));
}
