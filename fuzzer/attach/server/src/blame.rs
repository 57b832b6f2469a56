//! Keeps a failure from being blamed on a server if misrule may have caused it.
//!
//! Many servers try a call that misrule lacks, and fall back. Step 0 shows that: the cluster serves correctly
//! afterward. Nothing shows it for a call that a server first tries later, as in its recovery. A failure
//! after such a call becomes an error that names the call.

use crate::patterns::shape;
use crate::running::Written;
use misrule_world::{Direction, NodeId, Violation, observe};
use regex_lite::Regex;
use std::collections::BTreeSet;

/// How programs print the errors of a call that misrule lacks, in lowercase.
const COMPLAINTS: [&str; 9] = [
    "function not implemented",
    "operation not supported",
    "protocol not available",
    "not supported by protocol",
    "invalid argument",
    "enosys",
    "enotsup",
    "eopnotsupp",
    "enoprotoopt",
];

fn is_complaint(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    COMPLAINTS.iter().any(|words| line.contains(words))
}

#[derive(Clone, Default)]
pub(crate) struct Blame {
    /// The setting `may-lack`.
    may_lack: Option<Regex>,
    /// The lacking calls of step 0 with the kinds of their programs, and the shapes of the lines in which
    /// those complained of them.
    survived: BTreeSet<(usize, String)>,
    complaints: BTreeSet<u64>,
    suspects: BTreeSet<String>,
    shortage: Option<(NodeId, &'static str)>,
}

impl Blame {
    pub(crate) fn new(may_lack: Option<Regex>) -> Self {
        Self { may_lack, ..Self::default() }
    }

    /// Takes a step of a program. `kind` tells a client from a server and a command. `is_ready` is false in
    /// step 0.
    pub(crate) fn note(&mut self, node: NodeId, kind: usize, written: &Written, is_ready: bool) {
        let tried = |call: &String| (kind, call.clone());
        let lines = written.lines.iter().map(|line| line.text.as_str());
        let mut complaints = lines.filter(|line| is_complaint(line)).map(shape);
        if !is_ready {
            self.survived.extend(written.lacked.iter().map(tried));
            self.complaints.extend(complaints);
            return;
        }
        self.shortage = self.shortage.or(written.shortage.map(|what| (node, what)));
        // A server may fall back in one place and not in another.
        let complains_anew =
            !written.lacked.is_empty() && complaints.any(|it| !self.complaints.contains(&it));
        for call in &written.lacked {
            let is_excused = self.may_lack.as_ref().is_some_and(|pattern| pattern.is_match(call));
            if !is_excused && (complains_anew || !self.survived.contains(&tried(call))) {
                self.suspects.insert(call.clone());
            }
        }
    }

    /// The error that replaces a failure, if there is a doubt.
    fn doubt(&self, failure: &str) -> Option<Violation> {
        let why = match self.shortage {
            Some((node, what)) => format!("this machine has denied n{} {what}", node + 1),
            None if self.suspects.is_empty() => return None,
            None => format!(
                "a program has tried {}, which misrule lacks (set `may-lack` if it does without that)",
                self.suspects.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
            ),
        };
        Some(observe::unsupported(format!("the server may be sound: {why}. Afterward {failure}")))
    }

    pub(crate) fn judge(&self, violation: Violation) -> Violation {
        if observe::error_of(&violation).is_some() {
            return violation;
        }
        self.doubt(&format!("`{}` failed: {}", violation.property, violation.message)).unwrap_or(violation)
    }

    pub(crate) fn judge_recovery(&self, direction: Direction) -> Direction {
        match direction {
            Direction::Failed(violation) => Direction::Failed(self.judge(violation)),
            Direction::Stalled(_) => {
                self.doubt("the cluster did not recover").map_or(direction, Direction::Failed)
            }
            _ => direction,
        }
    }
}
