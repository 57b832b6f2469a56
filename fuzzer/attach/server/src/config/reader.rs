//! Reads the settings that are texts, for the whole cluster or for one role.

use crate::patterns::Named;
use misrule_launch::{check_variable, with_variables};
use misrule_world::{Settings, SetupError};
use regex_lite::Regex;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt::Display;

pub(super) fn invalid(name: &str, why: impl Display) -> SetupError {
    SetupError::of_setting(name, why)
}

/// Whether a name can be a word of schedules and reports.
pub(super) fn is_word(name: &str) -> bool {
    (1..=40).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
}

/// The items of a list such as `a, b`.
pub(super) fn items(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|item| !item.is_empty())
}

/// A value as the text of a setting. `misrule.toml` gives numbers as strings, and `--set` may not.
pub(super) fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), |text| text.trim().to_owned())
}

#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    pub(super) settings: &'a Settings,
    /// The name of a role, and its keys. They take precedence over the settings.
    pub(super) role: Option<(&'a str, &'a Map<String, Value>)>,
}

impl Reader<'_> {
    /// The role's own value for a key.
    pub(super) fn own(&self, name: &str) -> Option<String> {
        self.role?.1.get(name).map(text_of)
    }

    /// An error in `NAME` or `NAME.KEY`, at the place that has set it.
    pub(super) fn invalid(&self, path: &str, why: impl Display) -> SetupError {
        let has = |keys: &Map<String, Value>| match path.split_once('.') {
            Some((name, key)) => keys.get(name).is_some_and(|table| table.get(key).is_some()),
            None => keys.contains_key(path),
        };
        match self.role {
            Some((role, keys)) if has(keys) => invalid(&format!("roles.{role}.{path}"), why),
            _ => invalid(path, why),
        }
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        Some(self.own(name).unwrap_or_else(|| self.settings.word(name).to_owned()))
            .filter(|it| !it.is_empty())
    }

    /// A role's table adds to that of the cluster.
    pub(super) fn table<T: DeserializeOwned>(&self, name: &str) -> Result<BTreeMap<String, T>, SetupError> {
        let mut all = Map::new();
        for text in [Self { role: None, ..*self }.text(name), self.own(name)].into_iter().flatten() {
            let wrong = |why| self.invalid(name, format!("it must be a table, or a JSON object: {why}"));
            all.append(&mut serde_json::from_str(&text).map_err(wrong)?);
        }
        let read = |(key, value): (String, Value)| match T::deserialize(&value) {
            Ok(value) => Ok((key, value)),
            Err(_) if name == "files" && value.is_object() => {
                Err(self.invalid(name, format_args!("the name that begins with `{key}.` needs quotes")))
            }
            Err(error) => Err(self.invalid(&format!("{name}.{key}"), error)),
        };
        all.into_iter().map(read).collect()
    }

    /// A table whose keys become words of schedules and reports.
    pub(super) fn named<T: DeserializeOwned>(&self, name: &str) -> Result<BTreeMap<String, T>, SetupError> {
        let table = self.table(name)?;
        match table.keys().find(|key| !is_word(key)) {
            Some(key) => {
                Err(self.invalid(name, format_args!("`{key}` must be up to 40 letters, digits, `-` and `_`")))
            }
            None => Ok(table),
        }
    }

    /// An entry of the table `env`. `fill` may change each value that it takes from the shell.
    pub(super) fn variable(
        &self,
        name: String,
        text: &str,
        fill: impl Fn(String) -> String,
    ) -> Result<(String, String), SetupError> {
        check_variable(&name).map_err(|why| self.invalid("env", why))?;
        let value = with_variables(text, fill).map_err(|why| self.invalid(&format!("env.{name}"), why))?;
        Ok((name, value))
    }

    pub(super) fn pattern(&self, name: &str) -> Result<Option<Regex>, SetupError> {
        self.text(name).as_deref().map(Regex::new).transpose().map_err(|error| self.invalid(name, error))
    }

    pub(super) fn patterns(&self, name: &str) -> Result<Named, SetupError> {
        let read = |(key, text): (String, String)| match Regex::new(&text) {
            Ok(pattern) => Ok((key, pattern)),
            Err(error) => Err(self.invalid(&format!("{name}.{key}"), error)),
        };
        self.named(name)?.into_iter().map(read).collect()
    }
}
