//! The settings of a campaign as a TOML table. A schedule stores each setting on one line, so a nested table
//! becomes JSON.

use crate::exit::Error;
use crate::session::Session;
use crate::toml_file::{self, Source, scalar};
use misrule_world::{FaultProfile, Settings, Target};
use serde_json::Value;
use std::ops::Range;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A value as JSON, in which numbers are strings.
///
/// # Errors
/// The value is or holds neither a string, a number nor a table.
pub fn json(source: &Source<'_>, value: &Spanned<DeValue<'_>>) -> Result<Value, Error> {
    if let DeValue::Table(table) = value.get_ref() {
        return table
            .iter()
            .map(|(key, value)| Ok((key.get_ref().to_string(), json(source, value)?)))
            .collect();
    }
    let hint = if value.get_ref().is_array() { "; write a list as one string" } else { "" };
    let wrong =
        || source.error(&value.span(), &format!("a setting must be a string, a number or a table{hint}"));
    let text = scalar(value.get_ref()).ok_or_else(wrong)?;
    Ok(text.replace("\r\n", "\n").into())
}

/// Joins the lines of a long command.
pub fn one_line(text: &str) -> String {
    text.trim().lines().map(str::trim).collect::<Vec<_>>().join(" ")
}

/// Each setting as `NAME=VALUE`, with its position in the file.
///
/// # Errors
/// A key comes twice, or a value has the wrong type.
pub fn of(source: &Source<'_>, table: &DeTable<'_>) -> Result<Vec<(String, Range<usize>)>, Error> {
    source.check_keys(table)?;
    let mut all = Vec::new();
    for (name, value) in table {
        let text = match json(source, value)? {
            Value::String(text) => one_line(&text),
            table => table.to_string(),
        };
        all.push((format!("{}={text}", toml_file::key(name.get_ref())), name.span()));
    }
    Ok(all)
}

/// The value of `faults` in a project's file, as it would be typed in the working directory.
pub fn faults_from(session: &Session<'_>, project: &Path, value: &str) -> String {
    let file = value.rsplit_once(':').map_or(value, |(file, _)| file);
    let is_file = FaultProfile::named(value).is_none() && session.at(&project.join(file)).is_file();
    if is_file { project.join(value).display().to_string() } else { value.to_owned() }
}

/// Checks a `NAME=VALUE`.
///
/// # Errors
/// The target has no such setting, or the setting no such value.
pub fn check(target: &Target, setting: &str) -> Result<(), String> {
    let (name, value) = setting.split_once('=').unwrap_or_default();
    Settings::resolve(&target.settings, &[(name.to_owned(), value.to_owned())])
        .map(drop)
        .map_err(|error| error.to_string())
}

/// Whether both set the same setting.
pub fn have_same_name(one: &str, other: &str) -> bool {
    name_of(one) == name_of(other)
}

/// Whether both set the same setting or entry, or one sets a table that holds the other.
pub fn overlap(one: &str, other: &str) -> bool {
    name_of(one).split('.').zip(name_of(other).split('.')).all(|(one, other)| one == other)
}

/// The name in a `NAME=VALUE`, in its usual spelling.
pub fn name_of(setting: &str) -> String {
    toml_file::key(setting.split('=').next().unwrap_or_default().trim())
}

/// The same, but `env` for `env.MODE=new`.
pub fn table_of(setting: &str) -> String {
    name_of(setting.split('.').next().unwrap_or_default())
}

/// The position of the key `NAME` or `NAME.KEY` in the file.
pub fn position_of(table: &DeTable<'_>, path: &str) -> Option<Range<usize>> {
    let (name, inner) = path.split_once('.').unwrap_or((path, ""));
    let (key, value) = table.iter().find(|(key, _)| toml_file::key(key.get_ref()) == name)?;
    let inner = value.get_ref().as_table().and_then(|table| table.keys().find(|key| key.get_ref() == inner));
    Some(inner.unwrap_or(key).span())
}
