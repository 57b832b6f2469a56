//! Hides the target's types behind the traits that the environment calls.

use super::ModelFollower;
use crate::adapter::observe::Datum;
use crate::adapter::system::{Input, System};
use crate::checker::Checker;
use crate::liveness::{Direction, Duty, Recovering, Recovers};
use crate::report::counts::Tally;
use crate::simulation::environment::{Progress, StepData, StepMessage};
use crate::state::enabled::Enabled;
use misrule_models::predicates::Tracker;
use misrule_models::{Fields, NodeId};
use std::fmt::Display;

/// The target's values at the end of a step.
pub(super) struct FinishedStep<'a, S: System, J> {
    pub(super) system: &'a S,
    pub(super) checker: &'a J,
    pub(super) model: Option<&'a ModelFollower<S>>,
    pub(super) views: &'a [S::View],
    pub(super) input: Option<&'a Input<S::Message>>,
    pub(super) sends: &'a [(NodeId, S::Message)],
}

impl<S: System, J> FinishedStep<'_, S, J> {
    fn message(&self, which: StepMessage) -> &S::Message {
        match (which, self.input) {
            (StepMessage::Sent(at), _) => &self.sends[at].1,
            (StepMessage::Got, Some(Input::Message { message, .. })) => message,
            (StepMessage::Got, _) => unreachable!("the environment looks at the input first"),
        }
    }
}

impl<S: System, J: Checker<S>> StepData for FinishedStep<'_, S, J> {
    fn input(&self) -> Option<Input<()>> {
        Some(match *self.input? {
            Input::Message { from, .. } => Input::Message { from, message: () },
            Input::Timer(timer) => Input::Timer(timer),
            Input::Local(step) => Input::Local(step),
            Input::Request { operation, argument, call, retry } => {
                Input::Request { operation, argument, call, retry }
            }
        })
    }

    fn sent(&self) -> usize {
        self.sends.len()
    }

    fn receiver(&self, at: usize) -> NodeId {
        self.sends[at].0
    }

    fn kind(&self, which: StepMessage) -> u8 {
        self.system.kind(self.message(which))
    }

    fn message_datum(&self, which: StepMessage) -> Datum {
        self.system.message_datum(self.message(which))
    }

    fn view_datum(&self, node: NodeId) -> Datum {
        self.system.view_datum(&self.views[usize::from(node)])
    }

    fn view_fields(&self, node: NodeId, visit: &mut dyn FnMut(&str, &dyn Display)) {
        self.views[usize::from(node)].fields(visit);
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        match self.model {
            Some(model) => model.follower.model_fields(visit),
            None => self.checker.model_fields(visit),
        }
    }

    fn tally(&self) -> Tally {
        self.checker.tally()
    }

    fn tracker(&self) -> Option<&Tracker> {
        self.model.and_then(|model| model.follower.tracker()).or_else(|| self.checker.tracker())
    }
}

/// A checker's recovery rules, and the state that they apply to.
pub(super) struct RecoveryQuery<'a, S: System> {
    pub(super) recovers: &'a dyn Recovers<S>,
    pub(super) now: Recovering<'a, S>,
}

impl<S: System> Progress for RecoveryQuery<'_, S> {
    fn progressed(&self) -> bool {
        self.recovers.progressed(&self.now)
    }

    fn waits_for(&self, node: NodeId) -> String {
        self.recovers.waits_for(&self.now, node)
    }

    fn remaining(&self) -> Option<u64> {
        self.recovers.remaining(&self.now)
    }

    fn keeps_pace(&self) -> bool {
        self.recovers.keeps_pace()
    }

    fn final_read(&self) -> Option<u8> {
        self.recovers.final_read()
    }

    fn stopped(&self, node: NodeId) -> bool {
        self.recovers.stopped(&self.now, node)
    }

    fn duty(&self, operation: u8, node: NodeId) -> Duty {
        self.recovers.duty(&self.now, operation, node)
    }

    fn owes(&self, operation: u8, argument: u32) -> bool {
        self.recovers.owes(&self.now, operation, argument)
    }

    fn direct(&self, enabled: &Enabled) -> Option<Direction> {
        self.recovers.direct(&self.now, enabled)
    }
}
