//! What one execution of a campaign showed.

use crate::path::Path;
use misrule_engine::Execution;
use misrule_world::Choice;

/// The last execution of a campaign, in buffers that are reused.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// What happened.
    pub(crate) execution: Execution,
    /// Where it began: the path to the snapshot; empty where it began at the start.
    pub(crate) before: Path,
    /// Cells that were new or reached by a shorter path.
    pub(crate) met: Vec<MetCell>,
    /// How many of them were new.
    pub(crate) new_cells: u32,
    /// Choices of the input that only lead back to a cell, and that were executed.
    pub(crate) returned: u32,
    /// Whether the model and its comparison with the implementation were on.
    pub(crate) conformance: bool,
    /// The path of the kept schedule, cut at the last cell met; `None` for a run that was not kept.
    pub(crate) kept: Option<Path>,
}

impl Observed {
    /// All choices that led to where the execution ended.
    pub(crate) fn choices(&self) -> Vec<Choice> {
        let mut choices = self.before.choices();
        choices.extend_from_slice(&self.execution.choices);
        choices
    }
}

/// A cell of the archive that an execution met.
#[derive(Clone, Debug)]
pub(crate) struct MetCell {
    /// After which step, counted from the start.
    pub(crate) step: u32,
    /// The cell.
    pub(crate) cell: u32,
}
