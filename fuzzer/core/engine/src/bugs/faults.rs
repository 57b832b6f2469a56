//! Finds the kinds of faults that a failure needs, in a few executions.
//!
//! Minimizing a failure of processes takes hundreds of executions, so a campaign cannot minimize each. This
//! is cheap enough for all of them.

use super::{Need, weakenings};
use crate::Tactics;
use misrule_world::{Choice, Vocabulary};
use std::collections::BTreeSet;

/// Kinds of faults, each with the role that it strikes.
pub type Faults = BTreeSet<Need>;

/// The choices without their other faults. A failpoint that goes may leave the kill that it ends with.
fn with_only(choices: &[Choice], kept: &Faults, names: &Vocabulary) -> Vec<Choice> {
    let is_kept = |choice: &Choice| Need::of_faults(&[*choice], names).is_subset(kept);
    choices
        .iter()
        .filter_map(|choice| [Some(*choice), choice.ending()].into_iter().flatten().find(is_kept))
        .collect()
}

/// The weakest kinds of faults with which these failing choices still fail. It first tries the needs of
/// `earlier` failures, so a repeat mostly costs two executions.
///
/// `fails` executes a schedule, and returns the choices that ran if it has failed in the same way.
pub fn needed_faults(
    tactics: &'static dyn Tactics,
    names: &Vocabulary,
    choices: &[Choice],
    earlier: &[Faults],
    fails: &mut dyn FnMut(&[Choice]) -> Option<Vec<Choice>>,
) -> Faults {
    let faults_of = |choices: &[Choice]| Need::of_faults(choices, names);
    let mut best = choices.to_vec();
    for needs in earlier {
        let all = std::iter::once(best.clone()).chain(weakenings(tactics, &best));
        let Some(weakest) = all.filter(|it| needs.is_subset(&faults_of(it))).last() else { continue };
        let others = &faults_of(&weakest) - needs;
        // An execution may show two bugs.
        if !needs.is_empty()
            && !others.is_empty()
            && let Some(without) = fails(&with_only(&weakest, &others, names))
        {
            best = without;
            continue;
        }
        let fewer = with_only(&weakest, needs, names);
        let Some(repeat) = (fewer == best).then(|| best.clone()).or_else(|| fails(&fewer)) else { continue };
        // A bug that needs no fault, or a milder one, also shows in the many executions without this one.
        if needs.len() <= 1 {
            return faults_of(&repeat);
        }
        best = repeat;
        break;
    }
    for need in faults_of(&best) {
        let mut others = faults_of(&best);
        if others.remove(&need) {
            best = fails(&with_only(&best, &others, names)).unwrap_or(best);
        }
    }
    while let Some(weaker) = tactics.weakened(&best).and_then(|it| fails(&it)) {
        best = weaker;
    }
    faults_of(&best)
}
