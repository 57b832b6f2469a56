//! Builds sets, and iterates lazily over the ones that need not be built.

use super::scope::{Env, with_value};
use super::{Context, comparable, expected, filled};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Native, Node, Op};
use crate::value::{Value, difference, intersection, union};
use smallvec::SmallVec;
use std::rc::Rc;

type Set = Rc<[Value]>;

/// How many elements a set or a sequence may have. It is TLC's default too.
pub(super) const MAX_ELEMENTS: usize = 1_000_000;

pub(super) fn within_limit(size: usize, span: Span) -> Fallible<()> {
    if size <= MAX_ELEMENTS {
        return Ok(());
    }
    Err(ErrorKind::Limit.at(span, format!("this has more than {MAX_ELEMENTS} elements")))
}

/// Sorts the elements of a set, which TLC must be able to compare.
fn normalized(mut elements: SmallVec<Value, 8>, span: Span) -> Fallible<Set> {
    elements.sort_unstable();
    elements.dedup();
    if let Some((last, others)) = elements.split_last() {
        let first = others.iter().find(|element| !matches!(element, Value::Model(_)));
        if let Some(first) = first.filter(|first| first.kind_name() != last.kind_name()) {
            comparable(first, last, span)?;
        }
    }
    Ok(elements.iter_mut().map(|element| std::mem::replace(element, Value::Bool(false))).collect())
}

/// A set whose elements can be made one at a time, in TLC's order.
enum Stream {
    Subsets(Set),
    /// The functions over a domain, with a set of values for each key.
    Choices(Set, Vec<Set>),
}

impl Stream {
    fn size(&self) -> usize {
        match self {
            Self::Subsets(set) => 2_usize.saturating_pow(set.len() as u32),
            Self::Choices(_, factors) => {
                factors.iter().fold(1, |size: usize, factor| size.saturating_mul(factor.len()))
            }
        }
    }

    /// Stops at the first element for which `each` is true.
    fn any(&self, each: &mut dyn FnMut(Value) -> Fallible<bool>) -> Fallible<bool> {
        match self {
            Self::Subsets(set) => {
                let mut chosen = Vec::new();
                while chosen.len() <= set.len() {
                    if each(Value::Set(chosen.iter().map(|place: &usize| set[*place].clone()).collect()))? {
                        return Ok(true);
                    }
                    let size = chosen.len();
                    match (0..size).rev().find(|at| chosen[*at] + size - at < set.len()) {
                        Some(at) => _ = chosen.splice(at.., chosen[at] + 1..=chosen[at] + size - at),
                        None => chosen = (0..=size).collect(),
                    }
                }
            }
            Self::Choices(domain, factors) if self.size() > 0 => {
                let mut chosen = vec![0; factors.len()];
                loop {
                    if each(Value::over(
                        domain,
                        factors.iter().zip(&chosen).map(|(factor, place)| factor[*place].clone()),
                    ))? {
                        return Ok(true);
                    }
                    let Some(at) = (0..factors.len()).rev().find(|at| chosen[*at] + 1 < factors[*at].len())
                    else {
                        break;
                    };
                    chosen[at] += 1;
                    chosen[at + 1..].fill(0);
                }
            }
            Self::Choices(..) => {}
        }
        Ok(false)
    }
}

impl Context<'_> {
    fn stream(&self, node: &Node, env: Env<'_>) -> Fallible<Stream> {
        let mut sets =
            node.children.iter().map(|child| self.set(child, env)).collect::<Fallible<Vec<_>>>()?;
        Ok(match &node.op {
            Op::Subset => Stream::Subsets(sets.swap_remove(0)),
            Op::Records(fields) => Stream::Choices(Rc::clone(fields), sets),
            Op::Functions => Stream::Choices(Rc::clone(&sets[0]), vec![Rc::clone(&sets[1]); sets[0].len()]),
            _ => Stream::Choices((1..=sets.len()).map(Value::count).collect(), sets),
        })
    }

    /// Calls `each` for the elements of a set in order, until it returns true.
    #[inline]
    pub(super) fn any(
        &self,
        set: &Node,
        env: Env<'_>,
        mut each: impl FnMut(&Value) -> Fallible<bool>,
    ) -> Fallible<bool> {
        let mut each = |element: &Value| self.machine.spend(1, set.span).and_then(|()| each(element));
        if set.symbolic { self.any_unbuilt(set, env, &mut each) } else { self.any_built(set, env, &mut each) }
    }

    fn any_built(
        &self,
        set: &Node,
        env: Env<'_>,
        each: &mut dyn FnMut(&Value) -> Fallible<bool>,
    ) -> Fallible<bool> {
        let value = self.eval(set, env)?;
        for element in value.as_set().ok_or_else(|| expected("a set", &value, set.span))? {
            if each(element)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn any_unbuilt(
        &self,
        set: &Node,
        env: Env<'_>,
        each: &mut dyn FnMut(&Value) -> Fallible<bool>,
    ) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(set.span, || self.any_unbuilt(set, env, each));
        }
        let mut numbers = |first: i64, last: i64| {
            for number in first..=last {
                if each(&Value::Int(number))? {
                    return Ok(true);
                }
            }
            Ok(false)
        };
        match &set.op {
            Op::Native(Native::Range) => {
                numbers(self.number(&set.children[0], env)?, self.number(&set.children[1], env)?)
            }
            Op::Domain => match &*self.eval(&set.children[0], env)? {
                Value::Seq(items) => numbers(1, items.len().cast_signed() as i64),
                Value::Fun(function) => {
                    for key in function.domain().iter() {
                        if each(key)? {
                            return Ok(true);
                        }
                    }
                    Ok(false)
                }
                other => Err(expected("a function", other, set.children[0].span)),
            },
            Op::Subset | Op::Product | Op::Functions | Op::Records(_) => {
                self.stream(set, env)?.any(&mut |element| {
                    self.machine.spend(element.parts().len() / 8, set.span)?;
                    each(&element)
                })
            }
            Op::Once(kept) if self.constant(set, kept, env)?.is_none() => {
                self.any_unbuilt(&set.children[0], env, each)
            }
            Op::Call(_) if set.children.is_empty() => {
                self.machine.enter(set, env, |body, env| self.any_unbuilt(body, env, each))
            }
            _ => self.any_built(set, env, each),
        }
    }

    /// The first element that satisfies `test`, which gets it in a scope.
    pub(super) fn find(
        &self,
        set: &Node,
        env: Env<'_>,
        mut test: impl FnMut(Env<'_>) -> Fallible<bool>,
    ) -> Fallible<Option<Value>> {
        let mut found = None;
        self.any(set, env, |element| {
            found = with_value(element, env, &mut test)?.then(|| element.clone());
            Ok(found.is_some())
        })?;
        Ok(found)
    }

    /// The set of the values that `each` returns for the elements.
    fn gathered(
        &self,
        set: &Node,
        env: Env<'_>,
        mut each: impl FnMut(&Value) -> Fallible<Option<Value>>,
    ) -> Fallible<Set> {
        let mut gathered = SmallVec::new();
        self.any(set, env, |element| {
            if let Some(element) = each(element)? {
                gathered.push(element);
            }
            within_limit(gathered.len(), set.span).map(|()| false)
        })?;
        normalized(gathered, set.span)
    }

    /// The elements of `set` that are in `other`, or those that are not. `other` may be infinite.
    fn sieved(&self, set: &Node, other: &Node, inside: bool, env: Env<'_>) -> Fallible<Set> {
        self.gathered(set, env, |element| {
            Ok((self.member(element, other, env)? == inside).then(|| element.clone()))
        })
    }

    #[inline(never)]
    pub(super) fn built_set(&self, node: &Node, env: Env<'_>) -> Fallible<Set> {
        let children = &*node.children;
        let span = node.span;
        let both = |combine: fn(&Set, &Set) -> Set| {
            let a = self.set(&children[0], env)?;
            let b = self.set(&children[1], env)?;
            self.machine.spend((a.len() + b.len()) / 8, span)?;
            if let (Some(a), Some(b)) = (a.last(), b.last())
                && a.kind_name() != b.kind_name()
            {
                comparable(a, b, span)?;
            }
            let set = combine(&a, &b);
            within_limit(set.len(), span).map(|()| set)
        };
        match &node.op {
            Op::Set if children.len() <= 1 => filled(
                children,
                |child| self.value(child, env),
                |each, children| children.iter().map(each).collect(),
            ),
            Op::Set => normalized(
                children.iter().map(|child| self.value(child, env)).collect::<Fallible<_>>()?,
                span,
            ),
            Op::Cup => both(union),
            Op::Minus if children[1].symbolic => self.sieved(&children[0], &children[1], false, env),
            Op::Minus => both(difference),
            Op::Cap if children[0].symbolic || children[1].symbolic => {
                match self.sieved(&children[0], &children[1], true, env) {
                    Err(problem) if problem.kind == ErrorKind::Unsupported => {
                        self.sieved(&children[1], &children[0], true, env)
                    }
                    result => result,
                }
            }
            Op::Cap => both(intersection),
            Op::Filter => self.gathered(&children[0], env, |element| {
                Ok(with_value(element, env, |env| self.truth(&children[1], env))?.then(|| element.clone()))
            }),
            Op::Map => self.gathered(&children[0], env, |element| {
                with_value(element, env, |env| self.value(&children[1], env)).map(Some)
            }),
            Op::Union => {
                let mut all = SmallVec::new();
                self.any(&children[0], env, |set| {
                    all.extend(set.as_set().ok_or_else(|| expected("a set", set, span))?.iter().cloned());
                    within_limit(all.len() / 8, span).map(|()| false)
                })?;
                self.machine.spend(all.len(), span)?;
                normalized(all, span)
            }
            Op::Domain => {
                let function = self.eval(&children[0], env)?;
                if let Value::Seq(items) = &*function {
                    self.machine.spend(items.len() / 8, span)?;
                }
                function.domain().ok_or_else(|| expected("a function", &function, children[0].span))
            }
            Op::Subset | Op::Product | Op::Functions | Op::Records(_) => self.built_stream(node, env),
            Op::Strings => Err(infinite(span)),
            _ => unreachable!("`compound` takes the other forms"),
        }
    }

    fn built_stream(&self, node: &Node, env: Env<'_>) -> Fallible<Set> {
        let stream = self.stream(node, env)?;
        within_limit(stream.size(), node.span)?;
        self.machine.spend(stream.size(), node.span)?;
        let mut all = Vec::with_capacity(stream.size());
        stream.any(&mut |element| {
            all.push(element);
            Ok(false)
        })?;
        Ok(all.into())
    }
}

#[cold]
pub(super) fn infinite(span: Span) -> Box<crate::error::Problem> {
    ErrorKind::Unsupported.at(span, "this set is infinite: misrule can test its elements, but not list them")
}
