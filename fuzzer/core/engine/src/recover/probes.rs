//! The last part of a recovery: every kind of request must finish, not only the one that showed progress.
//!
//! A *probe* is one request, repeated until it finishes. Probes run one at a time, so that none is blamed for
//! the effect of another.

use super::requests::argument;
use super::{Driver, PROGRESS, Stop};
use misrule_world::{Argument, Choice, Duty, Enabled, NO_CLIENT, NodeId, Violation, bits, mix};

/// Rounds that a short attempt waits: enough to pass a request to a leader, replicate it, and return the
/// result.
const SHORT_WAIT_ROUNDS: u32 = 8;
/// Rounds that the final read of a key waits for one node.
const READ_WAIT_ROUNDS: u32 = 128;
/// A recovery considers the first this many arguments of an operator's operation, and as many later ones.
const ARGUMENTS_MAX: u32 = 64;

/// The outcome of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reply {
    Result,
    Refusal,
    /// It ended without an answer.
    Lost,
}

/// A call that a probe waits for.
pub(super) struct PendingCall {
    client: u8,
    reply: Option<Reply>,
}

impl PendingCall {
    /// Records the outcome if the last step ended the call.
    pub(super) fn record(&mut self, enabled: &Enabled) {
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
    pub(super) fn probe_operations(&mut self) -> Result<(), Stop> {
        // A policy without an operation promises nothing to clients.
        let Some(usual) = self.policy.operation.filter(|_| self.promised) else { return Ok(()) };
        self.watcher.end_hash();
        self.policy.steps_max = self.policy.steps_max.saturating_add(self.steps);
        match self.read_each_key().and_then(|()| self.probe_each_operation(usual)) {
            // `Progressed` here means that the step limit ended the probes early.
            Err(Stop::Progressed) => Err(Stop::Inconclusive),
            result => result,
        }
    }

    /// Asks the nodes in turn for each key, until one answers. The probes judge a read that never ends.
    fn read_each_key(&mut self) -> Result<(), Stop> {
        let Some(read) = self.run.final_read() else { return Ok(()) };
        let Some(&(_, Argument::Keyed { keys, .. })) = self.run.enabled().operations.get(usize::from(read))
        else {
            return Ok(());
        };
        for key in 0..keys {
            for node in bits(self.serving()) {
                // The number of a request picks its key.
                self.requests = self.requests.next_multiple_of(keys.into()) + u32::from(key);
                if self.duty(read, node)? != Duty::None
                    && self.call(node, read, READ_WAIT_ROUNDS)? == Reply::Result
                {
                    break;
                }
            }
        }
        // A probe must not take the answer of a read for its own.
        self.pending_call = None;
        Ok(())
    }

    fn probe_each_operation(&mut self, usual: u8) -> Result<(), Stop> {
        let enabled = self.run.enabled();
        let offered = (0..).zip(&enabled.operations).filter(|(_, (weight, _))| *weight > 0).map(|(at, _)| at);
        let (of_operators, of_clients): (Vec<u8>, Vec<u8>) =
            offered.partition(|operation| enabled.clients == 0 || enabled.is_of_operator(*operation));
        // Nodes that ignore clients. Finding that out takes a timeout, so they are not asked again.
        let mut unresponsive = 0_u64;
        for operation in of_clients {
            let mut is_answered = operation == usual;
            for node in bits(self.serving()) {
                let duty = self.duty(operation, node)?;
                let is_known = operation == usual || (is_answered && unresponsive >> node & 1 != 0);
                if duty == Duty::None || (duty != Duty::Answer && is_known) {
                    continue;
                }
                let has_answered = self.with_recheck(|driver| driver.probe_node(node, operation, usual))?;
                unresponsive |= u64::from(!has_answered) << node;
                is_answered = true;
            }
        }
        // These come last, since they may take nodes out of the cluster.
        for operation in of_operators {
            if let Some(argument) = self.required_argument(operation)? {
                self.with_recheck(|driver| driver.probe_operator_request(operation, argument))?;
            }
        }
        Ok(())
    }

    /// How many rounds each attempt of a probe waits. Most attempts are short, to catch a leader that keeps
    /// changing. Some get longer and longer, and one gets the policy's whole time, for a request that is
    /// merely slow. Then the short attempts repeat, because a backlog may have outlasted them and the long
    /// call may have been lost.
    fn waits(&self) -> impl Iterator<Item = u32> + use<> {
        let short = (0..31_u32).map(|attempt| SHORT_WAIT_ROUNDS << attempt.trailing_ones());
        short.clone().chain([self.policy.rounds_max]).chain(short)
    }

    /// Probes one node with an operation. Returns false if the node did not answer and is not required to.
    fn probe_node(&mut self, node: NodeId, operation: u8, usual: u8) -> Result<bool, Stop> {
        let began = self.rounds;
        for rounds in self.waits() {
            if self.call(node, operation, rounds)? != Reply::Lost {
                return Ok(true);
            }
            // An older request may have removed the node meanwhile.
            match self.duty(operation, node)? {
                Duty::None => {
                    self.pending_call = None;
                    return Ok(false);
                }
                Duty::Usual | Duty::Erred if !self.serves(node, operation, usual, rounds)? => {
                    return Ok(false);
                }
                _ => {}
            }
        }
        let name = self.run.vocabulary().numbering.name(node);
        Err(self.unfinished(operation, &format!("{name} does not answer"), began))
    }

    /// After a node has not answered `operation`: whether it carries out the `usual` one.
    fn serves(&mut self, node: NodeId, operation: u8, usual: u8, rounds: u32) -> Result<bool, Stop> {
        self.ask_all_nodes(node, operation)?;
        if self.run.enabled().is_of_operator(usual) || self.duty(usual, node)? == Duty::None {
            return Ok(false);
        }
        let reply = self.call(node, usual, rounds)?;
        if reply == Reply::Lost {
            self.ask_all_nodes(node, usual)?;
        }
        Ok(reply == Reply::Result)
    }

    /// Sends a call that `first` has not answered to all nodes in turn, until one answers.
    fn ask_all_nodes(&mut self, first: NodeId, operation: u8) -> Result<(), Stop> {
        let mut node = first;
        let began = self.rounds;
        for rounds in self.waits() {
            for _ in bits(self.serving()) {
                node = self.next_node(node);
                if self.call(node, operation, rounds)? != Reply::Lost {
                    return Ok(());
                }
                if self.duty(operation, first)? == Duty::None {
                    self.pending_call = None;
                    return Ok(());
                }
            }
        }
        Err(self.unfinished(operation, "no node answers", began))
    }

    /// Sends a request to a node, and waits up to `rounds` rounds. A call that is still open is retried or
    /// replaced.
    fn call(&mut self, node: NodeId, operation: u8, rounds: u32) -> Result<Reply, Stop> {
        let open = self
            .pending_call
            .take()
            .filter(|pending_call| pending_call.reply.is_none())
            .map(|pending_call| pending_call.client);
        let enabled = self.run.enabled();
        let client = open.or_else(|| bits(enabled.clients_free()).next()).unwrap_or(0);
        // A server may ignore retries, so a long attempt makes a new call.
        let choice = if open.is_some() && !enabled.asks_once && rounds <= SHORT_WAIT_ROUNDS {
            Choice::Retry { node, client }
        } else {
            let (_, kind) = enabled.operations[usize::from(operation)];
            let argument = argument(kind, self.requests, self.next_node(node), enabled);
            self.requests += 1;
            if enabled.clients_waiting >> client & 1 != 0 {
                self.step(Choice::Abandon { client })?;
            }
            Choice::Request { node, operation, argument, client }
        };
        self.pending_call = Some(PendingCall { client, reply: None });
        let steps = self.steps;
        self.step(choice)?;
        // The world skipped the request, for example because no fresh value is left.
        if self.steps == steps {
            return Err(Stop::Inconclusive);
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

    fn duty(&self, operation: u8, node: NodeId) -> Result<Duty, Stop> {
        self.run.duty(operation, node).map_err(Stop::Failed)
    }

    /// The outcome of the last call, which went to `node`.
    fn reply(&mut self, operation: u8, node: NodeId) -> Result<Reply, Stop> {
        let has_erred = self.duty(operation, node)? == Duty::Erred;
        let Some(pending_call) = &mut self.pending_call else { return Ok(Reply::Lost) };
        pending_call.reply = pending_call.reply.or(has_erred.then_some(Reply::Refusal));
        Ok(pending_call.reply.unwrap_or(Reply::Lost))
    }

    /// Sends an operator's request to the nodes in turn, until the system has carried it out.
    fn probe_operator_request(&mut self, operation: u8, argument: u32) -> Result<(), Stop> {
        let names_peer = self.run.enabled().operations[usize::from(operation)].1 == Argument::Peer;
        let began = self.rounds;
        for rounds in self.waits() {
            for node in bits(self.serving()) {
                if !names_peer || argument != u32::from(node) {
                    self.step(Choice::Request { node, operation, argument, client: NO_CLIENT })?;
                }
                for _ in 0..rounds {
                    self.round()?;
                    if !self.run.owes(operation, argument).map_err(Stop::Failed)? {
                        return Ok(());
                    }
                }
            }
        }
        Err(self.unfinished(operation, &format!("with argument {argument}, no node carries out"), began))
    }

    /// The first argument for which the checker requires the system to carry out the operation.
    fn required_argument(&self, operation: u8) -> Result<Option<u32>, Stop> {
        let enabled = self.run.enabled();
        let bound = match enabled.operations[usize::from(operation)].1 {
            Argument::Below(bound) => bound,
            Argument::Fields(shape) => shape.count(),
            Argument::Peer => enabled.nodes.into(),
            Argument::None => 1,
            // A probe repeats its request, but these arguments must not repeat.
            Argument::Fresh | Argument::Keyed { .. } => 0,
        };
        // The later ones differ between executions, so that a campaign leaves none out.
        let blocks = bound.saturating_sub(ARGUMENTS_MAX).div_ceil(ARGUMENTS_MAX).max(1);
        let block = 1 + mix(u64::from(self.first) << 32 | u64::from(self.steps)) as u32 % blocks;
        let later = (block * ARGUMENTS_MAX..bound).take(ARGUMENTS_MAX as usize);
        for argument in (0..bound.min(ARGUMENTS_MAX)).chain(later) {
            if self.run.owes(operation, argument).map_err(Stop::Failed)? {
                return Ok(Some(argument));
            }
        }
        Ok(None)
    }

    /// The next node of the core, wrapping around.
    fn next_node(&self, node: NodeId) -> NodeId {
        bits(self.serving())
            .find(|other| *other > node)
            .or_else(|| bits(self.serving()).next())
            .unwrap_or(node)
    }

    fn unfinished(&self, operation: u8, who: &str, began: u32) -> Stop {
        let name = self.run.vocabulary().operations[usize::from(operation)].name;
        let rounds = self.rounds - began;
        let text =
            format!("{who} `{name}` in {rounds} rounds of fair delivery, although the cluster has recovered");
        let mut violation = Violation::new(PROGRESS, "requests-finish", text);
        name.clone_into(&mut violation.detail);
        Stop::Stalled(violation)
    }
}
