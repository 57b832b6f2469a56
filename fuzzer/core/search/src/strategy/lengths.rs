//! The lengths of random executions. Each length gets an equal share of the steps.

/// Shares steps equally among alternatives, its arms. The arm that has used the fewest comes next.
#[derive(Clone, Debug)]
pub(super) struct EqualShares {
    used: Vec<u64>,
}

impl EqualShares {
    pub(super) fn new(arms: usize) -> Self {
        Self { used: vec![0; arms] }
    }

    /// The arm that has used the fewest steps. A tie goes to the first.
    pub(super) fn next(&self) -> usize {
        let fewest = self.used.iter().enumerate().min_by_key(|(_, used)| **used);
        fewest.map_or(0, |(arm, _)| arm)
    }

    pub(super) fn charge(&mut self, arm: usize, used: u64) {
        // An execution without steps must cost something too, or its arm would run forever.
        self.used[arm] += used.max(1);
    }
}

/// Lengths of random executions: the best length differs a thousandfold between targets, and no length fits
/// all.
const LENGTHS: [u32; 7] = [30, 100, 300, 1_000, 3_000, 10_000, 30_000];

/// The [`LENGTHS`] up to `steps_max`, or `steps_max` itself if all are longer.
pub(super) fn lengths(steps_max: u32) -> Vec<u32> {
    let mut lengths: Vec<u32> = LENGTHS.iter().copied().filter(|length| *length <= steps_max).collect();
    if lengths.is_empty() {
        lengths.push(steps_max);
    }
    lengths
}

#[cfg(test)]
mod tests {
    use super::EqualShares;

    #[test]
    fn steps_are_shared_equally() {
        let mut arms = EqualShares::new(3);
        let mut used = [0_u64; 3];
        for _ in 0..10_000 {
            let arm = arms.next();
            let steps = [10, 100, 1000][arm];
            arms.charge(arm, steps);
            used[arm] += steps;
        }
        assert!(used.iter().max().unwrap() - used.iter().min().unwrap() <= 1000, "{used:?}");
    }
}
