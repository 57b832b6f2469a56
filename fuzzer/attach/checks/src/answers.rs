//! Compares what a node answers with its client sessions. A history shows a wrong answer to a write only if a
//! read comes before the next write.

use misrule_models::NodeId;
use misrule_world::{Answer, CLIENTS_MAX, Call, ClientEvent};

/// The operation of each client's open call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answers([u8; CLIENTS_MAX as usize]);

impl Answers {
    pub(crate) fn new() -> Self {
        Self([0; CLIENTS_MAX as usize])
    }

    /// Records the client events of a node's step. Describes the first answer that the node's sessions
    /// contradict.
    pub(crate) fn check(
        &mut self,
        node: NodeId,
        events: &[ClientEvent],
        has_applied: &dyn Fn(Call, u8) -> Option<bool>,
    ) -> Option<String> {
        let me = node + 1;
        events.iter().find_map(|event| match *event {
            ClientEvent::Asked { call, operation, .. } => {
                self.0[usize::from(call.client())] = operation;
                None
            }
            ClientEvent::Answered { call, answer } => {
                match (answer, has_applied(call, self.0[usize::from(call.client())])?) {
                    (Answer::Failed, true) => {
                        Some(format!("n{me} answers that {call} failed, but has applied it"))
                    }
                    (Answer::Failed, false) | (_, true) => None,
                    (_, false) => Some(format!("n{me} acknowledges {call}, but has not applied it")),
                }
            }
            ClientEvent::Retried { .. } | ClientEvent::Abandoned { .. } => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Answer, Answers, Call, ClientEvent};

    #[test]
    fn an_answer_to_a_write_says_whether_it_was_applied() {
        const WRITE: u8 = 1;
        const READ: u8 = 2;
        let call = Call::new(1, 4).unwrap();
        for (operation, answer, is_applied, expected) in [
            (WRITE, Answer::Bool(false), true, None),
            (WRITE, Answer::Failed, false, None),
            (READ, Answer::Number(3), false, None),
            (WRITE, Answer::Failed, true, Some("n1 answers that c2#4 failed, but has applied it")),
            (WRITE, Answer::Nothing, false, Some("n1 acknowledges c2#4, but has not applied it")),
        ] {
            let has_applied = |_, operation| (operation == WRITE).then_some(is_applied);
            let mut answers = Answers::new();
            let asked = ClientEvent::Asked { call, node: 2, operation, argument: 0 };
            assert_eq!(answers.check(2, &[asked], &has_applied), None);
            let answered = ClientEvent::Answered { call, answer };
            assert_eq!(answers.check(0, &[answered], &has_applied).as_deref(), expected);
        }
    }
}
