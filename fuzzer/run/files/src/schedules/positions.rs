//! Points an error in a schedule's setup at the line of the header that causes it.

use crate::described::Described;
use crate::migrate::Stored;
use misrule_host::exit::Error;
use misrule_host::project;
use misrule_world::text::HeaderLines;
use misrule_world::{Contract, Header, Setting, Settings, Setup, SetupError, Target};
use std::fmt::Display;
use std::slice;

/// Settings that replace those of a header.
pub(super) struct Replaced<'a> {
    pub(super) settings: &'a [(String, String)],
    /// Where they come from, for errors.
    by: String,
}

impl<'a> Replaced<'a> {
    pub(super) fn of_project(described: &'a Described) -> Self {
        Self { settings: &described.settings, by: format!("[{}] of {}", described.tie.name, project::FILE) }
    }

    /// A campaign that the command line names has been turned into flags.
    pub(super) fn of_flags(settings: &'a [(String, String)]) -> Self {
        Self { settings, by: "--set or the campaign".to_owned() }
    }
}

/// Where a file states its target, its settings and its contract.
pub(super) struct Positions<'a> {
    shown: &'a str,
    lines: HeaderLines,
    written: Vec<(String, String)>,
    replaced: Option<&'a Replaced<'a>>,
}

impl<'a> Positions<'a> {
    pub(super) fn new(shown: &'a str, stored: &Stored, replaced: Option<&'a Replaced<'a>>) -> Self {
        let lines = stored.body().header_lines().clone();
        Self { shown, lines, written: stored.header.settings.clone(), replaced }
    }

    /// The setup that a header describes.
    pub(super) fn setup(&self, target: &Target, header: &Header) -> Result<Setup, Error> {
        let settings = Settings::resolve(&target.settings, &header.settings).map_err(|error| {
            let is_wrong =
                |it: &&(String, String)| Settings::resolve(&target.settings, slice::from_ref(it)).is_err();
            self.of_value(header.settings.iter().find(is_wrong), error)
        })?;
        let contract =
            Contract::default().overridden(&header.contract).map_err(|error| self.of_contract(error))?;
        Ok(Setup { settings, contract, lenses: Vec::new() })
    }

    /// The error of a target that refuses its setup.
    pub(super) fn of_refusal(&self, target: &Target, error: &SetupError) -> Error {
        match error.setting() {
            // A setting's own name may have a dot.
            Some(name) if Setting::find(&target.settings, name).is_some() => {
                self.of_setting(target, name, error)
            }
            Some(path) => self.of_setting(target, path.split_once('.').map_or(path, |(name, _)| name), error),
            None if error.is_of_contract() => self.of_contract(error),
            None => self.of_target(error),
        }
    }

    pub(super) fn of_target(&self, error: impl Display) -> Error {
        self.at(self.lines.target, "target", error)
    }

    fn of_contract(&self, error: impl Display) -> Error {
        self.at(self.lines.contract, "contract", error)
    }

    /// If a setting is stated in two spellings, the last one counts.
    fn of_setting(&self, target: &Target, name: &str, error: impl Display) -> Error {
        let is_it = |(other, _): &&(String, String)| {
            Setting::find(&target.settings, other).is_some_and(|known| known.name == name)
        };
        let stated = self.replaced.map_or(self.written.as_slice(), |replaced| replaced.settings);
        self.of_value(stated.iter().rfind(is_it), error)
    }

    /// A setting that is stated nowhere has its default, so the error points at the target.
    fn of_value(&self, stated: Option<&(String, String)>, error: impl Display) -> Error {
        let Some(stated) = stated else { return self.of_target(error) };
        match (self.written.iter().position(|written| written == stated), self.replaced) {
            (Some(at), _) => self.at(self.lines.settings[at], "set", error),
            (None, Some(Replaced { by, .. })) => {
                Error::Input(format!("{}: with the value from {by}: {error}", self.shown))
            }
            (None, None) => self.of_target(error),
        }
    }

    /// Points at the word after a line's keyword.
    fn at(&self, line: usize, keyword: &str, error: impl Display) -> Error {
        Error::Input(format!("{}:{line}:{}: {error}", self.shown, keyword.len() + 2))
    }
}
