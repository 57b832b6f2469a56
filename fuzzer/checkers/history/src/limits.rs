//! Limits on the steps and the time of a check.

/// The limits of a check. If it exceeds one, the verdict is [`Verdict::Unknown`](crate::Verdict::Unknown).
pub struct Limits<'a> {
    /// The maximum number of steps. A step examines one operation.
    pub stop_after_steps: u64,
    /// Returns true once time is up. It is called about every thousand steps, because this crate reads no
    /// clock itself.
    pub expired: &'a mut dyn FnMut() -> bool,
}

/// Counts the steps of all searches in one check against its limits.
pub struct Budget<'a> {
    pub(crate) steps: u64,
    pub(crate) limits: Limits<'a>,
    pub(crate) over: bool,
}

/// The number of steps between calls to `expired`.
const STEPS_PER_POLL: u64 = 1024;

impl Budget<'_> {
    /// Calls `run` with a budget of at most `steps` further steps.
    pub(crate) fn within<T>(&mut self, steps: u64, run: impl FnOnce(&mut Self) -> T) -> T {
        let all = self.limits.stop_after_steps;
        self.limits.stop_after_steps = all.min(self.steps.saturating_add(steps));
        let result = run(self);
        self.limits.stop_after_steps = all;
        self.over = self.steps >= all;
        result
    }

    /// Counts one step. Returns false if the steps or the time are used up.
    #[inline]
    pub(crate) fn step(&mut self) -> bool {
        if self.over || self.steps >= self.limits.stop_after_steps {
            self.over = true;
            return false;
        }
        if self.steps.is_multiple_of(STEPS_PER_POLL) && (self.limits.expired)() {
            self.over = true;
            return false;
        }
        self.steps += 1;
        true
    }
}
