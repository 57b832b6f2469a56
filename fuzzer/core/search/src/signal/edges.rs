//! `edges`: the set of code edges that a step ran, where the program counts them (`misrule_edges`).
//!
//! AFL and libFuzzer have a key for each edge. A step of a protocol runs hundreds of edges, so such keys
//! would cost more than the step. Here the whole set is one key, which identifies the path through the code.

use super::{Emit, Signal};
use misrule_world::{Enabled, Report, Run, mix};

/// The edges since the last step.
#[derive(Debug, Default)]
pub(super) struct Edges;

impl Signal for Edges {
    fn start(&mut self, _enabled: &Enabled) {
        misrule_edges::take(&mut |_| {});
    }

    fn step(&mut self, _run: &dyn Run, report: &mut Report, emit: Emit) {
        let mut set = 0;
        misrule_edges::take(&mut |edge| set = mix(set ^ edge as u64));
        emit.key(report, 0, set);
    }

    /// Forgets the edges that ran since the last step: they belong to no step that follows.
    fn copy(&self) -> Box<dyn Signal> {
        misrule_edges::take(&mut |_| {});
        Box::new(Self)
    }
}
