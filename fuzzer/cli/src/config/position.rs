//! Finds the value in `misrule.toml` that a command has refused. The command has seen it only as a flag.

use super::{Campaign, ConfigFile, Item, SET, key, targets};
use crate::commands::Cli;
use crate::exit::Error;
use crate::resolve;
use crate::session::Session;
use clap::{ArgMatches, CommandFactory};
use misrule_host::project::{campaigns, settings};
use misrule_host::toml_file;
use misrule_world::{SetupError, Target};
use std::ffi::OsString;
use std::ops::Range;

/// Adds the position to an error, if its cause is in the campaign that the command line `typed` names.
pub(crate) fn with_position(session: &Session<'_>, typed: &[OsString], error: &Error) -> Option<Error> {
    let Error::Usage(problem) = error else { return None };
    let command = Cli::command();
    let matches = command.clone().try_get_matches_from(typed).ok()?;
    let (inner, given) = targets::innermost(&command, &matches);
    let name = targets::target_of(&command, &matches)?;
    let read = ConfigFile::of_project(session).ok()?;
    let source = read.source();
    let file = campaigns(session, &source).ok()?;
    let campaign = Campaign::find(session, &source, &file, &name).ok()??;
    let items = campaign.items(session, &command, &read.base).ok()?;
    let target = campaign.target(session, &items).ok()?;
    let refusal = SetupError(problem.clone());
    let is_used =
        |item: &&Item<'_>| targets::has_flag(inner, item.arg.get_id().as_str()) && item.applies(given);
    let position = match refusal.setting() {
        Some(path) => targets::has_flag(inner, SET).then(|| of_setting(&campaign, given, path))??,
        None => items.iter().filter(is_used).find(|item| is_refused(item, target, &refusal))?.at.clone(),
    };
    let placed = source.error(&position, problem);
    // Exit codes are stable, and releases give that of a wrong file only to a setting of servers.
    let is_input = refusal.setting().is_some() && target.is_of_servers();
    Some(if is_input { placed } else { Error::Usage(placed.to_string()) })
}

/// The position of `NAME` or `NAME.KEY`, unless the command line overrides it.
fn of_setting(campaign: &Campaign<'_>, given: &ArgMatches, path: &str) -> Option<Range<usize>> {
    if given.get_raw(SET).into_iter().flatten().any(|it| settings::overlap(&it.to_string_lossy(), path)) {
        return None;
    }
    let (_, table) = campaign.options.iter().find(|(key, _)| toml_file::key(key.get_ref()) == SET)?;
    settings::position_of(table.get_ref().as_table()?, path)
}

/// Whether the error is about this value.
fn is_refused(item: &Item<'_>, target: &Target, refusal: &SetupError) -> bool {
    let SetupError(problem) = refusal;
    let value = &item.value;
    let is_unknown =
        |what| value.split(',').any(|word| problem.starts_with(&format!("unknown {what} `{}`", word.trim())));
    match key(item.arg) {
        "contract" => {
            let own = resolve::contract(target.contract, Some(value));
            refusal.is_of_contract() || own.is_err_and(|error| error.to_string() == *problem)
        }
        "faults" => is_unknown("fault profile") || problem.starts_with(&format!("--faults {value}:")),
        name => is_unknown(name),
    }
}
