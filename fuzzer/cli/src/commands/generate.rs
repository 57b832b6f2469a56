//! `generate`: shell completions, man pages, and the page on JSON fields.

use super::help::{self, GROUPS};
use super::{Cli, word, write_json};
use crate::exit::{self, Error, OK};
use crate::session::Session;
use clap::{Args, Command, CommandFactory, ValueEnum};
use clap_complete::Shell;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, roman};
use serde_json::json;
use std::io;
use std::path::{Path, PathBuf};

/// Writes shell completions, man pages, or a page on the fields of --json into a directory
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
    Json,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let folder = session.at(&arguments.folder);
    let mut command = help::arranged(Cli::command()).display_name(&session.name);
    let written = std::fs::create_dir_all(&folder).and_then(|()| {
        let shell = match arguments.what {
            What::Bash => Shell::Bash,
            What::Elvish => Shell::Elvish,
            What::Fish => Shell::Fish,
            What::Powershell => Shell::PowerShell,
            What::Zsh => Shell::Zsh,
            What::Man => return write_man_pages(command, &folder),
            What::Json => {
                let page = help::json_page(&Cli::command(), &session.name);
                return std::fs::write(folder.join("json.md"), page);
            }
        };
        clap_complete::generate_to(shell, &mut command, &session.name, &folder).map(drop)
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

/// Writes a page for the program, and one for each command.
fn write_man_pages(program: Command, folder: &Path) -> io::Result<()> {
    // The page lists the commands in a section of their own.
    let program = program.after_long_help(exit::HELP).disable_help_subcommand(true);
    clap_mangen::generate_to(program.clone(), folder)?;

    // `generate_to` lists the commands without headings, so the program's page is written again.
    let commands = commands_section(&program);
    let man = Man::new(program);
    let mut page = Vec::new();
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_description_section(&mut page)?;
    man.render_options_section(&mut page)?;
    commands.to_writer(&mut page)?;
    man.render_extra_section(&mut page)?;
    man.render_version_section(&mut page)?;
    std::fs::write(folder.join(man.get_filename()), page)
}

/// The commands by task, each with the name of its page.
fn commands_section(program: &Command) -> Roff {
    let name = program.get_display_name().unwrap_or(program.get_name());
    let mut section = Roff::new();
    section.control("SH", ["SUBCOMMANDS"]);
    for group in &GROUPS {
        section.control("SS", [group.heading]);
        for command in group.commands(program) {
            section.control("TP", []);
            section.text([roman(format!("{name}-{}(1)", command.get_name()))]);
            section.text([roman(command.get_about().unwrap_or_default().to_string())]);
        }
    }
    section
}
