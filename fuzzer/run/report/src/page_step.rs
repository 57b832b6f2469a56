//! A step as the script of a failure's page reads it.

use crate::choice::{Choice, On, Role, Sent};
use crate::values::Step;
use crate::words::sentence;
use serde::Serialize;

/// A step with all that the script needs to know about its choice. Nodes count from 1 in `from` and `to`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PageStep<'a> {
    #[serde(flatten)]
    pub(crate) step: &'a Step,
    phrase: String,
    verb: &'static str,
    fault: bool,
    /// The heading under which a live page offers it.
    group: &'static str,
    from: Option<u16>,
    to: Option<u16>,
    message: Option<String>,
    kind: Option<&'a str>,
    sent_at: Option<usize>,
    operation: Option<&'a str>,
}

impl<'a> PageStep<'a> {
    pub(crate) fn of(step: &'a Step) -> Self {
        let choice = step.typed.as_ref();
        let sent = step.message();
        let untyped = (if step.is_start() { "start" } else { "" }, Role::Protocol, On::Other);
        let (verb, role, _) = choice.map_or(untyped, Choice::row);
        let link = choice.and_then(Choice::link);
        Self {
            step,
            phrase: sentence(step),
            verb,
            fault: role == Role::Fault,
            group: match role {
                Role::Protocol => "Protocol",
                Role::Client => "Clients",
                Role::Fault | Role::EndOfFault => "Faults",
            },
            from: link.map(|link| u16::from(link.from) + 1),
            to: link.map(|link| u16::from(link.to) + 1),
            message: sent.map(Sent::name),
            kind: sent.map(|sent| sent.kind.as_str()),
            sent_at: sent.and_then(|sent| sent.step),
            operation: if let Some(Choice::Request { operation, .. }) = choice {
                Some(operation)
            } else {
                None
            },
        }
    }
}
