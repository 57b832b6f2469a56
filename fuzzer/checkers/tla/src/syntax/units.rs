//! Modules, declarations and definitions.

use super::Need;
use super::operators::Fix;
use super::parser::Parser;
use super::token::Tok;
use super::tree::{Declared, Definition, Expr, Instance, Kind, Module, Name, Unit};
use crate::error::{ErrorKind, Fallible};

const MAX_INNER: usize = 256;

impl Parser<'_> {
    /// Reads from a header.
    pub(super) fn module(&mut self) -> Fallible<Module> {
        self.at += 1;
        let title = self.text();
        let scope = self.inner.len();
        let name = self.module_name()?;
        self.expect(Tok::Rule, "`----`")?;
        let extends = if self.eat(Tok::Extends) { self.list(|p| p.needed(true))? } else { Vec::new() };
        let mut units = Vec::new();
        while !self.eat(Tok::Footer) {
            units.extend(self.unit()?);
        }
        self.inner.truncate(scope);
        self.inner.push(title);
        if self.inner.len() > MAX_INNER {
            return Err(
                ErrorKind::Limit.at(name.span, format!("there are more than {MAX_INNER} inner modules"))
            );
        }
        Ok(Module { name, extends, units })
    }

    fn needed(&mut self, extends: bool) -> Fallible<Name> {
        let module = self.module_name()?;
        if !self.in_proof && !self.inner.contains(&module.text.as_str()) {
            self.needs.push(Need { module: module.clone(), extends });
        }
        Ok(module)
    }

    pub(super) fn module_name(&mut self) -> Fallible<Name> {
        self.word("the name of a module")
    }

    fn unit(&mut self) -> Fallible<Option<Unit>> {
        let read: fn(&mut Self) -> Fallible<Option<Unit>> = match self.peek() {
            Tok::Rule => |_| Ok(None),
            Tok::Constant => |p| Ok(Some(Unit::Constants(p.list(Self::declared)?))),
            Tok::Variable => |p| Ok(Some(Unit::Variables(p.list(Self::name)?))),
            Tok::Recursive => |p| Ok(Some(Unit::Recursive(p.list(Self::declared)?))),
            Tok::Assume | Tok::Axiom => |p| Ok(Some(Unit::Assume(p.fact_name(), p.expression()?))),
            Tok::Theorem => Self::theorem,
            Tok::Use | Tok::Hide => |p| p.facts().map(|()| None),
            Tok::Local => |p| p.definition_or_instance(true, "a definition or `INSTANCE`"),
            Tok::Header => return Ok(Some(Unit::Module(self.nested(Self::module)?))),
            Tok::Extends => {
                return Err(self.error("`EXTENDS` may stand only once, right after the module's header"));
            }
            Tok::End => return Err(self.expected("the module's last line, `====`")),
            _ => return self.definition_or_instance(false, "a definition or a declaration"),
        };
        self.at += 1;
        read(self)
    }

    fn definition_or_instance(&mut self, local: bool, what: &str) -> Fallible<Option<Unit>> {
        if self.peek() == Tok::Instance {
            return self.instance(local, None, Vec::new()).map(Some);
        }
        self.definition(local, what).map(Some)
    }

    /// The `name ==` of an assumption or a theorem.
    pub(super) fn fact_name(&mut self) -> Option<Name> {
        (self.peek() == Tok::Name && self.ahead(1) == Tok::Defines).then(|| {
            let name = self.take();
            self.at += 1;
            name
        })
    }

    /// `x`, `F(_, _)`, `-. _`, `_ + _` or `_ ^+`.
    pub(super) fn declared(&mut self) -> Fallible<Declared> {
        if self.eat(Tok::Blank) {
            let Some(operator) = self.operator().filter(|operator| operator.fix != Fix::Prefix) else {
                return Err(self.expected("an infix or postfix operator"));
            };
            let name = self.take();
            if operator.is_infix() {
                self.expect(Tok::Blank, "`_`")?;
            }
            return Ok(Declared { name, arity: 1 + usize::from(operator.is_infix()) });
        }
        if self.operator().is_some_and(|operator| operator.fix == Fix::Prefix) {
            let name = self.take();
            self.expect(Tok::Blank, "`_`")?;
            return Ok(Declared { name, arity: 1 });
        }
        let name = self.name()?;
        let mut arity = 0;
        if self.eat(Tok::Paren) {
            arity = self.list(|p| p.expect(Tok::Blank, "`_`").map(|()| 1))?.into_iter().sum();
            self.expect(Tok::ParenEnd, "`,` or `)`")?;
        }
        Ok(Declared { name, arity })
    }

    fn parameter(&mut self) -> Fallible<Declared> {
        Ok(Declared { name: self.name()?, arity: 0 })
    }

    /// Parses the definition of an operator, a function or an instance. `what` describes the expected input
    /// for error messages.
    pub(super) fn definition(&mut self, local: bool, what: &str) -> Fallible<Unit> {
        let defines = self.defines(self.at);
        let mut bounds = None;
        let (name, parameters) = match (self.peek(), self.ahead(1)) {
            (Tok::Operator(_), _) if defines => (self.take(), vec![self.parameter()?]),
            (Tok::Name, Tok::Operator(operator)) if defines => {
                let mut parameters = vec![self.parameter()?];
                let name = self.take();
                if operator.is_infix() {
                    parameters.push(self.parameter()?);
                }
                (name, parameters)
            }
            (Tok::Name, _) => {
                let name = self.name()?;
                let mut parameters = Vec::new();
                if self.eat(Tok::Paren) {
                    parameters = self.list(Self::declared)?;
                    self.expect(Tok::ParenEnd, "`,` or `)`")?;
                } else if self.eat(Tok::Square) {
                    bounds = Some(self.bounds()?);
                    self.expect(Tok::SquareEnd, "`,` or `]`")?;
                }
                if self.peek() != Tok::Defines {
                    return Err(self.expected(&format!("`==` to define `{}`", name.text)));
                }
                if bounds.is_none() && self.ahead(1) == Tok::Instance {
                    self.at += 1;
                    return self.instance(local, Some(name), parameters);
                }
                (name, parameters)
            }
            _ => return Err(self.expected(what)),
        };
        self.expect(Tok::Defines, "`==`")?;
        let function = bounds.is_some();
        let body = match bounds {
            Some(bounds) => {
                let body = self.nested(Self::expression)?;
                self.finish(name.span, Kind::Function(bounds, Box::new(body)))
            }
            None => self.expression()?,
        };
        Ok(Unit::Definition(Definition { local, name, parameters, function, body }))
    }

    /// Reads from `INSTANCE`.
    pub(super) fn instance(
        &mut self,
        local: bool,
        name: Option<Name>,
        parameters: Vec<Declared>,
    ) -> Fallible<Unit> {
        self.at += 1;
        let module = self.needed(false)?;
        let substitutions = if self.eat(Tok::With) { self.list(Self::substitution)? } else { Vec::new() };
        Ok(Unit::Instance(Instance { local, name, parameters, module, substitutions }))
    }

    fn substitution(&mut self) -> Fallible<(Name, Expr)> {
        let name = if self.operator().is_some() { self.take() } else { self.name()? };
        self.expect(Tok::Gets, "`<-`")?;
        Ok((name, self.argument()?))
    }
}
