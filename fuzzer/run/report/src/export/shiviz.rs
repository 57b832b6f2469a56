//! Logs for [ShiViz](https://bestchai.bitbucket.io/shiviz/), which draws them as a space-time diagram.

use super::{Trace, changed, place};
use crate::terminal::clean;
use crate::values::{Message, Step};
use std::collections::BTreeMap;
use std::fmt::Write;

/// ShiViz's default regular expression, so that the log can be pasted into its form. The log also works as an
/// uploaded file, whose first line must be the expression and whose second line is the separator of
/// executions.
const EXPRESSION: &str = r"(?<event>.*)\n(?<host>\S*) (?<clock>{.*})";

/// A vector clock, with an entry for each node and one for the world.
type Clock = Vec<u32>;

/// Two lines for each event: what happened, then where and when, as a vector clock.
///
/// A message that is lost or copied leads from its sender to the world, and the copy from there to its
/// receiver.
pub fn shiviz(trace: &Trace<'_>) -> String {
    let mut log = Log {
        out: format!("{EXPRESSION}\n\n"),
        clocks: vec![vec![0; usize::from(trace.nodes) + 1]; usize::from(trace.nodes) + 1],
        sent: BTreeMap::new(),
    };
    for (at, step) in trace.steps.iter().enumerate() {
        let violation = trace.violation.filter(|_| at + 1 == trace.steps.len());
        // Every node starts.
        if step.number == 0 {
            for node in 0..trace.nodes {
                log.event(Some(node), step, None);
            }
        } else {
            log.event(step.node, step, violation);
        }
    }
    log.out
}

struct Log {
    out: String,
    /// The clocks of the nodes, and that of the world.
    clocks: Vec<Clock>,
    /// The messages on their way, with the clocks of the events that sent them.
    sent: BTreeMap<Message, Clock>,
}

impl Log {
    fn event(&mut self, node: Option<u8>, step: &Step, violation: Option<&str>) {
        let world = self.clocks.len() - 1;
        let own = node.map_or(world, usize::from).min(world);
        let clock = &mut self.clocks[own];
        clock[own] += 1;
        if let Some(sender) = step.taken.and_then(|(message, _)| self.sent.get(&message)) {
            for (time, known) in clock.iter_mut().zip(sender) {
                *time = (*time).max(*known);
            }
        }
        for message in &step.sent {
            if step.number > 0 || Some(message.from) == node {
                self.sent.insert(*message, clock.clone());
            }
        }
        let _ = write!(self.out, "{} {}", step.number, clean(&step.shown_choice()));
        let changes = changed(step);
        if !changes.is_empty() {
            let _ = write!(self.out, "  {changes}");
        }
        if let Some(violation) = violation {
            let _ = write!(self.out, "  violates {}", clean(violation));
        }
        let name = |at: usize| place(step, (at < world).then_some(at as u8));
        let times: Vec<String> = clock
            .iter()
            .enumerate()
            .filter(|(_, time)| **time > 0)
            .map(|(at, time)| format!("\"{}\":{time}", name(at)))
            .collect();
        let _ = writeln!(self.out, "\n{} {{{}}}", name(own), times.join(","));
    }
}

#[cfg(test)]
mod tests {
    use super::shiviz;
    use crate::export::tests::{steps, trace};

    #[test]
    fn clocks_follow_messages_and_copies() {
        let steps = steps("Count");
        let expected = r#"(?<event>.*)\n(?<host>\S*) (?<clock>{.*})

0 start
n1 {"n1":1}
0 start
n2 {"n2":1}
1 deliver 1->2 Count@0  count 0 -> 1, Count Count -> Count
n2 {"n1":1,"n2":2}
2 drop 1->2 Count@0
world {"n1":1,"world":1}
3 duplicate 2->1 Count@1
world {"n1":1,"n2":2,"world":2}
4 cut 1->2
world {"n1":1,"n2":2,"world":3}
5 deliver 2->1 Count@3
n1 {"n1":2,"n2":2,"world":2}
6 crash 2  violates safe: no
n2 {"n1":1,"n2":3}
"#;
        assert_eq!(shiviz(&trace(&steps, "safe: no")), expected);
    }
}
