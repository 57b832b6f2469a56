//! From text to tokens. The longest token wins, as in SANY.

use super::operators::OPERATORS;
use super::token::{Flaw, MARKS, Tok, Token, keyword};
use std::sync::LazyLock;

/// The maximum length of a word, because error messages quote names in full.
pub(super) const MAX_WORD: usize = 200;

/// Every spelling of a mark or an operator, by first byte, the longest first.
static SYMBOLS: LazyLock<Vec<Vec<(&str, Tok)>>> = LazyLock::new(|| {
    let operators =
        OPERATORS.iter().flat_map(|op| [op.name, op.synonyms].map(|text| (Tok::Operator(op), text)));
    let mut table = vec![Vec::new(); 256];
    for (kind, spellings) in MARKS.iter().copied().chain(operators) {
        for spelling in spellings.split_whitespace() {
            let row: &mut Vec<(&str, _)> = &mut table[usize::from(spelling.as_bytes()[0])];
            let at = row.partition_point(|(known, _)| known.len() >= spelling.len());
            row.insert(at, (spelling, kind));
        }
    }
    table
});

/// Where the next `---- MODULE` starts.
pub(super) fn find_header(text: &str, mut from: usize) -> Option<usize> {
    loop {
        from += text[from..].find("----")?;
        match dashes(&text.as_bytes()[from..]) {
            (Tok::Header, _) => return Some(from),
            (_, length) => from += length,
        }
    }
}

/// The tokens from `start` to the last line of the module that starts there, or else to the end of the text.
/// The last one is [`Tok::End`] or [`Tok::Bad`].
pub(super) fn tokens(text: &str, start: usize) -> Vec<Token> {
    let mut tokens: Vec<Token> = Vec::new();
    let mut open = Vec::new();
    // Only columns within one module are compared, so the text before its header need not count.
    let mut at = start;
    let mut counted = start;
    let mut column = 0;
    let mut modules = 0_u32;
    let mut ended = false;
    loop {
        let (kind, length) = if ended { (Tok::End, 0) } else { skip_blanks(text, &mut at) };
        column = advance(column, &text[counted..at]);
        counted = at;
        // In `Op!<<` and `Op!>>` the brackets select an operand.
        let selects = tokens.last().is_some_and(|last| last.kind == Tok::Bang);
        match kind {
            Tok::Angle | Tok::AngleEnd if selects => {}
            Tok::Paren | Tok::Square | Tok::Brace | Tok::Angle => open.push(tokens.len()),
            Tok::ParenEnd
            | Tok::SquareEnd
            | Tok::SquareSub
            | Tok::BraceEnd
            | Tok::AngleEnd
            | Tok::AngleSub => {
                if let Some(opener) = open.pop() {
                    tokens[opener].closer = Some(tokens.len() as u32);
                }
            }
            Tok::Header => modules += 1,
            Tok::Footer => {
                ended = modules == 1;
                modules = modules.saturating_sub(1);
            }
            _ => {}
        }
        tokens.push(Token {
            kind,
            start: at as u32,
            end: (at + length) as u32,
            column: column + 1,
            closer: None,
        });
        if matches!(kind, Tok::End | Tok::Bad(_)) {
            return tokens;
        }
        at += length;
    }
}

/// The width of the line so far, after `text` is added to it.
fn advance(mut width: u32, text: &str) -> u32 {
    for character in text.chars() {
        width = match character {
            '\n' => 0,
            '\t' => width + 8 - width % 8,
            _ => width + character.len_utf16() as u32,
        };
    }
    width
}

/// Moves `at` past white space and comments, and returns the token there with its length.
fn skip_blanks(text: &str, at: &mut usize) -> (Tok, usize) {
    loop {
        let rest = &text.as_bytes()[*at..];
        *at += match rest {
            [] => return (Tok::End, 0),
            [b' ' | b'\t' | b'\n' | b'\r', ..] => 1,
            [b'\\', b'*', ..] => run(rest, |byte| byte != b'\n'),
            [b'(', b'*', ..] => match comment(rest) {
                Some(length) => length,
                None => return (Tok::Bad(Flaw::OpenComment), 2),
            },
            [b'"', ..] => return string(rest),
            _ => return token(&text[*at..]),
        };
    }
}

fn run(bytes: &[u8], wanted: impl Fn(u8) -> bool) -> usize {
    bytes.iter().position(|&byte| !wanted(byte)).unwrap_or(bytes.len())
}

fn in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

fn comment(bytes: &[u8]) -> Option<usize> {
    let mut at = 2;
    let mut depth = 1_u32;
    while depth > 0 {
        (at, depth) = match bytes[at..] {
            [] => return None,
            [b'(', b'*', ..] => (at + 2, depth + 1),
            [b'*', b')', ..] => (at + 2, depth - 1),
            _ => (at + 1, depth),
        };
    }
    Some(at)
}

fn string(bytes: &[u8]) -> (Tok, usize) {
    let mut at = 1;
    loop {
        at += match bytes[at..] {
            [b'"', ..] => return (Tok::String, at + 1),
            [] | [b'\n' | b'\r', ..] => return (Tok::Bad(Flaw::OpenString), at),
            [b'\\', b'\\' | b'"', ..] => 2,
            _ => 1,
        };
    }
}

fn token(text: &str) -> (Tok, usize) {
    let bytes = text.as_bytes();
    let special = match bytes {
        [b'-', b'-', b'-', b'-', ..] => Some(dashes(bytes)),
        [b'=', b'=', b'=', b'=', ..] => Some((Tok::Footer, run(bytes, |byte| byte == b'='))),
        [b'W' | b'S', b'F', b'_', ..] => Some((Tok::Fair, 3)),
        // `M!!!(a, b)` applies the `!!` of `M`.
        [b'!', b'!', b'!', ..] => Some((Tok::Bang, 1)),
        [b'\\', base, digits @ ..] => radix(*base)
            .map(|radix| run(digits, |byte| char::from(byte).is_digit(radix)))
            .and_then(|length| (length > 0).then_some((Tok::Number, 2 + length))),
        [b'<', ..] => step(bytes).map(|length| (Tok::Step, length)),
        [first, ..] if in_word(*first) => Some(word(&text[..run(bytes, in_word)])),
        _ => None,
    };
    special
        .or_else(|| symbol(text))
        .unwrap_or_else(|| (Tok::Bad(Flaw::Character), text.chars().next().map_or(0, char::len_utf8)))
}

/// The base that the letter after a backslash stands for.
pub(super) fn radix(letter: u8) -> Option<u32> {
    match letter {
        b'b' | b'B' => Some(2),
        b'o' | b'O' => Some(8),
        b'h' | b'H' => Some(16),
        _ => None,
    }
}

fn symbol(text: &str) -> Option<(Tok, usize)> {
    let row = &SYMBOLS[usize::from(text.as_bytes()[0])];
    row.iter()
        .find(|(spelling, _)| text.starts_with(spelling))
        .map(|(spelling, kind)| (*kind, spelling.len()))
}

/// The token at the start of a run of letters, digits and `_`.
fn word(word: &str) -> (Tok, usize) {
    if word.len() > MAX_WORD {
        return (Tok::Bad(Flaw::LongWord), word.len());
    }
    if word.bytes().all(|byte| byte.is_ascii_digit()) {
        return (Tok::Number, word.len());
    }
    if !word.bytes().any(|byte| byte.is_ascii_alphabetic()) {
        // `1_000` and `__` are several tokens, but no rule of the grammar has them side by side.
        return (if word == "_" { Tok::Blank } else { Tok::Bad(Flaw::Character) }, word.len());
    }
    match (keyword(word), symbol(word)) {
        (Some(keyword), _) => (keyword, word.len()),
        (_, Some((operator, length))) if length == word.len() => (operator, length),
        _ => (Tok::Name, word.len()),
    }
}

fn dashes(bytes: &[u8]) -> (Tok, usize) {
    let length = run(bytes, |byte| byte == b'-');
    let gap = length + run(&bytes[length..], |byte| byte == b' ');
    if bytes[gap..].starts_with(b"MODULE") { (Tok::Header, gap + 6) } else { (Tok::Rule, length) }
}

/// The length of `<1>`, `<*>`, `<2>a.` and the like.
fn step(bytes: &[u8]) -> Option<usize> {
    let level = match bytes.get(1)? {
        b'+' | b'*' => 1,
        _ => run(&bytes[1..], |byte| byte.is_ascii_digit()),
    };
    if level == 0 || bytes.get(1 + level) != Some(&b'>') {
        return None;
    }
    let mut at = level + 2;
    at += if matches!(bytes.get(at), Some(b'*' | b'-')) { 1 } else { run(&bytes[at..], in_word) };
    Some(at + run(&bytes[at..], |byte| byte == b'.'))
}
