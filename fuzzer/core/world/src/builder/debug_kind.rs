//! The kind of another crate's message or timer, taken from its `Debug` text. The variants may be private.

use std::fmt::{self, Debug, Write};

/// A kind's name comes early, and formatting a whole payload would be slow.
const PIECES_MAX: u32 = 48;

/// The position of the first of `names` that the value prints, or the number of names. For
/// [`names!`](crate::names!).
pub fn debug_kind(value: &dyn Debug, names: &[&str]) -> u8 {
    let mut search = Search { names, found: None, pieces: 0 };
    if !names.is_empty() {
        // The search ends the formatting with an error.
        let _ = write!(search, "{value:?}");
    }
    search.found.unwrap_or(names.len()) as u8
}

struct Search<'a> {
    names: &'a [&'a str],
    found: Option<usize>,
    pieces: u32,
}

impl Write for Search<'_> {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        let mut words = piece.as_bytes().split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_');
        let position = |word| self.names.iter().position(|name| name.as_bytes() == word);
        self.found = self.found.or_else(|| words.find_map(position));
        self.pieces += 1;
        if self.found.is_some() || self.pieces >= PIECES_MAX { Err(fmt::Error) } else { Ok(()) }
    }
}
