//! Checks that a read returns at least the index that was acknowledged when the read began.

use crate::client::READ;
use crate::system::SmallRaft;
use misrule_world::{Answer, Checker, ClientEvent, Report, Seen, Violation};
use std::any::Any;

/// Checks reads.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reads {
    /// The last index that a client was told of.
    acknowledged: u32,
    /// For each client: the number of its read call, or 0 for none, and the acknowledged index when it began.
    reads: Vec<(u32, u32)>,
}

impl Checker<SmallRaft> for Reads {
    fn reset(&mut self, seen: &Seen<'_, SmallRaft>, _: &mut Report) {
        self.acknowledged = 0;
        self.reads.clear();
        self.reads.resize(seen.system.clients(), (0, 0));
    }

    fn after(&mut self, seen: &Seen<'_, SmallRaft>, report: &mut Report) {
        for event in seen.clients {
            match *event {
                ClientEvent::Asked { call, operation, .. } => {
                    let number = if operation == READ { call.number() } else { 0 };
                    self.reads[usize::from(call.client())] = (number, self.acknowledged);
                }
                ClientEvent::Answered { call, answer: Answer::Number(index) } => {
                    let (number, least) = self.reads[usize::from(call.client())];
                    if number == call.number() && index < least {
                        let text =
                            format!("read {call} returns {index} entries after {least} were acknowledged");
                        let property = "reads-see-what-was-acknowledged";
                        report.violation.get_or_insert(Violation::new("stale-read", property, text));
                    }
                    self.acknowledged = self.acknowledged.max(index);
                }
                _ => {}
            }
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        Some(Box::new(self.clone()))
    }

    fn load(&mut self, saved: &dyn Any) {
        if let Some(saved) = saved.downcast_ref::<Self>() {
            self.acknowledged = saved.acknowledged;
            self.reads.clone_from(&saved.reads);
        }
    }
}
