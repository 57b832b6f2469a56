//! From the text of a module to its tree.
//!
//! The grammar is SANY's. Where SANY's own test corpus marks its behavior as a defect, the corpus decides.
//!
//! The parser is our own, because `tree-sitter-tlaplus` accepts `a /\ b \/ c`, and differs from SANY on 4 of
//! its 249 test cases.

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

/// The maximum number of modules in a specification, and of extra modules in one file.
pub(crate) const MAX_MODULES: usize = 256;

/// The modules of a file whose lines end in `\n`.
///
/// Text before the first header and after a module's last line is a comment. So is a further module that does
/// not parse.
///
/// # Errors
/// The first syntax error of the first module.
pub fn parse(text: &str, file: u32) -> Fallible<Parsed> {
    let (first, further) = parse_each(text, file)?;
    Ok(join(first, further.filter_map(|(_, parsed)| parsed.ok())))
}

/// The first module, and then each further one with the name in its header.
pub(crate) fn parse_each(
    text: &str,
    file: u32,
) -> Fallible<(Parsed, impl Iterator<Item = (Name, Fallible<Parsed>)>)> {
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
    Ok((first, further.take(MAX_MODULES)))
}

/// Appends further modules of a file to its first.
pub(crate) fn join(mut first: Parsed, further: impl Iterator<Item = Parsed>) -> Parsed {
    for parsed in further {
        first.modules.extend(parsed.modules);
        first.words.extend(parsed.words);
        first.identifiers.extend(parsed.identifiers);
        first.needs.extend(parsed.needs);
        first.labels.extend(parsed.labels);
    }
    for words in [&mut first.words, &mut first.identifiers] {
        *words = distinct(words.iter().map(String::as_str));
    }
    first
}

/// The distinct words, in order of first appearance.
pub(crate) fn distinct<'a>(words: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut seen = FxHashSet::default();
    words.filter(|word| seen.insert(*word)).map(str::to_owned).collect()
}
