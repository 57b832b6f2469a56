//! What tests of the binary share.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_misrule");
/// The root of the repository.
pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// A folder of its own, removed at the end.
pub(crate) struct Folder(PathBuf);

impl Folder {
    pub(crate) fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("misrule-program-{}-{name}", std::process::id()));
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn at(&self, path: impl AsRef<Path>) -> PathBuf {
        self.0.join(path)
    }

    /// Writes a file, and makes its directories.
    pub(crate) fn write(&self, path: impl AsRef<Path>, content: impl AsRef<[u8]>) {
        let path = self.at(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    pub(crate) fn write_script(&self, path: &str, script: &str) {
        self.write(path, format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(self.at(path), fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Copies the files of one of the repository's directories.
    pub(crate) fn copy_from(&self, directory: &str) {
        for file in entries(Path::new(ROOT).join(directory)) {
            fs::copy(&file, self.at(file.file_name().unwrap())).unwrap();
        }
    }

    /// Makes the program `name` from a file of C.
    pub(crate) fn compile(&self, source: impl AsRef<Path>, name: &str, flag: &str) {
        let mut gcc = Command::new("gcc");
        gcc.arg(source.as_ref()).args([flag, "-o", name]).current_dir(&self.0);
        assert!(gcc.status().unwrap().success());
    }

    #[track_caller]
    pub(crate) fn read(&self, path: impl AsRef<Path>) -> String {
        fs::read_to_string(self.at(path)).unwrap()
    }

    pub(crate) fn command(&self, line: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(line.split_whitespace()).current_dir(&self.0);
        command.env_remove("NO_COLOR").env_remove("CLICOLOR_FORCE");
        command
    }

    pub(crate) fn spawn(&self, line: &str, out: Stdio, err: Stdio) -> Child {
        self.command(line).stdout(out).stderr(err).spawn().unwrap()
    }

    pub(crate) fn run(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    /// Runs a script in which `$0` is the binary.
    pub(crate) fn shell(&self, script: &str) -> Output {
        Command::new("sh").args(["-c", script, PROGRAM]).current_dir(&self.0).output().unwrap()
    }

    pub(crate) fn json(&self, line: &str) -> Value {
        json(&self.run(line))
    }

    /// Runs a command that must exit with this code.
    #[track_caller]
    pub(crate) fn expect(&self, line: &str, code: i32) -> Output {
        self.expect_err(line, code, "")
    }

    /// Runs a command that must exit with this code, and say this on standard error.
    #[track_caller]
    pub(crate) fn expect_err(&self, line: &str, code: i32, says: &str) -> Output {
        let output = self.run(line);
        let is_expected = output.status.code() == Some(code) && text(&output.stderr).contains(says);
        assert!(is_expected, "`{line}` must exit with {code} and say `{says}`: {output:?}");
        output
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The paths in a directory, in order.
pub(crate) fn entries(directory: impl AsRef<Path>) -> Vec<PathBuf> {
    let mut paths: Vec<_> = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Another program of the workspace, by its path from the directory of the binary.
pub(crate) fn built(program: &str) -> PathBuf {
    let path = Path::new(PROGRAM).with_file_name(program);
    assert!(path.exists(), "{} is not built: cargo build --workspace --examples", path.display());
    path
}

/// The program that has the target of a schedule: the binary, or an example beside it.
pub(crate) fn program_of(schedule: &str) -> PathBuf {
    let mut examples = ["misbehaves", "openraft", "tokio-kv"].into_iter();
    let example = examples.find(|example| schedule.contains(&format!("\ntarget {example} ")));
    example.map_or(PROGRAM.into(), |example| built(&format!("examples/{example}")))
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

pub(crate) fn json(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

/// The path of the first failure's schedule in a summary.
#[track_caller]
pub(crate) fn failure_path(summary: &Value) -> &str {
    summary["failures"][0]["path"].as_str().unwrap_or_else(|| panic!("no failure: {summary}"))
}

pub(crate) fn signal(process: &Child, signal: Signal) {
    kill_process(Pid::from_child(process), signal).unwrap();
}

/// The whole answer to an HTTP request.
pub(crate) fn http(host: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(host).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

/// Waits until something holds. Returns false if it does not within a minute.
#[expect(clippy::disallowed_methods, reason = "a test that waits for processes")]
pub(crate) fn until(mut holds: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !holds() {
        if begun.elapsed() > Duration::from_mins(1) {
            return false;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    true
}

/// A Redis server on a port of its own. Mark its tests `#[ignore = "needs redis-server"]`: CI runs them.
pub(crate) struct Server {
    pub(crate) process: Child,
    pub(crate) port: u16,
}

impl Server {
    pub(crate) fn start(folder: &Folder) -> Self {
        Self::start_with(folder, &[])
    }

    /// A server with more arguments.
    pub(crate) fn start_with(folder: &Folder, more: &[&str]) -> Self {
        let port = free_port();
        let mut command = Command::new("redis-server");
        command.args(["--bind", "127.0.0.1", "--port", &port.to_string(), "--save", "", "--dir"]);
        let process = command.arg(folder.path()).args(more).stdout(Stdio::null()).spawn();
        let server = Self { process: process.expect("this test needs redis-server"), port };
        assert!(until(|| TcpStream::connect(("127.0.0.1", port)).is_ok()), "redis-server does not start");
        server
    }

    pub(crate) fn url(&self, campaign: &str) -> String {
        format!("redis://127.0.0.1:{}/{campaign}", self.port)
    }

    /// What `redis-cli` prints for a command.
    pub(crate) fn ask(&self, command: &[&str]) -> String {
        let output = Command::new("redis-cli").args(["-p", &self.port.to_string()]).args(command).output();
        text(&output.expect("this test needs redis-cli").stdout)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub(crate) fn free_port() -> u16 {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}
