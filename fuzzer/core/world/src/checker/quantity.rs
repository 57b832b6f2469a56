//! Turns a quantity that the search pushes up into a few levels.

/// The level of a value. It is below 2,048, and a greater value never has a lower one.
#[inline]
pub fn quantity_level(value: i64) -> u64 {
    const ZERO: u64 = 1 << 10;
    let level = level(value.unsigned_abs());
    if value < 0 { ZERO - level } else { ZERO + level }
}

/// Numbers up to 16 have a level each, and each doubling after that has eight. So a quantity without a bound
/// has few points.
#[inline]
fn level(number: u64) -> u64 {
    let dropped = (number | 8).ilog2() - 3;
    u64::from(dropped) * 8 + (number >> dropped)
}

#[cfg(test)]
mod tests {
    use super::level;

    #[test]
    fn levels_rise_in_single_steps() {
        assert!((0..=16).all(|number| level(number) == number));
        assert!((0..5_000).all(|number| level(number + 1) - level(number) <= 1));
        assert_eq!(level(u64::MAX), 495);
    }
}
