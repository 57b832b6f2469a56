//! The parser of `Debug` output. [`parse`] builds a value for a specification, and [`split_struct`] returns
//! the text of each field for reports.
//!
//! A hand-written `Debug` may print anything. Field texts reach trace hashes, so the results for malformed
//! text must stay the same too.

use super::{Datum, Name};

/// A value that is nested deeper than this becomes a string.
pub(super) const DEPTH_MAX: usize = 64;
/// Ends a struct that hides some of its fields.
const HIDDEN_FIELDS: &str = "..";

/// Parses a value. The smallest part that does not parse becomes a string.
pub(super) fn parse(text: &str) -> Datum {
    let mut reader = Reader::new(text);
    match reader.value() {
        Some(value) if reader.peek().is_none() => value,
        _ => text.to_owned().into(),
    }
}

/// Splits `Name { a: 1, b: [2, 3] }` into its name, and the name and unparsed text of each field. Returns
/// `None` for any other form, or if brackets or quotes are unbalanced.
pub(crate) fn split_struct(text: &str) -> Option<(&str, Vec<(&str, &str)>)> {
    let (name, body) = text.strip_suffix(" }")?.split_once(" { ").filter(|(name, _)| is_word(name))?;
    let mut reader = Reader::new(body);
    let mut fields = Vec::new();
    loop {
        let field = reader.raw_element(Element::RawField)?.trim_start();
        if field != HIDDEN_FIELDS {
            fields.push(field.split_once(": ").filter(|(name, _)| is_word(name))?);
        }
        if !reader.eat(b',') {
            return reader.byte(0).is_none().then_some((name, fields));
        }
    }
}

pub(super) fn is_identifier(word: &str) -> bool {
    word.starts_with(|first: char| first.is_alphabetic() || first == '_') && is_word(word)
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || c == '_')
}

/// The role of an element between brackets, which decides where its text ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Element {
    /// A value. It is read as raw text only if it does not parse, so a `'` there is taken for an apostrophe.
    Value,
    /// Like `Value`, but it may be the key of a map, so it also ends at a colon.
    Key,
    /// A field that is never parsed. A `'` starts a character literal, and escapes are not validated.
    RawField,
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str) -> Self {
        Self { text, at: 0, depth: 0 }
    }

    fn byte(&self, ahead: usize) -> Option<u8> {
        self.text.as_bytes().get(self.at + ahead).copied()
    }

    /// The next byte that is not white space.
    fn peek(&mut self) -> Option<u8> {
        while self.byte(0)?.is_ascii_whitespace() {
            self.at += 1;
        }
        self.byte(0)
    }

    fn eat(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    /// Whether a key ends here. A colon without a space is part of a word, as in `a::b` or `10.0.0.1:80`.
    fn is_at_colon(&self) -> bool {
        self.byte(0) == Some(b':') && self.byte(1) == Some(b' ')
    }

    fn value(&mut self) -> Option<Datum> {
        match self.peek()? {
            b'"' | b'\'' => unescape(self.quoted()?).map(Datum::from),
            b'[' => self.items(b']').map(Datum::Sequence),
            b'(' => self.items(b')').map(Datum::Sequence),
            b'{' => self.set(),
            _ => self.named(),
        }
    }

    /// A word, and the fields of the variant that it names.
    fn named(&mut self) -> Option<Datum> {
        let word = self.word();
        let is_name = || word.split("::").all(is_identifier);
        let tag = || (Name::from("tag"), Datum::from(word.to_owned()));
        match self.byte(0) {
            Some(b'(') if is_name() => {
                let mut args = self.items(b')')?;
                if word == "Some" && args.len() == 1 {
                    return args.pop();
                }
                Some(Datum::record([tag(), ("args".into(), Datum::Sequence(args))]))
            }
            Some(b'{') if is_name() => self.fields(tag()),
            _ => (!word.is_empty()).then(|| scalar(word)),
        }
    }

    fn word(&mut self) -> &'a str {
        let start = self.at;
        while self
            .byte(0)
            .is_some_and(|byte| !matches!(byte, b',' | b'(' | b')' | b'[' | b']' | b'{' | b'}' | b'"'))
            && !self.is_at_colon()
        {
            self.at += 1;
        }
        self.text[start..self.at].trim_ascii()
    }

    /// Reads from an opening bracket to `close`, each element with `element`.
    fn list(&mut self, close: u8, mut element: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        if self.depth == DEPTH_MAX {
            return None;
        }
        self.at += 1;
        self.depth += 1;
        let mut read = || {
            while !self.eat(close) {
                element(self)?;
                (self.eat(b',') || self.peek() == Some(close)).then_some(())?;
            }
            Some(())
        };
        let result = read();
        self.depth -= 1;
        result
    }

    fn items(&mut self, close: u8) -> Option<Vec<Datum>> {
        let mut items = Vec::new();
        self.list(close, |reader| reader.element(Element::Value).map(|item| items.push(item)))?;
        Some(items)
    }

    /// A set, or a map as the set of its pairs.
    fn set(&mut self) -> Option<Datum> {
        let mut items = Vec::new();
        self.list(b'}', |reader| {
            let key = reader.element(Element::Key)?;
            items.push(if reader.eat(b':') {
                Datum::Sequence(vec![key, reader.element(Element::Value)?])
            } else {
                key
            });
            Some(())
        })?;
        Some(Datum::Set(items))
    }

    fn fields(&mut self, tag: (Name, Datum)) -> Option<Datum> {
        let mut fields = Vec::with_capacity(8);
        fields.push(tag);
        self.list(b'}', |reader| {
            let name = reader.word();
            if name != HIDDEN_FIELDS {
                reader.eat(b':').then_some(())?;
                let name = if name == "tag" { "tag_".into() } else { name.to_owned().into() };
                fields.push((name, reader.element(Element::Value)?));
            }
            Some(())
        })?;
        Some(Datum::Record(fields))
    }

    /// A value inside brackets; if it does not parse, its text up to the next comma outside of brackets.
    fn element(&mut self, element: Element) -> Option<Datum> {
        let start = self.at;
        if let Some(value) = self.value().filter(|_| self.peek().is_some() && self.is_at_end_of(element)) {
            return Some(value);
        }
        self.at = start;
        Some(self.raw_element(element)?.trim_ascii().to_owned().into())
    }

    fn is_at_end_of(&self, element: Element) -> bool {
        matches!(self.byte(0), None | Some(b',' | b')' | b']' | b'}'))
            || element == Element::Key && self.is_at_colon()
    }

    /// The unparsed text of an element. `None` if a bracket or quote in it is never closed.
    fn raw_element(&mut self, element: Element) -> Option<&'a str> {
        let start = self.at;
        let mut open = 0_usize;
        while open > 0 || !self.is_at_end_of(element) {
            match self.byte(0)? {
                b'"' | b'\'' if element == Element::RawField => {
                    self.quoted()?;
                    continue;
                }
                b'"' => {
                    unescape(self.quoted()?)?;
                    continue;
                }
                b'(' | b'[' | b'{' => open += 1,
                b')' | b']' | b'}' => open -= 1,
                _ => {}
            }
            self.at += 1;
        }
        Some(&self.text[start..self.at])
    }

    /// Reads a string or character literal, and returns the text between its quotes.
    fn quoted(&mut self) -> Option<&'a str> {
        let quote = self.byte(0)?;
        let mut end = 1;
        while self.byte(end)? != quote {
            end += if self.byte(end)? == b'\\' { 2 } else { 1 };
        }
        let inside = &self.text[self.at + 1..self.at + end];
        self.at += end + 1;
        Some(inside)
    }
}

/// Resolves the escapes of a literal, and leaves unknown ones as they are. `None` if a `\u` is malformed.
fn unescape(literal: &str) -> Option<String> {
    let mut text = String::with_capacity(literal.len());
    let mut rest = literal.chars();
    while let Some(next) = rest.next() {
        if next != '\\' {
            text.push(next);
            continue;
        }
        match rest.next()? {
            'n' => text.push('\n'),
            'r' => text.push('\r'),
            't' => text.push('\t'),
            '0' => text.push('\0'),
            'u' => {
                let (digits, after) = rest.as_str().strip_prefix('{')?.split_once('}')?;
                text.push(char::from_u32(u32::from_str_radix(digits, 16).ok()?)?);
                rest = after.chars();
            }
            same @ ('\\' | '"' | '\'') => text.push(same),
            other => text.extend(['\\', other]),
        }
    }
    Some(text)
}

fn scalar(word: &str) -> Datum {
    let digits = word.strip_prefix('-').unwrap_or(word);
    // `007` and `+7` would parse, but they are more likely names than numbers.
    let is_plain = word == "0" || digits.starts_with(|first| matches!(first, '1'..='9'));
    match word {
        "true" => Datum::Bool(true),
        "false" => Datum::Bool(false),
        "None" => Datum::None,
        _ => word.parse().ok().filter(|_| is_plain).map_or_else(|| word.to_owned().into(), Datum::Int),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::rng::Rng;
    use std::collections::BTreeMap;

    #[derive(Debug)]
    struct Server {
        name: String,
        sign: char,
        peers: BTreeMap<u8, (String, u8)>,
    }

    fn random_char(rng: &mut Rng) -> char {
        let chars: Vec<char> = "{}[](),: \"'\\.aué\n\u{1}".chars().collect();
        chars[rng.below(chars.len() as u32) as usize]
    }

    fn random_text(rng: &mut Rng) -> String {
        (0..rng.below(8)).map(|_| random_char(rng)).collect()
    }

    #[test]
    fn splitting_and_parsing_recover_the_fields_of_derived_output() {
        let rng = &mut Rng::new(1);
        for _ in 0..500 {
            let peers = [(1, (random_text(rng), 2)), (2, (random_text(rng), 3))].into();
            let server = Server { name: random_text(rng), sign: random_char(rng), peers };
            let text = format!("{server:?}");
            let name = format!("{:?}", server.name);
            let sign = format!("{:?}", server.sign);
            let peers = format!("{:?}", server.peers);
            let texts = vec![("name", &*name), ("sign", &sign), ("peers", &peers)];
            assert_eq!(split_struct(&text), Some(("Server", texts)));
            let record = Datum::record([
                ("tag", "Server".into()),
                ("name", server.name.into()),
                ("sign", server.sign.to_string().into()),
                ("peers", parse(&peers)),
            ]);
            assert_eq!(parse(&text), record);
        }
    }

    #[test]
    fn malformed_text_causes_no_panic_and_fields_stay_verbatim() {
        let rng = &mut Rng::new(2);
        for _ in 0..2_000 {
            let text = format!("A {{ x: {}, y: {} }}", random_text(rng), random_text(rng));
            parse(&text);
            for (name, value) in split_struct(&text).into_iter().flat_map(|(_, fields)| fields) {
                assert!(text.contains(&format!("{name}: {value}")), "{text}");
            }
        }
    }

    #[test]
    fn splitting_and_parsing_tolerate_different_malformed_quotes() {
        let apostrophe = "A { x: it's }";
        assert_eq!(split_struct(apostrophe), None);
        assert_eq!(parse(apostrophe), Datum::record([("tag", "A".into()), ("x", "it's".into())]));
        let bad_escape = r#"A { x: "\u" }"#;
        assert_eq!(split_struct(bad_escape), Some(("A", vec![("x", r#""\u""#)])));
        assert_eq!(parse(bad_escape), bad_escape.into());
    }
}
