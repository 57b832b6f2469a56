//! `spec`: tests the mapping from a target to a TLA+ specification.

#[cfg(feature = "tla")]
mod check;

use super::flags::{BUDGET, OUTPUT, RandomFlags, SPECIFICATION, TARGET};
use crate::exit::Error;
use crate::numbers;
use crate::session::Session;
use clap::{Args, Subcommand};
use std::path::PathBuf;

/// Tests the mapping from a target to a TLA+ specification
#[derive(Debug, Args)]
pub(super) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Prints sample steps, and lists the falsified steps that a mapping accepts
    ///
    /// Follows random executions with the mapping. Then it falsifies one step at a time: it drops a message
    /// or event, adds one from a nearby step of that node, or changes a field to the next larger or smaller
    /// value seen. The change is noticed if the specification objects within 50 more steps, and undecided
    /// after an error or an inconclusive execution.
    ///
    /// An unnoticed change shows a kind of bug that the mapping may miss. It is only a hint, since some
    /// changes are legal, such as a repeated heartbeat. The samples are printed whatever the result, unless
    /// the module does not load. --json has the full record of each example.
    ///
    /// Exits with 1 if the specification objects to a true step, and with 2 if an execution is inconclusive
    /// or no change is noticed.
    #[command(after_help = "Examples:\n  misrule spec check two-phase-commit --spec Map.tla\n  \
                            misrule spec check mine --spec Map.tla --faults none --tries 100 --json")]
    Check(Check),
}

#[derive(Debug, Args)]
struct Check {
    /// The target, or a campaign of misrule.toml; optional if only one is registered
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    /// The TLA+ module with the mapping
    #[arg(long, value_name = "FILE", help_heading = SPECIFICATION)]
    spec: PathBuf,
    /// Its TLC configuration [default: the module's name with `.cfg`]
    #[arg(long, value_name = "FILE", help_heading = SPECIFICATION)]
    spec_config: Option<PathBuf>,
    /// Number of executions
    #[arg(long, value_name = "N", value_parser = numbers::length, default_value = "10")]
    #[arg(help_heading = BUDGET)]
    executions: u32,
    /// Steps per execution
    #[arg(long, value_name = "N", value_parser = numbers::length, default_value = "300")]
    #[arg(help_heading = BUDGET)]
    steps: u32,
    /// Falsified steps of each kind
    #[arg(long, value_name = "N", value_parser = numbers::length, default_value = "20")]
    #[arg(help_heading = BUDGET)]
    tries: u32,
    #[command(flatten)]
    random: RandomFlags,
    /// Print no sample steps
    #[arg(long, help_heading = SPECIFICATION)]
    no_samples: bool,
    /// Print one JSON object
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
}

#[cfg(feature = "tla")]
pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let Command::Check(arguments) = &arguments.command;
    check::run(arguments, session)
}

#[cfg(not(feature = "tla"))]
pub(super) fn run(_: &Arguments, _: &mut Session<'_>) -> Result<u8, Error> {
    Err(missing())
}

/// The error of a command that needs the feature `tla`.
#[cfg(not(feature = "tla"))]
pub(super) fn missing() -> Error {
    Error::Usage(misrule_files::spec::NEEDS_FEATURE.to_owned())
}
