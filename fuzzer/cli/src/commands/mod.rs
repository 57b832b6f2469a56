//! The commands, one file each.

mod audit;
mod check;
mod compare;
mod corpus;
mod crash_states;
mod explore;
mod export;
pub(crate) mod flags;
pub(crate) mod fuzz;
mod generate;
mod help;
mod history;
mod keep;
#[cfg(not(feature = "lab"))]
#[path = "without_lab.rs"]
mod lab;
mod list;
mod maelstrom;
mod migrate;
mod minimize;
mod model;
mod new;
mod plot;
mod pull;
mod regress;
mod replay;
mod show;
mod spec;
mod status;
mod unset;

use crate::exit::Error;
use crate::session::Session;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use flags::SpecFlags;
use misrule_campaign::Named;
use misrule_host::session::{word, write_json};
#[cfg(feature = "lab")]
use misrule_lab as lab;
use std::ffi::OsString;

/// Finds bugs that need one particular order of messages, timers and crashes
#[derive(Debug, Parser)]
#[command(
    long_about = "Finds bugs in distributed protocols that need one particular order of messages, timers \
                        and crashes"
)]
#[command(version = crate::build::LONG.as_str(), propagate_version = true)]
#[command(arg_required_else_help = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

// Each command needs a place in `help::GROUPS`.
#[derive(Debug, Subcommand)]
enum Command {
    New(new::Arguments),
    List(list::Arguments),
    Fuzz(Box<fuzz::Arguments>),
    Maelstrom(maelstrom::Arguments),
    Status(status::Arguments),
    Plot(plot::Arguments),
    Pull(pull::Arguments),
    Replay(replay::Arguments),
    Keep(keep::Arguments),
    Regress(regress::Arguments),
    Corpus(corpus::Arguments),
    #[command(hide = true)]
    Migrate(migrate::Arguments),
    Minimize(minimize::Arguments),
    Show(show::Arguments),
    Compare(compare::Arguments),
    Export(export::Arguments),
    Explore(explore::Arguments),
    #[command(visible_alias = "doctor")]
    Check(check::Arguments),
    CrashStates(crash_states::Arguments),
    Audit(audit::Arguments),
    Model(model::Arguments),
    Spec(spec::Arguments),
    Experiment(lab::runner::Arguments),
    Report(lab::report::Arguments),
    History(history::Arguments),
    Lens(lab::lens::Arguments),
    Generate(generate::Arguments),
}

impl Cli {
    /// Parses a command line. clap returns a request for help as an error.
    pub(crate) fn parse_line(arguments: &[OsString]) -> Result<Self, clap::Error> {
        let mut program = help::arranged(Self::command());
        let mut matches = program.try_get_matches_from_mut(arguments)?;
        Self::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut program))
    }

    /// Runs the command and returns its exit code. `named` is the campaign that its options come from.
    pub(crate) fn run(&self, session: &mut Session<'_>, named: Option<Named>) -> Result<u8, Error> {
        match &self.command {
            Command::New(arguments) => new::run(arguments, session),
            Command::List(arguments) => list::run(arguments, session),
            Command::Fuzz(arguments) => fuzz::run(arguments, session, named),
            Command::Maelstrom(arguments) => maelstrom::run(arguments, session),
            Command::Status(arguments) => status::run(arguments, session),
            Command::Plot(arguments) => plot::run(arguments, session),
            Command::Pull(arguments) => pull::run(arguments, session),
            Command::Replay(arguments) => replay::run(arguments, session),
            Command::Keep(arguments) => keep::run(arguments, session),
            Command::Regress(arguments) => regress::run(arguments, session),
            Command::Corpus(arguments) => corpus::run(arguments, session),
            Command::Migrate(arguments) => migrate::run(arguments, session),
            Command::Minimize(arguments) => minimize::run(arguments, session),
            Command::Show(arguments) => show::run(arguments, session),
            Command::Compare(arguments) => compare::run(arguments, session),
            Command::Export(arguments) => export::run(arguments, session),
            Command::Explore(arguments) => explore::run(arguments, session),
            Command::Check(arguments) => check::run(arguments, session),
            Command::CrashStates(arguments) => crash_states::run(arguments, session),
            Command::Audit(arguments) => audit::run(arguments, session),
            Command::Model(arguments) => model::run(arguments, session),
            Command::Spec(arguments) => spec::run(arguments, session),
            Command::Experiment(arguments) => lab::runner::run(arguments, session),
            Command::Report(arguments) => lab::report::run(arguments, session),
            Command::History(arguments) => history::run(arguments, session),
            Command::Lens(arguments) => lab::lens::run(arguments, session),
            Command::Generate(arguments) => generate::run(arguments, session),
        }
    }
}
