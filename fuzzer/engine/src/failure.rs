//! Failures: a failed checker with what is needed to show it again.

mod source;

pub use source::{PROPERTIES, Source};

use crate::classify::{Class, classify};
use crate::execute::{Execution, Misfit, Mode, execute_explicit};
use crate::fingerprint::Fingerprint;
use crate::minimize::{Budget, GoesOn, minimize};
use misrule_world::{Choice, ChoiceKind, Role, Run, Violation, Watch};
use serde::{Deserialize, Serialize};

/// A failed checker, minimized and classified. Later violations with the same fingerprint that need the same faults are
/// only counted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// What failed, as the minimized schedule shows it.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// Whose fault it is.
    pub class: Class,
    /// Why that class, in one sentence.
    pub evidence: String,
    /// The choices of the execution that found it, as executed.
    pub found: Vec<Choice>,
    /// The minimized choices.
    pub minimized: Vec<Choice>,
    /// Whether no single choice can be left out of them.
    pub minimal: bool,
    /// Executions that minimizing took.
    pub executions_minimize: u64,
    /// The campaign's execution that found it, counted from 1; 0 for the replay of the regression corpus.
    pub execution_found: u64,
    /// Steps that the campaign had executed by then.
    pub steps_found: u64,
    /// How often it was found.
    pub count: u64,
    /// Whether the regression corpus records it.
    pub known: bool,
}

/// Only the target's own checkers.
pub(crate) const PLAIN: Watch = Watch { keys: false, model: false, conformance: false, trace: false };

/// Those, and its model.
pub(crate) const MODEL: Watch = Watch { model: true, ..PLAIN };

/// The target's own checkers and the specification, without the model.
pub const SPEC: Watch = Watch { conformance: true, ..PLAIN };

/// Everything that can show a violation.
pub(crate) const FULL: Watch = Watch { conformance: true, ..MODEL };

/// What an execution may compute when it is to show a known violation again, cheapest first. A violation of the
/// model's checkers needs the model; one checker may hide another, so that no single watch shows all failures.
pub(crate) fn watches(run: &dyn Run) -> &'static [Watch] {
    if run.about().tally.of_spec().is_some() { &[PLAIN, MODEL, SPEC, FULL] } else { &[PLAIN, MODEL, FULL] }
}

impl Failure {
    /// The kinds of faults in its schedule. Once that is minimal, it does not fail without them.
    pub fn needs(&self) -> Vec<ChoiceKind> {
        let needed = |kind: &ChoiceKind| {
            kind.row().role == Role::Fault && self.minimized.iter().any(|choice| choice.kind() == *kind)
        };
        ChoiceKind::all().filter(needed).collect()
    }

    /// A failure that is not minimized.
    pub fn as_found(
        violation: Violation,
        found: Vec<Choice>,
        class: Class,
        evidence: impl Into<String>,
    ) -> Self {
        Self {
            fingerprint: Fingerprint::of(&violation),
            violation,
            class,
            evidence: evidence.into(),
            minimized: found.clone(),
            found,
            minimal: false,
            executions_minimize: 0,
            execution_found: 0,
            steps_found: 0,
            count: 1,
            known: false,
        }
    }

    /// Minimizes and classifies a failing execution.
    ///
    /// When the violation does not show on a second world, the failure is kept as found, of class `adapter`:
    /// the target is not deterministic.
    pub fn examine(
        run: &mut dyn Run,
        seed: u64,
        violation: Violation,
        found: Vec<Choice>,
        budget: Budget,
        goes_on: &mut GoesOn<'_>,
    ) -> Self {
        let fingerprint = Fingerprint::of(&violation);
        let minimized = watches(run).iter().find_map(|watch| {
            minimize(run, seed, *watch, &found, fingerprint, budget, goes_on)
                .map(|minimized| (minimized, *watch))
        });
        let Some((minimized, watch)) = minimized else {
            let evidence = "the execution does not fail again when it is replayed";
            return Self::as_found(violation, found, Class::Adapter, evidence);
        };
        let mut execution = Execution::default();
        let mode = Mode { seed, watch, misfit: Misfit::Skip };
        execute_explicit(run, mode, &minimized.choices, &mut execution);
        let violation = execution.violation.unwrap_or(violation);
        let (class, evidence) = classify(run, seed, &violation, &minimized.choices);
        Self {
            minimal: minimized.minimal,
            executions_minimize: minimized.executions,
            minimized: minimized.choices,
            ..Self::as_found(violation, found, class, evidence)
        }
    }
}
