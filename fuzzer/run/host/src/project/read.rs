//! Reads the targets that `misrule.toml` names. `fuzz` reads and checks the other keys of a campaign.

use super::scenarios::is_scenarios;
use super::{FILE, NamedTarget, settings};
use crate::exit::Error;
use crate::files::read_text;
use crate::session::Session;
use crate::toml_file::{self, Source, Value, scalar};
use crate::{migrate, numbers};
use std::path::Path;
use toml::de::{DeTable, DeValue};

/// The campaigns of a file, in today's words.
///
/// # Errors
/// The text is not TOML, or has a key outside all campaigns.
pub fn campaigns<'a>(session: &Session<'_>, source: &Source<'a>) -> Result<DeTable<'a>, Error> {
    let entries = source.parse()?.into_iter();
    let mut file: DeTable<'a> = entries.filter(|(key, value)| !is_scenarios(key.get_ref(), value)).collect();
    for (key, value) in &mut file {
        let DeValue::Table(campaign) = value.get_mut() else {
            let problem = format!("`{key}` is not in a campaign; put it below a line like [nightly]");
            return Err(source.error(&key.span(), &problem));
        };
        migrate::campaign(session, campaign);
    }
    Ok(file)
}

/// The targets of all campaigns of a project.
///
/// # Errors
/// The first mistake in the file, with its position.
pub fn named_targets(session: &Session<'_>, project: &Path) -> Result<Vec<NamedTarget>, Error> {
    selected(session, project, None)
}

/// The target of the campaign `name` in the project of `path`. `None` for the name of a registered target.
///
/// # Errors
/// The first mistake in that campaign, with its position.
pub fn named_target(session: &Session<'_>, path: &Path, name: &str) -> Result<Option<NamedTarget>, Error> {
    refuse_ambiguous(session, name)?;
    let Some(project) = super::of(session, path).filter(|_| session.target(name).is_err()) else {
        return Ok(None);
    };
    Ok(selected(session, &project, Some(name))?.pop())
}

/// Refuses the name of a target that a campaign in the working directory has too. A command would otherwise
/// test the target, and say nothing about the user's system. A file further up may belong to another program.
///
/// # Errors
/// Both have this name.
pub fn refuse_ambiguous(session: &Session<'_>, name: &str) -> Result<(), Error> {
    let Ok(text) = session.target(name).and_then(|_| read_text(session, FILE.as_ref())) else {
        return Ok(());
    };
    let source = Source { name: FILE, text: &text };
    let file = campaigns(session, &source).unwrap_or_default();
    let problem = format!("`{name}` is also the name of a target; rename this campaign");
    file.keys()
        .find(|key| key.get_ref() == name)
        .map_or(Ok(()), |key| Err(source.error(&key.span(), &problem)))
}

fn selected(session: &Session<'_>, project: &Path, wanted: Option<&str>) -> Result<Vec<NamedTarget>, Error> {
    let path = project.join(FILE);
    let source = Source { name: &path.display().to_string(), text: &read_text(session, &path)? };
    let is_wanted = |name: &str| wanted.is_none_or(|wanted| wanted == name);
    let mut all = Vec::new();
    for (name, table) in &campaigns(session, &source)? {
        let Some(table) = table.get_ref().as_table().filter(|_| is_wanted(name.get_ref())) else { continue };
        source.check_keys(table)?;
        let get = |key: &str| table.iter().find(|(it, _)| toml_file::key(it.get_ref()) == key).map(|it| it.1);
        let texts_of = |key: &str| get(key).map_or(Ok(Vec::new()), |value| texts(&source, value));
        let text_of = |key: &str| get(key).map(|value| text(&source, value)).transpose();
        let target = match (text_of("target")?, session.target_or_only(None)) {
            (Some(target), _) => target,
            (None, Ok(only)) => only.name.to_owned(),
            // The campaign is for another program, which has only one target.
            (None, Err(_)) if wanted.is_none() => continue,
            (None, Err(error)) => return Err(source.error(&name.span(), &error.to_string())),
        };
        all.push(NamedTarget {
            name: name.get_ref().to_string(),
            project: project.to_owned(),
            set: get("set").map_or(Ok(Vec::new()), |value| set(session, &source, &target, value))?,
            has_set_table: get("set").is_some_and(|value| value.get_ref().is_table()),
            target,
            contract: text_of("contract")?,
            faults: text_of("faults")?.map(|faults| settings::faults_from(session, project, &faults)),
            vary: texts_of("vary")?,
            strategy: text_of("strategy")?,
            lens: Some(texts_of("lens")?.join(",")).filter(|names| !names.is_empty()),
            keys: table.keys().map(|key| toml_file::key(key.get_ref())).collect(),
        });
    }
    Ok(all)
}

/// One text, or a list of them.
fn texts(source: &Source<'_>, value: &Value<'_>) -> Result<Vec<String>, Error> {
    match value.get_ref() {
        DeValue::Array(list) => list.iter().map(|value| text(source, value)).collect(),
        _ => Ok(vec![text(source, value)?]),
    }
}

fn text(source: &Source<'_>, value: &Value<'_>) -> Result<String, Error> {
    scalar(value.get_ref()).ok_or_else(|| source.error(&value.span(), "this must be a string or a number"))
}

fn set(
    session: &Session<'_>,
    source: &Source<'_>,
    target: &str,
    value: &Value<'_>,
) -> Result<Vec<(String, String)>, Error> {
    let one = |value: &Value<'_>| text(source, value).map(|text| (text, value.span()));
    let written = match value.get_ref() {
        DeValue::Table(table) => settings::of(source, table)?,
        DeValue::Array(list) => list.iter().map(one).collect::<Result<_, _>>()?,
        _ => vec![one(value)?],
    };
    let checked = |setting: &str| {
        let (name, value) = numbers::setting(setting)?;
        // The target may be one of another program.
        if let Ok(target) = session.target(target) {
            settings::check(target, &format!("{name}={value}"))?;
        }
        Ok((toml_file::key(&name), value))
    };
    written.iter().map(|(text, at)| checked(text).map_err(|why: String| source.error(at, &why))).collect()
}
