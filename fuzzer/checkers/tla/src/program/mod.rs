//! A specification with its names resolved: what the evaluator walks.

mod native;

pub(crate) use native::Native;

use crate::error::{ErrorKind, Fallible, Span};
use crate::runtime::Runtime;
use crate::value::{Merges, Value, Words};
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

/// A set of variables, by index.
pub(crate) type Variables = u128;

/// An expression. Every binder binds one name, and opens one scope.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Node {
    pub op: Op,
    pub children: Box<[Node]>,
    pub span: Span,
    /// An ID below [`Program::nodes`]. A wrapper node shares the ID of its child.
    pub id: u32,
    /// How many scopes are open around it.
    pub depth: u16,
    /// The outermost scope that it uses, from 1.
    pub reach: u16,
    /// Whether the node may assign a primed variable, which any parameter may do. Otherwise it is a guard.
    pub acts: bool,
    /// Whether it may be a set that is cheaper to test for an element than to build, or an infinite one.
    pub symbolic: bool,
    /// Whether it only picks a part of a variable, a constant or a bound name, such as `log[i][k].term`.
    pub picks: bool,
    /// Whether it is known to mention a variable. False proves nothing: a parameter or a recursive call may
    /// stand for one.
    pub varies: bool,
    /// Whether it is a recursive call or an argument of one, whose value may grow without bound.
    pub grows: bool,
}

impl Node {
    /// Whether its value is the same in every scope.
    pub(crate) fn is_closed(&self) -> bool {
        self.reach > self.depth
    }

    /// The node without its `Once` wrapper, if it has one.
    pub(crate) fn bare(&self) -> &Self {
        if matches!(self.op, Op::Once(_)) { &self.children[0] } else { self }
    }

    pub(crate) fn constant(&self) -> Option<&Value> {
        if let Op::Const(value) = &self.op { Some(value) } else { None }
    }

    /// Calls `visit` for this node and all below it, but not for the bodies of definitions.
    pub(crate) fn walk<'a>(&'a self, mut visit: impl FnMut(&'a Self)) {
        let mut open = vec![self];
        while let Some(node) = open.pop() {
            visit(node);
            open.extend(node.children.iter().rev());
        }
    }
}

/// A name that is bound `up` scopes further out.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slot {
    pub up: u16,
    pub index: u16,
}

/// The operation of a node. A list in brackets describes the node's children.
#[derive(Clone, Debug)]
pub(crate) enum Op {
    Const(Value),
    Variable(usize),
    /// `[expression]`: a variable of an instance with a [refinement mapping](Refinement). Inside that
    /// instance's `ENABLED`, it is free in the next state under this index, which no real variable has.
    Mapped(Refinement, usize),
    /// A bound name, a parameter or a `LET` without parameters.
    Local(Slot),
    /// Item `.1` of a bound tuple of `.2` items.
    Part(Slot, usize, usize),
    /// The children are the arguments.
    Call(usize),
    /// A parameter that is an operator.
    CallLocal(Slot),
    /// `[body]`, only as an argument.
    Lambda,
    /// `[expression]`: probably a constant, so its value is cached.
    Once(Box<ConstantCache>),
    /// `[value, body]`.
    Let,
    Native(Native),
    And,
    Or,
    Not,
    Implies,
    Equivalent,
    /// `[condition, value, ..., otherwise]`, for `IF` and `CASE`. The last may be missing.
    Case,
    /// `[set, body]`, like the next five.
    Forall,
    Exists,
    Choose,
    Filter,
    Map,
    Function,
    Equal,
    In,
    Subseteq,
    Set,
    Cup,
    Cap,
    Minus,
    Subset,
    Union,
    Product,
    Functions,
    /// The children are in the order of these fields.
    Records(Rc<[Value]>),
    Record(Rc<[Value]>),
    Tuple,
    Domain,
    /// `[function, key]`, with the position in the domain at which the key was last found.
    Index(Cell<u8>),
    /// `Index` of a definition `f[x \in S] == e`. It may be recursive, so only this one value is computed.
    Pointwise,
    /// `[function, value, keys...]`. The value has `@` in a scope.
    Except,
    Strings,
    Prime,
    /// `[expression]`, and the variables if it is only a tuple of those.
    Unchanged(Option<Box<Variables>>),
    Enabled(Option<Refinement>),
    /// `[action, subscript]`.
    MayStep,
    MustStep,
    Compose,
    Temporal(Temporal),
    /// The text completes "misrule cannot evaluate ...".
    Unsupported(Box<str>),
}

/// Identifies an instance with a refinement mapping: not all of its variables are replaced by distinct
/// variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refinement(pub u32);

/// An operator on behaviors.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Temporal {
    Always,
    Eventually,
    LeadsTo,
    /// `[subscript, action]`.
    Fair {
        strong: bool,
        refinement: Option<Refinement>,
    },
    /// `-+->`, `\AA` and `\EE`, which TLC does not check either.
    Other,
}

/// The cache of an [`Op::Once`].
#[derive(Clone, Debug, Default)]
pub(crate) struct ConstantCache {
    pub value: OnceCell<Value>,
    /// Set once the expression has read a variable.
    pub varies: Cell<bool>,
    /// Set once it has turned out to be infinite, or too large to build.
    pub too_large: Cell<bool>,
    /// Whether the expression is a set that is cheaper to build than to test symbolically.
    pub is_plain: OnceCell<bool>,
    /// Whether it is the body of a definition that draws at random or runs a command. As in TLC, a constant
    /// does so once.
    pub draws_once: bool,
}

/// A definition in a module, or a `LET` definition with parameters.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Definition {
    /// Empty if it stands for a substitution.
    pub name: String,
    /// The enclosing instances, such as `A!B!`.
    pub prefix: Rc<str>,
    /// From its name to its end.
    pub span: Span,
    /// The arity of each parameter.
    pub parameters: Rc<[usize]>,
    /// How many scopes are open around it. Its parameters, if any, open one more.
    pub depth: u16,
    pub body: Node,
    /// Whether the body is final. It is not while it is being resolved, nor if the configuration may replace
    /// it.
    pub settled: bool,
    /// Whether it stands in one of misrule's own modules.
    pub built_in: bool,
    /// Whether it is written `f[x \in S] == e`.
    pub function: bool,
    /// Whether it is declared `RECURSIVE`.
    pub recursive: bool,
    /// Its last results, if it has one parameter and builds a value from that alone.
    pub memo: Option<Box<RefCell<Memo>>>,
    /// Its index in [`Spec::labels`](crate::Spec::labels), if it is an action.
    pub label: Option<u8>,
}

/// All definitions of all modules.
#[derive(Default)]
pub(crate) struct Program {
    pub definitions: Vec<Definition>,
    pub variables: Vec<String>,
    pub nodes: usize,
    /// `None` while the specification follows executions, which must not depend on files, registers or
    /// randomness.
    pub runtime: Option<Runtime>,
    /// For each file, whether it is one of misrule's own modules.
    pub built_in: Vec<bool>,
    pub words: Words,
    pub merges: RefCell<Merges>,
    /// The label of each deviation's name.
    pub deviations: Vec<(Value, u8)>,
}

impl Program {
    /// The runtime, or an error that names `what`, the operator that needs it.
    pub(crate) fn runtime(&self, what: &str, span: Span) -> Fallible<&Runtime> {
        self.runtime.as_ref().ok_or_else(|| {
            ErrorKind::Unsupported
                .at(span, format!("misrule cannot evaluate {what} while it follows an execution"))
        })
    }

    pub(crate) fn seed(&self) -> u64 {
        self.runtime.as_ref().map_or(0, |runtime| runtime.setup.seed)
    }

    pub(crate) fn all_variables(&self) -> Variables {
        Variables::MAX.checked_shr(Variables::BITS - self.variables.len() as u32).unwrap_or(0)
    }

    /// Calls `visit` for every node in these trees and in the definitions that they call.
    pub(crate) fn walk_calls<'a>(
        &'a self,
        roots: impl IntoIterator<Item = &'a Node>,
        mut visit: impl FnMut(&Node),
    ) {
        let mut open: Vec<_> = roots.into_iter().collect();
        let mut seen = BTreeSet::new();
        while let Some(node) = open.pop() {
            node.walk(|node| {
                visit(node);
                if let Op::Call(index) = node.op
                    && seen.insert(index)
                {
                    open.push(&self.definitions[index].body);
                }
            });
        }
    }

    pub(crate) fn string(&self, text: &str) -> Value {
        Value::Str(self.words.text(text))
    }
}

/// The indexes in a set of variables.
pub(crate) fn indexes(mut variables: Variables) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (variables != 0).then(|| variables.trailing_zeros() as usize)?;
        variables &= variables - 1;
        Some(index)
    })
}

/// The last arguments of an operator, with the result and the fuel for each. A mapping converts a node's log
/// at every step, though it has rarely changed, and a message several times in one step.
#[derive(Debug, Default)]
pub(crate) struct Memo(pub VecDeque<(Value, Value, usize)>);

impl Memo {
    pub(crate) const ENTRIES: usize = 8;
    /// A smaller argument is not worth an entry.
    pub(crate) const MIN_ITEMS: usize = 3;
}
