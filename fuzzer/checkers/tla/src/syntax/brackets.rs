//! Expressions in `( )`, `{ }`, `[ ]` and `<< >>`.

use super::parser::Parser;
use super::token::Tok;
use super::tree::{Expr, Kind, Name, Update};
use crate::error::Fallible;

impl Parser<'_> {
    /// Reads from an opening bracket.
    pub(super) fn bracketed(&mut self) -> Fallible<Expr> {
        let start = self.span();
        let opener = self.at;
        self.at += 1;
        let kind = match self.token(opener).kind {
            Tok::Brace => self.set(opener)?,
            Tok::Square => self.square(opener)?,
            Tok::Angle => self.tuple()?,
            _ => {
                let inner = self.expression()?;
                self.expect(Tok::ParenEnd, "`)`")?;
                return Ok(inner);
            }
        };
        Ok(self.finish(start, kind))
    }

    /// What follows `]_`, `>>_` or, for `fairness`, `WF_`.
    pub(super) fn subscript(&mut self, fairness: bool) -> Fallible<Expr> {
        let start = self.span();
        match self.peek() {
            Tok::Name => self.path(fairness).map(|kind| self.finish(start, kind)),
            Tok::Paren | Tok::Brace | Tok::Square | Tok::Angle => self.nested(Self::bracketed),
            _ => Err(self.expected("a subscript such as `vars` or `<<x, y>>`")),
        }
    }

    fn set(&mut self, opener: usize) -> Fallible<Kind> {
        if self.eat(Tok::BraceEnd) {
            return Ok(Kind::Set(Vec::new()));
        }
        let (kind, next) = if self.at_bound(false) && self.has_own(opener, Tok::Colon) {
            let mut bound = self.pattern()?;
            self.at += 1;
            bound.set = Some(self.expression()?);
            (Kind::Filter(Box::new(bound), self.body()?), "`}`")
        } else {
            let mut items = self.list(Self::expression)?;
            if items.len() == 1 && self.peek() == Tok::Colon {
                let tests = matches!(&items[0].kind, Kind::Apply(path) if path[0].name.text == r"\in");
                if tests && items[0].span == self.since(items[0].span) {
                    return Err(self.error(r"`{a \in S : ...}` needs a name or a tuple of names for `a`"));
                }
                self.at += 1;
                (Kind::Map(self.bounds()?, Box::new(items.remove(0))), "`,` or `}`")
            } else {
                (Kind::Set(items), "`,` or `}`")
            }
        };
        self.expect(Tok::BraceEnd, next)?;
        Ok(kind)
    }

    fn square(&mut self, opener: usize) -> Fallible<Kind> {
        let is_action = self.after(opener).is_some_and(|end| self.token(end - 1).kind == Tok::SquareSub);
        let (kind, next) = if self.at_word() && self.ahead(1) == Tok::MapsTo {
            (Kind::Record(self.fields(Tok::MapsTo, "`|->`")?), "`,` or `]`")
        } else if self.at_word() && self.ahead(1) == Tok::Colon {
            (Kind::Records(self.fields(Tok::Colon, "`:`")?), "`,` or `]`")
        } else if !is_action && self.at_bound(true) {
            let bounds = self.bounds()?;
            self.expect(Tok::MapsTo, "`|->`")?;
            (Kind::Function(bounds, Box::new(self.expression()?)), "`]`")
        } else {
            let first = self.expression()?;
            if self.eat(Tok::SquareSub) {
                return Ok(Kind::MayStep(Box::new([first, self.subscript(false)?])));
            } else if self.eat(Tok::Arrow) {
                (Kind::Functions(Box::new([first, self.expression()?])), "`]`")
            } else {
                self.expect(Tok::Except, "`EXCEPT`, `->` or `]_`")?;
                (Kind::Except(Box::new(first), self.list(Self::update)?), "`,` or `]`")
            }
        };
        self.expect(Tok::SquareEnd, next)?;
        Ok(kind)
    }

    fn fields(&mut self, separator: Tok, what: &str) -> Fallible<Vec<(Name, Expr)>> {
        self.list(|p| {
            let name = p.word("the name of a field")?;
            p.expect(separator, what)?;
            Ok((name, p.expression()?))
        })
    }

    fn update(&mut self) -> Fallible<Update> {
        self.expect(Tok::Bang, "`!`")?;
        let mut path = vec![self.key()?];
        while matches!(self.peek(), Tok::Square | Tok::Dot) {
            if path.len() >= super::MAX_DEPTH as usize {
                return Err(self.too_deep());
            }
            path.push(self.key()?);
        }
        if !self.eat_operator("=") {
            return Err(self.expected("`=`"));
        }
        Ok(Update { path, value: self.expression()? })
    }

    fn tuple(&mut self) -> Fallible<Kind> {
        let mut items = if self.peek() == Tok::AngleEnd { Vec::new() } else { self.list(Self::expression)? };
        if items.len() == 1 && self.eat(Tok::AngleSub) {
            return Ok(Kind::MustStep(Box::new([items.remove(0), self.subscript(false)?])));
        }
        self.expect(Tok::AngleEnd, "`,` or `>>`")?;
        Ok(Kind::Tuple(items))
    }
}
