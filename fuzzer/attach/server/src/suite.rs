//! Runs the user's own test suite, which the setting `tests` names, and judges its exits.
//!
//! An ordinary test gives up when a connection breaks. So its failure counts only if no fault has come before
//! it, if the tests retry, or if they still fail long after the faults have stopped.

use crate::execution::Stage;
use crate::node::NodeStep;
use misrule_world::Violation;
use std::time::Duration;

pub(crate) const PASS: (&str, &str) = ("tests-pass", "The tests pass without faults, and again after them.");

pub(crate) fn violation(text: String) -> Violation {
    Violation::new("workload", PASS.0, text)
}

/// After faults, the tests must pass this often in a row. Each run is costly, and two show a pool that has
/// one dead connection of two.
const PASSES_NEEDED: u32 = 2;
/// They must pass this often once a pass has been followed by a failure.
const PASSES_NEEDED_AFTER_RELAPSE: u32 = 10;

/// The runs of the tests in a liveness phase. One that passes may have been lucky.
#[derive(Clone, Default)]
pub(crate) struct Steadiness {
    runs: u32,
    passes: u32,
    passes_in_a_row: u32,
}

impl Steadiness {
    pub(crate) fn count(&mut self, has_passed: bool) {
        self.runs += 1;
        self.passes += u32::from(has_passed);
        self.passes_in_a_row = if has_passed { self.passes_in_a_row + 1 } else { 0 };
    }

    pub(crate) fn is_shown(&self) -> bool {
        let has_relapsed = self.passes > self.passes_in_a_row;
        self.passes_in_a_row >= if has_relapsed { PASSES_NEEDED_AFTER_RELAPSE } else { PASSES_NEEDED }
    }

    /// The words before the description of the last failure.
    pub(crate) fn in_words(&self) -> String {
        match self.passes {
            0 => String::new(),
            passes => format!("only {passes} of {} runs have passed, and ", self.runs),
        }
    }
}

impl NodeStep<'_> {
    /// `failure` describes the exit, unless the tests have passed. `is_after_faults` says whether they began
    /// after the faults had stopped.
    pub(crate) fn suite_ended(&mut self, operation: u8, failure: Option<Violation>, is_after_faults: bool) {
        let me = self.node.me;
        let execution = &mut *self.execution;
        execution.suite.failure.clone_from(&failure);
        let is_excused = execution.has_failed_disk() || execution.excuses.has_been_operated;
        let again = |time| Stage::StartingFirst(me, operation, time);
        match failure {
            // The second run shows that a later failure is not caused by the data of an earlier one.
            None if !execution.is_ready() && !std::mem::replace(&mut execution.suite.has_passed, true) => {
                execution.startup.stage = again(execution.now);
            }
            None => {}
            Some(Violation { message, .. }) if !execution.is_ready() && execution.suite.has_passed => {
                execution.abort(format!(
                    "the tests pass once but not twice, so they depend on the data that they find; give each \
                     run its own: {message}"
                ));
            }
            // The servers may not be up yet. The pauses double, since each run is costly.
            Some(_) if !execution.is_ready() => {
                execution.startup.stage = again(execution.now + execution.now.max(Duration::from_secs(1)));
            }
            // The liveness phase judges its own runs.
            Some(_) if is_after_faults => execution.log(me, "the tests fail"),
            Some(failure) if execution.is_calm() || self.config.tests_retry && !is_excused => {
                execution.violation = Some(failure);
            }
            Some(_) => {
                execution.log(me, "the tests fail, perhaps because of a fault");
                execution.commands.has_killed = true;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Steadiness;

    #[test]
    fn tests_that_fail_again_must_then_pass_many_times() {
        for (runs, is_shown) in
            [("+", false), ("++", true), ("--++", true), ("+-++", false), ("+-++++++++++", true)]
        {
            let mut steadiness = Steadiness::default();
            runs.chars().for_each(|run| steadiness.count(run == '+'));
            assert_eq!(steadiness.is_shown(), is_shown, "{runs}");
        }
    }
}
