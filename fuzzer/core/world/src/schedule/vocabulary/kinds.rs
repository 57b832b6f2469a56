//! Message kinds that no vocabulary lists. misrule learns them when a program in another language sends them.
//!
//! A kind's number is a hash of its name, so workers agree on it without talking to each other. There are 256
//! numbers. Two names that share one count as one kind, which carries both names.

use crate::support::names::{Name, kept};
use std::sync::{Mutex, PoisonError};
use xxhash_rust::xxh3::xxh3_64;

/// How many such kinds there are.
pub(crate) const COUNT: usize = 256;

/// Longer names are cut.
const CHARS_MAX: usize = 40;

/// Between the names of kinds that share a number.
const OR: char = '|';

/// The names that this process has seen, by number.
static SEEN: Mutex<[Option<Name>; COUNT]> = Mutex::new([None; COUNT]);

/// The number of the kind with this name. Remembers the name for [`name`].
pub(crate) fn number(name: &str) -> u8 {
    let mut number = 0;
    for name in name.split(OR) {
        // A name is one word of a schedule.
        let is_odd = |c: char| c.is_whitespace() || c.is_control() || c == '#' || c == '?';
        let mut name: String =
            name.chars().take(CHARS_MAX).map(|c| if is_odd(c) { '_' } else { c }).collect();
        if name.is_empty() {
            "_".clone_into(&mut name);
        }
        number = xxh3_64(name.as_bytes()) as u8;
        let mut met = SEEN.lock().unwrap_or_else(PoisonError::into_inner);
        match &mut met[usize::from(number)] {
            Some(known) if known.split(OR).any(|known| known == name) => {}
            Some(known) => *known = kept(&format!("{known}{OR}{name}")),
            unknown => *unknown = Some(kept(&name)),
        }
    }
    number
}

/// The name of a kind. `None` if this process has not seen it.
pub(crate) fn name(number: u8) -> Option<Name> {
    SEEN.lock().unwrap_or_else(PoisonError::into_inner)[usize::from(number)]
}

#[cfg(test)]
mod tests {
    use super::{name, number};

    #[test]
    fn kinds_that_share_a_number_share_their_names() {
        let first = number("kind-0");
        assert_eq!(name(first), Some("kind-0"));
        let names = (1..).map(|at| format!("kind-{at}"));
        let same = names.into_iter().find(|name| number(name) == first).unwrap();
        let both = name(first).unwrap();
        assert_eq!(both, format!("kind-0|{same}"));
        assert_eq!((number(both), number(&same), name(first)), (first, first, Some(both)));
    }

    #[test]
    fn a_name_is_one_word() {
        assert_eq!(name(number("two words # or ?")), Some("two_words___or__"));
        assert_eq!(name(number("")), Some("_"));
    }
}
