//! What the world does for clients: calls on their way to a node, answers on their way back.

use super::World;
use crate::checker::Checker;
use crate::choice::Choice;
use crate::clients::{Answer, ClientEvent, NO_CLIENT};
use crate::report::Report;
use crate::system::{Input, System};
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> World<S, J> {
    /// Executes a choice of a client that can apply.
    pub(super) fn client(&mut self, choice: Choice, report: &mut Report) -> Option<NodeId> {
        match choice {
            Choice::Request { node, operation, argument, client } => {
                self.enabled.totals.requests += 1;
                self.enabled.note_argument(operation, argument);
                let mut call = None;
                if client != NO_CLIENT {
                    call = self.clients.ask(&mut self.enabled, client, operation, argument);
                    if let Some(call) = call {
                        self.clients.events.push(ClientEvent::Asked { call, node, operation, argument });
                        self.tell_call(|| format!("{call} asked"));
                    }
                }
                self.give(node, Input::Request { operation, argument, call, retry: false }, report);
                Some(node)
            }
            Choice::Retry { node, client } => {
                let open = self.clients.retry(client)?;
                self.enabled.totals.requests += 1;
                let call = open.call;
                self.clients.events.push(ClientEvent::Retried { call, node });
                self.tell_call(|| format!("{call} asked again"));
                let (operation, argument) = (open.operation, open.argument);
                self.give(
                    node,
                    Input::Request { operation, argument, call: Some(call), retry: true },
                    report,
                );
                Some(node)
            }
            Choice::Abandon { client } => {
                let call = self.clients.abandon(&mut self.enabled, client)?;
                self.tell_call(|| format!("{call} abandoned"));
                None
            }
            _ => None,
        }
    }

    /// Takes what the node answered during its call to the clients.
    pub(super) fn take_answers(&mut self) {
        for at in 0..self.cx.answers.len() {
            let (call, answer) = self.cx.answers[at];
            let open = self.clients.answer(&mut self.enabled, self.cx.me, (call, answer));
            self.doing.answered |= open && answer != Answer::Failed;
            self.doing.refused |= open && answer == Answer::Failed;
            let ignored = if open { "" } else { " (ignored: not open)" };
            self.tell_call(|| format!("{call} answered {answer}{ignored}"));
        }
        self.cx.answers.clear();
    }

    fn tell_call(&mut self, line: impl FnOnce() -> String) {
        if self.watch.trace {
            self.recorder.effect(line());
        }
    }
}
