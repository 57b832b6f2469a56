//! Traces in the formats of other tools, one file a format.

mod itf;
mod mermaid;
mod perfetto;
mod shiviz;
mod test;

pub use itf::itf;
pub use mermaid::mermaid;
pub use perfetto::perfetto;
pub use shiviz::shiviz;
pub use test::test;

use crate::terminal::clean;
use crate::values::Step;
use crate::words::change;
use serde_json::Value;

/// A trace with the metadata that exports need.
#[derive(Clone, Copy, Debug)]
pub struct Trace<'a> {
    /// Target and version.
    pub target: &'a str,
    /// How many nodes there are.
    pub nodes: u8,
    /// The steps, the start first.
    pub steps: &'a [Step],
    /// Property and message of the violation that ended the trace.
    pub violation: Option<&'a str>,
}

impl Trace<'_> {
    /// The name of a node, or of the world.
    fn place(&self, node: Option<u8>) -> String {
        place(self.steps.first().unwrap_or(&Step::default()), node)
    }
}

/// Where a step is shown: at its node, or at the *world*, which cuts links and drops messages.
fn place(step: &Step, node: Option<u8>) -> String {
    node.map_or_else(|| "world".to_owned(), |node| step.name_of(node))
}

/// The changes at the step's node, on one line. Empty for the start, which sets every field.
fn changed(step: &Step) -> String {
    let changes = if step.number > 0 { &step.changes[..] } else { &[] };
    clean(&changes.iter().map(change).collect::<Vec<_>>().join(", "))
}

/// A JSON array with a line for each element, so that a long trace is never in memory as values.
fn array(values: impl Iterator<Item = Value>) -> String {
    let lines: Vec<String> = values.map(|value| value.to_string()).collect();
    format!("[\n{}\n]", lines.join(",\n"))
}

#[cfg(test)]
mod tests {
    use super::Trace;
    use crate::choice::{Choice, Link, sent};
    use crate::values::{Field, Message, Step};
    use crate::{MessageOutcome, export};

    /// What any text of a target may hold: ends of lines and blocks, HTML, quotes, escapes, and letters that
    /// run backwards.
    pub(super) const HOSTILE: &str =
        "\"#;%%{init}%%</script><b>$$x$$\n```\n\\u{1b}\u{1b}[2J\r\u{9b}\u{202e}'&end";

    /// Two nodes: a message that is delivered, one that is lost, a copy, a cut and a crash.
    pub(super) fn steps(text: &str) -> Vec<Step> {
        let message = |from, to, number| Message { from, to, number };
        let step = |number, node, choice: &str, typed| Step {
            typed,
            number,
            node,
            choice: choice.to_owned(),
            effects: vec![format!("got {text}")],
            log: vec![text.to_owned()],
            ..Step::default()
        };
        vec![
            Step {
                sent: vec![message(0, 1, 1), message(0, 1, 2)],
                changes: vec![Field::new("n1.count", "", "0"), Field::new("n2.count", "", "0")],
                ..step(0, None, "start", None)
            },
            Step {
                taken: Some((message(0, 1, 1), MessageOutcome::Delivered)),
                sent: vec![message(1, 0, 1)],
                changes: vec![Field::new("n2.count", "0", "1"), Field::new(format!("n2.{text}"), text, text)],
                model: vec![Field::new("count", "0", "1")],
                ..step(
                    1,
                    Some(1),
                    &format!("deliver 1->2 {text}@0"),
                    Some(Choice::Deliver(sent(0, 1, text, 0))),
                )
            },
            Step {
                taken: Some((message(0, 1, 2), MessageOutcome::Dropped)),
                ..step(2, None, "drop 1->2 Count@0", Some(Choice::Drop(sent(0, 1, "Count", 0))))
            },
            Step {
                taken: Some((message(1, 0, 1), MessageOutcome::Copied)),
                sent: vec![message(1, 0, 2)],
                ..step(3, None, "duplicate 2->1 Count@1", Some(Choice::Duplicate(sent(1, 0, "Count", 1))))
            },
            step(4, None, "cut 1->2", Some(Choice::Cut(Link { from: 0, to: 1 }))),
            Step {
                taken: Some((message(1, 0, 2), MessageOutcome::Delivered)),
                ..step(5, Some(0), "deliver 2->1 Count@3", Some(Choice::Deliver(sent(1, 0, "Count", 3))))
            },
            step(6, Some(1), "crash 2", Some(Choice::Crash { node: 1, keep: None })),
        ]
    }

    pub(super) fn trace<'a>(steps: &'a [Step], violation: &'a str) -> Trace<'a> {
        Trace { target: "toy 1.0.0", nodes: 2, steps, violation: Some(violation) }
    }

    #[test]
    fn no_control_character_of_a_target_arrives() {
        let steps = steps(HOSTILE);
        let trace = trace(&steps, HOSTILE);
        let test = export::test(&trace, "a::b", HOSTILE);
        for text in [
            export::itf(&trace),
            export::shiviz(&trace),
            export::perfetto(&trace),
            export::mermaid(&trace),
            test,
        ] {
            assert!(!text.contains(|c: char| c.is_control() && c != '\n'), "{text}");
        }
    }
}
