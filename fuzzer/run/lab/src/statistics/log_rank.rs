//! The log-rank test of whether two groups differ.

use super::normal::chi_square_above;
use super::time::{Time, real};

/// The result of a log-rank test.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LogRank {
    /// The statistic: chi-square with one degree of freedom where the groups do not differ.
    pub statistic: f64,
    /// The two-sided p-value.
    pub p: f64,
    /// The ratio of observed to expected finds in the first group, divided by that in the second. Above 1,
    /// the first group is faster. NaN if a group expects no find, and infinite if the second group has none.
    pub hazard_ratio: f64,
}

/// The log-rank test with the hypergeometric variance: Mantel, "Evaluation of survival data and two new rank
/// order statistics", Cancer Chemotherapy Reports 50 (1966). If the variance is 0, the statistic is 0 and p
/// is 1. The chi-square distribution is a large-sample approximation, so p is rough for groups below about
/// ten.
pub fn log_rank(first: &[Time], second: &[Time]) -> LogRank {
    let mut all: Vec<(Time, bool)> = Vec::with_capacity(first.len() + second.len());
    all.extend(first.iter().map(|time| (*time, true)));
    all.extend(second.iter().map(|time| (*time, false)));
    all.sort_by(|(a, _), (b, _)| a.value.total_cmp(&b.value));
    let mut risk = all.len();
    let mut risk_first = first.len();
    let mut observed = 0.0;
    let mut expected = 0.0;
    let mut variance = 0.0;
    let mut found_all = 0.0;
    for group in all.chunk_by(|(a, _), (b, _)| a.value.total_cmp(&b.value).is_eq()) {
        let found = real(group.iter().filter(|(time, _)| time.found).count());
        let n = real(risk);
        let share = real(risk_first) / real(risk);
        observed += real(group.iter().filter(|(time, of_first)| time.found && *of_first).count());
        found_all += found;
        expected += found * share;
        if risk > 1 {
            variance += found * share * (1.0 - share) * (n - found) / (n - 1.0);
        }
        risk -= group.len();
        risk_first -= group.iter().filter(|(_, of_first)| *of_first).count();
    }
    let difference: f64 = observed - expected;
    let statistic = if variance > 0.0 { difference * difference / variance } else { 0.0 };
    let hazard_ratio = (observed / expected) / ((found_all - observed) / (found_all - expected));
    LogRank { statistic, p: chi_square_above(statistic), hazard_ratio }
}

#[cfg(test)]
mod tests {
    use super::log_rank;
    use crate::statistics::time::Time;

    #[test]
    fn nothing_found_tells_nothing() {
        let censored = [Time::censored(5.0); 4];
        let test = log_rank(&censored, &censored);
        assert!((test.p - 1.0).abs() < 1e-12 && test.statistic.abs() < 1e-12);
        assert!(log_rank(&[], &[]).hazard_ratio.is_nan());
    }

    #[test]
    fn sides_can_be_exchanged() {
        let fast = [Time::found(1.0), Time::found(2.0), Time::found(2.0), Time::found(4.0)];
        let slow = [Time::found(2.0), Time::found(9.0), Time::censored(10.0)];
        let one = log_rank(&fast, &slow);
        let other = log_rank(&slow, &fast);
        assert!((one.p - other.p).abs() < 1e-12 && one.p < 0.2);
        assert!(one.hazard_ratio > 1.0 && (one.hazard_ratio * other.hazard_ratio - 1.0).abs() < 1e-12);
        let never = [Time::censored(10.0); 3];
        assert!(log_rank(&fast, &never).hazard_ratio.is_infinite());
    }
}
