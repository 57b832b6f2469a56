//! A broken property of an engine, in words.

use std::fmt::{Debug, Display};

/// A message quotes at most this many characters of a value.
const QUOTED_MAX: usize = 200;

/// If a quotation cannot begin at the start, it has this many characters before the first difference.
const CONTEXT: usize = 40;

/// The most words of an error that go into a fingerprint.
const WORDS_MAX: usize = 6;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Broken {
    pub(crate) property: &'static str,
    /// It goes into the fingerprint, so it must be the same for the failures of one bug.
    pub(crate) detail: String,
    pub(crate) text: String,
}

/// Both values, cut so that their first difference shows.
pub(crate) fn contrasted<T: Debug>(one: &T, other: &T) -> [String; 2] {
    let texts = [one, other].map(|value| format!("{value:?}"));
    let same = texts[0].chars().zip(texts[1].chars()).take_while(|(one, other)| one == other).count();
    let skipped = if same + CONTEXT > QUOTED_MAX { same - CONTEXT } else { 0 };
    texts.map(|text| {
        let mut rest = text.chars().skip(skipped);
        let shown: String = rest.by_ref().take(QUOTED_MAX).collect();
        let [before, after] =
            [skipped > 0, rest.next().is_some()].map(|is_cut| if is_cut { "…" } else { "" });
        format!("{before}{shown}{after}")
    })
}

/// The name of an enum's variant.
pub(crate) fn name_of(operation: &impl Debug) -> String {
    format!("{operation:?}").chars().take_while(|it| it.is_alphanumeric() || *it == '_').collect()
}

/// The first words of an error, without the numbers, paths and quotations in which the failures of one bug
/// differ.
pub(crate) fn gist_of(error: &impl Display) -> String {
    let text = error.to_string();
    let unquoted: String = text.split('"').step_by(2).collect::<Vec<_>>().join(" ");
    let words = unquoted.split(|it: char| !it.is_alphanumeric() && !"/._".contains(it));
    let is_plain = |word: &&str| !word.is_empty() && word.chars().all(|it| it.is_alphabetic() || it == '_');
    words
        .map(|word| word.trim_end_matches('.'))
        .filter(is_plain)
        .take(WORDS_MAX)
        .collect::<Vec<_>>()
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::{QUOTED_MAX, contrasted, gist_of};

    #[test]
    fn long_values_are_quoted_where_they_differ() {
        for at in 0..300 {
            let mut changed = vec!['é'; 300];
            changed[at] = 'x';
            let [one, other] = contrasted(&vec!['é'; 300], &changed);
            assert!(!one.contains('x') && other.contains('x'), "{at}");
            assert!(other.chars().count() <= QUOTED_MAX + 2);
        }
        assert_eq!(contrasted(&[1], &[2]), ["[1]", "[2]"]);
    }

    #[test]
    fn the_gist_of_an_error_has_no_values() {
        assert_eq!(gist_of(&"Storage(BadChecksum { got: 0x1f, at: 7 })"), "Storage BadChecksum got at");
        assert_eq!(gist_of(&r#"KeyNotFound("abc") in table"#), "KeyNotFound in table");
        assert_eq!(gist_of(&"cannot open /db/7/a.sst: no such file."), "cannot open no such file");
    }
}
