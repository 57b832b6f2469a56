//! Settings that minimizing has changed.

use misrule_world::{SettingError, Settings, Target};
use serde::{Deserialize, Serialize};

/// A setting that has another value in a minimized schedule than in the one that was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shrunk {
    /// The setting.
    pub name: String,
    /// Its value when the failure was found.
    pub from: String,
    /// Its value in the minimized schedule.
    pub to: String,
}

impl Shrunk {
    /// Where two settings of one target differ.
    pub fn between(found: &Settings, minimized: &Settings) -> Vec<Self> {
        let differing = found.iter().zip(minimized.iter()).filter(|(from, to)| from != to);
        differing
            .map(|((name, from), (_, to))| Self { name: name.into(), from: from.into(), to: to.into() })
            .collect()
    }
}

/// Settings of `target` with other values over them.
///
/// # Errors
/// A name or value that the target does not know.
pub fn settings_with<'a>(
    target: &Target,
    settings: &'a Settings,
    others: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> Result<Settings, SettingError> {
    let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
    let given: Vec<_> = settings.iter().map(owned).chain(others.into_iter().map(owned)).collect();
    Settings::resolve(&target.settings, &given)
}
