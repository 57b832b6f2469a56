//! What the lenses see of an execution, apart from the views.

use crate::config::Config;
use crate::functions::Reach;
use misrule_protocols::Labels;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone)]
pub(crate) struct Coverage {
    pub(crate) reach: Arc<Reach>,
    /// The codes of the functions that this step has reached first.
    pub(crate) new_functions: Vec<u64>,
    pub(crate) labels: Labels,
    /// The kinds of packets and of lines in this step, each with its facet of the lens.
    pub(crate) shapes: BTreeSet<(u8, u64)>,
}

impl Coverage {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            reach: Reach::new(config).into(),
            new_functions: Vec::new(),
            labels: Labels::with_resp(),
            shapes: BTreeSet::new(),
        }
    }
}
