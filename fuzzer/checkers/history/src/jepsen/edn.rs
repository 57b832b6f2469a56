//! Parses EDN and the other forms that Clojure prints: `#object[…]`, `#error {…}`, `#"regex"`, `#'var`,
//! `##Inf`, `#<…>`.
//!
//! Much of that is not EDN, and Jepsen puts it into errors and nemesis events. So forms are only matched by
//! their brackets, and become values only in the fields that matter.

use super::event::Event;
use super::{Collections, Problem, offset};
use crate::Value;

/// Values are nested at most this deep.
const DEPTH_MAX: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Token {
    /// An opening bracket, with its closing one.
    Open(u8),
    Close(u8),
    /// A string or a regular expression.
    Quoted,
    /// A number, symbol, keyword or character.
    Atom,
    /// Belongs to the next form.
    Tag,
    /// `#_` or `^`: the next form does not count.
    Discard,
}

/// Skips white space, commas and comments.
pub(super) fn blank(mut rest: &str) -> &str {
    loop {
        rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == ',');
        if !rest.starts_with(';') {
            return rest;
        }
        rest = &rest[rest.find('\n').unwrap_or(rest.len())..];
    }
}

/// The length of the atom at the start of `bytes`.
fn atom(bytes: &[u8]) -> usize {
    let ends =
        |byte: &u8| matches!(byte, 0..=b' ' | b',' | b';' | b'"' | b'(' | b')' | b'[' | b']' | b'{' | b'}');
    bytes.iter().position(ends).unwrap_or(bytes.len())
}

/// The next token and its text; moves `rest` past it.
fn token<'a>(rest: &mut &'a str) -> Result<(Token, &'a str), Problem<'a>> {
    let start = blank(rest);
    let bytes = start.as_bytes();
    let unclosed = |what: &str| Problem { at: start, text: format!("this {what} is never closed") };
    let (token, length) = match bytes {
        [] | [0..=b' ', ..] => return Err(Problem::expected("a value", start)),
        [b'(', ..] => (Token::Open(b')'), 1),
        [b'[', ..] => (Token::Open(b']'), 1),
        [b'{', ..] => (Token::Open(b'}'), 1),
        [b'#', b'{', ..] => (Token::Open(b'}'), 2),
        [close @ (b')' | b']' | b'}'), ..] => (Token::Close(*close), 1),
        [b'"', ..] => (Token::Quoted, quoted(bytes, 1).ok_or_else(|| unclosed("string"))?),
        [b'#', b'"', ..] => (Token::Quoted, quoted(bytes, 2).ok_or_else(|| unclosed("string"))?),
        [b'#', b'<', ..] => (Token::Atom, unreadable(bytes).ok_or_else(|| unclosed("`#<`"))?),
        [b'#', b'_', ..] => (Token::Discard, 2),
        [b'^', ..] => (Token::Discard, 1),
        [b'#', b':' | b'=' | b'a'..=b'z' | b'A'..=b'Z', ..] => (Token::Tag, atom(bytes)),
        [b'\\', _, tail @ ..] => (Token::Atom, 2 + atom(tail)),
        _ => (Token::Atom, atom(bytes)),
    };
    let text;
    (text, *rest) = start.split_at(length);
    Ok((token, text))
}

/// The length of a string whose content starts at `at`.
fn quoted(bytes: &[u8], mut at: usize) -> Option<usize> {
    loop {
        match bytes.get(at)? {
            b'"' => return Some(at + 1),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}

/// The length of `#<Socket Socket[addr=n1]>`, as Clojure printed objects before 1.7.
fn unreadable(bytes: &[u8]) -> Option<usize> {
    let mut depth = 0;
    for at in 1..bytes.len() {
        match (bytes[at - 1], bytes[at]) {
            (_, b'<') => depth += 1,
            (b'-' | b'=', b'>') => {}
            (_, b'>') if depth == 1 => return Some(at + 1),
            (_, b'>') => depth -= 1,
            _ => {}
        }
    }
    None
}

/// The next form's text; moves `rest` past it. Any depth is fine.
pub(super) fn form<'a>(rest: &mut &'a str) -> Result<&'a str, Problem<'a>> {
    let start = blank(rest);
    let mut open: Vec<(u8, &str)> = Vec::new();
    let mut wanted = 1;
    while wanted > 0 {
        let (token, text) = match (token(rest), open.last()) {
            (Err(problem), Some((_, at))) if problem.at.is_empty() => {
                return Err(Problem {
                    at,
                    text: "this bracket is never closed; is the file cut off?".to_owned(),
                });
            }
            (next, _) => next?,
        };
        match token {
            Token::Open(close) => open.push((close, text)),
            Token::Close(close) => match open.pop() {
                Some((expected, _)) if expected == close => {}
                Some((expected, _)) => {
                    return Err(Problem::expected(&format!("`{}`", char::from(expected)), text));
                }
                None => return Err(Problem::expected("a value", text)),
            },
            Token::Discard if open.is_empty() => wanted += 1,
            Token::Quoted | Token::Atom | Token::Tag | Token::Discard => {}
        }
        wanted -= usize::from(open.is_empty() && !matches!(token, Token::Tag | Token::Discard));
    }
    Ok(&start[..offset(start, rest)])
}

/// The text after the next form.
pub(super) fn skip(mut rest: &str) -> Result<&str, Problem<'_>> {
    form(&mut rest).map(|_| rest)
}

/// The map of a record such as `#jepsen.history.Op{:index 0 …}`, and the text after it.
pub(super) fn untagged(text: &str) -> Option<&str> {
    let tag = text.strip_prefix('#').filter(|tag| tag.starts_with(|c: char| c.is_ascii_alphabetic()))?;
    let map = tag[atom(tag.as_bytes())..].trim_start_matches(' ');
    blank(map.strip_prefix('{')?).starts_with(':').then_some(map)
}

/// Reads the event at the start of `rest`, and moves past it.
pub(super) fn event<'a>(rest: &mut &'a str) -> Result<Event<'a>, Problem<'a>> {
    let start = *rest;
    let mut event = Event::new(start);
    let map = untagged(start).unwrap_or(start);
    *rest =
        map.strip_prefix('{').ok_or_else(|| Problem::expected("an event such as `{:type :ok, …}`", start))?;
    loop {
        *rest = blank(rest);
        if let Some(after) = rest.strip_prefix('}') {
            *rest = after;
            return Ok(event);
        } else if rest.starts_with("#_") {
            *rest = skip(&rest[2..])?;
        } else if rest.is_empty() {
            return Err(Problem {
                at: start,
                text: "this event is never closed; is the file cut off?".to_owned(),
            });
        } else if rest.starts_with(['{', '[', '(']) {
            return Err(Problem::expected("a keyword or `}`", rest));
        } else {
            let name = form(rest)?;
            let value = form(rest)?;
            // Only a keyword names a field; `{"type" 1}` keeps its quotes.
            event.set(name.strip_prefix(':').unwrap_or(name), value)?;
        }
    }
}

/// Converts one form to a value. A keyword becomes its name, as in JSON. Forms that [`Value`] cannot
/// represent become canonical strings: fractions, tagged values, and maps and sets unless `collections` asks
/// for lists.
pub(super) fn value(text: &str, collections: Collections) -> Result<Value, Problem<'_>> {
    let mut rest = text;
    let value = next_value(&mut rest, 0, collections)?.ok_or_else(|| Problem::expected("a value", text))?;
    if blank(rest).is_empty() { Ok(value) } else { Err(Problem::expected("one value", text)) }
}

/// Parses the next value. Returns `None` at a closing bracket.
fn next_value<'a>(
    rest: &mut &'a str,
    depth: usize,
    collections: Collections,
) -> Result<Option<Value>, Problem<'a>> {
    let (mut kind, mut text) = token(rest)?;
    while kind == Token::Discard {
        form(rest)?;
        (kind, text) = token(rest)?;
    }
    if depth > DEPTH_MAX {
        return Err(Problem { at: text, text: format!("this value is nested more than {DEPTH_MAX} deep") });
    }
    Ok(Some(match kind {
        Token::Close(_) | Token::Discard => return Ok(None),
        Token::Open(_) => {
            let values = std::iter::from_fn(|| next_value(rest, depth + 1, collections).transpose());
            collection(text, values.collect::<Result<_, _>>()?, collections)
        }
        Token::Tag => {
            let value = next_value(rest, depth + 1, collections)?
                .ok_or_else(|| Problem::expected("a value after the tag", text))?;
            Value::Text(format!("{text} {}", spelled(&value)))
        }
        Token::Quoted if text.starts_with('"') => Value::Text(unescaped(text)?),
        Token::Quoted | Token::Atom => match text {
            "nil" => Value::Nil,
            "true" | "false" => Value::Bool(text == "true"),
            _ => match text.strip_suffix('N').unwrap_or(text).parse() {
                Ok(number) => Value::Integer(number),
                Err(_) => text.strip_prefix(':').unwrap_or(text).into(),
            },
        },
    }))
}

fn collection(open: &str, mut values: Vec<Value>, collections: Collections) -> Value {
    let size = match open {
        "{" => 2,
        "#{" => 1,
        _ => return Value::List(values),
    };
    if collections == Collections::Lists {
        if size == 2 {
            values = values.chunks(size).map(|pair| Value::List(pair.to_vec())).collect();
        }
        // Equal maps and sets must be equal values, in whichever order they were printed.
        values.sort_unstable();
        return Value::List(values);
    }
    let entry = |entry: &[Value]| entry.iter().map(spelled).collect::<Vec<_>>().join(" ");
    let mut entries: Vec<String> = values.chunks(size).map(entry).collect();
    entries.sort_unstable();
    Value::Text(format!("{open}{}}}", entries.join(", ")))
}

/// A value inside a map, a set or a tag. Nothing is escaped, so that nesting does not multiply the length.
fn spelled(value: &Value) -> String {
    match value {
        Value::Text(text) => format!("'{text}'"),
        Value::List(values) => format!("[{}]", values.iter().map(spelled).collect::<Vec<_>>().join(" ")),
        other => other.to_string(),
    }
}

/// The content of a string. EDN's escapes are JSON's, but a string may hold control characters as they are.
fn unescaped(text: &str) -> Result<String, Problem<'_>> {
    if !text.contains('\\') {
        return Ok(text[1..text.len() - 1].to_owned());
    }
    let mut json = String::with_capacity(text.len());
    for c in text.chars() {
        if c < ' ' { json.extend(["\\u", &format!("{:04x}", u32::from(c))]) } else { json.push(c) }
    }
    serde_json::from_str(&json).map_err(|_| Problem::expected("a string with valid escapes", text))
}
