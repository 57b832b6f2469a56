//! Goals and invariants of the code under test: `sometimes!`, `always!`, and the lines that processes write
//! in their place.

mod line;

pub use crate::report::step_goals::{ALWAYS, Hit, Origin, each_reached, model_reaches, property};
pub use line::{Line, PREFIX};
pub use misrule_goals::internal::{Kind, id};

use crate::target::Target;
use std::collections::BTreeSet;

/// The names of the target's `sometimes!` or `always!` calls, sorted. A process declares its own when it
/// runs.
pub fn catalog(target: &Target, kind: Kind) -> Vec<&'static str> {
    let sites = misrule_goals::internal::catalog(target.name);
    let names = sites
        .filter(|site| site.kind == kind && !target.capabilities().announces_goals)
        .map(|site| site.name);
    names.collect::<BTreeSet<_>>().into_iter().collect()
}
