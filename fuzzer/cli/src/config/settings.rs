//! The settings of a campaign as a TOML table. A schedule stores each setting on one line, so a nested table
//! becomes JSON.

use crate::exit::Error;
use misrule_host::toml_file::{self, Source, scalar};
use misrule_world::{Settings, Target};
use serde_json::Value;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

fn json(source: &Source<'_>, value: &Spanned<DeValue<'_>>) -> Result<Value, Error> {
    if let DeValue::Table(table) = value.get_ref() {
        return table
            .iter()
            .map(|(key, value)| Ok((key.get_ref().to_string(), json(source, value)?)))
            .collect();
    }
    let text = scalar(value.get_ref())
        .ok_or_else(|| source.error(&value.span(), "a setting must be a string, a number or a table"))?;
    Ok(text.replace("\r\n", "\n").into())
}

/// Each setting as `NAME=VALUE`, with its position in the file.
pub(super) fn of(source: &Source<'_>, table: &DeTable<'_>) -> Result<Vec<(String, Range<usize>)>, Error> {
    source.check_keys(table)?;
    let mut all = Vec::new();
    for (name, value) in table {
        let text = match json(source, value)? {
            Value::String(text) => text.trim().lines().map(str::trim).collect::<Vec<_>>().join(" "),
            table => table.to_string(),
        };
        all.push((format!("{}={text}", toml_file::key(name.get_ref())), name.span()));
    }
    Ok(all)
}

pub(super) fn check(target: &Target, setting: &str) -> Result<(), String> {
    let (name, value) = setting.split_once('=').unwrap_or_default();
    Settings::resolve(&target.settings, &[(name.to_owned(), value.to_owned())])
        .map(drop)
        .map_err(|error| error.to_string())
}

/// Whether both set the same setting.
pub(super) fn have_same_name(one: &str, other: &str) -> bool {
    let name = |text: &str| toml_file::key(text.split('=').next().unwrap_or_default().trim());
    name(one) == name(other)
}

/// The position of the key `NAME` or `NAME.KEY` in the file.
pub(super) fn position_of(table: &DeTable<'_>, path: &str) -> Option<Range<usize>> {
    let (name, inner) = path.split_once('.').unwrap_or((path, ""));
    let (key, value) = table.iter().find(|(key, _)| toml_file::key(key.get_ref()) == name)?;
    let inner = value.get_ref().as_table().and_then(|table| table.keys().find(|key| key.get_ref() == inner));
    Some(inner.unwrap_or(key).span())
}
