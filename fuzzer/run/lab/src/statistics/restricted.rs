//! The mean time within a horizon.

use super::kaplan_meier::survival;
use super::time::{Time, real, rows};

/// A mean time within a horizon.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RestrictedMean {
    /// The mean of the smaller of time and horizon.
    pub mean: f64,
    /// Its standard error.
    pub standard_error: f64,
}

/// The restricted mean time: the area under the survival curve up to `horizon`, with Greenwood's standard
/// error. See Royston and Parmar, "Restricted mean survival time", BMC Medical Research Methodology 13:152
/// (2013). With a horizon at or below the shortest budget, no censored campaign is extrapolated.
pub fn restricted_mean(times: &[Time], horizon: f64) -> RestrictedMean {
    let curve = survival(times);
    let steps: Vec<_> = curve.iter().zip(rows(times)).filter(|(point, _)| point.time < horizon).collect();
    let mut area = 0.0;
    let mut variance = 0.0;
    let mut until = horizon;
    // Sum from the end, because the error of a step affects the whole area after it.
    for (point, row) in steps.iter().rev() {
        area += point.survival * (until - point.time);
        until = point.time;
        let at_risk = real(row.at_risk);
        let found = real(row.found);
        if row.at_risk > row.found {
            variance += area * area * found / (at_risk * (at_risk - found));
        }
    }
    RestrictedMean { mean: area + until, standard_error: variance.sqrt() }
}

#[cfg(test)]
mod tests {
    use super::restricted_mean;
    use crate::statistics::time::Time;

    #[test]
    fn without_finds_the_mean_is_the_horizon() {
        let mean = restricted_mean(&[Time::censored(5.0); 3], 5.0);
        assert!((mean.mean - 5.0).abs() < 1e-12 && mean.standard_error.abs() < 1e-12);
    }

    #[test]
    fn without_censoring_it_is_the_mean() {
        let times = [Time::found(1.0), Time::found(2.0), Time::found(6.0)];
        let mean = restricted_mean(&times, 10.0);
        assert!((mean.mean - 3.0).abs() < 1e-12, "{mean:?}");
    }
}
