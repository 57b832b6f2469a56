//! Decides `x \in S` from the syntax of `S`, so that large and infinite sets are never built.

use super::scope::{Bound, Env, lookup, with_value};
use super::{Context, comparable, equal, expected};
use crate::error::{ErrorKind, Fallible};
use crate::program::{ConstantCache, Native, Node, Op};
use crate::value::{Value, search};
use std::rc::Rc;

impl Context<'_> {
    #[inline]
    pub(super) fn member(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        if set.symbolic || matches!(set.op, Op::Set) {
            self.member_by_form(element, set, env)
        } else {
            self.listed(element, set, env)
        }
    }

    fn listed(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        let value = match self.eval(set, env) {
            // Perhaps an infinite set in a record or a function.
            Err(problem)
                if problem.kind == ErrorKind::Unsupported
                    && matches!(set.bare().op, Op::Index(_) | Op::Pointwise) =>
            {
                let [function, key] = [0, 1].map(|child| &set.bare().children[child]);
                return self.at_key(function, env, &*self.eval(key, env)?, set.span, &mut |set, env| {
                    self.member(element, set, env)
                });
            }
            value => value?,
        };
        let elements = value.as_set().ok_or_else(|| expected("a set", &value, set.span))?;
        let Err(place) = search(elements, element) else { return Ok(true) };
        elements
            .get(place)
            .or(elements.last())
            .map_or(Ok(()), |neighbor| comparable(element, neighbor, set.span))?;
        Ok(false)
    }

    fn all_members(&self, elements: &[Value], set: &Node, env: Env<'_>) -> Fallible<bool> {
        self.machine.spend(elements.len(), set.span)?;
        for element in elements {
            if !self.member(element, set, env)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn each_in_its_set(&self, elements: &[Value], sets: &[Node], env: Env<'_>) -> Fallible<bool> {
        for (element, set) in elements.iter().zip(sets) {
            if !self.member(element, set, env)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether `set` is a `UNION` without infinite or exponentially large parts. Testing each part may then
    /// cost as much as building the union.
    fn is_plain_union(&self, kept: &ConstantCache, set: &Node) -> bool {
        let is_plain = || {
            let mut is_plain = true;
            self.machine.program.walk_calls([set], |node| {
                is_plain &= !matches!(
                    node.op,
                    Op::Subset
                        | Op::Product
                        | Op::Functions
                        | Op::Records(_)
                        | Op::Strings
                        | Op::Native(Native::Nat | Native::Int | Native::Seq)
                );
            });
            is_plain
        };
        matches!(set.op, Op::Union) && *kept.is_plain.get_or_init(is_plain)
    }

    fn member_by_form(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(set.span, || self.member_by_form(element, set, env));
        }
        let children = &*set.children;
        let member = |child: &Node| self.member(element, child, env);
        match &set.op {
            Op::Call(_) | Op::CallLocal(_) | Op::Let => {
                self.machine.enter(set, env, |body, env| self.member(element, body, env))
            }
            Op::Case => member(self.branch(set, env)?),
            // A call may be expensive, so use its cached value.
            Op::Once(kept)
                if (matches!(children[0].op, Op::Call(_) | Op::Let | Op::Case)
                    || self.is_plain_union(kept, &children[0]))
                    && self.constant(set, kept, env)?.is_some() =>
            {
                self.listed(element, set, env)
            }
            Op::Once(_) => member(&children[0]),
            Op::Local(slot) => match lookup(env, *slot) {
                Bound::Lazy(thunk)
                    if thunk.node.symbolic
                        && !thunk.is_evaluated()
                        && !matches!(thunk.node.op, Op::Call(_) if !thunk.node.children.is_empty()) =>
                {
                    self.member(element, thunk.node, thunk.env)
                }
                Bound::Lazy(thunk) => match self.listed(element, set, env) {
                    Err(problem) if matches!(problem.kind, ErrorKind::Unsupported | ErrorKind::Limit) => {
                        self.member(element, thunk.node, thunk.env)
                    }
                    result => result,
                },
                Bound::Value(..) => self.listed(element, set, env),
            },
            Op::Set => {
                for child in children {
                    if equal(element, &*self.eval(child, env)?, set.span)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            // TLC builds some unions before it tests membership. It then never tests an element of the second
            // operand against the first, so it does not see this error.
            Op::Cup => match member(&children[0]) {
                Ok(inside) => Ok(inside || member(&children[1])?),
                Err(problem) => member(&children[1]).ok().filter(|inside| *inside).ok_or(problem),
            },
            Op::Cap => Ok(member(&children[0])? && member(&children[1])?),
            Op::Minus => Ok(member(&children[0])? && !member(&children[1])?),
            Op::Filter => {
                Ok(member(&children[0])? && with_value(element, env, |env| self.truth(&children[1], env))?)
            }
            Op::Union => match children[0].bare() {
                Node { op: Op::Set, children, .. } => {
                    children.iter().map(member).find(|inside| *inside != Ok(false)).unwrap_or(Ok(false))
                }
                Node { children, .. } => self.any(&children[0], env, |bound| {
                    with_value(bound, env, |env| self.member(element, &children[1], env))
                }),
            },
            Op::Domain => self.member_of_domain(element, set, env),
            _ => self.member_of_type(element, set, env),
        }
    }

    fn member_of_domain(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        let operand = &set.children[0];
        let function = self.eval(operand, env)?;
        let size = function.values().ok_or_else(|| expected("a function", &function, operand.span))?.len();
        let inside = function.place_of(element).is_some();
        if !inside && size > 0 && matches!(element, Value::Int(_) | Value::Str(_)) {
            comparable(element, &function.key(size - 1), set.span)?;
        }
        Ok(inside)
    }

    /// Membership in a set whose elements all have one type. An element of another type is an error, unless
    /// it is a model value.
    fn member_of_type(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        let children = &*set.children;
        match (&set.op, element) {
            (Op::Native(Native::Range), Value::Int(number)) => {
                Ok((self.number(&children[0], env)?..=self.number(&children[1], env)?).contains(number))
            }
            (Op::Native(Native::Range), _)
                if self.number(&children[0], env)? > self.number(&children[1], env)? =>
            {
                Ok(false)
            }
            (Op::Native(Native::Nat), Value::Int(number)) => Ok(*number >= 0),
            (Op::Native(Native::Int), Value::Int(_)) | (Op::Strings, Value::Str(_)) => Ok(true),
            (Op::Native(Native::Seq), Value::Seq(items)) => self.all_members(items, &children[0], env),
            (Op::Subset, Value::Set(elements)) => self.all_members(elements, &children[0], env),
            (Op::Product, Value::Seq(items)) => {
                Ok(items.len() == children.len() && self.each_in_its_set(items, children, env)?)
            }
            (Op::Records(fields), Value::Fun(record)) => Ok((Rc::ptr_eq(record.domain(), fields)
                || record.domain() == fields)
                && self.each_in_its_set(record.values(), children, env)?),
            (Op::Functions, Value::Seq(items)) => {
                let domain = self.set(&children[0], env)?;
                let counts = domain.len() == items.len()
                    && domain.iter().zip(1..).all(|(key, index)| *key == Value::Int(index));
                Ok(counts && self.all_members(items, &children[1], env)?)
            }
            (Op::Functions, Value::Fun(function)) => Ok(*function.domain() == self.set(&children[0], env)?
                && self.all_members(function.values(), &children[1], env)?),
            (_, Value::Model(_))
            | (Op::Native(Native::Seq) | Op::Product | Op::Records(_), Value::Seq(_) | Value::Fun(_)) => {
                Ok(false)
            }
            (Op::Native(Native::Range | Native::Nat | Native::Int), _) => {
                Err(expected("to be in this set, a number", element, set.span))
            }
            (Op::Strings, _) => Err(expected("to be in this set, a string", element, set.span)),
            (Op::Subset, _) => Err(expected("to be in this set, a set", element, set.span)),
            _ => Err(expected("to be in this set, a function", element, set.span)),
        }
    }
}
