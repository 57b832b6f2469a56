//! `happens-before`: summaries of the Lamport timeline.
//!
//! After Mallory (Meng, Pirlea, Roychoudhury, Sergey 2023, "Greybox Fuzzing of Distributed Systems", section
//! 4), which abstracts the timeline of an execution to its happens-before relation between kinds of events.
//! Here a key is an event with its direct causes (Lamport 1978, section "The partial ordering"): the
//! event before it at its node, the event that sent its message, and the event before that one. Nodes are not
//! named, as in `DistFuzz` (Zou et al. 2025).

use super::event::event;
use super::{Emit, Signal};
use misrule_world::{Choice, Enabled, NodeId, Report, Run};

/// An event and the one before it at its node.
#[derive(Clone, Copy, Debug, Default)]
struct Stamp {
    event: u16,
    before: u16,
}

/// The part of the timeline that later events can depend on.
#[derive(Clone, Debug, Default)]
pub(super) struct HappensBefore {
    /// For each node, its last event.
    last: Vec<u16>,
    /// For each step, the stamp of the messages that it sent.
    steps: Vec<Stamp>,
}

/// Stands for the start of a node, which may send messages too.
const START: u16 = u16::MAX;

impl HappensBefore {
    fn begin(&mut self, nodes: NodeId) {
        self.last.clear();
        self.last.resize(usize::from(nodes), START);
        self.steps.clear();
        self.steps.push(Stamp { event: START, before: 0 });
    }

    fn code(&mut self, report: &Report) -> u64 {
        let (node, code) = event(report);
        let sender =
            report.sent_at.and_then(|step| self.steps.get(step as usize)).copied().unwrap_or_default();
        let before = match node {
            Some(node) => std::mem::replace(&mut self.last[usize::from(node)], code),
            None => 0,
        };
        // A duplicate inherits the stamp of the original message.
        let copied = matches!(report.choice, Choice::Duplicate(_));
        self.steps.push(if copied { sender } else { Stamp { event: code, before } });
        let causes = [before, sender.event, sender.before];
        causes.iter().fold(u64::from(code), |key, cause| (key << 16) | u64::from(*cause))
    }
}

impl Signal for HappensBefore {
    fn start(&mut self, enabled: &Enabled) {
        self.begin(enabled.nodes);
    }

    fn step(&mut self, _run: &dyn Run, report: &mut Report, emit: Emit) {
        let code = self.code(report);
        emit.key(report, 0, code);
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::HappensBefore;
    use misrule_world::{Choice, MessageId, Report};

    fn step(signal: &mut HappensBefore, choice: Choice, sent_at: Option<u32>) -> u64 {
        signal.code(&Report { choice, sent_at, ..Report::default() })
    }

    fn started() -> HappensBefore {
        let mut signal = HappensBefore::default();
        signal.begin(3);
        signal
    }

    fn deliver(from: u8, to: u8) -> Choice {
        Choice::Deliver(MessageId::new(from, to, 1, 1))
    }

    #[test]
    fn what_happens_elsewhere_does_not_matter_and_what_sent_a_message_does() {
        let timer = |node| Choice::Timer { node, timer: 0 };
        let mut plain = started();
        step(&mut plain, timer(0), None);
        let key = step(&mut plain, deliver(0, 1), Some(1));

        let mut elsewhere = started();
        step(&mut elsewhere, timer(0), None);
        step(&mut elsewhere, timer(2), None);
        step(&mut elsewhere, Choice::Restart { node: 0 }, None);
        assert_eq!(
            step(&mut elsewhere, deliver(0, 1), Some(1)),
            key,
            "events after the sending one are not its past"
        );

        let mut other = started();
        step(&mut other, Choice::Restart { node: 0 }, None);
        assert_ne!(step(&mut other, deliver(0, 1), Some(1)), key, "another event sent it");

        let mut renamed = started();
        step(&mut renamed, timer(1), None);
        assert_eq!(step(&mut renamed, deliver(1, 2), Some(1)), key, "nodes are not named");
    }

    #[test]
    fn a_copy_has_the_sender_of_its_message() {
        let mut signal = started();
        step(&mut signal, Choice::Timer { node: 0, timer: 0 }, None);
        step(&mut signal, Choice::Duplicate(MessageId::new(0, 1, 1, 1)), Some(1));
        let first = step(&mut signal, deliver(0, 1), Some(1));
        let copy = step(&mut signal, deliver(0, 1), Some(2));
        let sender = |key: u64| key & 0xffff_ffff;
        assert_eq!(sender(first), sender(copy));
    }
}
