//! Goals and invariants of the code under test: `sometimes!`, `always!`, and the lines that processes write in their place.
//!
//! This is for misrule's other crates. It may change in any release.

mod line;
pub(crate) mod step;

pub use line::{Line, PREFIX};
pub use misrule_goals::internal::{Kind, id};
pub use step::{Hit, Origin, each_reached, model_reaches};

use crate::target::Target;
use std::collections::BTreeSet;

/// The checker of a false `always!`.
pub const ALWAYS: &str = "always";

/// The names of the target's `sometimes!` or `always!` calls, sorted. A process declares its own when it runs.
pub fn catalog(target: &Target, kind: Kind) -> Vec<&'static str> {
    let sites = misrule_goals::internal::catalog(target.name);
    let names = sites.filter(|site| site.kind == kind && !target.processes).map(|site| site.name);
    names.collect::<BTreeSet<_>>().into_iter().collect()
}

/// The property of an invariant: its name as one word, which the header of a schedule needs.
pub fn property(name: &str) -> String {
    name.replace(|c: char| !c.is_alphanumeric() && !matches!(c, '_' | '.'), "-")
}

/// What a world counts of goals.
#[derive(Default)]
pub(crate) struct Counts {
    /// Each goal that has come up, and how many executions have reached it.
    all: Vec<(Hit, u64)>,
    /// The ids of the goals that this execution has reached.
    pub(crate) reached: Vec<u64>,
}

impl Counts {
    pub(crate) fn new() -> Self {
        step::listen();
        Self::default()
    }

    /// Counts the goals of this step, each once per execution. The follower counts those of a model.
    pub(crate) fn count(&mut self) {
        step::each(|hit| {
            let is_new = hit.origin == Origin::Code && !self.reached.contains(&hit.id);
            if is_new {
                self.reached.push(hit.id);
            } else if hit.origin != Origin::Declaration {
                return;
            }
            match self.all.iter_mut().find(|(known, _)| known.id == hit.id) {
                Some((_, executions)) => *executions += u64::from(is_new),
                None => self.all.push((hit, u64::from(is_new))),
            }
        });
    }

    /// Adds the counts to those of the checker and the model. A name that both have is one goal.
    pub(crate) fn add_to(&self, counts: &mut Vec<(&'static str, u64)>) {
        for (hit, executions) in &self.all {
            match counts.iter_mut().find(|(name, _)| *name == hit.name) {
                Some((_, known)) => *known = (*known).max(*executions),
                None => counts.push((hit.name, *executions)),
            }
        }
    }
}
