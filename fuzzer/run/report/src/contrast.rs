//! Shortens two values so that a reader still sees how they differ.

/// Both values in at most `width` characters each, cut around their first difference. An empty one is `-`.
pub(crate) fn contrast(values: [&str; 2], width: usize) -> [String; 2] {
    let [one, other] = values;
    let same = one.chars().zip(other.chars()).take_while(|(a, b)| a == b).count();
    let longest = one.chars().count().max(other.chars().count());
    // Both start at the same character, or a list that gains one more equal entry would look unchanged.
    let from = same.saturating_sub(width / 2).min(longest.saturating_sub(width));
    values.map(|text| match text.chars().count() {
        0 => "-".to_owned(),
        length if length <= width => text.to_owned(),
        _ => window(text, from, width),
    })
}

/// At most `width` characters of `text`, starting at `from`. An ellipsis marks each end that is cut.
pub(crate) fn window(text: &str, from: usize, width: usize) -> String {
    let mut rest = text.chars().skip(from);
    let mut shown: Vec<char> = rest.by_ref().take(width).collect();
    if from > 0 {
        shown[0] = '…';
    }
    if rest.next().is_some() {
        shown[width - 1] = '…';
    }
    shown.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::contrast;

    #[test]
    fn different_values_never_read_the_same() {
        for length in 0..40 {
            let plain = "é".repeat(length);
            let changed = (0..length).map(|at| format!("{}x{}", "é".repeat(at), "é".repeat(length - at - 1)));
            for other in changed.chain((0..length).map(|shorter| "é".repeat(shorter))) {
                let [a, b] = contrast([&plain, &other], 12);
                assert!(a != b && a.chars().count() <= 12 && b.chars().count() <= 12, "{a} {b}");
                assert_eq!(b.contains('x'), other.contains('x'));
            }
        }
    }

    #[test]
    fn the_text_before_a_difference_stays() {
        let values =
            ["[A { hop: 0 }, A { hop: 0 }, A { hop: 0 }]", "[A { hop: 0 }, A { hop: 1 }, A { hop: 0 }]"];
        assert_eq!(contrast(values, 16), ["…{ hop: 0 }, A …", "…{ hop: 1 }, A …"]);
    }
}
