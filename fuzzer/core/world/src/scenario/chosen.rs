//! A choice as an event of a scenario.

use super::stages::Subject;
use crate::schedule::choice::{Choice, On};
use crate::schedule::vocabulary::Vocabulary;
use misrule_models::NodeId;

pub(crate) struct Chosen {
    /// It has no name.
    pub(crate) subject: Subject,
    /// The name of the message kind, timer, local step or operation; else empty.
    pub(crate) name: &'static str,
    pub(crate) node: NodeId,
    pub(crate) peer: Option<NodeId>,
    /// The argument of a request; else 0.
    pub(crate) argument: u32,
}

impl Chosen {
    /// `None` for a choice that no stage can name.
    pub(crate) fn of(choice: Choice, vocabulary: &Vocabulary) -> Option<Self> {
        let subject = Subject::Choice(choice.kind(), None);
        let (node, second) = choice.about();
        let index = usize::from(second);
        let plain = Self { subject, name: "", node, peer: None, argument: 0 };
        Some(match choice {
            Choice::Deliver(id) | Choice::Drop(id) | Choice::Duplicate(id) => {
                let name = vocabulary.kind_name(id.kind).unwrap_or_default();
                Self { name, node: id.to, peer: Some(id.from), ..plain }
            }
            Choice::Timer { .. } => Self { name: vocabulary.timers.get(index)?, ..plain },
            Choice::Local { .. } => Self { name: vocabulary.locals.get(index)?, ..plain },
            Choice::Request { argument, .. } => {
                Self { name: vocabulary.operations.get(index)?.name, argument, ..plain }
            }
            _ if let Some(kind) = choice.server_fault() => {
                Self { subject: Subject::Fault(kind, None), ..plain }
            }
            Choice::Draw { .. } | Choice::Abandon { .. } | Choice::Recover { .. } => return None,
            _ => Self { peer: (choice.kind().row().on == On::Link).then_some(second), ..plain },
        })
    }

    /// Whether it has this subject.
    pub(super) fn has(&self, subject: &Subject) -> bool {
        match (subject, &self.subject) {
            (Subject::Choice(kind, name), Subject::Choice(own, _)) => {
                kind == own && name.as_ref().is_none_or(|name| name == self.name)
            }
            _ => *subject == self.subject,
        }
    }
}
