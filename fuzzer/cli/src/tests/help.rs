//! Help: `-h` fits on one screen, and `--help`, man pages and completions leave nothing out.

use super::Sandbox;
use crate::commands::Cli;
use crate::commands::flags::HEADINGS;
use clap::{Arg, Command, CommandFactory};

/// A terminal of 80 by 24, less the line of the next prompt.
const LINES_MAX: usize = 23;
const COLUMNS_MAX: usize = 80;

fn help(line: &str) -> String {
    let ran = Sandbox::new().run(line);
    assert_eq!(ran.code, 0, "{ran:?}");
    ran.out
}

/// The program as it is declared, before its help is arranged, and with what clap adds.
fn program() -> Command {
    let mut program = Cli::command();
    program.build();
    program
}

/// The commands that the help shows.
fn shown(program: &Command) -> impl Iterator<Item = &str> {
    program.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name)
}

fn flags_of_fuzz() -> Vec<Arg> {
    program().find_subcommand("fuzz").unwrap().get_arguments().cloned().collect()
}

/// A flag as the help names it.
fn name(flag: &Arg) -> String {
    flag.get_long().map_or_else(|| flag.to_string(), |long| format!("--{long}"))
}

fn heading(line: &str) -> Option<&str> {
    line.strip_suffix(':').filter(|_| !line.starts_with(' '))
}

/// The headings under which a command or a flag has an entry.
fn headings_of<'a>(help: &'a str, name: &str) -> Vec<&'a str> {
    let mut current = None;
    let mut found = Vec::new();
    for line in help.lines() {
        current = heading(line).or(current);
        // Descriptions are indented further, and may begin with any word.
        let indent = line.len() - line.trim_start().len();
        let is_entry = indent == 2 || indent == 6;
        let mut words = line.split_whitespace().skip_while(|word| word.ends_with(','));
        if is_entry && words.next().is_some_and(|word| word.split("[=").next() == Some(name)) {
            found.extend(current);
        }
    }
    found
}

#[test]
fn short_help_fits_on_one_screen_and_points_to_the_rest() {
    for line in ["-h", "fuzz -h"] {
        let help = help(line);
        assert!(help.lines().count() <= LINES_MAX, "{help}");
        for line in help.lines() {
            assert!(line.chars().count() <= COLUMNS_MAX, "too long: {line}");
        }
        assert!(help.lines().last().unwrap().contains("`--help`"), "{help}");
    }
    assert_eq!(Sandbox::new().run("").err, help("-h"));
}

#[test]
fn every_command_stands_under_one_heading() {
    let short = help("-h");
    let long = help("--help");
    assert_eq!(help("help"), long);
    for command in shown(&program()) {
        assert_eq!(headings_of(&long, command).len(), 1, "put `{command}` into help::GROUPS\n{long}");
        assert!(short.split([' ', ',', '\n']).any(|word| word == command), "{command}\n{short}");
    }
    // A name in the groups that is no command would get the text of `help`.
    assert_eq!(long.matches("the help of a command").count(), 1, "{long}");
}

#[test]
fn every_flag_of_fuzz_stands_under_one_heading() {
    let long = help("fuzz --help");
    for flag in flags_of_fuzz().iter().map(name) {
        let found = headings_of(&long, &flag);
        assert!(matches!(found[..], [one] if HEADINGS.contains(&one)), "give {flag} a help_heading\n{long}");
    }
}

#[test]
fn the_short_help_of_fuzz_spells_flags_as_they_are_declared() {
    let short = help("fuzz -h");
    let declared: Vec<String> = flags_of_fuzz().iter().map(Arg::to_string).collect();
    let listed: Vec<&str> =
        short.lines().filter_map(|line| line.strip_prefix("  ")?.split("  ").next()).collect();
    assert!(listed.contains(&"--lens <NAMES>"), "{short}");
    for flag in listed {
        assert!(declared.iter().any(|known| known == flag), "{flag}");
    }
}

#[test]
fn the_fields_of_json_are_on_their_page_and_not_in_the_help() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.run("generate json .").code, 0);
    let page = sandbox.read("json.md");
    for (command, field) in [("fuzz", "`mutators`"), ("corpus minimize", "`groups`")] {
        let (_, section) = page.split_once(&format!("## misrule {command}\n\n")).expect("a heading");
        assert!(section.split("## ").next().unwrap().contains(field), "{page}");
        assert!(!help(&format!("{command} --help")).contains(field));
    }
}

#[test]
fn a_wrong_flag_of_fuzz_points_to_the_help() {
    Sandbox::new().run("fuzz --nobody").expect_err(64, "try '--help'");
    assert!(help("fuzz --version").contains(&crate::build::commit()));
}

#[test]
fn man_pages_have_every_command_and_flag_under_headings() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.run("generate man man").code, 0);
    let read = |page: &str| sandbox.read(&format!("man/{page}.1")).replace("\\-", "-");

    let page = read("misrule");
    let (_, grouped) = page.split_once(".SS Start").expect("a heading");
    for command in shown(&Cli::command()) {
        assert!(grouped.contains(&format!("misrule-{command}(1)")), "{command}\n{page}");
    }

    let page = read("misrule-fuzz");
    let (_, grouped) = page.split_once(".SH TARGET").expect("a heading");
    for flag in Cli::command().find_subcommand("fuzz").unwrap().get_arguments() {
        // An apostrophe is escaped.
        let text = flag.get_help().unwrap().to_string();
        let start = text.split('\'').next().unwrap();
        assert!(grouped.contains(start), "{start}\n{page}");
    }
}

#[test]
fn completions_have_every_command_and_flag() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.run("generate bash .").code, 0);
    let script = sandbox.read("misrule.bash");
    let words: Vec<&str> = script.split([' ', '"', '\n']).collect();
    for command in program().get_subcommands().map(Command::get_name) {
        assert!(words.contains(&command), "{command}");
    }
    for flag in flags_of_fuzz().iter().filter(|flag| !flag.is_positional()).map(name) {
        assert!(words.contains(&flag.as_str()), "{flag}");
    }
}
