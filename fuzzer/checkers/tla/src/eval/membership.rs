//! `x \in S` by the form of `S`, so that large and infinite sets are never built.

use super::scope::{Bound, Env, lookup, with_value};
use super::{Context, comparable, equal, expected};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Kept, Native, Node, Op};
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
                let [function, key] = [0, 1].map(|kid| &set.bare().kids[kid]);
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

    /// Whether it is a `UNION` in which no set is infinite or grows exponentially. Asking each of its parts may cost as much as
    /// building it.
    fn is_plain_union(&self, kept: &Kept, set: &Node) -> bool {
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
        let kids = &*set.kids;
        let member = |kid: &Node| self.member(element, kid, env);
        match &set.op {
            Op::Call(_) | Op::CallLocal(_) | Op::Let => {
                self.machine.enter(set, env, |body, env| self.member(element, body, env))
            }
            Op::Case => member(self.branch(set, env)?),
            // What a call returns may have taken long to compute.
            Op::Once(kept)
                if (matches!(kids[0].op, Op::Call(_) | Op::Let | Op::Case)
                    || self.is_plain_union(kept, &kids[0]))
                    && self.constant(set, kept, env)?.is_some() =>
            {
                self.listed(element, set, env)
            }
            Op::Once(_) => member(&kids[0]),
            Op::Local(slot) => match lookup(env, *slot) {
                Bound::Lazy(thunk)
                    if thunk.node.symbolic
                        && !thunk.is_evaluated()
                        && !matches!(thunk.node.op, Op::Call(_) if !thunk.node.kids.is_empty()) =>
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
                for kid in kids {
                    if equal(element, &*self.eval(kid, env)?, set.span)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            // TLC builds some unions before it looks, and then never asks the first part about an element of the second.
            Op::Cup => match member(&kids[0]) {
                Ok(inside) => Ok(inside || member(&kids[1])?),
                Err(problem) => member(&kids[1]).ok().filter(|inside| *inside).ok_or(problem),
            },
            Op::Cap => Ok(member(&kids[0])? && member(&kids[1])?),
            Op::Minus => Ok(member(&kids[0])? && !member(&kids[1])?),
            Op::Filter => Ok(member(&kids[0])? && with_value(element, env, |env| self.truth(&kids[1], env))?),
            Op::Union => match kids[0].bare() {
                Node { op: Op::Set, kids, .. } => {
                    kids.iter().map(member).find(|inside| *inside != Ok(false)).unwrap_or(Ok(false))
                }
                Node { kids, .. } => self.any(&kids[0], env, |bound| {
                    with_value(bound, env, |env| self.member(element, &kids[1], env))
                }),
            },
            Op::Domain => {
                let function = self.eval(&kids[0], env)?;
                let size =
                    function.values().ok_or_else(|| expected("a function", &function, kids[0].span))?.len();
                let inside = function.place_of(element).is_some();
                if !inside && size > 0 && matches!(element, Value::Int(_) | Value::Str(_)) {
                    comparable(element, &function.key(size - 1), set.span)?;
                }
                Ok(inside)
            }
            _ => self.member_of_type(element, set, env),
        }
    }

    /// Sets whose elements are all of one kind. Only a model value may be compared with those.
    fn member_of_type(&self, element: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        let kids = &*set.kids;
        match (&set.op, element) {
            (Op::Native(Native::Range), Value::Int(number)) => {
                Ok((self.number(&kids[0], env)?..=self.number(&kids[1], env)?).contains(number))
            }
            (Op::Native(Native::Range), _) if self.number(&kids[0], env)? > self.number(&kids[1], env)? => {
                Ok(false)
            }
            (Op::Native(Native::Nat), Value::Int(number)) => Ok(*number >= 0),
            (Op::Native(Native::Int), Value::Int(_)) | (Op::Strings, Value::Str(_)) => Ok(true),
            (Op::Native(Native::Seq), Value::Seq(items)) => self.all_members(items, &kids[0], env),
            (Op::Subset, Value::Set(elements)) => self.all_members(elements, &kids[0], env),
            (Op::Product, Value::Seq(items)) => {
                Ok(items.len() == kids.len() && self.each_in_its_set(items, kids, env)?)
            }
            (Op::Records(fields), Value::Fun(record)) => Ok((Rc::ptr_eq(record.domain(), fields)
                || record.domain() == fields)
                && self.each_in_its_set(record.values(), kids, env)?),
            (Op::Functions, Value::Seq(items)) => {
                let domain = self.set(&kids[0], env)?;
                let counts = domain.len() == items.len()
                    && domain.iter().zip(1..).all(|(key, index)| *key == Value::Int(index));
                Ok(counts && self.all_members(items, &kids[1], env)?)
            }
            (Op::Functions, Value::Fun(function)) => Ok(*function.domain() == self.set(&kids[0], env)?
                && self.all_members(function.values(), &kids[1], env)?),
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
