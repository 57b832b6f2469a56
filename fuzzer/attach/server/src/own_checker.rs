//! Runs the user's checker on a history. It runs on the real machine, and ends before the execution goes on.

use misrule_kernel::files::memory_file;
use misrule_launch::{
    Guard, Home, Program, WithoutSecrets, describe_exit, is_notice_of_java, without_secrets,
};
use misrule_world::{Violation, cancel, goals, machine, outside};
use serde::Deserialize;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::process::{Child, ExitStatus};
use std::time::Duration;

const POLL: Duration = Duration::from_millis(4);
/// A checker that prints more is stopped.
const OUTPUT_MAX: u64 = 16 << 20;
/// How much of the end of each stream an error quotes.
const QUOTED_BYTES: usize = 700;

/// A property that does not hold.
#[derive(Deserialize)]
pub(crate) struct Complaint {
    property: String,
    #[serde(default)]
    message: String,
    /// Tells failures of one property apart.
    #[serde(default)]
    detail: String,
}

impl Complaint {
    pub(crate) fn violation(&self) -> Violation {
        let message = if self.message.is_empty() { "the checker rejects the history" } else { &self.message };
        let property = goals::property(&format!("{:.100}", self.property));
        let violation = Violation::new("workload", property, format!("{:.2000}", WithoutSecrets(message)));
        Violation { detail: format!("{:.100}", self.detail), ..violation }
    }
}

/// What a checker prints.
#[derive(Deserialize)]
#[serde(tag = "verdict", rename_all = "lowercase")]
pub(crate) enum Verdict {
    Pass,
    Fail(Complaint),
    /// The property does not hold yet, but may after more time, as when a replica lags.
    Pending(Complaint),
    Unknown,
}

enum End {
    Exited(ExitStatus),
    Hangs,
    Floods,
    Canceled,
}

/// The user's checker.
pub(crate) struct CheckerProgram {
    pub(crate) program: Program,
    pub(crate) variables: Vec<(String, String)>,
    pub(crate) home: Home,
}

/// The error says what is wrong with the checker, and quotes its output. `limit` is real time.
pub(crate) fn check(checker: &CheckerProgram, history: &str, limit: Duration) -> Result<Verdict, String> {
    let program = &checker.program;
    outside(|| run(checker, history, limit))
        .unwrap_or_else(|error| machine::fails(format_args!("the checker `{program}` cannot run: {error}")))
}

fn run(checker: &CheckerProgram, history: &str, limit: Duration) -> io::Result<Result<Verdict, String>> {
    // With files in place of pipes, neither side can block the other.
    let input = memory_file()?;
    let output = memory_file()?;
    let log = memory_file()?;
    input.write_all_at(history.as_bytes(), 0)?;
    let guard = Guard::start()?;
    let mut command = checker.program.command(false);
    checker.home.give(&mut command, &guard.folder("home"))?;
    command.envs(checker.variables.iter().cloned());
    command.stdin(input).stdout(output.try_clone()?).stderr(log.try_clone()?);
    let mut child = command.process_group(guard.group().as_raw_pid()).spawn()?;
    let end = wait(&mut child, [&output, &log], limit);
    // A checker that has exited may have left children, and one that hangs may have left the group.
    drop(guard);
    // This fails only for a checker that runs as another user, which must then end by itself.
    _ = child.kill();
    child.wait()?;
    let why = match end? {
        End::Exited(status) if status.success() => match serde_json::from_str(&text_of(&output)?) {
            Ok(Verdict::Fail(it) | Verdict::Pending(it)) if it.property.is_empty() => {
                "named no property".to_owned()
            }
            Ok(verdict) => return Ok(Ok(verdict)),
            Err(why) => {
                format!("printed no verdict such as {{\"verdict\": \"pass\"}} ({})", WithoutSecrets(why))
            }
        },
        End::Exited(status) => describe_exit(status),
        End::Hangs => format!("has not ended after {} s", limit.as_secs()),
        End::Floods => "prints too much".to_owned(),
        End::Canceled => return Ok(Ok(Verdict::Unknown)),
    };
    let printed = quoted(&text_of(&output)?) + &quoted(&text_of(&log)?);
    Ok(Err(match printed.trim() {
        "" => format!("the checker {why}; it has printed nothing"),
        printed => format!("the checker {why}; the end of its output:\n{printed}"),
    }))
}

#[expect(clippy::disallowed_methods, reason = "the checker runs in real time, which no execution sees")]
fn wait(child: &mut Child, [output, log]: [&File; 2], limit: Duration) -> io::Result<End> {
    for _ in 0..limit.as_millis() / POLL.as_millis() {
        std::thread::sleep(POLL);
        if let Some(status) = child.try_wait()? {
            return Ok(End::Exited(status));
        }
        if cancel::requested() {
            return Ok(End::Canceled);
        }
        if output.metadata()?.len() + log.metadata()?.len() > OUTPUT_MAX {
            return Ok(End::Floods);
        }
    }
    Ok(End::Hangs)
}

/// At most [`OUTPUT_MAX`] of a file's last bytes.
fn text_of(file: &File) -> io::Result<String> {
    let length = file.metadata()?.len();
    let mut bytes = vec![0; length.min(OUTPUT_MAX) as usize];
    file.read_exact_at(&mut bytes, length.saturating_sub(OUTPUT_MAX))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// What an error quotes of a stream.
fn quoted(text: &str) -> String {
    let own: String =
        without_secrets(text).split_inclusive('\n').filter(|line| !is_notice_of_java(line)).collect();
    own[own.ceil_char_boundary(own.len().saturating_sub(QUOTED_BYTES))..].to_owned()
}
