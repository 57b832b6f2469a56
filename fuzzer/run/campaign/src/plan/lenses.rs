//! Which lenses guide a campaign.

use crate::goals;
use crate::options::Options;
use misrule_files::resolve::{self, ModelLenses};
use misrule_host::exit::Error;
use misrule_search::{Conformance, STRATEGIES};
use misrule_world::observe::{at_spec, spec_lens_name};
use misrule_world::{Settings, Target};

/// The names of `--lens` with those that `--view` stands for, and the operators of the specification among
/// them.
pub(crate) fn lens_and_views(
    asked: &Options,
    has_spec: bool,
) -> Result<(Option<String>, Vec<String>), Error> {
    let named = asked.lens.iter().filter(|names| !["none", ""].contains(&names.as_str()));
    // A counterexample is compared by its views. As lenses, such raw values would flood the search.
    let guiding = if asked.follow.is_some() { &[] } else { asked.views.as_slice() };
    let of_views = guiding.iter().flat_map(|names| names.split(',')).map(|name| at_spec(name.trim()));
    let names: Vec<String> = named.cloned().chain(of_views).collect();
    let lens = if guiding.is_empty() { asked.lens.clone() } else { Some(names.join(",")) };
    let mut views: Vec<String> = Vec::new();
    for view in names.iter().flat_map(|names| names.split(',')).filter_map(|name| spec_lens_name(name.trim()))
    {
        if !has_spec {
            return Err(Error::Usage(format!("the view `{view}` needs --spec")));
        }
        if !views.iter().any(|known| known == view) {
            views.push(view.to_owned());
        }
    }
    Ok((lens, views))
}

/// The value of `--lens` that selects these lenses.
pub(crate) fn spelled(lenses: &[String]) -> String {
    if lenses.is_empty() { "none".to_owned() } else { lenses.join(",") }
}

/// The campaign's lenses by their full names. `lens` has those that were asked for.
pub(crate) fn resolved(
    asked: &Options,
    attached: &Target,
    settings: &Settings,
    lens: Option<&str>,
    strategy: &str,
) -> Result<Vec<String>, Error> {
    let of_model = match asked.conformance {
        Some(Conformance::Off) => ModelLenses::Excluded,
        _ if asked.until.is_empty() => ModelLenses::Preferred,
        _ => ModelLenses::LastResort,
    };
    let mut lenses = resolve::lenses(attached, settings, lens, strategy, of_model)?;
    if asked.corpus.is_some() && lens.is_none() && lenses.is_empty() {
        // The strategy needs no coverage, but the corpus does.
        lenses = resolve::lenses(attached, settings, None, STRATEGIES[0].name, of_model)?;
    }
    if let Some(goal) = asked.goal.as_ref().filter(|_| !lenses.is_empty() && attached.watched().is_none()) {
        goals::add_lenses(attached, settings, goal, &mut lenses);
    }
    Ok(lenses)
}
