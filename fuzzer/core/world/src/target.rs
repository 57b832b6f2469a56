//! Targets: systems packed with checker, settings, contract and lenses, registered under a name.

mod model;
mod observer;
mod open;

use crate::checker::Checker;
use crate::contract::Contract;
use crate::run::Run;
use crate::settings::{Setting, Settings};
use crate::setup::{Setup, SetupError};
use crate::system::System;
use misrule_history::specifications::Named;
use misrule_models::has_model_lens;
use misrule_models::predicates::PredicateName;
use model::Attached;
pub use model::MakeModel;
use observer::Observed;
use std::any::{TypeId, type_name};
use std::sync::Arc;

/// What a target can be made to do by choices: the capability card.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Control {
    /// Each message is delivered by a choice.
    Delivery,
    /// Each message can be lost.
    Drop,
    /// Each message can be duplicated.
    Duplicate,
    /// Timers fire by choices.
    Time,
    /// Nodes crash and restart.
    Crash,
    /// Storage is on the simulated disk.
    Disk,
    /// Random draws are choices.
    Draws,
}

impl Control {
    /// All controls with their names.
    pub const ALL: [(Self, &'static str); 7] = [
        (Self::Delivery, "delivery"),
        (Self::Drop, "drop"),
        (Self::Duplicate, "duplicate"),
        (Self::Time, "time"),
        (Self::Crash, "crash"),
        (Self::Disk, "disk"),
        (Self::Draws, "draws"),
    ];
}

type Open = dyn Fn(&Setup, Option<&Attached>, &Observed) -> Result<Box<dyn Run>, SetupError> + Send + Sync;

type Names = dyn Fn(&Setup) -> Vec<PredicateName> + Send + Sync;

/// A registered target. Made by [`target`], completed by the methods here.
#[derive(Clone)]
pub struct Target {
    /// The name on the command line.
    pub name: &'static str,
    /// Version of the crate under test.
    pub version: &'static str,
    /// One sentence.
    pub description: &'static str,
    /// Settings with type, range and default.
    pub settings: Vec<Setting>,
    /// The contract that campaigns start from.
    pub contract: Contract,
    /// Lenses that the checker can compute, by full name.
    pub lenses: Vec<&'static str>,
    /// Planted bugs, by name, with what they are: values of the setting `bug`.
    pub bugs: Vec<(&'static str, &'static str)>,
    /// Properties that its checkers check, by the names that failures have, each with what it promises.
    pub properties: Vec<(&'static str, &'static str)>,
    /// What histories of its clients are checked against; for commands to paste.
    pub specification: Option<Named>,
    /// The capability card.
    pub controls: Vec<Control>,
    /// Longest execution of a campaign that asks for no other, in steps.
    pub steps_max: u32,
    /// Whether the model follows the target with these settings; where it does not, lenses at the implementation are the
    /// default.
    pub modelled: fn(&Settings) -> bool,
    /// Whether nodes are processes of their own. Then a worker may start processes, and replays may differ.
    pub processes: bool,
    system: SystemType,
    model: Option<Attached>,
    observed: Observed,
    predicates: Arc<Names>,
    /// Lenses that come with a model inside the checker.
    with_model: Vec<&'static str>,
    open: Arc<Open>,
}

/// A target from a function that makes its system and its checker.
///
/// The function is called once for each campaign, replay or minimization; it returns an error for settings
/// that do not go together.
pub fn target<S, C>(
    name: &'static str,
    make: impl Fn(&Setup) -> Result<(S, C), SetupError> + Send + Sync + 'static,
) -> Target
where
    S: System,
    C: Checker<S>,
{
    let open = move |setup: &Setup, model: Option<&Attached>, observed: &Observed| {
        open::world(&make, setup, model, observed)
    };
    Target::new(name, SystemType::of::<S>(), Box::new(open))
}

/// The type of a target's system. A mapping must be for the same one.
#[derive(Clone, Copy)]
struct SystemType {
    id: TypeId,
    name: &'static str,
}

impl SystemType {
    fn of<S: System>() -> Self {
        Self { id: TypeId::of::<S>(), name: type_name::<S>() }
    }
}

impl Target {
    fn new(name: &'static str, system: SystemType, open: Box<Open>) -> Self {
        Self {
            name,
            version: "0.0.0",
            description: "",
            settings: Vec::new(),
            contract: Contract::default(),
            lenses: Vec::new(),
            bugs: Vec::new(),
            properties: Vec::new(),
            specification: None,
            controls: vec![
                Control::Delivery,
                Control::Drop,
                Control::Duplicate,
                Control::Time,
                Control::Crash,
            ],
            steps_max: 30_000,
            modelled: |_| true,
            processes: false,
            system,
            model: None,
            observed: Observed::default(),
            predicates: Arc::new(|_| Vec::new()),
            with_model: Vec::new(),
            open: open.into(),
        }
    }

    /// Sets the version of the crate under test.
    #[must_use]
    pub fn version(mut self, version: &'static str) -> Self {
        self.version = version;
        self
    }

    /// Sets the description: one sentence.
    #[must_use]
    pub fn description(mut self, description: &'static str) -> Self {
        self.description = description;
        self
    }

    /// Adds a setting.
    #[must_use]
    pub fn setting(mut self, setting: Setting) -> Self {
        self.settings.push(setting);
        self
    }

    /// Sets the default contract, in the words of [`Contract`].
    ///
    /// # Panics
    /// When the words are not known: an error of the adapter.
    #[must_use]
    pub fn contract(mut self, text: &str) -> Self {
        match Contract::default().overridden(text) {
            Ok(contract) => self.contract = contract,
            Err(error) => panic!("contract of target {}: {error}", self.name),
        }
        self
    }

    /// Names more lenses that the checker can compute.
    #[must_use]
    pub fn lenses(mut self, lenses: &[&'static str]) -> Self {
        let holds_model = self.model.is_none() && has_model_lens(lenses);
        let implied = if holds_model { std::mem::take(&mut self.with_model) } else { Vec::new() };
        for lens in lenses.iter().chain(&implied) {
            if !self.lenses.contains(lens) {
                self.lenses.push(lens);
            }
        }
        self
    }

    /// Names lenses that the checker computes if it holds a model. The target offers them once [`lenses`](Self::lenses) names
    /// any lens at that model.
    #[must_use]
    pub fn lenses_with_model(mut self, lenses: &[&'static str]) -> Self {
        self.with_model.extend_from_slice(lenses);
        self
    }

    /// Says what the checker's lens `predicates` picks from, for `list`. [`model`](Self::model) and the replica kit call it.
    #[must_use]
    pub fn predicates(
        mut self,
        names: impl Fn(&Setup) -> Vec<PredicateName> + Send + Sync + 'static,
    ) -> Self {
        self.predicates = Arc::new(names);
        self
    }

    /// What the lens `predicates` picks from, with the default settings.
    pub fn predicate_names(&self) -> Vec<PredicateName> {
        self.setup(&[], "", &[]).map(|setup| (self.predicates)(&setup)).unwrap_or_default()
    }

    /// Names the planted bugs and adds the setting `bug` that plants one of them.
    #[must_use]
    pub fn bugs(mut self, bugs: &[(&'static str, &'static str)]) -> Self {
        self.bugs = bugs.to_vec();
        let words = std::iter::once("none").chain(bugs.iter().map(|(name, _)| *name)).collect();
        self.setting(Setting::words("bug", words, "none", "plants a bug"))
    }

    /// Names properties that its checkers check, each with one sentence that says what it promises: reports print it, and a
    /// campaign can be told to stop for one (`--until`).
    #[must_use]
    pub fn properties(mut self, properties: &[(&'static str, &'static str)]) -> Self {
        self.properties.extend_from_slice(properties);
        self
    }

    /// Names what histories of its clients are checked against, with `misrule history`.
    #[must_use]
    pub fn specification(mut self, specification: Named) -> Self {
        self.specification = Some(specification);
        self
    }

    /// Sets how long executions of a campaign may become, in steps: 30,000 unless the target says otherwise. A target
    /// whose steps are slow wants short ones, since the minimizer executes what was found some hundred times.
    #[must_use]
    pub fn steps_max(mut self, steps: u32) -> Self {
        self.steps_max = steps;
        self
    }

    /// Says with which settings the model follows the target: with all unless the target says otherwise. Settings that do not
    /// go together count as followed.
    #[must_use]
    pub fn modelled(mut self, modelled: fn(&Settings) -> bool) -> Self {
        self.modelled = modelled;
        self
    }

    /// Says that nodes are processes of their own, which misrule does not control as it does code in its own process.
    #[must_use]
    pub fn processes(mut self) -> Self {
        self.processes = true;
        self
    }

    /// The trace hash that a schedule's header records; none where replays may differ.
    pub fn recorded(&self, trace_hash: &str) -> Option<String> {
        (!self.processes).then(|| trace_hash.to_owned())
    }

    /// A setup with settings by name and value, words of the contract over the target's own, and lenses by full name.
    ///
    /// # Errors
    /// A setting that the target does not have, a value that it does not take, or words of no contract.
    pub fn setup(
        &self,
        settings: &[(&str, &str)],
        contract: &str,
        lenses: &[&str],
    ) -> Result<Setup, SetupError> {
        let given: Vec<_> =
            settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Ok(Setup {
            settings: Settings::resolve(&self.settings, &given)
                .map_err(|error| SetupError(error.to_string()))?,
            contract: self.contract.overridden(contract).map_err(|error| SetupError(error.to_string()))?,
            lenses: lenses.iter().map(|lens| (*lens).to_owned()).collect(),
        })
    }

    /// Adds what else the target lets choices control: the disk, draws.
    #[must_use]
    pub fn controls(mut self, more: &[Control]) -> Self {
        self.controls.extend_from_slice(more);
        self
    }

    /// The same target, each of its runs inside another one, such as one that writes down what it executes.
    #[must_use]
    pub fn wrapped(
        &self,
        wrap: impl Fn(Box<dyn Run>) -> Result<Box<dyn Run>, SetupError> + Send + Sync + 'static,
    ) -> Self {
        let open = Arc::clone(&self.open);
        Self {
            open: Arc::new(move |setup, model, observed| wrap(open(setup, model, observed)?)),
            ..self.clone()
        }
    }

    /// The target in its world.
    ///
    /// # Errors
    /// Settings that do not go together.
    pub fn open(&self, setup: &Setup) -> Result<Box<dyn Run>, SetupError> {
        (self.open)(setup, self.attached(setup)?, &self.observed)
    }
}
