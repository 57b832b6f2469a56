//! Checks that a voter starts an election when it receives no messages. The liveness phase would notice such
//! a bug only if no other node could win.

use misrule_models::{NodeId, Replica};
use misrule_world::Choice;

/// The checker, with its state in one execution.
#[derive(Debug)]
pub(crate) struct ElectionTimeout {
    timer: u8,
    ticks_max: u32,
    /// How often that timer has fired at each node since the node last changed or got a message.
    ticks: Vec<u32>,
}
misrule_world::clone_in_place!(ElectionTimeout { timer, ticks_max, ticks });

impl ElectionTimeout {
    pub(crate) fn new(timer: u8, ticks_max: u32) -> Self {
        Self { timer, ticks_max, ticks: Vec::new() }
    }

    /// Starts an execution of this many nodes.
    pub(crate) fn reset(&mut self, nodes: usize) {
        self.ticks.clear();
        self.ticks.resize(nodes, 0);
    }

    /// Records a step of the node. Returns a message if the node has waited too long.
    pub(crate) fn check(
        &mut self,
        node: NodeId,
        choice: Choice,
        now: &Replica,
        has_changed: bool,
    ) -> Option<String> {
        let ticks = &mut self.ticks[usize::from(node)];
        let may_campaign = now.up && now.electable && !now.leads && !now.halted;
        if !may_campaign || has_changed || matches!(choice, Choice::Deliver(_)) {
            *ticks = 0;
            return None;
        }
        *ticks += u32::from(choice == Choice::Timer { node, timer: self.timer });
        (*ticks > self.ticks_max).then(|| {
            format!("n{} has heard nothing for {ticks} ticks, and does not ask for a vote", node + 1)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Choice, ElectionTimeout, Replica};

    #[test]
    fn only_a_voter_that_stays_as_it_is_waits_too_long() {
        let voter = Replica { up: true, electable: true, ..Replica::default() };
        for (replica, timer, has_changed, fails) in [
            (voter, 0, false, true),
            (voter, 0, true, false),
            (voter, 1, false, false),
            (Replica { leads: true, ..voter }, 0, false, false),
            (Replica { halted: true, ..voter }, 0, false, false),
            (Replica { electable: false, ..voter }, 0, false, false),
        ] {
            let mut election_timeout = ElectionTimeout::new(0, 1);
            election_timeout.reset(1);
            let tick = Choice::Timer { node: 0, timer };
            assert_eq!(election_timeout.check(0, tick, &replica, false), None);
            assert_eq!(
                election_timeout.check(0, tick, &replica, has_changed).is_some(),
                fails,
                "{replica:?}"
            );
        }
    }
}
