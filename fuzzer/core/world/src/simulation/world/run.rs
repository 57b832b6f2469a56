//! The world as a [`Run`].

use super::World;
use super::erased::RecoveryQuery;
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::liveness::{Direction, Duty, Recovering, Recovery, Standing};
use crate::processes::inspect::Inspector;
use crate::report::{Effect, Report, Violation, Watch};
use crate::schedule::choice::Choice;
use crate::schedule::vocabulary::Vocabulary;
use crate::simulation::environment::{Next, TimedRounds, duty, final_read, keeps_pace, owes, remaining};
use crate::simulation::run::{About, Run, Snapshot};
use crate::state::disk::CrashStates;
use crate::state::enabled::Enabled;
use crate::state::links::Messages;
use misrule_models::NodeId;
use misrule_models::predicates::Tracker;
use std::any::Any;
use std::rc::Rc;

impl<S: System, J: Checker<S>> World<S, J> {
    /// `None` outside a recovery, or if the checker promises none.
    fn recovery_query(&self) -> Option<RecoveryQuery<'_, S>> {
        let ongoing = self.env.recovery.as_deref()?;
        let now = Recovering {
            system: &self.system,
            core: ongoing.core,
            fresh: ongoing.fresh,
            views: &self.views,
            links: Messages { links: &self.env.enabled.links, contents: &self.cx.contents },
            enabled: &self.env.enabled,
        };
        Some(RecoveryQuery { recovers: self.checker.recovers()?, now })
    }
}

impl<S: System, J: Checker<S>> Run for World<S, J> {
    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.env.end_execution(watch, &mut self.cx.call_state, &mut self.nodes);
        self.env.begin_execution(seed, &mut self.cx.call_state, report);
        self.drop_copies();
        self.cx.contents.clear();
        for node in 0..self.env.nodes() {
            // Every node starts even if one fails. The first failure is the one to report.
            let earlier = report.violation.take();
            let is_up = self.start(node, report);
            self.env.after_first_start(node, is_up, self.sends.len());
            if earlier.is_some() {
                report.violation = earlier;
            }
        }
        self.run_inner_choices(report);
        self.env.after_first_starts();
        self.finish(None, true, report);
    }

    fn enabled(&self) -> &Enabled {
        &self.env.enabled
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.forget_copies();
        let node = match self.env.begin_choice(choice, &mut self.cx.call_state, &mut self.cx.contents, report)
        {
            Next::Handle(node, input) => {
                self.handle_input(node, input, report);
                Some(node)
            }
            Next::Inject(node) => {
                self.inject(node, choice, report);
                Some(node)
            }
            Next::Restart(node) => {
                let is_up = self.start(node, report);
                self.env.set_up(node, is_up);
                Some(node)
            }
            Next::Crash(node, keep) => {
                self.env.crash(node, keep, &mut self.nodes, &mut self.cx.contents, report);
                Some(node)
            }
            Next::Done => None,
            Next::Skipped => {
                debug_assert!(matches!(report.effect, Effect::Skipped(_)), "the report says why");
                return;
            }
        };
        self.run_inner_choices(report);
        self.end_actor_step(choice);
        self.env.end_choice(choice, node, report);
        self.finish(node, false, report);
    }

    fn conclude(&mut self, report: &mut Report) {
        self.env.conclude_observing(report);
        self.excuse_specification(report);
    }

    fn end(&mut self) {
        self.env.drop_nodes(&mut self.nodes);
    }

    fn save(&self) -> Option<Snapshot> {
        self.save_state()
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.restore_state(snapshot, watch)
    }

    fn save_observer(&self) -> Option<Rc<dyn Any>> {
        self.env.save_observer()
    }

    fn resume_observer(&mut self, saved: Rc<dyn Any>, number: u32) {
        self.env.resume_observer(saved, number);
    }

    fn stored_files(&self, node: NodeId) -> Vec<crate::state::disk::StoredFile> {
        self.env.stored_files(node)
    }

    fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates {
        self.env.crash_states(node, limit)
    }

    fn recovery(&self) -> Option<Recovery> {
        if self.env.ignores_checkers() {
            return None;
        }
        Some(self.checker.recovers()?.policy())
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.drop_copies();
        self.env.begin_recovery(core, report);
        self.env.timed_rounds = TimedRounds::default();
        self.cx.call_state.started_over = self.checker.eventually().map(|_| Vec::new());
        self.end_actor_step(report.choice);
        self.finish(None, false, report);
    }

    fn standing(&self) -> Result<Standing, Violation> {
        self.recovery_query().map_or(Ok(Standing::default()), |query| self.env.standing(&query))
    }

    fn has_stopped(&self, node: NodeId) -> Result<bool, Violation> {
        self.recovery_query().map_or(Ok(false), |query| self.env.has_stopped(&query, node))
    }

    fn remaining(&self) -> Option<u64> {
        remaining(&self.recovery_query()?)
    }

    fn keeps_pace(&self) -> bool {
        self.recovery_query().is_some_and(|query| keeps_pace(&query))
    }

    fn final_read(&self) -> Option<u8> {
        final_read(&self.recovery_query()?)
    }

    fn duty(&self, operation: u8, node: NodeId) -> Result<Duty, Violation> {
        self.recovery_query().map_or(Ok(Duty::None), |query| duty(&query, operation, node))
    }

    fn owes(&self, operation: u8, argument: u32) -> Result<bool, Violation> {
        self.recovery_query().map_or(Ok(false), |query| owes(&query, operation, argument))
    }

    fn direct(&self) -> Option<Direction> {
        let query = self.recovery_query()?;
        let Some(eventually) = self.checker.eventually() else { return self.env.direction(&query) };
        let members = query.now.member_views();
        Some(self.env.timed_direction(members.set, &self.cx.call_state, &(eventually, members)))
    }

    fn waits(&self) -> Vec<String> {
        self.recovery_query().map_or_default(|query| self.env.waits(&query))
    }

    fn stall(&self) -> String {
        self.recovery_query().map_or_default(|query| self.env.stall_text(&query))
    }

    fn take_armed(&mut self) -> u32 {
        std::mem::take(&mut self.cx.call_state.armed)
    }

    fn vocabulary(&self) -> &Vocabulary {
        &self.env.vocabulary
    }

    fn about(&self) -> About<'_> {
        let mut tally = self.checker.tally();
        if let Some(model) = &self.model {
            tally = model.follower.tally().joined(tally);
        }
        self.env.about(tally)
    }

    fn inspector(&self) -> Option<Box<dyn Inspector + '_>> {
        self.system.inspector(&self.nodes)
    }

    fn tracker(&self) -> Option<&Tracker> {
        self.model.as_ref().and_then(|model| model.follower.tracker()).or_else(|| self.checker.tracker())
    }
}
