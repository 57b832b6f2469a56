//! Notices fields that print nodes as indices from 0, beside names that count from 1.
//!
//! Traces hold values only as text, so this is a guess. It adds a note, and never rewrites a value.

use crate::choice::Choice;
use crate::terminal::clean;
use crate::values::Step;
use crate::words::without_node;
use std::collections::{BTreeMap, BTreeSet};

/// The guess reads this many steps of a trace.
const STEPS_MAX: usize = 2000;

#[derive(Default)]
struct Evidence {
    /// How often a message added or removed just its sender's index.
    from_zero: usize,
    /// How often it added or removed just the number in its sender's name.
    from_one: usize,
    /// Whether the field ever held a number that is no node's index.
    is_refuted: bool,
}

/// A note on the fields that seem to hold node indices, in a cluster of `nodes` nodes.
pub(crate) fn note_on_indices(steps: &[Step], nodes: u8) -> Option<String> {
    let mut fields = BTreeMap::<&str, Evidence>::new();
    for step in steps.iter().take(STEPS_MAX).filter(|step| !step.from_n0) {
        for field in &step.changes {
            let evidence = fields.entry(without_node(&field.name)).or_default();
            let after = members(&field.after);
            evidence.is_refuted |= after.last().is_some_and(|largest| *largest >= u64::from(nodes));
            // What requests write is data, however small its numbers are.
            evidence.is_refuted |= matches!(step.typed, Some(Choice::Request { .. }));
            if let Some(sent) = step.message() {
                let changed = &members(&field.before) ^ &after;
                let sender = u64::from(sent.link.from);
                evidence.from_zero += usize::from(changed == [sender].into());
                evidence.from_one += usize::from(changed == [sender + 1].into());
            }
        }
    }
    fields.retain(|_, evidence| !evidence.is_refuted && evidence.from_zero > evidence.from_one);
    let names: Vec<String> = fields.keys().map(|name| format!("`{}`", clean(name))).collect();
    (!names.is_empty()).then(|| {
        format!(
            "{} may count nodes from 0, so that 1 means n2; `NodeSet` and `AsNodes` print names",
            names.join(", ")
        )
    })
}

/// The numbers in a set, a list or an option, or the keys of a map. A bare number is more often a counter.
fn members(value: &str) -> BTreeSet<u64> {
    let inner = ["{", "[", "Some("].iter().find_map(|start| value.strip_prefix(start)).unwrap_or_default();
    let items = inner.trim_end_matches(['}', ']', ')']).split(", ");
    items.filter_map(|item| item.split(':').next()?.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::note_on_indices;
    use crate::choice::{Choice, sent};
    use crate::values::{Field, Step};

    #[test]
    fn only_a_field_that_follows_the_index_of_senders_gets_a_note() {
        for (before, after, has_note) in [
            ("{}", "{1}", true),
            ("[2, 1]", "[2]", true),
            ("None", "Some(1)", true),
            ("{0: 70}", "{0: 70, 1: 9}", true),
            ("{}", "{n2}", false),
            ("{}", "{2}", false),
            ("{3}", "{1, 3}", false),
            ("0", "1", false),
        ] {
            let typed = Some(Choice::Deliver(sent(1, 0, "Join", 0)));
            let mut steps =
                [Step { typed, changes: vec![Field::new("n1.peers", before, after)], ..Step::default() }];
            assert_eq!(note_on_indices(&steps, 3).is_some(), has_note, "{after}");
            steps[0].from_n0 = true;
            assert_eq!(note_on_indices(&steps, 3), None);
        }
    }
}
