//! How far a check may go, and how much of that it has used.

/// How far a check may go; beyond, the verdict is [`Verdict::Unknown`](crate::Verdict::Unknown).
pub struct Limits<'a> {
    /// Stop after this many looks at an operation.
    pub stop_after_steps: u64,
    /// Whether the time is over. Asked about once in a thousand steps; this crate reads no clock.
    pub expired: &'a mut dyn FnMut() -> bool,
}

/// How far a search may go. Shared by the searches of one check.
pub struct Budget<'a> {
    pub(crate) steps: u64,
    pub(crate) limits: Limits<'a>,
    pub(crate) over: bool,
}

/// How often the deadline is asked for.
const STEPS_PER_LOOK: u64 = 1024;

impl Budget<'_> {
    /// Does something with at most so many more steps.
    pub(crate) fn within<T>(&mut self, steps: u64, run: impl FnOnce(&mut Self) -> T) -> T {
        let all = self.limits.stop_after_steps;
        self.limits.stop_after_steps = all.min(self.steps.saturating_add(steps));
        let result = run(self);
        self.limits.stop_after_steps = all;
        self.over = self.steps >= all;
        result
    }

    /// Counts one step; false when it is one too many.
    #[inline]
    pub(crate) fn step(&mut self) -> bool {
        if self.over || self.steps >= self.limits.stop_after_steps {
            self.over = true;
            return false;
        }
        if self.steps.is_multiple_of(STEPS_PER_LOOK) && (self.limits.expired)() {
            self.over = true;
            return false;
        }
        self.steps += 1;
        true
    }
}
