//! Operators with their precedence, lists of `/\` and `\/`, names and literals.

use super::lexer::radix;
use super::operators::{Fix, NEGATION, Operator};
use super::parser::{Parser, unquote};
use super::token::Tok;
use super::tree::{Expr, Kind, Name, Segment};
use crate::error::{ErrorKind, Fallible};

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Fallible<Expr> {
        self.operand(None)
    }

    /// The longest expression that is the right operand of `left`.
    fn operand(&mut self, left: Option<&Operator>) -> Fallible<Expr> {
        self.nested(|p| {
            let start = p.span();
            let mut expr = p.prefixed(left)?;
            loop {
                let kind = match p.peek() {
                    Tok::Square | Tok::Dot => {
                        p.deepen()?;
                        Kind::Index(Box::new([expr, p.key()?]))
                    }
                    Tok::Operator(right) if right.fix != Fix::Prefix && p.binds(left, right)? => {
                        p.deepen()?;
                        p.applied(expr, right)?
                    }
                    _ => return Ok(expr),
                };
                expr = p.finish(start, kind);
            }
        })
    }

    /// Whether the operand between the two belongs to `right`.
    fn binds(&self, left: Option<&Operator>, right: &Operator) -> Fallible<bool> {
        match left {
            Some(left) if left.low > right.high || (left == right && left.fix == Fix::Left) => Ok(false),
            Some(left) if left.high >= right.low => {
                let left = if left.name == "-." { "-" } else { left.name };
                let right = right.name;
                Err(self.error(format!(
                    "the precedence of `{right}` conflicts with that of `{left}`; add parentheses"
                )))
            }
            _ => Ok(true),
        }
    }

    /// Reads `operator`, and its further operands.
    fn applied(&mut self, first: Expr, operator: &Operator) -> Fallible<Kind> {
        let name = self.take();
        let mut arguments = vec![first];
        if operator.fix != Fix::Postfix {
            arguments.push(self.operand(Some(operator))?);
        }
        let chain = match operator.name {
            r"/\" => Kind::And,
            r"\/" => Kind::Or,
            r"\X" => Kind::Product,
            r"\cdot" => Kind::Compose,
            _ => return Ok(Kind::Apply(vec![Segment { name, arguments }])),
        };
        while self.eat_operator(operator.name) {
            arguments.push(self.operand(Some(operator))?);
        }
        Ok(chain(arguments))
    }

    /// An expression without an infix or postfix operator at its top.
    fn prefixed(&mut self, left: Option<&Operator>) -> Fallible<Expr> {
        let start = self.span();
        // If `a +` ends a line and `b == ...` starts the next, the error belongs at `b`.
        if !matches!(self.ahead(1), Tok::Operator(_)) && self.defines(self.at) {
            return Err(self.expected("an expression"));
        }
        let kind = match self.peek() {
            Tok::Operator(operator) if operator.is_bullet() => self.junction(operator)?,
            Tok::Operator(operator) if operator.name == "-" && !self.has_two_arguments() => {
                // SANY refuses `a * -b`. Its meaning is plain, unlike that of `a \div -b * c`.
                let high =
                    left.filter(|left| left.low > NEGATION.high).map_or(NEGATION.high, |left| left.high);
                self.prefix(&Operator { high, ..NEGATION })?
            }
            Tok::Operator(operator) if operator.fix == Fix::Prefix && *operator != NEGATION => {
                self.prefix(operator)?
            }
            Tok::Operator(_) if matches!(self.ahead(1), Tok::Paren | Tok::Bang) => self.path(false)?,
            Tok::Step if self.at_step_name() => self.path(false)?,
            Tok::Name => {
                let path = self.path(false)?;
                if self.peek() == Tok::Label {
                    return self.labeled(&path, left);
                }
                path
            }
            Tok::Number => self.number(),
            Tok::Dot if self.ahead(1) == Tok::Number => self.number(),
            Tok::String => Kind::String(unquote(&self.take().text)),
            Tok::Paren | Tok::Brace | Tok::Square | Tok::Angle => return self.bracketed(),
            _ => self.keyword_expression()?,
        };
        Ok(self.finish(start, kind))
    }

    fn prefix(&mut self, operator: &Operator) -> Fallible<Kind> {
        let name = Name { text: operator.name.to_owned(), span: self.take().span };
        Ok(Kind::Apply(vec![Segment { name, arguments: vec![self.operand(Some(operator))?] }]))
    }

    /// Tells `-(a, b)` from `-(a)`.
    fn has_two_arguments(&self) -> bool {
        self.ahead(1) == Tok::Paren && self.has_own(self.at + 1, Tok::Comma)
    }

    /// Whether the bracket at `opener` holds a `wanted` comma or colon that is no part of a quantifier or a
    /// `LET`.
    pub(super) fn has_own(&self, opener: usize, wanted: Tok) -> bool {
        let mut open = 0_u32;
        self.inside(opener).any(|index| {
            let kind = self.token(index).kind;
            match kind {
                _ if self.token(index - 1).kind == Tok::Bang => {}
                Tok::Forall | Tok::Exists | Tok::Hiding | Tok::Choose | Tok::Lambda | Tok::Let => open += 1,
                Tok::Colon | Tok::In if open > 0 => open -= 1,
                _ => return open == 0 && kind == wanted,
            }
            false
        })
    }

    fn junction(&mut self, bullet: &'static Operator) -> Fallible<Kind> {
        let column = self.token(self.at).column;
        let outer = std::mem::replace(&mut self.fence, column);
        let mut items = Vec::new();
        while self.token(self.at).kind == Tok::Operator(bullet) && self.token(self.at).column == column {
            self.at += 1;
            items.push(self.expression()?);
        }
        self.fence = outer;
        Ok(if bullet.name == r"/\" { Kind::And(items) } else { Kind::Or(items) })
    }

    /// Reads from the `::` after `label`.
    fn labeled(&mut self, label: &Kind, left: Option<&Operator>) -> Fallible<Expr> {
        fn single(kind: &Kind) -> Option<&[Expr]> {
            match kind {
                Kind::Apply(path) if path.len() == 1 => Some(&path[0].arguments),
                _ => None,
            }
        }
        let is_name = |expr: &Expr| single(&expr.kind).is_some_and(<[Expr]>::is_empty);
        if !single(label).is_some_and(|parameters| parameters.iter().all(is_name)) {
            return Err(self.error("`::` must follow a label, such as `name` or `name(x, y)`"));
        }
        let span = self.take().span;
        let expr = self.operand(left)?;
        if let Kind::Apply(path) = label {
            self.labels.push(Name { text: path[0].name.text.clone(), span: expr.span });
        }
        match (left, self.operator()) {
            (Some(left), Some(right)) if right.fix != Fix::Prefix && !(left == right && left.is_bullet()) => {
                let message = format!(
                    "this label hides whether `{}` or `{}` comes first; add parentheses",
                    left.name, right.name
                );
                Err(ErrorKind::Syntax.at(span, message))
            }
            _ => Ok(expr),
        }
    }

    fn number(&mut self) -> Kind {
        let text = self.text();
        self.eat(Tok::Number);
        if self.peek() == Tok::Dot && self.ahead(1) == Tok::Number {
            self.at += 2;
            return Kind::Unsupported("a decimal number");
        }
        let value = match text.strip_prefix('\\').and_then(|rest| radix(rest.as_bytes()[0])) {
            Some(radix) => i64::from_str_radix(&text[2..], radix),
            None => text.parse(),
        };
        value.map_or(Kind::Unsupported("a number this large"), Kind::Number)
    }

    /// `I(a)!F(b)`. In the `subscript` of `WF_`, the last parentheses hold the action and are not read.
    pub(super) fn path(&mut self, subscript: bool) -> Fallible<Kind> {
        let mut segments = Vec::new();
        let mut positional = false;
        loop {
            match self.peek() {
                Tok::Colon | Tok::Number if self.text().bytes().all(|byte| byte != b'\\') => {
                    segments.push(Segment { name: self.take(), arguments: Vec::new() });
                }
                kind if matches!(kind, Tok::Angle | Tok::AngleEnd | Tok::Number)
                    || (kind == Tok::Name && !segments.is_empty() && self.text() == "@") =>
                {
                    positional = true;
                    self.at += 1;
                }
                Tok::Paren => {
                    positional = true;
                    self.arguments()?;
                }
                Tok::Name | Tok::Operator(_) | Tok::Step
                    if segments.is_empty() || self.peek() != Tok::Step =>
                {
                    let name = self.take();
                    let continues = |end| matches!(self.kind(end), Tok::Paren | Tok::Bang);
                    let applied = self.peek() == Tok::Paren
                        && (!subscript || self.after(self.at).is_some_and(continues));
                    segments.push(Segment {
                        name,
                        arguments: if applied { self.arguments()? } else { Vec::new() },
                    });
                }
                _ => return Err(self.expected("a name")),
            }
            if !self.eat(Tok::Bang) {
                let by_position = Kind::Unsupported("a subexpression that is selected by its position");
                return Ok(if positional { by_position } else { Kind::Apply(segments) });
            }
        }
    }

    fn arguments(&mut self) -> Fallible<Vec<Expr>> {
        self.at += 1;
        let arguments = self.list(Self::argument)?;
        self.expect(Tok::ParenEnd, "`,` or `)`")?;
        Ok(arguments)
    }

    /// An expression, an operator's symbol or a `LAMBDA`.
    pub(super) fn argument(&mut self) -> Fallible<Expr> {
        let start = self.span();
        if self.eat(Tok::Lambda) {
            let names = self.list(Self::name)?;
            self.expect(Tok::Colon, "`,` or `:`")?;
            let body = self.nested(Self::expression)?;
            return Ok(self.finish(start, Kind::Lambda(names, Box::new(body))));
        }
        let alone = self.operator().is_some_and(|operator| {
            if operator.fix == Fix::Prefix || operator.is_bullet() || operator.name == "-" {
                !self.starts_expression(self.at + 1)
            } else {
                !matches!(self.ahead(1), Tok::Paren | Tok::Bang)
            }
        });
        if alone {
            let name = self.take();
            return Ok(self.finish(start, Kind::Apply(vec![Segment { name, arguments: Vec::new() }])));
        }
        self.expression()
    }

    /// Whether an expression other than the name of a step may start at `index`.
    pub(super) fn starts_expression(&self, index: usize) -> bool {
        let kind = self.kind(index);
        (matches!(kind, Tok::Name | Tok::Operator(_)) && !self.defines(index))
            || matches!(kind, Tok::Number | Tok::String | Tok::Dot | Tok::Fair)
            || matches!(kind, Tok::Paren | Tok::Brace | Tok::Square | Tok::Angle)
            || matches!(
                kind,
                Tok::If | Tok::Case | Tok::Let | Tok::Choose | Tok::Forall | Tok::Exists | Tok::Hiding
            )
    }

    /// `.name` or `[a, b]`, as the key that it stands for.
    pub(super) fn key(&mut self) -> Fallible<Expr> {
        if self.eat(Tok::Dot) {
            let Name { text, span } = self.word("the name of a field")?;
            return Ok(Expr { kind: Kind::String(text), span });
        }
        self.expect(Tok::Square, "`[` or `.`")?;
        let start = self.span();
        let mut keys = self.list(Self::expression)?;
        let key = if keys.len() == 1 { keys.remove(0) } else { self.finish(start, Kind::Tuple(keys)) };
        self.expect(Tok::SquareEnd, "`,` or `]`")?;
        Ok(key)
    }
}
