//! The settings of a minimized schedule, and the comment that says what they were when its failure was found.

use crate::migrate;
use misrule_engine::{Shrunk, settings_with};
use misrule_host::exit::Error;
use misrule_world::{Comment, CommentPlace, Settings, Setup, Target};

const COMMENT: &str = "# Settings before minimizing:";

/// The setup of the minimized schedule of a failure that was found with `setup`.
pub fn setup(target: &Target, setup: &Setup, shrunk: &[Shrunk]) -> Result<Setup, Error> {
    if shrunk.is_empty() {
        return Ok(setup.clone());
    }
    let settings = settings_with(target, &setup.settings, shrunk.iter().map(|it| (&*it.name, &*it.to)));
    let settings = settings.map_err(|error| Error::Internal(error.to_string()))?;
    // Lenses are dropped, because one may need a setting that the minimizer has turned off.
    Ok(Setup { settings, contract: setup.contract, lenses: Vec::new() })
}

/// The comments of a minimized schedule.
pub fn comments(shrunk: &[Shrunk]) -> Vec<Comment> {
    let before: Vec<String> = shrunk.iter().map(|it| format!("{}={}", it.name, it.from)).collect();
    let comment =
        Comment { after: 0, place: CommentPlace::OwnLine, text: format!("{COMMENT} {}", before.join(" ")) };
    Vec::from_iter((!shrunk.is_empty()).then_some(comment))
}

/// Recovers the settings with which a failure was found, from the comment in its minimized schedule. Returns
/// `settings` unchanged if `lines` has no such comment, or if the target refuses its values.
pub fn as_found<'a>(
    target: &Target,
    settings: &'a Settings,
    mut lines: impl Iterator<Item = &'a str>,
) -> Settings {
    let before = lines.find_map(|line| line.strip_prefix(COMMENT)).unwrap_or_default();
    let before = before.split_whitespace().filter_map(|word| word.split_once('='));
    let before = before.filter_map(|(name, value)| Some((migrate::setting(target, name)?, value)));
    settings_with(target, settings, before).unwrap_or_else(|_| settings.clone())
}

/// The changes as reports show them.
pub fn shown(shrunk: &[Shrunk]) -> Vec<[String; 3]> {
    shrunk.iter().cloned().map(|Shrunk { name, from, to }| [name, from, to]).collect()
}
