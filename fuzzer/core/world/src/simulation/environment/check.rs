//! Decides whether a choice applies. An error says why not, and leaves the world unchanged.

use super::Environment;
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::server_fault::any_server_fault;
use crate::schedule::choice::{Choice, ChoiceKind, NO_CLIENT};
use crate::schedule::vocabulary::TIMERS_MAX;
use misrule_models::NodeId;

type Checked = Result<(), &'static str>;

fn require(holds: bool, why_not: &'static str) -> Checked {
    if holds { Ok(()) } else { Err(why_not) }
}

/// Whether a set of timers or local steps has this one. A schedule may name any number.
fn contains(set: u32, number: u8) -> bool {
    usize::from(number) < TIMERS_MAX && set & (1 << number) != 0
}

impl Environment {
    /// The code that executes a choice checks the rest, such as whether a message exists.
    pub(super) fn check(&self, choice: Choice) -> Checked {
        let contract = &self.enabled.contract;
        match choice {
            _ if let Some(why) = self.enabled.exclusion_of(choice) => Err(why),
            any_server_fault!() => self.enabled.refusal_of(choice).map_or(Ok(()), Err),
            Choice::Deliver(_) | Choice::Jump { .. } => Ok(()),
            Choice::Timer { node, timer } => self.check_timer(node, timer),
            Choice::Local { node, step } => self.check_local(node, step),
            Choice::Request { node, operation, argument, client } => {
                self.check_up(node)?;
                self.check_request(node, operation, argument, client)
            }
            Choice::Retry { node, client } => {
                require(!self.enabled.asks_once, "clients of this target do not ask again")?;
                self.check_up(node)?;
                self.clients.check_waits(client)
            }
            Choice::Abandon { client } => self.clients.check_waits(client),
            Choice::Crash { node, keep } => self.check_crash(node, keep),
            Choice::CrashAt { node, .. } => {
                self.check_exists(node)?;
                require(self.may_stop(node), self.why_no_crash())
            }
            Choice::Disk { node, outcome, .. } => {
                self.check_exists(node)?;
                require(self.enabled.may_strike(outcome), "the contract excludes the outcome")
            }
            Choice::Drop(_) => require(contract.loss, "the contract does not let a link lose messages"),
            Choice::Duplicate(_) => {
                require(contract.duplication, "the contract does not let a link duplicate messages")
            }
            Choice::Restart { node } => {
                self.check_exists(node)?;
                require(!self.enabled.is_up(node), "the node runs")
            }
            Choice::Cut { from, to }
            | Choice::Heal { from, to }
            | Choice::Clog { from, to }
            | Choice::Unclog { from, to } => self.check_link(from, to, choice.kind()),
            Choice::Draw { node, name, value } => {
                self.check_exists(node)?;
                let bound = self.enabled.draws.get(usize::from(name)).copied().unwrap_or(0);
                require(value < bound, "the value is beyond the draw's bound")
            }
            Choice::Recover { .. } => Err("the liveness phase comes last"),
        }
    }

    pub(super) fn check_exists(&self, node: NodeId) -> Checked {
        require(node < self.nodes(), "no such node")
    }

    fn check_up(&self, node: NodeId) -> Checked {
        self.check_exists(node)?;
        require(self.enabled.is_up(node), "the node is down")
    }

    #[inline]
    pub(super) fn check_timer(&self, node: NodeId, timer: u8) -> Checked {
        self.check_up(node)?;
        // Long waits are not listed as enabled, so that no strategy draws them blindly.
        let is_wait =
            || self.enabled.capabilities().has_waits && usize::from(timer) < self.vocabulary.timers.len();
        if contains(self.enabled.timers[usize::from(node)], timer) || is_wait() {
            return Ok(());
        }
        // With a clock, a timer that is set must also wait for its turn.
        require(contains(self.timers_of(node), timer), "the timer is not set")?;
        Err("another timer or message comes first")
    }

    #[inline]
    pub(super) fn check_local(&self, node: NodeId, step: u8) -> Checked {
        self.check_up(node)?;
        require(contains(self.enabled.locals[usize::from(node)], step), "the local step is not enabled")
    }

    fn check_crash(&self, node: NodeId, keep: Keep) -> Checked {
        self.check_up(node)?;
        // A recovery restarts nodes that have given up, even if the contract excludes crashes.
        require(self.recovery.is_some() || self.enabled.may_crash(node), self.why_no_crash())?;
        let unsynced = self.enabled.unsynced[usize::from(node)];
        require(!keep.names_beyond(unsynced), "the crash keeps a unit that is not there")
    }

    fn check_request(&self, node: NodeId, operation: u8, argument: u32, client: u8) -> Checked {
        if client != NO_CLIENT {
            require(!self.enabled.is_of_operator(operation), "an operator asks for this, not a client")?;
            self.clients.check_free(client)?;
        }
        let (_, kind) = self.enabled.operations.get(usize::from(operation)).ok_or("no such operation")?;
        require(kind.takes(argument, node, self.enabled.nodes), "the operation does not take the argument")
    }

    fn check_link(&self, from: NodeId, to: NodeId, kind: ChoiceKind) -> Checked {
        self.check_exists(from)?;
        self.check_exists(to)?;
        let link = self.enabled.links.get(from, to);
        match kind {
            ChoiceKind::Cut => require(!link.cut.on, "the link is cut already"),
            ChoiceKind::Heal => require(link.cut.on, "the link is not cut"),
            ChoiceKind::Clog => require(!link.clog.on, "the link is clogged already"),
            ChoiceKind::Unclog => require(link.clog.on, "the link is not clogged"),
            _ => Ok(()),
        }
    }
}
