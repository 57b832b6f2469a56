//! Lets the commands besides `fuzz` take the name of a campaign in place of a target. They get its target,
//! and those of its settings, contract and faults for which they have a flag.

use super::{Campaign, ConfigFile, SET, argument, key};
use crate::exit::Error;
use crate::session::Session;
use clap::{ArgMatches, Command};
use misrule_host::project;
use misrule_world::DiskPreset;
use std::ffi::OsString;

/// The innermost command of a command line, with its arguments.
pub(super) fn innermost<'a>(command: &'a Command, matches: &'a ArgMatches) -> (&'a Command, &'a ArgMatches) {
    let inner = matches.subcommand().and_then(|(name, given)| Some((command.find_subcommand(name)?, given)));
    inner.map_or((command, matches), |(command, given)| innermost(command, given))
}

/// The word in the place of a target.
pub(super) fn target_of(command: &Command, matches: &ArgMatches) -> Option<String> {
    let (inner, given) = innermost(command, matches);
    let id = match inner.get_name() {
        "explore" if !given.get_flag("model") => "start",
        _ => "target",
    };
    inner.get_positionals().find(|arg| arg.get_id() == id)?;
    given.get_one::<String>(id).cloned()
}

/// Whether the command has this flag.
pub(super) fn has_flag(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_id() == name)
}

/// Replaces the name of a campaign in `arguments`, if they have one.
pub(super) fn expand(
    session: &Session<'_>,
    command: &Command,
    matches: &ArgMatches,
    arguments: &mut Vec<OsString>,
) -> Result<(), Error> {
    let Some(name) = target_of(command, matches) else { return Ok(()) };
    if session.target(&name).is_ok() {
        return project::refuse_ambiguous(session, &name);
    }
    let (inner, given) = innermost(command, matches);
    // `explore` also takes files and failures, and needs no valid misrule.toml for those.
    let is_named = || matches!(project::named_target(session, "".as_ref(), &name), Ok(Some(_)));
    if inner.get_name() == "explore" && !is_named() {
        return Ok(());
    }
    let read = ConfigFile::of_project(session)?;
    let source = read.source();
    let file = project::campaigns(session, &source)?;
    let Some(campaign) = Campaign::find(session, &source, &file, &name)? else { return Ok(()) };
    let mut items = campaign.items(session, command, &read.base)?;
    let target = campaign.target(session, &items)?.name;
    items.retain(|item| {
        let flag = key(item.arg);
        [SET, "contract", "faults"].contains(&flag) && has_flag(inner, flag) && item.applies(given)
    });
    for item in items.iter_mut().filter(|item| key(item.arg) == "contract" && has_flag(inner, "disks")) {
        let is_disk = |word: &str| DiskPreset::ALL.iter().any(|it| it.1.eq_ignore_ascii_case(word.trim()));
        item.value = item.value.split(',').filter(|word| !is_disk(word)).collect::<Vec<_>>().join(",");
    }
    // The value of a flag may be the same word.
    let is_target = |at: &usize| {
        let mut changed = arguments.clone();
        changed[*at] = target.into();
        let matches = command.clone().try_get_matches_from(changed);
        matches.is_ok_and(|matches| target_of(command, &matches).is_some_and(|found| found == target))
    };
    if let Some(at) = (1..arguments.len()).filter(|at| arguments[*at] == *name).find(is_target) {
        arguments[at] = target.into();
        let end = arguments.iter().position(|word| word == "--").unwrap_or(arguments.len());
        let more = items.iter().filter(|item| !item.value.is_empty());
        arguments.splice(end..end, more.map(|item| argument(item.arg, item.value.as_ref())));
    }
    project::prefer_scripts_of(session, Some(&read.base));
    Ok(())
}
