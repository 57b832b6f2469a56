//! The goals of a campaign: which there are, which it never reached, and the one that `--goal` names.

pub(crate) mod following;
mod instead;
mod reach;
pub(crate) mod scenario;
mod witness;

pub use instead::Instead;
pub use reach::Reach;
pub use witness::Witness;
pub(crate) use witness::{Aim, Reaching, SCENARIO, STAGE};

use crate::options::Options;
use crate::options::failure_names::{check_spelling, has_own_properties};
use misrule_engine::{Step, replay};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_models::{has_model_lens, model_lens_name};
use misrule_search::{GOALS, Outcome};
use misrule_world::goals::{ALWAYS, Kind, Line, catalog, property};
use misrule_world::{Run, Schedule, Settings, Setup, Tally, Target, Watch};

/// Each goal of the target, and how many executions reached it. Those of the model and the checker come
/// first.
pub fn counted(target: &Target, tally: &Tally) -> Vec<(&'static str, u64)> {
    let in_code = catalog(target, Kind::Sometimes);
    let count =
        |name| tally.sometimes.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count);
    let others = tally.sometimes.iter().copied().filter(|(name, _)| !in_code.contains(name));
    others.chain(in_code.iter().map(|name| (*name, count(*name)))).collect()
}

/// The goals that the target has with its default settings, without running it.
pub fn names(target: &Target) -> Vec<&'static str> {
    let run = target.setup(&[], "", &[]).and_then(|setup| target.open(&setup));
    let tally = run.map_or_default(|run| run.about().tally);
    counted(target, &tally).into_iter().map(|(name, _)| name).collect()
}

/// The scenarios that the target declares, and those of the project's `misrule.toml`.
pub fn scenarios(session: &Session<'_>, target: &Target) -> Vec<String> {
    scenario::names(session, target, &Options::default())
}

/// The goals that no execution reached.
#[derive(Debug)]
pub(crate) struct Unreached {
    pub(crate) names: Vec<&'static str>,
    /// The unreached goals that the model or a checker declares. Goals in code are excluded, because the
    /// settings may rule them out.
    pub(crate) expected: Vec<&'static str>,
    /// Those of them without which a property has checked nothing.
    pub(crate) essential: Vec<&'static str>,
    /// Whether some are left out because only the model could have seen them, and it never ran.
    pub(crate) lacks_model: bool,
    /// A campaign of fewer steps is too short to say that a goal was never reached.
    pub(crate) steps_min: u64,
}

impl Unreached {
    pub(crate) fn of(target: &Target, settings: &Settings, tally: &Tally) -> Self {
        let is_model_off = target.is_modelled(settings) && tally.steps_followed == 0;
        let in_code = catalog(target, Kind::Sometimes);
        let unreached = counted(target, tally).into_iter().filter(|(_, count)| *count == 0);
        let (names, unseen): (Vec<_>, Vec<_>) =
            unreached.map(|(name, _)| name).partition(|name| !is_model_off || in_code.contains(name));
        let expected = names.iter().copied().filter(|name| !in_code.contains(name)).collect();
        let essential = names.iter().copied().filter(|name| target.essential_goals.contains(name)).collect();
        let steps_min = misrule_engine::tactics_in(target.capabilities()).numbers().steps_to_reach_goals;
        Self { names, expected, essential, lacks_model: !unseen.is_empty(), steps_min }
    }
}

/// The names by which `--until` can refer to failures of `always!` in the target's code.
pub fn invariants(target: &Target) -> Vec<String> {
    let mut names: Vec<String> = catalog(target, Kind::Always).into_iter().map(property).collect();
    if target.capabilities().announces_goals || !names.is_empty() {
        names.push(ALWAYS.to_owned());
    }
    names
}

/// Adds the lenses that a search for `goal` needs: the signal of goals, and a lens that runs the model if the
/// goal is not in the code.
pub(crate) fn add_lenses(target: &Target, settings: &Settings, goal: &str, lenses: &mut Vec<String>) {
    if !catalog(target, Kind::Sometimes).contains(&goal) && !has_model_lens(lenses) {
        let first =
            resolve::usable(target, settings).into_iter().find(|lens| model_lens_name(lens).is_some());
        lenses.splice(..0, first.map(str::to_owned));
    }
    if !lenses.iter().any(|lens| lens == GOALS) {
        lenses.push(GOALS.to_owned());
    }
}

/// Checks the names of `--goal` and `--until`. Processes are started if they may declare one of them.
pub(crate) fn check(
    target: &Target,
    setup: &Setup,
    options: &Options,
    run: &mut dyn Run,
    scenarios: &[String],
) -> Result<(), Error> {
    if has_own_properties(target, &setup.settings) {
        // Such a goal or property first shows when the program that has it runs.
        return Ok(());
    }
    let mut properties = invariants(target);
    properties.extend(options.goal.clone());
    let until = |known: &[String]| check_spelling(target, &options.until, known);
    // The stages of a scenario are checked already.
    let goal = options.goal.as_ref().filter(|_| target.watched().is_none());
    if target.capabilities().announces_goals && (goal.is_some() || until(&properties).is_err()) {
        let mut declare = |_, step: &Step| {
            let lines = step.details.log.iter().filter_map(|line| Line::parse(line)?.ok());
            properties.extend(lines.filter(|line| line.kind == Kind::Always).map(|line| property(line.name)));
        };
        // The campaign reports a node that does not start, which helps more than an unknown name.
        if replay(run, 0, &Schedule::default(), Watch::default(), false, &mut declare).violation.is_some() {
            return Ok(());
        }
    }
    let known = counted(target, &run.about().tally);
    if let Some(goal) = goal.filter(|goal| known.iter().all(|(name, _)| name != goal)) {
        let hint = if target.capabilities().announces_goals {
            ". A node declares a goal when it starts: `misrule: sometimes NAME false` on standard error"
        } else if resolve::is_unfollowed(target, &setup.settings) {
            ". The model does not follow these settings"
        } else {
            ""
        };
        let unknown =
            Error::unknown("goal", goal, known.iter().map(|it| it.0).chain(scenarios.iter().map(|it| &**it)));
        return Err(Error::Usage(format!("{unknown}{hint}")));
    }
    until(&properties)
}

/// The goal that a campaign concentrated on, and how many executions reached it.
pub(crate) fn wanted<'a>(
    target: &'a Target,
    options: &'a Options,
    outcome: &Outcome,
) -> Option<(&'a str, u64)> {
    if let Some(scenario) = target.watched() {
        return Some((&scenario.name, outcome.summary.staged.completed));
    }
    let goal = options.goal.as_deref()?;
    let counted = outcome.summary.tally.sometimes.iter().find(|(name, _)| *name == goal);
    Some((goal, counted.map_or(0, |(_, count)| *count)))
}
