//! Helpers that inspect a target and override its settings.

use misrule_world::{Run, SettingError, Settings, Target};

/// Whether a TLA+ specification is attached.
pub(crate) fn has_specification(run: &dyn Run) -> bool {
    run.about().tally.spec.is_some()
}

/// The `settings` of `target`, with the values in `others` replacing theirs.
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
