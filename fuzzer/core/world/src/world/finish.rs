//! The end of a step: the checker looks at it, and it is recorded.

use super::World;
use super::violations::panic_violation;
use crate::checker::{Checker, Seen};
use crate::last_step::LastStep;
use crate::links::Messages;
use crate::observe::error_of;
use crate::panics::{Unwound, guard};
use crate::report::Report;
use crate::system::System;
use crate::{goals, log};
use misrule_interpose::CHECKER;
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> World<S, J> {
    /// What waits on links.
    pub(super) fn messages(&self) -> Messages<'_, S::Message> {
        Messages { links: &self.enabled.links, contents: &self.cx.contents }
    }

    /// Lets the checker look at the step and finishes the record of it.
    #[inline]
    pub(super) fn finish(&mut self, node: Option<NodeId>, first: bool, report: &mut Report) {
        let done = std::mem::take(&mut self.doing);
        if !first {
            let (number, choice) = (self.enabled.last().number + 1, Some(report.choice));
            self.enabled.links.last = LastStep { number, choice, node, died: self.died, ..done };
        }
        let watched = self.watch.model || self.watch.keys;
        let operations = match node {
            Some(node) if self.watch.model => self.disks[usize::from(node)].as_ref(),
            _ => None,
        };
        let seen = Seen {
            system: &self.system,
            watch: self.watch,
            choice: report.choice,
            node,
            input: if watched { self.input.as_ref() } else { None },
            sends: if self.watch.model { &self.sends } else { &[] },
            clients: &self.clients.events,
            operations: operations.map_or(&[], |disk| disk.operations()),
            views: &self.views,
            up: self.enabled.up,
            died: self.died,
            touched: self.touched,
            links: Messages { links: &self.enabled.links, contents: &self.cx.contents },
        };
        let (checker, model) = (&mut self.checker, &mut self.model);
        let has_failed = report.violation.is_some();
        if !has_failed && !self.is_silenced {
            let result = guard(CHECKER, || {
                if first {
                    checker.reset(&seen, report);
                } else {
                    checker.after(&seen, report);
                }
                if watched && let Some(model) = model {
                    model.look(&seen, first, report);
                }
            });
            if let Err(unwound) = result {
                checker_failed(*unwound, report);
            }
        }
        if first {
            self.goals.reached.clear();
        }
        if goals::step::any() {
            self.take_goals(report);
        }
        if self.observing.is_some() {
            self.observe(node, first, has_failed, report);
        }
        if self.watch.trace {
            self.record(node, first, report);
        }
        self.enabled.links.end_step();
    }

    /// A false `always!` hides other failures of the step, such as a panic that follows from it. It hides no error:
    /// then the node did not run as it would outside.
    #[inline(never)]
    fn take_goals(&mut self, report: &mut Report) {
        self.goals.count();
        if let Some(broken) = goals::step::take_broken()
            && report.violation.as_ref().and_then(error_of).is_none()
        {
            report.violation = Some(broken);
        }
    }

    #[inline(never)]
    pub(super) fn record(&mut self, node: Option<NodeId>, first: bool, report: &mut Report) {
        self.recorder.step.node = node;
        for at in 0..self.vocabulary.nodes {
            if (first || node == Some(at)) && self.enabled.is_up(at) {
                self.recorder.view(at, &self.views[usize::from(at)]);
            }
        }
        let checker = self.model.as_ref().map_or(&self.checker as &dyn Checker<S>, |model| &*model.follower);
        self.recorder.model(|visit| checker.model_fields(visit));
        self.recorder.step.clients.clone_from(&self.clients.events);
        self.recorder.step.log = log::take();
        report.trace = Some(self.recorder.take());
    }
}

#[cold]
pub(super) fn checker_failed(unwound: Unwound, report: &mut Report) {
    if let Unwound::Panicked(place) = unwound {
        let mut violation = panic_violation(place);
        violation.checker = "checker";
        report.violation = Some(violation);
    }
}
