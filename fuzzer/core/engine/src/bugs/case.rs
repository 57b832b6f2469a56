//! A failing schedule, and the experiments that show what it needs.

use super::need::Need;
use crate::draw::clients::with_operation;
use crate::execution::Execution;
use crate::fingerprint::Fingerprint;
use crate::fit::{Script, renamed};
use crate::minimize::{Budget, ShouldContinue, Wanted, shorten};
use crate::nearby::{Fitness, Nearby};
use crate::watch::{FULL, watches};
use crate::{Tactics, examination_of, tactics_of};
use misrule_world::{Argument, Choice, Keyed, Run, Setup, Target, Violation, Vocabulary, Watch};

/// A longer execution counts as several tries. One with a liveness phase may take a thousand times the steps
/// of its schedule.
const STEPS_OF_A_TRY: u32 = 500;

/// Where a schedule runs.
pub struct Bench<'a> {
    /// The target.
    pub target: &'a Target,
    /// The setup that the run was opened with.
    pub setup: &'a Setup,
    /// The run.
    pub run: &'a mut dyn Run,
    /// The seed of the target's own draws.
    pub seed: u64,
}

/// A schedule that fails under some checkers.
#[derive(Clone, Debug)]
pub struct Case {
    /// Its choices. The last one fails.
    pub choices: Vec<Choice>,
    /// What fails.
    pub violation: Violation,
    pub(crate) watch: Watch,
    /// The steps that it took to shorten it.
    pub(crate) steps_spent: u64,
}

impl Case {
    /// A failure as it was found.
    pub fn new(violation: Violation, choices: Vec<Choice>) -> Self {
        Self { choices, violation, watch: FULL, steps_spent: 0 }
    }
}

impl Bench<'_> {
    /// Whether an execution starts processes, so that an experiment gets only one.
    pub(super) fn is_slow(&self) -> bool {
        examination_of(self.run).captures_failures
    }

    fn execute(&mut self, watch: Watch, choices: &[Choice]) -> Option<Case> {
        let execution = Execution::of(self.run, self.seed, watch, choices);
        Some(Case { watch, ..Case::new(execution.violation?, execution.choices) })
    }

    /// Deletes the steps that are plainly unnecessary, which costs a small part of minimizing. Returns the
    /// case unchanged on a slow target, or if it does not fail again.
    pub fn shortened(&mut self, case: &Case, budget: Budget, goes_on: &mut ShouldContinue<'_>) -> Case {
        if self.is_slow() {
            return case.clone();
        }
        let fingerprint = Fingerprint::of(&case.violation);
        let shortened = watches(self.run).iter().find_map(|&watch| {
            let wanted = Wanted { seed: self.seed, watch, fingerprint, ends_like: None };
            let (choices, steps_spent) = shorten(self.run, wanted, &case.choices, budget, goes_on)?;
            Some(Case { steps_spent, ..self.execute(watch, &choices)? })
        });
        shortened.unwrap_or_else(|| case.clone())
    }

    pub(super) fn fails_again(&mut self, case: &Case) -> bool {
        let again = self.execute(case.watch, &case.choices);
        again.is_some_and(|it| Fingerprint::of(&it.violation) == Fingerprint::of(&case.violation))
    }

    /// The same failure with the weakest faults that show it, unless those are its own.
    pub(super) fn weakened(&mut self, case: &Case) -> Option<Case> {
        let fingerprint = Fingerprint::of(&case.violation);
        let schedules = weakenings(tactics_of(self.run.enabled()), &case.choices);
        let fails = |choices: Vec<Choice>| {
            self.execute(case.watch, &choices).filter(|it| Fingerprint::of(&it.violation) == fingerprint)
        };
        schedules.map_while(fails).last()
    }

    /// The other violation that the same steps show first when all checkers run. An execution ends at its
    /// first violation, so one bug has several symptoms if only some executions have the model.
    pub(super) fn earlier_symptom(&mut self, case: &Case) -> Option<Case> {
        if self.is_slow() || case.watch == FULL {
            return None;
        }
        let earlier = self.execute(FULL, &case.choices)?;
        (Fingerprint::of(&earlier.violation) != Fingerprint::of(&case.violation)).then_some(earlier)
    }

    /// Whether the case fails in the same way under another setup, which lacks this need.
    pub(super) fn fails_under(&self, case: &Case, need: &Need, setup: &Setup, tries: u32) -> bool {
        let trial = Trial { case, need, seed: self.seed, tries };
        let Ok(mut other) = self.target.open(setup) else { return false };
        trial.fails_on_another(&mut *other, self.run.vocabulary(), self.run.enabled().nodes)
    }

    /// Whether the case fails in the same way without this need, in itself or in one of `tries` variations.
    pub(super) fn fails_without(&mut self, case: &Case, need: &Need, tries: u32) -> bool {
        let names = self.run.vocabulary().clone();
        if !need.is_in(self.target, self.setup, &names, &case.choices) {
            return true;
        }
        let trial = Trial { case, need, seed: self.seed, tries: if self.is_slow() { 1 } else { tries } };
        if matches!(need, Need::Reorder | Need::Contract(_) | Need::Setting { .. }) {
            let other = need.setup_without(self.target, self.setup);
            return other.is_some_and(|other| self.fails_under(case, need, &other, trial.tries));
        }
        if need.may_be_unlisted(&case.choices) {
            return false;
        }
        let is_needed = |choice: Choice| need.is_met_by(choice, &names);
        let without: Vec<Choice> =
            case.choices.iter().copied().filter(|choice| !is_needed(*choice)).collect();
        if trial.fails(self.run, &names, &without) {
            return true;
        }
        // Any write may do where the schedule has a `put`.
        (0..=u8::MAX).take(names.operations.len()).any(|operation| {
            let replace = |choice: &Choice| {
                if is_needed(*choice) { with_operation(&names, *choice, operation) } else { Some(*choice) }
            };
            let replaced: Option<Vec<Choice>> = case.choices.iter().map(replace).collect();
            replaced.is_some_and(|choices| Trial { tries: 1, ..trial }.fails(self.run, &names, &choices))
        })
    }
}

/// The choices with their faults [weakened](Tactics::weakened) once, then twice, until none changes.
pub fn weakenings(
    tactics: &'static dyn Tactics,
    choices: &[Choice],
) -> impl Iterator<Item = Vec<Choice>> + use<> {
    std::iter::successors(tactics.weakened(choices), move |choices| tactics.weakened(choices))
}

/// Whether a client could draw the argument of a request. The settings may have narrowed its range.
fn is_in_range(choice: Choice, names: &Vocabulary) -> bool {
    let Choice::Request { operation, argument, .. } = choice else { return true };
    let form = names.operations[usize::from(operation)].argument;
    match form {
        Argument::Below(bound) => argument < bound,
        Argument::Peer => argument < names.nodes.into(),
        Argument::Keyed { keys, .. } => Keyed::of(argument).key < keys,
        Argument::None | Argument::Fresh | Argument::Fields(_) => true,
    }
}

/// An attempt to get a failure without one of its needs.
#[derive(Clone, Copy)]
struct Trial<'a> {
    case: &'a Case,
    need: &'a Need,
    seed: u64,
    tries: u32,
}

impl Trial<'_> {
    /// Tries on a run with another setup. The case has the names `written`, and this many nodes.
    fn fails_on_another(self, run: &mut dyn Run, written: &Vocabulary, nodes: u8) -> bool {
        let own = run.vocabulary().clone();
        let has_same_kinds = written.kinds.iter().zip(&own.kinds).all(|(one, other)| one == other);
        let own_nodes = run.enabled().nodes;
        // In a cluster of another size, the nodes that recover may be too few for a correct system.
        let has_recovery = matches!(self.case.choices.last(), Some(Choice::Recover { .. }));
        if !has_same_kinds || (has_recovery && own_nodes != nodes) {
            return false;
        }
        let mut choices: Vec<Choice> =
            self.case.choices.iter().filter_map(|choice| renamed(*choice, written, &own)).collect();
        choices.retain_mut(|choice| choice.nodes_mut().all(|node| *node < own_nodes));
        choices.retain(|choice| is_in_range(*choice, &own));
        self.fails(run, &own, &choices)
    }

    fn fails(self, run: &mut dyn Run, written: &Vocabulary, choices: &[Choice]) -> bool {
        let names = run.vocabulary().clone();
        let script = Script::new(choices.to_vec(), &names, written);
        // A random tail could run into another bug with the same fingerprint.
        let nearby = Nearby::new(&script, choices, self.seed, self.case.watch);
        let fingerprint = Fingerprint::of(&self.case.violation);
        let mut left = self.tries;
        let mut has_failed = false;
        nearby.search(run, &mut |candidate| {
            let execution = candidate.execution;
            // Fitting inserts the steps that later ones depend on.
            let lacks_need = !execution.choices.iter().any(|choice| self.need.is_met_by(*choice, &names));
            has_failed = lacks_need && execution.fingerprint() == Some(fingerprint);
            left = left.saturating_sub(1 + candidate.steps / STEPS_OF_A_TRY);
            if has_failed || left == 0 { Fitness::Done } else { Fitness::Partial(usize::from(lacks_need)) }
        });
        has_failed
    }
}
