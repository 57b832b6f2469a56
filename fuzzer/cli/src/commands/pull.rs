//! `pull`: the failures of a campaign on other machines.

use super::fuzz;
use crate::exit::Error;
use crate::session::Session;
use clap::Args;
use std::path::PathBuf;

/// Saves the failures of a campaign at a Redis server in a run directory here
///
/// Needs the executable and the node programs that the campaign runs with. Exits with 2 if it finds no
/// failure but a machine has not uploaded its last results.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  misrule pull redis://redis.example.com/nightly")]
pub(super) struct Arguments {
    /// The campaign, as `fuzz --join` takes it
    url: String,
    /// New directory for the failures [default: runs/TARGET/UTC-ID]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Pass although this obligation is not met, as with `fuzz`; can be repeated
    #[arg(long, value_name = "NAME")]
    waive: Vec<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let start = fuzz::start(arguments.out.clone());
    let audience = fuzz::audience(arguments.json);
    let finished = misrule_campaign::pull(session, &arguments.url, start, arguments.waive.clone(), audience)?;
    fuzz::print(session, &finished)
}
