//! The schedules that failed in earlier runs of a test. Unlike those in `corpus/`, each must pass, whatever
//! its header records.

use super::CorpusFile;
use crate::plan::Plan;
use misrule_files::listing::schedules_in;
use misrule_files::migrate::{Stored, implied_settings};
use misrule_files::schedules::Loaded;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::RecoveryWhen;
use misrule_world::text::SpecLines;
use misrule_world::{Choice, Contract, Header, SettingError, Settings, Setup};
use std::path::{Path, PathBuf};

/// A saved schedule that concerns a test.
pub(crate) enum Saved<'a> {
    /// The test's campaign could have found it.
    Own { path: PathBuf, text: String, loaded: Box<Loaded<'a>> },
    /// It has the test's settings, but the campaign could not have found it, for this reason.
    Skipped(String),
    /// Nobody can tell which test has saved it, for this reason.
    Unknown(String),
}

/// Hands each schedule in `directory` to `visit`, except those that belong to other tests of the target.
pub(crate) fn each<'a>(
    session: &Session<'_>,
    plan: &Plan<'a>,
    directory: &Path,
    visit: &mut dyn FnMut(Saved<'a>) -> Result<(), Error>,
) -> Result<(), Error> {
    for path in schedules_in(session, directory)? {
        let file = CorpusFile::read(session, &path)?;
        let stored = file.stored(plan.target).map_err(with_remedy)?;
        match has_own_settings(plan, &file, &stored.header) {
            Ok(true) if has_own_spec(plan, &stored) => {}
            Ok(_) => continue,
            Err(error) => {
                visit(Saved::Unknown(format!("{} is not replayed: {error}", file.name)))?;
                continue;
            }
        }
        let spec = stored.body().spec().and(plan.spec()).cloned();
        let loaded = file.load(plan.target, spec).map_err(with_remedy)?;
        visit(match why_impossible(plan, &loaded) {
            Some(why) => Saved::Skipped(format!("{}: {why}", file.name)),
            None => Saved::Own { path, text: file.text().into_owned(), loaded: Box::new(loaded) },
        })?;
    }
    Ok(())
}

/// Whether the campaign has the settings of a file, now or before it was minimized. The former defaults that
/// the file implies do not count, so that it keeps guarding its test when a default changes.
fn has_own_settings(plan: &Plan<'_>, file: &CorpusFile, header: &Header) -> Result<bool, SettingError> {
    let implied = implied_settings(plan.target, header);
    let settings = Settings::resolve(&plan.target.settings, &[&header.settings[..], &implied].concat())?;
    let is_implied = |name| implied.iter().any(|(implied, _)| implied == name);
    let is_own = |settings: &Settings| {
        nearest(plan, settings, plan.setup.contract).is_some_and(|own| {
            settings.iter().zip(own.settings.iter()).all(|(one, other)| one == other || is_implied(one.0))
        })
    };
    Ok(is_own(&settings) || is_own(&file.as_found(plan.target, &settings)))
}

fn has_own_spec(plan: &Plan<'_>, stored: &Stored) -> bool {
    let body = stored.body();
    let Some((lines, _)) = body.spec() else { return !plan.options.spec.only };
    plan.spec().is_some_and(|spec| spec.lines() == SpecLines { hash: spec.hash(), ..lines.clone() })
}

/// The setup of this campaign that is most like these settings and this contract.
fn nearest(plan: &Plan<'_>, settings: &Settings, contract: Contract) -> Option<Setup> {
    plan.setup_of(plan.search.varied.nearest(&plan.setup, settings, contract)).ok()
}

/// A renamed message or timer makes a saved schedule unreadable.
fn with_remedy(error: Error) -> Error {
    match error {
        Error::Input(text) => Error::Input(format!(
            "{text}\nAn earlier run saved this file. Edit it to fit the code, or delete it."
        )),
        error => error,
    }
}

/// Why the campaign could not have found the schedule, if so.
fn why_impossible(plan: &Plan<'_>, loaded: &Loaded<'_>) -> Option<String> {
    let own = nearest(plan, &loaded.setup.settings, loaded.setup.contract);
    if own.is_none_or(|own| own.contract != loaded.setup.contract) {
        return Some(format!("it has another contract, {}", loaded.setup.contract));
    }
    let is_drawn = |choice: &Choice| match choice {
        Choice::Recover { .. } => plan.options.recovery != RecoveryWhen::Never,
        _ => plan.search.faults.draws_choice(*choice),
    };
    // The minimizer may have added a fault.
    let is_own = loaded.file.comments.iter().any(|comment| comment.text == plan.found_with());
    let undrawn = loaded.file.schedule.choices.iter().find(|choice| !is_own && !is_drawn(choice))?;
    Some(format!("it has a `{}`, which this campaign leaves out", undrawn.word()))
}
