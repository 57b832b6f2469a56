//! The preemptions of one step, as a draw encodes them.
//!
//! The high bits of the draw are a seed for a few preemptions, and each low bit turns one of those on. So the
//! minimizer can take one away without moving the others. Stored schedules hold such draws: do not change
//! what they mean.

use misrule_world::{DrawName, Rng};

/// Steps have from a handful of points to tens of thousands, and a draw cannot know how many. So it picks a
/// power of two in this range as the most points between two preemptions.
const GAP_BITS: std::ops::Range<u32> = 2..15;

/// One switch of threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Preemption {
    /// The number of its point in the step.
    point: u32,
    /// How many waiting threads move to the back of the queue first.
    pub(crate) skipped: usize,
    /// Whether the thread is held until the step `late`. On the main thread: whether held threads go on.
    pub(crate) is_long: bool,
    /// On the main thread: how many turns the others get.
    pub(crate) turns: u32,
}

/// The preemptions that a step has not reached yet, the next one last.
#[derive(Clone, Default)]
pub(crate) struct Planned(Vec<Preemption>);

impl Planned {
    /// Replaces them with those of a draw, and returns the first point.
    pub(crate) fn plan(&mut self, draw: Option<u32>) -> Option<u32> {
        self.0.clear();
        let draw = draw?;
        let mut rng = Rng::new((draw >> DrawName::PREEMPTIONS).into());
        // The smaller of two numbers, because most steps are short.
        let span = GAP_BITS.end - GAP_BITS.start;
        let most = GAP_BITS.start + rng.below(span).min(rng.below(2 * span));
        let mut point = 0;
        for bit in 0..DrawName::PREEMPTIONS {
            // The second half of a race often comes right after the first.
            let bits = if bit > 0 && rng.chance(1, 2) { 1 + rng.below(most) } else { most };
            point += 1 + rng.below(1 << bits);
            let skipped = rng.below(12) as usize;
            let is_long = rng.chance(1, 2);
            let turns = [1, 2, 64][rng.below(3) as usize];
            self.0.extend((draw >> bit & 1 == 1).then_some(Preemption { point, skipped, is_long, turns }));
        }
        self.0.reverse();
        self.next_point()
    }

    pub(crate) fn take(&mut self) -> Option<Preemption> {
        self.0.pop()
    }

    pub(crate) fn next_point(&self) -> Option<u32> {
        self.0.last().map(|next| next.point)
    }
}
