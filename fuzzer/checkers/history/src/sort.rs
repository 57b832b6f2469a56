//! One sort for all types of items.
//!
//! The standard library compiles a whole sort for each type of item and each closure. This crate and the
//! engine sort in many places, and every user compiles both. So those places share the sort of
//! `[(u64, u64)]`.

/// Sorts by a number, smallest first. Items with equal numbers keep their order.
pub fn sort_by_number<T>(items: &mut [T], number: impl Fn(&T) -> u64) {
    let mut keys = Vec::with_capacity(items.len());
    for item in &*items {
        keys.push((number(item), keys.len() as u64));
    }
    arrange(&mut keys, &mut |one, other| items.swap(one, other));
}

/// Sorts pairs of a number and a position, and has the items at those positions swapped into the same order.
fn arrange(keys: &mut [(u64, u64)], swap: &mut dyn FnMut(usize, usize)) {
    keys.sort_unstable();
    // Swap the item at `start` along its cycle of the permutation until it reaches its destination.
    for start in 0..keys.len() {
        let mut at = start;
        loop {
            // A position that names itself is done, so no cycle is walked twice.
            let source = std::mem::replace(&mut keys[at].1, at as u64) as usize;
            if source == start {
                break;
            }
            swap(at, source);
            at = source;
        }
    }
}

/// A number that sorts as [`f64::total_cmp`] does.
pub(crate) fn float_order(value: f64) -> u64 {
    let bits = value.to_bits();
    if value.is_sign_negative() { !bits } else { bits | 1 << 63 }
}

#[cfg(test)]
mod tests {
    use super::{float_order, sort_by_number};

    #[test]
    fn all_short_lists_sort_as_with_the_stable_sort() {
        for length in 0..=5 {
            for code in 0..5_u64.pow(length) {
                let mut ours: Vec<(u64, u32)> =
                    (0..length).map(|at| (code / 5_u64.pow(at) % 5, at)).collect();
                let mut expected = ours.clone();
                expected.sort_by_key(|(number, _)| *number);
                sort_by_number(&mut ours, |(number, _)| *number);
                assert_eq!(ours, expected);
            }
        }
    }

    #[test]
    fn floats_keep_their_total_order() {
        let floats = [-f64::NAN, f64::NEG_INFINITY, -2.5, -1.0, -0.0, 0.0, 1.0, 2.5, f64::INFINITY, f64::NAN];
        for one in floats {
            for other in floats {
                assert_eq!(float_order(one).cmp(&float_order(other)), one.total_cmp(&other));
            }
        }
    }
}
