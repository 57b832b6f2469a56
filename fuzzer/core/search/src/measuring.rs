//! Lenses that only measure: the world computes their keys, and the search never sees them.

use crate::observed::Observed;
use misrule_engine::Mode;
use misrule_world::{Key, Watch};

/// The measuring lenses of a task. The world has them after those that guide.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measuring {
    /// The position of the first one.
    first: u8,
    needs_model: bool,
}

impl Measuring {
    /// `None` if no lens measures.
    pub(crate) fn of(guiding: &[String], measuring: &[String]) -> Option<Self> {
        let needs_model = misrule_models::has_model_lens(measuring);
        (!measuring.is_empty()).then_some(Self { first: guiding.len() as u8, needs_model })
    }

    /// Turns lenses on, also in an execution that the search would run without them.
    pub(crate) fn widen(self, mode: Mode) -> Mode {
        let model = mode.watch.model || self.needs_model;
        Mode { watch: Watch { keys: true, model, ..mode.watch }, ..mode }
    }

    /// Moves the keys of the measuring lenses out of the execution's coverage.
    pub(crate) fn separate(self, observed: &mut Observed) {
        let Observed { keys, steps, measured, .. } = observed;
        let guides = |key: &Key| key.lens < self.first;
        let mut rest = keys.iter().copied();
        steps.retain_mut(|step| {
            step.keys = rest.by_ref().take(step.keys as usize).filter(guides).count() as u32;
            step.keys > 0
        });
        measured.clear();
        let others = keys.iter().filter(|key| !guides(key));
        measured.extend(others.map(|key| Key { lens: key.lens - self.first, ..*key }));
        keys.retain(guides);
    }
}
