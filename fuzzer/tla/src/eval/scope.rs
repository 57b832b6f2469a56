//! Bound names, calls, and values that are computed once.

use super::{Context, MAX_CALLS, MUCH_WORK, READS_NEXT, READS_STATE};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Kept, Node, Op, Slot};
use crate::value::Value;
use smallvec::SmallVec;
use std::borrow::Cow;
use std::cell::{Cell, OnceCell};

/// The stamp of a value that no variable went into.
const CONSTANT: u64 = 0;

pub(crate) type Env<'a> = Option<&'a Scope<'a>>;

pub(crate) struct Scope<'a> {
    bindings: &'a [Binding<'a>],
    outer: Env<'a>,
}

enum Binding<'a> {
    Value(&'a Value),
    Lazy(Thunk<'a>),
    /// A lazy value that was passed on.
    Shared(&'a Thunk<'a>),
}

/// What a name is bound to.
#[derive(Clone, Copy)]
pub(super) enum Bound<'a> {
    Value(&'a Value),
    Lazy(&'a Thunk<'a>),
}

/// An argument or a `LET` definition.
pub(super) struct Thunk<'a> {
    pub node: &'a Node,
    pub env: Env<'a>,
    first: OnceCell<(Value, u64)>,
    /// The last value, if it was needed in other states than the first.
    later: Cell<Option<Box<(Value, u64)>>>,
}

impl Thunk<'_> {
    pub(super) fn is_evaluated(&self) -> bool {
        self.first.get().is_some()
    }
}

#[inline]
pub(super) fn outer(mut env: Env<'_>, up: u16) -> Env<'_> {
    for _ in 0..up {
        env = env?.outer;
    }
    env
}

#[inline]
pub(super) fn lookup(env: Env<'_>, slot: Slot) -> Bound<'_> {
    match &outer(env, slot.up).expect("names are resolved").bindings[usize::from(slot.index)] {
        Binding::Value(value) => Bound::Value(value),
        Binding::Lazy(thunk) => Bound::Lazy(thunk),
        Binding::Shared(thunk) => Bound::Lazy(thunk),
    }
}

#[inline]
fn binding<'a>(node: &'a Node, env: Env<'a>) -> Binding<'a> {
    match &node.op {
        Op::Const(value) => Binding::Value(value),
        Op::Local(slot) => match lookup(env, *slot) {
            Bound::Value(value) => Binding::Value(value),
            Bound::Lazy(thunk) => match thunk.first.get() {
                Some((value, CONSTANT)) => Binding::Value(value),
                _ => Binding::Shared(thunk),
            },
        },
        _ => Binding::Lazy(Thunk { node, env, first: OnceCell::new(), later: Cell::new(None) }),
    }
}

/// Runs `work` with one more name bound.
#[inline]
pub(super) fn with_value<T>(value: &Value, outer: Env<'_>, work: impl FnOnce(Env<'_>) -> T) -> T {
    work(Some(&Scope { bindings: &[Binding::Value(value)], outer }))
}

/// Runs `work` with the arguments of an [`Operator`](crate::resolve::Operator).
pub(crate) fn with_values<'v, T>(
    values: impl IntoIterator<Item = &'v Value>,
    work: impl FnOnce(Env<'_>) -> T,
) -> T {
    let bindings: SmallVec<[_; 2]> = values.into_iter().map(Binding::Value).collect();
    work(Some(&Scope { bindings: &bindings, outer: None }))
}

/// The `Lambda` that was passed for an operator.
#[inline]
fn lambda<'a>(node: &'a Node, env: Env<'a>) -> (&'a Node, Env<'a>) {
    match node.op {
        Op::Local(slot) | Op::CallLocal(slot) => match lookup(env, slot) {
            Bound::Lazy(thunk) => (&thunk.node.kids[0], thunk.env),
            Bound::Value(_) => unreachable!("arities are checked"),
        },
        _ => (&node.kids[0], env),
    }
}

/// Runs `work` on the body of an argument that is an operator, applied to values.
#[inline]
pub(super) fn with_applied<const N: usize, T>(
    operator: &Node,
    env: Env<'_>,
    values: [&Value; N],
    work: impl FnOnce(&Node, Env<'_>) -> T,
) -> T {
    let (body, outer) = lambda(operator, env);
    work(body, Some(&Scope { bindings: &values.map(Binding::Value), outer }))
}

impl Context<'_> {
    /// Runs `work` on the body of a `Call`, a `CallLocal` or a `Let`.
    #[inline]
    pub(super) fn enter<T>(
        &self,
        node: &Node,
        env: Env<'_>,
        work: impl FnOnce(&Node, Env<'_>) -> Fallible<T>,
    ) -> Fallible<T> {
        let machine = self.machine;
        let ((body, outer), arguments) = match node.op {
            Op::Call(index) => {
                let definition = &machine.program.definitions[index];
                let home =
                    if definition.depth == 0 { None } else { outer(env, node.depth - definition.depth) };
                ((&definition.body, home), &*node.kids)
            }
            Op::Let => ((&node.kids[1], env), &node.kids[..1]),
            _ => (lambda(node, env), &*node.kids),
        };
        let calls = machine.calls.get();
        if calls == MAX_CALLS {
            return Err(ErrorKind::Evaluation
                .at(node.span, format!("calls nest more than {MAX_CALLS} deep; does a recursion not end?")));
        }
        machine.spend(1, node.span)?;
        let (one, two, three, many): ([_; 1], [_; 2], [_; 3], Vec<_>);
        let bindings: &[Binding<'_>] = match arguments {
            [] => &[],
            [a] => {
                one = [binding(a, env)];
                &one
            }
            [a, b] => {
                two = [binding(a, env), binding(b, env)];
                &two
            }
            [a, b, c] => {
                three = [binding(a, env), binding(b, env), binding(c, env)];
                &three
            }
            _ => {
                many = arguments.iter().map(|argument| binding(argument, env)).collect();
                &many
            }
        };
        let scope = Scope { bindings, outer };
        machine.calls.set(calls + 1);
        let result = work(body, if bindings.is_empty() { outer } else { Some(&scope) });
        machine.calls.set(calls);
        result
    }

    /// Whether a value with this stamp holds here.
    #[inline]
    fn reuses(&self, stamp: u64) -> bool {
        let reads = match stamp {
            CONSTANT => 0,
            _ if stamp == self.stamp => READS_NEXT,
            _ if stamp == self.state_stamp => READS_STATE,
            _ => return false,
        };
        self.machine.note(reads);
        true
    }

    #[inline]
    pub(super) fn local<'v>(&'v self, slot: Slot, env: Env<'v>) -> Fallible<Cow<'v, Value>> {
        match lookup(env, slot) {
            Bound::Value(value) => Ok(Cow::Borrowed(value)),
            Bound::Lazy(thunk) => match thunk.first.get() {
                Some((value, stamp)) if self.reuses(*stamp) => Ok(Cow::Borrowed(value)),
                _ => self.force(thunk),
            },
        }
    }

    #[inline(never)]
    fn force<'v>(&'v self, thunk: &'v Thunk<'v>) -> Fallible<Cow<'v, Value>> {
        if let Some(later) = thunk.later.take().filter(|later| self.reuses(later.1)) {
            let value = later.0.clone();
            thunk.later.set(Some(later));
            return Ok(Cow::Owned(value));
        }
        let (value, reads) = self.machine.watching(|| self.compound(thunk.node, thunk.env));
        let stamp = match reads {
            0 => CONSTANT,
            READS_STATE => self.state_stamp,
            _ => self.stamp,
        };
        let value = value?.into_owned();
        if thunk.is_evaluated() {
            thunk.later.set(Some(Box::new((value.clone(), stamp))));
            return Ok(Cow::Owned(value));
        }
        Ok(Cow::Borrowed(&thunk.first.get_or_init(|| (value, stamp)).0))
    }

    /// The value of a `Once`, unless it varies or is too large to keep. Computing it costs no fuel, or the work of a step
    /// would depend on earlier executions.
    pub(super) fn constant<'v>(
        &self,
        node: &Node,
        kept: &'v Kept,
        env: Env<'_>,
    ) -> Fallible<Option<&'v Value>> {
        if kept.value.get().is_none() && !kept.varies.get() && !kept.too_large.get() {
            let fuel = self.machine.fuel.replace(MUCH_WORK);
            let (value, reads) = self.machine.watching(|| self.value(&node.kids[0], env));
            let exhausted = self.machine.fuel.replace(fuel) < 0;
            match value {
                _ if reads != 0 => kept.varies.set(true),
                Ok(value) => _ = kept.value.set(value),
                Err(problem)
                    if !exhausted && matches!(problem.kind, ErrorKind::Limit | ErrorKind::Unsupported) =>
                {
                    kept.too_large.set(true);
                }
                Err(problem) => return Err(problem),
            }
        }
        Ok(kept.value.get())
    }
}
