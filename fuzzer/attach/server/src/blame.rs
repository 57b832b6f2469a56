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

/// The starts of calls that runtimes and tools make only to learn whether Linux has them, or that always
/// have a fallback. Java asks for socket options, and GNU grep splices to `/dev/null`.
const PROBES: [&str; 3] = ["getsockopt(", "splice", "io_uring_setup"];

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
    /// What becomes a suspect once there has been a fault.
    suspect_after_fault: Option<&'static str>,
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
            let is_probe = PROBES.iter().any(|start| call.starts_with(start));
            if complains_anew || !is_probe && !self.survived.contains(&tried(call)) {
                self.suspect(call);
            }
        }
    }

    fn suspect(&mut self, call: &str) {
        if !self.may_lack.as_ref().is_some_and(|pattern| pattern.is_match(call)) {
            self.suspects.insert(call.to_owned());
        }
    }

    /// A program relies on something that misrule lacks, and that matters only if there are faults.
    pub(crate) fn suspect_after_fault(&mut self, what: &'static str) {
        self.suspect_after_fault = Some(what);
    }

    pub(crate) fn note_fault(&mut self) {
        if let Some(what) = self.suspect_after_fault.take() {
            self.suspect(what);
        }
    }

    /// The error that replaces a failure, if there is a doubt. Its detail makes a campaign save the schedule.
    fn doubt(&self, failure: &str) -> Option<Violation> {
        let why = match self.shortage {
            Some((node, what)) => format!("this machine has denied n{} {what}", node + 1),
            None if self.suspects.is_empty() => return None,
            None => format!(
                "a program has tried {}, which misrule lacks (set `may-lack` if it does without that)",
                self.suspects.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
            ),
        };
        let error = observe::unsupported(format!("the server may be sound: {why}. Afterward {failure}"));
        Some(Violation { detail: failure.to_owned(), ..error })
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
            Direction::Stalled(_) | Direction::StalledBy { .. } => {
                self.doubt("the cluster did not recover").map_or(direction, Direction::Failed)
            }
            _ => direction,
        }
    }
}
