//! The schedules that failed in earlier runs of a test. Unlike those in `corpus/`, each must pass, whatever
//! its header records.

use crate::plan::Plan;
use crate::result::{CampaignFailure, CampaignResult};
use misrule_engine::{Fingerprint, Source};
use misrule_files::failures::shrunk;
use misrule_files::listing::schedules_in;
use misrule_files::schedules::{self, Loaded};
use misrule_files::upgrade::add_former_settings;
use misrule_files::{folder, shown};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_report::{self as report, Style};
use misrule_search::{Conformance, RecoveryWhen};
use misrule_world::text::SpecLines;
use misrule_world::{Choice, Contract, Settings, Setup, TOKIO_RULES};
use std::path::Path;

/// Replays the schedules in `directory` that this campaign could have found, and adds those that fail to
/// `result`.
pub(crate) fn replay(
    session: &Session<'_>,
    plan: &Plan<'_>,
    directory: &Path,
    result: &mut CampaignResult,
) -> Result<(), Error> {
    for path in schedules_in(session, directory)? {
        let name = path.display().to_string();
        let bytes = folder::read(session, &path)?;
        let is_of_this_test = |settings: &Settings, former: &[(String, String)]| {
            let found = shrunk::as_found(plan.target, settings, String::from_utf8_lossy(&bytes).lines());
            [settings, &found].iter().any(|settings| {
                nearest(plan, settings, plan.setup.contract)
                    .is_some_and(|own| is_same_test(settings, &own.settings, former))
            })
        };
        // Other tests of this target save their schedules here too.
        match schedules::header_of(&bytes).map(|mut header| {
            let stated = header.settings.len();
            add_former_settings(plan.target, &mut header);
            let settings = Settings::resolve(&plan.target.settings, &header.settings);
            settings.map(|settings| is_of_this_test(&settings, &header.settings[stated..]))
        }) {
            Some(Ok(false)) => continue,
            Some(Err(error)) => {
                result.warnings.push(format!("{name} is not replayed: {error}"));
                continue;
            }
            Some(Ok(true)) | None => {}
        }
        let recorded = schedules::spec_lines(&bytes).map(|(lines, _)| lines);
        let own = plan.spec();
        let is_own = |lines: &SpecLines| {
            own.is_some_and(|spec| spec.lines() == SpecLines { hash: spec.hash(), ..lines.clone() })
        };
        if !recorded.as_ref().map_or(!plan.options.spec.only, is_own) {
            continue;
        }
        let mut loaded = schedules::parse_of(name, &bytes, plan.target, recorded.and(own.cloned()))
            .map_err(with_remedy)?;
        if let Some(why) = why_impossible(plan, &loaded) {
            result.skipped.push(format!("{}: {why}", loaded.path));
            continue;
        }
        let replay = loaded.replay(true, &mut |_, _| {}).evaluated()?.replay;
        let Some(violation) = &replay.violation else {
            let undecided = replay.inconclusive().or_else(|| loaded.undecided());
            let undecided = undecided.map(|why| format!("{}: {why}", loaded.path));
            result.warnings.extend(loaded.first_drift(&replay).or(undecided));
            continue;
        };
        if plan.search.conformance == Conformance::Off && Source::of(violation) == Some(Source::Conformance) {
            continue;
        }
        let Some(mut shown) = shown::failure(&mut loaded, &replay, "") else { continue };
        shown.commands = vec![("schedule".to_owned(), format!("{}, saved by an earlier run", loaded.path))];
        result.failures.push(CampaignFailure {
            property: violation.property.clone(),
            message: violation.message.clone(),
            fingerprint: Fingerprint::of(violation).to_string(),
            steps: replay.choices.len(),
            known: false,
            report: report::failure(&shown, Style::Plain),
            schedule: String::from_utf8_lossy(&bytes).into_owned(),
            file: Some(path),
        });
    }
    Ok(())
}

/// The setup of this campaign that is most like these settings and this contract.
fn nearest(plan: &Plan<'_>, settings: &Settings, contract: Contract) -> Option<Setup> {
    plan.setup_of(plan.search.varied.nearest(&plan.setup, settings, contract)).ok()
}

/// Whether two settings differ at most in the rules of the simulation, and in the `former` defaults that an
/// older file implies. A schedule keeps guarding its test under its own rules.
fn is_same_test(one: &Settings, other: &Settings, former: &[(String, String)]) -> bool {
    let is_excused = |name| name == TOKIO_RULES || former.iter().any(|(implied, _)| implied == name);
    one.iter().zip(other.iter()).all(|(one, other)| one == other || is_excused(one.0))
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
