//! Random against random: how often the log-rank test sees a difference where there is none.

use misrule_lab::statistics::{SIGNIFICANT, Time, log_rank};
use misrule_world::Rng;

/// Times with this mean, censored at the budget.
pub(crate) fn campaigns(rng: &mut Rng, count: usize, mean: f64, budget: f64) -> Vec<Time> {
    let draw = |_| {
        // From 0 to below 1.
        let share = f64::from(rng.next() as u32) / 2_f64.powi(32);
        let time = -mean * (1.0 - share).ln();
        if time < budget { Time::found(time) } else { Time::censored(budget) }
    };
    (0..count).map(draw).collect()
}

/// The share of 2,000 comparisons of two groups of 20 for which `alarm` is true.
fn share(seed: u64, mean: f64, alarm: impl Fn(&[Time], &[Time]) -> bool) -> f64 {
    let mut rng = Rng::new(seed);
    let mut alarms = 0;
    for _ in 0..2_000 {
        let first = campaigns(&mut rng, 20, mean, 10.0);
        let second = campaigns(&mut rng, 20, mean, 10.0);
        alarms += u32::from(alarm(&first, &second));
    }
    f64::from(alarms) / 2_000.0
}

#[test]
fn a_log_rank_test_has_its_level() {
    // Nearly all found, about two thirds found, about a quarter found.
    for (seed, mean) in [(1, 2.0), (2, 9.0), (3, 35.0)] {
        let share = share(seed, mean, |first, second| log_rank(first, second).p < SIGNIFICANT);
        assert!((0.03..=0.07).contains(&share), "mean {mean}: {share}");
    }
}
