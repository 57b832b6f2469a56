//! The confidence interval of a share.

use std::ops::RangeInclusive;

/// The 97.5 % quantile of the standard normal distribution.
const Z: f64 = 1.959_963_984_540_054;

/// The 95 % interval of the share `part` / `whole`: Wilson, "Probable inference", JASA 22 (1927), without
/// correction for continuity. From 0 to 1 if `whole` is 0. `part` is at most `whole`.
#[expect(clippy::cast_precision_loss, reason = "a share needs no 53 bits")]
pub fn wilson(part: u64, whole: u64) -> RangeInclusive<f64> {
    if whole == 0 {
        return 0.0..=1.0;
    }
    let n = whole as f64;
    let share = part as f64 / n;
    let center = share + Z * Z / (2.0 * n);
    let scale = 1.0 + Z * Z / n;
    let half = Z * (share * (1.0 - share) / n + Z * Z / (4.0 * n * n)).sqrt();
    // For a share of 0 or 1, the bound is exact, but the formula would have a rounding error.
    let low = if part == 0 { 0.0 } else { (center - half) / scale };
    let high = if part == whole { 1.0 } else { (center + half) / scale };
    low..=high
}
