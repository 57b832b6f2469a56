//! How the engine and the search treat programs for Maelstrom.

mod phases;

use misrule_engine::sampler::{Sampler, Tuning};
use misrule_engine::{Examination, Tactics};
use misrule_world::{Choice, Enabled, NodeId, Rng, Timing};
use phases::Phases;

pub(crate) static TACTICS: &dyn Tactics = &ProgramTactics;

struct ProgramTactics;

impl Tactics for ProgramTactics {
    fn examination(&self) -> Examination {
        Examination::BY_CAPTURE
    }

    /// `rounds` keeps a share, because it can draw every choice. It also serves nodes that run in real time.
    fn sampler(&self, tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) -> Option<Box<dyn Sampler>> {
        let has_phases = enabled.timing().is_some() && rng.chance(7, 8);
        has_phases.then(|| Box::new(Phases::new(tuning, enabled, rng)) as _)
    }

    fn hidden_fault(&self, choice: Choice, _: &Enabled) -> Option<(&'static str, NodeId)> {
        let Choice::Draw { node, name, .. } = choice else { return None };
        match name {
            Timing::HOLD | Timing::ORDER => Some(("threads that race", node)),
            Timing::OVERTAKE => Some(("a link to a service that reorders", node)),
            _ => None,
        }
    }
}
