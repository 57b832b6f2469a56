//! Records the events of a node's last step that its view does not show. One step may apply several
//! configuration changes, and accept and confirm several reads. The mapping needs each of them.

use misrule_world::mix;
use raft::eraftpb::Message;

/// The last step of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct StepLog {
    /// Changes of the configuration that it applied.
    pub(crate) conf_changes: Vec<AppliedConfChange>,
    /// How often it synced its disk.
    pub(crate) syncs: u32,
    /// How many messages it began to hold back until a sync.
    pub(crate) held: usize,
    /// The messages that it added to a batch.
    pub(crate) batched: Vec<Message>,
    /// If the step ended a batch: how many of its first messages come from earlier steps.
    pub(crate) unbatched: usize,
    pub(crate) reads: Vec<ReadStep>,
    /// The leader's term at the last call of [`Self::read`], and the reads that waited then, oldest first.
    waiting: (u64, Vec<u32>),
}

/// How far a node was when it applied a change of the configuration.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppliedConfChange {
    /// Index of the change.
    pub(crate) index: u64,
    /// Index of the last entry of the log.
    pub(crate) last: u64,
    /// The commit index before and right after the change took effect.
    pub(crate) commit: (u64, u64),
    /// How often the disk had been synced in this step.
    pub(crate) syncs: u32,
    /// Whether it led until then, and stepped down because of the change.
    pub(crate) leaves: bool,
}

/// A read that a leader took, or confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReadStep {
    /// The number of its context.
    pub(crate) number: u32,
    /// The confirmed read index, or `None` if this records that the leader accepted the read.
    pub(crate) confirmed: Option<u64>,
    /// How many changes of the configuration the node had applied in this step by then.
    pub(crate) conf_changes: usize,
}

/// A hash of a read's context; 0 for an empty one. Two contexts collide with a chance of one in 2^31.
pub(crate) fn number_of(context: &[u8]) -> u32 {
    let hash = context.iter().fold(0, |hash: u64, byte| mix(hash.rotate_left(7) ^ u64::from(*byte)));
    if context.is_empty() { 0 } else { hash as u32 | 1 }
}

impl StepLog {
    /// A new step.
    pub(crate) fn begin(&mut self) {
        self.conf_changes.clear();
        self.reads.clear();
        self.batched.clear();
        self.unbatched = 0;
        (self.syncs, self.held) = (0, 0);
    }

    /// Records the reads that the leader of `term` has just confirmed, and those that still wait. A read that
    /// was not waiting before is first recorded as accepted.
    pub(crate) fn read<'a>(
        &mut self,
        term: u64,
        confirmed: impl Iterator<Item = (&'a [u8], u64)>,
        waiting: impl Iterator<Item = &'a [u8]>,
    ) {
        let mut known = std::mem::take(&mut self.waiting.1);
        if self.waiting.0 != term {
            known.clear();
        }
        let conf_changes = self.conf_changes.len();
        let take = |steps: &mut Vec<ReadStep>, number| {
            if !known.contains(&number) {
                steps.push(ReadStep { number, confirmed: None, conf_changes });
            }
        };
        for (context, index) in confirmed {
            let number = number_of(context);
            take(&mut self.reads, number);
            self.reads.push(ReadStep { number, confirmed: Some(index), conf_changes });
        }
        let waiting: Vec<u32> = waiting.map(number_of).collect();
        for number in &waiting {
            take(&mut self.reads, *number);
        }
        self.waiting = (term, waiting);
    }
}

#[cfg(test)]
mod tests {
    use super::{ReadStep, StepLog, number_of};

    #[test]
    fn what_is_new_is_taken_and_what_is_confirmed_was_taken_before() {
        let (mut log, context) = (StepLog::default(), [[1], [2], [3]]);
        let [a, b, c] = context.map(|context| number_of(&context));
        let took = |number| ReadStep { number, confirmed: None, conf_changes: 0 };
        let confirmed = |number, index| ReadStep { number, confirmed: Some(index), conf_changes: 0 };
        let mut read = |term, confirmed: &[usize], waiting: &[usize]| {
            log.begin();
            let confirmed = confirmed.iter().map(|at| (&context[*at][..], 9));
            log.read(term, confirmed, waiting.iter().map(|at| &context[*at][..]));
            log.reads.clone()
        };
        assert_eq!(read(1, &[], &[0, 1]), [took(a), took(b)]);
        assert_eq!(read(1, &[0, 2], &[1]), [confirmed(a, 9), took(c), confirmed(c, 9)]);
        assert_eq!(read(2, &[], &[1]), [took(b)], "a new term begins without reads");
        assert_eq!(number_of(&[]), 0);
    }
}
