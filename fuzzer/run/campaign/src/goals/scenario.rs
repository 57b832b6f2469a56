//! Finds the scenario that `--goal` names, and checks its stages against the target.

use crate::options::failure_names::has_own_properties;
use crate::options::vary;
use crate::options::{CAMPAIGN, Options, Start};
use misrule_engine::{Step, Varied, replay};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::project::{self, FILE, WrittenScenario, scenarios_in};
use misrule_host::session::Session;
use misrule_models::predicates::{Granularity, of_log};
use misrule_models::{has_model_lens, model_lens_name};
use misrule_search::{GOALS, SIGNALS};
use misrule_world::goals::{Kind, catalog};
use misrule_world::observe::{at_spec, has_spec_lens};
use misrule_world::scenario::{Course, Names, Scenario, StageError, Stages, Subject};
use misrule_world::{ChoiceKind, FaultProfile, Rng, Run, Schedule, Setup, Tail, Target, Watch};
use std::collections::BTreeSet;
use std::time::Duration;

/// How many random steps may show further fields of the views.
const PROBED_STEPS: u32 = 2_000;

/// The time of a campaign that has a scenario and no budget.
pub(crate) fn default_time(target: &Target) -> Duration {
    Duration::from_mins(if target.capabilities().is_slow { 10 } else { 1 })
}

/// The stages of a scenario, and the file that has them, if any.
pub(crate) struct Found {
    name: String,
    pub(crate) stages: Vec<String>,
    written: Option<WrittenScenario>,
}

/// The scenarios of `misrule.toml`, or of the campaign that is resumed.
pub(crate) fn of_project(session: &Session<'_>, asked: &Options) -> Result<Vec<WrittenScenario>, Error> {
    let file = match (&asked.start, &asked.named) {
        (Start::Resume(folder), _) => Some(folder.join(CAMPAIGN)),
        (_, Some(named)) => Some(named.project.join(FILE)),
        _ => project::here(session).map(|project| project.join(FILE)),
    };
    file.map_or(Ok(Vec::new()), |file| scenarios_in(session, &file))
}

/// The scenario with the name of the campaign's goal. Only a supervisor reads files; everybody else has the
/// stages.
pub(crate) fn find(session: &Session<'_>, target: &Target, asked: &Options) -> Result<Option<Found>, Error> {
    let Some(goal) = asked.goal.as_ref().filter(|_| asked.follow.is_none()) else { return Ok(None) };
    let declared = || target.scenarios().iter().find(|(name, _)| name == goal).map(|(_, stages)| stages);
    if let Some(stages) = asked.stages.as_ref().or_else(declared) {
        return Ok(Some(Found { name: goal.clone(), stages: stages.clone(), written: None }));
    }
    let written = match of_project(session, asked) {
        // A file further up may belong to another program, so its mistakes must not hide a plain goal.
        Err(_) if super::names(target).contains(&goal.as_str()) => None,
        all => all?.into_iter().find(|scenario| scenario.name == *goal),
    };
    Ok(written.map(|written| Found {
        name: goal.clone(),
        stages: written.stages.clone(),
        written: Some(written),
    }))
}

/// The names of all scenarios. A file with a mistake has none here; a campaign reports the mistake.
pub(crate) fn names(session: &Session<'_>, target: &Target, asked: &Options) -> Vec<String> {
    let written = of_project(session, asked).unwrap_or_default().into_iter().map(|scenario| scenario.name);
    target.scenarios().iter().map(|(name, _)| name.clone()).chain(written).collect()
}

impl Found {
    /// Parses the stages. They must fit the usual setup, or one with other values of what is varied.
    pub(crate) fn parse(
        &self,
        target: &Target,
        usual: &Setup,
        varied: &Varied,
        faults: FaultProfile,
    ) -> Result<Scenario, Error> {
        let name = &self.name;
        let others = vary::probes(varied).filter_map(|it| varied.setup(target, usual, it).ok());
        let mut first = None;
        for setup in std::iter::once(usual.clone()).chain(others) {
            let Ok(mut run) = target.open(&setup) else { continue };
            match parse_with(&self.stages, target, &setup, faults, &mut *run) {
                Ok(stages) => return Ok(Scenario { name: name.clone(), course: Course::Stages(stages) }),
                Err(error) => first = first.or(Some(error)),
            }
        }
        let Some(StageError { stage, offset, problem }) = first else {
            let refusal = target.open(usual).err().map(|error| error.to_string());
            return Err(Error::Usage(refusal.unwrap_or_default()));
        };
        if let Some(written) = &self.written {
            return Err(written.error(stage, offset, &problem));
        }
        let column = self.stages.get(stage).map_or(0, |text| text[..offset].chars().count()) + 1;
        Err(Error::Usage(format!("scenario `{name}`, stage {}, column {column}: {problem}", stage + 1)))
    }
}

/// The fields of views and the goals of processes show only when the target runs. This process is no worker,
/// so it runs the target only if the stages have a name that is unknown without that.
pub(super) fn parse_with(
    texts: &[String],
    target: &Target,
    setup: &Setup,
    faults: FaultProfile,
    run: &mut dyn Run,
) -> Result<Stages, StageError> {
    let mut fields = BTreeSet::new();
    let mut parsed = parse_as_known(texts, target, setup, faults, run, &fields);
    let steps: &[u32] = if target.capabilities().is_slow { &[0] } else { &[0, PROBED_STEPS] };
    for &steps in steps {
        let Err(error) = &parsed else { break };
        let has_relation = texts.get(error.stage).is_some_and(|text| text.contains(['=', '<', '>']));
        if !has_relation && !target.capabilities().announces_goals {
            break;
        }
        let schedule = Schedule { choices: Vec::new(), tail: Some(Tail { seed: 0, steps, faults }) };
        let mut note = |_, step: &Step| fields.extend(step.details.changes.iter().map(|it| it.field.clone()));
        replay(run, 0, &schedule, Watch::default(), false, &mut note);
        parsed = parse_as_known(texts, target, setup, faults, run, &fields);
    }
    parsed
}

fn parse_as_known(
    texts: &[String],
    target: &Target,
    setup: &Setup,
    faults: FaultProfile,
    run: &dyn Run,
    fields: &BTreeSet<String>,
) -> Result<Stages, StageError> {
    let tally = run.about().tally;
    let is_modelled = target.has_model() && target.is_modelled(&setup.settings);
    let of_model = tally.transitions.clone();
    let of_spec = tally.spec.clone().map_or_default(|counts| counts.actions);
    let has_lens = resolve::usable(target, &setup.settings).into_iter().any(is_of_predicates);
    let predicates = if has_lens { target.predicates_with(setup) } else { Vec::new() };
    let vocabulary = run.vocabulary();
    let prefixes: Vec<_> = (0..vocabulary.nodes).map(|node| vocabulary.numbering.name(node) + ".").collect();
    let without_node = |it| prefixes.iter().find_map(|prefix| str::strip_prefix(it, prefix)).unwrap_or(it);
    let fields: BTreeSet<&str> = fields.iter().map(String::as_str).map(without_node).collect();
    let names = Names {
        vocabulary,
        goals: super::counted(target, &tally).into_iter().map(|(name, _)| name).collect(),
        has_other_goals: has_own_properties(target, &setup.settings),
        predicates: predicates.iter().map(|it| it.name).collect(),
        actions: of_model.iter().chain(&of_spec).map(|(name, _)| *name).collect(),
        has_other_actions: is_modelled && of_model.is_empty(),
        fields: fields.into_iter().collect(),
        obstacle: &|subject| obstacle(subject, target, setup, faults),
    };
    Stages::parse(texts, &names)
}

/// Why the campaign has no event with this subject.
fn obstacle(subject: &Subject, target: &Target, setup: &Setup, faults: FaultProfile) -> Option<String> {
    /// A profile such as `swarm` leaves a kind of fault out of some executions.
    const PROFILES: u64 = 64;
    let mut weights = (0..PROFILES).map(|seed| faults.weights(&mut Rng::new(seed)));
    let contract = setup.contract;
    let (is_allowed, is_drawn) = match *subject {
        // The user may have a predicate of that name too.
        Subject::Predicate(ref name)
            if name == "backlog"
                && target.predicates_with(setup).iter().any(|it| it.name == name && it.class == "log") =>
        {
            return Some("`backlog` is a size that guides the search, and no condition".to_owned());
        }
        Subject::Log(_) | Subject::Function(_) | Subject::Fault(..) if !target.is_of_servers() => {
            return Some("only servers have this event".to_owned());
        }
        Subject::Choice(ChoiceKind::Deliver | ChoiceKind::Timer, _) | Subject::Send(_)
            if target.is_of_servers() =>
        {
            return Some("servers exchange their packets and run their timers while time passes".to_owned());
        }
        Subject::Choice(kind, _) => (contract.allows(kind), weights.any(|it| it.draws(kind))),
        Subject::CrashPoint => {
            (contract.allows(ChoiceKind::Crash), weights.any(|it| it.draws(ChoiceKind::Crash)))
        }
        Subject::Fault(kind, _) => {
            (contract.allows_server_fault(kind), weights.any(|it| it.of_server_fault(kind) > 0))
        }
        _ => return None,
    };
    match (is_allowed, is_drawn) {
        (false, _) => Some(format!("the contract `{contract}` excludes it")),
        (_, false) => Some(format!("the fault profile `{faults}` excludes it")),
        _ => None,
    }
}

fn is_of_predicates(lens: &str) -> bool {
    lens.split('@').next().is_some_and(Granularity::is_named)
}

/// Adds the lenses without which the scenario would not see its events.
pub(crate) fn add_lenses(target: &Target, setup: &Setup, scenario: &Scenario, lenses: &mut Vec<String>) {
    let usable = resolve::usable(target, &setup.settings);
    let at_model = || usable.iter().copied().filter(|lens| model_lens_name(lens).is_some());
    let spec_actions = target.open(setup).ok().and_then(|run| run.about().tally.spec).map(|it| it.actions);
    let is_of_spec =
        |name: &str| spec_actions.iter().flatten().any(|(own, _)| name.split('*').next() == Some(own));
    let has = |wanted: &dyn Fn(&Subject) -> bool| scenario.subjects().iter().any(wanted);
    let (reads_fields, reads_spec) = match &scenario.course {
        Course::Behavior(behavior) => (behavior.fields.is_some(), behavior.fields.is_none()),
        Course::Stages(_) => (false, has(&|it| matches!(it, Subject::Action(name) if is_of_spec(name)))),
    };
    if has(&|it| matches!(it, Subject::Predicate(_))) {
        // Only the first lens of predicates is asked, and only one at the model knows the model's own.
        if has(&|it| matches!(it, Subject::Predicate(name) if of_log().iter().all(|own| own.name != name))) {
            lenses.retain(|lens| !is_of_predicates(lens) || model_lens_name(lens).is_some());
        }
        if !lenses.iter().any(|lens| is_of_predicates(lens)) {
            let found = at_model().chain(usable.iter().copied()).find(|lens| is_of_predicates(lens));
            lenses.splice(..0, found.map(str::to_owned));
        }
    }
    let in_code = catalog(target, Kind::Sometimes);
    let reads_model = has(&|subject| match subject {
        Subject::Goal(name) => !in_code.contains(&name.as_str()),
        Subject::Action(name) => !is_of_spec(name),
        _ => false,
    });
    if (reads_model || reads_fields) && !has_model_lens(lenses) {
        lenses.splice(..0, at_model().next().map(str::to_owned));
    }
    if !lenses.iter().any(|lens| lens == GOALS) {
        lenses.push(GOALS.to_owned());
    }
    if reads_spec && !has_spec_lens(lenses) {
        // Workers resolve the names again, which puts the signals last.
        let signals =
            lenses.iter().take_while(|lens| SIGNALS.iter().all(|(signal, _)| signal != lens)).count();
        lenses.insert(signals, at_spec("action"));
    }
}
