//! Failures: a violation, with everything that is needed to show it again.

mod profile;
mod shrunk;

pub use profile::Profile;
pub use shrunk::Shrunk;

use crate::bugs::{Case, Excuse, OnBase};
use crate::capture::Capture;
use crate::classify::{Class, classify, of_processes};
use crate::examination_of;
use crate::execution::Execution;
use crate::fingerprint::Fingerprint;
use crate::minimize::{
    Attempts, Budget, Minimized, ShouldContinue, ShrunkSetup, Wanted, minimize, minimize_with_settings,
};
use crate::varied::{Combination, Drawn};
use crate::watch::{FULL, PLAIN, watches};
use misrule_world::{Choice, Role, Run, Setup, Target, Violation, Watch};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A failed checker, minimized and classified. Later violations with the same fingerprint and a similar
/// [`Profile`] are only counted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// What failed, as the minimized schedule shows it.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// Its probable cause.
    pub class: Class,
    /// Why that class, in one sentence.
    pub evidence: String,
    /// The choices of the execution that found it, as executed.
    pub found: Vec<Choice>,
    /// The minimized choices.
    pub minimized: Vec<Choice>,
    /// The settings that the minimized choices need changed.
    pub shrunk: Vec<Shrunk>,
    /// The contract of the minimized choices, if minimizing has changed it.
    pub contract: Option<String>,
    /// The values that its execution drew, in a campaign that varies settings.
    pub combination: Combination,
    /// The drawn values without which the minimizer could not reproduce the failure, such as `nodes=5`.
    /// `None` if the minimizer has not tried them all.
    pub settings_needed: Option<Vec<String>>,
    /// Whether the failure needs every one of the minimized choices.
    pub minimal: bool,
    /// What tells it from other failures with its fingerprint. `None` unless it is minimal, or the search
    /// has [tested](crate::bugs::needed_faults) which faults it needs.
    pub profile: Option<Profile>,
    /// Executions that minimizing took.
    pub executions_minimize: u64,
    /// The campaign's execution that found it, counted from 1; 0 for the replay of the regression corpus.
    pub execution_found: u64,
    /// Steps that the campaign had executed by then.
    pub steps_found: u64,
    /// How often it was found.
    pub count: u64,
    /// Whether an open bug excuses it, the base build has it, or a schedule of the regression corpus that
    /// belongs to no bug is like it.
    pub known: bool,
    /// How it relates to the open bugs.
    pub excuse: Excuse,
    /// What the base build does with its schedule, if it was asked.
    pub base: Option<OnBase>,
    /// The steps that it took to find that it is excused.
    pub steps_excusing: u64,
    /// The execution that found it, where nodes are processes.
    pub captured: Option<Capture>,
    /// The execution of the minimized choices, if they differ from those that were found.
    pub captured_minimized: Option<Capture>,
    /// The seed of the target's own draws, if it may differ from the campaign's.
    pub seed: Option<u64>,
}

/// A target and one of its runs.
pub struct Opened<'a> {
    /// The target.
    pub target: &'a Target,
    /// The setup that the run was opened with.
    pub setup: &'a Setup,
    /// The run.
    pub run: &'a mut dyn Run,
    /// The drawn values behind that setup, if the campaign varies settings.
    pub drawn: Option<Drawn<'a>>,
    /// Whether the minimized schedule must fail at the same kind of message or timer. Otherwise it may turn
    /// into that of a shorter bug with the same fingerprint.
    pub keeps_end: bool,
}

impl Failure {
    /// The words of the faults in the minimized schedule. If the schedule is minimal, the failure needs all
    /// of them.
    pub fn needs(&self) -> Vec<&'static str> {
        let faults = self.minimized.iter().filter(|choice| choice.role() == Role::Fault);
        let words: BTreeMap<_, _> = faults.map(|fault| (fault.kind_number(), fault.word())).collect();
        words.into_values().collect()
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
            shrunk: Vec::new(),
            contract: None,
            combination: Combination::default(),
            settings_needed: None,
            minimal: false,
            profile: None,
            executions_minimize: 0,
            execution_found: 0,
            steps_found: 0,
            count: 1,
            known: false,
            excuse: Excuse::None,
            base: None,
            steps_excusing: 0,
            captured: None,
            captured_minimized: None,
            seed: None,
        }
    }

    /// A failure of nodes that are processes, not minimized. It can be reported without a replay.
    pub fn as_captured(violation: Violation, found: Vec<Choice>, captured: Option<Capture>) -> Self {
        let (class, evidence) = of_processes(&violation);
        Self { captured, ..Self::as_found(violation, found, class, evidence) }
    }

    /// The failure with its shortened schedule, for one that is known and is not minimized any further.
    #[must_use]
    pub fn shortened_to(self, case: Case) -> Self {
        let counted = Self { steps_excusing: case.steps_spent, ..self };
        // A capture fits only its own schedule.
        if counted.captured.is_some() {
            return counted;
        }
        let evidence = "a known bug is not examined again".to_owned();
        Self { violation: case.violation, minimized: case.choices, evidence, ..counted }
    }

    /// The failure with the answer of the base build, if there is one.
    #[must_use]
    pub fn compared(self, base: Option<OnBase>) -> Self {
        Self { known: self.known || base.as_ref().is_some_and(OnBase::has_failure), base, ..self }
    }

    /// Whether the base build has it too.
    pub fn is_on_base(&self) -> bool {
        self.base.as_ref().is_some_and(OnBase::has_failure)
    }

    /// Whether an open bug or the base build excuses it.
    pub fn is_excused(&self) -> bool {
        self.excuse.bug().is_some() || self.is_on_base()
    }

    /// The execution of the minimized choices that failed, where nodes are processes.
    pub fn capture(&self) -> Option<&Capture> {
        self.captured_minimized.as_ref().or(self.captured.as_ref())
    }

    /// Like [`examine`](Self::examine), and keeps the execution that failed if it was captured. Also shrinks
    /// the settings, unless failures are captured: then a run that passes proves little, and is slow.
    pub fn examine_captured(
        Opened { target, setup, run, drawn, keeps_end }: Opened<'_>,
        seed: u64,
        violation: Violation,
        found: Vec<Choice>,
        captured: Option<Capture>,
        budget: Budget,
        should_continue: &mut ShouldContinue<'_>,
    ) -> Self {
        if captured.is_some() || examination_of(run).captures_failures {
            let failure = Self::as_captured(violation, found, captured);
            return failure.shortened(run, seed, budget, should_continue);
        }
        let fingerprint = Fingerprint::of(&violation);
        let ends_like = found.last().copied().filter(|_| keeps_end);
        let mut smaller = None;
        // Minimizing takes many executions, so it uses the cheapest watch that shows the failure.
        let minimized = watches(run).iter().find_map(|&watch| {
            let wanted = Wanted { seed, watch, fingerprint, ends_like };
            let (minimized, variant) =
                minimize_with_settings(run, (target, setup, drawn), wanted, &found, budget, should_continue)?;
            smaller = variant;
            Some((minimized, watch))
        });
        let Some(ShrunkSetup { mut variant, settings_needed }) = smaller else {
            return Self::classified(run, seed, violation, found, minimized);
        };
        Self {
            shrunk: Shrunk::between(&setup.settings, &variant.settings),
            contract: (variant.contract != setup.contract).then(|| variant.contract.to_string()),
            settings_needed,
            // The minimized choices fit the smaller settings, so they are classified on that run.
            ..Self::classified(&mut *variant.run, seed, violation, found, minimized)
        }
    }

    /// Minimizes a [captured](Self::as_captured) failure. Returns it unchanged if it does not show again, or
    /// if `budget` is [`Budget::NONE`].
    fn shortened(
        self,
        run: &mut dyn Run,
        seed: u64,
        budget: Budget,
        should_continue: &mut ShouldContinue<'_>,
    ) -> Self {
        let mut may_go_on = budget != Budget::NONE;
        // One checker may hide another, and the nodes may need a second try.
        let minimized = [FULL, PLAIN].into_iter().find_map(|watch| {
            if !may_go_on {
                return None;
            }
            let mut noted = |attempts: &Attempts<'_>| {
                may_go_on = should_continue(attempts);
                may_go_on
            };
            minimize(run, seed, watch, &self.found, self.fingerprint, budget, &mut noted)
        });
        let Some(minimized) = minimized else { return self };
        let mut failure =
            Self { minimal: minimized.minimal, executions_minimize: minimized.executions, ..self };
        // A second capture of the same choices would add nothing.
        let is_other = minimized.choices != failure.found || failure.captured.is_none();
        if let Some((violation, capture)) = minimized.captured.filter(|_| is_other) {
            failure.violation = violation;
            failure.minimized = minimized.choices;
            failure.captured_minimized = Some(capture);
        }
        (failure.class, failure.evidence) = classify(run, seed, &failure.violation, &failure.minimized);
        failure.profile =
            failure.minimal.then(|| Profile::of(run, seed, failure.fingerprint, &failure.minimized));
        failure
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
        should_continue: &mut ShouldContinue<'_>,
    ) -> Self {
        if examination_of(run).captures_failures {
            return Self::as_captured(violation, found, None).shortened(run, seed, budget, should_continue);
        }
        let fingerprint = Fingerprint::of(&violation);
        let minimized = watches(run).iter().find_map(|&watch| {
            let minimized = minimize(run, seed, watch, &found, fingerprint, budget, should_continue)?;
            Some((minimized, watch))
        });
        Self::classified(run, seed, violation, found, minimized)
    }

    /// Classifies a failure. `minimized` has the choices, and the watch under which they fail on `run`.
    fn classified(
        run: &mut dyn Run,
        seed: u64,
        violation: Violation,
        found: Vec<Choice>,
        minimized: Option<(Minimized, Watch)>,
    ) -> Self {
        let Some((minimized, watch)) = minimized else {
            let evidence = "the execution does not fail again when it is replayed";
            return Self::as_found(violation, found, Class::Adapter, evidence);
        };
        // The message names nodes and values, so it must come from the minimized schedule.
        let violation = Execution::of(run, seed, watch, &minimized.choices).violation.unwrap_or(violation);
        let (class, evidence) = classify(run, seed, &violation, &minimized.choices);
        let fingerprint = Fingerprint::of(&violation);
        Self {
            minimal: minimized.minimal,
            profile: minimized.minimal.then(|| Profile::of(run, seed, fingerprint, &minimized.choices)),
            executions_minimize: minimized.executions,
            minimized: minimized.choices,
            ..Self::as_found(violation, found, class, evidence)
        }
    }
}
