//! Settings of targets: typed, with ranges and defaults.

use crate::schedule::vocabulary::{did_you_mean, nearest};
use crate::support::spelling;
use std::collections::BTreeMap;
use std::fmt;

/// The value of a setting that takes several words and has none.
const NONE: &str = "none";

/// One setting of a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The name on the command line.
    pub name: &'static str,
    /// The values that the setting accepts.
    pub kind: SettingKind,
    /// One line of help.
    pub help: &'static str,
}

/// The values that the setting accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SettingKind {
    /// A whole number in a range, both ends included.
    Integer {
        /// Smallest value.
        min: u64,
        /// Largest value.
        max: u64,
        /// Value when not set.
        default: u64,
    },
    /// One of some words.
    Words {
        /// The words.
        words: Vec<&'static str>,
        /// Value when not set.
        default: &'static str,
    },
    /// Some of these words, joined by `+`, or `none`, which is the default.
    SomeOf(Vec<&'static str>),
    /// Any text on one line, such as a command; empty when not set.
    Text,
}

impl Setting {
    /// A whole number from `min` to `max`.
    pub fn integer(name: &'static str, min: u64, max: u64, default: u64, help: &'static str) -> Self {
        Self { name, kind: SettingKind::Integer { min, max, default }, help }
    }

    /// One of `words`.
    pub fn words(
        name: &'static str,
        words: Vec<&'static str>,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self { name, kind: SettingKind::Words { words, default }, help }
    }

    /// `on` or `off`.
    pub fn switch(name: &'static str, default: bool, help: &'static str) -> Self {
        Self::words(name, vec!["on", "off"], if default { "on" } else { "off" }, help)
    }

    /// Some of `words`, joined by `+`; none of them unless it is set.
    pub fn some_of(name: &'static str, words: Vec<&'static str>, help: &'static str) -> Self {
        Self { name, kind: SettingKind::SomeOf(words), help }
    }

    /// Any text on one line; empty unless it is set.
    pub fn text(name: &'static str, help: &'static str) -> Self {
        Self { name, kind: SettingKind::Text, help }
    }

    /// The value when not set.
    pub fn default_value(&self) -> String {
        match &self.kind {
            SettingKind::Integer { default, .. } => default.to_string(),
            SettingKind::Words { default, .. } => (*default).to_owned(),
            SettingKind::SomeOf(_) => NONE.to_owned(),
            SettingKind::Text => String::new(),
        }
    }

    /// Describes the values that the setting accepts, for help and errors.
    pub fn values(&self) -> String {
        match &self.kind {
            SettingKind::Integer { min, max, .. } => format!("{min}..{max}"),
            SettingKind::Words { words, .. } => words.join("|"),
            SettingKind::SomeOf(words) => format!("{NONE}, or some of {} joined by +", words.join("|")),
            SettingKind::Text => "text on one line, without white space around it".to_owned(),
        }
    }

    /// The setting that `name` spells, in any case. A text setting needs its exact name: it may hold a
    /// command, which callers look up by that name to ask before they run it.
    #[doc(hidden)]
    pub fn find<'a>(known: &'a [Self], name: &str) -> Option<&'a Self> {
        let setting = &known[spelling::position(name, known.iter().map(|setting| setting.name))?];
        (setting.kind != SettingKind::Text || setting.name == name).then_some(setting)
    }

    /// The value that `typed` spells, if the setting takes it. Case, spaces and a comment after the value do
    /// not matter, except in text.
    fn value(&self, typed: &str) -> Option<String> {
        if self.accepts(typed) {
            return Some(typed.to_owned());
        }
        let bare = typed.split_once(" #").map_or(typed, |(value, _)| value);
        let among = |words: &[&'static str], word: &str| {
            Some(words[spelling::position(word, words.iter().copied())?])
        };
        let value = match &self.kind {
            SettingKind::Integer { .. } => spelling::plain(bare),
            SettingKind::Words { words, .. } => among(words, bare)?.to_owned(),
            SettingKind::SomeOf(_) if spelling::plain(bare) == NONE => NONE.to_owned(),
            SettingKind::SomeOf(words) => {
                bare.split('+').map(|word| among(words, word)).collect::<Option<Vec<_>>>()?.join("+")
            }
            SettingKind::Text => typed.trim().to_owned(),
        };
        self.accepts(&value).then_some(value)
    }

    fn accepts(&self, value: &str) -> bool {
        match &self.kind {
            SettingKind::Integer { min, max, .. } => {
                value.parse::<u64>().is_ok_and(|value| (*min..=*max).contains(&value))
            }
            SettingKind::Words { words, .. } => words.contains(&value),
            SettingKind::SomeOf(words) => value == NONE || value.split('+').all(|word| words.contains(&word)),
            SettingKind::Text => value == value.trim() && !value.contains(char::is_control),
        }
    }
}

/// A setting that does not exist or a value that it does not take. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SettingError {
    /// No setting of that name.
    Unknown {
        /// The name asked for.
        name: String,
        /// The setting that was perhaps meant.
        near: Option<String>,
    },
    /// The setting does not take the value.
    Value {
        /// The setting.
        name: String,
        /// The value asked for.
        value: String,
        /// The values that the setting accepts.
        values: String,
        /// The value that was perhaps meant.
        near: Option<String>,
    },
}

impl fmt::Display for SettingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let near = match self {
            Self::Unknown { name, near } => {
                write!(f, "unknown setting `{name}`")?;
                near
            }
            Self::Value { name, value, values, near } => {
                write!(f, "setting `{name}` does not take `{value}`; it takes {values}")?;
                near
            }
        };
        f.write_str(&did_you_mean(near.as_deref()))
    }
}

impl std::error::Error for SettingError {}

/// The values of all settings of a target.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings(BTreeMap<&'static str, String>);

impl Settings {
    /// The defaults of `known`, overridden by `given`. Case and spaces do not matter, except in text.
    ///
    /// # Errors
    /// A name that is not known, or a value out of range.
    pub fn resolve(known: &[Setting], given: &[(String, String)]) -> Result<Self, SettingError> {
        let mut values: BTreeMap<_, _> = known.iter().map(|s| (s.name, s.default_value())).collect();
        for (name, value) in given {
            let Some(setting) = Setting::find(known, name) else {
                let near = nearest(name, known.iter().map(|setting| setting.name)).map(str::to_owned);
                return Err(SettingError::Unknown { name: name.clone(), near });
            };
            let Some(value) = setting.value(value) else {
                let near = match &setting.kind {
                    SettingKind::Words { words, .. } | SettingKind::SomeOf(words) => {
                        nearest(value, words.iter().copied()).map(str::to_owned)
                    }
                    SettingKind::Integer { .. } | SettingKind::Text => None,
                };
                let name = name.clone();
                let value = value.clone();
                return Err(SettingError::Value { name, value, values: setting.values(), near });
            };
            values.insert(setting.name, value);
        }
        Ok(Self(values))
    }

    /// The value of a whole-number setting.
    ///
    /// # Panics
    /// If the target has no such setting.
    pub fn integer(&self, name: &str) -> u64 {
        self.word(name).parse().unwrap_or_else(|_| panic!("setting `{name}` is not a whole number"))
    }

    /// The value of a setting as text.
    ///
    /// # Panics
    /// If the target has no such setting.
    pub fn word(&self, name: &str) -> &str {
        self.0.get(name).unwrap_or_else(|| panic!("the target declares no setting `{name}`"))
    }

    /// Whether a switch is on.
    ///
    /// # Panics
    /// If the target has no such setting.
    pub fn is_on(&self, name: &str) -> bool {
        self.word(name) == "on"
    }

    /// Whether a setting that takes several words includes `word`. False if the target has no such setting.
    pub fn has(&self, name: &str, word: &str) -> bool {
        self.0.get(name).is_some_and(|value| value.split('+').any(|known| known == word))
    }

    /// All names and values, in the order of names.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.0.iter().map(|(name, value)| (*name, value.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::{Setting, Settings};

    fn resolve(known: &[Setting], name: &str, value: &str) -> Option<Settings> {
        Settings::resolve(known, &[(name.to_owned(), value.to_owned())]).ok()
    }

    #[test]
    fn typed_values_equal_the_clean_ones() {
        let known = [
            Setting::integer("clients", 0, 99, 2, ""),
            Setting::switch("pre-vote", false, ""),
            Setting::some_of("without", vec!["a-b", "c"], ""),
            Setting::text("node", ""),
        ];
        for (typed, clean) in [
            (("CLIENTS ", " 3 # why"), ("clients", "3")),
            (("Pre-Vote", "ON"), ("pre-vote", "on")),
            (("without", "A-B + c"), ("without", "a-b+c")),
            (("without", "None"), ("without", "none")),
            (("node", " ./My Node # 1"), ("node", "./My Node # 1")),
        ] {
            assert_eq!(resolve(&known, typed.0, typed.1).unwrap().word(clean.0), clean.1);
        }
        assert_eq!(resolve(&known, "clients", "1 2"), None);
        assert_eq!(resolve(&known, "NODE", "./node"), None);
    }
}
