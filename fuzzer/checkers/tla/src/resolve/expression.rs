//! The forms of expressions.

use super::{Entity, Resolver, deeper};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Node, Op, Temporal};
use crate::syntax::{Bound, Definition, Expr, Kind, Name, Unit, Update};
use crate::value::Value;
use std::cell::Cell;
use std::rc::Rc;

/// The maximum number of nodes. Nested instances can multiply a module's size.
const MAX_NODES: usize = 2_000_000;
/// How many bound names, `LET` definitions and updates of one `EXCEPT` may nest.
const MAX_SCOPES: usize = 1000;

impl<'a> Resolver<'a> {
    pub(super) fn expression(&mut self, expression: &'a Expr) -> Fallible<Node> {
        if self.nodes > MAX_NODES || usize::from(self.depth) > MAX_SCOPES {
            let message = format!(
                "misrule takes {MAX_NODES} expressions with all instances, and {MAX_SCOPES} nested names"
            );
            return Err(ErrorKind::Limit.at(expression.span, message));
        }
        deeper(|| self.form(expression))
    }

    fn all(&mut self, op: Op, children: impl IntoIterator<Item = &'a Expr>, span: Span) -> Fallible<Node> {
        let children = children.into_iter().map(|child| self.expression(child)).collect::<Fallible<_>>()?;
        Ok(self.node(op, children, span))
    }

    fn form(&mut self, Expr { kind, span }: &'a Expr) -> Fallible<Node> {
        let span = *span;
        match kind {
            Kind::Number(number) => self.all(Op::Const(Value::Int(*number)), [], span),
            Kind::String(text) => self.all(Op::Const(self.program.string(text)), [], span),
            Kind::Apply(segments) => self.application(segments, 0, span),
            Kind::And(items) => self.all(Op::And, items, span),
            Kind::Or(items) => self.all(Op::Or, items, span),
            Kind::Product(items) => self.all(Op::Product, items, span),
            Kind::Compose(items) => self.all(Op::Compose, items, span),
            Kind::Set(items) => self.all(Op::Set, items, span),
            Kind::Tuple(items) => self.all(Op::Tuple, items, span),
            Kind::If(parts) => self.all(Op::Case, &**parts, span),
            Kind::Case(arms, other) => self.all(
                Op::Case,
                arms.iter().flat_map(|(guard, value)| [guard, value]).chain(other.as_deref()),
                span,
            ),
            Kind::Functions(parts) => self.all(Op::Functions, &**parts, span),
            Kind::Index(parts) => {
                let children = vec![self.expression(&parts[0])?, self.expression(&parts[1])?];
                let definitions = &self.program.definitions;
                let pointwise = matches!(children[0].op, Op::Call(index) if definitions[index].function)
                    || self.recurses(&children[0]);
                let node = self.node(
                    if pointwise { Op::Pointwise } else { Op::Index(Cell::new(0)) },
                    children,
                    span,
                );
                Ok(Node { grows: self.recurses(&node), ..node })
            }
            Kind::MayStep(parts) => self.all(Op::MayStep, &**parts, span),
            Kind::MustStep(parts) => self.all(Op::MustStep, &**parts, span),
            Kind::WeakFairness(parts) | Kind::StrongFairness(parts) => {
                let strong = matches!(kind, Kind::StrongFairness(_));
                self.all(Op::Temporal(Temporal::Fair { strong, refinement: self.refinement }), &**parts, span)
            }
            Kind::TemporalQuantifier(..) => self.all(Op::Temporal(Temporal::Other), [], span),
            Kind::Let(units, body) => {
                self.enclosures.push(span);
                let locals = self.locals.len();
                let undefined_recursive = self.undefined_recursive.len();
                let node = self.definitions(units, body, undefined_recursive, span);
                self.locals.truncate(locals);
                node
            }
            Kind::Forall(bounds, body) => self.quantifier(&Op::Forall, bounds, body, span),
            Kind::Exists(bounds, body) => self.quantifier(&Op::Exists, bounds, body, span),
            Kind::Choose(bound, body) => {
                self.quantifier(&Op::Choose, std::slice::from_ref(bound), body, span)
            }
            Kind::Filter(bound, body) => {
                self.quantifier(&Op::Filter, std::slice::from_ref(bound), body, span)
            }
            Kind::Map(bounds, body) => self.over_product(Op::Map, bounds, body, span),
            Kind::Function(bounds, body) => self.over_product(Op::Function, bounds, body, span),
            Kind::Record(fields) => self.fields(Op::Record, fields, span),
            Kind::Records(fields) => self.fields(Op::Records, fields, span),
            Kind::Except(function, updates) => self.except(function, updates, span),
            Kind::Lambda(..) => {
                Err(ErrorKind::Name
                    .at(span, "LAMBDA is only an argument for a parameter that is an operator"))
            }
            Kind::Unsupported(what) => Ok(Self::unsupported(what, span)),
        }
    }

    /// Whether the node is `f[a]` or `f[a][b]` inside the definition of `f`. There `f[a]` may depend on
    /// `f[a][b]`.
    fn recurses(&self, node: &Node) -> bool {
        let Node { op: Op::Pointwise, children, .. } = node.bare() else { return false };
        matches!(children[0].op, Op::Call(index) if !self.program.definitions[index].settled)
            || self.recurses(&children[0])
    }

    /// Resolves the rest of a `LET`. A definition without parameters opens a scope, which caches its value.
    fn definitions(
        &mut self,
        units: &'a [Unit],
        body: &'a Expr,
        undefined_recursive: usize,
        span: Span,
    ) -> Fallible<Node> {
        for (position, unit) in units.iter().enumerate() {
            match unit {
                // Between RECURSIVE and its definition no scope may open.
                Unit::Definition(Definition { name, parameters, function: false, body: value, .. })
                    if parameters.is_empty() && self.undefined_recursive.len() == undefined_recursive =>
                {
                    let value = self.expression(value)?;
                    let acts = value.acts;
                    let symbolic = value.symbolic;
                    let varies = value.varies;
                    let rest = self.scoped(|this| {
                        let local = Entity::Local {
                            depth: this.depth,
                            index: 0,
                            arity: 0,
                            lazy: acts || symbolic || varies,
                        };
                        this.locals.push((&name.text, local));
                        this.definitions(&units[position + 1..], body, undefined_recursive, span)
                    })?;
                    return Ok(self.node(Op::Let, vec![value, rest], span));
                }
                _ => self.unit(unit, true)?,
            }
        }
        self.check_recursive_defined(undefined_recursive)?;
        self.expression(body)
    }

    fn range_of(&mut self, bound: &'a Bound, span: Span) -> Fallible<Node> {
        match &bound.set {
            Some(set) => self.expression(set),
            None => Ok(Self::unsupported(
                &format!(
                    "{} without a set: write `{0} \\in S`, \
                     or give the definition a model value in the configuration",
                    bound.names[0].text
                ),
                span,
            )),
        }
    }

    /// Names the value of the innermost scope, or its items.
    fn bind(&mut self, Bound { names, tuple, .. }: &'a Bound) {
        let depth = self.depth;
        let of = names.len();
        for (item, name) in names.iter().enumerate() {
            let whole = Entity::Local { depth, index: 0, arity: 0, lazy: false };
            self.locals.push((&name.text, if *tuple { Entity::Part { depth, item, of } } else { whole }));
        }
    }

    /// One binder for each bound.
    fn quantifier(&mut self, op: &Op, bounds: &'a [Bound], body: &'a Expr, span: Span) -> Fallible<Node> {
        let [first, rest @ ..] = bounds else { return self.expression(body) };
        let set = self.range_of(first, span)?;
        let inner = self.scoped(|this| {
            this.bind(first);
            if usize::from(this.depth) > MAX_SCOPES {
                this.expression(body)
            } else {
                this.quantifier(op, rest, body, span)
            }
        })?;
        Ok(self.node(op.clone(), vec![set, inner], span))
    }

    /// One binder over the product of the bounds' sets.
    fn over_product(&mut self, op: Op, bounds: &'a [Bound], body: &'a Expr, span: Span) -> Fallible<Node> {
        if bounds.len() == 1 {
            return self.quantifier(&op, bounds, body, span);
        }
        let sets = bounds.iter().map(|bound| self.range_of(bound, span)).collect::<Fallible<_>>()?;
        let product = self.node(Op::Product, sets, span);
        let inner = self.scoped(|this| this.factors(bounds, 0, this.depth, body))?;
        Ok(self.node(op, vec![product, inner], span))
    }

    /// Binds the items of the tuple at `depth`, from `first` on. An item that is itself a tuple gets its own
    /// scope.
    fn factors(&mut self, bounds: &'a [Bound], first: usize, depth: u16, body: &'a Expr) -> Fallible<Node> {
        for (item, bound) in bounds.iter().enumerate().skip(first) {
            let part = Entity::Part { depth, item, of: bounds.len() };
            if bound.tuple && usize::from(self.depth) <= MAX_SCOPES {
                let value = self.forward(&part, bound.names[0].span)?;
                let rest = self.scoped(|this| {
                    this.bind(bound);
                    this.factors(bounds, item + 1, depth, body)
                })?;
                return Ok(self.node(Op::Let, vec![value, rest], body.span));
            }
            self.locals.push((&bound.names[0].text, part));
        }
        self.expression(body)
    }

    fn fields(
        &mut self,
        op: fn(Rc<[Value]>) -> Op,
        fields: &'a [(Name, Expr)],
        span: Span,
    ) -> Fallible<Node> {
        let mut sorted: Vec<_> =
            fields.iter().map(|(name, value)| (self.program.string(&name.text), name, value)).collect();
        sorted.sort_by(|a, b| a.0.cmp(&b.0));
        if let Some([_, (_, name, _)]) = sorted.windows(2).find(|pair| pair[0].0 == pair[1].0) {
            return Err(ErrorKind::Name.at(name.span, format!("the field {} is given twice", name.text)));
        }
        let names = self.program.words.fields(sorted.iter().map(|field| field.0.clone()).collect());
        self.all(op(names), sorted.iter().map(|field| field.2), span)
    }

    fn except(&mut self, function: &'a Expr, updates: &'a [Update], span: Span) -> Fallible<Node> {
        if updates.len() > MAX_SCOPES {
            return Err(
                ErrorKind::Limit.at(span, format!("misrule takes {MAX_SCOPES} updates in one EXCEPT"))
            );
        }
        let mut node = self.expression(function)?;
        for Update { path, value } in updates {
            let value = self.scoped(|this| {
                this.locals.push(("@", Entity::Local { depth: this.depth, index: 0, arity: 0, lazy: false }));
                this.expression(value)
            })?;
            let mut children = vec![node, value];
            for key in path {
                children.push(self.expression(key)?);
            }
            node = self.node(Op::Except, children, span);
        }
        Ok(node)
    }
}
