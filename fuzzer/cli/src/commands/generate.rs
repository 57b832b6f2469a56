//! `generate`: shell completions and man pages.

use super::{Cli, word, write_json};
use crate::exit::{Error, OK};
use crate::session::Session;
use clap::{Args, CommandFactory, ValueEnum};
use clap_complete::Shell;
use serde_json::json;
use std::path::PathBuf;

/// Writes shell completions or man pages into a directory
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule generate bash ~/.local/share/bash-completion/completions\n  \
                        misrule generate fish ~/.config/fish/completions\n  \
                        misrule generate man ~/.local/share/man/man1")]
pub(super) struct Arguments {
    /// What to write
    #[arg(value_enum, ignore_case = true)]
    what: What,
    /// Output directory; created if missing
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum What {
    Bash,
    Elvish,
    Fish,
    Powershell,
    Zsh,
    Man,
}

impl What {
    /// The shell; none for man pages.
    fn shell(self) -> Option<Shell> {
        Some(match self {
            Self::Bash => Shell::Bash,
            Self::Elvish => Shell::Elvish,
            Self::Fish => Shell::Fish,
            Self::Powershell => Shell::PowerShell,
            Self::Zsh => Shell::Zsh,
            Self::Man => return None,
        })
    }
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let folder = session.at(&arguments.folder);
    let mut command = Cli::command().display_name(&session.name);
    let written = std::fs::create_dir_all(&folder).and_then(|()| match arguments.what.shell() {
        Some(shell) => clap_complete::generate_to(shell, &mut command, &session.name, &folder).map(|_| ()),
        None => clap_mangen::generate_to(command, &folder),
    });
    let shown = arguments.folder.display();
    written.map_err(|error| Error::Write(format!("cannot write to {shown}: {error}")))?;
    if arguments.json {
        write_json(session, &json!({ "folder": shown.to_string() }))?;
    } else {
        writeln!(session.out, "folder={}", word(&shown.to_string()))?;
    }
    Ok(OK)
}
