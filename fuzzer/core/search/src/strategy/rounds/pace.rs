//! How the guided search lets time pass. The strategy `rounds` does without this, because it is a baseline.

use super::{Activity, FIRES_MAX, Quiet, Rounds, Stage, armed};
use misrule_world::{Choice, Enabled, Rng};

/// What an execution has shown of its timers.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pace {
    /// The fires of this stage.
    fired: u32,
    /// The most fires that a node has needed to react.
    longest: u32,
}

impl Pace {
    /// A stage of timers begins. Returns how many may fire.
    pub(super) fn begin(&mut self, rng: &mut Rng) -> u32 {
        self.fired = 0;
        let explores = self.longest == 0 || rng.chance(1, 8);
        if explores { FIRES_MAX } else { (self.longest * 3 / 2 + 1).min(FIRES_MAX) }
    }

    /// The stage has ended because a node reacted.
    pub(super) fn note_reaction(&mut self) {
        self.longest = self.longest.max(self.fired);
    }
}

impl Rounds {
    /// The next timer, until a node reacts. A timer that does nothing soon makes way for another.
    pub(super) fn tick(
        &mut self,
        last: Option<u8>,
        before: Activity,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if Activity::of(enabled) != before {
            return None;
        }
        let armed = armed(enabled);
        // With a clock, the actor's next timer waits for those of the others.
        let node = if enabled.contract.clock.within.is_some() && armed >> self.actor & 1 == 0 {
            let spared = self.quiet.map_or(0, Quiet::spared);
            rng.bit_of(armed & !spared).or_else(|| rng.bit_of(armed))?
        } else {
            self.actor
        };
        let set = enabled.timers[usize::from(node)];
        let same = last.filter(|timer| set >> timer & 1 != 0 && rng.chance(2, 3));
        let timer = same.or_else(|| rng.bit_of(set.into()))?;
        self.stage = Stage::Timer(Some(timer), before);
        self.pace.as_mut()?.fired += 1;
        Some(Choice::Timer { node, timer })
    }
}
