//! Turns the counterexample that `--follow` names into the campaign's scenario.

use super::scenario;
use crate::options::{Options, Start};
use misrule_engine::{Step, replay};
use misrule_files::counterexample::formats::Problem;
use misrule_files::counterexample::{Compared, Counterexample, Followed, Models, Reading};
use misrule_files::resolve;
use misrule_files::spec::Spec;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_report::terminal::{clean, counted};
use misrule_search::Staged;
use misrule_world::scenario::{Course, Scenario};
use misrule_world::{FaultProfile, Schedule, Setup, Target, Watch};
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// The name of the scenario, which is also the campaign's goal.
const NAME: &str = "counterexample";

/// A counterexample that fits the target.
pub(crate) struct Following {
    file: Counterexample,
    followed: Followed,
}

/// The options with the counterexample's text and its goal. Only a supervisor reads files; everybody else has
/// the text.
pub(crate) fn read(session: &Session<'_>, asked: &Options) -> Result<Options, Error> {
    let Some(path) = &asked.follow else { return Ok(asked.clone()) };
    if asked.goal.as_ref().is_some_and(|goal| goal != NAME) {
        return Err(Error::Usage(
            "a campaign follows a counterexample or has a goal, but not both".to_owned(),
        ));
    }
    let file = match (&asked.follow_text, &asked.start) {
        (Some(file), _) => file.clone(),
        (None, Start::Resume(folder)) => Counterexample::of_run(session, path, folder)?,
        (None, _) => Counterexample::read(session, path)?,
    };
    let views = asked.views.iter().flat_map(|names| names.split(',')).map(|name| name.trim().to_owned());
    Ok(Options {
        follow_text: Some(file),
        goal: Some(NAME.to_owned()),
        views: views.collect(),
        ..asked.clone()
    })
}

impl Following {
    /// Reads the counterexample in the terms of the specification, or else of the target's model.
    pub(crate) fn new(
        asked: &Options,
        target: &Target,
        setup: &Setup,
        spec: Option<&Spec>,
    ) -> Result<Option<Self>, Error> {
        let Some(file) = asked.follow_text.clone() else { return Ok(None) };
        let run = target.open(setup).map_err(|error| Error::Usage(error.to_string()))?;
        let nodes = usize::from(run.vocabulary().nodes);
        drop(run);
        let models = Models { spec, fields: &|| model_fields(asked, target, setup), nodes };
        let followed = file.followed(&models, &asked.views)?;
        Ok(Some(Self { file, followed }))
    }

    /// The specification that shows its states to the scenario, if that needs them.
    pub(crate) fn spec(&self) -> Option<&Spec> {
        self.followed.spec.as_ref()
    }

    /// How the file was understood.
    pub(crate) fn into_reading(self) -> Reading {
        self.followed.reading
    }

    /// The scenario for `attached`, which is the target with its specification.
    pub(crate) fn scenario(
        &self,
        attached: &Target,
        setup: &Setup,
        faults: FaultProfile,
    ) -> Result<Scenario, Error> {
        let course = match &self.followed.compared {
            Compared::States(behavior) => Course::Behavior(behavior.clone()),
            Compared::Actions(actions) => {
                let texts: Vec<String> =
                    actions.iter().map(|action| format!("action {}", action.name)).collect();
                let mut run = attached.open(setup).map_err(|error| Error::Usage(error.to_string()))?;
                let stages = scenario::parse_with(&texts, attached, setup, faults, &mut *run);
                Course::Stages(stages.map_err(|error| {
                    let at = actions.get(error.stage).map_or(0, |action| action.at);
                    self.file.error(&Problem::new(at, error.problem))
                })?)
            }
        };
        Ok(Scenario { name: NAME.to_owned(), course })
    }
}

/// The fields that the Rust model has when the nodes have started. A checker may hold the model, so only an
/// execution shows them.
fn model_fields(asked: &Options, target: &Target, setup: &Setup) -> Result<Vec<String>, String> {
    if !resolve::is_followed(target, &setup.settings) {
        let name = target.name;
        return Err(format!("no Rust model follows `{name}` with these settings; for TLA+, add --spec"));
    }
    if asked.spec.only {
        return Err("this is a behavior of the Rust model, which --spec-only turns off".to_owned());
    }
    let mut run = target.open(setup).map_err(|error| error.to_string())?;
    let mut fields = Vec::new();
    let mut note =
        |_, step: &Step| fields.extend(step.details.model.iter().map(|change| change.field.clone()));
    let watch = Watch { keys: true, model: true, ..Watch::default() };
    replay(&mut *run, 0, &Schedule::default(), watch, false, &mut note);
    Ok(fields)
}

/// Why a campaign without a failure is no pass, although it has come to the counterexample's last state. A
/// file counts as a counterexample unless it says otherwise, since TLC's JSON and ITF cannot name a property.
pub(crate) fn unreproduced(reading: &Reading, scenario: &Scenario, staged: &Staged) -> Option<String> {
    if staged.completed == 0 {
        return None;
    }
    if scenario.skipped_at(staged.height).is_some() {
        let text =
            "the code has come to the counterexample's last state only by skipping one, and nothing failed";
        return Some(text.to_owned());
    }
    if reading.is_sound {
        return None;
    }
    let of = reading.property.as_ref().map_or_default(|name| format!(" of {name}"));
    Some(format!(
        "the code has gone through the counterexample's states, but no violation{of} was seen. Either \
         --view hides the difference, or the campaign does not check the violated property: it checks no \
         deadlock and no liveness of a specification"
    ))
}

/// The lines that tell before a campaign what it follows.
pub(crate) fn in_words(file: &Counterexample, reading: &Reading) -> String {
    let steps = counted(reading.steps as u64, "step");
    let end = reading.property.as_ref().map_or_default(|name| format!(" to a violation of {name}"));
    let renamed: Vec<String> =
        reading.renamed.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let lines = [
        ("follow", format!("{}: {steps}{end}", file.path())),
        ("view", reading.views.join(", ")),
        ("renamed", renamed.join(" ")),
    ];
    let mut out = String::new();
    for (label, text) in lines.iter().filter(|(_, text)| !text.is_empty()) {
        let _ = writeln!(out, "{label:<11} {}", clean(text));
    }
    out
}

/// The same as a JSON object.
pub(crate) fn as_json(file: &Counterexample, reading: &Reading) -> Value {
    let renamed = reading.renamed.iter().map(|(name, value)| (name.clone(), json!(value)));
    json!({
        "path": file.path(),
        "hash": format!("{:016x}", file.hash()),
        "property": reading.property,
        "steps": reading.steps,
        "views": reading.views,
        "renamed": renamed.collect::<Map<_, _>>(),
        "notes": reading.notes,
    })
}
