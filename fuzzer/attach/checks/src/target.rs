//! Makes the target of a replicated log.

use crate::Replicated;
use crate::kit::{Replication, without};
use crate::lenses::LENSES;
use crate::safety::PROPERTIES;
use crate::states::EARLY_PROPERTIES;
use crate::whole_state::{GRANULARITIES, GRANULARITIES_AT_MODEL};
use misrule_models::model_lens_name;
use misrule_models::predicates::of_log;
use misrule_world::{Control, Setup, SetupError, Target, target};
use std::sync::Arc;

/// A target that replicates a log and keeps it on its disk: a [`target()`] with the lenses and the properties
/// of the kit.
pub fn replicated<S: Replicated>(
    name: &'static str,
    make: impl Fn(&Setup) -> Result<(S, Replication<S>), SetupError> + Send + Sync + 'static,
) -> Target {
    let make = Arc::new(make);
    let make_for_names = Arc::clone(&make);
    // A model adds predicates of its own, and only the finished checker knows whether it has one.
    let names = move |setup: &Setup| match make_for_names(setup) {
        Ok((_, checker)) => checker.predicate_names(),
        Err(_) => of_log(),
    };
    let make = move |setup: &Setup| {
        let (system, checker) = make(setup)?;
        if !checker.has_model {
            refuse_lenses_at_model(name, setup)?;
        }
        Ok((system, checker))
    };
    with_kit(target(name, make).predicates(names))
}

/// Without a model, such a lens would silently give no coverage.
fn refuse_lenses_at_model(name: &str, setup: &Setup) -> Result<(), SetupError> {
    let Some(lens) = setup.lenses.iter().find(|lens| model_lens_name(lens).is_some()) else { return Ok(()) };
    Err(SetupError(format!(
        "no model follows {name} with these settings, which `{lens}` needs; take lenses such as pairs@impl, \
         or say with `Target::modelled` when the model follows"
    )))
}

/// Declares the kit's lenses, properties and setting.
fn with_kit(target: Target) -> Target {
    target
        .lenses(&LENSES)
        .lenses(&["predicates@impl"])
        .lenses_with_model(&["predicates@model", "branches@model"])
        .lenses(&GRANULARITIES)
        .lenses_with_model(&GRANULARITIES_AT_MODEL)
        .properties(&PROPERTIES)
        .properties(EARLY_PROPERTIES)
        // States are compared in the executions that a model would follow, even if there is none.
        .cheap_model()
        .setting(without())
        .controls(&[Control::Disk])
}
