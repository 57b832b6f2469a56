//! Caches that outlive an evaluation. They must not affect a step's fuel cost, or a verdict would depend on
//! earlier executions.

use super::memory::bound_constant;
use super::scope::{Env, peek, with_value};
use super::{Context, DEFAULT_FUEL, MAX_CALLS, Machine, READS_BOUND, equal};
use crate::error::{ErrorKind, Fallible};
use crate::program::{ConstantCache, Memo, Native, Node, Op};
use crate::value::Value;
use std::rc::Rc;

/// The two sequences whose starts were last compared, and how many items were found equal.
#[derive(Default)]
pub(super) struct Prefix([Rc<[Value]>; 2], usize);

impl<'a> Machine<'a> {
    /// The value of a call such as `Server`, if it is a constant that is known. Using it must cost the fuel
    /// of a call.
    #[inline]
    pub(super) fn named_constant(&self, call: &Node) -> Option<&'a Value> {
        let Op::Call(index) = call.op else { return None };
        match &self.program.definitions[index].body.op {
            _ if !call.children.is_empty() || call.grows || self.calls.get() == MAX_CALLS => None,
            Op::Const(value) => Some(value),
            Op::Once(kept) => kept.value.get(),
            _ => None,
        }
    }
}

impl Context<'_> {
    /// `SubSeq(a, ...) = e`. Invariants of logs compare all prefixes of two logs, which this makes linear.
    #[inline(never)]
    pub(super) fn equal_parts(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        let whole = |child: &Node| match (&child.op, child.children.first()) {
            (Op::Native(Native::SubSeq), Some(first)) if first.picks => match self.value(first, env) {
                Ok(Value::Seq(items)) => Some(items),
                _ => None,
            },
            _ => None,
        };
        if let (Some(a), Some(b)) = (whole(&node.children[0]), whole(&node.children[1]))
            && let part = self.part(Native::SubSeq, a.len(), &node.children[0], env)?
            && part.start == 0
            && part == self.part(Native::SubSeq, b.len(), &node.children[1], env)?
        {
            self.machine.spend(1 + part.end / 256, node.span)?;
            let mut known = self.machine.prefix.take().unwrap_or_default();
            if !Rc::ptr_eq(&known.0[0], &a) || !Rc::ptr_eq(&known.0[1], &b) {
                *known = Prefix([a, b], 0);
            }
            let Prefix([a, b], length) = &mut *known;
            *length += (*length..part.end).take_while(|place| a[*place] == b[*place]).count();
            let holds = *length >= part.end;
            let result = if holds { Ok(true) } else { equal(&a[*length], &b[*length], node.span) };
            self.machine.prefix.set(Some(known));
            return result;
        }
        equal(&*self.eval(&node.children[0], env)?, &*self.eval(&node.children[1], env)?, node.span)
    }

    /// The value of a `Call`, a `CallLocal` or a `Let`.
    #[inline(never)]
    pub(super) fn called(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        if let Op::Call(index) = node.op
            && let definition = &self.machine.program.definitions[index]
            && let Some(memo) = definition.memo.as_ref().filter(|_| node.children[0].picks)
            && let Some(argument) = peek(&node.children[0], env, self.machine, Some(self))
            && argument.values().is_some_and(|items| items.len() >= Memo::MIN_ITEMS)
        {
            if let Some((_, result, work)) = memo.borrow().0.iter().find(|(known, ..)| known.is(argument)) {
                return self.machine.spend(*work, node.span).map(|()| result.clone());
            }
            let fuel = self.machine.fuel.get();
            let (result, reads) =
                self.machine.watching(|| with_value(argument, None, |env| self.value(&definition.body, env)));
            if let (Ok(result), 0) = (&result, reads) {
                let entries = &mut memo.borrow_mut().0;
                entries.truncate(Memo::ENTRIES - 1);
                entries.push_front((
                    argument.clone(),
                    result.clone(),
                    (fuel - self.machine.fuel.get()).unsigned_abs() as usize,
                ));
            }
            return result.map_err(|problem| self.machine.at_call(node, problem));
        }
        if node.grows {
            let value = self.machine.enter(node, env, |body, env| self.value(body, env))?;
            return self.machine.bound(&value, node.span).map(|()| value);
        }
        self.machine.enter(node, env, |body, env| self.value(body, env))
    }

    /// The value of a `Once`, unless it varies or is too large to keep. Computing it costs no fuel.
    pub(super) fn constant<'v>(
        &self,
        node: &Node,
        kept: &'v ConstantCache,
        env: Env<'_>,
    ) -> Fallible<Option<&'v Value>> {
        if kept.value.get().is_none() && !kept.varies.get() && !kept.too_large.get() {
            let uncounted = (self.machine.fuel.get() - self.machine.count_below.get()).max(0);
            let count_below = self.machine.count_below.replace(DEFAULT_FUEL - uncounted);
            let fuel = self.machine.fuel.replace(DEFAULT_FUEL);
            let (value, reads) = self.machine.watching(|| {
                let value = || self.value(&node.children[0], env);
                if kept.draws_once { self.machine.drawing_once(node, value) } else { value() }
            });
            let reads = reads & !READS_BOUND;
            let checked = value
                .as_ref()
                .map_or(Ok(()), |value| if reads == 0 { bound_constant(value, node.span) } else { Ok(()) });
            let exhausted = self.machine.fuel.replace(fuel) < 0 || checked.is_err();
            self.machine.count_below.set(count_below);
            match checked.and(value) {
                _ if reads != 0 => kept.varies.set(true),
                Ok(value) => _ = kept.value.set(value),
                Err(problem)
                    if !exhausted && matches!(problem.kind, ErrorKind::Limit | ErrorKind::Unsupported) =>
                {
                    kept.too_large.set(true);
                }
                // Leave no fuel, so that enclosing constants do not retry by another method.
                Err(problem) if exhausted => {
                    self.machine.fuel.set(-1);
                    return Err(problem);
                }
                Err(problem) => return Err(problem),
            }
        }
        Ok(kept.value.get())
    }
}
