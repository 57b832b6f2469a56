//! The liveness check of two-phase commit.
//!
//! The coordinator must come back, because a manager that has voted yes blocks without it. Then every open
//! transaction must end at every running node, whichever managers stay down: missing votes abort it, and a
//! waiting manager asks for the outcome. A new transaction must end only if all managers are back, since a
//! lane is not free until all have acknowledged.

use crate::state::{COORDINATOR, LANES_MAX, Lane, Phase, View};
use crate::system::TwoPhaseCommit;
use misrule_world::{Core, NodeId, Recovering, Recovers, Recovery};

/// The periods of the timers `vote-timeout`, `resend` and `ask-outcome`, in rounds. A vote takes three
/// rounds: the request, the manager's flush, and the reply.
const TIMER_ROUNDS: [u32; 3] = [12, 4, 6];

/// The rounds of the lanes of each node when the recovery began.
#[derive(Debug)]
pub(crate) struct Liveness(Vec<[u32; LANES_MAX]>);

impl Liveness {
    pub(crate) fn new(managers: NodeId) -> Self {
        Self(vec![[0; LANES_MAX]; usize::from(managers) + 1])
    }

    /// Records the current round of each node's lanes.
    pub(crate) fn take(&mut self, views: &[View]) {
        for (begun, view) in self.0.iter_mut().zip(views) {
            *begun = view.lanes.map(|lane| lane.round);
        }
    }

    fn managers(&self) -> u8 {
        self.0.len() as u8 - 1
    }

    /// The managers as a set of bits.
    fn everyone(&self) -> u16 {
        ((1_u32 << self.0.len()) - 2) as u16
    }

    /// The round of a node's lane when the recovery began.
    fn round(&self, node: NodeId, at: usize) -> u32 {
        self.0.get(usize::from(node)).map_or(0, |lanes| lanes[at])
    }
}

/// Whether the node waits for something before its part of the transaction has ended.
fn is_open(lane: &Lane) -> bool {
    lane.pending.is_some() || matches!(lane.phase, Phase::Preparing | Phase::Prepared)
}

impl Recovers<TwoPhaseCommit> for Liveness {
    fn policy(&self) -> Recovery {
        Recovery {
            may_stay_down: self.managers(),
            needed: 1 << COORDINATOR,
            operation: Some(0),
            timers: TIMER_ROUNDS.to_vec(),
            ..Recovery::default()
        }
    }

    fn progressed(&self, now: &Recovering<'_, TwoPhaseCommit>) -> bool {
        let ended = |node: NodeId| {
            let lanes = now.views[usize::from(node)].lanes().iter().enumerate();
            lanes.into_iter().all(|(at, lane)| lane.round > self.round(node, at) || !is_open(lane))
        };
        let everyone = self.everyone();
        let new_ended = || {
            now.views[usize::from(COORDINATOR)].lanes().iter().enumerate().any(|(at, lane)| {
                let since = lane.round.saturating_sub(self.round(COORDINATOR, at));
                since > 1 || since == 1 && lane.phase.decided() && lane.acks == everyone
            })
        };
        let is_whole = now.core.count_ones() == u32::from(self.managers()) + 1;
        Core(now.core).nodes().all(ended) && (!is_whole || new_ended())
    }

    fn waits_for(&self, now: &Recovering<'_, TwoPhaseCommit>, node: NodeId) -> String {
        let everyone = self.everyone();
        let managers = |set: u16| Core(u32::from(set)).to_string();
        let lanes = now.views[usize::from(node)].lanes().iter().enumerate();
        let told: Vec<String> = lanes
            .filter_map(|(at, lane)| {
                let what = match lane.phase {
                    _ if lane.pending.is_some() => "the sync".to_owned(),
                    Phase::Preparing => format!("the votes of {}", managers(everyone & !lane.votes)),
                    Phase::Prepared => "the outcome".to_owned(),
                    _ if node == COORDINATOR && lane.phase.decided() && lane.acks != everyone => {
                        format!("acknowledgements of {}", managers(everyone & !lane.acks))
                    }
                    _ => return None,
                };
                Some(format!("{what} of t{}.{}", at + 1, lane.round))
            })
            .collect();
        if told.is_empty() { "nothing".to_owned() } else { told.join(" and ") }
    }

    /// A write has failed: what is on the disk is not known before the next start.
    fn stopped(&self, now: &Recovering<'_, TwoPhaseCommit>, node: NodeId) -> bool {
        now.views[usize::from(node)].stopped
    }
}
