//! What a campaign would do, for commands that do not run it.

use crate::goals::scenario;
use crate::options::Options;
use crate::options::vary;
use crate::plan::Plan;
use misrule_host::exit::Error;
use misrule_host::project::WrittenScenario;
use misrule_host::session::Session;
use misrule_world::{Settings, Target};

/// Checks and resolves the options as `fuzz` does. Nothing is written.
pub fn plan<'a>(session: &Session<'_>, target: &'a Target, asked: &Options) -> Result<Plan<'a>, Error> {
    Plan::resolve(session, target, asked)
}

/// The settings that decide which lenses all executions of the plan can have.
pub fn settings_for_lenses(plan: &Plan<'_>) -> Settings {
    vary::least_modelled(plan.target, &plan.setup, &plan.search.varied)
}

/// The scenarios in the `misrule.toml` of the working directory's project.
pub fn written_scenarios(session: &Session<'_>) -> Result<Vec<WrittenScenario>, Error> {
    scenario::of_project(session, &Options::default())
}
