//! Splits a violation's message into a headline and details. Quoted and bracketed text stays whole.

/// Messages up to this many characters are one headline.
const LONG: usize = 110;
/// A shorter headline says too little.
const HEADLINE_BYTES_MIN: usize = 20;

/// The headline of a message, and the details that follow it if it is long.
pub(crate) fn headline(message: &str) -> (&str, Vec<&str>) {
    let is_long = message.chars().count() > LONG;
    split(message, |at, _| is_long && at >= HEADLINE_BYTES_MIN)
}

/// The text before the first colon, and the list after it: `no progress: n1 waits; n2 waits`.
pub(crate) fn list(message: &str) -> (&str, Vec<&str>) {
    split(message, |_, mark| mark == ':')
}

/// Splits at the first mark that `ends_head` accepts, and from there at each semicolon.
fn split(message: &str, ends_head: impl Fn(usize, char) -> bool) -> (&str, Vec<&str>) {
    let mut marks = marks(message).into_iter();
    let Some((head, _)) = marks.find(|(at, mark)| ends_head(*at, *mark)) else {
        return (message, Vec::new());
    };
    let ends = marks.filter(|(_, mark)| *mark == ';').map(|(at, _)| at).chain([message.len()]);
    let mut start = head + 2;
    let parts = ends.map(|end| &message[std::mem::replace(&mut start, end + 2)..end]);
    (&message[..head], parts.filter(|part| !part.is_empty()).collect())
}

/// The colons and semicolons that are followed by a space and are outside quotes and brackets.
fn marks(text: &str) -> Vec<(usize, char)> {
    let mut marks = Vec::new();
    let mut closing = None;
    let mut depth = 0_usize;
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        let before = &text[..at];
        let after = &text[at + c.len_utf8()..];
        match (closing, c) {
            (Some('"' | '\''), '\\') => _ = chars.next(),
            // An apostrophe is not a quote.
            (None, '\'') if before.ends_with(char::is_alphanumeric) => {}
            (Some(_), '\'') if after.starts_with(char::is_alphanumeric) => {}
            (Some(quote), _) if quote == c => closing = None,
            (None, '"' | '\'' | '`') => closing = Some(c),
            (None, '“') => closing = Some('”'),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.saturating_sub(1),
            (None, ':' | ';') if depth == 0 && after.starts_with(' ') => marks.push((at, c)),
            _ => {}
        }
    }
    marks
}

#[cfg(test)]
mod tests {
    use super::{headline, list};

    #[test]
    fn quoted_and_bracketed_text_is_never_split() {
        let padding = "x".repeat(110);
        for value in
            ["\"a; b: c\"", "\"a\\\"; b\"", "'it's; b'", "`a; b`", "“a; b”", "[(1; 2); 3]", "{ a: \"}\"; b }"]
        {
            let (head, detail) =
                (format!("the leader's log has the entry {value}"), format!("n2 has {value}"));
            let message = format!("{head}; {detail}; {padding}");
            assert_eq!(headline(&message), (&*head, vec![&*detail, &*padding]));
            assert_eq!(list(&format!("{head}: {detail}; n3: idle")), (&*head, vec![&*detail, "n3: idle"]));
        }
    }

    #[test]
    fn short_messages_and_unclosed_quotes_stay_whole() {
        let unclosed = format!("n1 has lost the value \"a; {}", "b".repeat(110));
        for message in ["", "n1 has lost its first entry; n2 has it", &unclosed] {
            assert_eq!(headline(message), (message, Vec::new()));
        }
        assert_eq!(list("a: ; ; b; "), ("a", vec!["b"]));
    }
}
