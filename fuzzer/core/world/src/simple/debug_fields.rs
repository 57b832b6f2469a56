//! The fields of a value, taken from its `Debug` text.

/// The names and values of `Name { a: 1, b: [2, 3] }`. Any other text is one field, `state`.
pub(super) fn split(text: &str) -> Vec<(&str, &str)> {
    fields(text).unwrap_or_else(|| vec![("state", text)])
}

fn fields(text: &str) -> Option<Vec<(&str, &str)>> {
    let (name, body) = text.strip_suffix(" }")?.split_once(" { ")?;
    if !is_word(name) {
        return None;
    }
    // `..` ends a struct that hides fields.
    let parts = parts(body)?.into_iter().filter(|part| *part != "..");
    parts.map(|part| part.split_once(": ").filter(|(name, _)| is_word(name))).collect()
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|sign| sign.is_alphanumeric() || sign == '_')
}

/// Cuts at the commas outside brackets and quotes. A `Debug` written by hand need not balance those: then there are no parts.
fn parts(body: &str) -> Option<Vec<&str>> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    let mut quote = None;
    let mut signs = body.char_indices();
    while let Some((at, sign)) = signs.next() {
        match (quote, sign) {
            (Some(_), '\\') => _ = signs.next(),
            (Some(open), _) if sign == open => quote = None,
            (None, '"' | '\'') => quote = Some(sign),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.checked_sub(1)?,
            (None, ',') if depth == 0 => {
                parts.push(body[start..at].trim_start());
                start = at + 1;
            }
            _ => {}
        }
    }
    parts.push(body[start..].trim_start());
    (depth == 0 && quote.is_none()).then_some(parts)
}

#[cfg(test)]
mod tests {
    use super::split;
    use crate::rng::Rng;
    use std::collections::BTreeMap;

    #[derive(Debug)]
    struct Server {
        name: String,
        sign: char,
        peers: BTreeMap<u8, (String, u8)>,
    }

    #[test]
    fn no_text_in_a_value_moves_a_field() {
        let signs: Vec<char> = "{}[](),: \"'\\.aé\n".chars().collect();
        let mut rng = Rng::new(1);
        let mut sign = || signs[rng.below(signs.len() as u32) as usize];
        for _ in 0..500 {
            let name: String = (0..6).map(|_| sign()).collect();
            let peers = [(1, (name.clone(), 2)), (2, (sign().into(), 3))].into();
            let server = Server { name, sign: sign(), peers };
            let values =
                [format!("{:?}", server.name), format!("{:?}", server.sign), format!("{:?}", server.peers)];
            let expected = [("name", &*values[0]), ("sign", &values[1]), ("peers", &values[2])];
            assert_eq!(split(&format!("{server:?}")), expected);
        }
    }

    #[test]
    fn other_text_stays_whole() {
        for text in
            ["", "7", "Peer(1, 2)", "Peer { a: ( }", "Peer { a: 1, 2 }", "Some(A { a: 1 })", "A { it's }"]
        {
            assert_eq!(split(text), [("state", text)]);
        }
        assert_eq!(split("Peer { a: 1, .. }"), [("a", "1")]);
    }
}
