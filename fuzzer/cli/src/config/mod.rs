//! Named campaigns: each table of `misrule.toml` is one, with the flags of `fuzz` as keys. A run directory
//! has such a file with its own campaign, to resume it.
//!
//! A table is turned into arguments, which clap parses like any others. So a new flag is a new key without a
//! change here.

mod position;
mod secret;
mod targets;

use crate::commands::Cli;
use crate::exit::Error;
use crate::session::{Session, plain, write_json};
use clap::error::{ContextKind, ContextValue};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command, CommandFactory};
use misrule_campaign::{CAMPAIGN, Named};
use misrule_files::described::Tie;
use misrule_host::files::{place, read_text};
use misrule_host::project::{self, FILE, campaigns, settings};
use misrule_host::toml_file::{self, Source, scalar};
use misrule_world::Target;
use serde_json::{Map, Value, json};
use std::ffi::{OsStr, OsString};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::slice;
use toml::de::{DeTable, DeValue};

pub(crate) use position::with_position;
pub(crate) use secret::without_passwords;

/// The command that runs campaigns.
const FUZZ: &str = "fuzz";

/// The flag whose value may hold a password.
const JOIN: &str = "join";

/// The flag that may be a table.
const SET: &str = "set";

/// The longest list of a campaign, which is as many settings as a schedule may have. Checking them takes
/// quadratic time.
const LIST_MAX: usize = 1_000;

/// Flags that belong to one run and not to a campaign.
const NOT_KEYS: [&str; 4] = ["help", "version", "print-config", "resume"];

/// Flags whose values are paths. In the file, they start at its directory.
const PATHS: [&str; 7] = ["against", "corpus", "follow", "junit", "out", "spec", "spec-config"];

/// What is left to do with a command line.
pub(crate) enum Expanded {
    /// Run it. If it is `fuzz`, its options may come from a named campaign.
    Run(Option<Named>),
    /// Nothing: `--print-config` has printed all options.
    Printed,
}

/// Replaces the name of a campaign in `arguments` with the campaign's options.
pub(crate) fn expand(session: &mut Session<'_>, arguments: &mut Vec<OsString>) -> Result<Expanded, Error> {
    let mut command = Cli::command();
    // The caller parses the arguments too, and reports what is wrong with them.
    let Ok(mut matches) = command.try_get_matches_from_mut(arguments.iter()) else {
        return Ok(Expanded::Run(None));
    };
    let Some(mut given) = matches.subcommand_matches(FUZZ).cloned() else {
        return targets::expand(session, &command, &matches, arguments).map(|()| Expanded::Run(None));
    };
    let folder = given.get_one::<PathBuf>("resume");
    let read = ConfigFile::of_fuzz(session, &given)?;
    let source = read.source();
    let file = campaigns(session, &source)?;
    let campaign = match (folder, given.get_one::<String>("target")) {
        (Some(folder), Some(target)) => {
            let text = format!(
                "`{target}`: the target of the campaign in {} is already in its campaign.toml",
                folder.display()
            );
            return Err(Error::Usage(text));
        }
        (Some(_), None) => Campaign::only(&source, &file),
        (None, Some(name)) => Campaign::find(session, &source, &file, name)?,
        (None, None) => None,
    };
    let named = campaign.as_ref().and_then(|campaign| campaign.named(session, &command, &given, &read.base));
    if let Some(named) = &named {
        project::prefer_scripts_of(session, Some(&named.project));
    }
    if let Some(campaign) = &campaign {
        given.remove_one::<String>("target");
        matches = campaign.apply(session, &command, &given, &read.base, arguments)?;
    }
    let is_printed = given.get_flag("print_config");
    let Some(result) = matches.subcommand_matches(FUZZ).filter(|_| is_printed) else {
        return Ok(Expanded::Run(named));
    };
    let header = campaign.as_ref().map_or("my-campaign", |campaign| &source.text[campaign.at.clone()]);
    let count = |matches: &ArgMatches, arg: &Arg| matches.get_raw(arg.get_id().as_str()).map(Iterator::count);
    let origin = |arg: &Arg| match campaign.as_ref().and_then(|campaign| campaign.line(arg)) {
        Some(line) if is_given(&given, arg) && count(result, arg) > count(&given, arg) => {
            format!("command line and {}:{line}", source.name)
        }
        _ if is_given(&given, arg) => "command line".to_owned(),
        Some(line) => format!("{}:{line}", source.name),
        None => "default".to_owned(),
    };
    print(session, header, flags(&command), result, origin)?;
    Ok(Expanded::Printed)
}

/// A file with campaigns. It is empty if there is none.
#[derive(Default)]
struct ConfigFile {
    /// The directory at which its paths start.
    base: PathBuf,
    name: String,
    text: String,
}

impl ConfigFile {
    fn read(session: &Session<'_>, path: &Path, base: PathBuf) -> Result<Self, Error> {
        Ok(Self { base, name: path.display().to_string(), text: read_text(session, path)? })
    }

    fn of_project(session: &Session<'_>) -> Result<Self, Error> {
        let Some(project) = project::here(session) else { return Ok(Self::default()) };
        Self::read(session, &project.join(FILE), project)
    }

    fn of_fuzz(session: &Session<'_>, given: &ArgMatches) -> Result<Self, Error> {
        if let Some(run) = given.get_one::<PathBuf>("resume") {
            return Self::read(session, &run.join(CAMPAIGN), PathBuf::new());
        }
        // A file further up may belong to another program, so it is read only for a name that needs it.
        let is_needed = given.get_one::<String>("target").is_some_and(|name| session.target(name).is_err());
        if is_needed || session.at(FILE.as_ref()).exists() {
            Self::of_project(session)
        } else {
            Ok(Self::default())
        }
    }

    fn source(&self) -> Source<'_> {
        Source { name: &self.name, text: &self.text }
    }
}

/// The flags of `fuzz`, and its target.
fn flags(command: &Command) -> impl Iterator<Item = &Arg> {
    command.find_subcommand(FUZZ).into_iter().flat_map(Command::get_arguments)
}

/// The name of a flag in the file.
fn key(arg: &Arg) -> &str {
    arg.get_long().unwrap_or(arg.get_id().as_str())
}

/// Whether a key of the file, in any case and with `_` for `-`, is the flag's name.
fn is_named(arg: &Arg, written: &str) -> bool {
    key(arg) == toml_file::key(written)
}

/// Whether the flag can be repeated, and is a list in the file.
fn is_list(arg: &Arg) -> bool {
    matches!(arg.get_action(), ArgAction::Append)
}

/// Whether the flag is on the command line.
fn is_given(given: &ArgMatches, arg: &Arg) -> bool {
    given.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine)
}

/// A flag with a value as one argument.
fn argument(arg: &Arg, value: &OsStr) -> OsString {
    let Some(name) = arg.get_long() else { return value.to_owned() };
    let mut text = OsString::from(format!("--{name}"));
    if arg.get_action().takes_values() {
        text.push("=");
        text.push(value);
    }
    text
}

/// A campaign of the file.
struct Campaign<'a> {
    source: &'a Source<'a>,
    /// Where the campaign's name is.
    at: Range<usize>,
    options: &'a DeTable<'a>,
}

/// A value of a campaign, as the command line takes it.
struct Item<'a> {
    arg: &'a Arg,
    value: String,
    at: Range<usize>,
    /// Whether the value comes from a table. The command line replaces a whole list, but in a table only the
    /// settings that it names.
    is_of_table: bool,
}

impl Item<'_> {
    /// Whether the value applies, because the command line does not override it.
    fn applies(&self, given: &ArgMatches) -> bool {
        let mut values = given.get_raw(self.arg.get_id().as_str()).into_iter().flatten();
        !is_given(given, self.arg)
            || self.is_of_table
                && !values.any(|value| settings::have_same_name(&value.to_string_lossy(), &self.value))
    }
}

impl<'a> Campaign<'a> {
    /// The one campaign of a run directory.
    fn only(source: &'a Source<'a>, file: &'a DeTable<'a>) -> Option<Self> {
        let (name, options) = file.iter().next()?;
        Some(Self { source, at: name.span(), options: options.get_ref().as_table()? })
    }

    /// The campaign of that name, or none if it is the name of a target.
    fn find(
        session: &Session<'_>,
        source: &'a Source<'a>,
        file: &'a DeTable<'a>,
        name: &str,
    ) -> Result<Option<Self>, Error> {
        let found = file.iter().find(|(key, _)| key.get_ref() == name);
        let found = found.and_then(|(key, value)| Some((key.span(), value.get_ref().as_table()?)));
        match (found, session.target(name)) {
            (Some((at, options)), Err(_)) => Ok(Some(Self { source, at, options })),
            (_, Ok(_)) => project::refuse_ambiguous(session, name).map(|()| None),
            (None, Err(error)) if file.is_empty() && session.at(FILE.as_ref()).exists() => {
                Err(Error::Usage(format!("{FILE} has no campaigns; {error}")))
            }
            (None, Err(error)) if file.is_empty() => Err(error),
            (None, Err(_)) => {
                let targets = session.targets.iter().map(|target| target.name);
                let campaigns = file.keys().map(|key| key.get_ref().as_ref());
                Err(Error::unknown("target or campaign", name, targets.chain(campaigns)))
            }
        }
    }

    /// The line that sets the flag.
    fn line(&self, arg: &Arg) -> Option<usize> {
        let (name, _) = self.options.iter().find(|(name, _)| is_named(arg, name.get_ref()))?;
        Some(place(self.source.text, name.span().start).0)
    }

    /// The campaign of `misrule.toml` that `fuzz` starts or resumes.
    fn named(
        &self,
        session: &Session<'_>,
        command: &Command,
        given: &ArgMatches,
        base: &Path,
    ) -> Option<Named> {
        if let Some(run) = given.get_one::<PathBuf>("resume") {
            let project = project::here(session).or_else(|| project::of(session, run)).unwrap_or_default();
            return Some(Named { tie: Tie::of_run(&session.at(run))?, project });
        }
        let items = self.items(session, command, base).ok()?;
        let dropped = items.into_iter().filter(|item| key(item.arg) == SET && !item.applies(given));
        let typed = given.get_raw(SET).into_iter().flatten().map(|it| it.to_string_lossy().into_owned());
        let except = dropped.map(|item| item.value).chain(typed).map(|it| settings::table_of(&it)).collect();
        let tie = Tie { name: given.get_one::<String>("target")?.clone(), except };
        Some(Named { tie, project: base.to_owned() })
    }

    /// The campaign's target, which must have the settings among `items`.
    fn target<'s>(&self, session: &Session<'s>, items: &[Item<'_>]) -> Result<&'s Target, Error> {
        let target = items.iter().find(|item| item.arg.is_positional());
        let known = session.target_or_only(target.map(|item| item.value.as_str())).map_err(|error| {
            self.source.error(target.map_or(&self.at, |item| &item.at), &error.to_string())
        })?;
        for item in items.iter().filter(|item| item.is_of_table) {
            settings::check(known, &item.value).map_err(|problem| self.source.error(&item.at, &problem))?;
        }
        Ok(known)
    }

    /// Rebuilds `arguments` from the command line and, for all other flags, from the campaign. Returns them
    /// parsed.
    fn apply(
        &self,
        session: &Session<'_>,
        command: &Command,
        given: &ArgMatches,
        base: &Path,
        arguments: &mut Vec<OsString>,
    ) -> Result<ArgMatches, Error> {
        let items = self.items(session, command, base)?;
        self.target(session, &items)?;
        arguments.truncate(1);
        arguments.push(FUZZ.into());
        for arg in flags(command).filter(|arg| is_given(given, arg)) {
            let values = given.get_raw(arg.get_id().as_str()).into_iter().flatten();
            arguments.extend(values.map(|value| argument(arg, value)));
        }
        let others = items.iter().filter(|item| item.applies(given));
        arguments.extend(others.map(|item| argument(item.arg, item.value.as_ref())));
        let matches = command.clone().try_get_matches_from(arguments.iter());
        matches.map_err(|error| self.refused(&items, &error))
    }

    /// The values of the campaign. Checks only their types; clap checks the rest.
    fn items<'b>(
        &self,
        session: &Session<'_>,
        command: &'b Command,
        base: &Path,
    ) -> Result<Vec<Item<'b>>, Error> {
        self.source.check_keys(self.options)?;
        let mut items = Vec::new();
        for (name, value) in self.options {
            let arg = self.flag(command, name.get_ref(), &name.span())?;
            if let (SET, DeValue::Table(table)) = (key(arg), value.get_ref()) {
                let all = settings::of(self.source, table)?;
                items.extend(all.into_iter().map(|(value, at)| Item { arg, value, at, is_of_table: true }));
                continue;
            }
            let takes_values = arg.get_action().takes_values();
            let list = match value.get_ref() {
                DeValue::Array(list) if is_list(arg) => &list[..],
                _ => slice::from_ref(value),
            };
            if let Some(extra) = list.get(LIST_MAX) {
                return Err(self
                    .source
                    .error(&extra.span(), &format!("a list has at most {LIST_MAX} values")));
            }
            for value in list {
                let text = match (value.get_ref(), scalar(value.get_ref())) {
                    (DeValue::Boolean(false), _) if !takes_values => continue,
                    (DeValue::Boolean(true), _) if !takes_values => String::new(),
                    (_, Some(text)) if PATHS.contains(&key(arg)) => base.join(text).display().to_string(),
                    (_, Some(text)) if key(arg) == "faults" => settings::faults_from(session, base, &text),
                    (_, Some(text)) if takes_values => text,
                    _ => {
                        let expected = match (takes_values, is_list(arg)) {
                            (false, _) => "true or false",
                            (true, false) => "a string or a number",
                            (true, true) => "a list of strings",
                        };
                        let problem = format!("`{}` must be {expected}", name.get_ref());
                        return Err(self.source.error(&value.span(), &problem));
                    }
                };
                items.push(Item { arg, value: text, at: value.span(), is_of_table: false });
            }
        }
        Ok(items)
    }

    /// The flag that a key stands for.
    fn flag<'b>(&self, command: &'b Command, name: &str, at: &Range<usize>) -> Result<&'b Arg, Error> {
        let problem = match flags(command).find(|arg| is_named(arg, name)) {
            Some(arg) if !NOT_KEYS.contains(&key(arg)) => return Ok(arg),
            Some(arg) => format!("`{name}` works only on the command line: --{}", key(arg)),
            None => {
                let known = flags(command).map(key).filter(|key| !NOT_KEYS.contains(key));
                Error::unknown("key", name, known).to_string()
            }
        };
        Err(self.source.error(at, &problem))
    }

    /// An error of clap, placed at the value that it names, or else at the campaign.
    fn refused(&self, items: &[Item<'_>], error: &clap::Error) -> Error {
        let is =
            |kind, text: &str| matches!(error.get(kind), Some(ContextValue::String(known)) if known == text);
        let item = items.iter().find(|item| {
            is(ContextKind::InvalidArg, &item.arg.to_string()) && is(ContextKind::InvalidValue, &item.value)
        });
        let text = error.render().to_string();
        // Usage and hints about the command line follow.
        let problem = text.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ");
        self.source.error(item.map_or(&self.at, |item| &item.at), problem)
    }
}

/// Prints each flag's value and origin: as a campaign that can be pasted into the file, or as a JSON object.
fn print<'a>(
    session: &mut Session<'_>,
    header: &str,
    flags: impl Iterator<Item = &'a Arg>,
    matches: &ArgMatches,
    origin: impl Fn(&Arg) -> String,
) -> Result<(), Error> {
    let mut object = Map::new();
    let mut rows = Vec::new();
    let mut unset = Vec::new();
    for arg in flags.filter(|arg| !NOT_KEYS.contains(&key(arg))) {
        let values = matches.get_raw(arg.get_id().as_str()).into_iter().flatten();
        let mut values = values.map(|value| typed(arg, &value.to_string_lossy()));
        let name = key(arg);
        let from = origin(arg);
        let value = if is_list(arg) { values.collect() } else { values.next().unwrap_or_default() };
        match &value {
            Value::Null => unset.push(name),
            Value::Array(list) => {
                let list: Vec<String> = list.iter().map(Value::to_string).collect();
                rows.push((format!("{name} = [{}]", list.join(", ")), from.clone()));
            }
            _ => rows.push((format!("{name} = {value}"), from.clone())),
        }
        object.insert(name.to_owned(), json!({ "value": value, "from": from }));
    }
    if matches.get_flag("json") {
        return write_json(session, &Value::Object(object));
    }
    let width = rows
        .iter()
        .map(|(row, _)| row.chars().count())
        .filter(|width| *width <= 100)
        .max()
        .unwrap_or_default();
    let rows: Vec<String> = rows.iter().map(|(row, from)| format!("{row:width$}  # {from}\n")).collect();
    let text = format!("[{header}]\n{}# not set: {}\n", rows.concat(), unset.join(", "));
    Ok(write!(session.out, "{}", plain(&text))?)
}

/// A value as JSON. TOML writes strings, integers and booleans the same way.
fn typed(arg: &Arg, value: &str) -> Value {
    if !arg.get_action().takes_values() {
        return (value == "true").into();
    }
    if key(arg) == JOIN {
        return secret::url(value).into();
    }
    let number = value.parse::<i64>().ok().filter(|number| number.to_string() == value);
    number.map_or_else(|| value.into(), Value::from)
}
