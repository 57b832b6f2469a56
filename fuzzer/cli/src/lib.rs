//! misrule finds bugs in distributed systems that need one order of messages, timers, crashes and disk faults. This crate is all
//! that a project depends on. Describe your system as a [`Target`]. Then search it in a test with [`Campaign`], or get every
//! command of the `misrule` program for it with [`main`].
//!
//! A complete target: two nodes pass a counter to and fro, and a checker says how far it may count.
//!
//! ```
//! use misrule::{BootError, Context, Violation, Fields, Input, Checker, Report, Seen, System};
//! use misrule::{Target, Vocabulary, target};
//! use std::fmt::Display;
//! use std::process::ExitCode;
//!
//! /// The implementation under test, with all its options.
//! struct PingPong { vocabulary: Vocabulary }
//!
//! /// What checkers and pages see of a node.
//! #[derive(Clone, Default)]
//! struct View { count: u32 }
//!
//! impl Fields for View {
//!     fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
//!         visit("count", &self.count);
//!     }
//! }
//!
//! impl System for PingPong {
//!     type Node = u32;
//!     type Message = u32;
//!     type View = View;
//!
//!     fn vocabulary(&self) -> &Vocabulary {
//!         &self.vocabulary
//!     }
//!     fn boot(&self, cx: &mut Context<u32>) -> Result<u32, BootError> {
//!         if cx.me() == 0 {
//!             cx.send(1, 1);
//!         }
//!         Ok(0)
//!     }
//!     fn handle(&self, count: &mut u32, input: Input<u32>, cx: &mut Context<u32>) {
//!         if let Input::Message { from, message } = input {
//!             *count = message;
//!             cx.send(from, message + 1);
//!         }
//!     }
//!     fn view(&self, count: &u32, out: &mut View) {
//!         out.count = *count;
//!     }
//!     fn kind(&self, _: &u32) -> u8 {
//!         0
//!     }
//! }
//!
//! /// The checker.
//! struct Bounded;
//!
//! impl Checker<PingPong> for Bounded {
//!     fn reset(&mut self, _: &Seen<'_, PingPong>, _: &mut Report) {}
//!     fn after(&mut self, seen: &Seen<'_, PingPong>, report: &mut Report) {
//!         if let Some(view) = seen.views.iter().find(|view| view.count > 4) {
//!             let text = format!("a node counts {}", view.count);
//!             report.violation.get_or_insert(Violation::new("count", "count-bounded", text));
//!         }
//!     }
//! }
//!
//! fn ping_pong() -> Target {
//!     target("ping-pong", |_setup| {
//!         let vocabulary = Vocabulary { nodes: 2, kinds: vec!["Count"], ..Vocabulary::default() };
//!         Ok((PingPong { vocabulary }, Bounded))
//!     })
//! }
//!
//! # mod program {
//! # use super::*;
//! #[test]
//! fn counts_stay_bounded() {
//!     misrule::Campaign::new(ping_pong()).seed(1).steps(100_000).run().assert_ok();
//! }
//!
//! // Optional: `cargo run -- fuzz`, `replay`, `explore` and the other commands.
//! fn main() -> ExitCode {
//!     misrule::main(vec![ping_pong()])
//! }
//! # }
//! #
//! # fn main() {
//! #     let result = misrule::Campaign::new(ping_pong()).seed(1).steps(100_000).run();
//! #     assert_eq!(result.failures()[0].property, "count-bounded");
//! # }
//! ```
//!
//! The test fails with a report of the five deliveries that break the bound.
//!
//! # The API
//!
//! | to | use |
//! | --- | --- |
//! | run campaigns | [`Campaign`], [`CampaignResult`], [`CampaignFailure`], [`Conformance`], [`RecoveryWhen`], [`main`], [`exit`] |
//! | replay schedules in tests | [`corpus_tests`], [`assert_passes`] |
//! | register a target | [`target()`], [`Target`], [`Setting`], [`Settings`], [`Setup`], [`SetupError`], [`Contract`], [`Control`] |
//! | attach a system | [`System`], [`Vocabulary`], [`Context`], [`Input`], [`BootError`], [`NodeId`], [`Fields`], [`DrawName`], [`log`](mod@log) |
//! | use the disk | [`DiskHandle`], [`DiskFile`], [`DiskError`] |
//! | serve clients | [`Operation`], [`Argument`], [`Keyed`], [`Call`], [`Answer`], [`Linearizable`](world::histories::Linearizable), [`Cell`](history::specifications::Cell), [`Named`](history::specifications::Named) |
//! | check properties | [`Checker`], [`Seen`], [`Report`], [`Violation`], [`Choice`] |
//! | name goals and invariants in the code under test | [`sometimes!`], [`always!`], [`goals_for!`] |
//! | check progress | [`Recovery`], [`Recovers`], [`Recovering`] |
//! | check a replicated log | [`Replicated`](checks::Replicated), [`replicated`](checks::replicated), [`Replication`](checks::Replication), [`Replica`], [`Facts`](checks::Facts) |
//! | bring a model | [`Model`], [`Step`], [`Refusal`], [`Property`], [`Kind`], [`Predicates`], [`ModelLens`], [`Mapping`], [`Event`], [`differ`] |
//! | define coverage | [`Lens`], [`LensSet`], [`Key`], [`KeyWriter`], [`stable_hash`] |
//!
//! The modules [`world`], [`checks`], [`history`] and [`models`] have much more, which few targets need. Every public path of this
//! crate keeps compiling in later releases.
//!
//! # Features
//!
//! | feature | adds to [`main`] |
//! | --- | --- |
//! | `lab` | the commands `experiment`, `report` and `lens` |
//! | `redis` | campaigns on several machines: `fuzz --join`, `pull`, `status URL` |
//! | `tla` | TLA+ specifications: `--spec`, and [`Campaign::spec`] in tests |
//! | `tls` | `redis`, with `rediss://` addresses |
//!
//! `lab`, `redis` and `tla` are on by default. Tests without a specification need none, and build faster with `default-features = false`.
//!
//! On Linux with glibc, this crate replaces the libc functions for random numbers and the time in any binary that links it.
//! Outside a simulated node they call the system as usual. Make it a dev-dependency to keep it out of what you ship.
#![expect(clippy::test_attr_in_doctest, reason = "hidden lines run the same campaign")]

mod commands;
mod config;
mod corpus_tests;
mod former;
mod legacy;
mod logger;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod toy;
#[cfg(test)]
mod toy_builds;
#[cfg(test)]
mod toy_register;

pub use corpus_tests::{assert_passes, corpus_tests};
#[doc(hidden)]
pub use former::*;
pub use misrule_campaign::{Campaign, CampaignFailure, CampaignResult};
pub use misrule_checks as checks;
pub use misrule_goals::{always, goals_for, sometimes};
pub use misrule_history as history;
pub use misrule_host::exit;
pub use misrule_models as models;
pub use misrule_models::{
    Event, Fields, Key, KeyWriter, Kind, Lens, LensSet, LogRelation, Model, ModelLens, NodeId, Predicates,
    Property, Refusal, Replica, Replicas, StableHasher, Step, fields, presets, relation, stable_hash,
};
pub use misrule_search::{Conformance, RecoveryWhen};
pub use misrule_world as world;
pub use misrule_world::{
    Answer, Argument, BootError, Call, Checker, Choice, ChoiceKind, ClientEvent, Context, Contract, Control,
    DiskError, DiskFile, DiskHandle, DiskOperation, DiskOutcome, DrawName, Follower, Input, Keep, Keyed,
    KeyedValues, Mapping, MessageId, Messages, Operation, Recovering, Recovers, Recovery, Report, Run, Seen,
    Setting, Settings, Setup, SetupError, System, Tally, Target, Violation, Vocabulary, Watch, differ, log,
    target,
};

use clap::error::ErrorKind;
use exit::Error;
use misrule_campaign::{minimizing, pool};
use misrule_files::{failures, folder, named, resolve, schedules, shown};
use misrule_host::{build, clock, interrupt, numbers, session};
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
    in_session(&targets, |session| match logger::install(session) {
        Ok(()) => run(session, &arguments),
        Err(text) => {
            let _ = writeln!(session.err, "error: {text}");
            exit::USAGE
        }
    })
}

/// Runs a command with the streams and the directory of this process, unless the process was started as a worker.
fn in_session(targets: &[Target], command: impl FnOnce(&mut Session<'_>) -> u8) -> ExitCode {
    let name = std::env::args_os().next();
    let name = name.as_ref().and_then(|program| Path::new(program).file_stem());
    let name = name.map_or_else(|| "misrule".to_owned(), |name| name.to_string_lossy().into_owned());
    let (mut out, mut err) = (Quiet(io::stdout()), Quiet(io::stderr()));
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
        pool::serve(session).unwrap_or_else(|error| {
            let _ = writeln!(session.err, "{error}");
            error.code()
        })
    };
    let is_worker = pool::is_worker();
    let code =
        catch_unwind(AssertUnwindSafe(|| if is_worker { work(&mut session) } else { command(&mut session) }));
    ExitCode::from(code.unwrap_or_else(|_| {
        let _ = writeln!(session.err, "error: internal error, please report it with the message above");
        exit::INTERNAL
    }))
}

/// Runs one command line and returns its exit code.
fn run(session: &mut Session<'_>, arguments: &[OsString]) -> u8 {
    let mut arguments = arguments.to_vec();
    let result = match legacy::rewrite(session, &mut arguments)
        .and_then(|()| config::expand(session, &mut arguments))
    {
        Ok(true) => Ok(exit::OK),
        Ok(false) => command(session, &arguments),
        Err(error) => Err(error),
    };
    let result = result.and_then(|code| Ok(session.out.flush().map(|()| code)?));
    result.unwrap_or_else(|error| {
        let _ = writeln!(session.err, "error: {error}");
        if arguments.iter().any(|argument| argument == "--json") {
            let object = json!({ "error": error.to_string(), "code": error.code() });
            let _ = session::write_json(session, &object);
        }
        error.code()
    })
}

/// Parses a command line in which no campaign is named any more, and runs the command.
fn command(session: &mut Session<'_>, arguments: &[OsString]) -> Result<u8, Error> {
    match commands::Cli::parse_line(arguments) {
        Ok(cli) => cli.run(session),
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
