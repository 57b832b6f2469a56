//! The normal distribution.

/// The 97.5th percentile of the standard normal distribution.
pub(crate) const Z: f64 = 1.959_963_984_540_054;

/// The probability that a chi-square value with one degree of freedom is above `x`.
pub(crate) fn chi_square_above(x: f64) -> f64 {
    libm::erfc((x / 2.0).sqrt())
}

#[cfg(test)]
mod tests {
    use super::chi_square_above;
    use serde_json::Value;

    #[test]
    fn tails_are_scipys() {
        let golden: Value = serde_json::from_str(include_str!("../../tests/golden/golden.json")).unwrap();
        let rows = golden["chi_square"].as_array().unwrap();
        assert!(rows.len() >= 8);
        for row in rows {
            let tail = chi_square_above(row[0].as_f64().unwrap());
            assert!((tail / row[1].as_f64().unwrap() - 1.0).abs() < 1e-12, "{row}: {tail}");
        }
    }
}
