//! Words as people type them: in upper case, and with spaces.

/// The plain form of a word: lower case, and no white space at its ends or around a sign such as `=`. White
/// space between two letters or digits stays, so `1 2` never becomes `12`.
pub(crate) fn plain(text: &str) -> String {
    const SIGNS: [char; 6] = ['=', '+', ',', '%', '[', ']'];
    let mut out = String::with_capacity(text.len());
    for word in text.split_whitespace() {
        if !out.is_empty() && !out.ends_with(SIGNS) && !word.starts_with(SIGNS) {
            out.push(' ');
        }
        out.push_str(&word.to_ascii_lowercase());
    }
    out
}

/// The position of the name that `text` spells: the exact one, or else the only one with the same plain form.
pub(crate) fn position<'a>(text: &str, names: impl Iterator<Item = &'a str> + Clone) -> Option<usize> {
    names.clone().position(|name| name == text).or_else(|| {
        let text = plain(text);
        let mut alike = names.enumerate().filter(|(_, name)| plain(name) == text);
        let (at, _) = alike.next()?;
        let is_ambiguous = alike.next().is_some();
        (!is_ambiguous).then_some(at)
    })
}

#[cfg(test)]
mod tests {
    use super::{plain, position};

    #[test]
    fn plain_forms() {
        for (typed, clean) in [
            (" FIFO + Loss ", "fifo+loss"),
            ("clock\u{a0}= within-10 %", "clock=within-10%"),
            ("capacity=1 2", "capacity=1 2"),
        ] {
            assert_eq!(plain(typed), clean);
        }
    }

    #[test]
    fn names_that_differ_only_in_case_are_never_guessed() {
        let find = |text| position(text, ["Ack", "ACK", "Vote"].into_iter());
        assert_eq!(["ACK", "Ack", "ack", "VOTE"].map(find), [Some(1), Some(0), None, Some(2)]);
    }
}
