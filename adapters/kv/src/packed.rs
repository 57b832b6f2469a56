//! The ring of the cycle workload as one number. An answer has 32 bits, and a ring has at most eight
//! elements: four bits each.

use crate::entry::{KEYS_MAX, Value};

/// Bits of an element.
const BITS: usize = 4;
/// The code for a value that is not an element.
const STRAY: u32 = (1 << BITS) - 1;

/// Packs the successor of each element into four bits, with element 0 in the lowest.
pub(crate) fn pack(values: &[Value; KEYS_MAX]) -> u32 {
    values.iter().rev().fold(0, |packed, value| packed << BITS | value.0.min(STRAY))
}

/// Unpacks the first `elements` elements, each with its successor.
pub(crate) fn pairs(packed: u32, elements: u8) -> impl Iterator<Item = (u64, u64)> {
    (0..u64::from(elements))
        .map(move |element| (element, u64::from(packed) >> (element * BITS as u64) & u64::from(STRAY)))
}
