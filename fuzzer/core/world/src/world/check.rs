//! Whether a choice can apply now.

use super::World;
use crate::checker::Checker;
use crate::choice::{Choice, ChoiceKind};
use crate::clients::NO_CLIENT;
use crate::system::System;
use crate::vocabulary::TIMERS_MAX;
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> World<S, J> {
    /// Why a choice cannot apply now; the rest is found out where it is executed.
    pub(super) fn check(&self, choice: Choice) -> Result<(), &'static str> {
        let node_exists =
            |node: NodeId| if node < self.vocabulary.nodes { Ok(()) } else { Err("no such node") };
        let up = |node| {
            node_exists(node).and(if self.enabled.is_up(node) { Ok(()) } else { Err("the node is down") })
        };
        match choice {
            Choice::Timer { node, timer } => {
                up(node)?;
                let set = usize::from(timer) < TIMERS_MAX
                    && self.enabled.timers[usize::from(node)] & (1 << timer) != 0;
                if set { Ok(()) } else { Err(self.why_not_timer(node, timer)) }
            }
            Choice::Local { node, step } => {
                up(node)?;
                let enabled = usize::from(step) < TIMERS_MAX
                    && self.enabled.locals[usize::from(node)] & (1 << step) != 0;
                if enabled { Ok(()) } else { Err("the local step is not enabled") }
            }
            Choice::Request { node, operation, argument, client } => {
                up(node).and(self.check_request(node, operation, argument, client))
            }
            Choice::Retry { .. } if self.enabled.asks_once => Err("clients of this target do not ask again"),
            Choice::Retry { node, client } => up(node).and(self.clients.check_waits(client)),
            Choice::Abandon { client } => self.clients.check_waits(client),
            Choice::Crash { node, keep } => {
                up(node)?;
                // A recovery restarts nodes that have given up.
                if self.recovery.is_none() && !self.enabled.may_crash(node) {
                    return Err(self.why_no_crash());
                }
                let beyond = keep.names_beyond(self.enabled.unsynced[usize::from(node)]);
                if beyond { Err("the crash keeps a unit that is not there") } else { Ok(()) }
            }
            Choice::CrashAt { node, .. } => {
                node_exists(node)?;
                if self.may_stop(node) { Ok(()) } else { Err(self.why_no_crash()) }
            }
            Choice::Disk { node, outcome, .. } => {
                node_exists(node)?;
                if self.enabled.may_strike(outcome) {
                    Ok(())
                } else {
                    Err("the contract excludes the outcome")
                }
            }
            Choice::Drop(_) if !self.enabled.contract.loss => {
                Err("the contract does not let a link lose messages")
            }
            Choice::Duplicate(_) if !self.enabled.contract.duplication => {
                Err("the contract does not let a link duplicate messages")
            }
            Choice::Restart { node } => {
                node_exists(node)?;
                if self.enabled.is_up(node) { Err("the node runs") } else { Ok(()) }
            }
            Choice::Cut { from, to } | Choice::Clog { from, to } => self.check_link(from, to, choice.kind()),
            Choice::Heal { from, to } | Choice::Unclog { from, to } => {
                self.check_link(from, to, choice.kind())
            }
            Choice::Draw { node, name, value } => {
                node_exists(node)?;
                let bound = self.cx.draws.bounds.get(usize::from(name)).copied().unwrap_or(0);
                if value < bound { Ok(()) } else { Err("the value is beyond the draw's bound") }
            }
            Choice::Recover { .. } => Err("a recovery comes last"),
            _ => Ok(()),
        }
    }

    fn check_request(
        &self,
        node: NodeId,
        operation: u8,
        argument: u32,
        client: u8,
    ) -> Result<(), &'static str> {
        if client != NO_CLIENT {
            if self.enabled.is_of_operator(operation) {
                return Err("an operator asks for this, not a client");
            }
            self.clients.check_free(client)?;
        }
        let Some((_, kind)) = self.enabled.operations.get(usize::from(operation)) else {
            return Err("no such operation");
        };
        let fits = kind.takes(argument, node, self.enabled.nodes);
        if fits { Ok(()) } else { Err("the operation does not take the argument") }
    }

    /// Whether a link can be cut, healed, clogged or unclogged.
    fn check_link(&self, from: NodeId, to: NodeId, kind: ChoiceKind) -> Result<(), &'static str> {
        if from >= self.vocabulary.nodes || to >= self.vocabulary.nodes {
            return Err("no such node");
        }
        let link = self.enabled.links.get(from, to);
        match (kind, link.cut.on, link.clog.on) {
            (ChoiceKind::Cut, true, _) => Err("the link is cut already"),
            (ChoiceKind::Heal, false, _) => Err("the link is not cut"),
            (ChoiceKind::Clog, _, true) => Err("the link is clogged already"),
            (ChoiceKind::Unclog, _, false) => Err("the link is not clogged"),
            _ => Ok(()),
        }
    }
}
