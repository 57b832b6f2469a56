//! `maelstrom`: Maelstrom's command line, run as a campaign.

mod flags;
#[cfg(test)]
mod tests;
mod translate;

use super::fuzz;
use crate::exit::Error;
use crate::session::Session;
use clap::{Args, Parser, Subcommand};
use flags::Test;
use misrule_campaign::Audience;
use misrule_campaign::steady::SteadyExecution;
use misrule_host::files::quoted;
use serde_json::json;
use translate::Translation;

/// Takes Maelstrom's command line: put `misrule` in front of `maelstrom test ...`
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
                        misrule maelstrom test -w broadcast --bin ./node --node-count 5 --time-limit 20 \
                        --rate 10 --nemesis partition")]
pub(super) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Test(Box<Test>),
    #[command(external_subcommand)]
    Other(Vec<String>),
}

/// The command line of `fuzz`, without named campaigns.
#[derive(Debug, Parser)]
struct Fuzz {
    #[command(flatten)]
    arguments: fuzz::Arguments,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let name = match &arguments.command {
        Command::Test(flags) => return test(flags, session),
        Command::Other(words) => words.first().map_or("", String::as_str),
    };
    let instead = match name {
        "serve" => "open runs/WORKLOAD/latest/report.html in a browser",
        "analyze" => "`replay` runs a saved failure again, and `history` checks a history",
        "demo" => "`new NAME --kind process` writes a node to try",
        "doc" => "`list WORKLOAD` describes a workload",
        _ => "write `maelstrom test`",
    };
    Err(Error::Usage(format!("there is no `maelstrom {name}` here; {instead}")))
}

fn test(flags: &Test, session: &mut Session<'_>) -> Result<u8, Error> {
    let workloads = || session.targets.iter().filter(|target| translate::is_workload(target));
    let target = workloads()
        .find(|target| target.name == flags.workload)
        .ok_or_else(|| Error::unknown("workload", &flags.workload, workloads().map(|target| target.name)))?;
    let Translation { words, pace, mut notes } = Translation::of(flags, target, &flags.names(session)?)?;
    for note in &notes {
        writeln!(session.err, "note: {note}")?;
    }
    let parsed = Fuzz::try_parse_from(&words).map_err(|error| Error::Usage(error.to_string()))?;
    let options = parsed.arguments.options();
    let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    let line = format!("{} {}", session.name, words.join(" "));
    if options.audience == Audience::Terminal {
        writeln!(session.out, "campaign    {line}")?;
        session.out.flush()?;
    }
    let finished = match pace {
        Some(pace) => misrule_campaign::run_after_steady(session, target, &options, pace)?,
        None => misrule_campaign::run(session, target, &options)?,
    };
    if let Some(note) = finished.steady.as_ref().and_then(SteadyExecution::note) {
        writeln!(session.err, "note: {note}")?;
        notes.push(note.to_owned());
    }
    let steady = finished.steady.as_ref().map(SteadyExecution::json);
    fuzz::print_with(
        session,
        &finished,
        [("fuzz", json!(line)), ("notes", json!(notes)), ("steady", json!(steady))],
    )
}
