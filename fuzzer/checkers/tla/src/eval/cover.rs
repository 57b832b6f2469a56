//! Which parts of a next-state relation were used.

use crate::program::{Node, Program};
use std::sync::atomic::{AtomicBool, Ordering};

/// The nodes through which some step has passed. All workers share it.
pub(crate) struct Cover(Vec<AtomicBool>);

impl Cover {
    pub(crate) fn new(program: &Program) -> Self {
        Self((0..program.nodes).map(|_| AtomicBool::new(false)).collect())
    }

    #[inline]
    pub(crate) fn has(&self, node: &Node) -> bool {
        self.0[node.id as usize].load(Ordering::Relaxed)
    }

    pub(crate) fn add(&self, node: &Node) {
        self.0[node.id as usize].store(true, Ordering::Relaxed);
    }
}
