//! `plot`: the HTML report of a campaign.

use super::{word, write_json};
use crate::exit::{Error, OK};
use crate::folder::Folder;
use crate::session::Session;
use clap::Args;
use misrule_campaign::watch::{REPORT, write_report};
use serde_json::json;
use std::path::PathBuf;

/// Writes a campaign's HTML report, DIR/report.html
///
/// `fuzz` writes the report when it ends. Use this command for a campaign that is still running or was
/// killed.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  misrule plot runs/omnipaxos/latest")]
pub(super) struct Arguments {
    /// The run directory
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    write_report(session, &Folder::existing(session, &arguments.folder))?;
    let page = arguments.folder.join(REPORT).display().to_string();
    if arguments.json {
        write_json(session, &json!({ "page": page }))?;
    } else {
        writeln!(session.out, "page={}", word(&page))?;
    }
    Ok(OK)
}
