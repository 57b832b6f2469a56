//! Carries requests from clients to nodes, and answers back.
//!
//! Neither travels on a link. A request arrives in the step that makes it, and so does an answer. A lost
//! request or answer looks to a client like a call that nobody answers, which it can retry or abandon.

use super::Environment;
use crate::adapter::context::CallState;
use crate::adapter::system::Input;
use crate::report::counts::Tally;
use crate::scenario::marks;
use crate::schedule::choice::NO_CLIENT;
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::{Answer, Call, CallCounts, ClientEvent};
use misrule_models::NodeId;

/// A call that waits for its answer.
#[derive(Clone, Copy)]
struct Open {
    call: Call,
    operation: u8,
    argument: u32,
}

/// The clients of a world.
#[derive(Clone)]
pub(crate) struct Clients {
    /// Each client has at most one call open.
    open: Vec<Option<Open>>,
    /// The number of calls in this execution.
    number: u32,
    /// What clients did and saw in this step.
    pub(crate) events: Vec<ClientEvent>,
    /// Counted over all executions.
    pub(super) counts: CallCounts,
    /// For each operation, how many calls of all executions were asked, and how many served.
    by_operation: Vec<[u64; 2]>,
}

const CHECKED: &str = "the choice was checked";

impl Clients {
    pub(super) fn new(vocabulary: &Vocabulary) -> Self {
        Self {
            open: vec![None; usize::from(vocabulary.clients)],
            number: 0,
            events: Vec::new(),
            counts: CallCounts::default(),
            by_operation: vec![[0; 2]; vocabulary.operations.len()],
        }
    }

    /// Adds the counts of the operations that clients have called.
    pub(super) fn add_to(&self, tally: &mut Tally, vocabulary: &Vocabulary) {
        for (operation, &[asked, served]) in vocabulary.operations.iter().zip(&self.by_operation) {
            tally.asked.extend((asked > 0).then_some((operation.name, asked)));
            tally.served.extend((served > 0).then_some((operation.name, served)));
        }
    }

    /// Continues from the calls of `other`, and keeps its own counts.
    pub(super) fn copy_from(&mut self, other: &Self) {
        self.open.clone_from(&other.open);
        self.number = other.number;
        self.events.clear();
    }

    pub(super) fn clear(&mut self) {
        self.open.fill(None);
        self.number = 0;
        self.events.clear();
    }

    /// Checks that the client can make a call.
    pub(super) fn check_free(&self, client: u8) -> Result<(), &'static str> {
        match self.open.get(usize::from(client)) {
            Some(None) if self.number == Call::NUMBER_MAX => Err("too many calls"),
            Some(None) => Ok(()),
            Some(Some(_)) => Err("the client waits for an answer"),
            None => Err("no such client"),
        }
    }

    /// Checks that the client has a call to retry or abandon.
    pub(super) fn check_waits(&self, client: u8) -> Result<(), &'static str> {
        match self.open.get(usize::from(client)) {
            Some(Some(_)) => Ok(()),
            Some(None) => Err("the client has no call open"),
            None => Err("no such client"),
        }
    }
}

impl Environment {
    pub(super) fn request(&mut self, node: NodeId, operation: u8, argument: u32, client: u8) -> Input<u32> {
        self.enabled.totals.requests += 1;
        self.enabled.note_argument(operation, argument);
        if client == NO_CLIENT {
            return Input::Request { operation, argument, call: None, retry: false };
        }
        debug_assert_eq!(self.clients.check_free(client), Ok(()), "{CHECKED}");
        self.clients.number += 1;
        let call = Call::new(client, self.clients.number).expect(CHECKED);
        self.clients.open[usize::from(client)] = Some(Open { call, operation, argument });
        self.enabled.asked(client);
        self.clients.counts.asked += 1;
        self.clients.by_operation[usize::from(operation)][0] += 1;
        self.clients.events.push(ClientEvent::Asked { call, node, operation, argument });
        if self.watch.trace {
            self.trace_effect(format!("{call} asked"));
        }
        Input::Request { operation, argument, call: Some(call), retry: false }
    }

    /// A retry carries the same call, so that the system can recognize the duplicate.
    pub(super) fn retry(&mut self, node: NodeId, client: u8) -> Input<u32> {
        let Open { call, operation, argument } = self.clients.open[usize::from(client)].expect(CHECKED);
        self.enabled.totals.requests += 1;
        self.clients.counts.retried += 1;
        self.clients.events.push(ClientEvent::Retried { call, node });
        if self.watch.trace {
            self.trace_effect(format!("{call} asked again"));
        }
        Input::Request { operation, argument, call: Some(call), retry: true }
    }

    /// No node learns that the client gave up, so the call may still take effect.
    pub(super) fn abandon(&mut self, client: u8) {
        let Open { call, .. } = self.clients.open[usize::from(client)].take().expect(CHECKED);
        self.enabled.ended(client, None);
        self.clients.counts.abandoned += 1;
        self.clients.events.push(ClientEvent::Abandoned { call });
        if self.watch.trace {
            self.trace_effect(format!("{call} abandoned"));
        }
    }

    /// Hands the answers of a node's call to the clients.
    pub(crate) fn take_answers(&mut self, call_state: &mut CallState) {
        for (call, answer) in call_state.answers.drain(..) {
            let was_open = self.answer(call_state.me, call, answer);
            if self.watch.trace {
                let ignored = if was_open { "" } else { " (ignored: not open)" };
                self.trace_effect(format!("{call} answered {answer}{ignored}"));
            }
        }
    }

    /// Returns whether the call was open.
    fn answer(&mut self, from: NodeId, call: Call, answer: Answer) -> bool {
        // A late or second answer is normal after a retry. A real client would have stopped listening.
        let slot = self.clients.open.get_mut(usize::from(call.client()));
        let Some(open) = slot.and_then(|slot| slot.take_if(|open| open.call == call)) else {
            self.clients.counts.ignored += 1;
            return false;
        };
        // After a refusal, the client has no reason to prefer this node.
        let is_refusal = answer == Answer::Failed;
        self.enabled.ended(call.client(), (!is_refusal).then_some(from));
        if !is_refusal && self.watching.is_some() {
            marks::answer(self.vocabulary.operations[usize::from(open.operation)].name, open.argument, from);
        }
        self.current_step.answered |= !is_refusal;
        self.current_step.refused |= is_refusal;
        self.clients.counts.answered += 1;
        self.clients.counts.failed += u64::from(is_refusal);
        self.clients.by_operation[usize::from(open.operation)][1] += u64::from(!is_refusal);
        self.clients.events.push(ClientEvent::Answered { call, answer });
        true
    }
}
