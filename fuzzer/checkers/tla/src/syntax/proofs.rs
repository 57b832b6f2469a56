//! Theorems and their proofs. A proof is parsed only to find its end.

use super::parser::Parser;
use super::token::Tok;
use super::tree::{Expr, Kind, Unit};
use crate::error::Fallible;

/// The level of a proof step, as written between `<` and `>`.
#[derive(Clone, Copy)]
enum Level {
    /// `*`.
    Same,
    /// `+`.
    Deeper,
    Is(u64),
}

impl Parser<'_> {
    /// Reads what follows `THEOREM`.
    pub(super) fn theorem(&mut self) -> Fallible<Option<Unit>> {
        let name = self.fact_name();
        let statement = self.statement()?;
        self.in_proof = true;
        self.proof(None)?;
        self.in_proof = false;
        Ok(name.map(|name| Unit::Theorem(name, statement)))
    }

    /// An expression, or `ASSUME ... PROVE ...`.
    fn statement(&mut self) -> Fallible<Expr> {
        let start = self.span();
        if self.peek() == Tok::Name && self.ahead(1) == Tok::Label && self.ahead(2) == Tok::Assume {
            self.at += 2;
        }
        if !self.eat(Tok::Assume) {
            return self.expression();
        }
        self.nested(|p| p.list(Self::hypothesis))?;
        self.expect(Tok::Prove, "`,` or `PROVE`")?;
        self.expression()?;
        Ok(self.finish(start, Kind::Unsupported("`ASSUME ... PROVE`")))
    }

    fn hypothesis(&mut self) -> Fallible<()> {
        let new = self.eat(Tok::New);
        let leveled =
            [Tok::Variable, Tok::State, Tok::Action, Tok::Temporal].into_iter().any(|level| self.eat(level));
        if leveled {
            self.declared()?;
        } else if self.eat(Tok::Constant) || new {
            if self.declared()?.arity == 0 && self.eat_operator(r"\in") {
                self.expression()?;
            }
        } else {
            self.statement()?;
        }
        Ok(())
    }

    /// The level of the next token, if it is a step.
    fn level(&self) -> Option<Level> {
        let (level, _) = self.text().get(1..).filter(|_| self.peek() == Tok::Step)?.split_once('>')?;
        Some(match level {
            "*" => Level::Same,
            "+" => Level::Deeper,
            digits => Level::Is(digits.parse().unwrap_or(u64::MAX)),
        })
    }

    /// Whether the next token refers to a step, as `<1>a` does and `<1>a.` does not.
    pub(super) fn at_step_name(&self) -> bool {
        let named = self.text().ends_with(|last: char| last.is_ascii_alphanumeric() || last == '_');
        self.in_proof && named && matches!(self.level(), Some(Level::Same | Level::Is(_)))
    }

    /// Reads the proof, if there is one, of a step of the level `outer` or of a theorem.
    fn proof(&mut self, outer: Option<u64>) -> Fallible<()> {
        let announced = self.eat(Tok::Proof);
        if self.eat(Tok::Obvious) {
            return Ok(());
        }
        if self.eat(Tok::By) {
            return self.facts();
        }
        let next = outer.map_or(0, |outer| outer.saturating_add(1));
        let level = match self.level() {
            Some(Level::Is(level)) if Some(level) > outer => level,
            Some(Level::Deeper) => next,
            Some(Level::Same) if announced || outer.is_none() => next,
            _ if announced => {
                return Err(self.expected("`BY`, `OBVIOUS`, `OMITTED` or the first step of a proof"));
            }
            _ => return Ok(()),
        };
        self.nested(|p| p.steps(level))
    }

    /// Reads from the first step of a proof to the end of its `QED`.
    fn steps(&mut self, level: u64) -> Fallible<()> {
        loop {
            self.at += 1;
            if self.eat(Tok::Qed) {
                return self.proof(Some(level));
            }
            if self.step()? {
                self.proof(Some(level))?;
            }
            match self.level() {
                Some(Level::Same) => {}
                Some(Level::Is(next)) if next == level => {}
                _ => {
                    return Err(
                        self.expected(&format!("a step `<{level}>`, since this proof has had no `QED`"))
                    );
                }
            }
        }
    }

    /// Reads a step after its number, and tells whether it may have a proof.
    fn step(&mut self) -> Fallible<bool> {
        if self.eat(Tok::Use) || self.eat(Tok::Hide) {
            self.facts()?;
        } else if self.peek() == Tok::Instance {
            self.instance(false, None, Vec::new())?;
        } else if self.eat(Tok::Define) || self.defines(self.at) {
            self.definition(false, "a definition")?;
            while self.defines(self.at) {
                self.definition(false, "a definition")?;
            }
        } else if self.eat(Tok::Have) || self.eat(Tok::Witness) {
            self.list(Self::expression)?;
        } else if self.eat(Tok::Take) {
            self.bounds_or_names()?;
        } else {
            if self.eat(Tok::Pick) {
                self.bounds_or_names()?;
                self.body()?;
            } else if self.eat(Tok::Case) {
                self.expression()?;
            } else {
                self.eat(Tok::Suffices);
                self.statement()?;
            }
            return Ok(true);
        }
        Ok(false)
    }

    /// Reads what follows `BY`, `USE` or `HIDE`.
    pub(super) fn facts(&mut self) -> Fallible<()> {
        let fact = |p: &mut Self| {
            if p.eat(Tok::Module) { p.module_name().map(drop) } else { p.argument().map(drop) }
        };
        self.eat(Tok::Only);
        if self.peek() == Tok::Module || self.at_step_name() || self.starts_expression(self.at) {
            self.list(fact)?;
        }
        if self.eat(Tok::Def) {
            self.list(fact)?;
        }
        Ok(())
    }
}
