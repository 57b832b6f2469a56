//! Sets of small numbers, as the bits of an integer.

/// The positions of the bits of a set, in order.
pub fn bits(set: impl Into<u64>) -> impl Iterator<Item = u8> {
    let mut set = set.into();
    std::iter::from_fn(move || {
        let bit = (set != 0).then(|| set.trailing_zeros() as u8)?;
        set &= set - 1;
        Some(bit)
    })
}

/// The position of the `number`-th set bit, counted from 0.
pub fn nth_bit(mut bits: u64, number: u32) -> Option<u8> {
    for _ in 0..number {
        bits &= bits.wrapping_sub(1);
    }
    if bits == 0 { None } else { Some(bits.trailing_zeros() as u8) }
}
