//! What `misrule check` says of a target that is random by itself: the example `random` has a source of each
//! kind.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use serde_json::Value;
use std::process::Command;

const EXAMPLE: &str = include_str!("../../examples/random.rs");

/// Checks the example with one source.
fn check(source: &str) -> Value {
    let test = std::env::current_exe().unwrap();
    let program = test.ancestors().map(|folder| folder.join("examples/random")).find(|path| path.is_file());
    let program = program.expect("not built: cargo build -p misrule-interpose --example random");
    let setting = format!("source={source}");
    let words = ["doctor", "--executions", "3", "--steps", "40", "--json", "--set", &setting];
    let output = Command::new(program).args(words).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

/// Where the example has this text.
fn place(text: &str) -> String {
    let line = EXAMPLE.lines().position(|line| line.contains(text)).unwrap() + 1;
    format!("interpose/examples/random.rs:{line}")
}

/// What is said of a call.
fn find<'a>(asked: &'a Value, call: &str, text: &str) -> &'a Value {
    let place = place(text);
    let found =
        asked.as_array().unwrap().iter().find(|asked| asked["call"] == call && asked["place"] == *place);
    found.unwrap_or_else(|| panic!("no {call} in {place}: {asked:#}"))
}

#[test]
#[ignore = "slow"]
fn most_sources_are_fixed() {
    for (source, call, text) in [
        ("hash-map", "HashMap", "collect::<HashMap"),
        ("rand-0.8", "rand::random", "rand::random"),
        ("rand-0.9", "rand::random", "rand_0_9::random"),
        ("uuid", "uuid::new_v4", "Uuid::new_v4"),
        ("instant", "Instant::now", "hash(Instant::now"),
        ("system-time", "SystemTime::now", "SystemTime::now"),
        ("sleep", "thread::sleep", "thread::sleep("),
        ("process-id", "process::id", "process::id"),
    ] {
        let checked = check(source);
        assert_eq!(checked["verdict"], "pass", "{source}: {checked:#}");
        assert_eq!(find(&checked["sources"], call, text)["fixed"], true, "{source}");
    }
}

/// They were seeded before they could ask for anything.
#[test]
fn seeded_generators_are_fixed() {
    for source in ["fastrand", "ahash"] {
        let checked = check(source);
        assert_eq!(checked["verdict"], "pass", "{source}: {checked:#}");
    }
}

/// These are the same in each execution, since they fail.
#[test]
#[ignore = "slow"]
fn threads_processes_and_the_network_are_refused() {
    for (source, call, text) in [
        ("thread", "thread::spawn", "thread::spawn("),
        ("process", "Command::spawn", "process::Command::new"),
        ("socket", "a socket", "net::UdpSocket::bind"),
        ("name", "a name lookup", "net::ToSocketAddrs::to_socket_addrs"),
    ] {
        let checked = check(source);
        assert_eq!(checked["verdict"], "pass", "{source}: {checked:#}");
        let told = find(&checked["sources"], call, text)["advice"].as_str().unwrap();
        assert!(told.starts_with("refused"), "{told}");
    }
}

#[test]
fn what_differs_is_named_with_its_call() {
    let checked = check("file");
    assert_eq!(checked["verdict"], "diverged", "{checked:#}");
    find(&checked["difference"]["causes"], "File::open", "fs::read(");
}

/// The machine or the moment decides whether these differ here.
#[test]
#[ignore = "slow"]
fn what_may_differ_elsewhere_is_named() {
    for (source, call, text) in [
        ("file-time", "fs::metadata", "fs::metadata("),
        ("environment", "env::var", "env::var("),
        ("processors", "thread::available_parallelism", "thread::available_parallelism("),
    ] {
        let checked = check(source);
        assert_eq!(find(&checked["sources"], call, text)["fixed"], false, "{source}");
    }
}

#[test]
fn what_differs_without_a_call_is_described() {
    for (source, hint) in [
        ("static-counter", "grows from one execution to the next"),
        ("local-counter", "grows from one execution to the next"),
        ("address", "an address in memory"),
    ] {
        let checked = check(source);
        assert_eq!(checked["verdict"], "diverged", "{source}: {checked:#}");
        let told = checked["difference"]["hint"].as_str().unwrap();
        assert!(told.contains(hint), "{source}: {told}");
    }
}
