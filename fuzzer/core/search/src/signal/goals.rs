//! `goals`: the goals that a step reached, alone and in ordered pairs.
//!
//! A goal comes after another one if that was the last goal of the same node, or was reached anywhere in the
//! last few steps.
//!
//! In a campaign with a scenario, the number of stages that have matched is a quantity of this signal.

use super::{Emit, Signal};
use misrule_models::has_model_lens;
use misrule_world::goals::{self, Kind, Origin};
use misrule_world::{Enabled, Key, NodeId, Report, Run, Setup, Tally, Target, bits, mix};

/// The name of the signal.
pub const GOALS: &str = "goals";

/// The facet of single goals.
pub(crate) const ALONE: u8 = 0;
/// The facet of pairs. A code has the later goal in bits 0 to 30, the earlier one in bits 32 to 62, and
/// [`SAME_NODE`].
const PAIR: u8 = 1;
const SAME_NODE: u64 = 1 << 63;
const CODE: u64 = (1 << 31) - 1;

/// The facet of a scenario's subjects that have happened. Its stages have the facet of quantities.
pub(crate) const SUBJECT: u8 = 2;

/// For this many steps, a goal pairs with those of any node: about two round trips of a small cluster.
const RECENT: u32 = 16;

fn code(id: u64) -> u64 {
    mix(id) & CODE
}

/// Whether the signal can report anything: the code has goals, the nodes announce goals, or one of these
/// lenses runs the model.
pub fn has_goals(target: &Target, lenses: &[String]) -> bool {
    target.capabilities().announces_goals
        || has_model_lens(lenses)
        || !goals::catalog(target, Kind::Sometimes).is_empty()
}

/// Whether a key of the signal `goals` is about the goal with this name, alone or in a pair. `key.lens` is
/// not checked.
pub fn concerns_goal(key: Key, name: &str) -> bool {
    let code = code(goals::id(name));
    let is_later = key.code & CODE == code;
    let is_earlier = key.facet == PAIR && (key.code >> 32) & CODE == code;
    is_later || is_earlier
}

/// How many executions of a run have reached a goal, whoever counts it: the code, the checker or the model.
pub fn times_reached(run: &dyn Run, name: &str) -> u64 {
    times_counted(&run.about().tally, name)
}

/// Like [`times_reached`], from a tally.
pub(crate) fn times_counted(tally: &Tally, name: &str) -> u64 {
    tally.sometimes.iter().filter(|(known, _)| *known == name).map(|(_, count)| count).sum()
}

/// The last time that a node reached a goal.
#[derive(Clone, Copy, Debug)]
struct Reached {
    code: u64,
    /// `None` for the start, and for steps in which no node ran.
    node: Option<NodeId>,
    step: u32,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Goals {
    /// Whether a lens runs the model. If none does, the model's goals are ignored, because only some
    /// executions run the model.
    reads_model: bool,
    step: u32,
    /// Oldest first.
    history: Vec<Reached>,
    /// The height of the scenario after the last step, and the subjects that had happened.
    scenario: (usize, u64),
}

impl Goals {
    pub(super) fn new(setup: &Setup) -> Self {
        Self { reads_model: has_model_lens(&setup.lenses), ..Self::default() }
    }

    /// Reports the keys of all goals that the last step reached.
    fn report_reached(&mut self, node: Option<NodeId>, mut key: impl FnMut(u8, u64)) {
        goals::each_reached(|hit| {
            if hit.origin == Origin::Code || self.reads_model {
                self.reach(Reached { code: code(hit.id), node, step: self.step }, &mut key);
            }
        });
    }

    fn reach(&mut self, now: Reached, key: &mut impl FnMut(u8, u64)) {
        // A goal that holds in consecutive steps counts only in the first.
        let mut latest = self.history.iter().rev().take_while(|before| before.step + 1 >= now.step);
        let still_holds = latest.any(|before| before.code == now.code);
        if !still_holds {
            key(ALONE, now.code);
            self.pair(now, key);
        }
        self.history.retain(|before| (before.code, before.node) != (now.code, now.node));
        self.history.push(now);
    }

    /// Pairs a goal with the recent ones, and with the last one of its node.
    fn pair(&self, now: Reached, key: &mut impl FnMut(u8, u64)) {
        let mut seeks_last_here = true;
        for before in self.history.iter().rev() {
            let is_here = now.node.is_some() && before.node == now.node;
            let is_recent = now.step - before.step <= RECENT;
            if before.code != now.code && (is_recent || (is_here && seeks_last_here)) {
                let same_node = if is_here { SAME_NODE } else { 0 };
                key(PAIR, now.code | before.code << 32 | same_node);
            }
            seeks_last_here &= !is_here;
            if !is_recent && !seeks_last_here {
                break;
            }
        }
    }
}

impl Signal for Goals {
    fn start(&mut self, _enabled: &Enabled) {
        self.step = 0;
        self.history.clear();
        self.scenario = (0, 0);
        self.report_reached(None, |_, _| {});
    }

    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit) {
        self.step += 1;
        if let Some(matcher) = run.enabled().scenario() {
            let (height, heard) = std::mem::replace(&mut self.scenario, (matcher.height(), matcher.heard()));
            if matcher.height() > height {
                emit.key(report, Key::QUANTITY, matcher.height() as u64);
            }
            bits(matcher.heard() & !heard).for_each(|subject| emit.key(report, SUBJECT, subject.into()));
        }
        self.report_reached(report.choice.node(), |facet, code| emit.key(report, facet, code));
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::{ALONE, Goals, PAIR, RECENT, Reached, SAME_NODE, code, concerns_goal};
    use misrule_world::{Key, goals};

    /// The keys of the last of these goals, each a name, a node and a step: `a`, `a b`, or `a b here`.
    fn keys(reached: &[(&str, u8, u32)]) -> Vec<String> {
        let mut signal = Goals::default();
        let mut keys = Vec::new();
        for (name, node, step) in reached {
            keys.clear();
            let now = Reached { code: code(goals::id(name)), node: Some(*node), step: *step };
            signal.reach(now, &mut |facet, code| keys.push(Key { lens: 0, facet, code }));
        }
        let words = |key: &Key| {
            let mut words: Vec<_> =
                ["a", "b", "c"].into_iter().filter(|name| concerns_goal(*key, name)).collect();
            assert_eq!(key.facet, if words.len() == 1 { ALONE } else { PAIR });
            words.extend((key.code & SAME_NODE != 0).then_some("here"));
            words.join(" ")
        };
        keys.iter().map(words).collect()
    }

    #[test]
    fn a_goal_pairs_with_recent_ones_and_the_last_of_its_node() {
        assert_eq!(keys(&[("a", 0, 1), ("b", 1, 1 + RECENT)]), ["b", "a b"]);
        assert_eq!(keys(&[("a", 0, 1), ("b", 1, 2 + RECENT)]), ["b"]);
        assert_eq!(keys(&[("a", 0, 1), ("b", 0, 100), ("c", 0, 200)]), ["c", "b c here"]);
        assert_eq!(keys(&[("a", 0, 1), ("a", 1, 100), ("c", 0, 200)]), ["c", "a c here"]);
    }

    #[test]
    fn a_goal_that_keeps_holding_is_reported_once() {
        assert_eq!(keys(&[("a", 0, 1), ("a", 1, 2), ("a", 0, 3)]), [""; 0]);
        assert_eq!(keys(&[("a", 0, 1), ("a", 0, 3)]), ["a"]);
    }
}
