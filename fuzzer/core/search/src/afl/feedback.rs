//! LibAFL's feedbacks. An execution joins the corpus if a cell wants it as an exemplar. It is a solution if
//! it fails and is worth minimizing.

use super::input::{Candidate, Picker};
use super::metadata::impl_metadata;
use super::observer::{RunObserver, observed};
use crate::archive::Exemplar;
use crate::recipe::Recipe;
use libafl::corpus::Testcase;
use libafl::executors::ExitKind;
use libafl::feedbacks::{Feedback, StateInitializer};
use libafl::{Error, HasMetadata};
use libafl_bolts::Named;
use libafl_bolts::tuples::{Handle, MatchName};
use misrule_engine::Fingerprint;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// Metadata of a kept schedule: the cells that it is an exemplar of.
#[derive(Clone, Debug, Default)]
pub(super) struct ExemplarOf(pub(super) Vec<(u32, Exemplar)>);
impl_metadata!(ExemplarOf);

/// Keeps the executions that reach a new cell, or a known one more cheaply or from another root.
#[derive(Debug)]
pub(super) struct CellFeedback(pub(super) Handle<RunObserver>);

impl Named for CellFeedback {
    fn name(&self) -> &Cow<'static, str> {
        &Cow::Borrowed("cells")
    }
}

impl<S> StateInitializer<S> for CellFeedback {}

impl<EM, OT: MatchName, S> Feedback<EM, Candidate, OT, S> for CellFeedback {
    fn is_interesting(
        &mut self,
        _: &mut S,
        _: &mut EM,
        _: &Candidate,
        observers: &OT,
        exit: &ExitKind,
    ) -> Result<bool, Error> {
        // Branches of a failing execution would mostly find its failure again.
        let observed = observed(observers, &self.0)?;
        Ok(*exit == ExitKind::Ok && (observed.has_climbed || !observed.exemplars.is_empty()))
    }

    fn append_metadata(
        &mut self,
        _: &mut S,
        _: &mut EM,
        observers: &OT,
        testcase: &mut Testcase<Candidate>,
    ) -> Result<(), Error> {
        let observed = observed(observers, &self.0)?;
        let Some(input) = testcase.input_mut().take() else { return Ok(()) };
        let mut recipe = input.recipe;
        if input.picker != Picker::Recipe {
            // It is kept as a list of choices, up to the last step that a cell needs.
            let last = observed.exemplars.last().map_or(0, |(_, exemplar)| exemplar.point.depth);
            let listed = Recipe::of(recipe.id, observed.execution.choices[..last as usize].to_vec());
            recipe =
                Recipe { root: recipe.root, draws: recipe.draws, combination: recipe.combination, ..listed };
        }
        testcase.set_input(Candidate::kept(recipe));
        testcase.add_metadata(ExemplarOf(observed.exemplars.clone()));
        Ok(())
    }
}

/// The failures of the campaign, as far as this task knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Seen {
    pub(crate) counts: BTreeMap<Fingerprint, u64>,
    /// Whether more time has ever withdrawn a verdict.
    pub(crate) has_withdrawn: bool,
}
impl_metadata!(Seen);

impl Seen {
    /// Counts a failure, and returns whether it is worth minimizing.
    pub(super) fn count(&mut self, fingerprint: Fingerprint) -> bool {
        let seen = self.counts.entry(fingerprint).or_default();
        *seen += 1;
        seen.is_power_of_two()
    }

    /// Whether the failure's next occurrence will be minimized.
    pub(super) fn is_next_minimized(&self, fingerprint: Fingerprint) -> bool {
        self.counts.get(&fingerprint).is_none_or(|seen| (seen + 1).is_power_of_two())
    }

    /// The failures whose next occurrence may end early, if it is only counted. The others keep their full
    /// wait, and so show whether early verdicts would count too much.
    pub(super) fn may_end_early(&self) -> BTreeSet<Fingerprint> {
        let may = |fingerprint: &Fingerprint| !self.has_withdrawn && !self.is_next_minimized(*fingerprint);
        self.counts.keys().copied().filter(may).collect()
    }
}

/// The objective. Another bug may fail with the same fingerprint, and minimizing each violation takes too
/// long: so the 1st, 2nd, 4th, 8th and so on are solutions.
#[derive(Debug)]
pub(super) struct FailureFeedback(pub(super) Handle<RunObserver>);

impl Named for FailureFeedback {
    fn name(&self) -> &Cow<'static, str> {
        &Cow::Borrowed("failures")
    }
}

impl<S> StateInitializer<S> for FailureFeedback {}

impl<EM, OT: MatchName, S: HasMetadata> Feedback<EM, Candidate, OT, S> for FailureFeedback {
    fn is_interesting(
        &mut self,
        state: &mut S,
        _: &mut EM,
        _: &Candidate,
        observers: &OT,
        _: &ExitKind,
    ) -> Result<bool, Error> {
        let Some(fingerprint) = observed(observers, &self.0)?.execution.fingerprint() else {
            return Ok(false);
        };
        Ok(state.metadata_mut::<Seen>()?.count(fingerprint))
    }
}
