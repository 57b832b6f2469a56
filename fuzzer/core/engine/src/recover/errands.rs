//! The last part of a recovery: every kind of request must finish, not only the one that showed progress.
//!
//! A *probe* is one request, repeated until it finishes. Probes run one at a time, so that none is blamed for
//! the effect of another.

use super::requests::argument;
use super::{Driver, Over, PROGRESS};
use misrule_world::{Argument, Choice, Core, Duty, Enabled, NO_CLIENT, NodeId, Violation, bits};

/// Rounds that a short attempt waits: enough to pass a request to a leader, replicate it, and return the result.
const PATIENCE: u32 = 8;
/// At most this many arguments of an operator's operation are considered.
const ARGUMENTS_MAX: u32 = 64;

/// The outcome of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reply {
    Result,
    Refusal,
    /// It ended without an answer.
    Lost,
}

/// A call that an errand waits for.
pub(super) struct Awaited {
    client: u8,
    reply: Option<Reply>,
}

impl Awaited {
    /// Records the outcome if the last step ended the call.
    pub(super) fn note(&mut self, enabled: &Enabled) {
        if self.reply.is_none() && enabled.clients_waiting >> self.client & 1 == 0 {
            let last = enabled.last();
            self.reply = Some(match (last.refused, last.answered) {
                (true, _) => Reply::Refusal,
                (false, true) => Reply::Result,
                (false, false) => Reply::Lost,
            });
        }
    }
}

impl Driver<'_> {
    pub(super) fn errands(&mut self) -> Result<(), Over> {
        // A policy without an operation promises nothing to clients.
        let Some(usual) = self.policy.operation.filter(|_| self.promised) else { return Ok(()) };
        self.watcher.saw_progress();
        self.policy.steps_max = self.policy.steps_max.saturating_add(self.steps);
        match self.each_errand(usual) {
            // `Progressed` here means that the step limit ended the probes early.
            Err(Over::Progressed) => Err(Over::Inconclusive),
            result => result,
        }
    }

    fn each_errand(&mut self, usual: u8) -> Result<(), Over> {
        let enabled = self.run.enabled();
        let offered = (0..).zip(&enabled.operations).filter(|(_, (weight, _))| *weight > 0).map(|(at, _)| at);
        let (of_operators, of_clients): (Vec<u8>, Vec<u8>) =
            offered.partition(|operation| enabled.clients == 0 || enabled.is_of_operator(*operation));
        // Nodes that ignore clients. Finding that out takes a timeout, so they are not asked again.
        let mut deaf = 0_u32;
        for operation in of_clients {
            let mut is_answered = operation == usual;
            for node in Core(self.core).nodes() {
                let duty = self.duty(operation, node)?;
                let is_known = operation == usual || (is_answered && deaf >> node & 1 != 0);
                if duty == Duty::None || (duty != Duty::Answer && is_known) {
                    continue;
                }
                let has_answered = self.with_retrial(|driver| driver.visit(node, operation, usual))?;
                deaf |= u32::from(!has_answered) << node;
                is_answered = true;
            }
        }
        // These come last, since they may take nodes out of the cluster.
        for operation in of_operators {
            if let Some(argument) = self.owed(operation)? {
                self.with_retrial(|driver| driver.operate(operation, argument))?;
            }
        }
        Ok(())
    }

    /// How many rounds each attempt of a probe waits. Most attempts are short, to catch a leader that keeps
    /// changing. Some get longer and longer, and one gets the policy's whole time, for a request that is
    /// merely slow. Then the short attempts repeat, because a backlog may have outlasted them and the long
    /// call may have been lost.
    fn waits(&self) -> impl Iterator<Item = u32> + use<> {
        let short = (0..31_u32).map(|attempt| PATIENCE << attempt.trailing_ones());
        short.clone().chain([self.policy.rounds_max]).chain(short)
    }

    /// Probes one node with an operation. Returns false if the node did not answer and is not required to.
    fn visit(&mut self, node: NodeId, operation: u8, usual: u8) -> Result<bool, Over> {
        let began = self.rounds;
        for rounds in self.waits() {
            if self.call(node, operation, rounds)? != Reply::Lost {
                return Ok(true);
            }
            // An older request may have removed the node meanwhile.
            match self.duty(operation, node)? {
                Duty::None => {
                    self.awaited = None;
                    return Ok(false);
                }
                Duty::Usual | Duty::Erred if !self.serves(node, operation, usual, rounds)? => {
                    return Ok(false);
                }
                _ => {}
            }
        }
        let name = self.run.vocabulary().numbering().name(node);
        Err(self.unfinished(operation, &format!("{name} does not answer"), began))
    }

    /// After a node has not answered `operation`: whether it carries out the `usual` one.
    fn serves(&mut self, node: NodeId, operation: u8, usual: u8, rounds: u32) -> Result<bool, Over> {
        self.insist(node, operation)?;
        if self.run.enabled().is_of_operator(usual) || self.duty(usual, node)? == Duty::None {
            return Ok(false);
        }
        let reply = self.call(node, usual, rounds)?;
        if reply == Reply::Lost {
            self.insist(node, usual)?;
        }
        Ok(reply == Reply::Result)
    }

    /// Sends a call that `first` has not answered to all nodes in turn, until one answers.
    fn insist(&mut self, first: NodeId, operation: u8) -> Result<(), Over> {
        let mut node = first;
        let began = self.rounds;
        for rounds in self.waits() {
            for _ in Core(self.core).nodes() {
                node = self.after(node);
                if self.call(node, operation, rounds)? != Reply::Lost {
                    return Ok(());
                }
                if self.duty(operation, first)? == Duty::None {
                    self.awaited = None;
                    return Ok(());
                }
            }
        }
        Err(self.unfinished(operation, "no node answers", began))
    }

    /// Sends a request to a node, and waits up to `rounds` rounds. A call that is still open is retried or
    /// replaced.
    fn call(&mut self, node: NodeId, operation: u8, rounds: u32) -> Result<Reply, Over> {
        let open =
            self.awaited.take().filter(|awaited| awaited.reply.is_none()).map(|awaited| awaited.client);
        let enabled = self.run.enabled();
        let client = open.or_else(|| bits(enabled.clients_free()).next()).unwrap_or(0);
        // A server may ignore retries, so a long attempt makes a new call.
        let choice = if open.is_some() && !enabled.asks_once && rounds <= PATIENCE {
            Choice::Retry { node, client }
        } else {
            let (_, kind) = enabled.operations[usize::from(operation)];
            let argument = argument(kind, self.requests, self.after(node), enabled);
            self.requests += 1;
            if enabled.clients_waiting >> client & 1 != 0 {
                self.step(Choice::Abandon { client })?;
            }
            Choice::Request { node, operation, argument, client }
        };
        self.awaited = Some(Awaited { client, reply: None });
        let steps = self.steps;
        self.step(choice)?;
        // The world skipped the request, for example because no fresh value is left.
        if self.steps == steps {
            return Err(Over::Inconclusive);
        }
        // Wait even if the call is lost at once, or the next attempt would find the same state.
        for _ in 0..rounds {
            if self.reply(operation, node)? != Reply::Lost {
                break;
            }
            self.round()?;
        }
        self.reply(operation, node)
    }

    fn duty(&self, operation: u8, node: NodeId) -> Result<Duty, Over> {
        self.run.duty(operation, node).map_err(Over::Failed)
    }

    /// The outcome of the last call, which went to `node`.
    fn reply(&mut self, operation: u8, node: NodeId) -> Result<Reply, Over> {
        let has_erred = self.duty(operation, node)? == Duty::Erred;
        let Some(awaited) = &mut self.awaited else { return Ok(Reply::Lost) };
        awaited.reply = awaited.reply.or(has_erred.then_some(Reply::Refusal));
        Ok(awaited.reply.unwrap_or(Reply::Lost))
    }

    /// Sends an operator's request to the nodes in turn, until the system has carried it out.
    fn operate(&mut self, operation: u8, argument: u32) -> Result<(), Over> {
        let names_peer = self.run.enabled().operations[usize::from(operation)].1 == Argument::Peer;
        let began = self.rounds;
        for rounds in self.waits() {
            for node in Core(self.core).nodes() {
                if !names_peer || argument != u32::from(node) {
                    self.step(Choice::Request { node, operation, argument, client: NO_CLIENT })?;
                }
                for _ in 0..rounds {
                    self.round()?;
                    if !self.run.owes(operation, argument).map_err(Over::Failed)? {
                        return Ok(());
                    }
                }
            }
        }
        Err(self.unfinished(operation, &format!("with argument {argument}, no node carries out"), began))
    }

    /// The first argument for which the checker requires the system to carry out the operation.
    fn owed(&self, operation: u8) -> Result<Option<u32>, Over> {
        let enabled = self.run.enabled();
        let arguments = match enabled.operations[usize::from(operation)].1 {
            Argument::Below(bound) => 0..bound.min(ARGUMENTS_MAX),
            Argument::Peer => 0..enabled.nodes.into(),
            Argument::None => 0..1,
            // A probe repeats its request, but these arguments must not repeat.
            Argument::Fresh | Argument::Keyed { .. } => 0..0,
        };
        for argument in arguments {
            if self.run.owes(operation, argument).map_err(Over::Failed)? {
                return Ok(Some(argument));
            }
        }
        Ok(None)
    }

    /// The next node of the core, wrapping around.
    fn after(&self, node: NodeId) -> NodeId {
        let core = Core(self.core);
        core.nodes().find(|other| *other > node).or_else(|| core.nodes().next()).unwrap_or(node)
    }

    fn unfinished(&self, operation: u8, who: &str, began: u32) -> Over {
        let name = self.run.vocabulary().operations[usize::from(operation)].name;
        let rounds = self.rounds - began;
        let text =
            format!("{who} `{name}` in {rounds} rounds of fair delivery, although the cluster has recovered");
        let mut violation = Violation::new(PROGRESS, "requests-finish", text);
        name.clone_into(&mut violation.detail);
        Over::Stalled(violation)
    }
}
