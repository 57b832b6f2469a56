//! The whole command line over the toy target, without a process: what needs one is tested in `adapters`.

mod behavior;
mod bugs;
mod clients;
mod config;
mod corpus;
mod crash_states;
mod errors;
#[cfg(feature = "lab")]
mod experiment;
mod export;
mod filing;
mod follow;
mod fuzz;
mod generate;
mod goals;
mod grouping;
mod help;
mod history;
mod impossible_faults;
mod jepsen;
mod json;
#[cfg(feature = "lab")]
mod lens;
mod library;
mod losses;
mod migrate;
mod model;
mod names;
mod new;
mod nights;
mod obligations;
mod obligations_of_logs;
mod reads;
mod recovery;
mod regress;
mod repair;
mod replay;
#[cfg(feature = "lab")]
mod report;
mod resolve;
mod scenarios;
mod shown;
mod sizes;
mod slow_replay;
#[cfg(feature = "tla")]
mod tla_check;
#[cfg(feature = "tla")]
mod tla_export;
mod watching;
mod workloads;

use crate::session::{Screen, Session};
use crate::toy::toy;
use crate::toy_builds::{Build, lock};
use misrule_report::Style;
use misrule_world::{Target, target};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};

/// A toy that commands treat as a server.
fn like_a_server(target: Target) -> Target {
    let mut capabilities = *target.capabilities();
    capabilities.has_waits = true;
    capabilities.is_of_servers = true;
    target.with_capabilities(capabilities)
}

/// A directory of its own, removed at the end.
struct Sandbox(PathBuf);

impl Drop for Sandbox {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// What a command did.
#[derive(Debug)]
struct Ran {
    code: u8,
    out: String,
    err: String,
}

impl Ran {
    #[track_caller]
    fn expect(&self, code: u8) {
        assert_eq!(self.code, code, "{self:?}");
    }

    /// Asserts the exit code, and a part of standard output.
    #[track_caller]
    fn expect_out(&self, code: u8, says: &str) {
        assert!(self.code == code && self.out.contains(says), "expected {code} and `{says}`: {self:?}");
    }

    /// Asserts the exit code, and a part of standard error.
    #[track_caller]
    fn expect_err(&self, code: u8, says: &str) {
        assert!(self.code == code && self.err.contains(says), "expected {code} and `{says}`: {self:?}");
    }

    /// Standard output as the one JSON object that it must be.
    fn json(&self) -> Value {
        let value: Value =
            serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"));
        assert!(value.is_object(), "{value}");
        value
    }

    /// A value of the last line.
    fn last(&self, key: &str) -> &str {
        let line = self.out.lines().last().unwrap_or_default();
        let value = line.split(' ').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
        value.unwrap_or_else(|| panic!("no {key} in {line:?}: {self:?}"))
    }
}

impl Sandbox {
    fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let path = std::env::temp_dir().join(format!("misrule-test-{}-{number}", std::process::id()));
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    /// A sandbox with one file.
    fn with(path: &str, text: &str) -> Self {
        let sandbox = Self::new();
        sandbox.write(path, text);
        sandbox
    }

    fn run(&self, line: &str) -> Ran {
        self.run_with(&[toy()], line)
    }

    fn on(&self, build: Build, line: &str) -> Ran {
        self.run_with(&[lock(build)], line)
    }

    fn files(&self, directory: &str) -> BTreeMap<String, String> {
        let entries = std::fs::read_dir(self.0.join(directory)).unwrap();
        let names = entries.map(|file| file.unwrap().file_name().into_string().unwrap());
        names.map(|name| (name.clone(), self.read(&format!("{directory}/{name}")))).collect()
    }

    fn run_with(&self, targets: &[Target], line: &str) -> Ran {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let mut session = Session {
            targets,
            out: Screen(&mut out),
            err: Screen(&mut err),
            folder: self.0.clone(),
            style: Style::Plain,
            rewrite: false,
            program: None,
            name: "misrule".to_owned(),
        };
        let arguments: Vec<OsString> =
            std::iter::once("misrule").chain(line.split_whitespace()).map(OsString::from).collect();
        let code = crate::run(&mut session, &arguments);
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Ran { code, out: text(out), err: text(err) }
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.0.join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    fn read(&self, path: &str) -> String {
        std::fs::read_to_string(self.0.join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    /// Finds a violation of the toy and returns the path of its minimized schedule.
    /// Tests depend on its steps, so it comes from `random`, which changes less often than the default.
    fn found(&self) -> String {
        let ran = self.run("fuzz toy --strategy random --seed 2 --out found --json");
        ran.expect(1);
        ran.json()["failures"][0]["path"].as_str().unwrap().to_owned()
    }
}

/// The toy under another name.
fn other(name: &'static str) -> Target {
    target(name, |_| -> Result<(crate::toy::PingPong, crate::toy::Bound), _> {
        Err(misrule_world::SetupError("cannot be opened".to_owned()))
    })
}
