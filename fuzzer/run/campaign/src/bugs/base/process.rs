//! Starts the commands of the base build, and reads their answers.

use super::sources::Sources;
use misrule_host::clock::{Stopwatch, pause};
use misrule_host::{interrupt, project};
use misrule_search::Effort;
use misrule_world::programs::SOURCES_FILE;
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// The time limit of the base's search for a repair.
const REPAIR_TIME: &str = "10s";
/// A command that takes longer is killed. The neighbors of a server each start its cluster.
pub(crate) const WAIT_MAX: Duration = Duration::from_mins(10);
const POLL_EVERY: Duration = Duration::from_millis(2);
/// The file in a command's scratch directory that gets the sources of its nodes.
const SOURCES: &str = "sources";

/// How to run the base.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Runner {
    program: OsString,
    directory: OsString,
    hang_after: Duration,
}

/// What `regress --json` says of one schedule.
#[derive(Deserialize)]
pub(super) struct Answer {
    pub(super) outcome: String,
    pub(super) text: String,
    /// The text of the schedule afterwards.
    #[serde(skip)]
    pub(super) schedule: String,
    #[serde(skip)]
    pub(super) sources: Sources,
}

#[derive(Deserialize)]
struct Regress {
    results: [Answer; 1],
}

/// Why a command gave no answer.
fn problem(ended: &Output) -> String {
    match String::from_utf8_lossy(&ended.stderr).lines().rfind(|line| !line.trim().is_empty()) {
        Some(line) => format!("{:.300}", line.strip_prefix("error: ").unwrap_or(line)),
        None => format!("it does not answer as a program of misrule does ({})", ended.status),
    }
}

impl Runner {
    pub(super) fn new(program: PathBuf, directory: PathBuf, hang_after: Duration) -> Self {
        Self { program: program.into(), directory: directory.into(), hang_after }
    }

    pub(super) fn directory(&self) -> &Path {
        self.directory.as_ref()
    }

    /// Says why the base cannot run this target, if it cannot.
    pub(super) fn check(&self, target: &str) -> Result<(), String> {
        let run = || self.run(TempDir::new()?.path(), &["list", target, "--json"], &mut || true);
        let ended = run().map_err(|error| error.to_string())?;
        let is_json = serde_json::from_slice::<serde_json::Value>(&ended.stdout).is_ok();
        if ended.status.success() && is_json { Ok(()) } else { Err(problem(&ended)) }
    }

    /// Lets the base replay a schedule, and fit it to its own code.
    pub(super) fn regress(
        &self,
        schedule: &str,
        effort: Effort,
        is_of_servers: bool,
        goes_on: &mut dyn FnMut() -> bool,
    ) -> Result<Answer, String> {
        let scratch = TempDir::new().map_err(|error| error.to_string())?;
        let file = scratch.path().join("failure.schedule");
        fs::write(&file, schedule).map_err(|error| error.to_string())?;
        let path = file.to_string_lossy();
        let hang_after = format!("{}ms", self.hang_after.as_millis());
        let mut arguments = vec!["regress", &path, "--json", "--workers", "1", "--hang-after", &hang_after];
        arguments.extend(match (is_of_servers, effort) {
            (true, Effort::Replay) => &["--neighbors", "0"][..],
            (true, Effort::Repair) | (false, Effort::Replay) => &[],
            (false, Effort::Repair) => &["--repair", "--update", "--time", REPAIR_TIME],
        });
        let ended = self.run(scratch.path(), &arguments, goes_on).map_err(|error| error.to_string())?;
        let Regress { results: [answer] } =
            serde_json::from_slice(&ended.stdout).map_err(|_| problem(&ended))?;
        Ok(Answer {
            text: answer.text.replace(&*path, "the schedule"),
            schedule: fs::read_to_string(&file).map_err(|error| error.to_string())?,
            sources: Sources::parse(
                &fs::read(scratch.path().join(SOURCES)).map_err(|error| error.to_string())?,
            ),
            ..answer
        })
    }

    /// Runs the program to its end. Its output goes to files in `scratch`, because nobody reads a pipe while
    /// this waits.
    fn run(
        &self,
        scratch: &Path,
        arguments: &[&str],
        goes_on: &mut dyn FnMut() -> bool,
    ) -> io::Result<Output> {
        let [out, err, sources] = ["out", "err", SOURCES].map(|name| scratch.join(name));
        File::create(&sources)?;
        let mut command = Command::new(&self.program);
        command.args(arguments).current_dir(&self.directory).env(SOURCES_FILE, sources).stdin(Stdio::null());
        // A worker has inherited the directory of the changed scripts.
        project::pass_scripts(&mut command, &[self.directory.clone().into()]);
        let mut child = command.stdout(File::create(&out)?).stderr(File::create(&err)?).spawn()?;
        let since = Stopwatch::start();
        loop {
            if let Some(status) = child.try_wait()? {
                return Ok(Output { status, stdout: fs::read(out)?, stderr: fs::read(err)? });
            }
            if interrupt::requested() || since.elapsed() > WAIT_MAX || !goes_on() {
                child.kill()?;
                child.wait()?;
                return Err(io::Error::other("it was stopped before it answered"));
            }
            pause(POLL_EVERY);
        }
    }
}
