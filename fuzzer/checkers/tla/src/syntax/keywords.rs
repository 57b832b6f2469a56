//! Expressions that start with a keyword or a quantifier, and the names that they bind.

use super::parser::Parser;
use super::token::Tok;
use super::tree::{Bound, Expr, Kind, Unit};
use crate::error::{ErrorKind, Fallible};

/// The maximum bytes of source whose trees may be copied. Each name in `x, y \in S` gets a copy of `S`, so
/// nesting grows the tree exponentially. Short modules have a lower limit, so that many modules cannot
/// multiply it.
const MAX_COPIED: u64 = 1 << 18;

impl Parser<'_> {
    pub(super) fn keyword_expression(&mut self) -> Fallible<Kind> {
        let read: fn(&mut Self) -> Fallible<Kind> = match self.peek() {
            Tok::If => Self::conditional,
            Tok::Case => Self::case,
            Tok::Let => Self::let_in,
            Tok::Choose => Self::choose,
            Tok::Fair if self.text() == "SF_" => |p| p.fairness().map(Kind::StrongFairness),
            Tok::Fair => |p| p.fairness().map(Kind::WeakFairness),
            Tok::Forall => |p| Ok(Kind::Forall(p.bounds_or_names()?, p.body()?)),
            Tok::Exists => |p| Ok(Kind::Exists(p.bounds_or_names()?, p.body()?)),
            Tok::Hiding => |p| Ok(Kind::TemporalQuantifier(p.list(Self::name)?, p.body()?)),
            Tok::Lambda => return Err(self.error("`LAMBDA` may stand only as the argument of an operator")),
            _ => return Err(self.expected("an expression")),
        };
        self.at += 1;
        read(self)
    }

    /// `: e`.
    pub(super) fn body(&mut self) -> Fallible<Box<Expr>> {
        self.expect(Tok::Colon, "`:`")?;
        self.expression().map(Box::new)
    }

    fn conditional(&mut self) -> Fallible<Kind> {
        let condition = self.expression()?;
        self.expect(Tok::Then, "`THEN`")?;
        let then = self.expression()?;
        self.expect(Tok::Else, "`ELSE`")?;
        Ok(Kind::If(Box::new([condition, then, self.expression()?])))
    }

    fn case(&mut self) -> Fallible<Kind> {
        let mut arms = Vec::new();
        loop {
            let guard = self.expression()?;
            self.expect(Tok::Arrow, "`->`")?;
            arms.push((guard, self.expression()?));
            if self.defines(self.at) || !self.eat_operator("[]") {
                return Ok(Kind::Case(arms, None));
            }
            if self.eat(Tok::Other) {
                self.expect(Tok::Arrow, "`->`")?;
                return Ok(Kind::Case(arms, Some(Box::new(self.expression()?))));
            }
        }
    }

    fn let_in(&mut self) -> Fallible<Kind> {
        let mut units = Vec::new();
        while units.is_empty() || !self.eat(Tok::In) {
            units.push(if self.eat(Tok::Recursive) {
                Unit::Recursive(self.list(Self::declared)?)
            } else {
                self.definition(
                    false,
                    if units.is_empty() { "a definition" } else { "`IN` or a definition" },
                )?
            });
        }
        Ok(Kind::Let(units, Box::new(self.expression()?)))
    }

    fn choose(&mut self) -> Fallible<Kind> {
        let mut bound = self.pattern()?;
        if self.eat_operator(r"\in") {
            bound.set = Some(self.expression()?);
        }
        Ok(Kind::Choose(Box::new(bound), self.body()?))
    }

    fn fairness(&mut self) -> Fallible<Box<[Expr; 2]>> {
        let subscript = self.subscript(true)?;
        self.expect(Tok::Paren, "`(` and an action")?;
        let action = self.expression()?;
        self.expect(Tok::ParenEnd, "`)`")?;
        Ok(Box::new([subscript, action]))
    }

    /// `x` or `<<x, y>>`, as yet without a set.
    pub(super) fn pattern(&mut self) -> Fallible<Bound> {
        if !self.eat(Tok::Angle) {
            return Ok(Bound { names: vec![self.name()?], tuple: false, set: None });
        }
        let names = self.list(Self::name)?;
        self.expect(Tok::AngleEnd, "`,` or `>>`")?;
        Ok(Bound { names, tuple: true, set: None })
    }

    /// The index after the names and commas that start at `index`.
    fn after_names(&self, mut index: usize) -> Option<usize> {
        while self.kind(index) == Tok::Name {
            if self.kind(index + 1) != Tok::Comma {
                return Some(index + 1);
            }
            index += 2;
        }
        None
    }

    /// Whether `x \in` or `<<x, y>> \in` is next, or with `several` also `x, y \in`.
    pub(super) fn at_bound(&self, several: bool) -> bool {
        let end = match self.peek() {
            Tok::Angle => self
                .after_names(self.at + 1)
                .filter(|&end| self.kind(end) == Tok::AngleEnd)
                .map(|end| end + 1),
            Tok::Name if several => self.after_names(self.at),
            Tok::Name => Some(self.at + 1),
            _ => None,
        };
        end.is_some_and(|end| self.is(end, r"\in"))
    }

    /// `x, y \in S, <<a, b>> \in T`, or `x, y`.
    pub(super) fn bounds_or_names(&mut self) -> Fallible<Vec<Bound>> {
        if self.peek() == Tok::Angle || self.at_bound(true) {
            return self.bounds();
        }
        let names = self.list(Self::name)?;
        Ok(names.into_iter().map(|name| Bound { names: vec![name], tuple: false, set: None }).collect())
    }

    /// `x, y \in S, <<a, b>> \in T`.
    pub(super) fn bounds(&mut self) -> Fallible<Vec<Bound>> {
        Ok(self.list(Self::bounds_of_one_set)?.into_iter().flatten().collect())
    }

    fn bounds_of_one_set(&mut self) -> Fallible<Vec<Bound>> {
        let start = self.span();
        let mut bounds = vec![self.pattern()?];
        while !bounds[0].tuple && self.eat(Tok::Comma) {
            bounds.push(Bound { names: vec![self.name()?], tuple: false, set: None });
        }
        if !self.eat_operator(r"\in") {
            return Err(self.expected(r"`\in`"));
        }
        let first = self.span().start;
        let copied = self.copied;
        let set = self.expression()?;
        let size = u64::from(self.since(start).end - first) + self.copied - copied;
        self.copied += size * (bounds.len() as u64 - 1);
        let module_size = self.token(usize::MAX).end - self.token(0).start;
        if self.copied > MAX_COPIED.min(4096 + 4 * u64::from(module_size)) {
            return Err(
                ErrorKind::Limit.at(start, "too many names share this set; give the set a definition")
            );
        }
        let last = bounds.len() - 1;
        for bound in &mut bounds[..last] {
            bound.set = Some(set.clone());
        }
        bounds[last].set = Some(set);
        Ok(bounds)
    }
}
