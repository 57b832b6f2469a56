//! Splits the text of a stage into words.

use crate::support::spelling::plain;

/// The signs of which a relation consists.
const SIGNS: [char; 4] = ['=', '!', '<', '>'];
/// Opening quotes with their closing ones. A word processor writes the last two pairs.
const QUOTES: [(char, char); 4] = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];

/// A mistake: its offset in the stage, and what is wrong.
pub(super) type Mistake = (usize, String);

#[derive(Clone, Copy, Debug)]
pub(super) struct Word<'a> {
    /// Without its quotes.
    pub(super) text: &'a str,
    pub(super) offset: usize,
    /// A word in quotes is a name, and never a keyword.
    pub(super) is_quoted: bool,
}

impl Word<'_> {
    /// The word as a keyword: in lower case, and empty if it is quoted.
    pub(super) fn keyword(&self) -> String {
        if self.is_quoted { String::new() } else { plain(self.text) }
    }

    pub(super) fn mistake<T>(&self, problem: impl Into<String>) -> Result<T, Mistake> {
        Err((self.offset, problem.into()))
    }
}

pub(super) fn split(text: &str) -> Result<Vec<Word<'_>>, Mistake> {
    let mut words = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let offset = text.len() - rest.len();
        let quote = QUOTES.iter().find(|(opening, _)| *opening == first);
        let (word, after) = if let Some((_, closing)) = quote {
            let inside = rest[first.len_utf8()..].split_once(*closing);
            inside.ok_or_else(|| (offset, format!("this quote lacks its closing {closing}")))?
        } else {
            let ends = |sign: char| sign.is_whitespace() || SIGNS.contains(&sign) != SIGNS.contains(&first);
            rest.split_at(rest.find(ends).unwrap_or(rest.len()))
        };
        words.push(Word { text: word, offset, is_quoted: quote.is_some() });
        rest = after.trim_start();
    }
    Ok(words)
}
