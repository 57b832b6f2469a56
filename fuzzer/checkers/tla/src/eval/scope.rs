//! Bound names and calls.

use super::{Context, MAX_CALLS, Machine, READS_BOUND, READS_NEXT, READS_STATE, Reads};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Node, Op, Slot};
use crate::value::Value;
use smallvec::SmallVec;
use std::borrow::Cow;
use std::cell::{Cell, OnceCell};

/// The stamp of a value that depends on no variable.
const CONSTANT: u64 = 0;

pub(crate) type Env<'a> = Option<&'a Scope<'a>>;

pub(crate) struct Scope<'a> {
    bindings: &'a [Binding<'a>],
    outer: Env<'a>,
}

enum Binding<'a> {
    /// A value, with the bits of the quantifiers on which it depends.
    Value(&'a Value, Reads),
    Lazy(Thunk<'a>),
    /// A lazy value that was passed on.
    Shared(&'a Thunk<'a>),
}

/// What a name is bound to.
#[derive(Clone, Copy)]
pub(super) enum Bound<'a> {
    Value(&'a Value, Reads),
    Lazy(&'a Thunk<'a>),
}

/// An argument or a `LET` definition.
pub(super) struct Thunk<'a> {
    pub node: &'a Node,
    pub env: Env<'a>,
    first: OnceCell<Forced>,
    /// The latest value, if the thunk was forced again in another state.
    later: Cell<Option<Box<Forced>>>,
}

struct Forced {
    value: Value,
    stamp: u64,
    /// The quantifiers on whose bound names the value depends.
    bound: Reads,
}

impl Thunk<'_> {
    #[inline(never)]
    fn known(&self, machine: &Machine<'_>, context: Option<&Context<'_>>) -> Option<&Value> {
        let first = self.first.get()?;
        if first.stamp == CONSTANT {
            machine.note(first.bound);
            return Some(&first.value);
        }
        context?.reuses(first).then_some(&first.value)
    }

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
        Binding::Value(value, bound) => Bound::Value(value, *bound),
        Binding::Lazy(thunk) => Bound::Lazy(thunk),
        Binding::Shared(thunk) => Bound::Lazy(thunk),
    }
}

/// The argument that a node names, if it names a lazy one.
#[inline]
pub(super) fn thunk<'a>(node: &Node, env: Env<'a>) -> Option<&'a Thunk<'a>> {
    let Op::Local(slot) = node.op else { return None };
    let Bound::Lazy(thunk) = lookup(env, slot) else { return None };
    Some(thunk)
}

/// The value of a node that [picks](Node::picks), if it needs no evaluation. `context` is for variables.
#[expect(clippy::inline_always, reason = "most operands end here")]
#[inline(always)]
pub(super) fn peek<'v>(
    node: &'v Node,
    env: Env<'v>,
    machine: &Machine<'_>,
    context: Option<&'v Context<'v>>,
) -> Option<&'v Value> {
    match &node.op {
        Op::Local(slot) => match lookup(env, *slot) {
            Bound::Value(value, bound) => {
                machine.note(bound);
                Some(value)
            }
            Bound::Lazy(thunk) => thunk.known(machine, context),
        },
        Op::Const(value) => Some(value),
        Op::Variable(index) => {
            let context = context.filter(|context| !context.primed)?;
            machine.note(READS_STATE);
            context.state.get(*index)
        }
        _ => peek_inside(node, env, machine, context),
    }
}

#[inline(never)]
fn peek_inside<'v>(
    node: &'v Node,
    env: Env<'v>,
    machine: &Machine<'_>,
    context: Option<&'v Context<'v>>,
) -> Option<&'v Value> {
    match (&node.op, &*node.children) {
        (Op::Index(hint), [function, key]) => {
            peek(function, env, machine, context)?.get_near(peek(key, env, machine, context)?, hint)
        }
        (Op::Part(slot, item, of), _) => match lookup(env, *slot) {
            Bound::Value(Value::Seq(items), bound) if items.len() == *of => {
                machine.note(bound);
                items.get(*item)
            }
            _ => None,
        },
        _ => None,
    }
}

#[inline]
fn binding<'a>(node: &'a Node, env: Env<'a>, machine: &Machine<'_>) -> Binding<'a> {
    // Passing a name as an argument does not count as reading it.
    if let Op::Local(slot) = node.op {
        return match lookup(env, slot) {
            Bound::Value(value, bound) => Binding::Value(value, bound),
            Bound::Lazy(thunk) => match thunk.first.get() {
                Some(Forced { value, stamp: CONSTANT, bound }) => Binding::Value(value, *bound),
                _ => Binding::Shared(thunk),
            },
        };
    }
    match (node.picks && !node.varies).then(|| peek(node, env, machine, None)).flatten() {
        Some(value) => Binding::Value(value, 0),
        None => Binding::Lazy(Thunk { node, env, first: OnceCell::new(), later: Cell::new(None) }),
    }
}

/// Runs `work` with one more name bound. The caller must already have noted the value's dependencies as read.
#[inline]
pub(super) fn with_value<T>(value: &Value, outer: Env<'_>, work: impl FnOnce(Env<'_>) -> T) -> T {
    with_watched(value, 0, outer, work)
}

/// Like `with_value`, but notes `bit` whenever the name is read.
#[inline]
pub(super) fn with_watched<T>(
    value: &Value,
    bit: Reads,
    outer: Env<'_>,
    work: impl FnOnce(Env<'_>) -> T,
) -> T {
    work(Some(&Scope { bindings: &[Binding::Value(value, bit)], outer }))
}

/// Runs `work` with the arguments of an [`Operator`](crate::resolve::Operator).
pub(crate) fn with_values<'v, T>(
    values: impl IntoIterator<Item = &'v Value>,
    work: impl FnOnce(Env<'_>) -> T,
) -> T {
    let bindings: SmallVec<_, 2> = values.into_iter().map(|value| Binding::Value(value, 0)).collect();
    work(Some(&Scope { bindings: &bindings, outer: None }))
}

/// The `Lambda` that was passed for an operator.
#[inline]
fn lambda<'a>(node: &'a Node, env: Env<'a>) -> (&'a Node, Env<'a>) {
    match node.op {
        Op::Local(slot) | Op::CallLocal(slot) => match lookup(env, slot) {
            Bound::Lazy(thunk) => (&thunk.node.children[0], thunk.env),
            Bound::Value(..) => unreachable!("arities are checked"),
        },
        _ => (&node.children[0], env),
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
    work(body, Some(&Scope { bindings: &values.map(|value| Binding::Value(value, 0)), outer }))
}

impl Machine<'_> {
    /// Runs `work` on the body of a `Call`, a `CallLocal` or a `Let`.
    #[inline]
    pub(super) fn enter<T>(
        &self,
        node: &Node,
        env: Env<'_>,
        work: impl FnOnce(&Node, Env<'_>) -> Fallible<T>,
    ) -> Fallible<T> {
        let ((body, outer), arguments) = match node.op {
            Op::Call(index) => {
                let definition = &self.program.definitions[index];
                let home =
                    if definition.depth == 0 { None } else { outer(env, node.depth - definition.depth) };
                ((&definition.body, home), &*node.children)
            }
            Op::Let => ((&node.children[1], env), &node.children[..1]),
            _ => (lambda(node, env), &*node.children),
        };
        let calls = self.calls.get();
        if calls == MAX_CALLS {
            return Err(ErrorKind::Evaluation
                .at(node.span, format!("calls nest more than {MAX_CALLS} deep; does a recursion not end?")));
        }
        self.spend(1, node.span)?;
        let (one, two, three, many): ([_; 1], [_; 2], [_; 3], Vec<_>);
        let bindings: &[Binding<'_>] = match arguments {
            [] => &[],
            [a] => {
                one = [binding(a, env, self)];
                &one
            }
            [a, b] => {
                two = [binding(a, env, self), binding(b, env, self)];
                &two
            }
            [a, b, c] => {
                three = [binding(a, env, self), binding(b, env, self), binding(c, env, self)];
                &three
            }
            _ => {
                many = arguments.iter().map(|argument| binding(argument, env, self)).collect();
                &many
            }
        };
        let scope = Scope { bindings, outer };
        self.calls.set(calls + 1);
        let result = work(body, if bindings.is_empty() { outer } else { Some(&scope) });
        self.calls.set(calls);
        result.map_err(|problem| self.at_call(node, problem))
    }
}

impl Context<'_> {
    /// Whether a thunk's cached value is valid in this context.
    #[inline]
    fn reuses(&self, forced: &Forced) -> bool {
        let reads = match forced.stamp {
            CONSTANT => 0,
            stamp if stamp == self.stamp => READS_NEXT,
            stamp if stamp == self.state_stamp => READS_STATE,
            _ => return false,
        };
        self.machine.note(reads | forced.bound);
        true
    }

    #[inline]
    pub(super) fn local<'v>(&'v self, slot: Slot, env: Env<'v>) -> Fallible<Cow<'v, Value>> {
        match lookup(env, slot) {
            Bound::Value(value, bound) => {
                self.machine.note(bound);
                Ok(Cow::Borrowed(value))
            }
            Bound::Lazy(thunk) => match thunk.first.get() {
                Some(first) if self.reuses(first) => Ok(Cow::Borrowed(&first.value)),
                _ => self.force(thunk),
            },
        }
    }

    #[inline(never)]
    fn force<'v>(&'v self, thunk: &'v Thunk<'v>) -> Fallible<Cow<'v, Value>> {
        if let Some(later) = thunk.later.take().filter(|later| self.reuses(later)) {
            let value = later.value.clone();
            thunk.later.set(Some(later));
            return Ok(Cow::Owned(value));
        }
        let (value, reads) = self.machine.watching(|| self.compound(thunk.node, thunk.env));
        let bound = reads & READS_BOUND;
        let stamp = match reads & !READS_BOUND {
            0 => CONSTANT,
            READS_STATE => self.state_stamp,
            _ => self.stamp,
        };
        let value = value?.into_owned();
        // A chain of lazy arguments may be entered before memory tracking starts, but builds its values while
        // returning. So they are counted here.
        if self.machine.counts_values() {
            self.machine.hold(&value, thunk.node.span)?;
        }
        if thunk.node.grows {
            self.machine.bound(&value, thunk.node.span)?;
        }
        if thunk.is_evaluated() {
            thunk.later.set(Some(Box::new(Forced { value: value.clone(), stamp, bound })));
            return Ok(Cow::Owned(value));
        }
        Ok(Cow::Borrowed(&thunk.first.get_or_init(|| Forced { value, stamp, bound }).value))
    }
}
