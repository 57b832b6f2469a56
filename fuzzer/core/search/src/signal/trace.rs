//! `trace`: sequences of events, as published tools count them.
//!
//! The baseline `trace` of `ModelFuzz` (Gulcan et al. 2025, section 5) hashes the event trace of a whole
//! execution, so nearly every execution is new. Here a key is the last few events, a k-path, and there are
//! only finitely many of those.

use super::event::{BITS, event};
use super::{Emit, Signal};
use misrule_world::{Enabled, Report, Run};

/// Events of a key.
const EVENTS: u32 = 3;
/// Bits of a node's number in a key; higher ones are cut.
const NODE: u32 = 6;

/// The last events, the latest in the lowest bits.
#[derive(Clone, Debug, Default)]
pub(super) struct Trace {
    last: u64,
}

impl Signal for Trace {
    fn start(&mut self, _enabled: &Enabled) {
        self.last = 0;
    }

    fn step(&mut self, _run: &dyn Run, report: &mut Report, emit: Emit) {
        let (node, code) = event(report);
        let node = node.map_or(0, |node| u64::from(node) + 1) & ((1 << NODE) - 1);
        let newest = (node << BITS) | u64::from(code);
        let mask = (1 << (EVENTS * (BITS + NODE))) - 1;
        self.last = ((self.last << (BITS + NODE)) | newest) & mask;
        emit.key(report, 0, self.last);
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}
