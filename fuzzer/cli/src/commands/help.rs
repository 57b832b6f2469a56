//! Arranges the help: commands by task, flags under headings, and the common ones on one screen for `-h`.

use super::flags::{HEADINGS, OUTPUT};
use crate::exit;
use clap::{Arg, ArgAction, Command};
use std::fmt::Write;

/// The commands for one task.
pub(super) struct Group {
    pub(super) heading: &'static str,
    commands: &'static [&'static str],
}

/// Every command that is not hidden. clap has no headings for commands, so this module lists them.
pub(super) const GROUPS: [Group; 7] = [
    Group { heading: "Start", commands: &["new", "list", "check"] },
    Group { heading: "Run campaigns", commands: &["fuzz", "maelstrom", "status", "plot", "pull"] },
    Group {
        heading: "Study a failure",
        commands: &["replay", "show", "compare", "explore", "minimize", "export"],
    },
    Group { heading: "Keep what you found", commands: &["keep", "regress", "corpus"] },
    Group {
        heading: "Check storage, models and histories",
        commands: &["crash-states", "audit", "model", "spec", "history"],
    },
    Group { heading: "Compare searches", commands: &["lens", "experiment", "report"] },
    Group { heading: "Get help", commands: &["generate", "help"] },
];

/// The commands that `-h` describes. It only names the others.
const COMMON: [(&str, &str); 9] = [
    ("new", "Makes a project to start from"),
    ("list", "Lists the targets, or what one of them offers"),
    ("check", "Checks that a target is deterministic"),
    ("fuzz", "Searches schedules for one that breaks the target"),
    ("status", "Shows the progress of a campaign"),
    ("replay", "Replays a failure or a schedule"),
    ("keep", "Makes a failure a regression test"),
    ("regress", "Replays the regression tests, and shows what has changed"),
    ("experiment", "Compares granularities or strategies"),
];

/// The arguments that `fuzz -h` describes, each with a text that fits its line.
const COMMON_OF_FUZZ: [(&str, &str); 13] = [
    ("[TARGET]", "The target, or a campaign of misrule.toml"),
    ("--contract <WORDS>", "Network and disk guarantees, e.g. `fifo,fsyncgate`"),
    ("--faults <PROFILE>", "Faults to inject, e.g. `heavy`"),
    ("--set <KEY=VALUE>", "Setting of the target, e.g. `nodes=5`"),
    ("--steps <N>", "Stop after N steps in total, e.g. 1e6 or 1M"),
    ("--time <TIME>", "Stop after TIME, e.g. 30s, 5m or 1h30m"),
    ("--stop-after <N>", "Stop after N new failures (0: never) [default: 1]"),
    ("--lens <NAMES>", "What counts as new coverage, e.g. `pairs,shape`"),
    ("--goal <NAME>", "Concentrate on this goal or scenario"),
    ("--corpus <DIR>", "Start from this coverage corpus, and add to it"),
    ("--seed <SEED>", "Random seed [default: random, printed]"),
    ("--out <DIR>", "New directory for the results"),
    ("--resume <DIR>", "Resume the campaign in DIR"),
];

/// Room for the longest name of a command, in `--help` and in `-h`.
const NAME_WIDTH: usize = 12;

impl Group {
    /// The commands of this group that the program has.
    pub(super) fn commands<'a>(&self, program: &'a Command) -> impl Iterator<Item = &'a Command> {
        self.commands.iter().filter_map(|name| program.find_subcommand(name))
    }
}

/// The program with its help arranged. It takes the same command lines.
pub(super) fn arranged(program: Command) -> Command {
    let program = program.mut_subcommands(with_flags_in_order).mut_subcommands(without_json_fields);
    let program = program.mut_subcommand("fuzz", with_short_help);
    let all = all_commands(&program);
    program
        .help_template("{about-with-newline}\n{usage-heading} {usage}{after-help}")
        .after_help(common_commands())
        .after_long_help(all)
}

/// What `-h` says below the usage.
fn common_commands() -> String {
    let mut text = "Common commands:\n".to_owned();
    for (name, line) in COMMON {
        let _ = writeln!(text, "  {name:<NAME_WIDTH$}  {line}");
    }
    text.push('\n');
    for Group { heading, commands } in &GROUPS {
        let _ = writeln!(text, "{heading}: {}", commands.join(", "));
    }
    text + "`--help` describes all commands and exit codes; `COMMAND -h` shows its flags."
}

/// What `--help` says below the usage.
fn all_commands(program: &Command) -> String {
    // clap adds the command `help` only while it parses.
    let help = Command::new("help").about("Prints this text, or the help of a command");
    let mut text = String::new();
    for Group { heading, commands } in &GROUPS {
        let _ = writeln!(text, "{heading}:");
        for name in *commands {
            let command = program.find_subcommand(name).unwrap_or(&help);
            let about = command.get_about().unwrap_or_default();
            let _ = write!(text, "  {name:<NAME_WIDTH$}  {about}");
            for alias in command.get_visible_aliases() {
                let _ = write!(text, " [alias: {alias}]");
            }
            text.push('\n');
        }
        text.push('\n');
    }
    text.push_str("Options:\n");
    text.push_str("  -h, --help     Print help (see a summary with '-h')\n");
    text.push_str("  -V, --version  Print version\n\n");
    text.push_str("Each command takes --json; `generate json DIR` writes a page on the fields.\n\n");
    text + exit::HELP
}

/// Puts the headings of a command and its subcommands in the order of [`HEADINGS`].
///
/// clap prints headings in the order of their first flags. The fields cannot be sorted for that, because
/// `--print-config` follows them.
fn with_flags_in_order(mut command: Command) -> Command {
    for heading in HEADINGS {
        // Positional arguments stay where they are: their order is their meaning.
        let flags = command.get_arguments().filter(|flag| !flag.is_positional());
        let under_it = flags.filter(|flag| flag.get_help_heading() == Some(heading));
        let ids: Vec<clap::Id> = under_it.map(|flag| flag.get_id().clone()).collect();
        for id in ids {
            // This moves the flag to the end.
            command = command.mut_arg(id, |flag| flag);
        }
    }
    let positional_first = |flag: Arg| if flag.is_positional() { flag.display_order(0) } else { flag };
    command.mut_args(positional_first).mut_subcommands(with_flags_in_order)
}

/// Leaves only the first paragraph of the help of `--json`. The others describe fields, and are for
/// [`json_page`].
fn without_json_fields(command: Command) -> Command {
    let shortened = |flag: Arg| if flag.get_id() == "json" { flag.long_help(None) } else { flag };
    command.mut_args(shortened).mut_subcommands(without_json_fields)
}

/// The fields that each command prints with `--json`, as Markdown. `program` must not be arranged.
pub(super) fn json_page(program: &Command, path: &str) -> String {
    let flag = program.get_arguments().find(|flag| flag.get_id() == "json");
    let help = flag.and_then(Arg::get_long_help).map_or_default(ToString::to_string);
    let own = help.split_once("\n\n").map_or_default(|(_, fields)| format!("## {path}\n\n{fields}\n\n"));
    let below = program.get_subcommands().map(|it| json_page(it, &format!("{path} {}", it.get_name())));
    below.fold(own, |page, section| page + &section)
}

/// Lists only the common flags in `fuzz -h`. They fit on one screen only without their headings.
fn with_short_help(fuzz: Command) -> Command {
    let mut common = "Common options:\n".to_owned();
    for (name, line) in COMMON_OF_FUZZ {
        let _ = writeln!(common, "  {name:<18}  {line}");
    }
    // clap's built-in --help and --version would come first, under a heading of their own.
    let help = Arg::new("help").short('h').long("help").action(ArgAction::Help);
    let version = Arg::new("version").short('V').long("version").action(ArgAction::Version);
    fuzz.disable_help_flag(true)
        .disable_version_flag(true)
        .arg(help.help("Print help (see a summary with '-h')").help_heading(OUTPUT))
        .arg(version.help("Print version").help_heading(OUTPUT))
        .mut_args(only_in_long_help)
        .after_help(common + "\n`--help` has examples and all flags, such as --workers, --vary and --spec.")
}

fn only_in_long_help(flag: Arg) -> Arg {
    // For a flag that `-h` hides, a man page shows only the long text.
    let long = flag.get_long_help().or(flag.get_help()).cloned().unwrap_or_default();
    flag.long_help(long).hide_short_help(true)
}
