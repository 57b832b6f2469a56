#![doc = include_str!("first_page.md")]
//!
//! # The command line
//!
//! [`main`] gives your targets every command of the `misrule` program: `cargo run -- fuzz`, `replay`,
//! `explore` and the others. [`corpus_tests`] runs each saved schedule as a test. If you need neither, depend
//! on `misrule-test`, which has the rest of this crate and builds faster.
//!
//! | feature | adds to [`main`] |
//! | --- | --- |
//! | `lab` | the commands `experiment`, `report` and `lens` |
//! | `redis` | campaigns on several machines: `fuzz --join`, `pull`, `status URL` |
//! | `tla` | TLA+ specifications: `--spec`, `spec check`, `model check` of a module, [`Campaign::spec`] |
//! | `tls` | `redis`, with `rediss://` addresses |
//!
//! `lab`, `redis` and `tla` are on by default.
#![expect(clippy::test_attr_in_doctest, reason = "a test of misrule-test runs the example")]

mod commands;
mod config;
mod corpus_tests;
mod server_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod toy;
#[cfg(test)]
mod toy_builds;
#[cfg(test)]
mod toy_register;

pub use corpus_tests::corpus_tests;
#[doc(inline)]
pub use misrule_test::*;

use clap::error::ErrorKind;
use config::Expanded;
use exit::Error;
use misrule_campaign::{Named, minimizing, workers};
use misrule_files::{failures, folder, named, resolve, schedules, shown};
use misrule_host::files::quoted;
use misrule_host::{build, clock, interrupt, numbers, project, session, startup};
use serde_json::json;
use session::{Quiet, Screen, Session};
use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The whole program over `targets`: reads the command line, runs the command, returns its exit code (see
/// [`exit`]).
#[expect(
    clippy::needless_pass_by_value,
    reason = "targets are made for this call, and the program ends with it"
)]
pub fn main(targets: Vec<Target>) -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    in_session(&targets, |session| match misrule_campaign::watch::log::check() {
        Ok(()) => run(session, &arguments),
        Err(error) => {
            let _ = writeln!(session.err, "error: {error}");
            error.code()
        }
    })
}

/// Runs a command with the streams and the directory of this process, unless the process was started as a
/// worker.
fn in_session(targets: &[Target], command: impl FnOnce(&mut Session<'_>) -> u8) -> ExitCode {
    let name = std::env::args_os().next();
    let name = name.as_ref().and_then(|program| Path::new(program).file_stem());
    let name = name.map_or_else(|| "misrule".to_owned(), |name| quoted(&name.to_string_lossy()));
    let mut out = Quiet(io::stdout());
    let mut err = Quiet(io::stderr());
    let mut session = Session {
        targets,
        out: Screen(&mut out),
        err: Screen(&mut err),
        folder: PathBuf::new(),
        style: session::style_here(),
        rewrite: io::stderr().is_terminal(),
        program: std::env::current_exe().ok(),
        name,
    };
    let work = |session: &mut Session<'_>| {
        workers::serve(session).unwrap_or_else(|error| {
            let _ = writeln!(session.err, "{error}");
            error.code()
        })
    };
    project::inherit_scripts();
    let is_worker = workers::is_worker();
    let code =
        catch_unwind(AssertUnwindSafe(|| if is_worker { work(&mut session) } else { command(&mut session) }));
    ExitCode::from(code.unwrap_or_else(|payload| {
        if let Some(cause) = payload.downcast_ref::<misrule_world::machine::NoThread>() {
            let _ = writeln!(session.err, "error: {cause}");
            return exit::UNWRITTEN;
        }
        let _ = writeln!(session.err, "error: internal error, please report it with the message above");
        exit::INTERNAL
    }))
}

/// Runs one command line and returns its exit code.
fn run(session: &mut Session<'_>, typed: &[OsString]) -> u8 {
    let mut arguments = typed.to_vec();
    let result = match config::expand(session, &mut arguments) {
        Ok(Expanded::Printed) => Ok(exit::OK),
        Ok(Expanded::Run(named)) => command(session, &arguments, named)
            .map_err(|error| config::with_position(session, typed, &error).unwrap_or(error)),
        Err(error) => Err(error),
    };
    let result = result.and_then(|code| Ok(session.out.flush().map(|()| code)?));
    result.unwrap_or_else(|error| {
        let text = config::without_passwords(&error.to_string(), &arguments);
        let _ = writeln!(session.err, "error: {text}");
        if arguments.iter().any(|argument| argument == "--json") {
            let object = json!({ "error": text, "code": error.code() });
            let _ = session::write_json(session, &object);
        }
        error.code()
    })
}

/// Parses a command line whose named campaign has been expanded, and runs the command.
fn command(session: &mut Session<'_>, arguments: &[OsString], named: Option<Named>) -> Result<u8, Error> {
    if session.program.is_some() && !arguments.iter().any(|argument| argument == "--quiet") {
        startup::watch(startup::print);
        misrule_world::cancel::pulse_with(startup::poll);
    }
    match commands::Cli::parse_line(arguments) {
        Ok(cli) => cli.run(session, named),
        Err(error) if matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion) => {
            write!(session.out, "{}", error.render()).map(|()| exit::OK).map_err(Error::from)
        }
        Err(error) if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            let _ = write!(session.err, "{}", error.render());
            Ok(exit::USAGE)
        }
        Err(error) => {
            let text = error.render().to_string();
            Err(Error::Usage(text.strip_prefix("error: ").unwrap_or(&text).trim_end().to_owned()))
        }
    }
}
