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

impl NodeStep<'_> {
    /// `failure` describes the exit, unless the tests have passed. `is_after_faults` says whether they began
    /// after the faults had stopped.
    pub(crate) fn suite_ended(&mut self, operation: u8, failure: Option<String>, is_after_faults: bool) {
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
            Some(text) if !execution.is_ready() && execution.suite.has_passed => execution.abort(format!(
                "the tests pass once but not twice, so they depend on the data that they find; give each \
                 run its own: {text}"
            )),
            // The servers may not be up yet. The pauses double, since each run is costly.
            Some(_) if !execution.is_ready() => {
                execution.startup.stage = again(execution.now + execution.now.max(Duration::from_secs(1)));
            }
            // The liveness phase judges its own runs.
            Some(_) if is_after_faults => execution.log(me, "the tests fail"),
            Some(text) if execution.is_calm() || self.config.tests_retry && !is_excused => {
                execution.violation = Some(violation(text));
            }
            Some(_) => {
                execution.log(me, "the tests fail, perhaps because of a fault");
                execution.commands.has_killed = true;
            }
        }
    }
}
