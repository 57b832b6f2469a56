//! `shape`: what a step did, in terms that every target has.
//!
//! A shape is the kind of input, the kinds of messages sent, whether a client was answered, the order of the
//! kinds of disk operations, whether the call was cut short, and whether data was unsynced or lost by the
//! last crash. A second facet counts answers, so that the search also reaches states that take long to grow,
//! such as the first compaction.

use super::{Emit, Signal};
use misrule_engine::sampler::input_kind;
use misrule_models::stable_hash;
use misrule_world::{Choice, Enabled, Keep, KeepShape, Report, Run, Vocabulary, bits, mix};
use std::rc::Rc;

/// The growth facet: how many requests were answered.
pub(super) const GROWTH: u8 = 1;
/// That facet has 2 to this power of cells for each doubling, or every size would be new coverage.
const GROWTH_BITS: u32 = 2;
/// A call with this many disk operations is more than an append and its sync. Its shape also says whether
/// unsynced data lay beneath it.
const MANY_WRITES: u32 = 3;

/// How much unsynced data a crash lost.
#[derive(Clone, Copy, Debug, Default)]
enum Loss {
    #[default]
    Nothing,
    All,
    Part,
}

#[derive(Clone, Copy, Debug, Default)]
struct Disk {
    /// Units that were not synced after the node's last step.
    unsynced: u16,
    /// What its last crash lost.
    loss: Loss,
}

impl Disk {
    fn lost_by(self, keep: Keep) -> Loss {
        match keep.within(self.unsynced).shape() {
            KeepShape::All => Loss::Nothing,
            KeepShape::Prefix(kept) if kept >= self.unsynced => Loss::Nothing,
            KeepShape::Prefix(0) => Loss::All,
            _ if self.unsynced == 0 => Loss::Nothing,
            _ => Loss::Part,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Shape {
    names: Rc<Names>,
    disks: Vec<Disk>,
    /// Steps that answered a client; without clients, steps that wrote.
    size: u32,
}

impl Shape {
    pub(super) fn new(vocabulary: &Vocabulary) -> Self {
        Self { names: Rc::new(Names::new(vocabulary)), ..Self::default() }
    }
}

/// Hashes of a vocabulary's names. With them, a shape keeps its code in a build that adds names or reorders
/// them.
#[derive(Debug, Default)]
struct Names {
    kinds: Vec<u64>,
    timers: Vec<u64>,
    locals: Vec<u64>,
    operations: Vec<u64>,
}

impl Names {
    fn new(vocabulary: &Vocabulary) -> Self {
        let hashes = |names: &[&str]| names.iter().map(stable_hash).collect();
        Self {
            // The number of an open kind is a hash already.
            kinds: if vocabulary.open_kinds { Vec::new() } else { hashes(&vocabulary.kinds) },
            timers: hashes(&vocabulary.timers),
            locals: hashes(&vocabulary.locals),
            operations: vocabulary.operations.iter().map(|operation| stable_hash(&operation.name)).collect(),
        }
    }

    /// A hash of the kind of input and the kinds of messages sent.
    fn of(&self, choice: Choice, sent: u64) -> u64 {
        let hash = |names: &[u64], at: u8| {
            names.get(usize::from(at)).copied().unwrap_or_else(|| mix(u64::from(at) + 1))
        };
        let input = match choice {
            Choice::Deliver(id) => hash(&self.kinds, id.kind),
            Choice::Timer { timer, .. } => hash(&self.timers, timer),
            Choice::Local { step, .. } => hash(&self.locals, step),
            Choice::Request { operation, .. } => hash(&self.operations, operation),
            _ => input_kind(choice).into(),
        };
        let input = mix(input ^ choice.kind() as u64);
        // A sum, so that the order of the kinds in the vocabulary does not matter.
        bits(sent).fold(input, |sum, kind| sum.wrapping_add(hash(&self.kinds, kind)))
    }
}

impl Signal for Shape {
    fn start(&mut self, enabled: &Enabled) {
        self.disks.clear();
        self.disks
            .extend(enabled.unsynced.iter().map(|units| Disk { unsynced: *units, loss: Loss::Nothing }));
        self.size = 0;
    }

    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit) {
        let enabled = run.enabled();
        let last = enabled.last();
        let choice = report.choice;
        if let Choice::Crash { node, keep } | Choice::CrashAt { node, keep, .. } = choice {
            let disk = &mut self.disks[usize::from(node)];
            disk.loss = disk.lost_by(keep);
        }
        let Some(node) = last.node.map(usize::from) else { return };
        let disk = &mut self.disks[node];
        let is_start = matches!(choice, Choice::Restart { .. });
        let damage = if is_start {
            disk.loss as u64
        } else {
            let writes_over_unsynced = last.writes >= MANY_WRITES && !last.died && disk.unsynced > 0;
            u64::from(writes_over_unsynced)
        };
        disk.unsynced = enabled.unsynced[node];
        // If the call was cut short, only the disk matters.
        let call = if last.died {
            u64::from(is_start)
        } else {
            let names = self.names.of(choice, last.sent);
            (names << 2) ^ (u64::from(last.answered) << 1) ^ u64::from(last.refused)
        };
        emit.key(report, 0, call.rotate_left(36) ^ (u64::from(last.disk) << 2) ^ damage);
        let grows = if enabled.clients > 0 { last.answered } else { last.writes > 0 };
        if grows {
            self.size += 1;
            if self.size.trailing_zeros() + GROWTH_BITS >= self.size.ilog2() {
                emit.key(report, GROWTH, self.size.into());
            }
        }
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}
