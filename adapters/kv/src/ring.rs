//! The checker of the cycle workload. The keys are a ring at first: each holds the number of the next one.

use crate::packed::pairs;
use crate::system::Kv;
use misrule_history::cycle::check_ring;
use misrule_world::{Answer, Checker, ClientEvent, Report, Seen, Violation};

/// Every ring that a client is told is whole.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RingIntact {
    pub(crate) elements: u8,
}

impl Checker<Kv> for RingIntact {
    fn reset(&mut self, _: &Seen<'_, Kv>, _: &mut Report) {}

    /// In this workload a number is a ring: transactions are answered otherwise.
    fn after(&mut self, seen: &Seen<'_, Kv>, report: &mut Report) {
        for event in seen.clients {
            let ClientEvent::Answered { call, answer: Answer::Number(packed) } = *event else { continue };
            if let Err(broken) = check_ring(u64::from(self.elements), pairs(packed, self.elements)) {
                let text = format!("call {call} is told a ring that is none: {broken}");
                report.violation.get_or_insert_with(|| Violation::new("history", "ring-intact", text));
            }
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }
}
