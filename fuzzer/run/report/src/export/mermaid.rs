//! [Mermaid](https://mermaid.js.org) sequence diagrams, which GitHub draws in issues and comments.

use super::{Trace, changed};
use crate::MessageOutcome;
use crate::values::Step;
use crate::words;
use std::fmt::Write;

/// Mermaid refuses more than 50,000 characters.
const BYTES_MAX: usize = 45_000;
/// Longer texts are cut.
const TEXT_MAX: usize = 100;

/// A fenced block to paste: an arrow for each message that was delivered or lost, and notes for everything
/// else. The violation is at the end, so a long trace loses its first steps, with a notice.
pub fn mermaid(trace: &Trace<'_>) -> String {
    let last = trace.steps.len().saturating_sub(1);
    let mut shown = Vec::new();
    let mut bytes = 0;
    for (at, step) in trace.steps.iter().enumerate().skip(1).rev() {
        let mut lines = lines(step, trace.nodes);
        if let Some(violation) = trace.violation.filter(|_| at == last) {
            let _ =
                writeln!(lines, "    Note over {}: violates {}", over(step, trace.nodes), text(violation));
        }
        bytes += lines.len();
        if bytes > BYTES_MAX {
            break;
        }
        shown.push(lines);
    }
    let mut out = "```mermaid\nsequenceDiagram\n".to_owned();
    if shown.len() < last {
        let _ = writeln!(
            out,
            "    %% Only the last {} of {last} steps are drawn: Mermaid takes no more.",
            shown.len()
        );
    }
    for node in 0..trace.nodes {
        let _ = writeln!(out, "    participant {}", trace.place(Some(node)));
    }
    out.extend(shown.into_iter().rev());
    out.push_str("```\n");
    out
}

fn lines(step: &Step, nodes: u8) -> String {
    let place = over(step, nodes);
    let number = step.number;
    let mut out = match step.taken {
        Some((message, fate @ (MessageOutcome::Delivered | MessageOutcome::Dropped))) => {
            let arrow = if fate == MessageOutcome::Dropped { "-x" } else { "->>" };
            let [from, to] = [message.from, message.to].map(|node| step.name_of(node));
            format!("    {from}{arrow}{to}: {number} {}\n", text(&words::message(step)))
        }
        _ => format!("    Note over {place}: {number} {}\n", text(&words::event(step))),
    };
    let changes = changed(step);
    if !changes.is_empty() {
        let _ = writeln!(out, "    Note over {place}: {}", text(&changes));
    }
    out
}

/// The node of a step, or all of them.
fn over(step: &Step, nodes: u8) -> String {
    match step.node {
        None if nodes > 1 => format!("{},{}", step.name_of(0), step.name_of(nodes - 1)),
        node => step.name_of(node.unwrap_or(0)),
    }
}

/// Text in which Mermaid finds nothing to interpret: no end of a statement, comment, directive, entity, tag
/// or formula.
fn text(text: &str) -> String {
    let mut out = String::new();
    for (at, c) in text.chars().enumerate() {
        if at == TEXT_MAX {
            out.push('…');
            break;
        }
        if c.is_alphanumeric() || " .,:=>@_/()+-…".contains(c) {
            out.push(c);
        } else if c.is_control() {
            out.push(' ');
        } else {
            let _ = write!(out, "#{};", u32::from(c));
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{BYTES_MAX, mermaid};
    use crate::Choice;
    use crate::export::tests::{HOSTILE, steps, trace};
    use crate::values::Step;

    #[test]
    fn messages_are_arrows_and_the_rest_are_notes() {
        let steps = steps("Count");
        let expected = "\
```mermaid
sequenceDiagram
    participant n1
    participant n2
    n1->>n2: 1 Count@0
    Note over n2: count 0 -> 1, Count Count -> Count
    n1-xn2: 2 Count@0
    Note over n1,n2: 3 Count@1 from n2 to n1 is copied
    Note over n1,n2: 4 link n1->n2 is cut
    n2->>n1: 5 Count@3
    Note over n2: 6 crashes
    Note over n2: violates safe: no
```
";
        assert_eq!(mermaid(&trace(&steps, "safe: no")), expected);
    }

    #[test]
    fn hostile_text_ends_no_statement() {
        let steps = steps(HOSTILE);
        let diagram = mermaid(&trace(&steps, HOSTILE));
        assert_eq!(
            diagram.lines().count(),
            mermaid(&trace(&super::super::tests::steps("x"), "y")).lines().count()
        );
        assert_eq!(diagram.matches("```").count(), 2);
        assert!(!diagram.contains(['<', '%', '$', '"', '&', '{']), "{diagram}");
    }

    #[test]
    fn long_traces_keep_their_end() {
        let steps: Vec<Step> = (0..5_000)
            .map(|number| Step {
                number,
                typed: Some(Choice::Timer { node: 0, name: "tick".to_owned() }),
                ..Step::default()
            })
            .collect();
        let diagram = mermaid(&trace(&steps, "safe: no"));
        assert!(diagram.len() < BYTES_MAX + 1_000);
        assert!(diagram.contains("of 4999 steps are drawn") && diagram.contains(": 4999 tick (timer)\n"));
    }
}
