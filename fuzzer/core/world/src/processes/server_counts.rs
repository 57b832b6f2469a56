//! Counts that only servers have. Like [`Traffic`](crate::Traffic), they travel in the lists of a [`Tally`].

use crate::report::tally::Tally;
use crate::schedule::choice::server_fault::ServerFault;
use crate::state::roles::NodeFault;
use crate::support::names::kept;
use misrule_models::NodeId;
use std::collections::BTreeMap;

const MARK: &str = "@server";

/// What the executions of servers have exercised. For misrule's other crates; it may change in any release.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerCounts {
    /// How often each fault was injected.
    pub faults: BTreeMap<ServerFault, u64>,
    /// For each kind of fault, the executions in which the roles allowed it.
    pub allowed: BTreeMap<NodeFault, u64>,
    /// Packets that a node has sent to another one.
    pub packets: u64,
    /// Requests that were open at the same time as another one.
    pub overlapping: u64,
    /// For each pattern, such as `view.role`, the executions that had it.
    pub patterns: BTreeMap<String, u64>,
    /// For each pattern, the executions in which it had a line to work on.
    pub matched: BTreeMap<String, u64>,
    /// For each node, the liveness phases in which others served and it did not, without a known reason.
    pub stayed_out: BTreeMap<NodeId, u64>,
    /// For each reason, the liveness phases that it left without a verdict.
    pub doubts: BTreeMap<String, u64>,
    /// The executions that rely on the user's own checker, assertions or commands.
    pub to_check: u64,
    /// Those of them in which these have checked something.
    pub checked: u64,
}

impl ServerCounts {
    /// Adds these counts to a tally.
    pub fn add_to(&self, tally: &mut Tally) {
        let mut counts = vec![("overlapping requests".to_owned(), self.overlapping)];
        counts.push(("packets sent".to_owned(), self.packets));
        counts.push(("checks due".to_owned(), self.to_check));
        counts.push(("checks made".to_owned(), self.checked));
        counts.extend(self.faults.iter().map(|(kind, count)| (format!("fault {}", kind.word()), *count)));
        counts.extend(self.allowed.iter().map(|(kind, count)| (format!("allowed {}", kind.word()), *count)));
        counts.extend(self.patterns.iter().map(|(name, count)| (format!("pattern {name}"), *count)));
        counts.extend(self.matched.iter().map(|(name, count)| (format!("matched {name}"), *count)));
        counts.extend(self.stayed_out.iter().map(|(node, count)| (format!("out {node}"), *count)));
        counts.extend(self.doubts.iter().map(|(why, count)| (format!("doubt {why}"), *count)));
        let transitions = counts.into_iter().map(|(name, count)| (kept(&(name + MARK)), count)).collect();
        tally.add(&Tally { transitions, ..Tally::default() });
    }

    /// Takes the counts out of a tally.
    pub fn take(tally: &mut Tally) -> Self {
        let mut counts = Self::default();
        for (name, count) in tally.transitions.extract_if(.., |(name, _)| name.ends_with(MARK)) {
            match name.trim_end_matches(MARK).split_once(' ').unwrap_or_default() {
                ("fault", word) => {
                    let kind = ServerFault::faults().find(|kind| kind.word() == word);
                    counts.faults.extend(kind.zip(Some(count)));
                }
                ("allowed", word) => {
                    let kind = NodeFault::all().find(|kind| kind.word() == word);
                    counts.allowed.extend(kind.zip(Some(count)));
                }
                ("pattern", name) => _ = counts.patterns.insert(name.to_owned(), count),
                ("matched", name) => _ = counts.matched.insert(name.to_owned(), count),
                ("out", node) => counts.stayed_out.extend(node.parse::<NodeId>().ok().zip(Some(count))),
                ("doubt", why) => _ = counts.doubts.insert(why.to_owned(), count),
                ("packets", _) => counts.packets = count,
                ("checks", "due") => counts.to_check = count,
                ("checks", _) => counts.checked = count,
                _ => counts.overlapping = count,
            }
        }
        counts
    }

    /// Whether the roles allowed the fault in some execution.
    pub fn roles_allow(&self, kind: NodeFault) -> bool {
        self.allowed.contains_key(&kind)
    }

    /// How often the fault was injected.
    pub fn of(&self, kind: ServerFault) -> u64 {
        self.faults.get(&kind).copied().unwrap_or(0)
    }
}
