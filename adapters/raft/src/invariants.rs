//! Reports the properties that `node::audit` finds broken, and counts this target's goals.

use crate::system::Raft;
use misrule_world::{Checker, Report, Seen, Settings, Tally, Violation};

/// Names of the bits of [`State::done`](crate::view::State::done).
const SOMETIMES: [&str; 4] =
    ["read-served", "snapshot-installed", "leader-transferred", "configuration-joint"];

/// The checker.
pub(crate) struct Invariants {
    /// The goals that the settings allow, and those that this execution has reached, as bit sets.
    possible: u8,
    seen: u8,
    /// In how many executions each of [`SOMETIMES`] was seen.
    executions: [u64; SOMETIMES.len()],
}

impl Invariants {
    pub(crate) fn new(settings: &Settings) -> Self {
        let is_joint = settings.word("membership") == "joint";
        let possible = [true, settings.is_on("snapshots"), settings.is_on("transfer"), is_joint];
        let possible = (0..).zip(possible).fold(0, |set, (at, is_on)| set | u8::from(is_on) << at);
        Self { possible, seen: 0, executions: [0; SOMETIMES.len()] }
    }
}

impl Checker<Raft> for Invariants {
    fn reset(&mut self, _: &Seen<'_, Raft>, _: &mut Report) {
        self.seen = 0;
    }

    fn after(&mut self, seen: &Seen<'_, Raft>, report: &mut Report) {
        let Some(node) = seen.node else { return };
        let state = &seen.views[usize::from(node)].state;
        if let Some((property, what)) = state.broken {
            let text = format!("n{} {what} in term {}", node + 1, state.term);
            report.violation.get_or_insert(Violation::new("invariant", property, text));
        }
        let new = state.done & !self.seen;
        if new == 0 {
            return;
        }
        self.seen |= new;
        for (at, executions) in self.executions.iter_mut().enumerate() {
            *executions += u64::from(new >> at & 1);
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let possible = (0..SOMETIMES.len()).filter(|at| self.possible >> at & 1 != 0);
        let sometimes = possible.map(|at| (SOMETIMES[at], self.executions[at])).collect();
        Tally { sometimes, ..Tally::default() }
    }
}
