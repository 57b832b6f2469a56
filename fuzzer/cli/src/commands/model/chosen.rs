//! Finds a model by name: a built-in one, or one that a target was given with `Target::model`.

use crate::commands::flags::setup;
use crate::exit::Error;
use crate::numbers;
use crate::session::Session;
use clap::Args;
use misrule_models::registry::{self, Entry};
use misrule_models::{AnyModel, Checked, Exploration, Limits, ModelError, Path, Stop, Verdict};
use misrule_world::Target;
use serde_json::{Map, Value, json};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Marks the model of a target whose name a built-in model has too.
const OF_TARGET: &str = "target:";

/// The flags that pick one instance of a model or a target.
#[derive(Debug, Args)]
pub(in crate::commands) struct Instance {
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting)]
    pub set: Vec<(String, String)>,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`; `misrule list TARGET` shows all
    #[arg(long, value_name = "WORDS")]
    pub contract: Option<String>,
    /// Size of a built-in model; `misrule model list` shows the ranges
    #[arg(long, conflicts_with_all = ["set", "contract"])]
    pub size: Option<u8>,
}

/// A model with its size or its settings.
pub(in crate::commands) enum Chosen {
    BuiltIn { entry: Box<dyn Entry>, size: u8 },
    OfTarget { name: &'static str, settings: Vec<(&'static str, String)>, model: Box<dyn AnyModel> },
}

/// The targets that have a model to explore, each with the name that finds it.
pub(super) fn of_targets<'a>(session: &Session<'a>) -> Vec<(String, &'a Target)> {
    let named = |target: &'a Target| {
        let prefix = if registry::find(target.name).is_ok() { OF_TARGET } else { "" };
        (format!("{prefix}{}", target.name), target)
    };
    session.targets.iter().filter(|target| target.exposes_model()).map(named).collect()
}

impl Chosen {
    /// The model of that name, or without a name that of the only target.
    pub(in crate::commands) fn find(
        session: &mut Session<'_>,
        name: Option<&str>,
        instance: &Instance,
    ) -> Result<Self, Error> {
        let own = of_targets(session);
        if let Some(entry) = name.and_then(|name| registry::find(name).ok()) {
            let name = entry.about().name;
            let size = instance.size;
            let twin = own.iter().find(|(_, target)| target.name == name);
            let hint = twin.map_or_else(String::new, |(full, _)| format!("; the target's model is `{full}`"));
            if !instance.set.is_empty() || instance.contract.is_some() {
                let text = format!("the built-in model `{name}` takes --size, not --set or --contract{hint}");
                return Err(Error::Usage(text));
            }
            if twin.is_some() && size.is_none() {
                session.warn(&format!("this is the built-in model `{name}`{hint}"))?;
            }
            return Ok(Self::BuiltIn { size: size.unwrap_or(entry.about().sizes.default), entry });
        }
        let target = match (name, session.targets) {
            (None, [only]) => Some(only),
            (None, _) => {
                return Err(Error::Usage(format!("which model? `{} model list` shows all", session.name)));
            }
            (Some(name), all) => {
                all.iter().find(|target| target.name == name.strip_prefix(OF_TARGET).unwrap_or(name))
            }
        };
        let Some(target) = target else {
            let built_in = registry::models();
            let built_in = built_in.iter().map(|entry| entry.about().name);
            let mut known: Vec<&str> = own.iter().map(|(name, _)| name.as_str()).collect();
            built_in.for_each(|name| known.push(name));
            return Err(Error::unknown("model", name.unwrap_or_default(), known));
        };
        Self::of_target(target, instance)
    }

    fn of_target(target: &Target, instance: &Instance) -> Result<Self, Error> {
        let name = target.name;
        let setup = setup(target, &instance.set, instance.contract.as_deref())?;
        let model = guarded(name, || target.open_model(&setup))?;
        let Some(model) = model.map_err(|error| Error::Usage(error.to_string()))? else {
            return Err(Error::Usage(format!(
                "target `{name}` has no model that was added with `Target::model`"
            )));
        };
        if instance.size.is_some() {
            return Err(Error::Usage(format!(
                "the model of `{name}` takes the target's settings: use --set, not --size"
            )));
        }
        let settings = setup.settings.iter().map(|(key, value)| (key, value.to_owned())).collect();
        Ok(Self::OfTarget { name, settings, model })
    }

    pub(in crate::commands) fn name(&self) -> &'static str {
        match self {
            Self::BuiltIn { entry, .. } => entry.about().name,
            Self::OfTarget { name, .. } => name,
        }
    }

    /// The name with the size or the settings, for people.
    pub(in crate::commands) fn title(&self) -> String {
        let details = match self {
            Self::BuiltIn { entry, size } => vec![format!("{size} {}", entry.about().sizes.meaning)],
            Self::OfTarget { settings, .. } => {
                settings.iter().map(|(key, value)| format!("{key}={value}")).collect()
            }
        };
        [vec![format!("{} (model)", self.name())], details].concat().join(", ")
    }

    /// The size of a built-in model.
    pub(in crate::commands) fn size(&self) -> Option<u8> {
        match self {
            Self::BuiltIn { size, .. } => Some(*size),
            Self::OfTarget { .. } => None,
        }
    }

    /// `object` with the fields that name the model.
    pub(in crate::commands) fn json(&self, object: Value) -> Value {
        let mut all = json!({ "model": self.name(), "size": self.size() });
        if let Self::OfTarget { settings, .. } = self {
            let settings = settings.iter().map(|(key, value)| ((*key).to_owned(), json!(value)));
            all["settings"] = settings.collect::<Map<_, _>>().into();
        }
        if let (Some(all), Value::Object(more)) = (all.as_object_mut(), object) {
            all.extend(more);
        }
        all
    }

    pub(super) fn check(&self, limits: Limits) -> Result<Exploration<String>, Error> {
        self.run(|| match self {
            Self::BuiltIn { entry, size } => entry.check(*size, limits).map(|report| report.found),
            Self::OfTarget { model, .. } => model.check_all(limits),
        })
    }

    /// The states along a property's path. Empty if no state has decided it.
    pub(super) fn behavior(&self, checked: &Checked<String>) -> Result<Vec<Stop>, Error> {
        if !matches!(checked.verdict, Verdict::Violated | Verdict::Seen) {
            return Ok(Vec::new());
        }
        let states = self.run(|| match self {
            Self::BuiltIn { entry, size } => Ok(entry.behavior(*size, checked)),
            Self::OfTarget { model, .. } => Ok(model.behavior(checked)),
        })?;
        Ok(states.unwrap_or_default())
    }

    pub(super) fn dot(&self, states_max: u32) -> Result<String, Error> {
        self.run(|| match self {
            Self::BuiltIn { entry, size } => entry.graph(*size, states_max),
            Self::OfTarget { model, .. } => model.dot(states_max),
        })
    }

    /// The path with these picks, if they exist.
    pub(in crate::commands) fn path(&self, picks: &[usize]) -> Result<Option<Path>, Error> {
        self.run(|| match self {
            Self::BuiltIn { entry, size } => entry.path(*size, picks),
            Self::OfTarget { model, .. } => Ok(model.picked(picks)),
        })
    }

    /// Runs `work` on the model. A defect in a built-in model is an internal error; one in a target's model
    /// is bad input.
    fn run<T>(&self, work: impl FnOnce() -> Result<T, ModelError>) -> Result<T, Error> {
        let is_ours = matches!(self, Self::BuiltIn { .. });
        let result = if is_ours { work() } else { guarded(self.name(), work)? };
        result.map_err(|error| match error {
            ModelError::EnabledRefused { .. } | ModelError::PathLost if is_ours => {
                Error::Internal(error.to_string())
            }
            ModelError::EnabledRefused { .. } | ModelError::PathLost => {
                Error::Input(format!("{}: {error}", self.name()))
            }
            _ => Error::Usage(error.to_string()),
        })
    }
}

/// Runs code of a target's model. The panic hook has already printed the place and the message of a panic.
fn guarded<T>(name: &str, work: impl FnOnce() -> T) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|_| Error::Input(format!("{name}: the model panicked")))
}
