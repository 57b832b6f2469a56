//! Follows a [story](Twist::Story): watches each step, and says when the next act is due.
//!
//! [`Twist::Story`]: crate::recipe::Twist::Story

use crate::recipe::{Cue, Kick};
use crate::step::shape;
use crate::strategy::Rounds;
use misrule_models::predicates::Holding;
use misrule_world::{Enabled, NodeId, Run};
use std::collections::VecDeque;

/// An act that waits for an event comes anyway after this many rounds.
const PATIENCE: u32 = 8;
/// With a clock, timers fire in order, so many rounds pass before anything times out.
const PATIENCE_WITH_CLOCK: u32 = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct Story {
    /// The node that the kicks hit.
    pub(super) subject: NodeId,
    acts: VecDeque<(Cue, Kick)>,
    /// The step and the round at which the first act began to wait.
    since: Option<(u32, u32)>,
    /// Whether the event that it waits for has happened.
    has_happened: bool,
}

impl Story {
    pub(super) fn begin(&mut self, subject: NodeId, acts: &[(Cue, Kick)]) {
        self.subject = subject;
        self.acts.clear();
        self.acts.extend(acts);
        self.since = None;
        self.has_happened = false;
    }

    pub(super) fn is_over(&self) -> bool {
        self.acts.is_empty()
    }

    /// Call this once after each step.
    pub(super) fn observe(&mut self, is_acknowledged: bool, enabled: &Enabled) {
        let last = enabled.last();
        let Some(((cue, _), node)) = self.acts.front().filter(|_| self.since.is_some()).zip(last.node) else {
            return;
        };
        let is_subject = node == self.subject;
        self.has_happened |= match *cue {
            Cue::Shape(wanted) if wanted == shape(last) && !self.has_happened => {
                self.subject = node;
                true
            }
            Cue::Acknowledged => is_acknowledged,
            Cue::Wrote => is_subject && (last.writes > 0 || last.died),
            _ => false,
        };
    }

    /// Whether the predicates hold of a node. That becomes the subject, unless they hold of the subject too.
    fn find(&mut self, wanted: Holding, run: &dyn Run) -> bool {
        // A user's own checker may make the lens without offering its tracker.
        let Some(tracker) = run.tracker() else { return true };
        let mut nodes = std::iter::once(self.subject).chain(0..run.enabled().nodes);
        let found = nodes.find(|node| tracker.holding(*node).is_some_and(|it| it.includes(wanted)));
        self.subject = found.unwrap_or(self.subject);
        found.is_some()
    }

    /// The kick of the first act, if that is due.
    pub(super) fn due(&mut self, rounds: &Rounds, run: &dyn Run) -> Option<Kick> {
        let (cue, kick) = *self.acts.front()?;
        let enabled = run.enabled();
        let now = (enabled.last().number, rounds.rounds_ended());
        let (step, round) = *self.since.get_or_insert(now);
        let waited = now.1 - round;
        let patience = if enabled.contract.clock.within.is_some() { PATIENCE_WITH_CLOCK } else { PATIENCE };
        let is_due = match cue {
            // Without clients there are no answers.
            Cue::Acknowledged if enabled.clients == 0 && waited > 0 && rounds.is_actor_serving() => true,
            Cue::Steps(steps) => now.0 - step >= steps.into(),
            Cue::Shape(_) => self.has_happened,
            Cue::Holds(wanted) => self.find(wanted, run) || waited >= patience,
            Cue::Caught => !rounds.is_catching() || waited >= patience,
            Cue::Acknowledged | Cue::Wrote => self.has_happened || waited >= patience,
        };
        if !is_due {
            return None;
        }
        if cue == Cue::Caught {
            self.subject = rounds.receiver().unwrap_or(self.subject);
        }
        self.acts.pop_front();
        // A cluster that has not answered one write will not answer the next.
        let has_failed = cue == Cue::Acknowledged && waited >= patience && !self.has_happened;
        while has_failed && self.acts.front() == Some(&(cue, Kick::Nothing)) {
            self.acts.pop_front();
        }
        self.since = None;
        self.has_happened = false;
        Some(kick)
    }
}

#[cfg(test)]
mod tests {
    use super::Story;
    use crate::recipe::{Cue, Kick};
    use crate::strategy::Rounds;
    use misrule_models::predicates::Holding;
    use misrule_world::{FaultProfile, Report, Rng, Watch};

    #[test]
    fn the_node_of_each_point_of_predicates_becomes_the_subject() {
        for (target, lens) in [
            (misrule_kv::kv(), "predicates@impl"),
            (misrule_small_raft::small_raft(), "predicates@model"),
            (misrule_two_phase_commit::two_phase_commit(), "predicates@model"),
        ] {
            let mut run = target.open(&target.setup(&[], "", &[lens]).unwrap()).unwrap();
            let mut report = Report::default();
            let mut of_other_nodes = 0;
            for seed in 0..30 {
                let mut rng = Rng::new(seed);
                let mut rounds = Rounds::new(FaultProfile::Default, u32::MAX);
                run.reset(seed, Watch { keys: true, model: true, ..Watch::default() }, &mut report);
                while let Some(choice) = rounds.next(run.enabled(), &mut rng) {
                    run.step(choice, &mut report);
                    for wanted in report.keys.iter().copied().filter_map(Holding::of) {
                        let ran = run.enabled().last().node.unwrap();
                        let mut story = Story::default();
                        story.begin(ran, &[(Cue::Holds(wanted), Kick::Reboot)]);
                        assert_eq!(story.due(&rounds, &*run), Some(Kick::Reboot), "{lens}: {wanted:?}");
                        assert!(run.tracker().unwrap().holding(story.subject).unwrap().includes(wanted));
                        of_other_nodes += u32::from(story.subject != ran);
                    }
                }
            }
            assert!(of_other_nodes > 0, "{}", target.name);
        }
    }
}
