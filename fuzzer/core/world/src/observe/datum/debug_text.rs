//! Reads what `derive(Debug)` prints. A hand-written `Debug` may print anything, so the smallest part that
//! does not parse becomes a string.

use super::{Datum, Name};

/// What is nested deeper becomes a string.
pub(super) const DEPTH_MAX: usize = 64;

pub(super) fn parse(text: &str) -> Datum {
    let mut reader = Reader { text, at: 0, depth: 0 };
    match reader.value() {
        Some(value) if reader.peek().is_none() => value,
        _ => text.to_owned().into(),
    }
}

pub(super) fn is_identifier(word: &str) -> bool {
    word.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && word.chars().all(|c| c.is_alphanumeric() || c == '_')
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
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
            quote @ (b'"' | b'\'') => self.quoted(quote).map(Datum::from),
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
        self.list(close, |reader| reader.element(false).map(|item| items.push(item)))?;
        Some(items)
    }

    /// A set, or a map as the set of its pairs.
    fn set(&mut self) -> Option<Datum> {
        let mut items = Vec::new();
        self.list(b'}', |reader| {
            let key = reader.element(true)?;
            items.push(if reader.eat(b':') {
                Datum::Sequence(vec![key, reader.element(false)?])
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
            if name != ".." {
                reader.eat(b':').then_some(())?;
                let name = if name == "tag" { "tag_".into() } else { name.to_owned().into() };
                fields.push((name, reader.element(false)?));
            }
            Some(())
        })?;
        Some(Datum::Record(fields))
    }

    /// A value inside brackets; if it does not parse, its text up to the next comma outside of brackets.
    fn element(&mut self, is_key: bool) -> Option<Datum> {
        let start = self.at;
        let ends = |reader: &Self| {
            matches!(reader.byte(0), Some(b',' | b')' | b']' | b'}')) || is_key && reader.is_at_colon()
        };
        if let Some(value) = self.value().filter(|_| self.peek().is_some() && ends(self)) {
            return Some(value);
        }
        self.at = start;
        let mut open = 0_usize;
        while open > 0 || !ends(self) {
            match self.byte(0)? {
                b'"' => {
                    self.quoted(b'"')?;
                    continue;
                }
                b'(' | b'[' | b'{' => open += 1,
                b')' | b']' | b'}' => open -= 1,
                _ => {}
            }
            self.at += 1;
        }
        Some(self.text[start..self.at].trim_ascii().to_owned().into())
    }

    /// A string or a character, without its quotes and escapes.
    fn quoted(&mut self, quote: u8) -> Option<String> {
        let mut text = String::new();
        let mut rest = self.text[self.at + 1..].chars();
        loop {
            match rest.next()? {
                '\\' => match rest.next()? {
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
                },
                end if end == char::from(quote) => break,
                other => text.push(other),
            }
        }
        self.at = self.text.len() - rest.as_str().len();
        Some(text)
    }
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
