//! The names of `--until` that may never stop a campaign.

use crate::goals;
use crate::options::failure_names::{declares_all, has_own_properties, known, unknown};
use crate::options::vary;
use crate::plan::Plan;
use crate::verdict::Obligation;
use misrule_engine::{Combination, PROPERTIES, Source};
use misrule_files::failures::Saved;
use misrule_models::has_model_lens;
use misrule_search::until::WARNING;
use misrule_search::{Conformance, RecoveryWhen};
use misrule_world::{Target, did_you_mean, nearest};

/// Says why no failure of this campaign can have the name.
fn never_stops(plan: &Plan<'_>, name: &str) -> Option<String> {
    let Plan { attached: target, search, .. } = plan;
    let is_declared = target.properties.iter().any(|(own, _)| *own == name);
    if is_declared && !target.eventual_properties.contains(&name)
        || in_code(plan).iter().any(|own| own == name)
    {
        return None;
    }
    let combinations = || std::iter::once(Combination::default()).chain(vary::probes(&search.varied));
    let runs = || combinations().filter_map(|combination| plan.open(combination).ok());
    let mut setups = combinations().filter_map(|combination| plan.setup_of(combination).ok());
    let lens_runs_model = has_model_lens(&plan.setup.lenses);
    let why = match source(target, name) {
        Some(Source::Refusal | Source::Conformance | Source::ModelProperty) => {
            if !setups.any(|setup| target.is_modelled(&setup.settings)) {
                "no model follows the target with these settings"
            } else if search.conformance == Conformance::Off && !lens_runs_model {
                "--conformance off turns the model off"
            } else {
                return None;
            }
        }
        Some(Source::SpecRefusal | Source::SpecInvariant) if !target.has_observer() => "it needs --spec",
        Some(Source::Progress | Source::Rate) if search.recovery == RecoveryWhen::Never => {
            "--liveness never turns that check off"
        }
        Some(Source::Progress | Source::Rate) if runs().all(|run| run.recovery().is_none()) => {
            "the target promises no progress"
        }
        None if !declares_all(target) && goals::names(target).contains(&name) => {
            "it is a goal, so pass it to --goal too"
        }
        _ => return None,
    };
    Some(format!("{WARNING}{name} cannot stop this campaign: {why}"))
}

/// The part of misrule that reports failures with this name.
fn source(target: &Target, name: &str) -> Option<Source> {
    match PROPERTIES.iter().find(|(checker, properties)| *checker == name || properties.contains(&name)) {
        Some((checker, properties)) => Source::named(checker, properties.first().unwrap_or(&name)),
        None if target.eventual_properties.contains(&name) => Some(Source::Progress),
        None => target.model_properties().contains(&name).then_some(Source::ModelProperty),
    }
}

/// The names of `always!` in the target's code, and the campaign's goal.
fn in_code(plan: &Plan<'_>) -> Vec<String> {
    goals::invariants(&plan.attached).into_iter().chain(plan.options.goal.clone()).collect()
}

/// The names that may never stop the campaign, which has found these failures so far. Nothing has checked a
/// name that cannot. An undeclared one may still be right.
pub(crate) fn obligations(plan: &Plan<'_>, saved: &[Saved]) -> Vec<Obligation> {
    let unchecked =
        |name: &String| Some(Obligation::unmet(format!("until:{name}"), never_stops(plan, name)?));
    let undeclared =
        unconfirmed(plan, saved).into_iter().map(|lack| Obligation::unmet("until", lack).unasked());
    plan.options.until.iter().filter_map(unchecked).chain(undeclared).collect()
}

/// Warnings about names that the target does not declare, and that none of these failures has.
fn unconfirmed(plan: &Plan<'_>, saved: &[Saved]) -> Vec<String> {
    let are_known = declares_all(&plan.attached) && !has_own_properties(plan.target, &plan.setup.settings);
    if plan.options.until.is_empty() || are_known {
        return Vec::new();
    }
    let more = in_code(plan);
    let mut known = known(&plan.attached, &more);
    known.extend(saved.iter().flat_map(|saved| [&*saved.record.checker, &*saved.record.property]));
    let warning = |name| {
        let hint = did_you_mean(nearest(name, known.iter().copied()));
        format!(
            "{WARNING}{name}: the target does not declare this name, and no failure has had it so far{hint}"
        )
    };
    unknown(&plan.options.until, &known).map(warning).collect()
}
