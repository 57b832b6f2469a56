//! The interval of a share.

use super::time::Interval;

/// The 95 % Wilson interval of the share `part` / `whole`; see [`misrule_report::wilson`].
pub fn wilson(part: u64, whole: u64) -> Interval {
    let (low, high) = misrule_report::wilson(part, whole).into_inner();
    Interval { low, high }
}

#[cfg(test)]
mod tests {
    use super::wilson;
    use crate::statistics::time::Interval;

    #[test]
    fn the_ends_are_ends() {
        assert_eq!(wilson(0, 0), Interval { low: 0.0, high: 1.0 });
        let none = wilson(0, 10);
        assert!(none.low.to_bits() == 0 && (none.high - 0.2775).abs() < 5e-4, "{none:?}");
        let all = wilson(10, 10);
        assert!((all.low - 0.7225).abs() < 5e-4 && (all.high - 1.0).abs() < f64::EPSILON, "{all:?}");
    }
}
