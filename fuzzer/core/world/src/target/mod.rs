//! A target is a system with its checker, settings, contract and lenses, under a name.

pub(crate) mod batches;
pub mod goals;
mod model;
mod observer;
mod open;
mod sizes;

use crate::adapter::settings::{Setting, Settings};
use crate::adapter::setup::{Setup, SetupError};
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::schedule::contract::Contract;
use crate::simulation::run::Run;
use crate::simulation::world::CloneNode;
use crate::state::capabilities::Capabilities;
use misrule_history::specifications::Named;
use misrule_interpose::snapshots;
use misrule_models::has_model_lens;
use misrule_models::predicates::PredicateName;
use model::Attached;
pub use model::MakeModel;
use observer::Observed;
use std::any::{TypeId, type_name};
use std::sync::Arc;

/// Something in a target that choices control.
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

type Open = dyn Fn(&Setup, &Target) -> Result<Box<dyn Run>, SetupError> + Send + Sync;

type Names = dyn Fn(&Setup) -> Vec<PredicateName> + Send + Sync;

/// A registered target. Made by [`target`], completed by the methods here.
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
    /// warning. For misrule's other crates; it may change in any release.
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
    /// The goals without which a property has checked nothing. For misrule's other crates; it may change in
    /// any release.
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

    /// Keeps stored schedules as they were when you add a setting or change its default. A schedule that does
    /// not state the setting gets this value, and new schedules always state it.
    #[must_use]
    pub fn formerly(mut self, setting: &'static str, value: &'static str) -> Self {
        self.former_defaults.push((setting, value));
        self
    }

    /// Declares that the system is correct with each of these values of a setting, whatever the other
    /// settings are. A campaign with `--vary` draws from these values and the default. It skips the
    /// combinations that the target refuses with a [`SetupError`]. The minimizer may lower a number to one of
    /// these values, even below its default.
    ///
    /// Name small intervals, batches and log sizes: a failure that needs 20 entries between snapshots is ten
    /// times shorter with 2. Do not name a quorum or a timeout that may be too small.
    ///
    /// # Panics
    /// If the target has no such setting yet, or the setting no such value.
    #[must_use]
    pub fn survives(mut self, setting: &'static str, values: &[&'static str]) -> Self {
        for value in values {
            if let Err(error) =
                Settings::resolve(&self.settings, &[(setting.to_owned(), (*value).to_owned())])
            {
                panic!("target {}: {error}", self.name);
            }
        }
        self.survives.push((setting, values.to_vec()));
        self
    }

    /// Declares that the system is correct if any one of `contracts` overrides its contract. A campaign with
    /// `--vary` draws at most one contract from each call of this method. So list networks in one call, and
    /// disks in another.
    ///
    /// # Panics
    /// If one is not a valid contract.
    #[must_use]
    pub fn survives_contracts(mut self, contracts: &[&'static str]) -> Self {
        for words in contracts {
            if let Err(error) = self.contract.overridden(words) {
                panic!("contract of target {}: {error}", self.name);
            }
        }
        self.survives_contracts.push(contracts.to_vec());
        self
    }

    /// Sets the default contract, in the words of [`Contract`].
    ///
    /// # Panics
    /// If the text is not a valid contract.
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
        // Without an attached model, a lens at the model shows that the checker holds one itself.
        let holds_model = self.model.is_none() && has_model_lens(lenses);
        let implied = if holds_model { std::mem::take(&mut self.with_model) } else { Vec::new() };
        for lens in lenses.iter().chain(&implied) {
            if !self.lenses.contains(lens) {
                self.lenses.push(lens);
            }
        }
        self
    }

    /// Names lenses that the checker computes if it holds a model. The target offers them once
    /// [`lenses`](Self::lenses) names any lens at that model.
    #[must_use]
    pub fn lenses_with_model(mut self, lenses: &[&'static str]) -> Self {
        self.with_model.extend_from_slice(lenses);
        self
    }

    /// Names the predicates that the lens `predicates` picks from, for `list`. [`model`](Self::model) and the
    /// replica kit call it.
    #[must_use]
    pub fn predicates(
        mut self,
        names: impl Fn(&Setup) -> Vec<PredicateName> + Send + Sync + 'static,
    ) -> Self {
        self.predicates = Arc::new(names);
        self
    }

    /// The predicates that the lens `predicates` picks from, with the default settings.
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

    /// Names the properties that its checkers check, each with one sentence that describes it. Reports print
    /// the sentence, and `--until` takes the name.
    #[must_use]
    pub fn properties(mut self, properties: &[(&'static str, &'static str)]) -> Self {
        self.properties.extend_from_slice(properties);
        self
    }

    /// Names the specification that `misrule history` checks its clients' histories against.
    #[must_use]
    pub fn specification(mut self, specification: Named) -> Self {
        self.specification = Some(specification);
        self
    }

    /// Sets the most steps of an execution in a campaign. The default is 30,000. Lower it if steps are slow,
    /// because the minimizer replays each failure hundreds of times.
    #[must_use]
    pub fn steps_max(mut self, steps: u32) -> Self {
        self.steps_max = steps;
        self
    }

    /// Says with which settings the model follows the target. By default it always does. Return true for
    /// settings that do not go together.
    #[must_use]
    pub fn modelled(mut self, modelled: fn(&Settings) -> bool) -> Self {
        self.modelled = modelled;
        self
    }

    /// Says that the checker has cheap checks that run only with [`Watch::model`](crate::Watch::model). By
    /// default, campaigns then turn that on in every execution. A target with a model does not need this.
    #[must_use]
    pub fn cheap_model(mut self) -> Self {
        self.has_cheap_model = true;
        self
    }

    /// Says that a step takes ten microseconds or more, as in async code or a database. Coverage then adds
    /// little to its cost, so the default strategy skips its unguided start. Processes and tokio services
    /// need not say so.
    #[must_use]
    pub fn costly_steps(mut self) -> Self {
        self.has_costly_steps = true;
        self
    }

    /// Lets campaigns crash a node only between its calls, and inject no disk faults, as long as no node has
    /// files. Use it for a checker that cannot handle [`Seen::died`](crate::Seen::died). It hides bugs in the
    /// order of writes.
    #[must_use]
    pub fn atomic_steps(mut self) -> Self {
        self.has_atomic_steps = true;
        self
    }

    /// Says that nodes are separate processes. misrule controls those less, so replays may differ.
    #[must_use]
    pub fn processes(mut self) -> Self {
        self.processes = true;
        self
    }

    /// The trace hash for a schedule's header. `None` if replays may differ.
    pub fn recorded(&self, trace_hash: &str) -> Option<String> {
        self.capabilities().replays_exactly.then(|| trace_hash.to_owned())
    }

    /// Like [`recorded`](Self::recorded), for the execution that `run` has just made. An execution of
    /// processes has a trace hash if the tracer controlled it fully.
    #[doc(hidden)]
    pub fn recorded_of(&self, run: &dyn Run, trace_hash: &str) -> Option<String> {
        (run.enabled().is_exact() || self.capabilities().replays_exactly).then(|| trace_hash.to_owned())
    }

    /// Declares how the target runs its nodes, in more detail than [`processes`](Self::processes) does.
    #[doc(hidden)]
    #[must_use]
    pub fn with_capabilities(mut self, capabilities: Capabilities) -> Self {
        self.processes = capabilities.starts_programs;
        self.capabilities = Some(capabilities);
        self
    }

    /// Whether the nodes are unmodified servers.
    #[doc(hidden)]
    pub fn is_of_servers(&self) -> bool {
        self.capabilities().is_of_servers
    }

    /// How the target runs its nodes.
    #[doc(hidden)]
    pub fn capabilities(&self) -> &Capabilities {
        let implied = if self.processes { &Capabilities::PROCESSES } else { &Capabilities::IN_PROCESS };
        self.capabilities.as_ref().unwrap_or(implied)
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

    /// Adds controls beyond the default ones, such as the disk or draws.
    #[must_use]
    pub fn controls(mut self, more: &[Control]) -> Self {
        self.controls.extend_from_slice(more);
        self
    }

    /// The same target, with `wrap` applied to each run that it opens. A wrapper can log steps, for example.
    #[must_use]
    pub fn wrapped(
        &self,
        wrap: impl Fn(Box<dyn Run>) -> Result<Box<dyn Run>, SetupError> + Send + Sync + 'static,
    ) -> Self {
        self.wrapped_by_setup(move |run, _| wrap(run))
    }

    /// Like [`wrapped`](Self::wrapped), for a wrapper that serves a supervisor and changes no step. The
    /// process that holds snapshots has no supervisor, so it omits the wrapper. For misrule's other crates.
    #[doc(hidden)]
    #[must_use]
    pub fn supervised(
        &self,
        wrap: impl Fn(Box<dyn Run>, &Setup) -> Result<Box<dyn Run>, SetupError> + Send + Sync + 'static,
    ) -> Self {
        self.wrapped_by_setup(
            move |run, setup| if snapshots::is_inside() { Ok(run) } else { wrap(run, setup) },
        )
    }

    fn wrapped_by_setup(
        &self,
        wrap: impl Fn(Box<dyn Run>, &Setup) -> Result<Box<dyn Run>, SetupError> + Send + Sync + 'static,
    ) -> Self {
        let open = Arc::clone(&self.open);
        Self { open: Arc::new(move |setup, target| wrap(open(setup, target)?, setup)), ..self.clone() }
    }

    /// Builds the target's world.
    ///
    /// # Errors
    /// The settings do not go together.
    pub fn open(&self, setup: &Setup) -> Result<Box<dyn Run>, SetupError> {
        (self.open)(setup, self)
    }
}
