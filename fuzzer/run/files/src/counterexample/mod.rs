//! The counterexample that a campaign follows, and what a scenario needs of it.

mod fields;
mod file;
pub mod formats;
mod parts;
#[cfg(feature = "tla")]
mod variables;

pub use file::Counterexample;

use crate::spec::Spec;
use formats::{Behavior, Language, Problem};
use misrule_host::exit::Error;
use misrule_world::scenario;

/// The value of `--view` that compares actions, and no states.
const ACTION: &str = "action";

/// What follows a target, and so can tell which states an execution goes through.
pub struct Models<'a> {
    /// The specification, if there is one.
    pub spec: Option<&'a Spec>,
    /// Gives the fields of the Rust model's initial state, or says why no such model follows.
    pub fields: &'a dyn Fn() -> Result<Vec<String>, String>,
    /// How many nodes there are.
    pub nodes: usize,
}

/// An action of a counterexample, as a stage.
pub struct Action {
    /// Its name.
    pub name: String,
    /// Its offset in the file.
    pub at: usize,
}

/// What an execution is compared with.
pub enum Compared {
    /// The names of the actions.
    Actions(Vec<Action>),
    /// The parts of the states.
    States(scenario::Behavior),
}

/// A counterexample at the granularity that the user has picked.
pub struct Followed {
    /// The stages.
    pub compared: Compared,
    /// The specification to attach in place of the plain one, since it also reports its states.
    pub spec: Option<Spec>,
    /// How the file was understood.
    pub reading: Reading,
}

/// How a counterexample was understood, for the user to check.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The violated property, if the file names it.
    pub property: Option<String>,
    /// Whether the file says that it violates nothing, so that it is no counterexample.
    pub is_sound: bool,
    /// How many steps the behavior has.
    pub steps: usize,
    /// The variables, operators or fields that are compared.
    pub views: Vec<String>,
    /// The names that stand for something else in the specification, each with that value.
    pub renamed: Vec<(String, String)>,
    /// Sentences about what is left out, or does not fit.
    pub notes: Vec<String>,
}

impl Counterexample {
    /// Parses the file, and reduces it to `views`.
    pub fn followed(&self, models: &Models<'_>, views: &[String]) -> Result<Followed, Error> {
        let behavior = formats::read(&self.text).map_err(|problem| self.error(&problem))?;
        let spec = match (behavior.language, models.spec) {
            (Some(Language::Tla), None) => {
                let text =
                    format!("{} is a behavior of a specification; name its mapping with --spec", self.path);
                return Err(Error::Usage(text));
            }
            (Some(Language::Rust), _) => None,
            (_, spec) => spec,
        };
        #[cfg(feature = "tla")]
        let behavior = match spec {
            Some(spec) if behavior.notation == formats::Notation::Itf => {
                variables::with_own_actions(behavior, spec)?
            }
            _ => behavior,
        };
        let mut reading = Reading {
            property: behavior.property.clone(),
            is_sound: behavior.is_sound,
            steps: behavior.states.len() - 1,
            notes: behavior.notes.clone(),
            ..Reading::default()
        };
        if views.iter().any(|view| view == ACTION) || !behavior.has_values() {
            let actions = self.actions(&behavior, views)?;
            reading.views = vec![ACTION.to_owned()];
            return Ok(Followed { compared: Compared::Actions(actions), spec: None, reading });
        }
        let (parts, spec) = match spec {
            #[cfg(feature = "tla")]
            Some(spec) => {
                let (parts, spec) = variables::divide(self, &behavior, spec, models.nodes, views)?;
                (parts, Some(spec))
            }
            _ => {
                let known = (models.fields)().map_err(|why| Error::Usage(format!("{}: {why}", self.path)))?;
                (fields::divide(self, &behavior, &known, models.nodes, views)?, None)
            }
        };
        reading.views = parts.views;
        reading.renamed = parts.renamed;
        reading.notes.extend(parts.other_start);
        if parts.digests.windows(2).all(|pair| pair[0] == pair[1]) {
            let message =
                format!("no step changes {}; pick something else with --view", reading.views.join(", "));
            return Err(self.error(&Problem::new(behavior.states[0].at, message)));
        }
        let labels = behavior.states.iter().enumerate().map(|(step, state)| label(step, &state.action));
        let states: Vec<_> = labels.zip(parts.digests).collect();
        let compared = Compared::States(scenario::Behavior::new(&states, parts.nodes, parts.fields));
        Ok(Followed { compared, spec, reading })
    }

    fn actions(&self, behavior: &Behavior, views: &[String]) -> Result<Vec<Action>, Error> {
        if let Some(other) = views.iter().find(|view| *view != ACTION) {
            let why =
                if behavior.has_values() { "--view action compares" } else { "this counterexample has" };
            return Err(Error::Usage(format!("--view {other}: {why} only actions, and no states")));
        }
        let action =
            |state: &formats::State| Some(Action { name: state.action_name()?.to_owned(), at: state.at });
        let actions: Vec<Action> = behavior.states.iter().filter_map(action).collect();
        if actions.is_empty() {
            return Err(self.error(&Problem::new(behavior.states[1].at, "this file names no actions")));
        }
        Ok(actions)
    }
}

/// The text of a stage. Steps that change no view make none, so the number tells where it is in the file.
fn label(step: usize, action: &str) -> String {
    const SHOWN: usize = 120;
    match action.char_indices().nth(SHOWN) {
        _ if action.is_empty() => format!("step {step}"),
        Some((end, _)) => format!("{} ... (step {step})", &action[..end]),
        None => format!("{action} (step {step})"),
    }
}
