//! A target is a system with its checker, settings, contract and lenses, under a name.

pub(crate) mod batches;
mod capabilities;
mod control;
mod declare;
pub mod goals;
mod model;
mod observer;
mod open;
mod planted_bugs;
mod scenarios;
mod sizes;
mod wrap;

use crate::adapter::settings::{Setting, Settings};
use crate::adapter::setup::{Setup, SetupError};
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::schedule::contract::Contract;
use crate::simulation::run::Run;
use crate::simulation::world::CloneNode;
use crate::state::capabilities::Capabilities;
pub use control::Control;
use misrule_history::specifications::Named;
use misrule_models::predicates::PredicateName;
use model::Attached;
pub use model::MakeModel;
use observer::Observed;
use std::any::{TypeId, type_name};
use std::sync::Arc;

type Open = dyn Fn(&Setup, &Target) -> Result<Box<dyn Run>, SetupError> + Send + Sync;

type Names = dyn Fn(&Setup) -> Vec<PredicateName> + Send + Sync;

/// A registered target. Made by [`target`], completed by its methods.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct Target {
    /// The name on the command line.
    pub name: &'static str,
    /// Version of the crate under test.
    pub version: &'static str,
    /// A description in one sentence.
    pub description: &'static str,
    /// Settings with type, range and default.
    pub settings: Vec<Setting>,
    /// Settings with values under which the system must be correct; see [`Target::survives`].
    pub survives: Vec<(&'static str, Vec<&'static str>)>,
    /// Lists of contracts under which it must be correct; see [`Target::survives_contracts`].
    pub survives_contracts: Vec<Vec<&'static str>>,
    /// The contract that campaigns start from.
    pub contract: Contract,
    /// Lenses that the checker can compute, by full name.
    pub lenses: Vec<&'static str>,
    /// The name and description of each planted bug. The names are the values of the setting `bug`.
    pub bugs: Vec<(&'static str, &'static str)>,
    /// The name and description of each property that its checkers check. Failures carry these names.
    pub properties: Vec<(&'static str, &'static str)>,
    /// The specification of its clients' histories. Reports name it in the commands that they suggest.
    pub specification: Option<Named>,
    /// What choices control in this target.
    pub controls: Vec<Control>,
    /// The default limit on the steps of one execution.
    pub steps_max: u32,
    /// Whether the model follows the target with these settings. If not, the default lenses read the
    /// implementation.
    pub modelled: fn(&Settings) -> bool,
    /// Whether nodes are processes of their own. Then a worker may start processes, and replays may differ.
    pub processes: bool,
    /// Whether a campaign in which no node receives anything is inconclusive. Otherwise it only gets a
    /// warning.
    #[doc(hidden)]
    pub must_talk: bool,
    /// Whether it was built without an invariant or a checker. For misrule's other crates, like `must_talk`.
    #[doc(hidden)]
    pub has_no_checker: bool,
    /// Each value of the setting `workload`, with the properties that it checks. For misrule's other crates.
    #[doc(hidden)]
    pub workload_properties: Vec<(&'static str, Vec<&'static str>)>,
    /// The lenses that guide unless the user names others. If it is empty, misrule picks one. Likewise.
    #[doc(hidden)]
    pub default_lenses: Vec<&'static str>,
    /// Those of its properties that only a recovery checks. Likewise.
    #[doc(hidden)]
    pub eventual_properties: Vec<&'static str>,
    /// The goals without which a property has checked nothing.
    #[doc(hidden)]
    pub essential_goals: Vec<&'static str>,
    /// Whether campaigns run its model in every execution; see [`Target::cheap_model`].
    pub has_cheap_model: bool,
    /// Settings whose default has changed, each with the earlier one; see [`Target::formerly`].
    pub former_defaults: Vec<(&'static str, &'static str)>,
    /// Whether a step takes long; see [`Target::costly_steps`].
    pub has_costly_steps: bool,
    /// Whether campaigns keep faults out of calls that use only the record log; see [`Target::atomic_steps`].
    pub has_atomic_steps: bool,
    capabilities: Option<Capabilities>,
    system: SystemType,
    model: Option<Attached>,
    observed: Observed,
    scenarios: scenarios::Scenarios,
    predicates: Arc<Names>,
    /// Lenses that come with a model inside the checker.
    with_model: Vec<&'static str>,
    open: Arc<Open>,
}

/// Makes a target from a function that builds its system and its checker.
///
/// misrule calls `make` for each campaign, replay or minimization. Return an error from it if the settings do
/// not go together.
pub fn target<S, C>(
    name: &'static str,
    make: impl Fn(&Setup) -> Result<(S, C), SetupError> + Send + Sync + 'static,
) -> Target
where
    S: System,
    C: Checker<S>,
{
    target_with(name, make, None)
}

/// Like [`target`], with a function that copies nodes for snapshots.
pub(crate) fn target_with<S: System, C: Checker<S>>(
    name: &'static str,
    make: impl Fn(&Setup) -> Result<(S, C), SetupError> + Send + Sync + 'static,
    clone_node: Option<CloneNode<S>>,
) -> Target {
    let open = move |setup: &Setup, target: &Target| open::world(&make, clone_node, setup, target);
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
            survives: Vec::new(),
            survives_contracts: Vec::new(),
            must_talk: false,
            has_no_checker: false,
            workload_properties: Vec::new(),
            default_lenses: Vec::new(),
            eventual_properties: Vec::new(),
            essential_goals: Vec::new(),
            has_cheap_model: false,
            has_costly_steps: false,
            has_atomic_steps: false,
            former_defaults: Vec::new(),
            capabilities: None,
            system,
            model: None,
            observed: Observed::default(),
            scenarios: scenarios::Scenarios::default(),
            predicates: Arc::new(|_| Vec::new()),
            with_model: Vec::new(),
            open: open.into(),
        }
    }

    /// Makes a setup. `settings` are names with values, `contract` overrides the target's default, and
    /// `lenses` are full names.
    ///
    /// # Errors
    /// A setting is unknown or out of range, or the contract is invalid.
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

    /// The predicates that the lens `predicates` picks from, with the default settings.
    pub fn predicate_names(&self) -> Vec<PredicateName> {
        self.setup(&[], "", &[]).map_or_default(|setup| (self.predicates)(&setup))
    }

    /// Builds the target's world.
    ///
    /// # Errors
    /// The settings do not go together.
    pub fn open(&self, setup: &Setup) -> Result<Box<dyn Run>, SetupError> {
        (self.open)(setup, self)
    }
}
