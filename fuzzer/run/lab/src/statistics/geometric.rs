//! The geometric mean of ratios.

use super::Interval;
use misrule_world::Rng;

const RESAMPLES: usize = 20_000;

/// The geometric mean with a 95 % percentile bootstrap interval. The same ratios give the same interval.
///
/// `None` if there are fewer than two ratios, or if one is not positive and finite.
pub fn geometric_mean(ratios: &[f64]) -> Option<(f64, Interval)> {
    let logs: Vec<f64> = ratios.iter().map(|ratio| ratio.ln()).collect();
    if logs.len() < 2 || !logs.iter().all(|log| log.is_finite()) {
        return None;
    }
    let count = logs.len() as u32;
    let mut rng = Rng::new(1);
    let mean = |sum: f64| (sum / f64::from(count)).exp();
    let resample = |_| mean((0..count).map(|_| logs[rng.below(count) as usize]).sum());
    let mut means: Vec<f64> = (0..RESAMPLES).map(resample).collect();
    means.sort_by(f64::total_cmp);
    let tail = RESAMPLES / 40;
    Some((mean(logs.iter().sum()), Interval { low: means[tail], high: means[RESAMPLES - 1 - tail] }))
}

#[cfg(test)]
mod tests {
    use super::geometric_mean;

    #[test]
    fn the_interval_is_that_of_the_binomial_distribution() {
        // A resample has 40 to 60 of the larger ratio in 95 % of the cases.
        let (mean, interval) = geometric_mean(&[1.0, 100.0].repeat(50)).unwrap();
        let larger = [interval.low, mean, interval.high].map(|ratio| (ratio.log10() * 50.0).round() as i32);
        assert_eq!(larger, [40, 50, 60]);
    }

    #[test]
    fn unusable_ratios_give_no_mean() {
        for ratios in [&[][..], &[2.0], &[2.0, 0.0], &[2.0, f64::INFINITY], &[2.0, f64::NAN]] {
            assert!(geometric_mean(ratios).is_none(), "{ratios:?}");
        }
    }
}
