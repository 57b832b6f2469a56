//! Removes needless steps from the repair of a guard.
//!
//! An added step can hide the guard's bug, for example by syncing a write that a later crash was to lose.

use misrule_world::Choice;

/// At most this many steps are deleted together, so the number of executions is linear in the length.
const STEPS_AT_ONCE: usize = 16;

/// Deletes each step that `repaired` has beyond those of `old`, if the rest still `fits`.
///
/// The last step stays. So do local steps, because they usually do the second half of an old step's work.
pub(super) fn without_needless_steps(
    old: &[Choice],
    mut repaired: Vec<Choice>,
    fits: &mut dyn FnMut(&[Choice]) -> bool,
) -> Vec<Choice> {
    // Backward, because a step cannot go while a later one depends on it.
    let mut end = repaired.len().saturating_sub(1);
    while end > 0 {
        if let Some(shorter) = without_steps_before(end, old, &repaired, fits) {
            end -= repaired.len() - shorter.len();
            repaired = shorter;
        } else {
            end -= 1;
        }
    }
    repaired
}

/// Deletes added steps from `end` backward until the rest fits. Half an exchange of messages may miss a state
/// that both the whole exchange and none of it reach.
fn without_steps_before(
    end: usize,
    old: &[Choice],
    repaired: &[Choice],
    fits: &mut dyn FnMut(&[Choice]) -> bool,
) -> Option<Vec<Choice>> {
    let mut rest = repaired.to_vec();
    for at in (0..end).rev().take(STEPS_AT_ONCE) {
        let step = rest.remove(at);
        let count = |choices: &[Choice]| choices.iter().filter(|other| are_alike(**other, step)).count();
        if matches!(step, Choice::Local { .. }) || count(&rest) < count(old) {
            return None;
        }
        if fits(&rest) {
            return Some(rest);
        }
    }
    None
}

/// Whether one step may be the other under a new name.
fn are_alike(one: Choice, other: Choice) -> bool {
    let link = |choice: Choice| choice.message().map(|id| (id.from, id.to));
    one.kind() == other.kind() && one.node() == other.node() && link(one) == link(other)
}

#[cfg(test)]
mod tests {
    use super::without_needless_steps;
    use misrule_world::Choice;

    #[test]
    fn only_added_steps_that_nothing_needs_are_deleted() {
        let timer = |node, timer| Choice::Timer { node, timer };
        let local = Choice::Local { node: 0, step: 0 };
        let last = Choice::Restart { node: 0 };
        let renamed = timer(0, 1);
        let needed = timer(1, 0);
        let repaired = vec![renamed, local, needed, timer(2, 0), timer(0, 2), last];
        let pruned = without_needless_steps(&[timer(0, 0), last], repaired, &mut |rest| {
            // Two of the added steps can go only together.
            rest.contains(&needed) && rest.len().is_multiple_of(2)
        });
        assert_eq!(pruned, [renamed, local, needed, last]);
    }
}
