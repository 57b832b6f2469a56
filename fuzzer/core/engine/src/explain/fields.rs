//! Finds the fields that a violation is about, by matching its text against the names of fields and nodes.

use super::FieldOf;
use crate::replay::{Step, Trace};
use misrule_world::{NodeId, Numbering, Violation};
use std::collections::BTreeSet;

/// Groups of word stems that protocols and their messages use for the same thing.
const SYNONYMS: [&[&str]; 4] = [
    &["log", "entr", "length"],
    &["commit", "decide"],
    &["lead", "role", "state", "elect"],
    &["term", "promise", "ballot", "round", "epoch"],
];

/// Whether a field is a hash of others, which tells a reader nothing.
pub(super) fn is_digest(field: &str) -> bool {
    field.ends_with("hash") || field.ends_with("digest")
}

/// Whether a field holds a node's role or phase, rather than its data.
pub(super) fn is_role(field: &str) -> bool {
    let innermost = field.rsplit('.').next().unwrap_or(field);
    ["role", "state", "phase", "status"].contains(&innermost)
}

/// The fields that hold the roles of nodes.
pub(super) fn roles(trace: &Trace) -> BTreeSet<FieldOf> {
    let roles = |step: &Step| {
        let node = step.details.node?;
        let role = step.details.changes.iter().find(|change| is_role(&change.field))?;
        Some((node, role.field.clone()))
    };
    trace.steps.iter().filter_map(roles).collect()
}

/// The fields that the violation names. If it names no node, they are those of the node that ran last.
pub(super) fn named(trace: &Trace, violation: &Violation, numbering: Numbering) -> Vec<FieldOf> {
    let text = format!("{} {}", violation.property, violation.message).to_lowercase();
    let words: Vec<&str> =
        text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let last = trace.steps.last().and_then(|step| step.details.node);
    let node = |word: &&str| numbering.node(word.strip_prefix('n')?.parse().ok()?);
    let mut nodes: BTreeSet<NodeId> = words.iter().filter_map(node).collect();
    if nodes.is_empty() {
        nodes.extend(last);
    }
    let is_named = |field: &str| is_quoted(&text, field) || words.iter().any(|word| names_field(word, field));
    let mut found: Vec<FieldOf> = Vec::new();
    // The start sets every field. One that no later step changed cannot explain the failure.
    for step in trace.steps.iter().skip(1) {
        let Some(node) = step.details.node.filter(|node| nodes.contains(node)) else { continue };
        for change in step.details.changes.iter().filter(|change| !is_digest(&change.field)) {
            let field = (node, change.field.clone());
            if !found.contains(&field) && is_named(&change.field) {
                found.push(field);
            }
        }
    }
    found.sort();
    found
}

/// Whether the text gives the field's value, as in `kv.n=3`. This finds names that are too short to match as
/// words.
fn is_quoted(text: &str, field: &str) -> bool {
    let quote = format!("{}=", field.to_lowercase());
    text.match_indices(&quote).any(|(at, _)| text[..at].ends_with([' ', '(']))
}

/// Whether a word of a sentence names a field.
fn names_field(word: &str, field: &str) -> bool {
    // A shorter word, such as `is`, would match by accident.
    let is_same = |a: &str, b: &str| a.len() >= 3 && b.len() >= 3 && (a.starts_with(b) || b.starts_with(a));
    let belongs = |group: &&[&str]| {
        let has = |text: &str| group.iter().any(|stem| text.starts_with(stem));
        has(word) && has(field)
    };
    is_same(word, field) || SYNONYMS.iter().any(belongs)
}

#[cfg(test)]
mod tests {
    use super::{is_quoted, names_field};

    #[test]
    fn values_name_fields() {
        let text = "false for n1 (kv.n=3 is_up=true)";
        assert!(is_quoted(text, "kv.n") && is_quoted(text, "is_up"));
        assert!(!is_quoted(text, "n") && !is_quoted(text, "up") && !is_quoted(text, "kv"));
    }

    #[test]
    fn words_name_fields() {
        for (word, field) in [
            ("committed", "commit"),
            ("committed", "decided"),
            ("logs", "log"),
            ("entry", "log"),
            ("leads", "role"),
            ("term", "promise"),
            ("balance", "balance"),
        ] {
            assert!(names_field(word, field), "{word} {field}");
        }
        for (word, field) in [("is", "is_member"), ("never", "next"), ("one", "owed"), ("vote", "term")] {
            assert!(!names_field(word, field), "{word} {field}");
        }
    }
}
