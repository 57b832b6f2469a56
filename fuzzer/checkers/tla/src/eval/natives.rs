//! The operators of built-in modules that are written in Rust: those whose body is `NATIVE`.

use super::scope::{Env, with_applied};
use super::sets::{infinite, within_limit};
use super::{Context, SHOWN, expected};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Native, Node, Op};
use crate::value::{Value, all_equal, merge};
use std::iter::once;
use std::rc::Rc;

#[inline]
pub(super) fn arithmetic(native: Native, a: i64, b: i64, span: Span) -> Fallible<i64> {
    let undefined = |message| Err(ErrorKind::Evaluation.at(span, message));
    let result = match native {
        Native::Plus => a.checked_add(b),
        Native::Minus => a.checked_sub(b),
        Native::Times => a.checked_mul(b),
        Native::Modulo if b <= 0 => return undefined("% needs a positive second operand"),
        Native::Modulo => Some(a.rem_euclid(b)),
        Native::Divide if b == 0 => return undefined("division by zero"),
        Native::Divide => {
            a.checked_div(b).map(|quotient| quotient - i64::from(a % b != 0 && (a < 0) != (b < 0)))
        }
        _ if b < 0 || (a, b) == (0, 0) => {
            return undefined("^ is not defined for a negative exponent, nor for 0 ^ 0");
        }
        _ => u32::try_from(b).ok().and_then(|b| a.checked_pow(b)),
    };
    match result {
        Some(number) if i32::try_from(number).is_ok() => Ok(number),
        _ => Err(ErrorKind::Evaluation.at(span, format!("the result for {a} and {b} overflows 32 bits"))),
    }
}

/// The number of copies in a bag.
fn copies(count: Option<&Value>) -> Option<i64> {
    match count {
        Some(Value::Int(count)) => Some(*count),
        Some(_) => None,
        None => Some(0),
    }
}

fn add_bags(a: &Value, b: &Value, sign: i64, span: Span) -> Fallible<Value> {
    let is_empty = |bag: &Value| bag.values().is_some_and(<[_]>::is_empty);
    let wrong = [a, b]
        .into_iter()
        .find(|bag| !bag.values().is_some_and(|all| all.iter().all(|count| copies(Some(count)).is_some())));
    match wrong {
        Some(wrong) => Err(expected("a bag", wrong, span)),
        None if is_empty(b) => Ok(a.clone()),
        None if is_empty(a) && sign > 0 => Ok(b.clone()),
        None => {
            let sum = |a: Option<&Value>, b: Option<&Value>| {
                Some(copies(a)?.saturating_add(copies(b)?.saturating_mul(sign)))
            };
            merge(a, b, |a, b| sum(a, b).filter(|sum| *sum > 0).map(Value::Int))
                .ok_or_else(|| expected("a bag", a, span))
        }
    }
}

fn permutations(set: &Rc<[Value]>) -> Value {
    let mut orders = vec![Vec::new()];
    for element in set.iter() {
        let with = |order: &Vec<Value>, at| {
            order[..at].iter().chain([element]).chain(&order[at..]).cloned().collect()
        };
        orders = orders.iter().flat_map(|order| (0..=order.len()).map(move |at| with(order, at))).collect();
    }
    Value::set(orders.into_iter().map(|order| Value::over(set, order.into_iter())))
}

impl Context<'_> {
    #[inline(never)]
    pub(super) fn native(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let children = &*node.children;
        let span = node.span;
        match native {
            Native::Plus
            | Native::Minus
            | Native::Times
            | Native::Power
            | Native::Modulo
            | Native::Divide => {
                arithmetic(native, self.number(&children[0], env)?, self.number(&children[1], env)?, span)
                    .map(Value::Int)
            }
            Native::Less | Native::AtMost | Native::Greater | Native::AtLeast => {
                self.truth(node, env).map(Value::Bool)
            }
            Native::Len => match &*self.eval(&children[0], env)? {
                Value::Seq(items) => Ok(Value::count(items.len())),
                Value::Str(text) => Ok(Value::count(text.as_str().encode_utf16().count())),
                other => Err(expected("a sequence", other, children[0].span)),
            },
            Native::Concat
            | Native::Append
            | Native::Head
            | Native::Tail
            | Native::SubSeq
            | Native::IsPrefix => match &*self.eval(&children[0], env)? {
                Value::Seq(items) => self.of_sequence(native, items, node, env),
                Value::Str(text) if !matches!(native, Native::Append | Native::Head) => {
                    self.of_string(native, text.as_str(), node, env)
                }
                other => Err(expected("a sequence", other, children[0].span)),
            },
            Native::SelectSeq | Native::SortSeq | Native::FoldSet | Native::FoldLeft | Native::FoldBag => {
                self.with_operator(native, node, env)
            }
            Native::Cardinality
            | Native::Max
            | Native::Min
            | Native::SetToSeq
            | Native::SetToBag
            | Native::Permutations => self.of_set(native, &children[0], env),
            _ => self.other_native(native, node, env),
        }
    }

    #[inline(never)]
    fn other_native(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let children = &*node.children;
        let span = node.span;
        let singleton = |key: Value, value: Value| Value::over(&Rc::from([key]), once(value));
        match native {
            Native::Nat | Native::Int | Native::Seq => Err(infinite(span)),
            Native::Negate => {
                arithmetic(Native::Minus, 0, self.number(&children[0], env)?, span).map(Value::Int)
            }
            Native::Range => {
                let first = self.number(&children[0], env)?;
                let last = self.number(&children[1], env)?;
                let size = usize::try_from(last.saturating_sub(first).saturating_add(1)).unwrap_or(0);
                within_limit(size, span)?;
                self.machine.spend(size / 8, span)?;
                Ok(Value::Set((first..=last).map(Value::Int).collect()))
            }
            Native::IsFiniteSet => match &children[0].bare().op {
                Op::Native(Native::Nat | Native::Int) | Op::Strings => Ok(Value::Bool(false)),
                _ => self.set(&children[0], env).map(|_| Value::Bool(true)),
            },
            Native::Pair => Ok(singleton(self.value(&children[0], env)?, self.value(&children[1], env)?)),
            Native::EmptyBag => Ok(Value::sequence([])),
            Native::Merge | Native::BagPlus | Native::BagMinus | Native::BagAdd => {
                let a = self.eval(&children[0], env)?;
                let b = self.eval(&children[1], env)?;
                let size = |function: &Value| function.values().map_or(0, <[_]>::len);
                self.machine.spend((size(&a) + size(&b)) / 4, span)?;
                match native {
                    Native::Merge => {
                        self.machine.program.merges.borrow_mut().merge(&a, &b).ok_or_else(|| {
                            expected("a function", if a.values().is_some() { &b } else { &a }, span)
                        })
                    }
                    Native::BagAdd => add_bags(&a, &singleton(b.into_owned(), Value::Int(1)), 1, span),
                    _ => add_bags(&a, &b, if native == Native::BagPlus { 1 } else { -1 }, span),
                }
            }
            Native::Assert if self.truth(&children[0], env)? => Ok(Value::Bool(true)),
            Native::Assert => {
                let text = self.eval(&children[1], env)?.brief(SHOWN);
                Err(ErrorKind::Assertion.at(span, format!("an assertion fails: {text}")))
            }
            Native::ToString => {
                let text = self.printed(&children[0], env)?;
                within_limit(text.len(), span)?;
                self.machine.spend(text.len() / 8, span).map(|()| self.machine.program.string(&text))
            }
            Native::IsABag => {
                let is_bag = |counts: &[Value]| counts.iter().all(|count| matches!(count, Value::Int(1..)));
                Ok(Value::Bool(self.eval(&children[0], env)?.values().is_some_and(is_bag)))
            }
            Native::BitAnd => {
                Ok(Value::Int(self.number(&children[0], env)? & self.number(&children[1], env)?))
            }
            Native::ModelValue => {
                Ok(Value::Model(self.machine.program.words.text(self.text(&children[0], env)?.as_str())))
            }
            Native::Get | Native::GetOr | Native::Put => self.register(native, node, env),
            Native::RandomElement | Native::RandomSubset | Native::RandomSubsets => {
                self.drawn(native, node, env)
            }
            Native::Skip | Native::Repeat | Native::Each | Native::Deviation => {
                self.holds_of_step(node, env).map(Value::Bool)
            }
            _ => self.outside(native, node, env),
        }
    }

    /// TLC prints `1..3` as it is written, unless it has listed the elements for some other use.
    fn printed(&self, node: &Node, env: Env<'_>) -> Fallible<String> {
        let node = node.bare();
        match (&node.op, &*node.children) {
            (Op::Native(Native::Range), [first, last])
                if self.number(first, env)? <= self.number(last, env)? =>
            {
                Ok(format!("{}..{}", self.number(first, env)?, self.number(last, env)?))
            }
            _ => Ok(self.eval(node, env)?.brief(super::sets::MAX_ELEMENTS)),
        }
    }

    fn of_set(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        // `Max({a, b})` is how specifications compare two numbers.
        if let (Native::Max | Native::Min, Op::Set, [a, b]) = (native, &node.op, &*node.children) {
            let a = self.number(a, env)?;
            let b = self.number(b, env)?;
            return Ok(Value::Int(if native == Native::Max { a.max(b) } else { a.min(b) }));
        }
        let set = self.set(node, env)?;
        match (native, &*set) {
            (Native::Cardinality, _) => Ok(Value::count(set.len())),
            (Native::SetToSeq, _) => Ok(Value::Seq(set)),
            (Native::SetToBag, _) => Ok(Value::over(&set, set.iter().map(|_| Value::Int(1)))),
            (Native::Permutations, _) => {
                let size = (1..=set.len()).fold(1, usize::saturating_mul);
                within_limit(size, node.span)?;
                self.machine.spend(size, node.span)?;
                Ok(permutations(&set))
            }
            (_, [only @ Value::Int(_)]) => Ok(only.clone()),
            (_, [first @ Value::Int(_), .., last @ Value::Int(_)]) => {
                Ok(if native == Native::Max { last } else { first }.clone())
            }
            _ => Err(expected("a set of numbers that is not empty", &Value::Set(set), node.span)),
        }
    }

    /// The index range that `Tail` or `SubSeq` keeps of a sequence.
    pub(super) fn part(
        &self,
        native: Native,
        length: usize,
        node: &Node,
        env: Env<'_>,
    ) -> Fallible<std::ops::Range<usize>> {
        if native != Native::SubSeq {
            return if length > 0 {
                Ok(1..length)
            } else {
                Err(ErrorKind::Evaluation.at(node.span, "the sequence is empty"))
            };
        }
        let first = self.number(&node.children[1], env)?;
        let last = self.number(&node.children[2], env)?;
        match (usize::try_from(first), usize::try_from(last)) {
            _ if first > last => Ok(0..0),
            (Ok(first @ 1..), Ok(last)) if last <= length => Ok(first - 1..last),
            _ => Err(ErrorKind::Evaluation
                .at(node.span, format!("a sequence of {length} items has no part {first}..{last}"))),
        }
    }

    fn of_sequence(&self, native: Native, items: &Rc<[Value]>, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let joined = |first: &[Value], second: &[Value]| {
            within_limit(first.len() + second.len(), node.span)?;
            self.machine.spend((first.len() + second.len()) / 8, node.span)?;
            Ok(Value::sequence(first.iter().chain(second).cloned()))
        };
        match native {
            Native::Append => joined(items, &[self.value(&node.children[1], env)?]),
            Native::Concat => joined(items, &self.sequence(&node.children[1], env)?),
            Native::IsPrefix => {
                self.machine.spend(items.len() / 8, node.span)?;
                Ok(Value::Bool(
                    self.sequence(&node.children[1], env)?
                        .get(..items.len())
                        .is_some_and(|start| all_equal(items, start)),
                ))
            }
            _ => match self.part(native, items.len(), node, env)? {
                _ if native == Native::Head => Ok(items[0].clone()),
                part if part.len() == items.len() => Ok(Value::Seq(Rc::clone(items))),
                part => joined(&items[part], &[]),
            },
        }
    }

    /// Sequence operators on strings, which TLC treats as sequences of UTF-16 units.
    #[cold]
    fn of_string(&self, native: Native, text: &str, node: &Node, env: Env<'_>) -> Fallible<Value> {
        self.machine.spend(text.len() / 8, node.span)?;
        if matches!(native, Native::Tail | Native::SubSeq) {
            let units: Vec<_> = text.encode_utf16().collect();
            let part = self.part(native, units.len(), node, env)?;
            return Ok(self.machine.program.string(&String::from_utf16_lossy(&units[part])));
        }
        let other = self.eval(&node.children[1], env)?;
        let other = other.as_str().ok_or_else(|| expected("a string", &other, node.children[1].span))?;
        within_limit(text.len() + other.len(), node.span)?;
        Ok(if native == Native::IsPrefix {
            Value::Bool(other.starts_with(text))
        } else {
            self.machine.program.string(&[text, other].concat())
        })
    }

    #[inline(never)]
    fn with_operator(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let children = &*node.children;
        let span = node.span;
        if matches!(native, Native::SelectSeq | Native::SortSeq) {
            let items = self.sequence(&children[0], env)?;
            let mut result: Vec<&Value> = Vec::new();
            let holds =
                |body: &Node, env: Env<'_>| self.machine.spend(1, span).and_then(|()| self.truth(body, env));
            for item in items.iter() {
                if native == Native::SortSeq {
                    // TLC's insertion sort: the result depends on the algorithm if the operator is no total
                    // order.
                    let mut place = result.len();
                    while place > 0 && with_applied(&children[1], env, [item, result[place - 1]], holds)? {
                        place -= 1;
                    }
                    result.insert(place, item);
                } else if with_applied(&children[1], env, [item], holds)? {
                    result.push(item);
                }
            }
            return Ok(if native == Native::SelectSeq && result.len() == items.len() {
                Value::Seq(items)
            } else {
                Value::sequence(result.into_iter().cloned())
            });
        }
        let mut folded = self.value(&children[1], env)?;
        let mut count = 0_usize;
        let mut fold = |item: &Value| {
            self.machine.spend(1, span)?;
            let arguments = if native == Native::FoldSet { [item, &folded] } else { [&folded, item] };
            folded = with_applied(&children[0], env, arguments, |body, env| self.value(body, env))?;
            count += 1;
            if count.is_multiple_of(4) {
                self.machine.bound(&folded, span)?;
            }
            Ok(())
        };
        match native {
            Native::FoldSet => _ = self.any(&children[2], env, |element| fold(element).map(|()| false))?,
            Native::FoldLeft => self.sequence(&children[2], env)?.iter().try_for_each(fold)?,
            _ => {
                let bag = self.eval(&children[2], env)?;
                for (element, count) in
                    bag.pairs().ok_or_else(|| expected("a bag", &bag, children[2].span))?
                {
                    let count = copies(Some(count))
                        .filter(|count| *count > 0)
                        .ok_or_else(|| expected("a bag", &bag, children[2].span))?;
                    (0..count).try_for_each(|_| fold(&element))?;
                }
            }
        }
        Ok(folded)
    }
}
