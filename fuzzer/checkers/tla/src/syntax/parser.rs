//! The parser's position, lookahead and errors. The parser never backtracks.

use super::operators::{Fix, Operator};
use super::token::{Flaw, Tok, Token};
use super::tree::{Expr, Kind, Name, Parsed};
use super::{Need, distinct, lexer};
use crate::error::{ErrorKind, Fallible, Problem, Span};
use std::borrow::Cow;

/// How deep expressions, proofs and modules may nest. Each operator of a chain such as `a + b + c` adds a
/// level, except in chains of `/\`, `\/`, `\X` and `\cdot`.
pub const MAX_DEPTH: u32 = 300;

pub(crate) struct Parser<'a> {
    text: &'a str,
    file: u32,
    tokens: Vec<Token>,
    /// The index of the next token.
    pub(super) at: usize,
    /// The column of the innermost `/\` or `\/` list, or 0. An item holds only tokens to the right of it.
    pub(super) fence: u32,
    /// Whether steps such as `<1>2` are names.
    pub(super) in_proof: bool,
    /// The bytes of text whose trees were copied.
    pub(super) copied: u64,
    /// The modules of other files that were named so far.
    pub(super) needs: Vec<Need>,
    /// The labels read so far, each with the span of its expression.
    pub(super) labels: Vec<Name>,
    /// The inner modules that are in scope.
    pub(super) inner: Vec<&'a str>,
    depth: u32,
    /// The depth of the deepest leaf that the innermost call of `nested` has parsed.
    deepest: u32,
}

impl<'a> Parser<'a> {
    /// A parser at the byte `start` of `text`.
    pub(crate) fn new(text: &'a str, file: u32, start: usize) -> Self {
        let tokens = lexer::tokens(text, start);
        Self {
            text,
            file,
            tokens,
            at: 0,
            fence: 0,
            in_proof: false,
            copied: 0,
            needs: Vec::new(),
            labels: Vec::new(),
            inner: Vec::new(),
            depth: 0,
            deepest: 0,
        }
    }

    /// Reads the module.
    pub(super) fn read(&mut self) -> Fallible<Parsed> {
        let modules = vec![self.module()?];
        let words = self.tokens.iter().filter_map(|token| match token.kind {
            Tok::Name => Some(Cow::Borrowed(self.spelling(token))),
            Tok::String => Some(Cow::Owned(unquote(self.spelling(token)))),
            _ => None,
        });
        let words = distinct(words.collect::<Vec<_>>().iter().map(Cow::as_ref));
        let names = self.tokens.iter().filter(|token| token.kind == Tok::Name);
        let identifiers = distinct(names.map(|token| self.spelling(token)));
        let needs = std::mem::take(&mut self.needs);
        Ok(Parsed { modules, words, identifiers, needs, labels: std::mem::take(&mut self.labels) })
    }

    /// The name in the module's header.
    pub(super) fn title(&self) -> Name {
        let token = self.token(1);
        Name { text: self.spelling(token).to_owned(), span: self.span_of(token) }
    }

    /// The byte at which to look for the next module.
    pub(super) fn resume(&self) -> usize {
        let last = self.token(usize::MAX);
        if last.kind == Tok::Bad(Flaw::OpenComment) { self.text.len() } else { last.end as usize }
    }

    pub(super) fn token(&self, index: usize) -> &Token {
        &self.tokens[index.min(self.tokens.len() - 1)]
    }

    fn spelling(&self, token: &Token) -> &'a str {
        match &self.text[token.start as usize..token.end as usize] {
            "ℕ" => "Nat",
            "ℤ" => "Int",
            "ℝ" => "Real",
            text => text,
        }
    }

    fn span_of(&self, token: &Token) -> Span {
        Span { file: self.file, start: token.start, end: token.end }
    }

    /// The token with this index, as the current item of a list sees it.
    pub(super) fn kind(&self, index: usize) -> Tok {
        let token = self.token(index);
        if token.column > self.fence { token.kind } else { Tok::Outdented }
    }

    /// The next token.
    pub(crate) fn peek(&self) -> Tok {
        self.kind(self.at)
    }

    /// The token that is `count` after the next.
    pub(crate) fn ahead(&self, count: usize) -> Tok {
        self.kind(self.at + count)
    }

    /// The text of the next token.
    pub(crate) fn text(&self) -> &'a str {
        self.spelling(self.token(self.at))
    }

    /// The span of the next token.
    pub(crate) fn span(&self) -> Span {
        self.span_of(self.token(self.at))
    }

    /// From `start` to the last token read.
    pub(crate) fn since(&self, start: Span) -> Span {
        start.to(self.span_of(self.token(self.at.saturating_sub(1))))
    }

    pub(super) fn finish(&self, start: Span, kind: Kind) -> Expr {
        Expr { kind, span: self.since(start) }
    }

    /// Reads the next token, whatever it is, as a name.
    pub(crate) fn take(&mut self) -> Name {
        let text = self.operator().map_or(self.text(), |operator| operator.name).to_owned();
        let name = Name { text, span: self.span() };
        self.at += 1;
        name
    }

    pub(crate) fn eat(&mut self, kind: Tok) -> bool {
        let found = self.peek() == kind;
        self.at += usize::from(found);
        found
    }

    pub(crate) fn expect(&mut self, kind: Tok, what: &str) -> Fallible<()> {
        if self.eat(kind) { Ok(()) } else { Err(self.expected(what)) }
    }

    /// The next token, if it is an operator.
    pub(super) fn operator(&self) -> Option<&'static Operator> {
        if let Tok::Operator(operator) = self.peek() { Some(operator) } else { None }
    }

    /// Whether the token with this index is the operator `name`.
    pub(super) fn is(&self, index: usize, name: &str) -> bool {
        matches!(self.kind(index), Tok::Operator(operator) if operator.name == name)
    }

    /// Reads the operator `name`, if it is next.
    pub(crate) fn eat_operator(&mut self, name: &str) -> bool {
        let found = self.is(self.at, name);
        self.at += usize::from(found);
        found
    }

    pub(super) fn name(&mut self) -> Fallible<Name> {
        if self.peek() == Tok::Name && self.text() != "@" {
            Ok(self.take())
        } else {
            Err(self.expected("a name"))
        }
    }

    /// Whether a name or a keyword is next. Fields and modules may have either as their name.
    pub(crate) fn at_word(&self) -> bool {
        match self.peek() {
            Tok::Outdented | Tok::Number | Tok::Blank | Tok::Bad(_) | Tok::End => false,
            _ => self.text().starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_'),
        }
    }

    pub(crate) fn word(&mut self, what: &str) -> Fallible<Name> {
        if self.at_word() { Ok(self.take()) } else { Err(self.expected(what)) }
    }

    /// One or more of `item`, with commas between them.
    pub(crate) fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Fallible<T>) -> Fallible<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.eat(Tok::Comma) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// The index after the token at `index`, and after all that it encloses. None if it is never closed.
    pub(super) fn after(&self, index: usize) -> Option<usize> {
        let token = self.token(index);
        match (token.closer, token.kind) {
            (Some(closer), _) => Some(closer as usize + 1),
            (None, Tok::Paren | Tok::Square | Tok::Brace | Tok::End | Tok::Bad(_)) => None,
            (None, _) => Some(index + 1),
        }
    }

    /// The indices of the tokens directly inside the bracket at `opener`. Of an inner bracket only its opener
    /// counts.
    pub(super) fn inside(&self, opener: usize) -> impl Iterator<Item = usize> {
        let end = self.token(opener).closer.map_or(self.tokens.len(), |closer| closer as usize);
        std::iter::successors(Some(opener + 1), |&index| self.after(index))
            .take_while(move |&index| index < end)
    }

    /// Whether the left side of a definition starts at `index`.
    pub(super) fn defines(&self, index: usize) -> bool {
        let end = match (self.kind(index), self.kind(index + 1)) {
            (Tok::Name, Tok::Paren | Tok::Square) => self.after(index + 1),
            (Tok::Name, Tok::Operator(operator)) if operator.fix == Fix::Postfix => Some(index + 2),
            (Tok::Name, Tok::Operator(operator)) if operator.is_infix() => {
                (self.kind(index + 2) == Tok::Name).then_some(index + 3)
            }
            (Tok::Name, _) => Some(index + 1),
            (Tok::Operator(operator), Tok::Name) if operator.fix == Fix::Prefix => Some(index + 2),
            _ => None,
        };
        end.is_some_and(|end| self.kind(end) == Tok::Defines)
    }

    /// Runs `inner` one level deeper.
    pub(crate) fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Fallible<T>) -> Fallible<T> {
        let outer = std::mem::replace(&mut self.deepest, self.depth);
        self.deepen()?;
        self.depth += 1;
        let result = stacker::maybe_grow(64 << 10, 1 << 20, || inner(self));
        self.depth -= 1;
        self.deepest = self.deepest.max(outer);
        result
    }

    /// Adds a level of depth, because the expression parsed so far becomes an operand.
    pub(super) fn deepen(&mut self) -> Fallible<()> {
        self.deepest += 1;
        if self.deepest > MAX_DEPTH { Err(self.too_deep()) } else { Ok(()) }
    }

    #[cold]
    pub(super) fn too_deep(&self) -> Box<Problem> {
        let message = format!("this is nested more than {MAX_DEPTH} levels deep; split it into definitions");
        ErrorKind::Limit.at(self.span(), message)
    }

    /// An error at the next token.
    #[cold]
    pub(crate) fn error(&self, message: impl Into<String>) -> Box<Problem> {
        ErrorKind::Syntax.at(self.span(), message)
    }

    /// The error that the next token is not `what`.
    #[cold]
    pub(crate) fn expected(&self, what: &str) -> Box<Problem> {
        let token = self.token(self.at);
        let mut text: String = self.text().chars().take(40).collect();
        text = text.replace(char::is_control, "\u{fffd}");
        self.error(match token.kind {
            Tok::Bad(Flaw::OpenComment) => "this comment is never closed by `*)`".to_owned(),
            Tok::Bad(Flaw::OpenString) => "this string is not closed on its line".to_owned(),
            Tok::Bad(Flaw::LongWord) => {
                format!("a name or number may have at most {} characters", lexer::MAX_WORD)
            }
            Tok::Bad(Flaw::Character) => match self.text().chars().next() {
                Some(first) if !first.is_ascii_graphic() => {
                    format!("the character U+{:04X} may stand only in comments and strings", u32::from(first))
                }
                _ => format!("expected {what}, found `{text}`"),
            },
            Tok::End => format!("expected {what}, found the end of the file"),
            Tok::Footer => format!("expected {what}, found the end of the module"),
            _ if token.column <= self.fence => format!(
                "expected {what}, found `{text}`, which ends the item: \
                 it is not to the right of the item's `/\\` or `\\/`"
            ),
            _ if self.defines(self.at) => format!("expected {what}, found the start of a definition"),
            _ => format!("expected {what}, found `{text}`"),
        })
    }
}

/// The value of a string token. An unknown escape stays as it is.
pub(super) fn unquote(token: &str) -> String {
    let mut characters = token[1..token.len() - 1].chars();
    let mut text = String::with_capacity(token.len());
    while let Some(character) = characters.next() {
        let meant = match (character == '\\').then(|| characters.next()).flatten() {
            None => character,
            Some('n') => '\n',
            Some('t') => '\t',
            Some('r') => '\r',
            Some('f') => '\x0c',
            Some(escaped @ ('"' | '\\')) => escaped,
            Some(other) => {
                text.push('\\');
                other
            }
        };
        text.push(meant);
    }
    text
}
