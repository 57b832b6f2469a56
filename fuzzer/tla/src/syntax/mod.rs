//! From the text of a module to its tree.
//!
//! The grammar is SANY's. Where SANY's own test corpus marks its behavior as a defect, the corpus decides.

mod brackets;
mod expressions;
mod keywords;
mod lexer;
mod operators;
mod parser;
mod proofs;
mod token;
mod tree;
mod units;

pub use parser::MAX_DEPTH;
pub(crate) use parser::Parser;
pub(crate) use token::Tok;
pub use tree::*;

use crate::error::{ErrorKind, Fallible, Span};
use rustc_hash::FxHashSet;

/// One outermost module.
pub(crate) struct Read {
    pub parsed: Parsed,
    pub needs: Vec<Need>,
}

/// A module in `EXTENDS` or `INSTANCE` that is no inner module.
#[derive(Clone)]
pub(crate) struct Need {
    pub module: Name,
    pub extends: bool,
}

/// The modules of a file whose lines end in `\n`.
///
/// Text before the first header and after a module's last line is a comment. So is a further module that does not parse.
///
/// # Errors
/// The first syntax error of the first module.
pub fn parse(text: &str, file: u32) -> Fallible<Parsed> {
    let (first, further) = parse_each(text, file)?;
    Ok(join(first.parsed, further.filter_map(|(_, read)| Some(read.ok()?.parsed))))
}

/// The first module, and then each further one with the name in its header.
pub(crate) fn parse_each(
    text: &str,
    file: u32,
) -> Fallible<(Read, impl Iterator<Item = (Name, Fallible<Read>)>)> {
    let Some(start) = lexer::find_header(text, 0) else {
        let message = "no module starts in this file: expected a line such as `---- MODULE Name ----`";
        return Err(ErrorKind::Syntax.at(Span { file, start: 0, end: 0 }, message));
    };
    let mut parser = Parser::new(text, file, start);
    let first = parser.read()?;
    let further = std::iter::from_fn(move || {
        parser = Parser::new(text, file, lexer::find_header(text, parser.resume())?);
        Some((parser.title(), parser.read()))
    });
    Ok((first, further))
}

/// Appends further modules of a file to its first.
pub(crate) fn join(mut first: Parsed, further: impl Iterator<Item = Parsed>) -> Parsed {
    for parsed in further {
        first.modules.extend(parsed.modules);
        first.words.extend(parsed.words);
    }
    if first.modules.len() > 1 {
        let mut seen = FxHashSet::default();
        first.words.retain(|word| seen.insert(word.clone()));
    }
    first
}
